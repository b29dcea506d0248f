// SPDX-License-Identifier: Apache-2.0
/* test_address_policy.c - the addresses that an agent's sources may reach, and their proxies. */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "location/spec_fields.h"
#include "net/address_policy.h"
#include "net/proxy.h"
#include "node/address_policy.h"
#include "node/request_source.h"

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

typedef Decant__V1alpha1__ClusterPolicy cluster_policy;

static char *text(const char *s)
{
    return (char *)(uintptr_t)(s ? s : ""); /* The fields are not const, but are only read. */
}

/* Each list has one entry, or none if that is NULL. */
static cluster_policy make_cluster_policy(const char *const *allow, const char *const *deny)
{
    cluster_policy cluster = DECANT__V1ALPHA1__CLUSTER_POLICY__INIT;

    cluster.allow = (char **)(uintptr_t)allow;
    cluster.n_allow = *allow != NULL;
    cluster.deny = (char **)(uintptr_t)deny;
    cluster.n_deny = *deny != NULL;
    return cluster;
}

static int convert_source(const struct dc_address_policy *own, cluster_policy *cluster,
                          Decant__V1alpha1__Connection *connection, struct dc_source_copy *ret,
                          struct dc_err *err)
{
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;

    http.url = text("http://images.example/a");
    http.cluster_policy = cluster;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    source.connection = connection;
    return dc_request_source(&source, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, own, &ret->spec,
                             &ret->packed, err);
}

/* Returns the refusal, whose kind is DC_OK if the address is allowed. Opens no socket. */
static struct dc_err check_address(const struct dc_address_policy *own, cluster_policy *cluster,
                                   const char *address)
{
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    struct sockaddr_in four = {.sin_family = AF_INET};
    DC_AUTO(dc_source_copy_done) struct dc_source_copy source = {0};
    struct dc_addresses *a = NULL;
    struct dc_err err = {0};
    bool is_four = inet_pton(AF_INET, address, &four.sin_addr) == 1;

    if (!is_four)
        assert_int_equal(inet_pton(AF_INET6, address, &six.sin6_addr), 1);
    assert_int_equal(convert_source(own, cluster, NULL, &source, &err), 0);
    assert_int_equal(dc_addresses_new_for_source(&source.spec, &a, &err), 0);
    (void)dc_addresses_check(
        a, "host", is_four ? (struct sockaddr *)&four : (struct sockaddr *)&six, &err);
    dc_addresses_free(a);
    return err;
}

static bool allowed(const struct dc_address_policy *own, const char *address)
{
    return check_address(own, NULL, address).kind == DC_OK;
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
    struct dc_address_policy p = {0};

    for (size_t i = 0; i < DC_LEN(refused); i++)
        if (allowed(&p, refused[i]))
            fail_msg("%s is allowed", refused[i]);
    for (size_t i = 0; i < DC_LEN(fine); i++)
        if (!allowed(&p, fine[i]))
            fail_msg("%s is refused", fine[i]);
}

/* Each address is tried plain and IPv4-mapped. */
TEST(addresses_of_own_interfaces_are_denied)
{
    char text[INET6_ADDRSTRLEN], mapped[INET6_ADDRSTRLEN + 8];
    struct dc_address_policy p = {0};
    struct ifaddrs *all;
    unsigned seen = 0;

    assert_int_equal(getifaddrs(&all), 0);
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET)
            continue;
        struct sockaddr_in a;
        memcpy(&a, i->ifa_addr, sizeof a);
        assert_non_null(inet_ntop(AF_INET, &a.sin_addr, text, sizeof text));
        (void)snprintf(mapped, sizeof mapped, "::ffff:%s", text);
        if (allowed(&p, text) || allowed(&p, mapped))
            fail_msg("%s of %s is allowed", text, i->ifa_name);
        seen++;
    }
    freeifaddrs(all);
    assert_true(seen > 0);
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
    struct dc_address_policy p = {0};

    p = (struct dc_address_policy){allow, deny};
    assert_true(allowed(&p, "127.0.0.1"));
    assert_false(allowed(&p, "::1"));
    /* The defaults apply in addition to the deny list. */
    assert_false(allowed(&p, "169.254.169.254"));
    assert_false(allowed(&p, "10.0.0.1"));
    assert_true(allowed(&p, "10.1.2.3"));
    assert_true(allowed(&p, "192.168.0.1"));
}

TEST(invalid_lists_are_refused)
{
    static const char *const wrong[] = {"10.0.0.0/33", NULL};
    const char *many[DC_ADDRESSES_MAX + 2];
    struct dc_err err = {0};

    assert_int_equal(dc_address_policy_check(&(struct dc_address_policy){wrong, NULL}, &err),
                     -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "allow"));
    assert_non_null(strstr(err.msg, "10.0.0.0/33"));
    dc_err_clear(&err);
    assert_int_equal(dc_address_policy_check(&(struct dc_address_policy){NULL, wrong}, &err),
                     -1);
    assert_non_null(strstr(err.msg, "deny"));
    dc_err_clear(&err);
    for (size_t i = 0; i <= DC_ADDRESSES_MAX; i++)
        many[i] = "10.0.0.0/8";
    many[DC_ADDRESSES_MAX + 1] = NULL;
    assert_int_equal(dc_address_policy_check(&(struct dc_address_policy){NULL, many}, &err),
                     -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}

/* --- The cluster's policy --- */

#define BY_CLUSTER(rule) "refused by the cluster's address policy (" rule ")"
#define BY_AGENT(rule) \
    "refused (" rule "); use another url, or allow the address with --allow-address"

TEST(an_address_must_be_allowed_by_the_cluster_and_the_agent)
{
    static const struct {
        const char *name, *address;
        const char *cluster_deny, *cluster_allow, *agent_deny, *agent_allow;
        const char *refusal;
    } rows[] = {
        {"neither lists it", "192.0.2.1", "10.0.0.0/8", NULL, "172.16.0.0/12", NULL, NULL},
        {"the cluster denies it", "10.1.2.3", "10.0.0.0/8", NULL, NULL, NULL,
         BY_CLUSTER("10.0.0.0/8")},
        {"also as IPv6", "::ffff:10.1.2.3", "10.0.0.0/8", NULL, NULL, NULL,
         BY_CLUSTER("10.0.0.0/8")},
        {"an IPv6 network", "fd00::5", "fd00::/8", NULL, NULL, "::/0", BY_CLUSTER("fd00::/8")},
        {"the agent cannot lift that", "10.1.2.3", "10.0.0.0/8", NULL, NULL, "10.1.2.3",
         BY_CLUSTER("10.0.0.0/8")},
        {"nor through 0.0.0.0", "0.0.0.0", "127.0.0.1", NULL, NULL, "0.0.0.0/0",
         BY_CLUSTER("127.0.0.1")},
        {"the cluster can", "10.1.2.3", "10.0.0.0/8", "10.1.0.0/16", NULL, NULL, NULL},
        {"only where it says", "10.2.2.3", "10.0.0.0/8", "10.1.0.0/16", NULL, NULL,
         BY_CLUSTER("10.0.0.0/8")},
        {"the agent denies it", "10.1.2.3", NULL, NULL, "10.0.0.0/8", NULL,
         BY_AGENT("10.0.0.0/8")},
        {"the cluster cannot lift that", "10.1.2.3", NULL, "10.1.2.3", "10.0.0.0/8", NULL,
         BY_AGENT("10.0.0.0/8")},
        {"the agent can", "10.1.2.3", NULL, NULL, "10.0.0.0/8", "10.1.2.3", NULL},
        {"both deny it", "10.1.2.3", "10.0.0.0/8", NULL, "10.1.0.0/16", NULL,
         BY_CLUSTER("10.0.0.0/8")},
        {"both make an exception", "10.1.2.3", "10.0.0.0/8", "10.1.2.3", "10.1.0.0/16",
         "10.1.2.3", NULL},
        {"built in", "127.0.0.1", NULL, NULL, NULL, NULL, BY_CLUSTER("127.0.0.0/8")},
        {"the cluster lifts loopback", "127.0.0.1", NULL, "127.0.0.1", NULL, NULL, NULL},
        {"and link-local", "fe80::1", NULL, "fe80::/64", NULL, NULL, NULL},
        {"unless the agent lists it", "127.0.0.1", NULL, "127.0.0.1", "127.0.0.0/8", NULL,
         BY_AGENT("127.0.0.0/8")},
        {"the agent lifts loopback", "127.0.0.1", NULL, NULL, NULL, "127.0.0.1", NULL},
        {"unless the cluster lists it", "127.0.0.1", "127.0.0.0/24", NULL, NULL, "127.0.0.1",
         BY_CLUSTER("127.0.0.0/24")},
        {"the node", "198.51.100.7", NULL, NULL, NULL, NULL, BY_CLUSTER("198.51.100.7")},
        {"the cluster lifts the node", "198.51.100.7", NULL, "198.51.100.0/24", NULL, NULL,
         NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        cluster_policy cluster =
            make_cluster_policy(&rows[i].cluster_allow, &rows[i].cluster_deny);
        const char *denied[6];

        /* With a local address among the node's, this machine's gateways are not denied. */
        dc_address_policy_deny_node(LIST("198.51.100.7", "127.0.0.1"), LIST(rows[i].agent_deny),
                                    denied);
        const struct dc_address_policy own = {LIST(rows[i].agent_allow), denied};
        const struct dc_err got = check_address(&own, &cluster, rows[i].address);

        if (rows[i].refusal ? got.kind != DC_DENIED || !strstr(got.msg, rows[i].refusal)
                            : got.kind != DC_OK)
            fail_msg("%s: \"%s\"", rows[i].name, got.msg);
    }
}

TEST(a_refusal_mentions_the_cluster_only_if_it_has_sent_a_policy)
{
    const struct dc_err got = check_address(&(struct dc_address_policy){0}, NULL, "127.0.0.1");

    assert_non_null(strstr(got.msg, BY_AGENT("127.0.0.0/8")));
}

TEST(an_invalid_cluster_policy_is_refused)
{
    static const struct {
        const char *deny, *allow, *http_proxy, *https_proxy, *why;
    } rows[] = {
        {.deny = "10.0.0.0/33",
         .why = "\"10.0.0.0/33\" in the deny list of the cluster's policy"},
        {.deny = "", .why = "\"\" in the deny list"},
        {.allow = "images.example", .why = "\"images.example\" in the allow list"},
        {.allow = DC_ADDRESSES_OWN, .why = "in the allow list"},
        {.deny = DC_ADDRESSES_MACHINE, .why = "in the deny list"},
        {.http_proxy = "ftp://me:hush@p", .why = "http_proxy in the cluster's policy"},
        {.https_proxy = "http://me:hush@", .why = "https_proxy in the cluster's policy"},
    };
    /* Not even a source with its own proxy hides an invalid one. */
    Decant__V1alpha1__Connection connection = DECANT__V1ALPHA1__CONNECTION__INIT;

    connection.http_proxy = text("http://source");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        cluster_policy cluster = make_cluster_policy(&rows[i].allow, &rows[i].deny);
        struct dc_source_copy source = {0};
        struct dc_err err = {0};

        cluster.http_proxy = text(rows[i].http_proxy);
        cluster.https_proxy = text(rows[i].https_proxy);
        assert_int_equal(convert_source(&(struct dc_address_policy){0}, &cluster, &connection,
                                        &source, &err),
                         -1);
        if (err.kind != DC_BAD_INPUT || !strstr(err.msg, rows[i].why) ||
            strstr(err.msg, "hush"))
            fail_msg("row %zu: %s", i, err.msg);
    }
}

TEST(the_cluster_and_the_agent_can_each_have_full_lists)
{
    const char *many[DC_ADDRESSES_MAX + 1] = {0};
    const struct dc_address_policy own = {many, many};
    cluster_policy cluster = make_cluster_policy(many, many);
    struct dc_source_copy source = {0};
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_ADDRESSES_MAX; i++)
        many[i] = "10.0.0.0/8";
    cluster.n_allow = cluster.n_deny = DC_ADDRESSES_MAX;
    assert_int_equal(check_address(&own, &cluster, "10.0.0.1").kind, DC_OK);
    cluster.n_deny++;
    assert_int_equal(convert_source(&own, &cluster, NULL, &source, &err), -1);
    assert_non_null(strstr(err.msg, "at most 256"));
}

/* Equal specs are what lets fills share a download or a child, and equal addresses a pool. */
TEST(only_sources_with_the_same_policy_are_the_same)
{
    static const struct {
        const char *cluster_deny, *cluster_allow, *agent_deny, *agent_allow;
    } rows[] = {{.cluster_deny = NULL},          {.cluster_deny = "10.0.0.0/8"},
                {.cluster_deny = "10.0.0.0/9"},  {.agent_deny = "10.0.0.0/8"},
                {.cluster_allow = "10.0.0.0/8"}, {.agent_allow = "10.0.0.0/8"}};
    struct dc_source_copy sources[2 * DC_LEN(rows)];
    struct dc_addresses *addresses[DC_LEN(sources)];
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(sources); i++) {
        cluster_policy cluster =
            make_cluster_policy(&rows[i / 2].cluster_allow, &rows[i / 2].cluster_deny);
        const struct dc_address_policy own = {LIST(rows[i / 2].agent_allow),
                                              LIST(rows[i / 2].agent_deny)};

        assert_int_equal(convert_source(&own, &cluster, NULL, &sources[i], &err), 0);
        assert_int_equal(dc_addresses_new_for_source(&sources[i].spec, &addresses[i], &err), 0);
        for (size_t k = 0; k < i; k++) {
            assert_int_equal(dc_source_is_same(&sources[i].spec, &sources[k].spec),
                             i / 2 == k / 2);
            assert_int_equal(dc_addresses_same(addresses[i], addresses[k]), i / 2 == k / 2);
        }
    }
    for (size_t i = 0; i < DC_LEN(sources); i++) {
        dc_addresses_free(addresses[i]);
        dc_source_copy_done(&sources[i]);
    }
}

TEST(the_sources_proxy_precedes_the_clusters_and_that_the_agents)
{
    static const struct {
        const char *name;
        struct {
            const char *http, *https, *no_proxy;
        } source, cluster;
        const char *agent_no_proxy, *url, *want;
    } rows[] = {
        {"the agent's", .want = "http://agent"},
        {"with its exceptions", .agent_no_proxy = "a.example", .want = "none"},
        {"and the cluster's", .cluster.no_proxy = "a.example", .want = "none"},
        {"the cluster's", .cluster.http = "cluster", .want = "http://cluster"},
        {"for https", .cluster = {.http = "cluster", .https = "tls"},
         .url = "https://a.example/", .want = "http://tls"},
        {"replaces both of the agent's", .cluster.https = "tls", .want = "none"},
        {"and its exceptions", .cluster.http = "cluster", .agent_no_proxy = "*",
         .want = "http://cluster"},
        {"with its own", .cluster = {.http = "cluster", .no_proxy = "a.example"},
         .want = "none"},
        {"which the source keeps", .source.no_proxy = "b.example",
         .cluster = {.http = "cluster", .no_proxy = "a.example"}, .want = "none"},
        {"and extends", .source.no_proxy = "a.example",
         .cluster = {.http = "cluster", .no_proxy = "b.example"}, .want = "none"},
        {"a blank proxy is none", .source.http = " \n", .cluster.http = "cluster",
         .want = "http://cluster"},
        {"the source's", .source.http = "source",
         .cluster = {.http = "cluster", .no_proxy = "*"}, .want = "http://source"},
    };

    assert_int_equal(setenv("http_proxy", "agent", 1), 0);
    assert_int_equal(unsetenv("NO_PROXY"), 0);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        Decant__V1alpha1__Connection connection = DECANT__V1ALPHA1__CONNECTION__INIT;
        cluster_policy cluster = DECANT__V1ALPHA1__CLUSTER_POLICY__INIT;
        DC_AUTO(dc_source_copy_done) struct dc_source_copy source = {0};
        DC_AUTO(dc_proxies_done) struct dc_proxies proxies = {0};
        DC_AUTO(dc_url_done) struct dc_url url = {0};
        struct dc_err err = {0};

        assert_int_equal(setenv("no_proxy", text(rows[i].agent_no_proxy), 1), 0);
        connection.http_proxy = text(rows[i].source.http);
        connection.https_proxy = text(rows[i].source.https);
        connection.no_proxy = text(rows[i].source.no_proxy);
        cluster.http_proxy = text(rows[i].cluster.http);
        cluster.https_proxy = text(rows[i].cluster.https);
        cluster.no_proxy = text(rows[i].cluster.no_proxy);
        assert_int_equal(convert_source(&(struct dc_address_policy){0}, &cluster, &connection,
                                        &source, &err),
                         0);
        assert_int_equal(dc_proxies_from_spec(&source.spec, &proxies, &err), 0);
        assert_int_equal(
            dc_url_parse(rows[i].url ? rows[i].url : "http://a.example/", &url, &err), 0);
        const struct dc_proxy *got = dc_proxies_find(&proxies, &url);

        if (strcmp(got ? got->url : "none", rows[i].want) != 0)
            fail_msg("%s: %s", rows[i].name, got ? got->url : "none");
    }
}

/* --- The pod's node --- */

/* This test comes last, because it stays in its network namespace. */
TEST(address_of_the_pods_node_is_denied)
{
    static const char *const node[] = {"198.51.100.7", NULL}, *const own[] = {"192.0.2.2",
                                                                              NULL};
    static const char *const deny[] = {"203.0.113.0/24", NULL};
    const char *denied[6];
    struct dc_address_policy p = {0};

    if (!enter_network())
        skip_without("a network namespace");
    dc_address_policy_deny_node(node, deny, denied);
    p = (struct dc_address_policy){NULL, denied};
    assert_false(allowed(&p, "198.51.100.7"));
    assert_false(allowed(&p, "203.0.113.9"));
    assert_false(allowed(&p, "192.0.2.2"));
    assert_false(allowed(&p, "2001:db8::2"));
    assert_false(allowed(&p, "192.0.2.1"));
    assert_false(allowed(&p, "::ffff:192.0.2.1"));
    assert_false(allowed(&p, "2001:db8::1"));
    assert_true(allowed(&p, "192.0.2.3"));
    assert_true(allowed(&p, "2001:db8::3"));

    /* In the node's own network the gateway is another machine. */
    dc_address_policy_deny_node(own, NULL, denied);
    p = (struct dc_address_policy){NULL, denied};
    assert_false(allowed(&p, "192.0.2.2"));
    assert_true(allowed(&p, "192.0.2.1"));
}
