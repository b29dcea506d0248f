// SPDX-License-Identifier: Apache-2.0
/*
 * net/address_policy.c - matches addresses against CIDR blocks and this host's own addresses.
 */
#include "net/address_policy.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "base/text/hex.h"
#include "decant/cleanup.h"
#include "decant/source.h"
#include "net/connection_checks.h"
#include "net/host_address.h"

/* --- Addresses of this host --- */

#define LINE_MAX_BYTES 512

static const void *get_address_bytes(const struct sockaddr *a)
{
    if (a->sa_family == AF_INET)
        return (const char *)a + offsetof(struct sockaddr_in, sin_addr);
    if (a->sa_family == AF_INET6)
        return (const char *)a + offsetof(struct sockaddr_in6, sin6_addr);
    return NULL;
}

bool dc_is_host_address(int family, const uint8_t *address)
{
    size_t len = family == AF_INET ? 4 : 16;
    struct ifaddrs *all;
    bool found = false;

    if (getifaddrs(&all) != 0)
        return true;
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next)
        found = i->ifa_addr && i->ifa_addr->sa_family == family &&
                strcmp(i->ifa_name, "kube-ipvs0") != 0 &&
                memcmp(get_address_bytes(i->ifa_addr), address, len) == 0;
    freeifaddrs(all);
    return found;
}

/*
 * In /proc/net/route, the gateway is the third column, printed as a native-endian hex number
 * (proc_net(5)).
 */
static bool route_has_gateway_ipv4(const char *line, const uint8_t *address)
{
    char hop[9];

    if (sscanf(line, "%*s %*s %8s", hop) != 1)
        return false;
    uint32_t gateway = (uint32_t)strtoul(hop, NULL, 16);
    return gateway != 0 && memcmp(&gateway, address, sizeof gateway) == 0;
}

/*
 * In /proc/net/ipv6_route, the next hop is the fifth column, as 32 hex digits in network order
 * (Linux, net/ipv6/route.c).
 */
static bool route_has_gateway_ipv6(const char *line, const uint8_t *address)
{
    char text[2 * 16 + 1], hop[2 * 16 + 1];

    (void)dc_hex_encode(address, 16, text);
    return sscanf(line, "%*s %*s %*s %*s %32s", hop) == 1 && strcmp(hop, text) == 0;
}

bool dc_is_gateway_address(int family, const uint8_t *address)
{
    bool four = family == AF_INET, found = false;
    FILE *routes = fopen(four ? "/proc/self/net/route" : "/proc/self/net/ipv6_route", "re");
    char line[LINE_MAX_BYTES];

    /*
     * Fail safe for IPv4. The IPv6 file is missing if IPv6 is disabled, and then no gateway is
     * reachable.
     */
    if (!routes)
        return four;
    while (!found && fgets(line, sizeof line, routes))
        found = four ? route_has_gateway_ipv4(line, address)
                     : route_has_gateway_ipv6(line, address);
    fclose(routes);
    return found;
}

/* --- CIDR blocks --- */

enum section { SECTION_OWN, SECTION_CLUSTER, SECTION_BUILT_IN, SECTIONS };

static const char *const headings[SECTIONS] = {[SECTION_OWN] = DC_ADDRESSES_OWN,
                                               [SECTION_CLUSTER] = DC_ADDRESSES_CLUSTER,
                                               [SECTION_BUILT_IN] = DC_ADDRESSES_BUILT_IN};

struct address_block {
    enum section section;
    /* If set, this function matches addresses instead of `cidr`. */
    bool (*matches)(int family, const uint8_t *address);
    struct dc_cidr cidr;
    char text[DC_ADDRESS_TEXT]; /* The original entry, for messages. */
};

struct dc_addresses {
    struct address_block *allow, *deny;
    size_t n_allow, n_deny;
    /* Lacks only the address and the port. NULL unless NetworkPolicies apply. */
    struct dc_connection_question *question;
};

static bool parse_block(const char *text, struct address_block *ret)
{
    if (strlen(text) >= sizeof ret->text)
        return false;
    memcpy(ret->text, text, strlen(text) + 1);
    ret->matches = strcmp(text, DC_ADDRESSES_MACHINE) == 0   ? dc_is_host_address
                   : strcmp(text, DC_ADDRESSES_GATEWAY) == 0 ? dc_is_gateway_address
                                                             : NULL;
    /* The block for NetworkPolicies stays empty. */
    return ret->matches || strcmp(text, DC_ADDRESSES_POLICIES) == 0 ||
           dc_cidr_parse(text, &ret->cidr);
}

/* Returns SECTIONS if the entry is not a heading. */
static enum section parse_heading(const char *text)
{
    enum section s = SECTION_OWN;

    while (s < SECTIONS && strcmp(text, headings[s]) != 0)
        s++;
    return s;
}

static int parse_list(const char *const *list, const char *name, struct address_block **ret,
                      size_t *ret_n, struct dc_err *err)
{
    enum section section = SECTION_OWN;
    size_t n = 0, n_in_section[SECTIONS] = {0};

    while (list && list[n])
        n++;
    if (n == 0)
        return 0;
    dc_autofree struct address_block *blocks = calloc(n, sizeof *blocks);
    if (!blocks)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of addresses");
    for (size_t i = 0; i < n; i++) {
        const enum section next = parse_heading(list[i]);

        if (next != SECTIONS)
            section = next; /* The block of a heading stays empty. */
        else if (++n_in_section[section] > DC_ADDRESSES_MAX)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "the list of addresses to %s has more than %d entries", name,
                           DC_ADDRESSES_MAX);
        else if (!parse_block(list[i], &blocks[i]))
            return dc_fail(
                err, DC_BAD_INPUT, 0,
                "\"%.80s\" in the list of addresses to %s is neither an address nor a CIDR "
                "block; expected for example 10.0.0.0/8, 192.0.2.1 or fd00::/8",
                list[i], name);
        blocks[i].section = section;
    }
    *ret = dc_steal(blocks);
    *ret_n = n;
    return 0;
}

static void addresses_free_at(struct dc_addresses **a)
{
    dc_addresses_free(*a);
}

int dc_addresses_new(const char *const *allow, const char *const *deny,
                     struct dc_addresses **ret, struct dc_err *err)
{
    DC_AUTO(addresses_free_at) struct dc_addresses *a = calloc(1, sizeof *a);

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of addresses");
    if (parse_list(allow, "allow", &a->allow, &a->n_allow, err) != 0 ||
        parse_list(deny, "deny", &a->deny, &a->n_deny, err) != 0)
        return -1;
    *ret = dc_steal(a);
    return 0;
}

static bool lists_policies(const char *const *deny)
{
    while (deny && *deny && strcmp(*deny, DC_ADDRESSES_POLICIES) != 0)
        deny++;
    return deny && *deny;
}

int dc_addresses_new_for_source(const struct dc_source_spec *spec, struct dc_addresses **ret,
                                struct dc_err *err)
{
    DC_AUTO(addresses_free_at) struct dc_addresses *a = NULL;

    if (dc_addresses_new(spec->allow, spec->deny, &a, err) != 0)
        return -1;
    if (lists_policies(spec->deny)) {
        struct dc_connection_question *q = a->question = calloc(1, sizeof *q);

        if (!q)
            return dc_fail(err, DC_NO_MEMORY, 0, "list of addresses");
        (void)snprintf(q->ns, sizeof q->ns, "%s",
                       spec->service_namespace ? spec->service_namespace : "");
        /* Other URLs may contain secrets, and no verdict depends on them. */
        if (spec->url && strncmp(spec->url, "s3", 2) == 0)
            (void)snprintf(q->url, sizeof q->url, "%.*s", (int)strcspn(spec->url, "?#"),
                           spec->url);
    }
    *ret = dc_steal(a);
    return 0;
}

void dc_addresses_free(struct dc_addresses *a)
{
    if (!a)
        return;
    free(a->allow);
    free(a->deny);
    free(a->question);
    free(a);
}

static bool is_in_block(const struct dc_cidr *a, const struct address_block *b)
{
    if (b->matches && dc_broker())
        return dc_broker()->is_host_address(b->matches == dc_is_gateway_address, a->family,
                                            a->bytes);
    return b->matches ? b->matches(a->family, a->bytes) : dc_cidr_contains(&b->cidr, a);
}

static const struct address_block *find_refusing_block(const struct dc_addresses *p,
                                                       const struct dc_cidr *a)
{
    bool is_lifted[SECTIONS] = {false};

    for (size_t i = 0; i < p->n_allow; i++) {
        if (is_in_block(a, &p->allow[i]))
            is_lifted[p->allow[i].section] = is_lifted[SECTION_BUILT_IN] = true;
    }
    for (size_t i = 0; i < p->n_deny; i++) {
        if (!is_lifted[p->deny[i].section] && is_in_block(a, &p->deny[i]))
            return &p->deny[i];
    }
    return NULL;
}

/*
 * If a is 0.0.0.0 or ::, sets *ret to the loopback address that it connects to and returns
 * true.
 */
static bool map_unspecified_to_loopback(const struct dc_cidr *a, struct dc_cidr *ret)
{
    static const uint8_t none[16] = {0};

    if (memcmp(a->bytes, none, sizeof none) != 0)
        return false;
    *ret = *a;
    if (a->family == AF_INET)
        ret->bytes[0] = 127;
    ret->bytes[a->family == AF_INET ? 3 : 15] = 1;
    return true;
}

bool dc_addresses_has_deny_rules(const struct dc_addresses *a)
{
    return a && a->n_deny > 0;
}

static bool are_blocks_equal(const struct address_block *a, size_t n_a,
                             const struct address_block *b, size_t n_b)
{
    for (size_t i = 0; n_a == n_b && i < n_a; i++) {
        if (a[i].section != b[i].section || strcmp(a[i].text, b[i].text) != 0)
            return false;
    }
    return n_a == n_b;
}

bool dc_addresses_same(const struct dc_addresses *a, const struct dc_addresses *b)
{
    if (!dc_addresses_has_deny_rules(a) || !dc_addresses_has_deny_rules(b))
        return dc_addresses_has_deny_rules(a) == dc_addresses_has_deny_rules(b);
    return are_blocks_equal(a->allow, a->n_allow, b->allow, b->n_allow) &&
           are_blocks_equal(a->deny, a->n_deny, b->deny, b->n_deny) &&
           (!a->question || !b->question || strcmp(a->question->ns, b->question->ns) == 0);
}

/* Returns the deny entry that refuses the address, or NULL if it is allowed. */
static const struct address_block *find_refusal(const struct dc_addresses *a,
                                                const struct sockaddr *to)
{
    static const struct address_block not_ip = {.text = "neither IPv4 nor IPv6"};
    struct dc_cidr at, loopback;

    if (!dc_addresses_has_deny_rules(a))
        return NULL;
    if (!dc_cidr_from_socket(to, &at, NULL))
        return &not_ip;
    const struct address_block *by = find_refusing_block(a, &at);
    if (!by && map_unspecified_to_loopback(&at, &loopback))
        by = find_refusing_block(a, &loopback);
    return by;
}

bool dc_addresses_allow(const struct dc_addresses *a, const struct sockaddr *to,
                        const char **ret_rule)
{
    const struct address_block *by = find_refusal(a, to);

    if (by)
        *ret_rule = by->text;
    return !by;
}

static bool has_cluster_policy(const struct dc_addresses *a)
{
    for (size_t i = 0; i < a->n_deny; i++) {
        if (a->deny[i].section == SECTION_CLUSTER)
            return true;
    }
    return false;
}

int dc_addresses_check(const struct dc_addresses *a, const char *name,
                       const struct sockaddr *to, struct dc_err *err)
{
    const struct address_block *by = find_refusal(a, to);
    char text[DC_ADDRESS_TEXT];

    if (!by)
        return 0;
    /* The cluster's policy can lift a built-in entry too, without a change to the program. */
    if (by->section != SECTION_OWN && has_cluster_policy(a))
        return dc_fail(err, DC_DENIED, 0,
                       "%s resolves to the address %s, which is refused by the cluster's "
                       "address policy (%s); use another url, or ask an administrator to add "
                       "--bundle-allow-address to decant-controller",
                       name, dc_address_text(to, text), by->text);
    return dc_fail(err, DC_DENIED, 0,
                   "%s resolves to the address %s, which is refused (%s); use another url, "
                   "or allow the address with --allow-address (decant copy, decant-node)",
                   name, dc_address_text(to, text), by->text);
}

int dc_addresses_check_policies(const struct dc_addresses *a, const struct sockaddr *to,
                                struct dc_err *err)
{
    struct dc_cidr at;

    if (!a || !a->question)
        return 0;
    if (dc_broker())
        return dc_broker()->check_connection(to, err);
    struct dc_connection_question question = *a->question;

    if (!dc_cidr_from_socket(to, &at, &question.port))
        return dc_fail(err, DC_BAD_INPUT, 0, "the address is neither IPv4 nor IPv6");
    (void)dc_cidr_format_address(&at, question.address);
    return dc_connection_check(&question, err);
}

const char *dc_address_text(const struct sockaddr *to, char ret[DC_ADDRESS_TEXT])
{
    if (!inet_ntop(to->sa_family, get_address_bytes(to), ret, DC_ADDRESS_TEXT))
        memcpy(ret, "an unknown address", sizeof "an unknown address");
    return ret;
}
