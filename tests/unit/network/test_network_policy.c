// SPDX-License-Identifier: Apache-2.0
/*
 * test_network_policy.c - a pod in the namespace "team" connects to port 9000 of a pod in
 * "store".
 */
#include <stdarg.h>

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"
#include "shared/network/network_policy.h"

#define PORT 9000

static json_t *held;

__attribute__((format(printf, 1, 2))) static json_t *parse(const char *format, ...)
{
    struct dc_err err = {0};
    char text[2048];
    json_t *value;
    va_list ap;

    va_start(ap, format);
    assert_true(vsnprintf(text, sizeof text, format, ap) < (int)sizeof text);
    va_end(ap);
    if (dc_yaml_parse(text, strlen(text), &value, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    assert_int_equal(json_array_append_new(held, value), 0);
    return value;
}

static struct dc_policy_end describe_client(const char *policies)
{
    static struct dc_cidr blocks[2];

    assert_true(dc_cidr_parse("10.1.0.0/24", &blocks[0]) &&
                dc_cidr_parse("10.1.2.0/24", &blocks[1]));
    return (struct dc_policy_end){.ns = "team",
                                  .ns_labels = parse("{tier: apps}"),
                                  .policies = parse("[%s]", policies),
                                  .addresses = blocks,
                                  .n_addresses = DC_LEN(blocks)};
}

static struct dc_policy_end describe_server(const char *policies)
{
    static struct dc_cidr address;

    assert_true(dc_cidr_parse("10.1.2.3", &address));
    return (struct dc_policy_end){
        .ns = "store",
        .ns_labels = parse("{tier: data}"),
        .policies = parse("[%s]", policies),
        .labels = parse("{app: minio}"),
        .ports = parse("[{name: dns, containerPort: 9000, protocol: UDP}, "
                       "{name: web, containerPort: 9001}, {name: s3, containerPort: 9000}]"),
        .addresses = &address,
        .n_addresses = 1};
}

static enum dc_policy_result judge(const struct dc_policy_end *from,
                                   const struct dc_policy_end *to)
{
    return dc_policies_judge_any_pod(from, to, PORT, &(size_t){DC_POLICY_STEPS});
}

#define OUT(pods, rules) \
    "{spec: {podSelector: {" pods "}, policyTypes: [Egress], egress: [" rules "]}},"
#define IN(pods, rules) \
    "{spec: {podSelector: {" pods "}, policyTypes: [Ingress], ingress: [" rules "]}},"
#define IS(labels) "matchLabels: {" labels "}"
#define HAS(key, op, values) \
    "matchExpressions: [{key: " key ", operator: " op ", values: [" values "]}]"
#define FROM_PODS(pods) IN("", "{from: [{namespaceSelector: {}, podSelector: {" pods "}}]}")
#define FROM(peer)      IN("", "{from: [{" peer "}]}")
#define TO(peer)        OUT("", "{to: [{" peer "}]}")
#define ON(port)        IN("", "{ports: [{" port "}]}")
#define OK              DC_POLICY_ALLOWS
#define EGRESS          DC_POLICY_DENIES_EGRESS
#define INGRESS         DC_POLICY_DENIES_INGRESS

static const struct {
    const char *name, *team, *store;
    enum dc_policy_result expected;
} rows[] = {
    {"no policies", "", "", OK},
    {"deny all egress", OUT("", ""), "", EGRESS},
    {"deny all ingress", "", IN("", ""), INGRESS},
    {"both deny, and only the own cause is named", OUT("", ""), IN("", ""), EGRESS},
    {"the other directions", IN("", ""), OUT("", ""), OK},
    {"policies add up", OUT("", "") OUT("", "{}"), IN("", "") IN("", "{}"), OK},
    {"other pods are isolated", "", IN(IS("app: db"), ""), OK},
    {"other pods are open", "", IN("", "") IN(IS("app: db"), "{}"), INGRESS},
    {"empty lists match all", OUT("", "{to: [], ports: []}"), IN("", "{from: [], ports: []}"),
     OK},

    {"Ingress is always a default", "", "{spec: {podSelector: {}, egress: [{}]}}", INGRESS},
    {"Egress is no default without rules", "{spec: {podSelector: {}, egress: []}}", "", OK},
    {"Egress is a default with rules",
     "{spec: {podSelector: {}, egress: [{ports: [{port: 53}]}]}}", "", EGRESS},
    {"rules without their type",
     OUT("", "") "{spec: {podSelector: {}, policyTypes: [Ingress], egress: [{}]}}", "", EGRESS},

    {"a podSelector alone means the own namespace", "", FROM("podSelector: {}"), INGRESS},
    {"so it does for egress", TO("podSelector: {}"), "", EGRESS},
    {"all namespaces", TO("namespaceSelector: {}"), FROM("namespaceSelector: {}"), OK},
    {"these namespaces", TO("namespaceSelector: {" IS("tier: data") "}"),
     FROM("namespaceSelector: {" IS("tier: apps") "}"), OK},
    {"another namespace", "", FROM("namespaceSelector: {" IS("tier: data") "}"), INGRESS},
    {"a namespace by exclusion", "",
     FROM("namespaceSelector: {" HAS("tier", "NotIn", "apps") "}"), INGRESS},
    {"both selectors have to match",
     TO("namespaceSelector: {}, podSelector: {" IS("app: db") "}"), "", EGRESS},
    {"one of two peers suffices", OUT("", "{to: [{podSelector: {}}, {namespaceSelector: {}}]}"),
     "", OK},
    {"an empty peer", "", FROM(""), INGRESS},

    {"the port", "", ON("port: 9000, protocol: TCP"), OK},
    {"another port", "", ON("port: 9001"), INGRESS},
    {"a lower port", "", ON("port: 80"), INGRESS},
    {"all TCP ports", "", ON("protocol: TCP"), OK},
    {"UDP", "", ON("port: 9000, protocol: UDP"), INGRESS},
    {"all SCTP ports", "", ON("protocol: SCTP"), INGRESS},
    {"the end of a range", "", ON("port: 8000, endPort: 9000"), OK},
    {"below a range", "", ON("port: 9001, endPort: 9999"), INGRESS},
    {"above a range", "", ON("port: 8000, endPort: 8999"), INGRESS},
    {"a named port", OUT("", "{ports: [{port: s3}]}"), ON("port: s3"), OK},
    {"the name of another port", "", ON("port: web"), INGRESS},
    {"the name of a UDP port", "", ON("port: dns"), INGRESS},
    {"port and peer from different rules", "",
     IN("", "{ports: [{port: 80}]}, {from: [{podSelector: {}}], ports: [{port: 9000}]}"),
     INGRESS},

    {"a block with the server", TO("ipBlock: {cidr: 10.1.2.0/30}"), "", OK},
    {"a block without it", TO("ipBlock: {cidr: 10.1.2.4/30}"), "", EGRESS},
    {"the internet only",
     TO("ipBlock: {cidr: 0.0.0.0/0, except: [192.168.0.0/16, 10.0.0.0/8]}"), "", EGRESS},
    {"an exception for others", TO("ipBlock: {cidr: 0.0.0.0/0, except: [10.1.3.0/24]}"), "",
     OK},
    {"the other family", TO("ipBlock: {cidr: '::/0'}"), "", EGRESS},
    {"the pods of one node", "", FROM("ipBlock: {cidr: 10.1.0.0/16, except: [10.1.0.0/24]}"),
     OK},
    {"one address, which no user can choose", "", FROM("ipBlock: {cidr: 10.1.0.0/32}"),
     INGRESS},
    {"an office", "", FROM("ipBlock: {cidr: 192.0.2.0/24}"), INGRESS},

    {"a pod can avoid a policy", OUT(IS("app: web"), ""), "", OK},
    {"a pod can take any label", "", FROM_PODS(IS("role: backup")), OK},
    {"a pod can join a policy", OUT("", "") OUT(IS("net: open"), "{}"),
     FROM_PODS(IS("role: backup")), OK},
    {"the admitted pods are isolated", OUT(IS("role: backup"), ""),
     FROM_PODS(IS("role: backup")), INGRESS},
    {"different pods pass each side", OUT("", "") OUT(IS("role: web"), "{}"),
     FROM_PODS(IS("role: backup")), INGRESS},
    {"a common value", OUT("", "") OUT(HAS("role", "In", "a, b"), "{}"),
     FROM_PODS(HAS("role", "In", "c, b")), OK},
    {"two policies cover all pods",
     OUT(HAS("role", "Exists", ""), "") OUT(HAS("role", "DoesNotExist", ""), ""), "", EGRESS},
    {"an unlisted value",
     OUT(HAS("role", "In", "a, b"), "") OUT(HAS("role", "DoesNotExist", ""), ""), "", OK},
    {"NotIn selects pods without the label", OUT(HAS("role", "NotIn", "a"), ""),
     FROM_PODS(HAS("role", "DoesNotExist", "")), INGRESS},
    {"avoiding the second label", OUT(IS("role: backup, zone: a"), ""),
     FROM_PODS(IS("role: backup")), OK},
};

TEST(policies_decide_as_documented)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_policy_end from = describe_client(rows[i].team),
                                   to = describe_server(rows[i].store);

        if (judge(&from, &to) != rows[i].expected)
            fail_msg("%s: %d", rows[i].name, judge(&from, &to));
    }
}

TEST(selectors_match_only_pods)
{
    struct dc_cidr address;
    const struct dc_policy_end host = {.addresses = &address, .n_addresses = 1};
    struct dc_policy_end from = describe_client(
        TO("namespaceSelector: {}") TO("podSelector: {}") OUT("", "{ports: [{port: s3}]}"));

    assert_true(dc_cidr_parse("fd00::7", &address));
    assert_int_equal(judge(&from, &host), EGRESS);
    from = describe_client(TO("ipBlock: {cidr: 'fd00::/64'}"));
    assert_int_equal(judge(&from, &host), OK);
}

TEST(a_pod_with_known_labels_is_checked_in_one_direction)
{
    struct dc_policy_end from = describe_client(OUT(IS("role: web"), ""));
    struct dc_policy_end to = describe_server(FROM("podSelector: {" IS("role: web") "}"));

    from.labels = parse("{role: web}");
    assert_false(dc_policies_allow_egress(&from, &to, PORT));
    assert_false(dc_policies_allow_ingress(&from, &to, PORT));
    from.ns = to.ns;
    assert_true(dc_policies_allow_ingress(&from, &to, PORT));
    from.labels = NULL;
    assert_true(dc_policies_allow_egress(&from, &to, PORT));
    assert_false(dc_policies_allow_ingress(&from, &to, PORT));

    from.n_addresses = 0;
    to = describe_server(FROM("ipBlock: {cidr: 10.0.0.0/8}")
                             FROM("ipBlock: {cidr: 0.0.0.0/0, except: [192.0.2.0/24]}"));
    assert_false(dc_policies_allow_ingress(&from, &to, PORT));
    to = describe_server(FROM("ipBlock: {cidr: 0.0.0.0/0}"));
    assert_true(dc_policies_allow_ingress(&from, &to, PORT));
}

/* --- The search agrees with trying all labels --- */

static unsigned draw(unsigned below)
{
    static uint32_t seed = 1;

    seed = seed * 1664525u + 1013904223u;
    return (seed >> 16) % below;
}

static void add_selector(struct dc_buf *b)
{
    static const char *const tests[] = {
        "In, values: [a]", "In, values: [a, b]", "NotIn, values: [b]", "NotIn, values: [a, b]",
        "Exists",          "DoesNotExist"};

    dc_buf_addf(b, "podSelector: {matchLabels: {%s}, matchExpressions: [",
                draw(4) == 0 ? "k0: b" : "");
    for (unsigned n = draw(3); n > 0; n--) {
        dc_buf_addf(b, "{key: k%u, ", draw(3));
        dc_buf_addf(b, "operator: %s},", tests[draw(DC_LEN(tests))]);
    }
    dc_buf_adds(b, "]}");
}

static bool some_labels_pass(struct dc_policy_end from, const struct dc_policy_end *to)
{
    static const char *const values[] = {NULL, "a", "b", "other"};

    for (unsigned i = 0; i < 4 * 4 * 4; i++) {
        dc_autojson json_t *labels = json_pack("{ss* ss* ss*}", "k0", values[i % 4], "k1",
                                               values[i / 4 % 4], "k2", values[i / 16]);

        from.labels = labels;
        if (dc_policies_allow_egress(&from, to, PORT) &&
            dc_policies_allow_ingress(&from, to, PORT))
            return true;
    }
    return false;
}

TEST(the_search_finds_labels_exactly_if_some_pass)
{
    unsigned allowed = 0;

    for (int run = 0; run < 1000; run++) {
        dc_autobuf struct dc_buf team = DC_BUF(2000), store = DC_BUF(2000);

        for (unsigned n = 1 + draw(4); n > 0; n--) {
            dc_buf_adds(&team, "{spec: {");
            add_selector(&team);
            dc_buf_addf(&team, ", policyTypes: [Egress], egress: [%s]}},", draw(4) ? "" : "{}");
        }
        dc_buf_adds(&store,
                    "{spec: {podSelector: {}, ingress: [{from: [{namespaceSelector: {}, ");
        add_selector(&store);
        dc_buf_adds(&store, "}]}]}}");
        const struct dc_policy_end from = describe_client(team.data),
                                   to = describe_server(store.data);
        const bool expected = some_labels_pass(from, &to);

        if ((judge(&from, &to) == OK) != expected)
            fail_msg("%s and %s: expected %d", team.data, store.data, expected);
        allowed += expected;
        (void)json_array_clear(held);
    }
    assert_in_range(allowed, 200, 800);
}

/* --- Limits --- */

TEST(many_policies_are_decided_and_hard_ones_end)
{
    struct dc_policy_end from = describe_client(""), to = describe_server("");
    json_t *policies = parse("[]");

    from.policies = policies;
    for (int i = 0; i < 500; i++)
        (void)json_array_extend(policies,
                                parse("[" OUT(IS("a%d: one, b%d: one"), "") "]", i, i));
    assert_int_equal(judge(&from, &to), OK);
    /* Each of the 2^500 ways around those policies ends at these two. */
    (void)json_array_extend(policies, parse("[" OUT(HAS("z", "Exists", ""), "")
                                                OUT(HAS("z", "DoesNotExist", ""), "") "]"));
    assert_int_equal(judge(&from, &to), DC_POLICY_TOO_COMPLEX);
    (void)json_array_extend(policies, parse("[" OUT("", "") "]"));
    assert_int_equal(judge(&from, &to), EGRESS);
}

int main(void)
{
    dc_autojson json_t *all = held = json_array();

    return all ? t_run_tests(NULL, NULL) : 1;
}
