// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/token_exchange.c - sends one request to a token service and, for Google, an optional
 * second one to impersonate a service account.
 *
 * Redirects are not followed, so a token is only ever sent to the configured URL.
 */
#include "bucket/token_exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "bucket/error_response.h"
#include "decant/cleanup.h"
#include "xml/xml.h"

#define BEARER   "Authorization: Bearer "
#define OAUTH    "urn:ietf:params:oauth:"
#define SCOPES   "https://www.googleapis.com/auth/"
#define TEXT_MAX (64 * DC_KIB) /* Size limit for a request or response. */

enum {
    TOKEN_SIZE = DC_CREDENTIALS_HEADER_SIZE - 32, /* Leaves room for the header name. */
    RESPONSE_TIMEOUT_MS = 30000,
    RENEWAL_MIN_S = 10, /* Minimum renewal delay, even if a clock is wrong. */
    /*
     * A message that shares this many consecutive bytes with the token is assumed to quote it.
     */
    REPEATED_MIN = 12,
};

uint64_t dc_credentials_renewal_ms(const struct dc_session_credentials *credentials,
                                   int64_t now_s)
{
    const int64_t left_s =
        DC_MIN(credentials->expires_s - now_s, (int64_t)DC_CREDENTIALS_LIFETIME_S);

    return (uint64_t)DC_MAX(left_s / 2, (int64_t)RENEWAL_MIN_S) * 1000;
}

/* --- Responses --- */

static void hide_token(char *text, const char *token)
{
    const size_t token_len = strlen(token);

    for (size_t at = 0, len = strlen(text); at + REPEATED_MIN <= len; at++) {
        const char *found = memmem(token, token_len, text + at, REPEATED_MIN);

        for (; found && *found && text[at] == *found; found++)
            text[at++] = '*';
        at -= found != NULL;
    }
}

/*
 * Google's token service returns OAuth-style errors, while its other APIs use their own format.
 */
static void parse_google_error(const json_t *body, struct dc_bucket_error *ret)
{
    const bool is_oauth = dc_json_str(body, "error") != NULL;

    (void)snprintf(ret->code, sizeof ret->code, "%s",
                   dc_json_text_or_empty(body, is_oauth ? "error" : "error.status"));
    (void)snprintf(
        ret->message, sizeof ret->message, "%s",
        dc_json_text_or_empty(body, is_oauth ? "error_description" : "error.message"));
}

static int fail_refused(const struct dc_exchange_response *a, const json_t *body,
                        struct dc_err *err)
{
    struct dc_bucket_error why = {0};

    if (a->step == DC_EXCHANGE_S3)
        dc_bucket_error_parse(a->body, &why);
    else
        parse_google_error(body, &why);
    hide_token(why.code, a->sent);
    hide_token(why.message, a->sent);
    const bool passes = a->status == 408 || a->status == 429 || a->status >= 500 ||
                        strcmp(why.code, "IDPCommunicationError") == 0 ||
                        strcmp(why.code, "Throttling") == 0;
    if (!why.code[0])
        return dc_fail(err, passes ? DC_REMOTE : DC_DENIED, 0,
                       "it answers %d; expected a token service", a->status);
    return dc_fail(err, passes ? DC_REMOTE : DC_DENIED, 0, "it answers %d (%s: %s)", a->status,
                   why.code, why.message);
}

/* Returns whether text is non-empty, fits into size, and is safe to put in an HTTP header. */
static bool is_header_safe(const char *text, size_t size)
{
    for (const char *c = text; *c; c++)
        if (*c <= ' ' || *c > '~')
            return false;
    return text[0] && strlen(text) + 1 < size;
}

static bool read_time(const char *text, int64_t *ret_s)
{
    int64_t ms = 0;

    if (!dc_clock_parse(text, &ms) || ms < 1000)
        return false;
    *ret_s = ms / 1000;
    return true;
}

static bool read_s3_credentials(const char *body, struct dc_session_credentials *ret)
{
    DC_AUTO(dc_xml_done) struct dc_xml answer = dc_xml_parse(body);
    const char *id = dc_xml_text_below(answer.root, "AccessKeyId");
    const char *secret = dc_xml_text_below(answer.root, "SecretAccessKey");
    const char *token = dc_xml_text_below(answer.root, "SessionToken");

    if (answer.is_whole && is_header_safe(id, DC_CREDENTIALS_KEY_SIZE) &&
        is_header_safe(secret, DC_CREDENTIALS_KEY_SIZE) && is_header_safe(token, TOKEN_SIZE) &&
        read_time(dc_xml_text_below(answer.root, "Expiration"), &ret->expires_s)) {
        ret->user = strdup(id);
        ret->password = strdup(secret);
        ret->header = dc_asprintf("x-amz-security-token: %s", token);
    }
    return ret->user && ret->password && ret->header;
}

static bool read_google_credentials(const struct dc_exchange_response *a, const json_t *body,
                                    struct dc_session_credentials *ret)
{
    const bool of_account = a->step == DC_EXCHANGE_GOOGLE_ACCOUNT;
    const char *token =
        dc_json_text_or_empty(body, of_account ? "accessToken" : "access_token");
    const int64_t seconds = dc_json_int(body, "expires_in");

    ret->expires_s = a->now_s + (seconds > 0 && seconds < DC_CREDENTIALS_LIFETIME_S
                                     ? seconds
                                     : DC_CREDENTIALS_LIFETIME_S);
    if (!is_header_safe(token, TOKEN_SIZE) ||
        (of_account && !read_time(dc_json_text_or_empty(body, "expireTime"), &ret->expires_s)))
        return false;
    ret->header = dc_asprintf(BEARER "%s", token);
    return ret->header != NULL;
}

int dc_exchange_parse(const struct dc_exchange_response *a, struct dc_session_credentials *ret,
                      struct dc_err *err)
{
    DC_AUTO(dc_session_credentials_done) struct dc_session_credentials credentials = {0};
    dc_autojson json_t *body = NULL;
    struct dc_err ignored = {0}; /* The parser's message might quote part of a token. */

    if (a->step != DC_EXCHANGE_S3)
        (void)dc_json_parse(a->body, strlen(a->body), &body, &ignored);
    if (a->status != 200)
        return fail_refused(a, body, err);
    if (a->step == DC_EXCHANGE_S3 ? !read_s3_credentials(a->body, &credentials)
                                  : !read_google_credentials(a, body, &credentials))
        return dc_fail(err, DC_REMOTE, 0,
                       "it answers 200 without usable credentials; expected a token service");
    *ret = credentials;
    credentials = (struct dc_session_credentials){0};
    return 0;
}

/* --- Requests --- */

struct dc_exchange {
    struct dc_http *http;
    struct dc_exchange_spec spec;
    enum dc_exchange_step step;
    /* The federated token used to impersonate a service account. */
    struct dc_session_credentials federated;
    struct dc_http_req *req;
    struct dc_buf answer;
    void (*done)(void *arg, struct dc_session_credentials *credentials,
                 const struct dc_err *err);
    void *arg;
};

static void wipe_text(struct dc_buf *b)
{
    if (b->data)
        explicit_bzero(b->data, b->len);
    dc_buf_free(b);
}

static void exchange_free(struct dc_exchange *x)
{
    dc_session_credentials_done(&x->federated);
    wipe_text(&x->answer);
    free(x);
}

static void add_field(struct dc_buf *form, const char *name, const char *value)
{
    (void)dc_buf_addf(form, "%s%s=", form->len > 0 ? "&" : "", name);
    (void)dc_buf_add_escaped(form, value, "");
}

static void make_body(const struct dc_exchange *x, struct dc_buf *ret)
{
    const struct dc_exchange_spec *s = &x->spec;

    if (x->step == DC_EXCHANGE_S3) {
        add_field(ret, "Action", "AssumeRoleWithWebIdentity");
        add_field(ret, "Version", "2011-06-15");
        add_field(ret, "RoleArn", s->role);
        add_field(ret, "RoleSessionName", s->session);
        (void)dc_buf_addf(ret, "&DurationSeconds=%d", DC_CREDENTIALS_LIFETIME_S);
        add_field(ret, "WebIdentityToken", s->token);
    } else if (x->step == DC_EXCHANGE_GOOGLE) {
        add_field(ret, "grant_type", OAUTH "grant-type:token-exchange");
        add_field(ret, "audience", s->provider);
        add_field(ret, "scope", SCOPES "cloud-platform");
        add_field(ret, "requested_token_type", OAUTH "token-type:access_token");
        add_field(ret, "subject_token_type", OAUTH "token-type:jwt");
        add_field(ret, "subject_token", s->token);
    } else {
        (void)dc_buf_addf(
            ret, "{\"scope\":[\"" SCOPES "devstorage.read_only\"],\"lifetime\":\"%ds\"}",
            DC_CREDENTIALS_LIFETIME_S);
    }
}

static void make_url(const struct dc_exchange *x, struct dc_buf *ret)
{
    if (x->step != DC_EXCHANGE_GOOGLE_ACCOUNT) {
        (void)dc_buf_adds(ret, x->spec.url);
        return;
    }
    (void)dc_buf_addf(ret, "%s/", x->spec.accounts);
    (void)dc_buf_add_escaped(ret, x->spec.role, "@");
    (void)dc_buf_adds(ret, ":generateAccessToken");
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_exchange *x = arg;

    return dc_buf_add(&x->answer, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static void on_done(void *arg, int status, const struct dc_err *err);

static int send_request(struct dc_exchange *x, struct dc_err *err)
{
    DC_AUTO(wipe_text) struct dc_buf body = DC_BUF(TEXT_MAX);
    dc_autobuf struct dc_buf url = DC_BUF(TEXT_MAX);
    const struct dc_http_events events = {.body = on_body, .done = on_done, .arg = x};
    const char *const headers[] = {x->step == DC_EXCHANGE_GOOGLE_ACCOUNT
                                       ? "Content-Type: application/json"
                                       : "Content-Type: application/x-www-form-urlencoded",
                                   x->federated.header, NULL};

    make_body(x, &body);
    make_url(x, &url);
    if (body.failed || url.failed)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the token or the role is too long; limit: 64 KiB");
    wipe_text(&x->answer);
    x->answer = DC_BUF(TEXT_MAX);
    const struct dc_http_spec request = {.method = "POST",
                                         .url = url.data,
                                         .headers = headers,
                                         .body = body.data,
                                         .body_len = body.len,
                                         .ca_pem = x->spec.ca_pem,
                                         .total_timeout_ms = RESPONSE_TIMEOUT_MS,
                                         .use_proxy_env = true};
    return dc_http_start(x->http, &request, &events, &x->req, err);
}

static int add_service_to_error(const struct dc_exchange *x, struct dc_err *err)
{
    if (x->step == DC_EXCHANGE_GOOGLE_ACCOUNT)
        return dc_wrap(err, "request to Google IAM for %.100s", x->spec.role);
    return dc_wrap(err, "the token service %.100s", x->spec.url);
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_exchange *x = arg;
    const struct dc_exchange_response answer = {
        .step = x->step,
        .status = status,
        .body = x->answer.data ? x->answer.data : "",
        .sent = x->federated.header ? x->federated.header + strlen(BEARER) : x->spec.token,
        .now_s = dc_clock_wall_ms() / 1000};
    struct dc_session_credentials credentials = {0};
    struct dc_err why = *err;

    if (why.kind == DC_OK && dc_exchange_parse(&answer, &credentials, &why) == 0 &&
        x->step == DC_EXCHANGE_GOOGLE && x->spec.role) {
        x->step = DC_EXCHANGE_GOOGLE_ACCOUNT;
        x->federated = credentials;
        credentials = (struct dc_session_credentials){0};
        if (send_request(x, &why) == 0)
            return;
    }
    if (why.kind != DC_OK)
        (void)add_service_to_error(x, &why);
    const struct dc_exchange ended = *x;
    exchange_free(x);
    ended.done(ended.arg, &credentials, &why);
}

int dc_exchange_start(struct dc_http *http, const struct dc_exchange_spec *spec,
                      void (*done)(void *arg, struct dc_session_credentials *credentials,
                                   const struct dc_err *err),
                      void *arg, struct dc_exchange **ret, struct dc_err *err)
{
    struct dc_exchange *x = malloc(sizeof *x);

    if (!x)
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    *x = (struct dc_exchange){.http = http,
                              .spec = *spec,
                              .step = spec->store == DC_STORE_S3 ? DC_EXCHANGE_S3
                                                                 : DC_EXCHANGE_GOOGLE,
                              .done = done,
                              .arg = arg};
    if (send_request(x, err) == 0) {
        *ret = x;
        return 0;
    }
    (void)add_service_to_error(x, err);
    exchange_free(x);
    return -1;
}

void dc_exchange_cancel(struct dc_exchange *x)
{
    if (!x)
        return;
    dc_http_cancel(x->req);
    exchange_free(x);
}
