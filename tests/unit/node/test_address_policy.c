// SPDX-License-Identifier: Apache-2.0
/* test_address_policy.c - the addresses that an agent's sources may reach. */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "net/address_policy.h"
#include "node/address_policy.h"

static bool allowed(const struct dc_source_spec *spec, const char *address)
{
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct dc_addresses *a = NULL;
    const char *rule = NULL;
    struct dc_err err = {0};
    bool is_four = inet_pton(AF_INET, address, &four.sin_addr) == 1;

    if (!is_four)
        assert_int_equal(inet_pton(AF_INET6, address, &six.sin6_addr), 1);
    assert_int_equal(dc_addresses_new(spec->allow, spec->deny, &a, &err), 0);
    bool ok = dc_addresses_allow(
        a, is_four ? (struct sockaddr *)&four : (struct sockaddr *)&six, &rule);
    dc_addresses_free(a);
    return ok;
}

TEST(local_and_metadata_addresses_are_denied_by_default)
{
    static const char *const refused[] = {"127.0.0.1",
                                          "127.9.9.9",
                                          "::1",
                                          "0.0.0.0",
                                          "::",
                                          "169.254.169.254",
                                          "fe80::1",
                                          "ff02::1",
                                          "224.0.0.251",
                                          "255.255.255.255",
                                          "100.100.100.200",
                                          "168.63.129.16",
                                          "fd00:ec2::254",
                                          "::ffff:127.0.0.1",
                                          "::ffff:169.254.169.254"};
    static const char *const fine[] = {"10.0.0.1",  "192.168.1.1", "93.184.216.34",
                                       "128.0.0.1", "169.253.0.1", "2001:db8::1",
                                       "fd00::1"};
    struct dc_source_spec spec = {0};
    struct dc_address_policy p = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_address_policy_init(&p, NULL, NULL, &err), 0);
    dc_address_policy_apply(&p, &spec);
    for (size_t i = 0; i < DC_LEN(refused); i++)
        if (allowed(&spec, refused[i]))
            fail_msg("%s is allowed", refused[i]);
    for (size_t i = 0; i < DC_LEN(fine); i++)
        if (!allowed(&spec, fine[i]))
            fail_msg("%s is refused", fine[i]);
    dc_address_policy_done(&p);
}

/* Each address is tried plain and IPv4-mapped. */
TEST(addresses_of_own_interfaces_are_denied)
{
    struct dc_source_spec spec = {0};
    char text[INET6_ADDRSTRLEN], mapped[INET6_ADDRSTRLEN + 8];
    struct dc_address_policy p = {0};
    struct dc_err err = {0};
    struct ifaddrs *all;
    unsigned seen = 0;

    assert_int_equal(dc_address_policy_init(&p, NULL, NULL, &err), 0);
    dc_address_policy_apply(&p, &spec);
    assert_int_equal(getifaddrs(&all), 0);
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET)
            continue;
        struct sockaddr_in a;
        memcpy(&a, i->ifa_addr, sizeof a);
        assert_non_null(inet_ntop(AF_INET, &a.sin_addr, text, sizeof text));
        (void)snprintf(mapped, sizeof mapped, "::ffff:%s", text);
        if (allowed(&spec, text) || allowed(&spec, mapped))
            fail_msg("%s of %s is allowed", text, i->ifa_name);
        seen++;
    }
    freeifaddrs(all);
    assert_true(seen > 0);
    dc_address_policy_done(&p);
}

/* Enters a new network namespace with one interface and a gateway. This needs root. */
static bool enter_network(void)
{
    static const char *const commands[] = {
        "ip link add eth0 type veth peer name node",
        "ip address add 192.0.2.2/24 dev eth0",
        "ip address add 2001:db8::2/64 dev eth0 nodad",
        "ip link set node up",
        "ip link set eth0 up",
        "ip route add default via 192.0.2.1",
        "ip route add default via 2001:db8::1 dev eth0",
    };
    bool ok = unshare(CLONE_NEWNET) == 0;

    for (size_t i = 0; ok && i < DC_LEN(commands); i++)
        ok = t_run(commands[i]) == 0;
    return ok;
}

TEST(configured_lists_extend_the_default)
{
    static const char *const allow[] = {"127.0.0.0/8", "10.1.2.3", NULL};
    static const char *const deny[] = {"10.0.0.0/8", NULL};
    struct dc_source_spec spec = {0};
    struct dc_address_policy p = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_address_policy_init(&p, allow, deny, &err), 0);
    dc_address_policy_apply(&p, &spec);
    assert_true(allowed(&spec, "127.0.0.1"));
    assert_false(allowed(&spec, "::1"));
    /* The defaults apply in addition to the deny list. */
    assert_false(allowed(&spec, "169.254.169.254"));
    assert_false(allowed(&spec, "10.0.0.1"));
    assert_true(allowed(&spec, "10.1.2.3"));
    assert_true(allowed(&spec, "192.168.0.1"));
    dc_address_policy_done(&p);
}

TEST(invalid_lists_are_refused)
{
    static const char *const wrong[] = {"10.0.0.0/33", NULL};
    const char *many[DC_ADDRESSES_MAX + 1];
    struct dc_address_policy p = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_address_policy_init(&p, wrong, NULL, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "allow"));
    assert_non_null(strstr(err.msg, "10.0.0.0/33"));
    dc_err_clear(&err);
    assert_int_equal(dc_address_policy_init(&p, NULL, wrong, &err), -1);
    assert_non_null(strstr(err.msg, "deny"));
    dc_err_clear(&err);
    for (size_t i = 0; i < DC_ADDRESSES_MAX; i++)
        many[i] = "10.0.0.0/8";
    many[DC_ADDRESSES_MAX] = NULL;
    assert_int_equal(dc_address_policy_init(&p, NULL, many, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_null(p.deny);
}

/* This test comes last, because it stays in its network namespace. */
TEST(address_of_the_pods_node_is_denied)
{
    static const char *const node[] = {"198.51.100.7", NULL}, *const own[] = {"192.0.2.2",
                                                                              NULL};
    static const char *const deny[] = {"203.0.113.0/24", NULL};
    const char *denied[6];
    struct dc_source_spec spec = {0};
    struct dc_address_policy p = {0};
    struct dc_err err = {0};

    if (!enter_network())
        skip_without("a network namespace");
    dc_address_policy_deny_node(node, deny, denied);
    assert_int_equal(dc_address_policy_init(&p, NULL, denied, &err), 0);
    dc_address_policy_apply(&p, &spec);
    assert_false(allowed(&spec, "198.51.100.7"));
    assert_false(allowed(&spec, "203.0.113.9"));
    assert_false(allowed(&spec, "192.0.2.2"));
    assert_false(allowed(&spec, "2001:db8::2"));
    assert_false(allowed(&spec, "192.0.2.1"));
    assert_false(allowed(&spec, "::ffff:192.0.2.1"));
    assert_false(allowed(&spec, "2001:db8::1"));
    assert_true(allowed(&spec, "192.0.2.3"));
    assert_true(allowed(&spec, "2001:db8::3"));
    dc_address_policy_done(&p);

    /* In the node's own network the gateway is another machine. */
    dc_address_policy_deny_node(own, NULL, denied);
    assert_int_equal(dc_address_policy_init(&p, NULL, denied, &err), 0);
    dc_address_policy_apply(&p, &spec);
    assert_false(allowed(&spec, "192.0.2.2"));
    assert_true(allowed(&spec, "192.0.2.1"));
    dc_address_policy_done(&p);
}
