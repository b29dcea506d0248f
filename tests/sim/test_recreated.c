// SPDX-License-Identifier: Apache-2.0
/* sim/test_recreated.c - snapshots, restores and exports that a backup tool recreates (I24). */
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "runtime/frame/restored_objects.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/backup_tool.h"
#include "snapshots/controller.h"

#define NS "shop"

static const json_t *get_claim(void)
{
    return sim_get(DC_KUBE_PVC, NS, "data");
}

static const json_t *await_phase(const json_t *object, const char *phase)
{
    sim_await(dc_json_text_is(sim_latest(object), "status.phase", phase));
    return sim_latest(object);
}

static void await_refusal(const json_t *object)
{
    sim_await(dc_json_find(dc_json_at(sim_latest(object), "status.conditions"), "reason",
                           "RestoredObject"));
    sim_settle();
    assert_int_equal(json_array_size(dc_json_at(sim_latest(object), "metadata.finalizers")), 0);
    assert_true(dc_json_has_condition(sim_latest(object), "Stalled"));
    assert_string_equal(sim_content(get_claim()), "friday");
}

static const json_t *create_snapshot(const char *spec)
{
    sim_allow_faults(false);
    prepare_backups(NS);
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS ", name: restores}, "
               "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, "
               "name: decant-restores}, subjects: [{kind: ServiceAccount, "
               "namespace: decant-system, name: decant-controller}]}");
    sim_create_filled_claim(NS, "data", "monday");
    return sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: db}, "
                      "spec: {source: {kind: PersistentVolumeClaim, name: data}, %s}}",
                      spec);
}

static const json_t *start_restore(void)
{
    await_phase(create_snapshot(""), "Succeeded");
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS ", name: back}, "
                      "spec: {snapshotName: db, target: {kind: PersistentVolumeClaim}}}");
}

/* Lets the operation finish, deletes it, changes the data, and returns the saved object. */
static json_t *finish_and_delete(const json_t *object)
{
    json_t *saved = sim_strip_object(await_phase(object, "Succeeded"));

    sim_settle();
    delete_and_await(object);
    sim_set_content(get_claim(), "friday");
    sim_allow_faults(true);
    return saved;
}

static void a_restore_runs_only_under_a_new_name(void)
{
    json_t *saved = finish_and_delete(start_restore());

    await_refusal(sim_create_json(saved));
    sim_put(saved, "metadata.name", json_string("again"));
    sim_put(saved, "spec.replaceClaimUIDs", json_pack("[s]", sim_uid(get_claim())));
    await_phase(sim_create_json(saved), "Succeeded");
    assert_string_equal(sim_content(get_claim()), "monday");
}

static void a_restore_saved_by_an_older_release_does_not_run(void)
{
    json_t *saved = finish_and_delete(start_restore());

    sim_put(saved, "metadata.annotations", NULL);
    await_refusal(sim_restore_object(saved));
}

static void a_restore_finished_by_an_older_release_is_annotated(void)
{
    const json_t *restore = await_phase(start_restore(), "Succeeded");

    sim_settle();
    sim_stop_controller();
    sim_patch(restore, "{metadata: {annotations: null}}");
    sim_start_controller(NULL);
    sim_await(dc_json_annotation(sim_latest(restore), DC_ANNOTATION_IDENTITY));
    await_refusal(sim_create_json(finish_and_delete(restore)));
}

static void a_restore_saved_halfway_does_not_continue(void)
{
    const json_t *restore = start_restore();

    sim_await(dc_json_bool(sim_latest(restore), "status.replacing"));
    restore = sim_latest(restore);
    finish_and_delete(restore);
    sim_stop_controller();
    restore = sim_patch_status(sim_create_json(sim_strip_object(restore)), "%s",
                               sim_dump(json_object_get(restore, "status")));
    sim_start_controller(NULL);
    await_refusal(restore);
}

static void a_snapshot_and_its_export_do_not_run(void)
{
    const json_t *snapshot = await_phase(create_snapshot(""), "Succeeded");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    export = sim_create_json(finish_and_delete(export));
    await_refusal(export);
    sim_delete_with(snapshot, DC_KUBE_ORPHAN);
    sim_await(!sim_latest(snapshot));
    await_refusal(sim_create_json(sim_strip_object(snapshot)));
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 1);
    assert_int_equal(sim_copies("friday"), 1);
}

static void a_schedule_ignores_its_old_request(void)
{
    const json_t *schedule =
        await_phase(create_snapshot("schedule: '@daily', backupRequest: old"), "Scheduled");

    sim_settle();
    delete_and_await(schedule);
    sim_allow_faults(true);
    sim_create_json(sim_strip_object(schedule));
    sim_run_for(SIM_HOUR);
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 1);
    sim_within(SIM_DAY, sim_count(DC_KUBE_SNAPSHOT, NS) == 2);
}

static void scheduled_backups_wait_until_they_are_resumed(void)
{
    const json_t *schedule = create_snapshot("schedule: '@hourly', snapshotsToKeep: 1");
    const json_t *export =
        create_export(NS, "db", WORKLOAD, "db",
                      sim_text("%s, snapshotsToKeep: 2, fullEvery: 1", to_bucket("db")));

    sim_within(2 * SIM_HOUR, count_backups(export) == 1);
    const json_t *backup = sim_back_up_namespace(NS);
    delete_and_await(export);
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        delete_and_await(snapshot);
    sim_allow_faults(true);
    for (size_t i = 0; i < json_array_size(backup); i++) {
        if (sim_kind(json_array_get(backup, i)) != DC_KUBE_SNAPSHOT)
            sim_restore_object(sim_strip_object(json_array_get(backup, i)));
        sim_run_for(5 * SIM_SECOND);
    }
    sim_run_for(2 * SIM_HOUR);
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 0);

    sim_patch(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, sim_name(schedule)),
              "{spec: {suspend: false}}");
    sim_run_for(4 * SIM_HOUR + 30 * SIM_MINUTE);
    export = sim_get(DC_KUBE_VOLUMEEXPORT, NS, "db");
    assert_true(export_is(export, "Scheduled", "OnSchedule"));
    assert_int_equal(count_backups(export), 2);
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 1);
}

static void check_exclusion(const struct sim_change *change)
{
    if (change->before || strcmp(change->by, "controller") != 0 ||
        strcmp(dc_name(change->after), "data") == 0)
        return;
    if (change->kind == DC_KUBE_PVC || change->kind == DC_KUBE_CLONE ||
        change->kind == DC_KUBE_VOLUMEEXPORT)
        sim_require(dc_json_label(change->after, "velero.io/exclude-from-backup"),
                    "Velero would back up the temporary object %s", sim_name(change->after));
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},
    {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},
    {&dc_exports_controller, &claims.agents},
    {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS,
                                                         &sim_agent,  &sim_bucket,   NULL};

#define SCENARIO(function)                                                       \
    {                                                                            \
        .name = #function, .controllers = controllers, .neighbours = neighbours, \
        .run = function, .check = check_exclusion, .max_runs = 4                 \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(a_restore_runs_only_under_a_new_name),
    SCENARIO(a_restore_saved_by_an_older_release_does_not_run),
    SCENARIO(a_restore_finished_by_an_older_release_is_annotated),
    SCENARIO(a_restore_saved_halfway_does_not_continue),
    SCENARIO(a_snapshot_and_its_export_do_not_run),
    SCENARIO(a_schedule_ignores_its_old_request),
    SCENARIO(scheduled_backups_wait_until_they_are_resumed),
};

SIM_MAIN(scenarios)
