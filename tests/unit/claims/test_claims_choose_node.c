// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_choose_node.c - which of three nodes is chosen, and for what. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "claims/observe.h"

struct row {
    const char *what;
    const char *class, *volume; /* as JSON; NULL: none                    */
    const char *after;
    const char *without;  /* nodes that do not have the driver        */
    const char *cordoned; /* nodes that are                           */
    const char *full;     /* nodes that have all the volumes they can */
    bool attaches;
    bool stranded;
    const char *node; /* what is to come out                      */
};

#define TERM(key, values) "{\"key\":\"" key "\",\"values\":[" values "]}"
#define ALLOWS(terms)     "{\"allowedTopologies\":[" terms "]}"
#define ALL(expressions)  "{\"matchLabelExpressions\":[" expressions "]}"
#define REACHES(node)                                                                 \
    "{\"spec\":{\"nodeAffinity\":{\"required\":{\"nodeSelectorTerms\":[{"             \
    "\"matchExpressions\":[{\"key\":\"host\",\"operator\":\"In\",\"values\":[\"" node \
    "\"]}]}]}}}}"

static const struct row rows[] = {
    {"the first by name", .node = "a"},
    {"the next one", .after = "a", .node = "b"},
    {"behind one that is gone by now", .after = "aa", .node = "b"},
    {"round", .after = "c", .node = "a"},
    {"the driver is not there", .without = "ab", .node = "c"},
    {"the driver is nowhere", .without = "abc", .node = ""},
    {"cordoned ones last", .cordoned = "a", .node = "b"},
    {"cordoned, and no other", .cordoned = "abc", .node = "a"},
    {"cordoned comes behind the round", .after = "b", .cordoned = "c", .node = "a"},
    {"what the class allows", ALLOWS(ALL(TERM("host", "\"x\",\"b\",\"c\""))), .node = "b"},
    {"another key", ALLOWS(ALL(TERM("rack", "\"b\""))), .node = ""},
    {"no terms", ALLOWS(""), .node = "a"},
    {"all expressions of one term",
     ALLOWS(ALL(TERM("host", "\"a\"") "," TERM("zone", "\"y\"")) "," ALL(
         TERM("host", "\"c\"") "," TERM("zone", "\"z\""))),
     .node = "c"},
    {"from where it is reached", .volume = REACHES("c"), .node = "c"},
    {"from nowhere", .volume = REACHES("x"), .stranded = true, .node = ""},
    {"from where the driver is not", .volume = REACHES("a"), .without = "a", .node = ""},
    {"a free slot", .attaches = true, .full = "a", .node = "b"},
    {"no free slot", .attaches = true, .full = "abc", .node = ""},
    {"no slot is needed", .full = "abc", .node = "a"},
};

static struct dc_kube_cache *cache(enum dc_kube_kind kind)
{
    const struct dc_kube_cache_events nobody = {0};
    struct dc_kube_cache *made = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_new(kind, NULL, &nobody, &made, &err), 0);
    return made;
}

static void put(struct dc_kube_cache *c, json_t *stolen)
{
    dc_autojson json_t *object = stolen;
    struct dc_err err = {0};

    assert_non_null(object);
    json_object_set_new(json_object_get(object, "metadata"), "resourceVersion",
                        json_string("1"));
    assert_int_equal(dc_kube_cache_put(c, object, &err), 0);
}

static bool has(const char *names, const char *name)
{
    return names && strstr(names, name);
}

/* Each node can take two volumes of the driver. */
static json_t *csinode(const struct row *r, const char *name)
{
    return json_pack("{s{ss ss} s{s[{ss} {ss s{si}}]}}", "metadata", "name", name, "uid", name,
                     "spec", "drivers", "name", "other", "name",
                     has(r->without, name) ? "x" : "csi", "allocatable", "count", 2);
}

static json_t *agent(const char *name)
{
    return json_pack("{s{ss ss ss} s{ss s[{s[{ss si}]}]} s{ss s[{ss ss}]}}", "metadata",
                     "namespace", "sys", "name", name, "uid", name, "spec", "nodeName", name,
                     "containers", "ports", "name", "fills", "containerPort", 7000, "status",
                     "podIP", "10.0.0.1", "conditions", "type", "Ready", "status", "True");
}

static json_t *attachment(const char *node, const char *driver, int i)
{
    const char name[] = {(char)('0' + i), node[0], driver[0], '\0'};

    return json_pack("{s{ss ss} s{ss ss}}", "metadata", "name", name, "uid", name, "spec",
                     "attacher", driver, "nodeName", node);
}

struct caches {
    struct dc_kube_cache *nodes, *csinodes, *pods, *attachments;
};

static void fill_up(const struct row *r, const struct caches *c)
{
    static const char *const names[] = {"c", "a", "b"};

    for (size_t i = 0; i < DC_LEN(names); i++) {
        const char *n = names[i];

        put(c->nodes,
            json_pack("{s{ss ss s{ss ss}} s{sb}}", "metadata", "name", n, "uid", n, "labels",
                      "host", n, "zone", "z", "spec", "unschedulable", has(r->cordoned, n)));
        put(c->csinodes, csinode(r, n));
        put(c->pods, agent(n));
        put(c->attachments, attachment(n, "other", 0)); /* of others, which do not count */
        put(c->attachments, attachment(n, "csi", 1));
        if (has(r->full, n))
            put(c->attachments, attachment(n, "csi", 2));
    }
}

static json_t *parse(const char *text)
{
    json_t *j = text ? json_loads(text, 0, NULL) : NULL;

    assert_true(!text || j);
    return j;
}

static void choose(const struct row *r)
{
    const struct caches c = {cache(DC_KUBE_NODE), cache(DC_KUBE_CSINODE), cache(DC_KUBE_POD),
                             cache(DC_KUBE_VOLUMEATTACHMENT)};
    const struct dc_caches caches = {
        .nodes = c.nodes, .csinodes = c.csinodes, .pods = c.pods, .attachments = c.attachments};
    dc_autojson json_t *class = parse(r->class), *volume = parse(r->volume);
    const struct dc_node_needs needs = {.driver = "csi",
                                        .class = class,
                                        .volume = volume,
                                        .attaches = r->attaches,
                                        .after = r->after ? r->after : ""};

    fill_up(r, &c);
    const char *node = dc_choose_node(&caches, &needs);
    if (strcmp(node, r->node) != 0)
        fail_msg("%s: '%s', expected '%s'", r->what, node, r->node);
    assert_int_equal(volume && dc_volume_stranded(&caches, volume), r->stranded);
    dc_kube_cache_free(c.nodes);
    dc_kube_cache_free(c.csinodes);
    dc_kube_cache_free(c.pods);
    dc_kube_cache_free(c.attachments);
}

static void test_rows(void **state)
{
    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++)
        choose(&rows[i]);
}

/* Each claim has its own order of nodes, and keeps it. */
static void test_spread(void **state)
{
    const struct caches c = {cache(DC_KUBE_NODE), cache(DC_KUBE_CSINODE), cache(DC_KUBE_POD),
                             cache(DC_KUBE_VOLUMEATTACHMENT)};
    const struct dc_caches caches = {
        .nodes = c.nodes, .csinodes = c.csinodes, .pods = c.pods, .attachments = c.attachments};
    const struct row anything = {0};
    unsigned count[3] = {0};

    (void)state;
    fill_up(&anything, &c);
    for (int i = 0; i < 300; i++) {
        char uid[16];
        const struct dc_node_needs needs = {.driver = "csi", .after = "", .spread = uid};

        (void)snprintf(uid, sizeof uid, "u-%d", i);
        const char *node = dc_choose_node(&caches, &needs);
        assert_string_equal(dc_choose_node(&caches, &needs), node);
        count[node[0] - 'a']++;
    }
    for (size_t i = 0; i < DC_LEN(count); i++)
        assert_in_range(count[i], 60, 140);
    dc_kube_cache_free(c.nodes);
    dc_kube_cache_free(c.csinodes);
    dc_kube_cache_free(c.pods);
    dc_kube_cache_free(c.attachments);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows),
                                       cmocka_unit_test(test_spread)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
