// SPDX-License-Identifier: Apache-2.0
/*
 * registry/client.h - fetches an image's manifests and config, and provides credentials for
 * blob downloads.
 *
 *   request document -> [401: fetch token -> request again] -> done()
 *
 * The first request is anonymous, and the registry responds with a challenge. The password is
 * sent only to the registry or to the token service that it names, using the same CAs.
 *
 * A redirect to another ("foreign") origin may require a token too. That token is requested
 * without credentials, and each origin receives only its own token.
 */
#pragma once
#include "base/text/json.h"
#include "base/time/backoff.h"
#include "net/http.h"
#include "net/loop.h"
#include "registry/reference.h"

struct dc_registry_client;

struct dc_registry_access {
    /*
     * This pointer and all strings must outlive the client. If both image->plain_http and
     * `insecure` are set, TLS is tried before plain HTTP, and image->plain_http is updated to
     * the one that works.
     */
    struct dc_reference *image;
    const char *user, *password; /* NULL for anonymous access. */
    const char *ca_pem;          /* NULL selects the system CAs. */
    bool insecure;
    unsigned max_tries; /* Maximum retries per request. */
    struct dc_backoff backoff;
};

struct dc_registry_events {
    /*
     * Called from the loop once per requested document, with the digest of its bytes. err->kind
     * is DC_OK, DC_NOT_FOUND, DC_DENIED, DC_CORRUPT or DC_UNSUPPORTED, or DC_REMOTE or
     * DC_TIMEOUT after the last retry.
     */
    void (*done)(void *arg, const json_t *document, const char *digest,
                 const struct dc_err *err);
    void *arg;
};

int dc_registry_client_new(struct dc_loop *loop, struct dc_http *http,
                           const struct dc_registry_access *access,
                           const struct dc_registry_events *events,
                           struct dc_registry_client **ret, struct dc_err *err);
void dc_registry_client_free(struct dc_registry_client *c); /* NULL is allowed */

/*
 * Fetch a manifest by tag or digest, or a config by digest. Request one at a time, and before
 * any blob download.
 */
int dc_registry_get_manifest(struct dc_registry_client *c, const char *version,
                             struct dc_err *err);
int dc_registry_get_config(struct dc_registry_client *c, const char *digest,
                           struct dc_err *err);

/* Returns the malloc'ed URL of a blob, or NULL if out of memory. */
char *dc_registry_blob_url(const struct dc_reference *image, const char *digest);
/* Returns status text that explains a noticeable delay, such as a retry backoff, or "". */
const char *dc_registry_wait_reason(const struct dc_registry_client *c);
/*
 * If *err shows that the registry's port does not speak TLS, adds advice and marks the error as
 * not worth retrying.
 */
void dc_registry_suggest_plain_http(struct dc_err *err);

/* --- Credentials for the download of a blob --- */

/*
 * Authentication state of a blob download. Set the first four members and zero the rest.
 * Downloads that get a 401 at the same time share one token request. If `client` is NULL, the
 * functions do nothing.
 */
struct dc_blob_auth {
    struct dc_registry_client *client; /* Must outlive this struct. */
    /* Called from the loop after dc_blob_auth_renew(). On DC_OK, repeat the request. */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
    char (*waits)[256]; /* receives dc_registry_wait_reason() while the token service is slow */

    const char *headers[2];
    unsigned generation; /* Generation of the credentials used in the last request. */
    unsigned renewals;   /* Renewals since the last successful response. */
    char *challenge;     /* The challenge of a 401 that has not been handled yet, or NULL. */
    char *foreign_url;   /* The URL that sent the challenge, or NULL if the registry did. */
    bool is_waiting; /* This download is in the client's list of those waiting for a token. */
    struct dc_blob_auth *next;
    struct dc_loop_timer timer;
    struct dc_err err; /* The result to pass to done(). */
};

/* Adds the current credentials to a request, which must be started immediately. */
void dc_blob_auth_apply(struct dc_blob_auth *a, struct dc_http_spec *request);
/* Call this with the headers of each response. */
void dc_blob_auth_handle_headers(struct dc_blob_auth *a, const struct dc_http_head *head);
/*
 * Call this when the request has ended. Returns true if it got a 401 that new credentials may
 * fix, in which case done() follows. Renews at most three times without a successful response.
 */
bool dc_blob_auth_renew(struct dc_blob_auth *a);
/*
 * Cancels any renewal without calling done(). Required before freeing the struct, which can
 * also be reused afterwards.
 */
void dc_blob_auth_cancel(struct dc_blob_auth *a);
