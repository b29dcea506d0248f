// SPDX-License-Identifier: Apache-2.0
/* location/nbd_url.c - parses nbd://, nbds:// and nbd+unix:// URLs. */
#include "location/nbd_url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "net/url.h"

#define PORT "10809" /* The IANA port for NBD, with or without TLS. */
#define EXPECTED \
    "expected nbd://HOST/EXPORT, nbds://HOST/EXPORT or nbd+unix:///EXPORT?socket=PATH"

static int fail_invalid_url(const char *text, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "\"%.200s\" does not specify an NBD server; " EXPECTED,
                   text);
}

static bool parse_scheme(const char **at, bool *ret_tls, bool *ret_unix)
{
    static const struct {
        const char *prefix;
        bool tls, is_unix;
    } schemes[] = {
        {"nbd://", false, false}, {"nbds://", true, false}, {"nbd+unix://", false, true}};

    for (size_t i = 0; i < DC_LEN(schemes); i++) {
        if (strncasecmp(*at, schemes[i].prefix, strlen(schemes[i].prefix)) == 0) {
            *at += strlen(schemes[i].prefix);
            *ret_tls = schemes[i].tls;
            *ret_unix = schemes[i].is_unix;
            return true;
        }
    }
    return false;
}

/* Parses "HOST", "HOST:PORT" or "[ADDRESS]:PORT". */
static bool parse_host(const char *at, size_t len, struct dc_nbd_url *u)
{
    const char *end = at + len, *host = at, *port = NULL;
    uint64_t number = 0;

    if (*at == '[') {
        const char *close = memchr(at, ']', len);

        if (!close)
            return false;
        host = at + 1;
        len = (size_t)(close - host);
        port = close + 1 < end ? close + 1 : NULL;
    } else {
        port = memchr(at, ':', len);
        len = port ? (size_t)(port - at) : len;
    }
    if (len == 0 || memchr(at, '@', (size_t)(end - at)) || (port && *port != ':'))
        return false;
    u->host = strndup(host, len);
    u->port = port ? strndup(port + 1, (size_t)(end - port - 1)) : strdup(PORT);
    return u->host && u->port && dc_parse_u64(u->port, &number) && number > 0 && number < 65536;
}

static bool parse_socket(const char *query, struct dc_nbd_url *u)
{
    static const char key[] = "socket=";

    if (strncmp(query, key, strlen(key)) != 0 || strchr(query, '&'))
        return false;
    u->socket = dc_url_unescape(query + strlen(key));
    return u->socket && u->socket[0] == '/';
}

int dc_nbd_url_parse(const char *pasted, struct dc_nbd_url *ret, struct dc_err *err)
{
    struct dc_nbd_url u = {0};
    dc_autofree char *text = strndup(pasted, dc_pasted_url_len(pasted));
    const char *at = text;
    bool is_unix = false;

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (!parse_scheme(&at, &u.tls, &is_unix))
        return fail_invalid_url(text, err);
    size_t host = strcspn(at, "/?"), path = strcspn(at + host, "?");
    const char *query = at + host + path;
    char *escaped = strndup(at + host + (path > 0), path - (path > 0));
    bool right = is_unix ? host == 0 && *query == '?' && parse_socket(query + 1, &u)
                         : *query == '\0' && parse_host(at, host, &u);

    u.export = escaped ? dc_url_unescape(escaped) : NULL;
    free(escaped);
    (void)snprintf(u.name, sizeof u.name, "%s%s%s/%s",
                   u.socket ? u.socket
                   : u.host ? u.host
                            : "",
                   u.host && u.port && strcmp(u.port, PORT) != 0 ? ":" : "",
                   u.host && u.port && strcmp(u.port, PORT) != 0 ? u.port : "",
                   u.export ? u.export : "");
    if (right && u.export) {
        *ret = u;
        return 0;
    }
    dc_nbd_url_done(&u);
    return fail_invalid_url(text, err);
}

void dc_nbd_url_done(struct dc_nbd_url *url)
{
    free(url->host);
    free(url->port);
    free(url->socket);
    free(url->export);
    *url = (struct dc_nbd_url){0};
}
