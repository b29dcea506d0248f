// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/network.c - resolves names and opens connections for the child.
 *
 * The child also checks the address policy, to produce good error messages, but it is enforced
 * here. A proxy may have a denied address. That address is allowed on the proxy's port only,
 * after the parent has resolved the proxy's name to it.
 */
#include "sandbox/network.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "net/address_policy.h"
#include "net/proxy.h"
#include "sandbox/job.h"
#include "source/source.h"

enum {
    /* Concurrent lookups, one thread each. A fill has up to 32 connections. */
    LOOKUPS_MAX = 64,
    PROXY_PORT = 1080, /* libcurl's default, see CURLOPT_PROXY. */
    PROXY_TLS_PORT = 443,
};

struct proxy {
    char host[256]; /* Empty if no proxy is configured. */
    uint16_t port;
    struct sandbox_resolved found;
};

/* Reference counted, because resolver threads may outlive the owner. */
struct sandbox_network {
    struct dc_addresses *policy;
    struct dc_location server; /* If this is a Unix socket, nothing else may be reached. */

    pthread_mutex_t lock; /* Protects `proxy[].found` and `users`. */
    struct proxy proxy[2];
    unsigned users;
};

void sandbox_network_free(struct sandbox_network *n)
{
    if (!n)
        return;
    pthread_mutex_lock(&n->lock);
    bool last = --n->users == 0;
    pthread_mutex_unlock(&n->lock);
    if (!last)
        return;
    dc_addresses_free(n->policy);
    dc_location_done(&n->server);
    pthread_mutex_destroy(&n->lock);
    free(n);
}

/* --- Proxies --- */

static void add_literal(struct sandbox_resolved *found, const char *text)
{
    union sandbox_ip *ip = &found->address[found->n];

    if (inet_pton(AF_INET, text, &ip->v4.sin_addr) == 1)
        ip->any.sa_family = AF_INET;
    else if (inet_pton(AF_INET6, text, &ip->v6.sin6_addr) == 1)
        ip->any.sa_family = AF_INET6;
    else
        return;
    found->n++;
}

/*
 * Parses "SCHEME://HOST[:PORT]". Adds the addresses of IP literals and localhost directly,
 * because libcurl does not look those up (RFC 6761 section 6.3).
 */
static void parse_proxy(const char *url, struct proxy *ret)
{
    const char *host = strstr(url, "://") + strlen("://");
    const bool bracket = host[0] == '[';
    const size_t len = strcspn(host + bracket, bracket ? "]" : ":");
    const char *colon = strchr(host + bracket + len, ':');
    uint64_t port = strncasecmp(url, "https:", 6) == 0 ? PROXY_TLS_PORT : PROXY_PORT;

    if (colon)
        (void)dc_parse_u64(colon + 1, &port);
    ret->port = (uint16_t)port;
    (void)snprintf(ret->host, sizeof ret->host, "%.*s", (int)len, host + bracket);
    add_literal(&ret->found, ret->host);
    if (strcasecmp(ret->host, "localhost") == 0 || dc_ends_with(ret->host, ".localhost")) {
        add_literal(&ret->found, "127.0.0.1");
        add_literal(&ret->found, "::1");
    }
}

/* Ignores invalid proxy settings, which the child detects and reports. */
static void load_proxies(struct sandbox_network *n, const struct dc_source_spec *source)
{
    DC_AUTO(dc_proxies_done) struct dc_proxies proxies = {0};
    struct dc_err ignored = {0};

    if (dc_proxies_from_spec(source, &proxies, &ignored) != 0)
        return;
    if (proxies.http.url)
        parse_proxy(proxies.http.url, &n->proxy[0]);
    if (proxies.https.url)
        parse_proxy(proxies.https.url, &n->proxy[1]);
}

static bool is_same_host(const union sandbox_ip *a, const union sandbox_ip *b)
{
    if (a->any.sa_family != b->any.sa_family)
        return false;
    if (a->any.sa_family == AF_INET)
        return a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
    return memcmp(a->v6.sin6_addr.s6_addr, b->v6.sin6_addr.s6_addr, sizeof a->v6.sin6_addr) ==
           0;
}

static bool is_proxy(struct sandbox_network *n, const union sandbox_ip *to)
{
    const uint16_t port =
        ntohs(to->any.sa_family == AF_INET ? to->v4.sin_port : to->v6.sin6_port);
    bool is = false;

    pthread_mutex_lock(&n->lock);
    for (const struct proxy *p = n->proxy; p < n->proxy + DC_LEN(n->proxy); p++) {
        for (uint32_t i = 0; i < p->found.n; i++)
            is = is || (p->port == port && is_same_host(&p->found.address[i], to));
    }
    pthread_mutex_unlock(&n->lock);
    return is;
}

struct sandbox_network *sandbox_network_new(const struct dc_source_spec *source)
{
    const bool is_web = dc_source_has_trait(source, DC_TRAIT_WEB);
    struct dc_err ignored = {0};

    if (!source->url || !dc_source_has_trait(source, DC_TRAIT_NETWORK))
        return NULL;
    struct sandbox_network *n = calloc(1, sizeof *n);
    if (!n)
        return NULL;
    pthread_mutex_init(&n->lock, NULL);
    n->users = 1;
    if (is_web)
        load_proxies(n, source);
    if (dc_addresses_new_for_source(source, &n->policy, &ignored) == 0 &&
        (is_web || dc_location_parse(source, &n->server, &ignored) == 0))
        return n;
    sandbox_network_free(n);
    return NULL;
}

/* --- Connections --- */

int sandbox_network_check_policies(struct sandbox_network *n, const union sandbox_address *to,
                                   struct dc_err *err)
{
    return n ? dc_addresses_check_policies(n->policy, &to->ip.any, err)
             : dc_fail(err, DC_DENIED, 0, "this source may open no connection");
}

static bool is_allowed(struct sandbox_network *n, const union sandbox_address *to)
{
    struct dc_err ignored = {0};
    const char *rule;

    return is_proxy(n, &to->ip) || (dc_addresses_allow(n->policy, &to->ip.any, &rule) &&
                                    sandbox_network_check_policies(n, to, &ignored) == 0);
}

/* Returns the length of the socket address if the child may connect to it, otherwise 0. */
static socklen_t admit_address(struct sandbox_network *n, const union sandbox_address *to)
{
    const sa_family_t family = to->ip.any.sa_family;

    if (!n)
        return 0;
    if (n->server.socket)
        return family == AF_UNIX && to->path.sun_path[0] &&
                       strcmp(to->path.sun_path, n->server.socket) == 0
                   ? sizeof to->path
                   : 0;
    if ((family != AF_INET && family != AF_INET6) || !is_allowed(n, to))
        return 0;
    return family == AF_INET ? sizeof to->ip.v4 : sizeof to->ip.v6;
}

int sandbox_network_connect(struct sandbox_network *n, const union sandbox_address *to)
{
    const socklen_t len = admit_address(n, to);

    errno = EACCES;
    if (len == 0)
        return -1;
    dc_autoclose int fd =
        socket(to->ip.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || (connect(fd, &to->ip.any, len) != 0 && errno != EINPROGRESS))
        return -1;
    return dc_steal_fd(&fd);
}

/* --- DNS lookups --- */

struct lookup {
    struct sandbox_network *network;
    struct sandbox_name name;
    int flags;
    int fd; /* Socket to send the result to. */
};

static void find_addresses(const struct lookup *l, struct sandbox_resolved *ret)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = l->flags};
    struct addrinfo *list = NULL;

    memset(ret, 0, sizeof *ret);
    ret->rc = getaddrinfo(l->name.host, l->name.port[0] ? l->name.port : NULL, &hints, &list);
    ret->sys = errno;
    if (ret->rc != 0)
        return;
    for (const struct addrinfo *a = list; a && ret->n < DC_LEN(ret->address); a = a->ai_next)
        memcpy(&ret->address[ret->n++], a->ai_addr,
               DC_MIN(a->ai_addrlen, sizeof *ret->address));
    freeaddrinfo(list);
}

static void *run_lookup(void *arg)
{
    dc_autofree struct lookup *l = arg;
    struct sandbox_network *n = l->network;
    struct sandbox_resolved found;

    find_addresses(l, &found);
    pthread_mutex_lock(&n->lock);
    for (struct proxy *p = n->proxy; p < n->proxy + DC_LEN(n->proxy); p++) {
        if (found.n > 0 && p->host[0] && strcasecmp(p->host, l->name.host) == 0)
            p->found = found;
    }
    pthread_mutex_unlock(&n->lock);
    sandbox_network_free(n);
    (void)sandbox_send(l->fd, &found, sizeof found, -1); /* The child may have exited. */
    (void)close(l->fd);
    return NULL;
}

/* Takes ownership of `l`. Returns 0 or an errno value. */
static int start_lookup(struct lookup *l)
{
    struct sandbox_network *n = l->network;
    pthread_t thread;

    pthread_mutex_lock(&n->lock);
    int rc = n->users++ > LOOKUPS_MAX ? EAGAIN : 0;
    pthread_mutex_unlock(&n->lock);
    if (rc == 0)
        rc = pthread_create(&thread, NULL, run_lookup, l);
    if (rc == 0)
        return pthread_detach(thread); /* Never joined, because a lookup can take a minute. */
    sandbox_network_free(n);
    (void)close(l->fd);
    free(l);
    return rc;
}

int sandbox_network_resolve(struct sandbox_network *n, const struct sandbox_name *name,
                            int flags)
{
    int pair[2];

    errno = EACCES;
    if (!n || n->server.socket)
        return -1;
    dc_autofree struct lookup *l = malloc(sizeof *l);
    if (!l || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
        return -1;
    dc_autoclose int childs = pair[0];
    *l = (struct lookup){n, *name, flags & AI_ADDRCONFIG, pair[1]};
    errno = start_lookup(dc_steal(l));
    return errno == 0 ? dc_steal_fd(&childs) : -1;
}
