// SPDX-License-Identifier: Apache-2.0
/*
 * node/address_policy.c - restricts the addresses that sources may resolve to.
 *
 * Anyone who can create an Import chooses where this node connects. They must not reach
 * node-local services or the cloud's metadata service.
 */
#include "node/address_policy.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "net/address_policy.h"
#include "net/host_address.h"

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
    if (is_in_pod(node))
        *ret++ = DC_ADDRESSES_GATEWAY;
    for (; node && *node; node++)
        *ret++ = *node;
    *ret = NULL;
}

int dc_address_policy_init(struct dc_address_policy *p, const char *const *allow,
                           const char *const *deny, struct dc_err *err)
{
    size_t n = count_entries(deny);

    if (check_addresses("allow", allow, err) != 0 || check_addresses("deny", deny, err) != 0)
        return -1;
    if (n + DC_LEN(denied_by_default) >= DC_ADDRESSES_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%zu addresses to deny: at most %zu are supported",
                       n, (size_t)DC_ADDRESSES_MAX - DC_LEN(denied_by_default) - 1);
    const char **all = calloc(n + DC_LEN(denied_by_default) + 2, sizeof *all);
    if (!all)
        return dc_fail(err, DC_NO_MEMORY, 0, "addresses to deny");
    all[0] = DC_ADDRESSES_POLICIES;
    memcpy(all + 1, denied_by_default, sizeof denied_by_default);
    if (n > 0)
        memcpy(all + 1 + DC_LEN(denied_by_default), deny, n * sizeof *all);
    *p = (struct dc_address_policy){.allow = allow, .deny = all};
    return 0;
}

void dc_address_policy_done(struct dc_address_policy *p)
{
    free(p->deny);
    *p = (struct dc_address_policy){0};
}

/* The deny list of a spec with a namespace, until dc_address_policy_apply() extends it. */
static const char *const only_policies[] = {DC_ADDRESSES_POLICIES, NULL};

void dc_address_policy_apply(const struct dc_address_policy *p, struct dc_source_spec *spec)
{
    const bool has_policies = spec->deny == only_policies || spec->deny == p->deny;

    spec->allow = p->allow;
    spec->deny = has_policies ? p->deny : p->deny + 1;
}

void dc_address_policy_set_namespace(const char *ns, struct dc_source_spec *spec)
{
    if (!ns[0])
        return;
    spec->service_namespace = ns;
    spec->deny = only_policies;
}
