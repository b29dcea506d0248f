// SPDX-License-Identifier: Apache-2.0
/* registry/client.c - requests one after the other, each tried again while that can help. */
#include "registry/client.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/err.h"
#include "base/num.h"
#include "base/secret_text.h"
#include "registry/login.h"
#include "registry/manifest.h"

/* Those of large images have 100 KiB. Parsed, a document takes some twenty times as much memory. */
#define DOCUMENT_MAX DC_MIB
enum {
    MAX_REDIRECTS = 10,
    STALL_S = 30,
    MAX_RETRY_AFTER_S = 60,
    RENEW_AGAIN_S = 10, /* after a renewal that has failed */
};

enum asked { ASKED_DOCUMENT, ASKED_TOKEN, ASKED_RENEWAL };

struct dc_registry_client {
    struct dc_loop *loop;
    struct dc_http *http;
    struct dc_registry_access access;
    struct dc_registry_events ev;

    struct dc_http_req *req; /* NULL: nothing is asked for now */
    enum asked asked;
    struct dc_loop_timer retry, renew;
    unsigned tries;
    char waits[256];

    bool wanted, manifest;      /* a document, and which kind */
    char *url;                  /* of it */
    char digest[DC_OCI_DIGEST]; /* that it must have; "": any */
    bool logged_in;             /* since it was asked for first */
    struct dc_challenge challenge;
    bool basic;               /* user and password go with each request */
    char *token_url, *header; /* "Authorization: Bearer ..." */

    /* Of the answer that is coming. */
    int status;
    uint32_t retry_after_s;
    char content_type[128], said_digest[160];
    char authenticate[2048];
    struct dc_buf body;
};

static int ask(struct dc_registry_client *c, enum asked what, struct dc_err *err);

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

static const char *image_name(const struct dc_registry_client *c, char ret[DC_REFERENCE_TEXT])
{
    return dc_reference_text(c->access.image, ret);
}

static void finish(struct dc_registry_client *c, const json_t *document, const char *digest,
                   const struct dc_err *err)
{
    c->wanted = false;
    c->tries = 0;
    c->waits[0] = '\0';
    c->ev.done(c->ev.arg, document, digest, err);
}

/* --- Again, later --- */

static uint64_t wait_ms(const struct dc_registry_client *c)
{
    uint32_t random = UINT32_MAX / 2;

    (void)!getrandom(&random, sizeof random, GRND_NONBLOCK);
    return DC_MAX(dc_backoff_ms(&c->access.backoff, c->tries, random),
                  (uint64_t)c->retry_after_s * 1000);
}

static void fail_or_retry(struct dc_registry_client *c, const struct dc_err *err)
{
    bool passes = (err->kind == DC_REMOTE || err->kind == DC_TIMEOUT) &&
                  err->sys != DC_HTTP_LASTING && c->retry_after_s <= MAX_RETRY_AFTER_S;
    char at[DC_RFC3339_SIZE];

    if (c->asked == ASKED_RENEWAL) { /* the token at hand may do until the next try */
        dc_loop_timer_arm(c->loop, &c->renew, RENEW_AGAIN_S * 1000);
        return;
    }
    if (!passes || c->tries >= c->access.max_tries) {
        finish(c, NULL, NULL, err);
        return;
    }
    uint64_t ms = wait_ms(c);
    if (ms >= 1000) {
        dc_clock_rfc3339(dc_clock_wall_ms() + (int64_t)ms, false, at);
        (void)snprintf(c->waits, sizeof c->waits, "the registry is asked again at %s: %.190s",
                       at, err->msg);
    }
    c->tries++;
    dc_loop_timer_arm(c->loop, &c->retry, ms);
}

static void retry_fire(struct dc_loop_timer *t)
{
    struct dc_registry_client *c = dc_container_of(t, struct dc_registry_client, retry);
    struct dc_err err = {0};

    c->waits[0] = '\0';
    if (ask(c, c->asked, &err) != 0)
        finish(c, NULL, NULL, &err);
}

static void renew_fire(struct dc_loop_timer *t)
{
    struct dc_registry_client *c = dc_container_of(t, struct dc_registry_client, renew);
    struct dc_err err = {0};

    if (c->wanted || ask(c, ASKED_RENEWAL, &err) != 0)
        dc_loop_timer_arm(c->loop, t, RENEW_AGAIN_S * 1000);
}

/* --- What an answer means --- */

static int check_status(const struct dc_registry_client *c, struct dc_err *err)
{
    char image[DC_REFERENCE_TEXT];
    const char *user = c->access.user;

    image_name(c, image);
    if (c->status == 200)
        return 0;
    if (c->status == 404)
        return dc_fail_http(err, DC_NOT_FOUND, c->status,
                            "the registry has no image %s; check its name and tag", image);
    if ((c->status == 401 || c->status == 403) && user)
        return dc_fail_http(
            err, DC_DENIED, c->status,
            "%s: the registry denies access to the user %.64s (%d); check the user "
            "name, the password and the permissions",
            image, user, c->status);
    if (c->status == 401 || c->status == 403)
        return dc_fail_http(
            err, DC_DENIED, c->status,
            "%s: the registry denies access without a login (%d), or has no such "
            "image; give a user name and password, or check the name",
            image, c->status);
    if (c->status == 408 || c->status == 429 || c->status >= 500)
        return dc_fail_http(err, DC_REMOTE, c->status,
                            "%s: the registry answers %d and cannot serve it now", image,
                            c->status);
    return dc_fail_http(err, DC_BAD_INPUT, c->status,
                        "%s: the answer is %d, expected 200; is this a container registry?",
                        image, c->status);
}

static int check_digest(const struct dc_registry_client *c, char ret[DC_DIGEST_TEXT],
                        struct dc_err *err)
{
    const char *wanted = c->digest[0] ? c->digest : c->said_digest;
    char image[DC_REFERENCE_TEXT];

    if (dc_oci_digest_of(c->body.data, c->body.len, wanted, ret, err) != 0)
        return -1;
    if (!dc_oci_digest_valid(wanted) || strcmp(ret, wanted) == 0)
        return 0;
    return dc_fail(
        err, DC_CORRUPT, 0,
        "%s: the registry's answer has the digest %.71s, expected %.71s; the image is "
        "damaged there: push it again",
        image_name(c, image), ret, wanted);
}

/* Both say what the document is, and somebody who reads it by the other one reads it wrong. */
static int check_type(const struct dc_registry_client *c, const json_t *document,
                      struct dc_err *err)
{
    const char *own = dc_json_text_or_empty(document, "mediaType");
    size_t len = strcspn(c->content_type, "; ");

    if (!c->manifest || !own[0] || !strstr(c->content_type, "vnd.") ||
        (strlen(own) == len && strncmp(own, c->content_type, len) == 0))
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "the registry serves the manifest as %.100s, and it says that it is %.100s",
                   c->content_type, own);
}

static void take_document(struct dc_registry_client *c)
{
    struct dc_err err = {0};
    dc_autojson json_t *document = NULL;
    char digest[DC_DIGEST_TEXT] = "", image[DC_REFERENCE_TEXT];

    if (check_digest(c, digest, &err) == 0 &&
        dc_json_parse(or_empty(c->body.data), c->body.len, &document, &err) != 0)
        (void)dc_wrap(&err, "%s: the registry's answer", image_name(c, image));
    if (err.kind == DC_OK)
        (void)check_type(c, document, &err);
    finish(c, document, digest, &err);
}

static void take_token(struct dc_registry_client *c)
{
    dc_autojson json_t *answer = NULL;
    struct dc_err err = {0};
    unsigned seconds = 0;
    char *header = NULL;
    bool renewal = c->asked == ASKED_RENEWAL;

    if (dc_json_parse(or_empty(c->body.data), c->body.len, &answer, &err) != 0 ||
        dc_token_parse(answer, &header, &seconds, &err) != 0) {
        err.kind = DC_REMOTE;
        fail_or_retry(c, &err);
        return;
    }
    explicit_bzero(c->body.data, c->body.len);
    dc_secret_free(&c->header);
    c->header = header;
    dc_loop_timer_arm(c->loop, &c->renew, DC_MAX(seconds, 2u) * 750ull);
    if (renewal)
        c->ev.renewed(c->ev.arg);
    else if (ask(c, ASKED_DOCUMENT, &err) != 0)
        finish(c, NULL, NULL, &err);
}

/* 401: do what the registry wants, once for each document. */
static int log_in(struct dc_registry_client *c, struct dc_err *err)
{
    const struct dc_reference *image = c->access.image;

    c->logged_in = true;
    if (dc_challenge_parse(c->authenticate, &c->challenge, err) != 0)
        return -1;
    c->basic = !c->challenge.bearer;
    if (c->basic)
        return c->access.user ? ask(c, ASKED_DOCUMENT, err) : check_status(c, err);
    free(c->token_url);
    c->token_url = NULL;
    return dc_challenge_token_url(&c->challenge, image->name, image->plain_http, &c->token_url,
                                  err) == 0
               ? ask(c, ASKED_TOKEN, err)
               : -1;
}

/* --- One request --- */

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct dc_registry_client *c = arg;

    c->status = head->status;
    c->retry_after_s = head->retry_after_s;
    (void)snprintf(c->content_type, sizeof c->content_type, "%s", or_empty(head->content_type));
    (void)snprintf(c->said_digest, sizeof c->said_digest, "%s", or_empty(head->image_digest));
    (void)snprintf(c->authenticate, sizeof c->authenticate, "%s", or_empty(head->authenticate));
    return true;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_registry_client *c = arg;

    return dc_buf_add(&c->body, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_registry_client *c = arg;
    struct dc_err why = *err;

    (void)status;
    c->req = NULL;
    if (why.kind == DC_OK && c->status == 401 && c->asked == ASKED_DOCUMENT && !c->logged_in &&
        c->authenticate[0]) {
        if (log_in(c, &why) != 0)
            finish(c, NULL, NULL, &why);
        return;
    }
    if (why.kind == DC_OK && check_status(c, &why) == 0 && c->body.failed)
        (void)dc_fail(&why, DC_UNSUPPORTED, 0,
                      "the registry's answer has more than 1 MiB; expected a manifest");
    if (why.kind != DC_OK)
        fail_or_retry(c, &why);
    else if (c->asked == ASKED_DOCUMENT)
        take_document(c);
    else
        take_token(c);
}

static int ask(struct dc_registry_client *c, enum asked what, struct dc_err *err)
{
    const struct dc_registry_access *a = &c->access;
    const char *plain[] = {c->manifest ? DC_OCI_ACCEPT : "Accept: */*", NULL};
    const char *secret[] = {what == ASKED_DOCUMENT ? c->header : NULL, NULL};
    bool login = a->user && (what != ASKED_DOCUMENT || c->basic);
    const struct dc_http_spec spec = {.url = what == ASKED_DOCUMENT ? c->url : c->token_url,
                                      .headers = secret,
                                      .plain_headers = plain,
                                      .user = login ? a->user : NULL,
                                      .password = login ? a->password : NULL,
                                      .ca_pem = a->ca_pem,
                                      .insecure = a->insecure,
                                      .stall_timeout_s = STALL_S,
                                      .max_redirects = MAX_REDIRECTS,
                                      .use_proxy_env = true};
    const struct dc_http_events ev = {
        .head = on_head, .body = on_body, .done = on_done, .arg = c};

    assert(!c->req);
    c->asked = what;
    c->status = 0;
    c->retry_after_s = 0;
    dc_buf_reset(&c->body);
    return dc_http_start(c->http, &spec, &ev, &c->req, err);
}

/* --- For users --- */

int dc_registry_client_new(struct dc_loop *loop, struct dc_http *http,
                           const struct dc_registry_access *access,
                           const struct dc_registry_events *events,
                           struct dc_registry_client **ret, struct dc_err *err)
{
    struct dc_registry_client *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "registry");
    *c = (struct dc_registry_client){.loop = loop,
                                     .http = http,
                                     .access = *access,
                                     .ev = *events,
                                     .retry.fire = retry_fire,
                                     .renew.fire = renew_fire,
                                     .body = DC_BUF(DOCUMENT_MAX)};
    *ret = c;
    return 0;
}

void dc_registry_client_free(struct dc_registry_client *c)
{
    if (!c)
        return;
    dc_loop_timer_disarm(c->loop, &c->retry);
    dc_loop_timer_disarm(c->loop, &c->renew);
    if (c->req)
        dc_http_cancel(c->req);
    dc_buf_free(&c->body);
    dc_secret_free(&c->header);
    free(c->token_url);
    free(c->url);
    free(c);
}

static char *make_url(const struct dc_reference *image, const char *what, const char *version)
{
    return dc_asprintf("%s://%s/v2/%s/%s/%s", image->plain_http ? "http" : "https", image->host,
                       image->name, what, version);
}

static int get_document(struct dc_registry_client *c, bool manifest, const char *version,
                        struct dc_err *err)
{
    if (c->req) { /* a renewal: the next one comes in its time */
        dc_http_cancel(c->req);
        c->req = NULL;
        dc_loop_timer_arm(c->loop, &c->renew, RENEW_AGAIN_S * 1000);
    }
    free(c->url);
    c->url = make_url(c->access.image, manifest ? "manifests" : "blobs", version);
    if (!c->url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of the registry");
    c->manifest = manifest;
    c->wanted = true;
    c->logged_in = false;
    (void)snprintf(c->digest, sizeof c->digest, "%s",
                   dc_oci_digest_valid(version) ? version : "");
    return ask(c, ASKED_DOCUMENT, err);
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

struct dc_registry_login dc_registry_login(const struct dc_registry_client *c)
{
    return (struct dc_registry_login){.header = c->header,
                                      .user = c->basic ? c->access.user : NULL,
                                      .password = c->basic ? c->access.password : NULL};
}

const char *dc_registry_waits(const struct dc_registry_client *c)
{
    return c->waits;
}
