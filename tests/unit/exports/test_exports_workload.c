// SPDX-License-Identifier: Apache-2.0
/* test_exports_workload.c - an export of several volumes: which there are, whose turn it is, and what another cluster gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "exports/definitions.h"
#include "exports/status.h"
#include "unit/claims/observe_fixture.h"

#define NOW "2026-01-31T12:00:00Z"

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

/* Volumes data-0 and data-1, and this workload. */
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

static void volumes(void **state)
{
    json_t *export = load_export(), *snapshot = load_snapshot(NULL);
    struct dc_ex_volumes v = {0};

    (void)state;
    assert_true(dc_ex_volumes_update(&v, export, NULL));
    assert_int_equal(v.n, 1);
    assert_string_equal(v.all[0].claim, "");
    assert_true(dc_ex_volumes_update(&v, export, snapshot));
    assert_int_equal(v.n, 2);
    assert_string_equal(v.all[1].name, "data-1");
    assert_string_equal(v.all[1].claim, "export-u-1.1");
    v.all[1].memory.generation = 7;
    assert_true(dc_ex_volumes_update(&v, export, snapshot));
    assert_int_equal(v.all[1].memory.generation, 7);

    /* A controller that starts anew has them from the status. */
    json_object_set_new(export, "status", load("{\"servers\":[{\"volume\":\"data-1\"}]}"));
    assert_true(dc_ex_volumes_update(&v, export, NULL));
    assert_int_equal(v.n, 1);
    assert_string_equal(v.all[0].name, "data-1");
    free(v.all);
    json_decref(snapshot);
    json_decref(export);
}

/* Each has its own claim, however few of them the caches keep at a time. */
static void many(void **state)
{
    struct observe_world *w = *state;
    const struct dc_ex_context context = {.caches = w->caches,
                                          .config.volumes_ns = "hidden",
                                          .worker_claims = w->claims,
                                          .worker_volumes = w->volumes,
                                          .url = "https://e",
                                          .ns = "s"};
    const struct dc_ex_secret secret = {0};
    struct dc_ex_volume volumes[8] = {0};
    json_t *export = load_export();
    char text[256];

    for (unsigned i = 0; i < DC_LEN(volumes); i++) {
        (void)snprintf(volumes[i].claim, sizeof volumes[i].claim, "c%u", i);
        (void)snprintf(text, sizeof text,
                       "{'metadata':{'namespace':'ns1','name':'c%u','uid':'c-%u',"
                       "'resourceVersion':'1'},'spec':{'volumeName':'v%u'}}",
                       i, i, i);
        observe_put(w->claims, text);
        (void)snprintf(
            text, sizeof text,
            "{'metadata':{'name':'v%u','uid':'v-%u','resourceVersion':'1'},'spec':{}}", i, i);
        observe_put(w->volumes, text);
    }
    const struct dc_ex_subject subject = {export, NULL, &secret, volumes};
    struct dc_ex_state *all = dc_ex_states_make(&context, &subject, DC_LEN(volumes), 1);
    for (unsigned i = 0; i < DC_LEN(volumes); i++) {
        assert_string_equal(dc_json_str(all[i].seen.claim, "metadata.name"), volumes[i].claim);
        assert_string_equal(dc_json_str(all[i].seen.volume, "metadata.name") + 1,
                            volumes[i].claim + 1);
    }
    dc_ex_states_free(all, DC_LEN(volumes));
    json_decref(export);
}

/* Bound is not enough: Kubernetes may have chosen the volume, or somebody else made the claim. */
static void copies(void **state)
{
    static const char *const rows[][2] = {
        {"c0", "'" DC_NOTE_POPULATED_FROM "':'Clone/c0'"},
        {"c1", "'" DC_NOTE_BOUND_BY_CONTROLLER "':'yes'"},
        {"other", "'" DC_NOTE_POPULATED_FROM "':'Clone/other'"}};
    struct observe_world *w = *state;
    const struct dc_agent_settings none = {0};
    const struct dc_ex_context context = {.caches = w->caches,
                                          .config = {.volumes_ns = "hidden", .agents = &none},
                                          .worker_claims = w->claims,
                                          .worker_volumes = w->volumes};
    const struct dc_ex_secret secret = {0};
    dc_autojson json_t *export = load_export();
    struct dc_ex_observation seen;
    char text[512];

    for (unsigned i = 0; i < DC_LEN(rows); i++) {
        struct dc_ex_volume volume = {0};
        const struct dc_ex_subject subject = {export, NULL, &secret, &volume};

        (void)snprintf(volume.claim, sizeof volume.claim, "c%u", i);
        (void)snprintf(text, sizeof text,
                       "{'metadata':{'namespace':'ns1','name':'c%u','uid':'c-%u',"
                       "'resourceVersion':'1'},'spec':{'volumeName':'v%u','dataSourceRef':{"
                       "'apiGroup':'" DC_KUBE_GROUP "','kind':'Clone','name':'%s'}},"
                       "'status':{'phase':'Bound'}}",
                       i, i, i, rows[i][0]);
        observe_put(w->claims, text);
        (void)snprintf(text, sizeof text,
                       "{'metadata':{'name':'v%u','uid':'v-%u','resourceVersion':'1',"
                       "'annotations':{%s}},'spec':{'claimRef':{'uid':'c-%u'}}}",
                       i, i, rows[i][1], i);
        observe_put(w->volumes, text);
        dc_ex_observe(&context, &subject, 0, 1, &seen);
        assert_true(seen.observed.bound);
        assert_int_equal(strstr(seen.unsupported, "not filled") != NULL, i > 0);
    }
}

static void turns(void **state)
{
    struct dc_ex_state all[3] = {{.plan = {.phase = DC_EX_READY, .wake_s = 9}},
                                 {.plan = {.action = DC_EX_SERVE, .wake_s = 5}},
                                 {.plan = {.action = DC_EX_SERVE, .wake_s = 7}}};

    (void)state;
    assert_ptr_equal(dc_ex_speaker(all, 3), &all[1]);
    assert_ptr_equal(dc_ex_speaker(all, 1), &all[0]);
    assert_int_equal(dc_ex_wake(all, 3), 5);
    assert_false(dc_ex_is_unknown(all, 3));
    assert_int_equal(dc_ex_next_turn(all, 3, 0), 1);
    assert_int_equal(dc_ex_next_turn(all, 3, 2), 2);
    assert_int_equal(dc_ex_next_turn(all, 3, 3), 3);
    all[2].plan.unknown = true;
    assert_true(dc_ex_is_unknown(all, 3));
    assert_int_equal(dc_ex_next_turn(all, 3, 0), 2);
}

/* --- The status --- */

/* The volumes and definitions stay, whatever becomes of the snapshot. */
static void status(void **state)
{
    json_t *export = load_export(), *snapshot = load_snapshot(NULL);
    const struct dc_ex_memory m = {0};
    struct dc_ex_state all[2];
    const struct dc_ex_links links = {.url = "https://e.example.org", .ns = "decant-system"};

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        all[i] = (struct dc_ex_state){.memory = &m, .plan = {.reason = "Copying", .node = ""}};
        all[i].seen.export = export;
        all[i].seen.name = i == 0 ? "data-0" : "data-1";
        all[i].seen.observed.secret = "own";
        all[i].seen.agent.address = "10.0.0.7";
        (void)snprintf(all[i].plan.message, sizeof all[i].plan.message, "%u", i);
    }
    all[0].plan.phase = DC_EX_READY;
    json_t *made = dc_ex_status_make(all, 2, snapshot, &links, NOW);
    assert_string_equal(dc_json_str(made, "phase"), "Pending");
    assert_string_equal(
        dc_json_str(json_array_get(dc_json_at(made, "conditions"), 0), "message"), "1");
    assert_int_equal(json_array_size(dc_json_at(made, "servers")), 2);
    assert_int_equal(json_array_size(dc_json_at(made, "definitions")), 2);
    assert_null(dc_json_at(made, "links"));

    json_object_set_new(export, "status", made);
    all[1].plan.phase = DC_EX_READY;
    made = dc_ex_status_make(all, 2, NULL, &links, NOW);
    assert_int_equal(json_array_size(dc_json_at(made, "definitions")), 2);
    assert_int_equal(json_array_size(dc_json_at(made, "links.external.volumes")), 2);
    assert_string_equal(dc_json_str(made, "sourceUID"), "u-2");
    json_decref(made);
    json_decref(snapshot);
    json_decref(export);
}

/* --- Definitions --- */

static void claims(void **state)
{
    json_t *snapshot = load_snapshot(NULL), *all = dc_ex_workload_define(snapshot);
    json_t *wanted =
        load("{\"apiVersion\":\"v1\",\"kind\":\"PersistentVolumeClaim\",\"metadata\":{"
             "\"name\":\"data-0\",\"labels\":{\"app\":\"db\"},\"annotations\":{\"a\":\"b\","
             "\"populator.cdi.kubevirt.io/immediate\":\"true\"}},\"spec\":{\"accessModes\":["
             "\"ReadWriteMany\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}},"
             "\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":"
             "\"Import\",\"name\":\"data-0\"}}}");

    (void)state;
    assert_int_equal(json_array_size(all), 2);
    assert_true(json_equal(json_array_get(all, 0), wanted));
    json_decref(wanted);
    json_decref(all);
    json_decref(snapshot);
}

static void workloads(void **state)
{
    static const struct {
        const char *before, *after;
    } rows[] = {
        {"{\"kind\":\"Deployment\",\"spec\":{\"replicas\":2}}",
         "{\"kind\":\"Deployment\",\"spec\":{\"replicas\":2}}"},
        {"{\"kind\":\"StatefulSet\",\"spec\":{\"volumeClaimTemplates\":[{\"spec\":{"
         "\"storageClassName\":\"fast\",\"volumeMode\":\"Block\"},\"status\":{}}]}}",
         "{\"kind\":\"StatefulSet\",\"spec\":{\"volumeClaimTemplates\":[{\"spec\":{"
         "\"volumeMode\":\"Block\"}}]}}"},
        /* The claim of volume "0" in pod "data" is data-0. */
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
        /* One that was not in the snapshot is filled as before. */
        {"{\"kind\":\"VirtualMachine\",\"spec\":{\"dataVolumeTemplates\":[{\"metadata\":{"
         "\"name\":\"other\"}}],\"template\":{\"spec\":{\"volumes\":[{\"dataVolume\":{\"name\":"
         "\"other\"}}]}}}}",
         "{\"kind\":\"VirtualMachine\",\"spec\":{\"dataVolumeTemplates\":[{\"metadata\":{"
         "\"name\":\"other\"}}],\"template\":{\"spec\":{\"volumes\":[{\"dataVolume\":{\"name\":"
         "\"other\"}}]}}}}"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        json_t *snapshot = load_snapshot(rows[i].before), *after = load(rows[i].after);
        json_t *all = dc_ex_workload_define(snapshot);

        if (!json_equal(json_array_get(all, 2), after))
            fail_msg("%s", json_dumps(json_array_get(all, 2), 0));
        json_decref(all);
        json_decref(after);
        json_decref(snapshot);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(many, observe_setup, observe_teardown),
        cmocka_unit_test_setup_teardown(copies, observe_setup, observe_teardown),
        cmocka_unit_test(volumes),
        cmocka_unit_test(turns),
        cmocka_unit_test(status),
        cmocka_unit_test(claims),
        cmocka_unit_test(workloads),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
