// SPDX-License-Identifier: Apache-2.0
/* registry/auth_challenge.c - parses registry authentication challenges and tokens. */
#include "registry/auth_challenge.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text.h"

enum { TOKEN_SECONDS = 60 }; /* Token lifetime if the response specifies none. */

/* Parses the next KEY="VALUE" or KEY=VALUE and advances *at. Returns false if there is none. */
static bool take_parameter(const char **at, char key[32], char *value, size_t cap)
{
    size_t n = 0, len;

    *at += strspn(*at, " ,\t");
    len = strcspn(*at, "= ,");
    if (len == 0 || (*at)[len] != '=')
        return false;
    (void)snprintf(key, 32, "%.*s", (int)DC_MIN(len, (size_t)31), *at);
    *at += len + 1;
    bool quoted = **at == '"';
    *at += quoted;
    while (**at && **at != (quoted ? '"' : ',')) {
        if (quoted && **at == '\\' && (*at)[1])
            (*at)++;
        if (n + 1 < cap)
            value[n++] = **at;
        (*at)++;
    }
    value[n] = '\0';
    *at += quoted && **at == '"';
    return true;
}

int dc_challenge_parse(const char *value, struct dc_challenge *ret, struct dc_err *err)
{
    struct dc_challenge c = {0};
    char key[32], text[1024];

    if (strncasecmp(value, "basic", 5) == 0) {
        *ret = c;
        return 0;
    }
    c.bearer = strncasecmp(value, "bearer ", 7) == 0;
    for (const char *at = value + 7; c.bearer && take_parameter(&at, key, text, sizeof text);) {
        if (strcasecmp(key, "realm") == 0)
            (void)snprintf(c.realm, sizeof c.realm, "%s", text);
        else if (strcasecmp(key, "service") == 0)
            (void)snprintf(c.service, sizeof c.service, "%.255s", text);
        else if (strcasecmp(key, "scope") == 0)
            (void)snprintf(c.scope, sizeof c.scope, "%.511s", text);
    }
    if (!c.bearer || !c.realm[0])
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the registry requires \"%.*s\" authentication; only Basic, and Bearer "
                       "with a realm, are supported",
                       (int)DC_MIN(strcspn(value, " "), (size_t)32), value);
    *ret = c;
    return 0;
}

int dc_challenge_token_url(const struct dc_challenge *c, const char *name, bool plain_http,
                           char **ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf url = DC_BUF(8192);

    if (!plain_http && strncasecmp(c->realm, "https://", 8) != 0)
        return dc_fail(err, DC_DENIED, 0,
                       "the registry requests credentials at %.200s, which is not an https "
                       "URL; others on the network could read the password",
                       c->realm);
    (void)dc_buf_addf(&url, "%s%c", c->realm, strchr(c->realm, '?') ? '&' : '?');
    if (c->service[0]) {
        (void)dc_buf_adds(&url, "service=");
        (void)dc_buf_add_escaped(&url, c->service, "/:");
        (void)dc_buf_adds(&url, "&");
    }
    (void)dc_buf_adds(&url, "scope=");
    if (c->scope[0]) {
        (void)dc_buf_add_escaped(&url, c->scope, "/:");
    } else {
        (void)dc_buf_adds(&url, "repository:");
        (void)dc_buf_add_escaped(&url, name, "/:");
        (void)dc_buf_adds(&url, ":pull");
    }
    *ret = dc_buf_steal(&url);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url of the registry's tokens");
}

int dc_token_parse(const json_t *answer, char **ret, unsigned *ret_seconds, struct dc_err *err)
{
    const char *token = dc_json_text_or_empty(answer, "token");
    int64_t seconds = dc_json_int(answer, "expires_in");

    if (!token[0])
        token = dc_json_text_or_empty(answer, "access_token");
    if (!token[0] || strlen(token) > DC_TOKEN_MAX || dc_pasted_check(token, err) != 0) {
        dc_err_clear(err);
        return dc_fail(err, DC_REMOTE, 0,
                       "the registry's token service returned no usable token");
    }
    *ret = dc_asprintf("Authorization: Bearer %s", token);
    *ret_seconds = seconds > 0 ? (unsigned)DC_MIN(seconds, (int64_t)86400) : TOKEN_SECONDS;
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "token");
}
