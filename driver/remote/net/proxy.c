// SPDX-License-Identifier: Apache-2.0
/* net/proxy.c - implements http_proxy, https_proxy, all_proxy and no_proxy. */
#include "net/proxy.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "net/address_policy.h"

#define HOST_MAX 256 /* DNS names have at most 253 characters. */

/* --- Reading --- */

/* Like curl, treat an empty variable as unset. */
static const char *get_variable(const char *small, const char *capitals)
{
    const char *value = getenv(small);

    if (!value || !value[0])
        value = capitals ? getenv(capitals) : NULL;
    return value && value[0] ? value : NULL;
}

/* Returns whether CURLOPT_PROXY supports the scheme. */
static bool scheme_is_known(const char *scheme)
{
    static const char *const known[] = {"http",    "https",  "socks4",
                                        "socks4a", "socks5", "socks5h"};

    for (size_t i = 0; i < DC_LEN(known); i++) {
        if (strcasecmp(scheme, known[i]) == 0)
            return true;
    }
    return false;
}

static char *get_url_part(CURLU *u, CURLUPart what, unsigned flags)
{
    char *text = NULL, *copy = NULL;

    if (curl_url_get(u, what, &text, flags) == CURLUE_OK)
        copy = strdup(text);
    curl_free(text);
    return copy;
}

static int parse_proxy(const char *name, const char *where, const char *value,
                       struct dc_proxy *ret, struct dc_err *err)
{
    dc_autofree char *text = dc_asprintf("%s%s", strstr(value, "://") ? "" : "http://",
                                         value + strspn(value, " \t\r\n"));
    dc_autofree char *scheme = NULL, *host = NULL, *port = NULL;
    CURLU *u = curl_url();

    if (!text || !u) {
        curl_url_cleanup(u);
        return dc_fail(err, DC_NO_MEMORY, 0, "proxy");
    }
    for (size_t n = strlen(text); n > 0 && strchr(" \t\r\n", text[n - 1]); n--)
        text[n - 1] = '\0'; /* Pasted values and Secrets often end with whitespace. */
    if (curl_url_set(u, CURLUPART_URL, text, CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK) {
        scheme = get_url_part(u, CURLUPART_SCHEME, 0);
        host = get_url_part(u, CURLUPART_HOST, 0);
        port = get_url_part(u, CURLUPART_PORT, 0);
        ret->user = get_url_part(u, CURLUPART_USER, CURLU_URLDECODE);
        ret->password = get_url_part(u, CURLUPART_PASSWORD, CURLU_URLDECODE);
    }
    curl_url_cleanup(u);
    if (!scheme || !host || !host[0] || !scheme_is_known(scheme))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s %s is not a proxy URL; expected for example http://proxy.example.com:3128",
            name, where);
    ret->url = dc_asprintf("%s://%s%s%s", scheme, host, port ? ":" : "", port ? port : "");
    return ret->url ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "proxy");
}

static int read_proxy(const char *small, const char *capitals, struct dc_proxy *ret,
                      struct dc_err *err)
{
    const char *value = get_variable(small, capitals);

    if (value)
        return parse_proxy(small, "in the environment", value, ret, err);
    value = get_variable("all_proxy", "ALL_PROXY");
    return value ? parse_proxy("all_proxy", "in the environment", value, ret, err) : 0;
}

int dc_proxies_read(struct dc_proxies *ret, struct dc_err *err)
{
    DC_AUTO(dc_proxies_done) struct dc_proxies p = {0};
    const char *except = get_variable("no_proxy", "NO_PROXY");
    /* In a CGI program, HTTP_PROXY comes from the client's "Proxy" header (CVE-2016-5385). */
    const char *capitals = getenv("REQUEST_METHOD") ? NULL : "HTTP_PROXY";

    if (read_proxy("http_proxy", capitals, &p.http, err) != 0 ||
        read_proxy("https_proxy", "HTTPS_PROXY", &p.https, err) != 0)
        return -1;
    p.no_proxy = except ? strdup(except) : NULL;
    if (except && !p.no_proxy)
        return dc_fail(err, DC_NO_MEMORY, 0, "proxy");
    *ret = p;
    p = (struct dc_proxies){0};
    return 0;
}

static bool is_given(const char *text)
{
    return text && text[strspn(text, " \t\r\n")];
}

static int take_proxy(const char *name, const char *value, struct dc_proxy *ret,
                      struct dc_err *err)
{
    return is_given(value) ? parse_proxy(name, "of the source", value, ret, err) : 0;
}

bool dc_source_has_proxy(const struct dc_source_spec *spec)
{
    return is_given(spec->http_proxy) || is_given(spec->https_proxy);
}

int dc_proxies_from_spec(const struct dc_source_spec *spec, struct dc_proxies *ret,
                         struct dc_err *err)
{
    DC_AUTO(dc_proxies_done) struct dc_proxies p = {0};

    if (!dc_source_has_proxy(spec) && dc_proxies_read(&p, err) != 0)
        return -1;
    if (take_proxy("http_proxy", spec->http_proxy, &p.http, err) != 0 ||
        take_proxy("https_proxy", spec->https_proxy, &p.https, err) != 0)
        return -1;
    dc_autofree char *inherited = dc_steal(p.no_proxy);
    p.no_proxy =
        dc_asprintf("%s,%s", inherited ? inherited : "", spec->no_proxy ? spec->no_proxy : "");
    if (!p.no_proxy)
        return dc_fail(err, DC_NO_MEMORY, 0, "proxy");
    *ret = p;
    p = (struct dc_proxies){0};
    return 0;
}

static void proxy_done(struct dc_proxy *p)
{
    free(p->url);
    free(p->user);
    free(p->password);
}

int dc_proxy_check(const char *name, const char *where, const char *value, struct dc_err *err)
{
    DC_AUTO(proxy_done) struct dc_proxy parsed = {0};

    return is_given(value) ? parse_proxy(name, where, value, &parsed, err) : 0;
}

void dc_proxies_done(struct dc_proxies *p)
{
    proxy_done(&p->http);
    proxy_done(&p->https);
    free(p->no_proxy);
    *p = (struct dc_proxies){0};
}

/* --- no_proxy --- */

struct proxy_target {
    char host[HOST_MAX]; /* Lower case, without brackets or a trailing dot. */
    const char *port;
    struct sockaddr_storage address; /* ss_family is 0 unless the host is a literal address. */
};

static void trim_dot(char *name)
{
    size_t n = strlen(name);

    if (n > 1 && name[n - 1] == '.')
        name[n - 1] = '\0';
}

/*
 * Extracts the host and port from an origin such as "https://host:443" or "https://[::1]:443".
 */
static bool parse_host_and_port(const struct dc_url *url, struct proxy_target *ret)
{
    const char *host = strstr(url->origin, "://") + 3, *colon = strrchr(host, ':');
    bool v6 = host[0] == '[';
    size_t len = (size_t)(colon - host);

    host += v6;
    len -= v6 ? 2 : 0;
    if (len >= sizeof ret->host)
        return false;
    *ret = (struct proxy_target){.port = colon + 1};
    memcpy(ret->host, host, len);
    trim_dot(ret->host);
    struct sockaddr_in *in4 = (void *)&ret->address;
    struct sockaddr_in6 *in6 = (void *)&ret->address;
    if (inet_pton(AF_INET, ret->host, &in4->sin_addr) == 1)
        ret->address.ss_family = AF_INET;
    else if (v6 && inet_pton(AF_INET6, ret->host, &in6->sin6_addr) == 1)
        ret->address.ss_family = AF_INET6;
    return true;
}

static bool cidr_matches(const char *network, const struct proxy_target *at)
{
    const char *const deny[] = {network, NULL}, *rule = NULL;
    struct dc_addresses *a = NULL;
    struct dc_err err = {0};

    if (at->address.ss_family == 0 || dc_addresses_new(NULL, deny, &a, &err) != 0)
        return false;
    bool inside = !dc_addresses_allow(a, (const struct sockaddr *)&at->address, &rule);
    dc_addresses_free(a);
    return inside;
}

static bool domain_matches(const char *name, const struct proxy_target *at)
{
    size_t n, len = strlen(at->host);

    name += strncmp(name, "*.", 2) == 0;
    name += name[0] == '.';
    n = strlen(name);
    if (at->address.ss_family != 0 || n == 0 || n > len ||
        strcasecmp(at->host + len - n, name) != 0)
        return false;
    return n == len || at->host[len - n - 1] == '.';
}

/* Returns whether one no_proxy entry matches. Modifies the entry. */
static bool no_proxy_entry_matches(char *entry, const struct proxy_target *at)
{
    char *colon = strrchr(entry, ':'), *bracket = strrchr(entry, ']');
    bool v6 = bracket || (colon && strchr(entry, ':') != colon);

    if (colon && (!v6 || (bracket && colon > bracket))) {
        if (strcmp(colon + 1, at->port) != 0)
            return false;
        *colon = '\0';
    }
    if (entry[0] == '[' && bracket) {
        *bracket = '\0';
        entry++;
    }
    trim_dot(entry);
    return strcmp(entry, "*") == 0 || domain_matches(entry, at) || cidr_matches(entry, at);
}

static bool matches_no_proxy(const char *except, const struct proxy_target *at)
{
    char entry[HOST_MAX + 8];

    while (except && *except) {
        size_t n = strcspn(except, ", \t\r\n");

        if (n > 0 && n < sizeof entry) {
            memcpy(entry, except, n);
            entry[n] = '\0';
            if (no_proxy_entry_matches(entry, at))
                return true;
        }
        except += n + (except[n] != '\0');
    }
    return false;
}

const struct dc_proxy *dc_proxies_find(const struct dc_proxies *p, const struct dc_url *url)
{
    const struct dc_proxy *proxy = url->https ? &p->https : &p->http;
    struct proxy_target at;

    if (!proxy->url || (parse_host_and_port(url, &at) && matches_no_proxy(p->no_proxy, &at)))
        return NULL;
    return proxy;
}

bool dc_proxy_has_tls(const struct dc_proxy *proxy)
{
    return proxy->url && strncasecmp(proxy->url, "https:", strlen("https:")) == 0;
}
