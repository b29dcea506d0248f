// SPDX-License-Identifier: Apache-2.0
/* net/url.c - URL handling based on curl's URL API. */
#include "net/url.h"

#include <ctype.h>
#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#include "base/text/buf.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

static void curlu_free_at(CURLU **u)
{
    curl_url_cleanup(*u);
}
#define autocurlu DC_AUTO(curlu_free_at)

static void curlstr_free_at(char **s)
{
    curl_free(*s);
}
#define autocurlstr DC_AUTO(curlstr_free_at)

void dc_url_done(struct dc_url *url)
{
    free(url->text);
    free(url->user);
    free(url->password);
    free(url->origin);
    *url = (struct dc_url){0};
}

/*
 * Sets *ret to a malloc'ed copy of a URL part, or to NULL if it is absent. Returns -1 if out of
 * memory.
 */
static int get_url_part(CURLU *u, CURLUPart part, unsigned flags, char **ret)
{
    autocurlstr char *text = NULL;
    CURLUcode rc = curl_url_get(u, part, &text, flags);

    *ret = NULL;
    if (rc == CURLUE_OUT_OF_MEMORY)
        return -1;
    if (rc != CURLUE_OK)
        return 0;
    *ret = strdup(text);
    return *ret ? 0 : -1;
}

/* Moves the decoded user and password out of the URL, so that they never appear in messages. */
static int take_url_credentials(CURLU *u, struct dc_url *url)
{
    if (get_url_part(u, CURLUPART_USER, CURLU_URLDECODE, &url->user) != 0 ||
        get_url_part(u, CURLUPART_PASSWORD, CURLU_URLDECODE, &url->password) != 0)
        return -1;
    curl_url_set(u, CURLUPART_USER, NULL, 0);
    curl_url_set(u, CURLUPART_PASSWORD, NULL, 0);
    curl_url_set(u, CURLUPART_OPTIONS, NULL, 0);
    curl_url_set(u, CURLUPART_FRAGMENT, NULL, 0);
    return 0;
}

static int describe_url(CURLU *u, struct dc_url *url, struct dc_err *err)
{
    dc_autofree char *scheme = NULL, *host = NULL, *port = NULL, *path = NULL;

    if (take_url_credentials(u, url) != 0 ||
        get_url_part(u, CURLUPART_URL, 0, &url->text) != 0 ||
        get_url_part(u, CURLUPART_SCHEME, 0, &scheme) != 0 ||
        get_url_part(u, CURLUPART_HOST, 0, &host) != 0 ||
        get_url_part(u, CURLUPART_PORT, CURLU_DEFAULT_PORT, &port) != 0 ||
        get_url_part(u, CURLUPART_PATH, 0, &path) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    url->https = scheme && strcmp(scheme, "https") == 0;
    if (scheme && !url->https && strcmp(scheme, "http") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url starts with %.20s://, expected http:// or https://", scheme);
    if (!url->text || !scheme || !host || !host[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "the url has no host");
    url->origin = dc_asprintf("%s://%s:%s", scheme, host, port ? port : "");
    if (!url->origin)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    for (char *c = url->origin; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    const bool shows_port = port && strcmp(port, url->https ? "443" : "80") != 0;
    snprintf(url->name, sizeof url->name, "%s%s%s%s", host, shows_port ? ":" : "",
             shows_port ? port : "", path ? path : "");
    return 0;
}

/*
 * Trims surrounding whitespace and encodes inner spaces as %20, as browsers do for typed URLs
 * and redirects (RFC 3986, appendix C and section 2.1).
 */
static int clean_url(const char *text, char **ret, struct dc_err *err)
{
    static const char around[] = " \t\r\n";
    size_t len, n = 0;

    text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    text += strspn(text, around);
    for (len = strlen(text); len > 0 && strchr(around, text[len - 1]); len--)
        ;
    /* Strip enclosing quotes, since no URL starts with one. */
    if (len > 1 && strchr("\"'", text[0]) && text[len - 1] == text[0]) {
        text++;
        len -= 2;
    }
    char *clean = malloc(3 * len + 1);
    if (!clean)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    for (size_t i = 0; i < len; i++) {
        const char *add = text[i] == ' ' ? "%20" : &text[i];
        size_t more = text[i] == ' ' ? 3 : 1;

        memcpy(clean + n, add, more);
        n += more;
    }
    clean[n] = '\0';
    if (dc_pasted_check(clean, err) != 0) {
        free(clean);
        return dc_wrap(err, "the url");
    }
    *ret = clean;
    return 0;
}

int dc_url_parse(const char *text, struct dc_url *ret, struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    autocurlu CURLU *u = curl_url();

    dc_autofree char *clean = NULL;

    if (!u)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (clean_url(text, &clean, err) != 0)
        return -1;
    CURLUcode rc = curl_url_set(u, CURLUPART_URL, clean, CURLU_NON_SUPPORT_SCHEME);
    if (rc != CURLUE_OK)
        return dc_fail(
            err, rc == CURLUE_OUT_OF_MEMORY ? DC_NO_MEMORY : DC_BAD_INPUT, 0,
            "the url is not valid (%s); expected http://host/path or https://host/path",
            curl_url_strerror(rc));
    if (describe_url(u, &url, err) != 0)
        return -1;
    *ret = url;
    url = (struct dc_url){0};
    return 0;
}

int dc_url_follow(const struct dc_url *base, const char *location, struct dc_url *ret,
                  struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    autocurlu CURLU *u = curl_url();

    dc_autofree char *clean = NULL;

    if (!u || curl_url_set(u, CURLUPART_URL, base->text, 0) != CURLUE_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (clean_url(location, &clean, err) != 0)
        return dc_wrap(err, "redirect from %s", base->name);
    CURLUcode rc = curl_url_set(u, CURLUPART_URL, clean, CURLU_NON_SUPPORT_SCHEME);
    if (rc != CURLUE_OK)
        return dc_fail(err, rc == CURLUE_OUT_OF_MEMORY ? DC_NO_MEMORY : DC_REMOTE, 0,
                       "%s redirects to an invalid URL (%s)", base->name,
                       curl_url_strerror(rc));
    if (describe_url(u, &url, err) != 0)
        return dc_wrap(err, "redirect from %s", base->name);

    /* Ignore credentials that a server puts into its Location header. */
    dc_free_at(&url.user);
    dc_free_at(&url.password);
    url.user = url.password = NULL;
    *ret = url;
    url = (struct dc_url){0};
    return 0;
}

char *dc_url_unescape(const char *text)
{
    autocurlstr char *plain = NULL;
    int len = 0;

    plain = curl_easy_unescape(NULL, text, 0, &len);
    return plain && strlen(plain) == (size_t)len ? strdup(plain) : NULL;
}

char *dc_url_host_header(const char *text)
{
    autocurlu CURLU *u = curl_url();
    dc_autofree char *host = NULL, *port = NULL;

    if (!u || curl_url_set(u, CURLUPART_URL, text, 0) != CURLUE_OK ||
        get_url_part(u, CURLUPART_PORT, CURLU_NO_DEFAULT_PORT, &port) != 0)
        return NULL;
    /* If a name has no ASCII form, leave it to the request to report that. */
    if (get_url_part(u, CURLUPART_HOST, CURLU_PUNYCODE, &host) != 0 || !host)
        (void)get_url_part(u, CURLUPART_HOST, 0, &host);
    return host && port ? dc_asprintf("%s:%s", host, port) : dc_steal(host);
}

bool dc_url_same_origin(const struct dc_url *a, const struct dc_url *b)
{
    return strcmp(a->origin, b->origin) == 0;
}
