// SPDX-License-Identifier: Apache-2.0
/* bucket/session.c - caches a bucket's region and token, and fetches Google access tokens. */
#include "bucket/session.h"

#include <stdlib.h>
#include <string.h>

#include "base/crypto/pem.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

/* Renew this early, to allow for clock skew and slow requests. */
enum { EXPIRY_MARGIN_MS = 60000 };

static void session_free(void *arg)
{
    struct dc_bucket_session *s = arg;

    dc_secret_free(&s->token);
    free(s);
}

struct dc_bucket_session *dc_bucket_session(struct dc_http *http)
{
    struct dc_bucket_session *s = dc_http_attached(http);

    if (!s) {
        s = calloc(1, sizeof *s);
        if (s)
            dc_http_attach(http, s, session_free);
    }
    return s;
}

void dc_bucket_session_set_token(struct dc_bucket_session *s, char *token, unsigned seconds)
{
    dc_secret_free(&s->token);
    s->token = token;
    s->token_was_accepted = false;
    s->since_ms = dc_clock_ms();
    s->until_ms = s->since_ms + seconds * 1000ull;
}

const char *dc_bucket_session_token(const struct dc_bucket_session *s)
{
    return s->token && dc_clock_ms() + EXPIRY_MARGIN_MS < s->until_ms ? s->token : NULL;
}

void dc_bucket_session_clear_token(struct dc_bucket_session *s)
{
    dc_secret_free(&s->token);
}

/* --- Building a token request from a Google key file --- */

#define TOKEN_URL "https://oauth2.googleapis.com/token"
#define SCOPE     "https://www.googleapis.com/auth/devstorage.read_only"
#define GRANT     "urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer"
enum { TOKEN_LIFETIME_S = 3600 /* Google's maximum token lifetime */, TOKEN_MAX = 64 * 1024 };

void dc_google_token_request_done(struct dc_google_token_request *ask)
{
    free(ask->url);
    dc_secret_free(&ask->form);
    *ask = (struct dc_google_token_request){0};
}

static char *encode_jwt_part(json_t *part)
{
    dc_autofree char *text = part ? dc_json_text(part) : NULL;

    json_decref(part);
    return text ? dc_base64url(text, strlen(text)) : NULL;
}

/* Creates the signed JWT, "HEADER.CLAIMS.SIGNATURE" (RFC 7519). */
static int sign_jwt(const json_t *file, const char *url, int64_t now_s, char **ret,
                    struct dc_err *err)
{
    const char *id = dc_json_text_or_empty(file, "private_key_id");
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *key = dc_pem_read_key(dc_json_str(file, "private_key"));

    if (!key)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "private_key of the service account's key is not a PEM key");
    dc_autofree char *header =
        encode_jwt_part(json_pack("{ss ss ss}", "alg", "RS256", "typ", "JWT", "kid", id));
    dc_autofree char *claims = encode_jwt_part(json_pack(
        "{ss ss ss sI sI}", "iss", dc_json_text_or_empty(file, "client_email"), "scope", SCOPE,
        "aud", url, "iat", (json_int_t)now_s, "exp", (json_int_t)now_s + TOKEN_LIFETIME_S));
    dc_autofree char *text = header && claims ? dc_asprintf("%s.%s", header, claims) : NULL;
    dc_autofree char *signature = text ? dc_sign_text(key, text) : NULL;
    *ret = signature ? dc_asprintf("%s.%s", text, signature) : NULL;
    return *ret ? 0 : dc_fail(err, DC_INTERNAL, 0, "sign with the service account's key");
}

/*
 * Builds a refresh token request (RFC 6749, section 6) from user credentials saved by "gcloud
 * auth application-default login". Returns NULL if a field is missing.
 */
static char *make_refresh_form(const json_t *file)
{
    static const char *const fields[] = {"client_id", "client_secret", "refresh_token"};
    dc_autobuf struct dc_buf form = DC_BUF(TOKEN_MAX);

    (void)dc_buf_adds(&form, "grant_type=refresh_token");
    for (size_t i = 0; i < DC_LEN(fields); i++) {
        if (!dc_json_str(file, fields[i]))
            return NULL;
        (void)dc_buf_addf(&form, "&%s=", fields[i]);
        (void)dc_buf_add_escaped(&form, dc_json_str(file, fields[i]), "");
    }
    return dc_buf_steal(&form);
}

int dc_google_token_request_build(const char *key_file, int64_t now_s,
                                  struct dc_google_token_request *ret, struct dc_err *err)
{
    DC_AUTO(dc_google_token_request_done) struct dc_google_token_request ask = {0};
    DC_AUTO(dc_secret_free) char *jwt = NULL;
    dc_autojson json_t *file = NULL;

    if (dc_json_parse(key_file, strlen(key_file), &file, err) != 0) {
        dc_err_clear(err); /* The parser's message might quote part of the key. */
        return dc_fail(err, DC_BAD_INPUT, 0, "the service account's key is not JSON");
    }
    if (dc_json_text_is(file, "type", "authorized_user"))
        ask.form = make_refresh_form(file);
    if (!ask.form && (!dc_json_text_is(file, "type", "service_account") ||
                      !dc_json_str(file, "client_email")))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the credentials for Google are of the type \"%.40s\"; expected the key of a "
            "service account, with client_email and private_key, or gcloud's user credentials",
            dc_json_text_or_empty(file, "type"));
    const char *url = dc_json_text_or_empty(file, "token_uri");
    url = url[0] ? url : TOKEN_URL;
    if (!ask.form && sign_jwt(file, url, now_s, &jwt, err) != 0)
        return -1;
    ask.url = strdup(url);
    if (jwt)
        ask.form = dc_asprintf("grant_type=%s&assertion=%s", GRANT, jwt);
    if (!ask.url || !ask.form)
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    *ret = ask;
    ask = (struct dc_google_token_request){0};
    return 0;
}

int dc_google_token_response_parse(int status, const char *body, char **ret_token,
                                   unsigned *ret_seconds, struct dc_err *err)
{
    dc_autojson json_t *answer = NULL;
    struct dc_err ignored = {0}; /* Error pages from proxies are not JSON. */

    (void)dc_json_parse(body, strlen(body), &answer, &ignored);
    const char *token = dc_json_text_or_empty(answer, "access_token");
    int64_t seconds = dc_json_int(answer, "expires_in");
    bool usable =
        token[0] && strlen(token) <= TOKEN_MAX && dc_pasted_check(token, &ignored) == 0;
    if (status >= 400 && status < 500 && status != 408 && status != 429)
        return dc_fail(err, DC_DENIED, 0,
                       "Google's token service refuses the service account's key (%d %.60s: "
                       "%.120s); check that the key is valid and the local clock is correct",
                       status, dc_json_text_or_empty(answer, "error"),
                       dc_json_text_or_empty(answer, "error_description"));
    if (status != 200 || !usable)
        return dc_fail(err, DC_REMOTE, 0,
                       "Google's token service answers %d, without a usable token", status);
    *ret_token = strdup(token);
    *ret_seconds =
        seconds > 0 ? (unsigned)DC_MIN(seconds, (int64_t)TOKEN_LIFETIME_S) : TOKEN_LIFETIME_S;
    return *ret_token ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "token");
}

/* --- Fetching a token and storing it in the session --- */

#define RESPONSE_MAX (128 * DC_KIB)
enum { RESPONSE_TIMEOUT_MS = 30000 };

struct dc_google_token_fetch {
    struct dc_http *http;
    struct dc_http_req *req;
    struct dc_buf answer;
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
};

static void credentials_free(struct dc_google_token_fetch *l)
{
    if (l->answer.data)
        explicit_bzero(l->answer.data, l->answer.len);
    dc_buf_free(&l->answer);
    free(l);
}

static void credentials_free_at(struct dc_google_token_fetch **l)
{
    if (*l)
        credentials_free(*l);
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_google_token_fetch *l = arg;

    return dc_buf_add(&l->answer, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_google_token_fetch *l = arg;
    struct dc_bucket_session *session = dc_bucket_session(l->http);
    struct dc_err why = *err;
    char *token = NULL;
    unsigned seconds = 0;

    if (why.kind != DC_OK)
        (void)dc_wrap(&why, "authenticate with Google");
    else if (!session)
        (void)dc_fail(&why, DC_NO_MEMORY, 0, "login");
    else if (dc_google_token_response_parse(status, l->answer.data ? l->answer.data : "",
                                            &token, &seconds, &why) == 0)
        dc_bucket_session_set_token(session, token, seconds);
    void (*done)(void *, const struct dc_err *) = l->done;
    void *its = l->arg;
    credentials_free(l);
    done(its, &why);
}

int dc_google_token_fetch_start(struct dc_http *http, const struct dc_source_spec *spec,
                                void (*done)(void *arg, const struct dc_err *err), void *arg,
                                struct dc_google_token_fetch **ret, struct dc_err *err)
{
    DC_AUTO(credentials_free_at) struct dc_google_token_fetch *l = calloc(1, sizeof *l);
    DC_AUTO(dc_google_token_request_done) struct dc_google_token_request ask = {0};
    static const char *const headers[] = {"Content-Type: application/x-www-form-urlencoded",
                                          NULL};
    const struct dc_http_events ev = {.body = on_body, .done = on_done, .arg = l};

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    *l = (struct dc_google_token_fetch){
        .http = http, .answer = DC_BUF(RESPONSE_MAX), .done = done, .arg = arg};
    if (dc_google_token_request_build(spec->password, dc_clock_wall_ms() / 1000, &ask, err) !=
        0)
        return -1;
    const struct dc_http_spec request = {.method = "POST",
                                         .url = ask.url,
                                         .headers = headers,
                                         .body = ask.form,
                                         .body_len = strlen(ask.form),
                                         .ca_pem = spec->ca_pem,
                                         .insecure = spec->insecure,
                                         .total_timeout_ms = RESPONSE_TIMEOUT_MS,
                                         .use_proxy_env = true};
    if (dc_http_start(http, &request, &ev, &l->req, err) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}

void dc_google_token_fetch_cancel(struct dc_google_token_fetch *fetch)
{
    if (!fetch)
        return;
    dc_http_cancel(fetch->req);
    credentials_free(fetch);
}
