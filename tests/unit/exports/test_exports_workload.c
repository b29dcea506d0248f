// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports_workload.c - an export of several volumes: which are included, in which order,
 * and what another cluster gets.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "exports/manifests/manifests.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "report_fixture.h"
#include "runtime/storage/claim_selector.h"

static json_t *load(const char *text)
{
    json_error_t error;
    json_t *loaded = json_loads(text, JSON_DECODE_ANY, &error);

    if (!loaded)
        fail_msg("%s at %d", error.text, error.position);
    return loaded;
}

static json_t *load_export(void)
{
    return load("{\"metadata\":{\"name\":\"ex1\",\"namespace\":\"ns1\",\"uid\":\"u-1\"},"
                "\"spec\":{\"source\":{\"kind\":\"WorkloadSnapshot\",\"name\":\"monday\"}}}");
}

/* Returns a snapshot of this workload, with the volumes data-0 and data-1. */
static json_t *load_snapshot(const char *workload)
{
    json_t *snapshot =
        load("{\"metadata\":{\"uid\":\"u-2\"},\"status\":{\"volumes\":["
             "{\"claimName\":\"data-0\",\"claim\":{\"metadata\":{\"labels\":{\"app\":\"db\","
             "\"protection.decant.dev/restore-uid\":\"u\"},\"annotations\":{\"a\":\"b\","
             "\"cdi.kubevirt.io/storage.populatedFor\":\"data-0\"}},\"spec\":{"
             "\"accessModes\":[\"ReadWriteMany\"],\"storageClassName\":\"fast\","
             "\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}},"
             "{\"claimName\":\"data-1\",\"claim\":{\"metadata\":{},\"spec\":{\"resources\":{"
             "\"requests\":{\"storage\":\"2Gi\"}}}}}]}}");

    if (workload)
        assert_int_equal(json_object_set_new(json_object_get(snapshot, "status"), "workload",
                                             load(workload)),
                         0);
    return snapshot;
}

/* --- Volumes and turns --- */

struct world {
    struct dc_agent_settings settings;
    struct dc_ex_context context;
    struct dc_view *view;
    json_t *export;
    struct dc_ex_memories memories;
    struct dc_ex_export x;
};

static int setup(void **state)
{
    struct world *w = *state = calloc(1, sizeof *w);

    w->context.settings = &w->settings;
    w->view = view_begin();
    w->view->context = &w->context;
    w->export = load_export();
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;

    dc_ex_export_done(&w->x);
    free(w->memories.all);
    json_decref(w->export);
    view_end(w->view);
    free(w);
    return 0;
}

static void observe(struct world *w)
{
    dc_ex_export_done(&w->x);
    dc_ex_observe(w->view, w->export, &w->memories, &w->x);
}

static void name_volumes(struct world *w, unsigned n)
{
    json_t *status = json_object();

    for (unsigned i = 0; i < n; i++)
        assert_true(dc_json_append(
            status, "servers", json_pack("{so}", "volume", json_sprintf("data-%u", n - i))));
    assert_true(dc_json_put(w->export, "status", status));
}

TEST_WITH(the_volumes_in_the_status_take_precedence_over_the_snapshot, setup, teardown)
{
    struct world *w = *state;
    json_t *snapshot = load_snapshot(NULL);

    observe(w);
    assert_int_equal(w->x.n, 1);
    assert_string_equal(w->x.volumes->name, "");
    assert_string_equal(w->x.volumes->observed.obstacle, "SourceNotFound");

    assert_int_equal(
        json_object_update_new(dc_json_at(snapshot, "metadata"),
                               load("{\"namespace\":\"ns1\",\"name\":\"monday\"}")),
        0);
    assert_true(dc_json_put(dc_json_at(snapshot, "status"), "readyToUse", json_true()));
    view_put(w->view, DC_KUBE_WORKLOADSNAPSHOT, snapshot);
    observe(w);
    assert_int_equal(w->x.n, 2);
    assert_string_equal(w->x.volumes[1].name, "data-1");
    assert_string_equal(w->x.volumes[1].observed.claim, "export-u-1.1");
    w->x.volumes[1].memory->generation = 7;
    observe(w);
    assert_int_equal(w->x.volumes[1].memory->generation, 7);

    /* Once the status lists the volumes, that list counts. */
    name_volumes(w, 1);
    observe(w);
    assert_int_equal(w->x.n, 1);
    assert_string_equal(w->x.volumes->name, "data-1");
}

static void put_copy(struct world *w, unsigned i, const char *clone, const char *notes)
{
    view_put_text(w->view, DC_KUBE_PVC,
                  "{'metadata':{'namespace':'ns1','name':'export-u-1.%u','uid':'c-%u'},'spec':{"
                  "'volumeName':'v%u','dataSourceRef':{"
                  "'apiGroup':'" DC_KUBE_GROUP
                  "','kind':'Clone','name':'%s'}},'status':{'phase':'Bound'}}",
                  i, i, i, clone);
    view_put_text(
        w->view, DC_KUBE_PV,
        "{'metadata':{'name':'v%u','annotations':{%s}},'spec':{'claimRef':{'uid':'c-%u'}}}", i,
        notes, i);
}

/* This holds even if the caches keep only a few parsed PVCs at a time. */
TEST_WITH(each_of_many_volumes_gets_its_own_pvc, setup, teardown)
{
    struct world *w = *state;

    name_volumes(w, 256);
    for (unsigned i = 0; i < 256; i++)
        put_copy(w, i, "any", "");
    observe(w);
    for (unsigned i = 0; i < 256; i++) {
        assert_string_equal(dc_name(w->x.volumes[i].claim), w->x.volumes[i].id);
        assert_int_equal(strtoul(dc_name(w->x.volumes[i].volume) + 1, NULL, 10), i);
    }
}

/* Kubernetes may have chosen an existing PV, or a user may have created the PVC. */
TEST_WITH(a_bound_copy_counts_only_if_decant_populated_it, setup, teardown)
{
    static const char *const rows[][2] = {
        {"export-u-1.0", "'" DC_ANNOTATION_POPULATED_FROM "':'Clone/export-u-1.0'"},
        {"export-u-1.1", "'" DC_ANNOTATION_BOUND_BY_CONTROLLER "':'yes'"},
        {"other", "'" DC_ANNOTATION_POPULATED_FROM "':'Clone/other'"}};
    struct world *w = *state;

    name_volumes(w, DC_LEN(rows));
    for (unsigned i = 0; i < DC_LEN(rows); i++)
        put_copy(w, i, rows[i][0], rows[i][1]);
    observe(w);
    for (unsigned i = 0; i < DC_LEN(rows); i++) {
        assert_true(w->x.volumes[i].observed.bound);
        assert_int_equal(strstr(w->x.volumes[i].unsupported, "not populated") != NULL, i > 0);
    }
}

TEST(the_volumes_of_an_export_are_processed_in_turn)
{
    struct dc_ex_volume all[3] = {{.plan = {.phase = DC_EX_READY, .wake_s = 9}},
                                  {.plan = {.action = DC_EX_START, .wake_s = 5}},
                                  {.plan = {.action = DC_EX_START, .wake_s = 7}}};
    struct dc_view view = {0};
    struct dc_ex_memories memories = {0};
    struct dc_ex_export x = {.view = &view, .memories = &memories, .volumes = all, .n = 1};
    struct dc_outcome out = {0};

    assert_ptr_equal(dc_ex_get_representative_volume(&x), &all[0]);
    x.n = 3;
    assert_ptr_equal(dc_ex_get_representative_volume(&x), &all[1]);
    assert_false(dc_ex_has_unknown_volume(&x));
    assert_ptr_equal(dc_ex_pick_next_volume(&x, &out), &all[1]);
    assert_ptr_equal(dc_ex_pick_next_volume(&x, &out), &all[2]);
    all[2].plan.unknown = true;
    assert_true(dc_ex_has_unknown_volume(&x));
    assert_ptr_equal(dc_ex_pick_next_volume(&x, &out), &all[2]);
    all[1].plan.action = all[2].plan.action = DC_EX_NO_ACTION;
    assert_null(dc_ex_pick_next_volume(&x, &out));
    assert_int_equal(out.wake_ms, 5000);
}

/* --- The status --- */

TEST(the_status_keeps_its_volumes_when_the_snapshot_is_gone)
{
    json_t *export = load_export(), *snapshot = load_snapshot(NULL);
    struct dc_ex_memory m = {0};
    struct dc_ex_volume all[] = {
        {.name = "data-0",
         .memory = &m,
         .agent.address = "10.0.0.7",
         .plan = {.phase = DC_EX_READY, .message = "0"}},
        {.name = "data-1", .memory = &m, .agent.address = "10.0.0.7", .plan.message = "1"}};

    const json_t *made = report_serve(export, snapshot, all, 2, "https://e.example.org");
    assert_string_equal(dc_json_str(made, "phase"), "Pending");
    assert_string_equal(
        dc_json_str(json_array_get(dc_json_at(made, "conditions"), 0), "message"), "1");
    assert_int_equal(json_array_size(dc_json_at(made, "servers")), 2);
    assert_int_equal(json_array_size(dc_json_at(made, "definitions")), 2);
    assert_null(dc_json_at(made, "links"));

    all[1].plan.phase = DC_EX_READY;
    made = report_serve(export, NULL, all, 2, "https://e.example.org");
    assert_int_equal(json_array_size(dc_json_at(made, "definitions")), 2);
    assert_int_equal(json_array_size(dc_json_at(made, "links.external.volumes")), 2);
    assert_string_equal(dc_json_str(made, "sourceUID"), "u-2");
    json_decref(snapshot);
    json_decref(export);
}

/* --- Definitions --- */

TEST(a_snapshot_of_pvcs_yields_a_manifest_for_each)
{
    json_t *snapshot = load_snapshot(NULL), *all = dc_ex_build_workload_manifests(snapshot);
    json_t *wanted =
        load("{\"apiVersion\":\"v1\",\"kind\":\"PersistentVolumeClaim\",\"metadata\":{"
             "\"name\":\"data-0\",\"labels\":{\"app\":\"db\"},\"annotations\":{\"a\":\"b\","
             "\"protection.decant.dev/original\":"
             "\"{\\\"storageClassName\\\":\\\"fast\\\",\\\"storage\\\":\\\"1Gi\\\"}\","
             "\"populator.cdi.kubevirt.io/immediate\":\"true\"}},\"spec\":{\"accessModes\":["
             "\"ReadWriteMany\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}},"
             "\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":"
             "\"Import\",\"name\":\"data-0\"}}}");

    assert_int_equal(json_array_size(all), 2);
    assert_true(dc_has_own_selector(json_array_get(all, 0)));
    dc_remove_own_selector(json_array_get(all, 0));
    assert_true(json_equal(json_array_get(all, 0), wanted));
    json_decref(wanted);
    json_decref(all);
    json_decref(snapshot);
}

TEST(workload_manifests_use_the_restored_pvcs)
{
    static const struct {
        const char *before, *after;
    } rows[] = {
        {"{\"kind\":\"Deployment\",\"spec\":{\"replicas\":2}}",
         "{\"kind\":\"Deployment\",\"spec\":{\"replicas\":2}}"},
        {"{\"kind\":\"StatefulSet\",\"metadata\":{},\"spec\":{\"volumeClaimTemplates\":[{"
         "\"metadata\":{\"name\":\"data\"},\"spec\":{"
         "\"storageClassName\":\"fast\",\"volumeMode\":\"Block\"},\"status\":{}}]}}",
         "{\"kind\":\"StatefulSet\",\"metadata\":{\"annotations\":{"
         "\"protection.decant.dev/original\":\"{\\\"data\\\":\\\"fast\\\"}\"}},"
         "\"spec\":{\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{"
         "\"volumeMode\":\"Block\"}}]}}"},
        /* The PVC of volume "0" in pod "data" is data-0. */
        {"{\"kind\":\"Pod\",\"metadata\":{\"name\":\"data\"},\"spec\":{\"nodeName\":\"n\","
         "\"volumes\":[{\"name\":\"0\",\"ephemeral\":{}},{\"name\":\"7\",\"ephemeral\":{}},"
         "{\"name\":\"c\",\"configMap\":{}}]}}",
         "{\"kind\":\"Pod\",\"metadata\":{\"name\":\"data\"},\"spec\":{"
         "\"volumes\":[{\"name\":\"0\",\"persistentVolumeClaim\":{\"claimName\":\"data-0\"}},"
         "{\"name\":\"7\",\"ephemeral\":{}},{\"name\":\"c\",\"configMap\":{}}]}}"},
        {"{\"kind\":\"VirtualMachine\",\"spec\":{\"instancetype\":{\"name\":\"i\","
         "\"revisionName\":\"r\"},\"dataVolumeTemplates\":[{\"metadata\":{\"name\":\"data-0\"}}"
         "],"
         "\"template\":{\"spec\":{\"volumes\":[{\"name\":\"root\",\"dataVolume\":{\"name\":"
         "\"data-0\"}},{\"name\":\"c\",\"cloudInitNoCloud\":{}}]}}}}",
         "{\"kind\":\"VirtualMachine\",\"spec\":{\"instancetype\":{\"name\":\"i\"},"
         "\"template\":{\"spec\":{\"volumes\":[{\"name\":\"root\",\"persistentVolumeClaim\":{"
         "\"claimName\":\"data-0\"}},{\"name\":\"c\",\"cloudInitNoCloud\":{}}]}}}}"},
        /* A volume that is not in the snapshot is populated from its original source. */
        {"{\"kind\":\"VirtualMachine\",\"spec\":{\"dataVolumeTemplates\":[{\"metadata\":{"
         "\"name\":\"other\"}}],\"template\":{\"spec\":{\"volumes\":[{\"dataVolume\":{\"name\":"
         "\"other\"}}]}}}}",
         "{\"kind\":\"VirtualMachine\",\"spec\":{\"dataVolumeTemplates\":[{\"metadata\":{"
         "\"name\":\"other\"}}],\"template\":{\"spec\":{\"volumes\":[{\"dataVolume\":{\"name\":"
         "\"other\"}}]}}}}"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        json_t *snapshot = load_snapshot(rows[i].before), *after = load(rows[i].after);
        json_t *all = dc_ex_build_workload_manifests(snapshot);

        if (!json_equal(json_array_get(all, 2), after))
            fail_msg("%s", json_dumps(json_array_get(all, 2), 0));
        json_decref(all);
        json_decref(after);
        json_decref(snapshot);
    }
}
