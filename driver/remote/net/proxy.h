// SPDX-License-Identifier: Apache-2.0
/* net/proxy.h - selects the proxy for a URL, from the environment or a source's settings. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "decant/source.h"
#include "net/url.h"

struct dc_proxy {
    char *url;             /* Owned. Without credentials, as in "http://proxy:3128". */
    char *user, *password; /* Owned, or NULL. Never included in messages. */
};

/* Whether the connection to the proxy itself has TLS. */
bool dc_proxy_has_tls(const struct dc_proxy *proxy);

struct dc_proxies {
    /* The proxy for each scheme. Its `url` is NULL if there is none. */
    struct dc_proxy http, https;
    char *no_proxy; /* The no_proxy list, owned, or NULL. */
};

/*
 * Reads http_proxy, https_proxy, all_proxy and no_proxy, or their upper-case forms. An invalid
 * proxy fails with DC_BAD_INPUT, which names the variable but not its value. Free *ret with
 * dc_proxies_done().
 */
int dc_proxies_read(struct dc_proxies *ret, struct dc_err *err);
/* Returns whether the source sets a proxy, in which case the environment is ignored. */
bool dc_source_has_proxy(const struct dc_source_spec *spec);
/*
 * Validates a proxy URL, which may be NULL or blank. The DC_BAD_INPUT error begins with `name`
 * and `where`, and does not contain the value.
 */
int dc_proxy_check(const char *name, const char *where, const char *value, struct dc_err *err);
/*
 * Like dc_proxies_read(), but a source's own proxy settings take precedence. See
 * decant/source.h.
 */
int dc_proxies_from_spec(const struct dc_source_spec *spec, struct dc_proxies *ret,
                         struct dc_err *err);
/*
 * Returns the proxy for url, or NULL to connect directly. In no_proxy, a name also matches its
 * subdomains, a CIDR block matches URLs with a literal address, and "*" matches everything. A
 * ":PORT" suffix restricts an entry to that port.
 */
const struct dc_proxy *dc_proxies_find(const struct dc_proxies *p, const struct dc_url *url);
void dc_proxies_done(struct dc_proxies *p); /* Accepts a zeroed struct. */
