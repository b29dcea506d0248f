// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/server.h - decant-gateway, an HTTPS server that proxies uploads and downloads.
 *
 *   /v1/upload/NAMESPACE/UPLOAD
 *       HEAD, GET, PUT, DELETE: plain HTTP, as with curl -T and Content-Range
 *       OPTIONS, POST, HEAD, PATCH, DELETE: tus 1.0, selected by Tus-Resumable
 *   /v1/export/NAMESPACE/EXPORT/volumes/VOLUME/disk.img, disk.img.gz, ...
 *       HEAD, GET: downloads
 *   /v1beta1/upload[-async|-form|-form-async|-archive], and the same under /v1alpha1
 *       HEAD, POST, PUT: virtctl image-upload
 *
 * Each request has its own thread. An upload uses three buffers, and is read no faster than the
 * agent accepts it. The gateway is stateless, so replicas are interchangeable.
 *
 * This directory handles authorization and Kubernetes access. driver/gateway transfers the
 * data.
 */
#pragma once
#include <stdatomic.h>
#include <stdint.h>

#include "base/num.h"
#include "base/program/opts.h"
#include "decant/err.h"
#include "frontend/tls_profile.h"
#include "gateway/listener.h"
#include "gateway/request.h"

struct dc_gw_api_client;

struct dc_gw_config {
    const char *listen; /* Client address, such as "0.0.0.0:8443". */
    /* Directories with the public tls.crt and tls.key. The first with a certificate is used. */
    struct dc_opt_list certs;
    const char *tls_dir;    /* Contains ca.crt, tls.crt and tls.key for calling agents. */
    const char *api_listen; /* Address for the aggregated API and webhooks, or NULL. */
    const char *http;       /* Address for metrics and health checks, or NULL. */
    const char *kubeconfig; /* NULL selects the default. See kube/config.h. */
    /* Allowed CORS origin. If NULL, only the virtctl paths allow cross-origin requests. */
    const char *allow_origin;
    bool no_reviews; /* Run without an API server, and accept only the controller's tokens. */
    struct dc_opt_list agents;
    const char *workers; /* HOST:PORT of the worker pods' Service, or NULL. */
    uint64_t requests;   /* Maximum number of concurrent requests. */
};

struct dc_gw_server {
    struct dc_gw gw;
    const struct dc_gw_config *config;
    struct dc_gw_resolver *resolver;
    struct dc_gw_api_client *api_client; /* NULL without an API server. */
    struct dc_gw_objects objects;        /* Reads objects through `api_client`. */
    struct dc_gw_listener public_listener, api;
    struct dc_gw_tls_profile *tls_profile; /* Applies to both listeners. */
    bool tls_profile_fails;                /* The last attempt to load the profile failed. */
    atomic_bool stopping; /* Tells waiting requests that the server is stopping. */
};

static inline struct dc_gw_server *dc_gw_server_of(const struct dc_gw_request *r)
{
    return dc_container_of(r->gw, struct dc_gw_server, gw);
}

int dc_gw_start(const struct dc_gw_config *config, struct dc_gw_server **ret,
                struct dc_err *err);
/*
 * Stops the server and aborts running transfers, which clients can resume on another replica.
 * Accepts NULL.
 */
void dc_gw_stop(struct dc_gw_server *server);
int dc_gw_port(const struct dc_gw_server *server);
/* Reloads the certificates if they have changed. */
int dc_gw_refresh_certs(struct dc_gw_server *server, struct dc_err *err);
/*
 * Loads tlsSecurityProfile from the CDIConfig, if `api_listen` is set. Blocks. On failure,
 * keeps the old profile and logs only the first error in a row.
 */
void dc_gw_read_tls_profile(struct dc_gw_server *server);
/*
 * Starts reloading the TLS profile on every change, in another thread. Do not call
 * dc_gw_read_tls_profile() afterwards.
 */
int dc_gw_watch_tls_profile(struct dc_gw_server *server, struct dc_err *err);

/*
 * Authorizes an upload request. May set `r->upload` and `r->fill_id` from the token. On
 * failure, `*ret_status` is the HTTP status to send.
 */
int dc_gw_authorize(struct dc_gw_request *r, struct dc_err *err, int *ret_status);
/* Issues an upload token for the PVC "namespace/name". The caller frees `*ret`. */
int dc_gw_claim_token_make(const char *tls_dir, const char *claim, char **ret,
                           struct dc_err *err);
/*
 * Handles a request for an export's manifests, including its token check. Returns false for
 * other paths.
 */
bool dc_gw_handle_manifests(struct dc_gw_request *r);

/*
 * The API server calls these endpoints on a separate address:
 *
 *   GET   /apis/upload.cdi.kubevirt.io/v1beta1
 *             API discovery
 *   POST  /apis/upload.cdi.kubevirt.io/v1beta1/namespaces/NS/uploadtokenrequests
 *             issues a PVC token for virtctl
 *   POST  /upload-targets     webhook that adds a PVC's data source
 *   POST  /storage-profiles   webhook that applies a StorageProfile
 *   POST  /datavolumes        webhook that waits for a deleted DataVolume of the same name
 *
 * Token requests are forwarded on behalf of a user. See front_proxy.h.
 */

/* Starts the listener on `server->config->api_listen`. */
int dc_gw_api_start(struct dc_gw_server *server, struct dc_err *err);
