// SPDX-License-Identifier: Apache-2.0
/*
 * registry/client.c - sends requests to a registry one at a time, with retries and
 * authentication.
 */
#include "registry/client.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/err.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/pasted_key.h"
#include "base/text/secret_text.h"
#include "net/retrying_call.h"
#include "net/url.h"
#include "registry/auth_challenge.h"
#include "registry/manifest.h"

enum {
    MAX_REDIRECTS = 10,
    STALL_S = 30,
    RENEW_AGAIN_S = 10, /* Delay before retrying a failed token renewal. */
    /*
     * A blob download may need three token renewals: another download's token, a fresh token,
     * and a token for a redirect target.
     */
    MAX_RENEWALS = 3,
    REPORT_WAIT_MS = 1000,
};

enum request_kind { REQUEST_DOCUMENT, REQUEST_TOKEN, REQUEST_RENEWAL, REQUEST_FOREIGN_TOKEN };

struct dc_registry_client {
    struct dc_call_server server;
    struct dc_registry_access access;
    struct dc_registry_events ev;

    struct dc_call call;
    enum request_kind request_kind;
    const char *plain[2], *secret[2]; /* The call's Accept and Authorization header lists. */
    struct dc_loop_timer renew;

    /* Whether a document is pending, and whether it is a manifest rather than a config. */
    bool document_pending, manifest;
    char version[DC_OCI_DIGEST]; /* Tag or digest of the pending document. */
    char *url;                   /* URL of the pending document. */
    char digest[DC_OCI_DIGEST];  /* The expected digest, or "" to accept any. */
    bool logged_in; /* A challenge has already been handled for the pending document. */
    bool basic;     /* Use basic authentication on every request. */
    /* The token endpoint, and the "Authorization: Bearer ..." line. */
    char *token_url, *header;

    struct {
        char *url; /* The URL that sent the last challenge. */
        char *token_url;
        bool logged_in; /* A challenge has already been handled for the pending document. */
    } foreign;

    unsigned generation;          /* Incremented whenever the credentials change. */
    struct dc_blob_auth *waiting; /* Downloads that are waiting for a token. */

    bool anonymous; /* The token service rejected the credentials, so omit them. */
    bool may_be_plain;
    bool scheme_unknown; /* It is not yet known whether the registry speaks TLS. */
    int tls_status;      /* Status of the TLS attempt, saved while plain HTTP is tried. */
    struct dc_err tls_err;
};

static int start_call(struct dc_registry_client *c, enum request_kind what, struct dc_err *err);

static struct dc_registry_client *client_of(struct dc_call *call)
{
    return dc_container_of(call, struct dc_registry_client, call);
}

static const char *format_image_name(const struct dc_registry_client *c,
                                     char ret[DC_REFERENCE_TEXT])
{
    return dc_reference_text(c->access.image, ret);
}

static void finish_document(struct dc_registry_client *c, const json_t *document,
                            const char *digest, const struct dc_err *err)
{
    c->document_pending = false;
    c->ev.done(c->ev.arg, document, digest, err);
}

static void renew_token(struct dc_loop_timer *t)
{
    struct dc_registry_client *c = dc_container_of(t, struct dc_registry_client, renew);
    struct dc_err err = {0};

    if (!c->call.finished || start_call(c, REQUEST_RENEWAL, &err) != 0)
        dc_loop_timer_arm(c->server.loop, t, RENEW_AGAIN_S * 1000);
}

/* --- Handling responses --- */

static int fail_foreign_denial(const char *image, const char *url, int status,
                               struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url to = {0};

    if (dc_url_parse(url, &to, err) != 0)
        return -1;
    return dc_fail_http(err, DC_DENIED, status,
                        "%s: the registry redirects to %.100s, which denies anonymous access "
                        "(%d); if that is a registry, use its name in the image's URL",
                        image, to.origin, status);
}

static int check_status(const struct dc_registry_client *c, struct dc_err *err)
{
    char image[DC_REFERENCE_TEXT];
    const char *user = c->access.user;
    const int status = c->call.status;

    format_image_name(c, image);
    if (status == 200)
        return 0;
    if (status == 404)
        return dc_with_problem(
            err, URL,
            dc_fail_http(err, DC_NOT_FOUND, status, "the registry has no image %s", image));
    if ((status == 401 || status == 403) && c->request_kind == REQUEST_FOREIGN_TOKEN)
        return fail_foreign_denial(image, c->foreign.url, status, err);
    if (status == 401 && c->request_kind == REQUEST_DOCUMENT && c->call.foreign_url)
        return fail_foreign_denial(image, c->call.foreign_url, status, err);
    if ((status == 401 || status == 403) && user) {
        (void)dc_with_problem(
            err, CREDENTIALS,
            dc_fail_http(err, DC_DENIED, status,
                         "%s: the registry denies access to the user %.64s (%d)", image, user,
                         status));
        dc_explain_pasted_key(user, c->access.password, err);
        return -1;
    }
    if (status == 401 || status == 403)
        return dc_with_problem(
            err, CREDENTIALS,
            dc_fail_http(
                err, DC_DENIED, status,
                "%s: the registry denies access without credentials (%d), or has no such image",
                image, status));
    if (status == 408 || status == 429 || status >= 500)
        return dc_fail_http(err, DC_REMOTE, status,
                            "%s: the registry answers %d and cannot serve it now", image,
                            status);
    return dc_fail_http(
        err, DC_BAD_INPUT, status,
        "%s: the response status is %d, expected 200; is this a container registry?", image,
        status);
}

static int check_digest(const struct dc_registry_client *c, char ret[DC_DIGEST_TEXT],
                        struct dc_err *err)
{
    const char *wanted = c->digest[0] ? c->digest : c->call.image_digest;
    char image[DC_REFERENCE_TEXT];

    if (dc_oci_digest_of(c->call.text.data, c->call.text.len, wanted, ret, err) != 0)
        return -1;
    if (!dc_oci_digest_valid(wanted) || strcmp(ret, wanted) == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "%s: the registry's response has the digest %.71s, expected %.71s; the "
                   "image is damaged in the registry: push it again",
                   format_image_name(c, image), ret, wanted);
}

/*
 * Rejects a manifest whose mediaType contradicts its Content-Type, since clients could
 * interpret it differently.
 */
static int check_type(const struct dc_registry_client *c, const json_t *document,
                      struct dc_err *err)
{
    const char *own = dc_json_text_or_empty(document, "mediaType");
    size_t len = strcspn(c->call.content_type, "; ");

    if (!c->manifest || !own[0] || !strstr(c->call.content_type, "vnd.") ||
        (strlen(own) == len && strncmp(own, c->call.content_type, len) == 0))
        return 0;
    return dc_fail(
        err, DC_CORRUPT, 0,
        "the registry serves the manifest as %.100s, but the manifest declares the type %.100s",
        c->call.content_type, own);
}

static void handle_document(struct dc_registry_client *c)
{
    struct dc_err err = {0};
    dc_autojson json_t *document = NULL;
    char digest[DC_DIGEST_TEXT] = "", image[DC_REFERENCE_TEXT];

    if (check_digest(c, digest, &err) == 0 &&
        dc_json_parse(dc_call_text(&c->call), c->call.text.len, &document, &err) != 0)
        (void)dc_wrap(&err, "%s: the registry's response", format_image_name(c, image));
    if (err.kind == DC_OK)
        (void)check_type(c, document, &err);
    finish_document(c, document, digest, &err);
}

static int store_token(struct dc_registry_client *c, struct dc_err *err)
{
    dc_autojson json_t *answer = NULL;
    unsigned seconds = 0;
    DC_AUTO(dc_secret_free) char *header = NULL;

    if (dc_json_parse(dc_call_text(&c->call), c->call.text.len, &answer, err) != 0 ||
        dc_token_parse(answer, &header, &seconds, err) != 0) {
        err->kind = DC_REMOTE; /* Make the error retryable. */
        return -1;
    }
    explicit_bzero(c->call.text.data, c->call.text.len);
    c->generation++;
    if (c->request_kind == REQUEST_FOREIGN_TOKEN)
        return dc_http_set_redirect_header(c->server.http, c->foreign.url, header, err);
    dc_secret_free(&c->header);
    c->header = dc_steal(header);
    dc_loop_timer_arm(c->server.loop, &c->renew, DC_MAX(seconds, 2u) * 750ull);
    return 0;
}

/*
 * Requests a token for a challenge. foreign_url is the URL that sent the challenge, or NULL if
 * the registry did.
 */
static int request_token(struct dc_registry_client *c, const struct dc_challenge *challenge,
                         const char *foreign_url, struct dc_err *err)
{
    char *url = NULL;

    if (dc_challenge_token_url(challenge, c->access.image->name, c->may_be_plain, &url, err) !=
        0)
        return -1;
    if (!foreign_url) {
        c->basic = false;
        free(c->token_url);
        c->token_url = url;
        return start_call(c, REQUEST_TOKEN, err);
    }
    free(c->foreign.token_url);
    c->foreign.token_url = url;
    free(c->foreign.url);
    c->foreign.url = strdup(foreign_url);
    return c->foreign.url ? start_call(c, REQUEST_FOREIGN_TOKEN, err)
                          : dc_fail(err, DC_NO_MEMORY, 0, "url of the registry");
}

/* Handles the authentication challenge of a 401 for a manifest or config. */
static int log_in(struct dc_registry_client *c, struct dc_err *err)
{
    struct dc_challenge challenge;

    if (dc_challenge_parse(c->call.authenticate, &challenge, err) != 0)
        return -1;
    if (challenge.bearer)
        return request_token(c, &challenge, c->call.foreign_url, err);
    if (c->call.foreign_url || !c->access.user)
        return check_status(c, err);
    c->basic = true;
    return start_call(c, REQUEST_DOCUMENT, err);
}

/* --- Falling back from TLS to plain HTTP --- */

static bool is_from_registry(const struct dc_call *call)
{
    return call->status == 401 || call->status == 429 ||
           strstr(dc_call_text(call), "\"errors\"");
}

/*
 * Called when an attempt failed with no sign of a registry. Returns true to retry without TLS.
 * If both schemes have failed, leaves the more useful error in *err.
 */
static bool try_other_scheme(struct dc_registry_client *c, struct dc_err *err)
{
    bool *plain = &c->access.image->plain_http;

    *plain = !*plain;
    if (*plain) {
        c->tls_err = *err;
        c->tls_status = c->call.status;
    } else if (c->tls_status != 0 || c->call.status == 400) { /* 400 suggests a TLS port. */
        *err = c->tls_err;
        c->call.status = c->tls_status;
    }
    return *plain;
}

static bool handle_no_response(struct dc_call *call, struct dc_err *err)
{
    struct dc_registry_client *c = client_of(call);

    if (c->scheme_unknown)
        return try_other_scheme(c, err);
    dc_registry_suggest_plain_http(err);
    return false;
}

/* --- One call --- */

static char *make_url(const struct dc_reference *image, const char *what, const char *version)
{
    return dc_asprintf("%s://%s/v2/%s/%s/%s", image->plain_http ? "http" : "https", image->host,
                       image->name, what, version);
}

static int prepare_request(struct dc_call *call, struct dc_http_spec *spec, struct dc_err *err)
{
    struct dc_registry_client *c = client_of(call);
    const bool is_document = c->request_kind == REQUEST_DOCUMENT;
    const bool is_foreign = c->request_kind == REQUEST_FOREIGN_TOKEN;

    free(c->url);
    c->url = make_url(c->access.image, c->manifest ? "manifests" : "blobs", c->version);
    if (!c->url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of the registry");
    c->plain[0] = c->manifest ? DC_OCI_ACCEPT : "Accept: */*";
    c->secret[0] = is_document ? c->header : NULL;
    spec->url = is_document ? c->url : is_foreign ? c->foreign.token_url : c->token_url;
    spec->headers = c->secret;
    spec->plain_headers = c->plain;
    spec->stall_timeout_s = STALL_S;
    spec->max_redirects = MAX_REDIRECTS;
    if (c->access.user && !is_foreign && (is_document ? c->basic : !c->anonymous)) {
        spec->user = c->access.user;
        spec->password = c->access.password;
    }
    return 0;
}

static bool handle_error_status(struct dc_call *call, struct dc_err *err)
{
    struct dc_registry_client *c = client_of(call);

    (void)check_status(c, err);
    c->scheme_unknown = c->scheme_unknown && !is_from_registry(call);
    return c->scheme_unknown && try_other_scheme(c, err);
}

static int check_response(struct dc_call *call, struct dc_err *err)
{
    struct dc_registry_client *c = client_of(call);

    c->scheme_unknown = false;
    if (check_status(c, err) != 0)
        return -1;
    return c->request_kind == REQUEST_DOCUMENT ? 0 : store_token(c, err);
}

/*
 * Starts the next call after a token has arrived or a call has failed. Returns -1 if there is
 * no next call, with the last call's result in *err.
 */
static int start_next_call(struct dc_registry_client *c, struct dc_err *err)
{
    const struct dc_call *call = &c->call;
    bool *logged_in = call->foreign_url ? &c->foreign.logged_in : &c->logged_in;

    if (call->err.kind == DC_OK && c->document_pending)
        return start_call(c, REQUEST_DOCUMENT, err);
    if (call->status == 401 && c->request_kind == REQUEST_DOCUMENT && !*logged_in &&
        call->authenticate[0]) {
        *logged_in = true;
        return log_in(c, err);
    }
    /* Retry anonymously, so that expired credentials do not block access to a public image. */
    if (call->err.kind == DC_DENIED && call->status != 0 && c->request_kind == REQUEST_TOKEN &&
        c->access.user && !c->anonymous) {
        c->anonymous = true;
        return start_call(c, REQUEST_TOKEN, err);
    }
    if (call->status == 200 && call->text.failed)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the registry's response is larger than 1 MiB; expected a manifest");
    *err = call->err;
    return -1;
}

/*
 * Notifies each waiting download through its own timer, because its callback may free the
 * client.
 */
static void wake_downloads(struct dc_registry_client *c, const struct dc_err *err)
{
    for (struct dc_blob_auth *a = dc_steal(c->waiting); a; a = a->next) {
        a->is_waiting = false;
        a->err = *err;
        dc_loop_timer_arm(c->server.loop, &a->timer, 0);
    }
}

static void continue_or_finish(struct dc_registry_client *c)
{
    struct dc_err err = {0};

    if (start_next_call(c, &err) == 0)
        return;
    if (c->document_pending)
        finish_document(c, NULL, NULL, &err);
    else
        wake_downloads(c, &err);
}

static void on_call_done(struct dc_call *call)
{
    struct dc_registry_client *c = client_of(call);
    const bool is_ok = call->err.kind == DC_OK;

    if (c->request_kind == REQUEST_RENEWAL && is_ok)
        return;
    /* Retry a failed renewal later. The current token may stay valid until then. */
    if (c->request_kind == REQUEST_RENEWAL)
        dc_loop_timer_arm(c->server.loop, &c->renew, RENEW_AGAIN_S * 1000);
    else if (c->request_kind == REQUEST_DOCUMENT && is_ok)
        handle_document(c);
    else
        continue_or_finish(c);
}

static int start_call(struct dc_registry_client *c, enum request_kind what, struct dc_err *err)
{
    /* Starting a call cancels any running token renewal, so reschedule that. */
    if (c->request_kind == REQUEST_RENEWAL && !c->call.finished)
        dc_loop_timer_arm(c->server.loop, &c->renew, RENEW_AGAIN_S * 1000);
    dc_call_end(&c->call);
    c->request_kind = what;
    c->call = (struct dc_call){
        .server = &c->server, .no_retry = what == REQUEST_RENEWAL, .done = on_call_done};
    dc_call_start(&c->call);
    if (!c->call.finished)
        return 0;
    *err = c->call.err;
    return -1;
}

/* --- Public functions --- */

void dc_registry_suggest_plain_http(struct dc_err *err)
{
    if (err->sys != DC_HTTP_NO_TLS)
        return;
    dc_err_append(err, ", or allow a registry without TLS with --plain-http (decant) or "
                       "--plain-http-registry (decant-controller)");
    err->sys = DC_HTTP_PERSISTENT_ERROR;
}

int dc_registry_client_new(struct dc_loop *loop, struct dc_http *http,
                           const struct dc_registry_access *access,
                           const struct dc_registry_events *events,
                           struct dc_registry_client **ret, struct dc_err *err)
{
    struct dc_registry_client *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "registry");
    c->server = (struct dc_call_server){.loop = loop,
                                        .http = http,
                                        .ca_pem = access->ca_pem,
                                        .insecure = access->insecure,
                                        .max_tries = access->max_tries,
                                        .backoff = access->backoff,
                                        .prepare_request = prepare_request,
                                        .on_error_status = handle_error_status,
                                        .on_no_response = handle_no_response,
                                        .check = check_response,
                                        .display_name = "the registry"};
    c->access = *access;
    c->may_be_plain = access->image->plain_http;
    c->scheme_unknown = c->may_be_plain && access->insecure;
    if (c->scheme_unknown)
        access->image->plain_http = false;
    c->ev = *events;
    c->renew.fire = renew_token;
    *ret = c;
    return 0;
}

void dc_registry_client_free(struct dc_registry_client *c)
{
    if (!c)
        return;
    dc_loop_timer_disarm(c->server.loop, &c->renew);
    dc_call_end(&c->call);
    dc_secret_free(&c->header);
    free(c->token_url);
    free(c->foreign.url);
    free(c->foreign.token_url);
    free(c->url);
    free(c);
}

static int get_document(struct dc_registry_client *c, bool manifest, const char *version,
                        struct dc_err *err)
{
    assert(!c->waiting);
    (void)snprintf(c->version, sizeof c->version, "%s", version);
    c->manifest = manifest;
    c->document_pending = true;
    c->logged_in = c->foreign.logged_in = false;
    (void)snprintf(c->digest, sizeof c->digest, "%s",
                   dc_oci_digest_valid(version) ? version : "");
    return start_call(c, REQUEST_DOCUMENT, err);
}

int dc_registry_get_manifest(struct dc_registry_client *c, const char *version,
                             struct dc_err *err)
{
    return get_document(c, true, version, err);
}

int dc_registry_get_config(struct dc_registry_client *c, const char *digest, struct dc_err *err)
{
    return get_document(c, false, digest, err);
}

char *dc_registry_blob_url(const struct dc_reference *image, const char *digest)
{
    return make_url(image, "blobs", digest);
}

const char *dc_registry_wait_reason(const struct dc_registry_client *c)
{
    return c->server.wait_reason;
}

/* --- Credentials for the download of a blob --- */

void dc_blob_auth_apply(struct dc_blob_auth *a, struct dc_http_spec *request)
{
    const struct dc_registry_client *c = a->client;

    if (!c)
        return;
    a->generation = c->generation;
    a->headers[0] = c->header;
    request->headers = a->headers;
    request->user = c->basic ? c->access.user : NULL;
    request->password = c->basic ? c->access.password : NULL;
}

static void forget_challenge(struct dc_blob_auth *a)
{
    free(dc_steal(a->challenge));
    free(dc_steal(a->foreign_url));
}

void dc_blob_auth_handle_headers(struct dc_blob_auth *a, const struct dc_http_head *head)
{
    forget_challenge(a);
    if (head->status < 300)
        a->renewals = 0;
    /*
     * A 401 from a cached redirect target may mean that its URL expired, so the download first
     * goes back to the registry.
     */
    if (!a->client || head->status != 401 || head->used_cached_redirect)
        return;
    /* If allocation fails, the download fails with the 401. */
    a->foreign_url = head->cross_origin ? strdup(head->url) : NULL;
    if (a->foreign_url || !head->cross_origin)
        a->challenge = strdup(head->authenticate ? head->authenticate : "");
}

enum renewal { RENEWAL_IMPOSSIBLE, RENEWAL_RUNNING, RENEWAL_ENDED };

/* Starts renewing the credentials. With RENEWAL_ENDED, the result is already in *err. */
static enum renewal start_renewal(const struct dc_blob_auth *a, struct dc_err *err)
{
    struct dc_registry_client *c = a->client;
    struct dc_challenge challenge = {0};
    const bool is_known =
        dc_challenge_parse(a->challenge, &challenge, &(struct dc_err){0}) == 0;

    assert(!c->document_pending);
    if (a->foreign_url && !challenge.bearer)
        return RENEWAL_IMPOSSIBLE;
    if (!c->call.finished && c->request_kind != REQUEST_RENEWAL)
        return RENEWAL_RUNNING;
    if (a->generation != c->generation)
        return RENEWAL_ENDED;
    if (challenge.bearer)
        return request_token(c, &challenge, a->foreign_url, err) == 0 ? RENEWAL_RUNNING
                                                                      : RENEWAL_ENDED;
    if (c->token_url) /* The 401 had no Bearer challenge, so reuse the known token URL. */
        return start_call(c, REQUEST_TOKEN, err) == 0 ? RENEWAL_RUNNING : RENEWAL_ENDED;
    if (!is_known || c->basic || !c->access.user)
        return RENEWAL_IMPOSSIBLE;
    c->basic = true;
    c->generation++;
    return RENEWAL_ENDED;
}

static void report_renewal(struct dc_loop_timer *t)
{
    struct dc_blob_auth *a = dc_container_of(t, struct dc_blob_auth, timer);

    (void)snprintf(*a->waits, sizeof *a->waits, "%s", dc_registry_wait_reason(a->client));
    if (a->is_waiting)
        dc_loop_timer_arm(a->client->server.loop, t, REPORT_WAIT_MS);
    else
        a->done(a->arg, &a->err);
}

bool dc_blob_auth_renew(struct dc_blob_auth *a)
{
    if (!a->challenge || a->renewals == MAX_RENEWALS)
        return false;
    dc_err_clear(&a->err);
    const enum renewal renewal = start_renewal(a, &a->err);
    forget_challenge(a);
    if (renewal == RENEWAL_IMPOSSIBLE)
        return false;
    a->renewals++;
    a->is_waiting = renewal == RENEWAL_RUNNING;
    if (a->is_waiting) {
        a->next = a->client->waiting;
        a->client->waiting = a;
    }
    a->timer.fire = report_renewal;
    dc_loop_timer_arm(a->client->server.loop, &a->timer, 0);
    return true;
}

void dc_blob_auth_cancel(struct dc_blob_auth *a)
{
    if (!a->client)
        return;
    forget_challenge(a);
    dc_loop_timer_disarm(a->client->server.loop, &a->timer);
    struct dc_blob_auth **at = &a->client->waiting;
    while (*at && *at != a)
        at = &(*at)->next;
    if (*at)
        *at = a->next;
    a->is_waiting = false;
}
