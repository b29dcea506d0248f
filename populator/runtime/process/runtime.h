// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/runtime.h - the state that all controllers share: the API client, Lease,
 * watches, certificates, Events and metrics.
 *
 * It belongs to one thread, except for the few fields that http.c reads.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/program/opts.h"
#include "decant/err.h"
#include "kube/client.h"
#include "kube/event.h"
#include "net/loop.h"
#include "rpc/rpc_client.h"
#include "runtime/certs/certs.h"
#include "runtime/frame/caches.h"
#include "runtime/process/leader.h"
#include "runtime/process/metrics.h"

/* --kept-volumes-limit was not given, so the default limit applies; see kept_limit.h. */
#define DC_KEPT_BYTES_UNSET ((uint64_t)INT64_MAX)

/* The platform's rules for outgoing connections, which bundled agents get with each request. */
struct dc_bundle_policy {
    struct dc_opt_list deny, allow;
    const char *http_proxy, *https_proxy, *no_proxy; /* NULL if not set. */
};

struct dc_runtime_config {
    const char *server;     /* The API server's URL. */
    const char *ns;         /* Namespace of the controller and agents. */
    const char *volumes_ns; /* Namespace of temporary PVCs and worker pods. */
    /* Directory with an administrator's certificates, or NULL to generate them; see certs.h. */
    const char *tls_dir;
    /* Address for the named metrics, or NULL, and the directory with its certificate. */
    const char *https, *https_cert_dir;
    struct dc_lifetimes lifetimes; /* Lifetimes of generated certificates. */
    const char *instance;          /* Unique name of this process. */
    const char *upload_url;        /* URL of decant-gateway, or NULL if not configured. */
    uint64_t lease_s;              /* Lease duration. */
    uint64_t kept_bytes_max;       /* Limit on the kept PVs of a namespace, or 0 for none. */
    bool release; /* --release-claims: prepare for uninstalling, and then exit. */
    /* Keys to copy from a user's PVC to the PVCs created for it; see new_claim.h. */
    struct dc_opt_list copy_labels, copy_annotations;
    /* What jobs may reach regardless of NetworkPolicies; see shared/network/allowed_peers.h. */
    struct dc_opt_list allowed_peers;
    struct dc_bundle_policy bundle_policy;
};

struct dc_runtime {
    const struct dc_runtime_config *config;
    struct dc_loop *loop;
    struct dc_kube *kube;
    struct dc_caches *caches;
    struct dc_kube_events *events;
    struct dc_runtime_metrics *metrics;
    struct dc_leader leader;
    struct dc_certs *certs; /* NULL if the certificates come from `tls_dir`. */
    struct dc_rpc_identity *identity;
    char *public_names; /* Subject alternative names of the gateway's public certificate. */
    struct dc_loop_timer trim; /* Periodically returns free heap memory to the kernel. */
    bool settled;              /* Memory that only startup needed has been released. */
    bool unreleased; /* With --release-claims: some DataVolumes still have our finalizer. */
    /* With --release-claims: some undo snapshots may still have their finalizer. */
    bool has_undo_finalizers;
    /* The admission policy for read locks is missing. Set by the populator controller. */
    bool lacks_read_fence;
    /* UIDs of the spare PVCs that the cache may delete. Owned by the populator controller. */
    json_t *unused_spares;
    /*
     * Maps a DataSource's UID to its status.next.source, once the cache has done all that it
     * can for that version. Owned by the cache controller, and NULL if that is not running.
     */
    json_t *prepared_versions;
    /* See dc_record_generic_name() in shared/agent_client/agent_endpoint.h. */
    json_t *generic_agent_names;
    /* Owned by the controllers that call agents; see shared/network/network.h. */
    struct dc_network *network;
    _Atomic bool ending; /* A shutdown has been requested. */
    /* The error that stopped the event loop, or DC_OK for a normal shutdown. */
    struct dc_err end;
};

/*
 * Create the runtime, which starts working when the event loop runs. `config` and `kube` are
 * borrowed.
 */
int dc_runtime_new(const struct dc_runtime_config *config, struct dc_loop *loop,
                   struct dc_kube *kube, struct dc_runtime **ret, struct dc_err *err);
/* Release the Lease, and then stop the event loop even if that fails. */
void dc_runtime_resign(struct dc_runtime *rt);
/*
 * After the event loop has stopped, return 0 for a normal shutdown, or -1 with the fatal error.
 */
int dc_runtime_get_exit_error(const struct dc_runtime *rt, struct dc_err *err);
/* Free the runtime, after stopping the event loop and the controllers. `rt` may be NULL. */
void dc_runtime_free(struct dc_runtime *rt);

/* --- For controllers --- */

/* Whether this process is the leader. Only the leader may make changes. */
bool dc_runtime_is_leader(const struct dc_runtime *rt);
/* End the process with a fatal error, so that it restarts with fresh state. */
void dc_runtime_fail(struct dc_runtime *rt, const struct dc_err *err);
/* Return the TLS settings for calls to agents. */
struct dc_rpc_tls dc_runtime_tls(const struct dc_runtime *rt);
