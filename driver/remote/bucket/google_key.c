// SPDX-License-Identifier: Apache-2.0
/* bucket/google_key.c - see google_key.h. */
#include "bucket/google_key.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/json.h"
#include "base/num.h"
#include "base/pem.h"
#include "base/secret_text.h"
#include "base/text.h"

#define TOKEN_URL "https://oauth2.googleapis.com/token"
#define SCOPE     "https://www.googleapis.com/auth/devstorage.read_only"
#define GRANT     "urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer"
enum { HOLDS_S = 3600 /* the longest that is allowed */, TOKEN_MAX = 64 * 1024 };

void dc_google_ask_done(struct dc_google_ask *ask)
{
    free(ask->url);
    dc_secret_free(&ask->form);
    *ask = (struct dc_google_ask){0};
}

static char *encode(json_t *part)
{
    dc_autofree char *text = part ? dc_json_text(part) : NULL;

    json_decref(part);
    return text ? dc_base64url(text, strlen(text)) : NULL;
}

/* "HEADER.CLAIMS.SIGNATURE" of RFC 7519. */
static int sign(const json_t *file, const char *url, int64_t now_s, char **ret,
                struct dc_err *err)
{
    const char *id = dc_json_text_or_empty(file, "private_key_id");
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *key = dc_pem_read_key(dc_json_str(file, "private_key"));

    if (!key)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "private_key of the service account's key is no key in PEM");
    dc_autofree char *header =
        encode(json_pack("{ss ss ss}", "alg", "RS256", "typ", "JWT", "kid", id));
    dc_autofree char *claims = encode(json_pack(
        "{ss ss ss sI sI}", "iss", dc_json_text_or_empty(file, "client_email"), "scope", SCOPE,
        "aud", url, "iat", (json_int_t)now_s, "exp", (json_int_t)now_s + HOLDS_S));
    dc_autofree char *text = header && claims ? dc_asprintf("%s.%s", header, claims) : NULL;
    dc_autofree char *signature = text ? dc_signature(key, text) : NULL;
    *ret = signature ? dc_asprintf("%s.%s", text, signature) : NULL;
    return *ret ? 0 : dc_fail(err, DC_INTERNAL, 0, "sign with the service account's key");
}

int dc_google_ask_make(const char *key_file, int64_t now_s, struct dc_google_ask *ret,
                       struct dc_err *err)
{
    DC_AUTO(dc_google_ask_done) struct dc_google_ask ask = {0};
    DC_AUTO(dc_secret_free) char *jwt = NULL;
    dc_autojson json_t *file = NULL;

    if (dc_json_parse(key_file, strlen(key_file), &file, err) != 0) {
        dc_err_clear(err); /* it may show a part of the key */
        return dc_fail(err, DC_BAD_INPUT, 0, "the service account's key is not JSON");
    }
    if (!dc_json_text_is(file, "type", "service_account") || !dc_json_str(file, "client_email"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the credentials for Google are of the type \"%.40s\"; expected the key "
                       "of a service account, with client_email and private_key",
                       dc_json_text_or_empty(file, "type"));
    const char *url = dc_json_text_or_empty(file, "token_uri");
    url = url[0] ? url : TOKEN_URL;
    if (sign(file, url, now_s, &jwt, err) != 0)
        return -1;
    ask.url = strdup(url);
    ask.form = dc_asprintf("grant_type=%s&assertion=%s", GRANT, jwt);
    if (!ask.url || !ask.form)
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    *ret = ask;
    ask = (struct dc_google_ask){0};
    return 0;
}

int dc_google_answer_parse(int status, const char *body, char **ret_token,
                           unsigned *ret_seconds, struct dc_err *err)
{
    dc_autojson json_t *answer = NULL;
    struct dc_err ignored = {0}; /* errors of servers on the way are no JSON */

    (void)dc_json_parse(body, strlen(body), &answer, &ignored);
    const char *token = dc_json_text_or_empty(answer, "access_token");
    int64_t seconds = dc_json_int(answer, "expires_in");
    bool usable =
        token[0] && strlen(token) <= TOKEN_MAX && dc_pasted_check(token, &ignored) == 0;
    if (status >= 400 && status < 500 && status != 408 && status != 429)
        return dc_fail(err, DC_DENIED, 0,
                       "Google's login service refuses the service account's key (%d %.60s: "
                       "%.120s); check that the key is valid and the clock here is right",
                       status, dc_json_text_or_empty(answer, "error"),
                       dc_json_text_or_empty(answer, "error_description"));
    if (status != 200 || !usable)
        return dc_fail(err, DC_REMOTE, 0,
                       "Google's login service answers %d, without a token that can be used",
                       status);
    *ret_token = strdup(token);
    *ret_seconds = seconds > 0 ? (unsigned)DC_MIN(seconds, (int64_t)HOLDS_S) : HOLDS_S;
    return *ret_token ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "token");
}
