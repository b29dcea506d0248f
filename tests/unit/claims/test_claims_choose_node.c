// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_choose_node.c - which of three nodes is chosen for a volume. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "observe/observe.h"
#include "observe/placement.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/unreachable_volumes.h"

struct row {
    const char *what;
    const char *class, *volume; /* JSON, or NULL. */
    const char *after;
    const char *without;  /* The nodes without the driver. */
    const char *cordoned; /* The cordoned nodes. */
    const char *full;     /* The nodes at their volume limit. */
    bool attaches;
    bool stranded;
    const char *node; /* The expected node. */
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
    {"cordoned comes after the round", .after = "b", .cordoned = "c", .node = "a"},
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
    return json_pack("{s{ss ss ss s{ss}} s{ss s[{s[{ss si}]}]} s{ss s[{ss ss}]}}", "metadata",
                     "namespace", "decant-system", "name", name, "uid", name, "labels",
                     "app.kubernetes.io/name", "decant-node", "spec", "nodeName", name,
                     "containers", "ports", "name", "fills", "containerPort", 7000, "status",
                     "podIP", "10.0.0.1", "conditions", "type", "Ready", "status", "True");
}

static json_t *attachment(const char *node, const char *driver, int i)
{
    const char name[] = {(char)('0' + i), node[0], driver[0], '\0'};

    return json_pack("{s{ss ss} s{ss ss}}", "metadata", "name", name, "uid", name, "spec",
                     "attacher", driver, "nodeName", node);
}

static void fill_up(const struct row *r, struct dc_view *view)
{
    static const char *const names[] = {"c", "a", "b"};

    for (size_t i = 0; i < DC_LEN(names); i++) {
        const char *n = names[i];

        view_put(view, DC_KUBE_NODE,
                 json_pack("{s{ss ss s{ss ss}} s{sb}}", "metadata", "name", n, "uid", n,
                           "labels", "host", n, "zone", "z", "spec", "unschedulable",
                           has(r->cordoned, n)));
        view_put(view, DC_KUBE_CSINODE, csinode(r, n));
        view_put(view, DC_KUBE_POD, agent(n));
        /* Other drivers' attachments do not count. */
        view_put(view, DC_KUBE_VOLUMEATTACHMENT, attachment(n, "other", 0));
        view_put(view, DC_KUBE_VOLUMEATTACHMENT, attachment(n, "csi", 1));
        if (has(r->full, n))
            view_put(view, DC_KUBE_VOLUMEATTACHMENT, attachment(n, "csi", 2));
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
    struct dc_view *view = view_begin();
    dc_autojson json_t *class = parse(r->class), *volume = parse(r->volume);
    const struct dc_node_requirements needs = {.driver = "csi",
                                               .class = class,
                                               .volume = volume,
                                               .needs_attach_slot = r->attaches,
                                               .after = r->after ? r->after : ""};

    fill_up(r, view);
    const char *node = dc_choose_node(view, &needs);
    if (strcmp(node, r->node) != 0)
        fail_msg("%s: '%s', expected '%s'", r->what, node, r->node);
    assert_int_equal(volume && dc_volume_is_lost_with_node(view, volume), r->stranded);
    view_end(view);
}

TEST(each_requirement_selects_the_expected_node)
{
    for (size_t i = 0; i < DC_LEN(rows); i++)
        choose(&rows[i]);
}

/* Each PVC has its own stable order of nodes. */
TEST(pvcs_are_spread_evenly_and_keep_their_node)
{
    struct dc_view *view = view_begin();
    const struct row anything = {0};
    unsigned count[3] = {0};

    fill_up(&anything, view);
    for (int i = 0; i < 300; i++) {
        char uid[16];
        const struct dc_node_requirements needs = {.driver = "csi", .after = "", .spread = uid};

        (void)snprintf(uid, sizeof uid, "u-%d", i);
        const char *node = dc_choose_node(view, &needs);
        assert_string_equal(dc_choose_node(view, &needs), node);
        count[node[0] - 'a']++;
    }
    for (size_t i = 0; i < DC_LEN(count); i++)
        assert_in_range(count[i], 60, 140);
    view_end(view);
}
