// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_observe.c - how the cluster's objects are presented to the plan. */
#include "lib/test.h"
#include "observe_fixture.h"

TEST_WITH(all_objects_of_a_running_import_are_observed, observe_setup, observe_teardown)
{
    struct dc_observation s = {0};
    const struct dc_observed *o = &s.observed;

    observed_fill(*state);
    observe_entry(*state, &s);
    assert_true(o->claim.exists && o->claim.finalizer && o->claim.block && !o->claim.deleting);
    assert_true(o->claim.has_provisioner_annotation);
    assert_int_equal(o->claim.request_bytes, DC_GIB);
    assert_string_equal(o->claim.selected_node, "node-1");
    assert_string_equal(o->claim.class_name, "fast");
    assert_true(o->class.exists && o->class.csi && o->class.direct);
    assert_true(o->class.wait_for_consumer);
    assert_false(o->attachment.needed || o->attachment.exists);
    assert_true(o->source.exists);
    assert_int_equal(o->source.generation, 5);
    assert_true(o->temporary_pvc.exists && o->temporary_pvc.ours && o->temporary_pvc.finalizer);
    assert_int_equal(o->temporary_pvc.phase, DC_TEMPORARY_PVC_BOUND);
    assert_int_equal(o->temporary_pvc.generation, 3);
    assert_int_equal(o->temporary_pvc.attempt, 2);
    assert_int_equal(o->temporary_pvc.source_generation, 4);
    assert_true(o->volume.exists && !o->volume.foreign && o->volume.block);
    assert_false(o->volume.retain || o->volume.attached || o->volume.populated);
    assert_int_equal(o->volume.capacity_bytes, 2 * DC_GIB);
    assert_string_equal(o->volume.claim_uid, OBSERVED_HIDDEN_UID);
    assert_string_equal(o->agents.any_node, "node-1");
    assert_string_equal(o->agents.suitable_node, "node-1");
    assert_true(o->agents.on_selected && o->agents.on_fill_node && !o->agents.fill_node_gone);
    assert_string_equal(o->direct_drivers, "other, csi.example");
    /*
     * The source recorded on the temporary PVC counts, and not the current one. The recorded
     * one references a Secret.
     */
    assert_int_equal(o->secrets.state, DC_SECRETS_UNREAD);
}

TEST_WITH(an_empty_cluster_gives_an_empty_observation, observe_setup, observe_teardown)
{
    struct dc_observation s = {0};

    observe_entry(*state, &s);
    assert_false(s.observed.claim.exists || s.observed.temporary_pvc.exists ||
                 s.observed.volume.exists);
    assert_null(s.observed.claim.class_name);
    assert_string_equal(s.observed.agents.any_node, "");
    assert_int_equal(s.observed.secrets.state, DC_SECRETS_READY);
}

TEST_WITH(a_temporary_pvc_identifies_its_deleted_pvc, observe_setup, observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    observe_put(w, DC_KUBE_PVC, observed_hidden);
    observe_entry(w, &s);
    assert_false(s.observed.claim.exists);
    assert_true(s.observed.temporary_pvc.ours);
    assert_string_equal(w->e->ns, "ns");
    assert_string_equal(w->e->name, "disk");
    assert_true(s.observed.agents.fill_node_gone);
}

TEST_WITH(a_pvc_with_only_the_temporary_name_is_not_ours, observe_setup, observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    observe_put(w, DC_KUBE_PVC,
                "{'metadata':{'namespace':'hidden','name':'prime-u-1','uid':'x',"
                "'resourceVersion':'1'}}");
    observe_entry(w, &s);
    assert_true(s.observed.temporary_pvc.exists);
    assert_false(s.observed.temporary_pvc.ours);
}

static void delete_claim(struct observe_world *w, const char *text)
{
    dc_autojson json_t *claim = observe_parse(text);

    json_object_set_new(json_object_get(claim, "metadata"), "deletionTimestamp",
                        json_string("now"));
    observe_set(w, DC_KUBE_PVC, claim);
}

/* kubelet may still have the volume mounted. */
TEST_WITH(a_deleted_pvc_is_in_use_while_a_scheduled_pod_references_it, observe_setup,
          observe_teardown)
{
    static const struct {
        const char *name;
        const char *ns, *node, *phase;
        bool deleting, claim, hidden;
    } rows[] = {
        {"the PVCs are not being deleted", "hidden", "node-1", "Running", false, false, false},
        {"a running pod uses the temporary PVC", "hidden", "node-1", "Running", true, false,
         true},
        {"a completed pod uses the temporary PVC", "hidden", "node-1", "Succeeded", true, false,
         true},
        {"the pod is not scheduled", "hidden", "", "Pending", true, false, false},
        {"a running pod uses the user's PVC", "ns", "node-1", "Running", true, true, false},
    };
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_observation s = {0};
        char pod[512];

        print_message("%s\n", rows[i].name);
        view_drop(w->view, DC_KUBE_POD, "hidden", "debug");

        (void)snprintf(pod, sizeof pod,
                       "{'metadata':{'name':'debug','namespace':'%s','uid':'d-1',"
                       "'resourceVersion':'%zu'},'spec':{'nodeName':'%s','volumes':["
                       "{'name':'a','persistentVolumeClaim':{'claimName':'prime-u-1'}},{'name':"
                       "'b','persistentVolumeClaim':{'"
                       "claimName':'disk'}}]},'status':{'phase':'%s'}}",
                       rows[i].ns, i + 1, rows[i].node, rows[i].phase);
        observe_put(w, DC_KUBE_POD, pod);
        if (rows[i].deleting) {
            delete_claim(w, observed_claim);
            delete_claim(w, observed_hidden);
        }
        observe_entry(w, &s);
        assert_int_equal(s.observed.claim.used, rows[i].claim);
        assert_int_equal(s.observed.temporary_pvc.used, rows[i].hidden);
    }
}

TEST_WITH(other_attachments_count_once_the_volume_is_populated, observe_setup, observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w, DC_KUBE_VOLUMEATTACHMENT,
                "{'metadata':{'name':'va','uid':'va-1','resourceVersion':'1'},'spec':"
                "{'source':{'persistentVolumeName':'v'}}}");
    observe_entry(w, &s);
    assert_false(s.observed.volume.attached); /* Irrelevant until the volume is populated. */
    dc_autojson json_t *filled = observe_parse(observed_hidden);
    json_object_set_new(dc_json_at(filled, "metadata.annotations"),
                        "populator.cdi.kubevirt.io/populated", json_string("none"));
    observe_set(w, DC_KUBE_PVC, filled);
    observe_entry(w, &s);
    assert_true(s.observed.volume.attached);
    assert_false(s.observed.attachment.exists); /* It is not Decant's attachment. */
}

TEST_WITH(our_attachment_is_found_by_its_labels, observe_setup, observe_teardown)
{
    static const char ours[] =
        "{'metadata':{'name':'decant-1','uid':'va-2','resourceVersion':'7','labels':{"
        "'populator.cdi.kubevirt.io/managed-by':'decant-controller',"
        "'populator.cdi.kubevirt.io/claim-uid':'u-1'}},'spec':{'nodeName':'node-1','source':{"
        "'persistentVolumeName':'v'}},'status':{'attached':false,'attachError':{'message':'no'}"
        "}}";
    struct dc_observation s = {0};
    const struct dc_obs_attachment *t = &s.observed.attachment;
    dc_autojson json_t *own = observe_parse(ours);
    struct observe_world *w = *state;

    observed_fill(w);
    observe_set(w, DC_KUBE_VOLUMEATTACHMENT, own);
    observe_entry(w, &s);
    assert_true(t->exists && !t->attached && !t->deleting);
    assert_string_equal(t->node, "node-1");
    assert_string_equal(t->error, "no");

    json_object_set_new(own, "status", json_pack("{s:b}", "attached", 1));
    observe_set(w, DC_KUBE_VOLUMEATTACHMENT, own);
    observe_entry(w, &s);
    assert_true(t->attached);

    observe_drop(w, DC_KUBE_VOLUMEATTACHMENT, own);
    observe_entry(w, &s);
    assert_false(t->exists);
}

TEST_WITH(a_provisioning_error_counts_only_for_its_own_temporary_pvc, observe_setup,
          observe_teardown)
{
    dc_autojson json_t *hidden = observe_parse(observed_hidden);
    struct observe_world *w = *state;
    struct dc_observation s;

    observed_fill(w);
    json_object_del(json_object_get(hidden, "spec"), "volumeName");
    observe_set(w, DC_KUBE_PVC, hidden);
    observe_problem(w, "p-0", "of an earlier one");
    observe_entry(w, &s);
    assert_string_equal(s.observed.temporary_pvc.problem, "");
    observe_problem(w, OBSERVED_HIDDEN_UID, "no room");
    observe_entry(w, &s);
    assert_string_equal(s.observed.temporary_pvc.problem, "no room");
}

TEST_WITH(a_fill_counts_only_for_its_temporary_pvc_and_generation, observe_setup,
          observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    w->e->fill = (struct dc_fill_findings){.state = DC_FILL_FAILED,
                                           .temporary_pvc_uid = OBSERVED_HIDDEN_UID,
                                           .generation = 3,
                                           .reason = "SourceChanged"};
    observe_entry(w, &s);
    assert_int_equal(s.observed.fill.state, DC_FILL_FAILED);
    assert_true(s.observed.fill.changed && !s.observed.fill.restarted);
    (void)snprintf(w->e->fill.reason, sizeof w->e->fill.reason, "AgentRestarted");
    observe_entry(w, &s);
    assert_true(s.observed.fill.restarted && !s.observed.fill.changed);
    w->e->fill.generation = 2;
    observe_entry(w, &s);
    assert_int_equal(s.observed.fill.state, DC_FILL_UNKNOWN);
}

TEST_WITH(a_new_generation_of_the_source_discards_its_probe, observe_setup, observe_teardown)
{
    struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    observe_entry(w, &s);
    w->e->probe.state = DC_PROBE_FAILED;
    w->e->restarts = 3;
    observe_entry(w, &s);
    assert_int_equal(s.observed.probe.state, DC_PROBE_FAILED);
    observe_put(w, DC_KUBE_IMPORT,
                "{'kind':'Import','metadata':{'namespace':'ns','name':'image','uid':'s-1',"
                "'generation':6,'resourceVersion':'2'},'spec':{'nbd':{}}}");
    observe_entry(w, &s);
    assert_int_equal(s.observed.probe.state, DC_PROBE_NONE);
    assert_int_equal(s.observed.restarts, 0);
    assert_non_null(strstr(s.observed.source.refusal, "spec.nbd"));
}

TEST(the_node_affinity_of_a_pv_is_evaluated)
{
    static const struct {
        const char *expression;
        bool fits;
    } rows[] = {
        {"{'key':'host','operator':'In','values':['two','one']}", true},
        {"{'key':'host','operator':'In','values':['two']}", false},
        {"{'key':'rack','operator':'In','values':['one']}", false},
        {"{'key':'host','operator':'NotIn','values':['two']}", true},
        {"{'key':'rack','operator':'NotIn','values':['two']}", true},
        {"{'key':'host','operator':'NotIn','values':['one']}", false},
        {"{'key':'host','operator':'Exists'}", true},
        {"{'key':'rack','operator':'Exists'}", false},
        {"{'key':'rack','operator':'DoesNotExist'}", true},
        {"{'key':'cpus','operator':'Gt','values':['3']}", true},
        {"{'key':'cpus','operator':'Lt','values':['3']}", false},
        {"{'key':'host','operator':'Like','values':['one']}", false},
    };
    dc_autojson json_t *node =
        observe_parse("{'metadata':{'name':'n','labels':{'host':'one','cpus':'4'}}}");
    dc_autojson json_t *anywhere = observe_parse("{'spec':{}}");

    assert_true(dc_volume_fits_node(anywhere, node));
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[512];

        (void)snprintf(text, sizeof text,
                       "{'spec':{'nodeAffinity':{'required':{'nodeSelectorTerms':[{},"
                       "{'matchExpressions':[%s]}]}}}}",
                       rows[i].expression);
        dc_autojson json_t *volume = observe_parse(text);
        if (dc_volume_fits_node(volume, node) != rows[i].fits)
            fail_msg("%s", rows[i].expression);
    }
}

TEST(only_a_ready_agent_pod_yields_an_address)
{
    static const char *const breaks[] = {
        "{'metadata':{'deletionTimestamp':'now'}}",
        "{'spec':{'nodeName':null}}",
        "{'status':{'podIP':null}}",
        "{'status':{'conditions':[{'type':'Ready','status':'False'}]}}",
        "{'status':{'conditions':[]}}",
        "{'spec':{'containers':[{'ports':[{'name':'http','containerPort':1}]}]}}",
        "{'spec':{'containers':[{'ports':[{'name':'fills','containerPort':70000}]}]}}",
    };
    dc_autojson json_t *good = observe_parse(observed_pod);
    struct dc_agent_pod pod;

    assert_true(dc_agent_pod_ready(good, &pod));
    assert_string_equal(pod.node, "node-1");
    assert_string_equal(pod.address, "10.0.0.1");
    assert_int_equal(pod.port, 7000);
    for (size_t i = 0; i < DC_LEN(breaks); i++) {
        dc_autojson json_t *bad = observe_parse(observed_pod);
        dc_autojson json_t *change = observe_parse(breaks[i]);

        json_object_update_recursive(bad, change);
        if (dc_agent_pod_ready(bad, &pod))
            fail_msg("%s", breaks[i]);
    }
}

TEST_WITH(a_kept_volume_counts_as_populated_only_from_its_own_source, observe_setup,
          observe_teardown)
{
    static const char *const sources[] = {"ns/image", "ns/another"};
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(sources); i++) {
        struct dc_observation s = {0};
        dc_autojson json_t *volume = observe_parse(observed_volume);

        json_object_set_new(dc_json_at(volume, "metadata.annotations"),
                            DC_ANNOTATION_POPULATED_FROM, json_string(sources[i]));
        observe_set(w, DC_KUBE_PV, volume);
        observe_entry(w, &s);
        assert_int_equal(s.observed.volume.populated, i == 0);
    }
}
