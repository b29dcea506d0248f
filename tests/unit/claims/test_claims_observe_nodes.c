// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_observe_nodes.c - how nodes and their agents are presented to the
 * plan.
 */
#include "lib/test.h"
#include "observe_fixture.h"

TEST_WITH(a_cordoned_node_is_chosen_only_as_a_last_resort, observe_setup, observe_teardown)
{
    static const char other[] =
        "{'metadata':{'name':'node-0','uid':'n-0','resourceVersion':'1',"
        "'labels':{'host':'one'}},'spec':{'unschedulable':true}}";
    static const char csinode[] =
        "{'metadata':{'name':'node-0','uid':'cn-0','resourceVersion':'1'},'spec':{'drivers':["
        "{'name':'csi.example'}]}}";
    static const char pod[] =
        "{'metadata':{'namespace':'sys','name':'agent-0','labels':{'app.kubernetes.io/"
        "name':'decant-node'},'uid':'a-0','resourceVersion':'1'},'"
        "spec':"
        "{'nodeName':'node-0','containers':[{'ports':[{'name':'fills','containerPort':7000}]}]}"
        ","
        "'status':{'podIP':'10.0.0.2','conditions':[{'type':'Ready','status':'True'}]}}";
    static const char down[] =
        "{'metadata':{'name':'node-1','uid':'n-1','resourceVersion':'2','labels':{'host':'one'}"
        "},"
        "'spec':{'taints':[{'key':'node.kubernetes.io/unreachable','effect':'NoExecute'}]}}";
    static const char out[] =
        "{'metadata':{'name':'node-1','uid':'n-1','resourceVersion':'3','labels':{'host':'one'}"
        "},"
        "'spec':{'taints':[{'key':'node.kubernetes.io/out-of-service','effect':'NoExecute'}]}}";
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w, DC_KUBE_NODE, other);
    observe_put(w, DC_KUBE_CSINODE, csinode);
    observe_put(w, DC_KUBE_POD, pod);
    observe_entry(w, &s);
    assert_string_equal(s.observed.agents.suitable_node, "node-1"); /* node-0 is cordoned */
    assert_false(s.observed.agents.fill_node_gone || s.observed.agents.selected_node_gone);
    assert_false(s.observed.agents.fill_node_down);
    observe_put(w, DC_KUBE_NODE, down);
    observe_entry(w, &s);
    assert_true(s.observed.agents.fill_node_down && !s.observed.agents.fill_node_gone);
    observe_put(w, DC_KUBE_NODE, out);
    observe_entry(w, &s);
    /* It is the only one left. */
    assert_string_equal(s.observed.agents.suitable_node, "node-0");
    assert_string_equal(s.observed.agents.any_node, "node-0");
    assert_true(s.observed.agents.fill_node_gone && s.observed.agents.selected_node_gone);
}

/* The choice is needed only until the temporary PVC exists. */
TEST_WITH(a_node_is_chosen_for_a_pvc_that_does_not_wait_for_a_consumer, observe_setup,
          observe_teardown)
{
    static const struct {
        const char *name;
        const char *note, *value;
        bool hidden, chosen;
    } rows[] = {
        {"Decant's annotation", DC_ANNOTATION_IMMEDIATE, "true", false, true},
        {"CDI's annotation", DC_ANNOTATION_CDI_IMMEDIATE, "", false, true},
        {"the annotation is false", DC_ANNOTATION_IMMEDIATE, "false", false, false},
        {"another annotation", DC_ANNOTATION_RETRY, "true", false, false},
        {"the temporary PVC exists", DC_ANNOTATION_IMMEDIATE, "true", true, false},
    };
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_observation s = {0};
        dc_autojson json_t *claim = observe_parse(observed_claim);

        print_message("%s\n", rows[i].name);
        json_object_set_new(json_object_get(claim, "metadata"), "annotations",
                            json_pack("{s:s}", rows[i].note, rows[i].value));
        observe_set(w, DC_KUBE_PVC, claim);
        view_drop(w->view, DC_KUBE_PVC, "hidden", "prime-u-1");
        if (rows[i].hidden)
            observe_put(w, DC_KUBE_PVC, observed_hidden);
        observe_entry(w, &s);
        assert_string_equal(s.observed.agents.new_node, rows[i].chosen ? "node-1" : "");
    }
}

/* A volume has to be detached first. */
TEST_WITH(a_node_at_its_volume_limit_is_not_reported_as_lacking_an_agent, observe_setup,
          observe_teardown)
{
    static const char attaches[] =
        "{'metadata':{'name':'csi.example','uid':'d-1','resourceVersion':'2'},'spec':{}}";
    static const char limited[] =
        "{'metadata':{'name':'node-1','uid':'cn-1','resourceVersion':'2'},'spec':{'drivers':["
        "{'name':'csi.example','allocatable':{'count':1}}]}}";
    static const char taken[] =
        "{'metadata':{'name':'va','uid':'va-1','resourceVersion':'1'},'spec':{'attacher':"
        "'csi.example','nodeName':'node-1','source':{'persistentVolumeName':'other'}}}";
    struct dc_observation s = {0};
    dc_autojson json_t *hidden = observe_parse(observed_hidden);
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w, DC_KUBE_CSIDRIVER, attaches);
    observe_put(w, DC_KUBE_CSINODE, limited);
    json_object_del(dc_json_at(hidden, "metadata.annotations"), DC_ANNOTATION_NODE);
    observe_set(w, DC_KUBE_PVC, hidden);
    observe_entry(w, &s);
    assert_string_equal(s.observed.agents.suitable_node, "node-1");
    assert_string_equal(s.observed.agents.full_node, "");
    observe_put(w, DC_KUBE_VOLUMEATTACHMENT, taken);
    observe_entry(w, &s);
    assert_string_equal(s.observed.agents.suitable_node, "");
    assert_string_equal(s.observed.agents.full_node, "node-1");
}

TEST_WITH(an_upload_needs_no_attachment_slot_until_it_begins, observe_setup, observe_teardown)
{
    static const char attaches[] =
        "{'metadata':{'name':'csi.example','uid':'d-1','resourceVersion':'2'},'spec':{}}";
    static const char limited[] =
        "{'metadata':{'name':'node-1','uid':'cn-1','resourceVersion':'2'},'spec':{'drivers':["
        "{'name':'csi.example','allocatable':{'count':1}}]}}";
    static const char taken[] =
        "{'metadata':{'name':'va','uid':'va-1','resourceVersion':'1'},'spec':{'attacher':"
        "'csi.example','nodeName':'node-1','source':{'persistentVolumeName':'other'}}}";
    struct dc_observation s = {0};
    dc_autojson json_t *hidden = observe_parse(observed_hidden);
    json_t *notes = dc_json_at(hidden, "metadata.annotations");
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w, DC_KUBE_CSIDRIVER, attaches);
    observe_put(w, DC_KUBE_CSINODE, limited);
    observe_put(w, DC_KUBE_VOLUMEATTACHMENT, taken);
    json_object_set_new(notes, DC_ANNOTATION_SOURCE, json_string("{\"kind\":\"Upload\"}"));
    observe_set(w, DC_KUBE_PVC, hidden);
    observe_entry(w, &s);
    assert_true(s.observed.attachment.needed && s.observed.attachment.awaits_upload);
    assert_string_equal(s.observed.agents.suitable_node, "node-1");
    assert_string_equal(s.observed.agents.full_node, "");
    json_object_set(notes, DC_ANNOTATION_SENDS,
                    json_object_get(notes, DC_ANNOTATION_GENERATION));
    observe_set(w, DC_KUBE_PVC, hidden);
    observe_entry(w, &s);
    assert_true(s.observed.temporary_pvc.upload_in_progress &&
                !s.observed.attachment.awaits_upload);
    assert_string_equal(s.observed.agents.full_node, "node-1");
    json_object_set_new(notes, DC_ANNOTATION_GENERATION, json_string("9"));
    observe_set(w, DC_KUBE_PVC, hidden);
    observe_entry(w, &s);
    assert_true(!s.observed.temporary_pvc.upload_in_progress &&
                s.observed.attachment.awaits_upload);
}

/* The volume may still be provisioned elsewhere. */
TEST_WITH(an_upload_waits_on_a_node_where_its_volume_can_be_provisioned, observe_setup,
          observe_teardown)
{
    static const char immediate[] = "{'metadata':{'name':'fast','uid':'c-1','resourceVersion':'"
                                    "2'},'provisioner':'csi.example',"
                                    "'volumeBindingMode':'Immediate'}";
    static const char moved[] =
        "{'metadata':{'name':'node-1','uid':'n-1','resourceVersion':'2',"
        "'labels':{'host':'another'}},'spec':{}}";
    struct dc_observation s = {0};
    dc_autojson json_t *claim = observe_parse(observed_claim);
    dc_autojson json_t *hidden = observe_parse(observed_hidden);
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w, DC_KUBE_STORAGECLASS, immediate);
    observe_drop(w, DC_KUBE_PVC, hidden);
    observe_entry(w, &s);
    assert_string_equal(s.observed.agents.new_node, "");
    json_object_set_new(dc_json_at(claim, "spec.dataSourceRef"), "kind", json_string("Upload"));
    observe_set(w, DC_KUBE_PVC, claim);
    observe_entry(w, &s);
    assert_string_equal(s.observed.agents.new_node, "node-1");

    json_object_set_new(dc_json_at(hidden, "metadata.annotations"), DC_ANNOTATION_SOURCE,
                        json_string("{\"kind\":\"Upload\"}"));
    observe_set(w, DC_KUBE_PVC, hidden);
    observe_entry(w, &s);
    assert_false(s.observed.agents.unreachable_from_upload_node);
    observe_put(w, DC_KUBE_NODE, moved);
    observe_entry(w, &s);
    assert_true(s.observed.agents.unreachable_from_upload_node);
}
