// SPDX-License-Identifier: Apache-2.0
/*
 * node/address_policy.c - decides where a request may connect, and through which proxy.
 *
 * Anyone who can create an Import chooses where this node connects. They must not reach
 * node-local services or the cloud's metadata service.
 *
 * A bundled agent gets its options from a storage vendor, so the controller sends the cluster's
 * policy with each request. An address must be allowed by both. The result is an ordinary
 * source spec, so the engine, the sandbox and its broker need to know nothing about either.
 */
#include "node/address_policy.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "location/spec_fields.h"
#include "net/address_policy.h"
#include "net/host_address.h"
#include "net/proxy.h"

/*
 * Ranges that are denied by default. Taken from the IANA IPv4 and IPv6 Special-Purpose Address
 * Registries and the cloud vendors' documentation.
 */
static const char *const denied_by_default[] = {
    "0.0.0.0/8",          /* This host. */
    "127.0.0.0/8",        /* Loopback. */
    "169.254.0.0/16",     /* Link-local, including most clouds' metadata service. */
    "224.0.0.0/4",        /* Multicast. */
    "255.255.255.255/32", /* Broadcast. */
    "100.100.100.200/32", /* Alibaba Cloud metadata service. */
    "168.63.129.16/32",   /* Azure host endpoint. */
    "192.0.0.192/32",     /* Oracle Cloud Classic metadata service. */
    "::/128",             /* This host. */
    "::1/128",            /* Loopback. */
    "fe80::/10",          /* Link-local. */
    "ff00::/8",           /* Multicast. */
    "fd00:ec2::254/128",  /* Amazon EC2 metadata service. */
    "fd20:ce::254/128",   /* Google Cloud metadata service. */
    DC_ADDRESSES_MACHINE, /* Local interfaces of the node or of the agent's pod. */
};

static size_t count_entries(const char *const *list)
{
    size_t n = 0;

    while (list && list[n])
        n++;
    return n;
}

static int check_addresses(const char *what, const char *const *list, struct dc_err *err)
{
    struct dc_addresses *parsed = NULL;

    if (dc_addresses_new(list, NULL, &parsed, err) != 0)
        return dc_wrap(err, "addresses to %s", what);
    dc_addresses_free(parsed);
    return 0;
}

/*
 * Returns true if none of the node's addresses is local, which means that the agent runs in a
 * pod network. There the pod's gateway is the node itself, under an address that Kubernetes
 * does not know. In the host network, a gateway is a different host.
 */
static bool is_in_pod(const char *const *node)
{
    uint8_t address[16];
    size_t n = count_entries(node);

    for (size_t i = 0; i < n; i++) {
        int family = strchr(node[i], ':') ? AF_INET6 : AF_INET;

        if (inet_pton(family, node[i], address) == 1 && dc_is_host_address(family, address))
            return false;
    }
    return n > 0;
}

void dc_address_policy_deny_node(const char *const *node, const char *const *deny,
                                 const char **ret)
{
    for (; deny && *deny; deny++)
        *ret++ = *deny;
    *ret++ = DC_ADDRESSES_BUILT_IN;
    if (is_in_pod(node))
        *ret++ = DC_ADDRESSES_GATEWAY;
    for (; node && *node; node++)
        *ret++ = *node;
    *ret = NULL;
}

int dc_address_policy_check(const struct dc_address_policy *own, struct dc_err *err)
{
    if (check_addresses("allow", own->allow, err) != 0)
        return -1;
    return check_addresses("deny", own->deny, err);
}

/* --- Validating the cluster's policy --- */

/* Accepts only networks, because the special entries of a list would change its meaning. */
static int check_networks(const char *field, char *const *entries, size_t n, struct dc_err *err)
{
    struct dc_cidr parsed;

    if (n > DC_ADDRESSES_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the cluster's policy has %zu addresses to %s; at most %d are supported",
                       n, field, DC_ADDRESSES_MAX);
    for (size_t i = 0; i < n; i++) {
        if (!dc_cidr_parse(entries[i], &parsed))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "\"%.80s\" in the %s list of the cluster's policy is neither an "
                           "address nor a CIDR block; expected for example 10.0.0.0/8",
                           entries[i], field);
    }
    return 0;
}

static int check_cluster_policy(const Decant__V1alpha1__ClusterPolicy *cluster,
                                struct dc_err *err)
{
    static const char where[] = "in the cluster's policy";

    if (check_networks("deny", cluster->deny, cluster->n_deny, err) != 0 ||
        check_networks("allow", cluster->allow, cluster->n_allow, err) != 0 ||
        dc_proxy_check("http_proxy", where, cluster->http_proxy, err) != 0)
        return -1;
    return dc_proxy_check("https_proxy", where, cluster->https_proxy, err);
}

/* --- Applying the rules to a source --- */

/* A NULL-terminated list with room for every heading, full sections and one special entry. */
struct address_list {
    const char *entries[3 * (DC_ADDRESSES_MAX + 1) + DC_LEN(denied_by_default) + 3];
    size_t n;
};

static void add_entry(struct address_list *list, const char *entry)
{
    assert(list->n + 1 < DC_LEN(list->entries));
    list->entries[list->n++] = entry;
}

static void add_section(struct address_list *list, const char *heading,
                        const char *const *entries, size_t n)
{
    add_entry(list, heading);
    for (size_t i = 0; i < n; i++)
        add_entry(list, entries[i]);
}

/*
 * Gives the source the cluster's proxies unless it has its own. The cluster's no_proxy belongs
 * to those proxies, and the source's extends it. The caller frees *ret_no_proxy.
 */
static int inherit_proxies(const Decant__V1alpha1__ClusterPolicy *cluster,
                           struct dc_source_spec *spec, char **ret_no_proxy, struct dc_err *err)
{
    if (dc_source_has_proxy(spec))
        return 0;
    *ret_no_proxy =
        dc_asprintf("%s,%s", cluster->no_proxy, spec->no_proxy ? spec->no_proxy : "");
    if (!*ret_no_proxy)
        return dc_fail(err, DC_NO_MEMORY, 0, "proxy");
    spec->http_proxy = cluster->http_proxy;
    spec->https_proxy = cluster->https_proxy;
    spec->no_proxy = *ret_no_proxy;
    return 0;
}

int dc_address_policy_apply(const struct dc_address_policy *own,
                            const struct dc_request_policy *request,
                            struct dc_source_spec *spec, struct dc_packed *ret_storage,
                            struct dc_err *err)
{
    const Decant__V1alpha1__ClusterPolicy *cluster = request->cluster;
    struct address_list allow = {0}, deny = {0};
    struct dc_source_spec result = *spec;
    dc_autofree char *no_proxy = NULL;

    /* A refusal names the first entry that matches, so the cluster's come first. */
    if (cluster) {
        if (check_cluster_policy(cluster, err) != 0 ||
            inherit_proxies(cluster, &result, &no_proxy, err) != 0)
            return -1;
        add_section(&allow, DC_ADDRESSES_CLUSTER, (const char *const *)cluster->allow,
                    cluster->n_allow);
        add_section(&deny, DC_ADDRESSES_CLUSTER, (const char *const *)cluster->deny,
                    cluster->n_deny);
    }
    add_section(&deny, DC_ADDRESSES_BUILT_IN, denied_by_default, DC_LEN(denied_by_default));
    if (request->ns) {
        add_entry(&deny, DC_ADDRESSES_POLICIES);
        result.service_namespace = request->ns;
    }
    add_section(&allow, DC_ADDRESSES_OWN, own->allow, count_entries(own->allow));
    add_section(&deny, DC_ADDRESSES_OWN, own->deny, count_entries(own->deny));
    result.allow = allow.entries;
    result.deny = deny.entries;
    if (dc_fields_deep_copy(dc_source_fields, &result, ret_storage, err) != 0)
        return -1;
    *spec = result;
    return 0;
}
