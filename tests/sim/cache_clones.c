// SPDX-License-Identifier: Apache-2.0
/* sim/cache_clones.c - the cache of a Clone, and spares of golden images. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "sim/cache_world.h"

static const json_t *create_cached_clone(const char *ns, const char *name)
{
    return sim_create(
        "{kind: Clone, metadata: {namespace: %s, name: %s}, spec: {source: {kind: "
        "PersistentVolumeClaim, namespace: images, name: golden}, cache: {spares: 1}}}",
        ns, name);
}

static const json_t *grant_to_app(void)
{
    return sim_create(
        "{kind: ReferenceGrant, metadata: {namespace: images, name: app}, spec: {from: "
        "[{group: '', kind: PersistentVolumeClaim, namespace: app}], to: [{group: '', "
        "kind: PersistentVolumeClaim}]}}");
}

static const json_t *prepare_clone(void)
{
    sim_allow_faults(false);
    sim_create_filled_claim("images", "golden", "v1");
    grant_to_app();
    const json_t *clone = create_cached_clone("app", "golden");

    await_filled(create_claim("first", clone, ""), "v1");
    sim_await(count_spares("v1") == 1);
    sim_settle();
    sim_allow_faults(true);
    return clone;
}

/* After a fault, the cache of a PVC may have been discarded, until the next PVC asks for it. */
static bool is_cache_discarded(void)
{
    return !sim_is_calm() && sim_count(DC_KUBE_PVC, HIDDEN) == 0;
}

static void await_spares(const char *content, size_t n)
{
    sim_await(count_spares(content) == n || is_cache_discarded());
}

static long count_spare_hits(void)
{
    static const char series[] = "\ndecant_controller_cache_hits_total{kind=\"spare\"} ";

    return strtol(strstr(sim_metrics(), series) + strlen(series), NULL, 10);
}

void take_spare_of_clone(void)
{
    const json_t *clone = prepare_clone();
    const long hits = count_spare_hits();
    const json_t *one = create_claim("one", clone, ""), *two = create_claim("two", clone, "");
    const json_t *denied = create_claim("disk", create_cached_clone("strangers", "golden"), "");

    await_filled(one, "v1");
    await_filled(two, "v1");
    sim_require_if_calm(count_spare_hits() == hits + 1);
    await_spares("v1", 1);
    sim_await(is_waiting_for(denied, "CloneNotGranted"));

    sim_delete(sim_get(DC_KUBE_REFERENCEGRANT, "images", "app"));
    sim_settle();
    const json_t *late = create_claim("late", clone, "");
    sim_await(is_waiting_for(late, "CloneNotGranted"));
    sim_delete(sim_get(DC_KUBE_PVC, "images", "golden"));
    sim_await(sim_copies("v1") == 3);
    sim_create_filled_claim("images", "golden", "v2");
    grant_to_app();
    await_filled(late, "v2");
    assert_false(is_bound(denied));
}

void withdraw_reference_grant_during_the_copy(void)
{
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    const json_t *clone = prepare_clone();

    sim_patch(clone, "{spec: {cache: {spares: 0}}}");
    sim_settle();
    const json_t *claim = create_claim("disk", clone, "");
    sim_await(is_filling(claim));
    sim_delete(sim_get(DC_KUBE_REFERENCEGRANT, "images", "app"));
    sim_run_for(SIM_MINUTE);
    assert_true(!is_bound(claim) && is_waiting_for(claim, "CloneNotGranted"));
}

void discard_cache_after_its_source_pvc_is_written(void)
{
    const json_t *clone = prepare_clone(), *golden = sim_get(DC_KUBE_PVC, "images", "golden");
    const json_t *pod = create_user("writer", golden, NULL);

    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) == 0);
    sim_set_content(golden, "v2");
    await_filled(create_claim("during", clone, ""), "v2");
    sim_set_content(golden, "v3");
    sim_delete(pod);
    sim_settle();
    await_filled(create_claim("after", clone, ""), "v3");
    await_spares("v3", 1);
}

/* --- Writes that the controller does not see as they happen --- */

static void run_short_writer(const char *content)
{
    const json_t *golden = sim_get(DC_KUBE_PVC, "images", "golden");
    const json_t *pod = create_user("writer", golden, NULL);

    sim_await(dc_json_text_is(sim_latest(pod), "status.phase", "Running"));
    sim_set_content(golden, content);
    sim_delete(pod);
    sim_await(!sim_get(DC_KUBE_POD, "images", "writer"));
}

/* Neither a spare nor the cached volume may be used, and the cache fills again. */
static void await_new_content(const json_t *clone, const json_t *claim)
{
    await_filled(claim, "v2");
    await_filled(create_claim("next", clone, ""), "v2");
    sim_await(sim_copies("v1") == 1);
    await_spares("v2", 1);
}

void discard_cache_of_a_pvc_after_a_restart(void)
{
    const json_t *clone = prepare_clone();

    sim_stop_controller();
    run_short_writer("v2");
    const json_t *claim = create_claim("disk", clone, "");
    sim_start_controller(NULL);
    await_new_content(clone, claim);
}

void discard_cache_of_a_pvc_after_a_relist(void)
{
    const json_t *clone = prepare_clone();

    sim_cut_off(5 * SIM_MINUTE);
    run_short_writer("v2");
    await_new_content(clone, create_claim("disk", clone, ""));
}

/* The pod's creation and deletion arrive together, and later than the new PVC. */
void discard_cache_of_a_pvc_after_late_events(void)
{
    const json_t *clone = prepare_clone();

    sim_hold_watches(DC_KUBE_POD, true);
    run_short_writer("v2");
    const json_t *claim = create_claim("disk", clone, "");

    sim_run_for(10 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_POD, false);
    await_new_content(clone, claim);
}

void keep_cache_of_a_snapshot_after_a_restart(void)
{
    sim_create_filled_claim("app", "golden", "v1");
    sim_create(
        "{kind: VolumeSnapshot, metadata: {namespace: app, name: golden}, spec: "
        "{volumeSnapshotClassName: snapshots, source: {persistentVolumeClaimName: golden}}}");
    const json_t *clone =
        sim_create("{kind: Clone, metadata: {namespace: app, name: golden}, spec: {source: "
                   "{kind: VolumeSnapshot, name: golden}, cache: {spares: 1}}}");

    sim_allow_faults(false);
    await_filled(create_claim("first", clone, ""), "v1");
    sim_await(count_spares("v1") == 1);
    sim_settle();
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_settle();
    assert_int_equal(count_spares("v1"), 1);
    await_filled(create_claim("second", clone, ""), "v1");
    sim_settle();
    assert_metric("decant_controller_cache_hits_total{kind=\"spare\"} 1");
}

/* --- Golden images --- */

/* The driver restores only at the image's size, so the volume is expanded afterwards. */
void keep_expansion_of_spare(void)
{
    sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER ", metadata: {name: exact}, "
               "allowVolumeExpansion: true, parameters: {restoreSize: exact}}");
    sim_create_filled_claim("images", "golden", "v1");
    grant_to_app();
    const json_t *clone = create_cached_clone("app", "golden");

    for (int i = 0; i < 2; i++) {
        const json_t *claim =
            create_claim(sim_text("disk%d", i), clone, "storageClassName: exact, " SIZE("2Gi"));

        await_filled(claim, "v1");
        assert_int_equal(dc_json_quantity(sim_latest(claim), "status.capacity.storage"),
                         DC_GIB);
        await_spares("v1", 1);
    }
    assert_metric("decant_controller_cache_hits_total{kind=\"spare\"} 1");
}

#define STORAGE "storage: {accessModes: [ReadWriteOnce], " BLOCK ", " SIZE("1Gi") "}"

static const json_t *create_disk(const char *name, const char *source, const char *content)
{
    const json_t *dv = sim_create(
        "{kind: DataVolume, metadata: {namespace: app, name: %s}, spec: {%s, " STORAGE "}}",
        name, source);

    sim_await(dc_json_text_is(sim_latest(dv), "status.phase", "Succeeded"));
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, "app", name)), content);
    return dv;
}

static const char *get_image(void)
{
    return dc_json_text_or_empty(sim_get(DC_KUBE_DATASOURCE, "app", "os"),
                                 "spec.source.pvc.name");
}

void keep_spares_of_a_golden_image(void)
{
    static const char reference[] = "sourceRef: {kind: DataSource, name: os}";

    sim_allow_faults(false);
    sim_source(URL)->content = "v1";
    const json_t *cron = sim_create(
        "{kind: DataImportCron, metadata: {namespace: app, name: os, annotations: "
        "{" DC_ANNOTATION_SPARES ": '1'}}, spec: {schedule: '@hourly', managedDataSource: "
        "os, importsToKeep: 1, template: "
        "{spec: {source: {http: {url: '" URL "'}}, " STORAGE "}}}}");
    create_disk("first", reference, "v1");
    sim_await(count_spares("v1") == 1);
    sim_settle();
    sim_allow_faults(true);

    /* Write the source as KubeVirt does. */
    const char *old = get_image();
    const long hits = count_spare_hits();
    create_disk("second", sim_text("source: {pvc: {namespace: app, name: %s}}", old), "v1");
    await_spares("v1", 1);
    sim_require_if_calm(count_spare_hits() == hits + 1);

    sim_allow_faults(false);
    sim_source(URL)->content = "v2";
    sim_within(2 * SIM_HOUR, strcmp(get_image(), old) != 0);
    sim_settle();
    create_disk("third", reference, "v2");
    sim_await(count_spares("v2") == 1 && sim_copies("v1") == 2);
    sim_patch(cron, "{metadata: {annotations: {" DC_ANNOTATION_SPARES ": null}}}");
    sim_await(sim_copies("v2") == 2 && sim_count(DC_KUBE_CLONE, NULL) == 0);
}

void keep_spares_of_a_datasource_snapshot(void)
{
    sim_create_filled_claim("app", "golden", "v1");
    sim_create(
        "{kind: VolumeSnapshot, metadata: {namespace: app, name: golden}, spec: "
        "{volumeSnapshotClassName: snapshots, source: {persistentVolumeClaimName: golden}}}");
    const json_t *datasource =
        sim_create("{kind: DataSource, metadata: {namespace: app, name: os, annotations: "
                   "{" DC_ANNOTATION_SPARES
                   ": many}}, spec: {source: {snapshot: {namespace: app, name: golden}}}}");

    await_event(create_disk("first", "sourceRef: {kind: DataSource, name: os}", "v1"),
                "SettingsIgnored");
    sim_patch(datasource, "{metadata: {annotations: {" DC_ANNOTATION_SPARES ": '2'}}}");
    sim_settle(); /* A DataVolume copies the annotation only once the controller has seen it. */
    create_disk("second", "sourceRef: {kind: DataSource, name: os}", "v1");
    sim_await(count_spares("v1") == 2);
    /* Another PVC with the same name is a different image. */
    create_disk("other", "source: {pvc: {namespace: app, name: golden}}", "v1");
    sim_await(sim_count(DC_KUBE_CLONE, NULL) == 1);
}
