// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_new_volume.c - temporary PVCs, and the existing PVs that Kubernetes
 * could bind them to.
 */
#include <stdlib.h>

#include "base/text/json.h"
#include "claims/apply/temporary_pvc.h"
#include "lib/test.h"
#include "observe/clone.h"
#include "observe/snapshot.h"
#include "observe_fixture.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"

#define FAST "{'metadata':{'name':'now','uid':'c-2'},'volumeBindingMode':'Immediate'}"

/* `spec` is JSON with members of the spec. */
static void put_volume(struct observe_world *w, const char *name, const char *spec,
                       const char *phase)
{
    char text[512];

    (void)snprintf(text, sizeof text,
                   "{'metadata':{'name':'%s','uid':'u-%s','resourceVersion':'1'},'spec':{%s},"
                   "'status':{'phase':'%s'}}",
                   name, name, spec, phase);
    observe_put(w, DC_KUBE_PV, text);
}

/* Returns the operations of the only patch in *out. */
static const json_t *patch_of(const struct dc_outcome *out)
{
    assert_int_equal(out->n_requests, 1);
    return out->requests[0].body;
}

TEST_WITH(a_pvc_that_could_bind_an_existing_pv_is_detected, observe_setup, observe_teardown)
{
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w, DC_KUBE_STORAGECLASS, FAST);
    put_volume(w, "a", "'storageClassName':'other'", "Available");
    put_volume(w, "b", "'storageClassName':'now','claimRef':{'name':'x'}", "Available");
    put_volume(w, "c", "'storageClassName':'now','claimRef':{'name':'x','uid':'y'}", "Bound");
    assert_false(dc_could_bind_existing_pv(w->view, "now"));
    put_volume(w, "d", "'storageClassName':'fast'", "Available");
    assert_false(dc_could_bind_existing_pv(w->view, "fast")); /* waits for a consumer */
    put_volume(w, "e", "'storageClassName':'now'", "Available");
    assert_true(dc_could_bind_existing_pv(w->view, "now"));
}

/* The temporary PVC also pretends to be bound, but only if an existing PV could match it. */
TEST(the_temporary_pvc_specifies_its_provisioner_from_the_start)
{
    static const struct {
        const char *name;
        const char *provisioner;
        bool at_risk, defers, named, looks_bound;
    } rows[] = {
        {"no provisioner", NULL, false, false, false, false},
        {"a provisioner", "csi.example", false, false, true, false},
        {"an existing PV could match", "csi.example", true, false, true, true},
        {"provisioning is deferred", "csi.example", false, true, false, true},
    };
    dc_autojson json_t *claim =
        observe_parse("{'metadata':{'uid':'u-1'},'spec':{'accessModes':['ReadWriteOnce']}}");
    dc_autojson json_t *source = json_object();

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_temporary_pvc_spec spec = {
            .claim = claim,
            .source = source,
            .volumes_ns = "hidden",
            .node = "",
            .validator = "",
            .provisioner = rows[i].provisioner,
            .may_bind_existing_volume = rows[i].at_risk,
            .route.supply = rows[i].defers ? DC_SUPPLY_DEFERRED : DC_SUPPLY_PROVISIONED};
        dc_autojson json_t *p = NULL;
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_temporary_pvc_make(&spec, &p, &err), 0);
        assert_int_equal(dc_json_annotation(p, DC_ANNOTATION_PROVISIONER) != NULL,
                         rows[i].named);
        assert_int_equal(dc_json_annotation(p, DC_ANNOTATION_BIND_COMPLETED) != NULL,
                         rows[i].looks_bound);
    }
}

TEST_WITH(the_storage_class_decides_whether_a_new_pv_is_retained, observe_setup,
          observe_teardown)
{
    struct observe_world *w = *state;

    observe_put(w, DC_KUBE_STORAGECLASS,
                "{'metadata':{'name':'gone','uid':'c-3'},'reclaimPolicy':'Delete'}");
    observe_put(w, DC_KUBE_STORAGECLASS,
                "{'metadata':{'name':'kept','uid':'c-4'},'reclaimPolicy':'Retain'}");
    assert_false(dc_new_volume_is_retained(w->view, "gone"));
    assert_true(dc_new_volume_is_retained(w->view, "kept"));
}

/* Kubernetes considers such a PVC Lost. */
TEST_WITH(an_annotated_temporary_pvc_waits_for_its_own_new_pv, observe_setup, observe_teardown)
{
    struct dc_observation before = {0}, after = {0}, bound = {0};
    struct observe_world *w = *state;
    dc_autojson json_t *p = observe_parse(observed_hidden), *v = observe_parse(observed_volume);
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
    json_t *notes = dc_json_at(p, "metadata.annotations");

    observed_fill(w);
    json_object_del(json_object_get(p, "spec"), "volumeName");
    json_object_set_new(json_object_get(p, "status"), "phase", json_string("Lost"));
    dc_annotate_for_new_volume(notes, "csi.example");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_PROVISIONER), "csi.example");
    observe_set(w, DC_KUBE_PVC, p);
    json_object_set_new(dc_json_at(v, "spec.claimRef"), "uid", json_string("another"));
    observe_set(w, DC_KUBE_PV, v);
    observe_entry(w, &before);
    assert_true(before.observed.temporary_pvc.awaits_volume_name);
    assert_int_equal(before.observed.temporary_pvc.phase, DC_TEMPORARY_PVC_PENDING);
    assert_false(before.observed.volume.exists);

    json_object_set_new(dc_json_at(v, "spec.claimRef"), "uid",
                        json_string(OBSERVED_HIDDEN_UID));
    observe_set(w, DC_KUBE_PV, v);
    observe_entry(w, &after);
    assert_true(after.observed.volume.exists && !after.observed.volume.foreign);
    dc_new_volume_bind(after.temporary_pvc, after.volume, &out);
    const json_t *ops = patch_of(&out);
    assert_string_equal(dc_json_text_or_empty(json_array_get(ops, 3), "path"),
                        "/spec/volumeName");
    assert_string_equal(dc_json_text_or_empty(json_array_get(ops, 3), "value"), "v");

    /* Kubernetes has not noticed yet that the PVC is not Lost. */
    json_object_set_new(json_object_get(p, "spec"), "volumeName", json_string("v"));
    json_object_del(dc_json_at(p, "metadata.annotations"), DC_ANNOTATION_BIND_COMPLETED);
    observe_set(w, DC_KUBE_PVC, p);
    observe_entry(w, &bound);
    assert_false(bound.observed.temporary_pvc.awaits_volume_name);
    assert_int_equal(bound.observed.temporary_pvc.phase, DC_TEMPORARY_PVC_PENDING);

    /* Kubernetes writes the binding, and then the phase. */
    json_object_set_new(notes, DC_ANNOTATION_BIND_COMPLETED, json_string("yes"));
    observe_set(w, DC_KUBE_PVC, p);
    observe_entry(w, &bound);
    assert_int_equal(bound.observed.temporary_pvc.phase, DC_TEMPORARY_PVC_PENDING);
    observe_drop(w, DC_KUBE_PV, v);
    observe_entry(w, &bound);
    assert_int_equal(bound.observed.temporary_pvc.phase, DC_TEMPORARY_PVC_LOST);
}

TEST_WITH(provisioning_is_deferred_until_an_upload_begins, observe_setup, observe_teardown)
{
    struct dc_observation before = {0}, after = {0};
    struct observe_world *w = *state;
    dc_autojson json_t *p = observe_parse(observed_hidden);
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
    json_t *notes = dc_json_at(p, "metadata.annotations"), *op;
    size_t i;

    observed_fill(w);
    json_object_del(json_object_get(p, "spec"), "volumeName");
    json_object_set_new(json_object_get(p, "status"), "phase", json_string("Lost"));
    dc_annotate_for_new_volume(notes, NULL);
    assert_null(dc_json_annotation(p, DC_ANNOTATION_PROVISIONER));
    observe_set(w, DC_KUBE_PVC, p);
    observe_entry(w, &before);
    assert_true(before.observed.temporary_pvc.awaits_volume_name &&
                before.observed.temporary_pvc.deferred);
    assert_int_equal(before.observed.temporary_pvc.phase, DC_TEMPORARY_PVC_PENDING);

    dc_request_provisioning(before.temporary_pvc, "csi.example", &out);
    const json_t *ops = patch_of(&out);
    json_array_foreach (ops, i, op) {
        const char *path = dc_json_text_or_empty(op, "path");

        if (dc_json_text_is(op, "op", "add") && strstr(path, "storage-provisioner"))
            json_object_set(notes,
                            strstr(path, "beta") ? DC_ANNOTATION_BETA_PROVISIONER
                                                 : DC_ANNOTATION_PROVISIONER,
                            json_object_get(op, "value"));
    }
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_PROVISIONER), "csi.example");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_BETA_PROVISIONER), "csi.example");
    observe_set(w, DC_KUBE_PVC, p);
    observe_entry(w, &after);
    assert_true(after.observed.temporary_pvc.awaits_volume_name &&
                !after.observed.temporary_pvc.deferred);
}

TEST(a_pv_that_was_not_provisioned_for_the_pvc_is_detected)
{
    /* A PV as provisioners create it, with one field changed in each row. */
    static const struct {
        const char *name;
        const char *notes, *made, *uid;
        bool foreign;
    } rows[] = {
        {"provisioned after the PVC was created", "'pv.kubernetes.io/provisioned-by':'x'",
         "2026-01-01T00:00:05Z", "p-1", false},
        {"two seconds older than the PVC", "'pv.kubernetes.io/provisioned-by':'x'",
         "2025-12-31T23:59:58Z", "p-1", false},
        {"two minutes older than the PVC", "'pv.kubernetes.io/provisioned-by':'x'",
         "2025-12-31T23:58:00Z", "p-1", true},
        {"bound by the PV controller",
         "'pv.kubernetes.io/provisioned-by':'x','pv.kubernetes.io/bound-by-controller':'yes'",
         "2026-01-01T00:00:05Z", "p-1", true},
        {"not provisioned", "'a':'b'", "2026-01-01T00:00:05Z", "p-1", true},
        {"not bound to this PVC", "'a':'b'", "2026-01-01T00:00:05Z", "u-1", false},
    };
    dc_autojson json_t *claim =
        observe_parse("{'metadata':{'uid':'p-1','creationTimestamp':'2026-01-01T00:00:00Z'}}");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[512];

        (void)snprintf(text, sizeof text,
                       "{'metadata':{'name':'any-name','creationTimestamp':'%s','annotations':"
                       "{%s}},'spec':{'claimRef':{'uid':'%s'}}}",
                       rows[i].made, rows[i].notes, rows[i].uid);
        dc_autojson json_t *volume = observe_parse(text);

        if (dc_volume_is_foreign(volume, claim) != rows[i].foreign)
            fail_msg("%s", rows[i].name);
    }
    assert_false(dc_volume_is_foreign(NULL, claim) || dc_volume_is_foreign(NULL, NULL));
}

TEST_WITH(a_wrongly_bound_pv_stays_reserved_until_the_temporary_pvc_is_gone, observe_setup,
          observe_teardown)
{
    struct dc_observation s = {0}, held = {0}, unheld = {0}, over = {0};
    struct observe_world *w = *state;
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0}, more = {0};
    dc_autojson json_t *v = observe_parse(observed_volume);

    observed_fill(w);
    json_object_set_new(dc_json_at(v, "metadata.annotations"),
                        DC_ANNOTATION_BOUND_BY_CONTROLLER, json_string("yes"));
    observe_set(w, DC_KUBE_PV, v);
    observe_entry(w, &s);
    assert_true(s.observed.volume.foreign);
    dc_return_foreign_volume(s.volume, s.temporary_pvc, "u-1", &out);
    const json_t *ops = patch_of(&out);
    json_t *ref = json_object_get(json_array_get(ops, 2), "value");
    assert_string_equal(dc_json_text_or_empty(ref, "name"), "returned-u-1");
    assert_null(json_object_get(ref, "uid")); /* Without a UID, the PV is not reclaimed. */

    json_object_set(json_object_get(v, "spec"), "claimRef", ref);
    observe_set(w, DC_KUBE_PV, v);
    const char *uid = NULL;
    assert_false(dc_volume_is_returned(v, "elsewhere", &uid));
    assert_true(dc_volume_is_returned(v, "hidden", &uid));
    assert_string_equal(uid, "u-1");
    observe_entry(w, &held);
    assert_true(held.observed.volume.returned && !held.observed.volume.foreign);
    assert_int_equal(held.observed.returned.unheld_ms, 0);

    dc_autojson json_t *p = observe_parse(observed_hidden);
    observe_drop(w, DC_KUBE_PVC, p);
    observe_entry(w, &unheld);
    assert_string_equal(unheld.observed.returned.volume, "v");
    assert_int_equal(unheld.observed.returned.unheld_ms, 1000);
    dc_volume_clear_reservation(unheld.returned, &more);
    assert_int_equal(json_array_size(patch_of(&more)), 4);

    json_object_del(json_object_get(v, "spec"), "claimRef");
    observe_set(w, DC_KUBE_PV, v);
    observe_entry(w, &over);
    assert_string_equal(over.observed.returned.volume, "");
}

/* The volume that a copy reads has no consumer that could select a node. */
TEST_WITH(the_node_for_a_copy_source_is_chosen_in_advance, observe_setup, observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_observed o = {.origin = {.driver = "csi.example", .node = ""},
                            .copy_source = {.class = "fast"}};

    observed_fill(w);
    observe_put(w, DC_KUBE_STORAGECLASS, FAST);
    assert_string_equal(dc_copy_source_node(w->view, &o, ""), "node-1");
    assert_string_equal(dc_copy_source_node(w->view, &o, "node-2"), "node-2");
    o.copy_source.class = "now";
    assert_string_equal(dc_copy_source_node(w->view, &o, ""), "");
    o.origin.node = "node-3";
    assert_string_equal(dc_copy_source_node(w->view, &o, ""), "node-3");
}
