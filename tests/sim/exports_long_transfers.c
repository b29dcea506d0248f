// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_long_transfers.c - I27: transfers that take days or weeks; test_exports.c runs them.
 *
 * Polling for weeks would take minutes, so the wall clock jumps by two hours at a time. The agents'
 * timers do not follow it, and a transfer ends only when the scenario says so.
 */
#include "sim/exports_long_transfers.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "schedules/scheduled_snapshot.h"
#include "sim/exports_fixture.h"

#define NS         "shop"
#define STEP_HOURS 2u
/* At 20 Mbit/s. */
#define STEP_BYTES (STEP_HOURS * 3600 * UINT64_C(2500000))
#define DATA       "/data.decant-chain"
#define LOGS       "/logs.decant-chain"

static const json_t *schedule, *export;

static const json_t *get_status(const char *path)
{
    return dc_json_at(sim_latest(export), sim_text("status.%s", path));
}

static bool is_storing(const char *name)
{
    return dc_json_text_is(get_status("storing"), "name", name);
}

/* `advance` is NULL while the transfer is stalled. */
static void pass_hours(unsigned hours, void (*advance)(uint64_t bytes))
{
    for (unsigned passed = 0; passed < hours; passed += STEP_HOURS) {
        sim_shift_wall_clock((int64_t)(STEP_HOURS * SIM_HOUR));
        if (advance)
            advance(STEP_BYTES);
        /* This replaces the controller's timers, which do not follow the wall clock either. */
        sim_each (other, DC_KUBE_VOLUMEEXPORT, NS)
            sim_patch(other, "{metadata: {annotations: {time: '%s'}}}", sim_timestamp());
        sim_run_for(4 * SIM_SECOND);
    }
}

static void restart_controller(uint64_t down_ms)
{
    sim_stop_controller();
    sim_shift_wall_clock((int64_t)down_ms);
    sim_start_controller(NULL);
    sim_run_for(30 * SIM_SECOND);
}

static void begin_schedule(const char *more)
{
    sim_allow_faults(false);
    prepare_backups(NS);
    schedule = create_schedule(NS, "db", "@daily");
    export = create_export(NS, "db", WORKLOAD, "db", sim_text("%s, %s", to_bucket("db"), more));
}

/* Unlike take_scheduled(), this keeps the snapshot that is being stored, as a real schedule does. */
static const char *take_nightly(void)
{
    char name[DC_SCHEDULED_NAME_SIZE];
    int64_t now_ms = 0;

    sim_run_for(2 * SIM_SECOND);
    assert_true(dc_clock_parse(sim_timestamp(), &now_ms));
    return sim_name(take_snapshot(
        (struct snapshot){.ns = NS,
                          .name = sim_text("%s", dc_scheduled_name("db", now_ms / 1000, name)),
                          .schedule = schedule}));
}

static const char *store_backup(void)
{
    const char *name = take_nightly();

    sim_await(has_backup(export, name) && !get_status("storing"));
    return name;
}

/* --- Backups --- */

/* Returns the snapshot whose two volumes are being pushed. A later one is waiting. */
static const char *begin_long_backup(void)
{
    sim_bucket_is.push_ms = SIM_DAY;
    const char *name = take_nightly();

    sim_await(sim_attached_exports() == 2);
    sim_run_for(5 * SIM_SECOND);
    take_nightly();
    return name;
}

static void finish_backup(const char *name)
{
    sim_end_push(DATA, DC_OK);
    sim_end_push(LOGS, DC_OK);
    sim_await(has_backup(export, name));
}

/* Neither later snapshots nor retention disturb it, or the backup that it builds on. */
void backs_up_for_weeks(void)
{
    begin_schedule("snapshotsToKeep: 1, fullEvery: 3");
    const char *base = store_backup(), *name = begin_long_backup();

    for (int day = 1; day <= 21; day++) {
        pass_hours(24, sim_advance_pushes);
        take_nightly();
        if (day % 7 == 3)
            restart_controller(8 * SIM_HOUR);
        assert_true(is_storing(name) && has_backup(export, base));
    }
    assert_int_equal(sim_count_pushes(sim_text("%s" DATA, name)), 1);
    finish_backup(name);
    assert_string_equal(sim_bucket_recover(sim_text(BUCKET "/db/%s", name), "data"),
                        content_of(NS, name, "data"));

    /* I16: the next one stalls. */
    sim_await(get_status("storing") && !is_storing(name) && sim_attached_exports() == 2);
    const char *next = dc_json_str(get_status("storing"), "name");
    take_nightly();
    sim_run_for(5 * SIM_SECOND);
    pass_hours(22, NULL);
    assert_true(is_storing(next));
    pass_hours(4, NULL);
    assert_false(is_storing(next));
    delete_and_await(export);
}

static void restart_agents(void)
{
    sim_restart_exports("node-1");
    sim_restart_exports("node-2");
    sim_run_for(10 * SIM_SECOND);
}

/* An encrypted object starts over, and needs days to get as far as before. */
void repeats_a_push_for_days(void)
{
    begin_schedule("");
    const char *name = begin_long_backup();

    pass_hours(3 * 24, sim_advance_pushes);
    restart_agents();
    pass_hours(4 * 24, sim_advance_pushes);
    assert_true(is_storing(name));

    /* Hours of errors do not throw away a week's work. */
    sim_set_agent_ready("node-1", false);
    sim_set_agent_ready("node-2", false);
    pass_hours(8, NULL);
    assert_true(is_storing(name) && export_is(export, "Scheduled", "Waiting"));
    sim_set_agent_ready("node-1", true);
    sim_set_agent_ready("node-2", true);
    finish_backup(name);
    delete_and_await(export);
}

void gives_up_a_push_that_keeps_restarting(void)
{
    begin_schedule("");
    const char *name = begin_long_backup();

    for (int tries = 0; is_storing(name); tries++) {
        assert_true(tries < 10);
        pass_hours(8, sim_advance_pushes);
        restart_agents();
    }
    delete_and_await(export);
}

static void advance_copies(uint64_t bytes)
{
    (void)bytes;
    sim_each (population, DC_KUBE_POPULATION, NS)
        sim_patch_status(population, "{phase: Filling, lastProgressTime: '%s'}",
                         sim_timestamp());
}

static bool has_backup_with_reason(const char *reason)
{
    sim_each (other, DC_KUBE_VOLUMEEXPORT, NS)
        if (export_is(other, "Pending", reason))
            return true;
    return false;
}

/* The storage cannot restore a snapshot by itself, so an agent copies it before the push. */
void copies_a_snapshot_for_days(void)
{
    sim_pause(&copier, true);
    begin_schedule("");
    const char *name = take_nightly();

    sim_await(sim_count(DC_KUBE_PVC, NS) == 2);
    take_nightly();
    sim_each (claim, DC_KUBE_PVC, NS)
        sim_create("{kind: Population, metadata: {namespace: " NS
                   ", name: %s, ownerReferences: [%s]}}",
                   sim_name(claim), sim_owner_reference(claim));
    pass_hours(3 * 24, advance_copies);
    assert_true(is_storing(name) && has_backup_with_reason("Copying"));
    pass_hours(4, NULL);
    assert_true(has_backup_with_reason("CopyStalled"));
    pass_hours(22, NULL);
    assert_false(is_storing(name));
    sim_pause(&copier, false);
}

void keeps_finished_volumes(void)
{
    sim_bucket_is.push_ms = SIM_DAY;
    sim_allow_faults(false);
    prepare_backups(NS);
    export = back_up(NS, "once", "once");
    sim_await(sim_attached_exports() == 2);
    sim_run_for(5 * SIM_SECOND);

    /* One volume ends while the controller is down, and the other one fails. */
    sim_stop_controller();
    sim_end_push(DATA, DC_OK);
    sim_end_push(LOGS, DC_REMOTE);
    sim_allow_faults(true);
    sim_start_controller(NULL);
    sim_await(sim_count_pushes(LOGS) == 2);
    restart_agents();
    restart_controller(0);
    sim_await(sim_count_pushes(LOGS) >= 3);
    sim_run_for(5 * SIM_SECOND);
    sim_bucket_is.push_ms = SIM_SECOND;
    restart_agents();
    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_int_equal(sim_count_pushes(DATA), 1);
    assert_string_equal(sim_bucket_recover(BUCKET "/once", "data"),
                        content_of(NS, "once", "data"));
}

/* --- Drills and restores --- */

static void begin_drill(const char *more)
{
    sim_bucket_is.fill_ms = SIM_HOUR;
    sim_patch(export, "{spec: {drill: {schedule: '@yearly', olderBackups: 0, %s}}}", more);
    sim_await(sim_running_fills() == 1);
}

static bool has_drill_failed(const char *text)
{
    return strstr(dc_json_text_or_empty(get_status("drill"), "failure.message"), text) != NULL;
}

/* Retention spares what the drill reads. */
void drills_for_weeks(void)
{
    begin_schedule("snapshotsToKeep: 1, fullEvery: 1");
    const char *name = store_backup();

    begin_drill("");
    for (int week = 1; week <= 3; week++) {
        pass_hours(7 * 24, sim_advance_fills);
        store_backup();
        restart_controller(8 * SIM_HOUR);
        assert_true(has_backup(export, name) && !get_status("drill.failure"));
    }
    pass_hours(2, sim_advance_fills);
    assert_int_equal(sim_count(DC_KUBE_IMPORT, NS), 1);

    /* The second volume gets its own six hours. I16: it stalls. */
    sim_within(2 * SIM_HOUR, dc_json_int(get_status("drill"), "running.volume") == 1);
    pass_hours(4, NULL);
    assert_null(get_status("drill.failure"));
    pass_hours(4, NULL);
    sim_within(10 * SIM_MINUTE, has_drill_failed("no progress"));
    sim_patch(export, "{spec: {drill: null}}");
}

void ends_a_drill_at_the_users_timeout(void)
{
    begin_schedule("");
    store_backup();
    begin_drill("timeoutSeconds: 36000");
    pass_hours(8, sim_advance_fills);
    assert_null(get_status("drill.failure"));
    pass_hours(4, sim_advance_fills);
    assert_true(has_drill_failed("timeoutSeconds has elapsed"));
    sim_patch(export, "{spec: {drill: null}}");
}

void restores_for_days(void)
{
    begin_schedule("snapshotsToKeep: 1, fullEvery: 1");
    const char *name = store_backup();

    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: restores}, roleRef: {kind: ClusterRole, name: decant-restores}, "
               "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
               "decant-controller}]}");
    sim_bucket_is.fill_ms = SIM_HOUR;
    const json_t *restore = sim_create(
        "{kind: WorkloadRestore, metadata: {namespace: " NS ", name: old}, spec: {backup: "
        "{name: %s, exportName: db}, claimNames: [data], target: {kind: "
        "PersistentVolumeClaim, name: old-data}}}",
        name);
    sim_await(sim_running_fills() == 1);
    for (int day = 1; day <= 5; day++) {
        pass_hours(24, sim_advance_fills);
        take_nightly();
        if (day == 3)
            restart_controller(8 * SIM_HOUR);
        assert_true(has_backup(export, name));
    }
    sim_within(2 * SIM_HOUR, dc_json_text_is(sim_latest(restore), "status.phase", "Succeeded"));
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "old-data")),
                        content_of(NS, name, "data"));
}
