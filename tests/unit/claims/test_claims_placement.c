// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_placement.c - which nodes volumes and fills get when no scheduler
 * chooses.
 */
#include <stdlib.h>

#include "lib/test.h"
#include "observe_fixture.h"

#define AFFINITY                                                                         \
    "'nodeAffinity':{'required':{'nodeSelectorTerms':[{'matchExpressions':[{'key':'%s'," \
    "'operator':'In','values':['%s']}]}]}}"
#define TAINT(key, effect) "'taints':[{'key':'" key "','effect':'" effect "'}]"
#define CONTROL_PLANE      TAINT("node-role.kubernetes.io/control-plane", "NoSchedule")
#define ZONE               "topology.kubernetes.io/zone"

#define put(w, ...) view_put_text((w)->view, __VA_ARGS__)

static void put_agent(struct observe_world *w, const char *node, bool ready)
{
    put(w, DC_KUBE_POD,
        "{'metadata':{'namespace':'sys','name':'%s','labels':{'app.kubernetes.io/"
        "name':'decant-node'},'uid':'%s'},'spec':{'nodeName':'%s',"
        "'containers':[{'ports':[{'name':'fills','containerPort':7000}]}]},'status':{"
        "'podIP':'10.0.0.1','conditions':[{'type':'Ready','status':'%s'}]}}",
        node, node, node, ready ? "True" : "False");
}

/* Its zone is the first letter of its name. */
static void put_node(struct observe_world *w, const char *name, const char *spec)
{
    put(w, DC_KUBE_NODE,
        "{'metadata':{'name':'%s','uid':'%s','labels':{'host':'%s','" ZONE
        "':'%.1s'}},'spec':{%s}}",
        name, name, name, name, spec);
    put(w, DC_KUBE_CSINODE,
        "{'metadata':{'name':'%s','uid':'%s'},'spec':{'drivers':[{'name':'csi.example'}]}}",
        name, name);
    put_agent(w, name, true);
}

/* Zone a with three nodes, and zone b with one. */
static int setup(void **state)
{
    static const char *const names[] = {"a1", "a2", "a3", "b1"};

    observe_setup(state);
    struct observe_world *w = *state;
    observe_put(w, DC_KUBE_STORAGECLASS, observed_class);
    observe_put(w, DC_KUBE_CSIDRIVER, observed_driver);
    for (size_t i = 0; i < DC_LEN(names); i++)
        put_node(w, names[i], "");
    return 0;
}

/* A PVC's UID is its name. */
static void put_claim(struct observe_world *w, const char *name, const char *kind,
                      const char *metadata, const char *spec)
{
    put(w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'ns','name':'%s','uid':'%s','annotations':{"
        "'" DC_ANNOTATION_IMMEDIATE
        "':'true'}%s},'spec':{'storageClassName':'fast','dataSourceRef':{'apiGroup':"
        "'populator.cdi.kubevirt.io','kind':'%s','name':'it'}%s},'status':{'phase':'Bound'}}",
        name, name, metadata, kind, spec);
}

static void put_bound(struct observe_world *w, const char *name, const char *key,
                      const char *value)
{
    char spec[64];

    (void)snprintf(spec, sizeof spec, ",'volumeName':'%s'", name);
    put_claim(w, name, "Import", "", spec);
    put(w, DC_KUBE_PV,
        "{'metadata':{'name':'%s','uid':'%s'},'spec':{'csi':{'driver':'csi.example'},"
        "'claimRef':{'uid':'%s'}," AFFINITY "}}",
        name, name, name, key, value);
}

/* Its nodes are borrowed from the view. */
static struct dc_obs_agents observe(struct observe_world *w, const char *name)
{
    struct dc_observation s = {0};

    observe_select(w, name);
    observe_entry(w, &s);
    return s.observed.agents;
}

static const char *place(struct observe_world *w, const char *name)
{
    put_claim(w, name, "Import", "", "");
    return observe(w, name).new_node;
}

TEST_WITH(tainted_and_cordoned_nodes_are_avoided, setup, observe_teardown)
{
    static const struct {
        const char *spec, *node;
    } rows[] = {
        {CONTROL_PLANE, "a2"},
        {TAINT("gpu", "NoExecute"), "a2"},
        {TAINT("node.kubernetes.io/disk-pressure", "NoSchedule"), "a2"},
        {TAINT("node.kubernetes.io/not-ready", "NoSchedule"), "a2"},
        {"'unschedulable':true", "a2"},
        {TAINT("spot", "PreferNoSchedule"), "a1"},
    };
    struct observe_world *w = *state;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_observer_done(&w->observer);
        put_node(w, "a1", rows[i].spec);
        assert_string_equal(place(w, "disk"), rows[i].node);
        assert_false(observe(w, "disk").new_unusable);
    }
}

/* A cordon is temporary, so it is preferred to a taint. */
TEST_WITH(a_cordoned_node_is_preferred_to_a_tainted_one, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_node(w, "a1", CONTROL_PLANE);
    put_node(w, "a2", CONTROL_PLANE);
    put_node(w, "a3", "'unschedulable':true");
    assert_string_equal(place(w, "data-db-0"), "b1");
    assert_string_equal(place(w, "data-db-1"), "b1");
    put_node(w, "b1", CONTROL_PLANE);
    assert_string_equal(place(w, "data-db-2"), "a3");
    assert_true(observe(w, "data-db-2").new_unusable);
}

/* The cluster shows nothing of one PVC yet when the next is placed. */
TEST_WITH(replicas_created_together_are_spread_over_zones_and_nodes, setup, observe_teardown)
{
    struct observe_world *w = *state;

    assert_string_equal(place(w, "data-db-2"), "a1");
    assert_string_equal(place(w, "other"), "b1");
    assert_string_equal(place(w, "data-db-0"), "b1"); /* The other zone. */
    assert_string_equal(place(w, "data-db-3"), "a2");
    assert_string_equal(place(w, "data-db-1"), "a3");
    assert_string_equal(place(w, "data-db-2"), "a1"); /* The choice is stable. */
}

TEST_WITH(unrelated_pvcs_are_spread_over_zones_and_nodes, setup, observe_teardown)
{
    struct observe_world *w = *state;

    assert_string_equal(place(w, "red"), "a1");
    assert_string_equal(place(w, "green"), "b1");
    assert_string_equal(place(w, "blue"), "a2");
    assert_string_equal(place(w, "black"), "a3");
}

TEST_WITH(the_pvcs_of_one_pod_share_a_node, setup, observe_teardown)
{
    static const char machine[] = ",'labels':{'kubevirt.io/created-by':'m-1'}";
    struct observe_world *w = *state;

    assert_string_equal(place(w, "data-db-0"), "a1");
    assert_string_equal(place(w, "write-log-db-1"), "b1");
    assert_string_equal(place(w, "data-db-1"), "b1");
    assert_string_equal(place(w, "write-log-db-0"), "a1");
    put_claim(w, "vm-disk-0", "Import", machine, "");
    put_claim(w, "vm-disk-1", "Import", machine, "");
    assert_string_equal(observe(w, "vm-disk-0").new_node, "a2");
    assert_string_equal(observe(w, "vm-disk-1").new_node, "a2");
}

static const char *place_noted(struct observe_world *w, const char *name, const char *key,
                               const char *value)
{
    put(w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'ns','name':'%s','uid':'%s','annotations':{"
        "'" DC_ANNOTATION_IMMEDIATE "':'true','%s':'%s'}},'spec':{'storageClassName':'fast'}}",
        name, name, key, value);
    return observe(w, name).new_node;
}

TEST_WITH(annotations_keep_pvcs_together_or_apart, setup, observe_teardown)
{
    struct observe_world *w = *state;

    assert_string_equal(place_noted(w, "w", DC_ANNOTATION_PLACEMENT, "db/0"), "a1");
    assert_string_equal(place_noted(w, "x", DC_ANNOTATION_PLACEMENT, "db/0"), "a1");
    assert_string_equal(place_noted(w, "y", DC_ANNOTATION_PLACEMENT, "db/1"), "b1");
    put_node(w, "a3", CONTROL_PLANE);
    put_bound(w, "old", "host", "a3");
    assert_string_equal(place_noted(w, "z", DC_ANNOTATION_NEAR_CLAIM, "old"), "a3");
    assert_false(observe(w, "z").new_unusable);
    assert_string_equal(place_noted(w, "lone", DC_ANNOTATION_NEAR_CLAIM, "missing"), "a2");
}

/* `name` is that of a restore and of its temporary PVC. */
static const char *place_restored(struct observe_world *w, const char *name,
                                  const char *pod_spec)
{
    put(w, DC_KUBE_WORKLOADRESTORE,
        "{'metadata':{'namespace':'ns','name':'%s','uid':'r-%s'},'status':{'workload':{'spec':{"
        "'template':{'spec':%s}}}}}",
        name, name, pod_spec);
    put(w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'ns','name':'%s','uid':'%s','ownerReferences':[{'kind':"
        "'WorkloadRestore','name':'%s'}],'annotations':{'" DC_ANNOTATION_IMMEDIATE
        "':'true'}},'spec':{'storageClassName':'fast'}}",
        name, name, name);
    return observe(w, name).new_node;
}

#define ON_A3 "'nodeSelector':{'host':'a3'}"

TEST_WITH(a_restored_volume_goes_where_its_workload_may_run, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_node(w, "a3", CONTROL_PLANE);
    assert_string_equal(
        place_restored(w, "w", "{" ON_A3 ",'tolerations':[{'operator':'Exists'}]}"), "a3");
    assert_false(observe(w, "w").new_unusable);
    assert_string_equal(place_restored(w, "x", "{'nodeName':'a2'}"), "a2");
    assert_string_equal(place_restored(w, "y", "{'nodeSelector':{'host':'a2'}}"), "a2");
    /* The pod could run nowhere, so the usual order applies. */
    assert_string_not_equal(place_restored(w, "z", "{" ON_A3 "}"), "a3");
}

/* One PVC is bound, one is being populated, and the scheduler has placed one. */
TEST_WITH(a_new_controller_finds_the_existing_placements, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_bound(w, "data-db-0", "host", "a1");
    put_claim(w, "data-db-1", "Import", "", "");
    put(w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'hidden','name':'prime-data-db-1','uid':'p','"
        "labels':{'" DC_LABEL_CLAIM_UID
        "':'data-db-1'},'annotations':{'" DC_ANNOTATION_SELECTED_NODE "':'b1'}}}");
    put(w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'ns','name':'data-db-2','uid':'u','annotations':{"
        "'" DC_ANNOTATION_SELECTED_NODE "':'a2'}}}");
    dc_placements_load(&w->observer, w->view);
    assert_string_equal(place(w, "data-db-3"), "a3");
    dc_placements_update(&w->observer, w->view, dc_view_by_uid(w->view, DC_KUBE_PVC, "u"),
                         true);
    assert_string_equal(place(w, "data-db-4"), "a2");
}

TEST_WITH(a_zonal_volume_sends_its_sibling_to_another_zone, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_bound(w, "data-db-0", ZONE, "a");
    dc_placements_load(&w->observer, w->view);
    assert_string_equal(place(w, "data-db-1"), "b1");
}

/* Even a sibling's node is tried eventually. */
TEST_WITH(every_node_is_tried_after_rejections, setup, observe_teardown)
{
    static const char *const nodes[] = {"b1", "a2", "a3", "a1", "b1"};
    struct observe_world *w = *state;

    assert_string_equal(place(w, "data-db-0"), "a1");
    for (size_t i = 0; i < DC_LEN(nodes); i++) {
        assert_string_equal(place(w, "data-db-1"), nodes[i]);
        dc_entry_reject_node(w->e, nodes[i], 1);
    }
}

TEST_WITH(a_replica_waits_briefly_for_the_agent_of_the_best_node, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_agent(w, "b1", false);
    assert_string_equal(place(w, "data-db-0"), "a1");
    assert_int_equal(observe(w, "data-db-0").new_wait_ms, 0);
    assert_string_equal(place(w, "data-db-1"), "b1");
    assert_true(observe(w, "data-db-1").new_wait_ms > 0);
    w->e->placing_ms -= 60000; /* The fixture's clock does not advance. */
    assert_string_equal(observe(w, "data-db-1").new_node, "a2");
    assert_int_equal(observe(w, "data-db-1").new_wait_ms, 0);

    put(w, DC_KUBE_POD,
        "{'metadata':{'namespace':'ns','name':'db','uid':'db'},'spec':{'nodeName':'',"
        "'volumes':[{'name':'a','persistentVolumeClaim':{'claimName':'data-db-0'}},"
        "{'name':'b','persistentVolumeClaim':{'claimName':'data-db-1'}}]}}");
    assert_true(observe(w, "data-db-0").new_scheduled);
    assert_true(observe(w, "data-db-0").new_wait_ms > 0);
    assert_int_equal(observe(w, "data-db-1").new_wait_ms, 0);
}

static struct dc_obs_agents place_clone(struct observe_world *w, const char *name,
                                        const char *strategy)
{
    put(w, DC_KUBE_CLONE,
        "{'metadata':{'namespace':'ns','name':'it','uid':'it'},'spec':{'source':{'kind':"
        "'PersistentVolumeClaim','name':'golden'}%s}}",
        strategy);
    put_claim(w, name, "Clone", "", "");
    return observe(w, name);
}

TEST_WITH(a_clone_prefers_the_node_of_its_source, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_bound(w, "golden", "host", "a2");
    assert_string_equal(place_clone(w, "one", "").new_node, "a2");
    assert_string_equal(place_clone(w, "two", "").new_node, "a2");
    assert_false(place_clone(w, "data-db-0", "").new_elsewhere);
    assert_true(place_clone(w, "data-db-1", "").new_elsewhere);
    assert_string_equal(place_clone(w, "data-db-2", ",'strategy':'csi'").new_node, "a2");
    put_node(w, "a2", CONTROL_PLANE);
    assert_true(place_clone(w, "three", "").new_elsewhere);
    put_agent(w, "a2", false); /* No agent could read it for a copy. */
    assert_false(place_clone(w, "four", "").new_elsewhere);
}

/*
 * Adds a temporary PVC whose volume is accessible on every node, and returns the fill's node.
 */
static const char *place_fill(struct observe_world *w, unsigned n, const char *url,
                              const char *notes)
{
    char name[16];

    (void)snprintf(name, sizeof name, "c%u", n);
    put(w, DC_KUBE_PVC,
        "{'metadata':{'namespace':'hidden','name':'prime-%s','uid':'p%s','labels':{"
        "'" DC_LABEL_MANAGED_BY "':'" DC_CONTROLLER "','" DC_LABEL_CLAIM_UID
        "':'%s'},'annotations':{%s'" DC_ANNOTATION_SOURCE
        "':'{\\'spec\\':{\\'http\\':{\\'url\\':\\'%s\\'}}}'}},'spec':{'volumeName':'v'}}",
        name, name, name, notes, url);
    put(w, DC_KUBE_PV,
        "{'metadata':{'name':'v','uid':'v'},'spec':{'csi':{'driver':'csi.example'}}}");
    return observe(w, name).suitable_node;
}

TEST_WITH(fills_are_spread_over_the_nodes, setup, observe_teardown)
{
    static const char *const nodes[] = {"a2", "a3", "b1", "a2"};
    struct observe_world *w = *state;

    put_node(w, "a1", CONTROL_PLANE);
    for (unsigned i = 0; i < DC_LEN(nodes); i++) {
        assert_string_equal(place_fill(w, i, "x", ""), nodes[i]);
        assert_string_equal(place_fill(w, i, "x", ""), nodes[i]);
        (void)place_fill(w, i, "x",
                         "'" DC_ANNOTATION_NODE "':'a2','" DC_ANNOTATION_POPULATED "':'yes',");
    }
    (void)place_fill(w, 8, "x", "'" DC_ANNOTATION_NODE "':'a3',");
    assert_string_equal(place_fill(w, 9, "x", ""), "b1"); /* a3 is busy */
}

TEST_WITH(fills_of_one_source_share_nodes_up_to_a_limit, setup, observe_teardown)
{
    struct observe_world *w = *state;

    put_node(w, "c1", "");
    for (unsigned i = 0; i < 4 * 32; i++)
        assert_string_not_equal(place_fill(w, i, "x", ""), "c1");
    assert_string_equal(place_fill(w, 200, "y", ""), "c1");
    assert_string_equal(place_fill(w, 201, "x", ""), "c1");
}
