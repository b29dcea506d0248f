// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_backups.c - a schedule together with its export: retention, time zones, requests and
 * holds.
 *
 * Each snapshot's name is written to the PVC "data" when it is taken, so the content identifies
 * a backup.
 */
#include <stdlib.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "exports/controller.h"
#include "sim/exports_fixture.h"
#include "snapshots/controller.h"

#define NS "shop"

static struct {
    const json_t *schedule, *export;
    json_t *taken; /* The names of all snapshots so far. */
} world;

static void note_snapshot(const struct sim_change *change)
{
    if (change->kind != DC_KUBE_WORKLOADSNAPSHOT || change->before ||
        dc_json_at(change->after, "spec.schedule") || !sim_get(DC_KUBE_PVC, NS, "data"))
        return;
    assert_int_equal(json_array_append_new(world.taken, json_string(sim_name(change->after))),
                     0);
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "data"),
                    content_of(NS, sim_name(change->after), "data"));
}

static const struct sim_neighbour writer = {.name = "writer", .changed = note_snapshot};

static void begin(const char *of_schedule, const char *of_export)
{
    world.taken = sim_keep(json_array());
    prepare_backups(NS);
    sim_create_filled_claim(NS, "data", "empty");
    world.schedule = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS
        ", name: db}, spec: {source: {kind: PersistentVolumeClaim, name: data}, %s}}",
        of_schedule);
    world.export =
        create_export(NS, "db", WORKLOAD, "db", sim_text("%s, %s", to_bucket("db"), of_export));
}

static const char *get_taken(size_t i)
{
    const char *name = json_string_value(json_array_get(world.taken, i));

    return name ? name : "";
}

static const char *folder_of(const char *name)
{
    return sim_text(BUCKET "/db/%s", name);
}

static const char *mark_of(const char *name)
{
    return sim_text("%s/.decant-hold", folder_of(name));
}

static bool comes_back(const char *name)
{
    const char *content = sim_bucket_recover(folder_of(name), "data");

    return content && strcmp(content, content_of(NS, name, "data")) == 0;
}

static const json_t *get_snapshot(const char *name)
{
    return sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name);
}

static bool has_reason(const json_t *object, const char *type, const char *reason)
{
    return dc_json_text_is(
        dc_json_find(dc_json_at(sim_latest(object), "status.conditions"), "type", type),
        "reason", reason);
}

/* Requests a backup, and returns the name of its snapshot. */
static const char *request(void)
{
    const size_t n = json_array_size(world.taken);

    sim_patch(world.schedule, "{spec: {backupRequest: r%zu}}", n);
    sim_await(dc_json_bool(get_snapshot(get_taken(n)), "status.readyToUse"));
    return get_taken(n);
}

static const char *back_up_now(void)
{
    const char *name = request();

    sim_await(has_backup(world.export, name));
    return name;
}

/* --- Requests --- */

/*
 * Three requests arrive while the first is being stored, and the schedule keeps only one
 * snapshot.
 */
static void each_request_is_stored_once(void)
{
    begin("schedule: '@yearly', snapshotsToKeep: 1", "snapshotsToKeep: 9");
    sim_patch(world.schedule, "{spec: {suspend: true}}");
    /* From now on, snapshots wait for the export. */
    sim_await(dc_json_at(sim_latest(world.export), "status.phase"));
    sim_bucket_is.push_ms = 2 * SIM_MINUTE;
    for (int i = 0; i < 3; i++)
        request();
    sim_await(count_backups(world.export) == 3);
    sim_await(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 2);
    sim_start_controller(NULL);
    sim_settle();
    assert_int_equal(json_array_size(world.taken), 3);
    for (size_t i = 0; i < 3; i++)
        assert_true(comes_back(get_taken(i)));
    assert_null(dc_json_at(sim_latest(world.schedule), "status.lastScheduleTime"));
}

static void a_request_that_fails_stops_no_other(void)
{
    begin("schedule: '@hourly', snapshotsToKeep: 1", "snapshotsToKeep: 9");
    sim_pause(&copier, true);
    const char *stuck = request();
    sim_within(2 * SIM_DAY, dc_json_at(sim_latest(world.export), "status.givenUp"));
    sim_pause(&copier, false);
    sim_await(count_backups(world.export) > 0 && !get_snapshot(stuck));
    /* In other runs, it may finish during a restart. */
    sim_require_if_calm(!has_backup(world.export, stuck));
}

/* --- Backups that store nothing for days --- */

static struct {
    Decant__V1alpha1__ExportPhase phase;
    Decant__V1alpha1__ExportQueue queue;
    uint64_t verified_bytes, bytes_per_step, listed_files, files_per_step;
    char waits_for[64];
} push;

static void describe_push(Decant__V1alpha1__ExportStatus *status)
{
    status->phase = push.phase;
    status->verified_bytes = push.verified_bytes;
    status->waits_for = push.waits_for;
    status->listed_files = push.listed_files;
    if (push.listed_files > 0)
        status->size = status->read_bytes = status->stored_bytes = 0;
    if (push.phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_ATTACHING)
        status->queue = &push.queue;
}

/*
 * Returns the VolumeExport of a snapshot whose push is in this phase. A later snapshot is
 * ready.
 */
static const json_t *begin_push(Decant__V1alpha1__ExportPhase phase)
{
    memset(&push, 0, sizeof push);
    push.phase = phase;
    decant__v1alpha1__export_queue__init(&push.queue);
    sim_allow_faults(false);
    begin("schedule: '@yearly', snapshotsToKeep: 3", "snapshotsToKeep: 9");
    sim_bucket_is.push_ms = SIM_DAY;
    sim_bucket_is.describing_push = describe_push;
    request();
    sim_await(sim_attached_exports() == 1);
    request();
    sim_run_for(10 * SIM_SECOND);
    sim_each (export, DC_KUBE_VOLUMEEXPORT, NS)
        if (strcmp(sim_name(export), "db") != 0)
            return export;
    sim_fail("no backup has begun");
}

/* Only the wall clock jumps, because polling for days would take too long. */
static bool is_abandoned_within(unsigned hours)
{
    for (unsigned passed = 0; passed < hours; passed += 2) {
        sim_shift_wall_clock((int64_t)(2 * SIM_HOUR));
        push.verified_bytes += push.bytes_per_step;
        push.listed_files += push.files_per_step;
        sim_patch(world.export, "{metadata: {annotations: {time: '%s'}}}", sim_timestamp());
        sim_run_for(5 * SIM_SECOND);
    }
    return dc_json_at(sim_latest(world.export), "status.givenUp") != NULL;
}

static void end_pushes(void)
{
    sim_bucket_is.push_ms = SIM_SECOND;
    sim_bucket_is.describing_push = NULL;
    sim_restart_exports("node-1");
    sim_restart_exports("node-2");
    sim_await(has_backup(world.export, get_taken(1)));
}

static void a_read_back_is_progress(void)
{
    const json_t *child = begin_push(DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_VERIFYING);

    push.bytes_per_step = DC_GIB;
    assert_false(is_abandoned_within(60));
    assert_int_equal(dc_json_int(sim_latest(child), "status.push.verifiedBytes"), 30 * DC_GIB);
    push.bytes_per_step = 0;
    assert_false(is_abandoned_within(22));
    assert_true(is_abandoned_within(4));
    end_pushes();
}

static void a_listing_is_progress(void)
{
    const json_t *child = begin_push(DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_PUSHING);

    push.files_per_step = DC_GIB;
    assert_false(is_abandoned_within(60));
    assert_int_equal(dc_json_int(sim_latest(child), "status.push.listedFiles"), 30 * DC_GIB);
    assert_true(export_says(child, "are being listed"));
    push.files_per_step = 0;
    assert_false(is_abandoned_within(22));
    assert_true(is_abandoned_within(4));
    end_pushes();
}

/* Agents up to 0.5.0 report only the phase. */
static void a_read_back_without_progress_is_abandoned(void)
{
    begin_push(DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_VERIFYING);
    assert_false(is_abandoned_within(22));
    assert_true(is_abandoned_within(4));
    end_pushes();
}

static void expect_wait(const json_t *child, const char *reason, const char *text)
{
    sim_run_for(10 * SIM_SECOND);
    assert_true(export_is(child, "Running", reason) && export_says(child, text));
    assert_true(export_says(world.export, text));
    assert_int_equal(sim_events(child, reason), 1);
    assert_int_equal(sim_events(world.export, reason), 1);
}

static void a_queued_backup_says_why_and_is_kept(void)
{
    const json_t *child = begin_push(DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_ATTACHING);

    (void)snprintf(push.waits_for, sizeof push.waits_for, "no turn");
    expect_wait(child, "Queued", "no turn");
    assert_false(is_abandoned_within(30));
    push.queue.lacks_memory = true;
    expect_wait(child, "WaitingForMemory", "no turn");
    assert_false(is_abandoned_within(30));

    push.phase = DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_PUSHING;
    (void)snprintf(push.waits_for, sizeof push.waits_for, "503 Slow Down");
    expect_wait(child, "WaitingForDestination", "503 Slow Down");

    push.phase = DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_ATTACHING;
    push.queue.idle_seconds = 3600;
    expect_wait(child, "QueueStalled", "no progress for an hour");
    assert_false(is_abandoned_within(22));
    assert_true(is_abandoned_within(4));
    end_pushes();
}

/* --- Suspension --- */

/* A schedule that was recovered from a backup is such a copy. */
static void a_suspended_copy_ignores_its_request(void)
{
    begin("schedule: '@yearly', suspend: true, backupRequest: old", "snapshotsToKeep: 1");
    sim_settle();
    sim_patch(world.schedule, "{spec: {suspend: false}}");
    sim_settle();
    assert_int_equal(json_array_size(world.taken), 0);
    back_up_now();
}

/* --- Holds --- */

static void a_hold_keeps_what_the_backup_needs(void)
{
    begin("schedule: '@yearly', snapshotsToKeep: 1", "snapshotsToKeep: 1, fullEvery: 3");
    sim_allow_faults(false);
    const char *whole = back_up_now(), *held = back_up_now();
    sim_patch(get_snapshot(held), "{spec: {hold: true, ttlSeconds: 1}}");
    sim_allow_faults(true);
    sim_patch(world.export, "{spec: {holds: [%s, typo]}}", held);
    sim_await(has_reason(world.export, "Held", "BackupNotFound"));
    sim_patch(world.export, "{spec: {holds: [%s]}}", held);
    sim_await(has_reason(world.export, "Held", "Held"));
    assert_int_equal(sim_bucket_count(mark_of(held)), 1);

    sim_allow_faults(false);
    const char *after = back_up_now();
    back_up_now();
    sim_settle();
    sim_allow_faults(true);
    assert_true(comes_back(held) && get_snapshot(held) && !get_snapshot(after));
    assert_int_equal(sim_bucket_count(folder_of(after)), 0);

    sim_patch(get_snapshot(held), "{spec: {hold: false}}");
    sim_patch(world.export, "{spec: {holds: null}}");
    sim_await(count_backups(world.export) == 1 && !get_snapshot(held));
    assert_int_equal(sim_bucket_count(folder_of(held)) + sim_bucket_count(folder_of(whole)), 0);
}

static void a_hold_in_the_bucket_is_obeyed(void)
{
    begin("schedule: '@yearly', snapshotsToKeep: 1", "snapshotsToKeep: 1, fullEvery: 2");
    sim_allow_faults(false);
    back_up_now();
    const char *held = back_up_now();
    sim_bucket_put(mark_of(held), "audit");
    sim_allow_faults(true);
    back_up_now();
    sim_await(dc_json_find(dc_json_at(sim_latest(world.export), "status.snapshots"), "hold",
                           "Foreign"));

    /* The export must not remove a hold that it did not place. */
    sim_patch(world.export, "{spec: {holds: [%s]}}", held);
    sim_await(has_reason(world.export, "Held", "Held"));
    sim_patch(world.export, "{spec: {holds: null}}");
    sim_settle();
    assert_true(comes_back(held) && sim_bucket_count(mark_of(held)) == 1);

    sim_bucket_put(mark_of(held), NULL);
    back_up_now();
    sim_await(count_backups(world.export) == 2 && !has_backup(world.export, held));
}

static void a_hold_outlives_a_restore_of_etcd(void)
{
    begin("schedule: '@yearly', snapshotsToKeep: 1", "snapshotsToKeep: 1, fullEvery: 1");
    sim_allow_faults(false);
    const char *held = back_up_now();
    sim_settle();
    const char *saved = sim_dump(dc_json_at(sim_latest(world.export), "status"));
    sim_patch(world.export, "{spec: {holds: [%s]}}", held);
    sim_await(has_reason(world.export, "Held", "Held"));

    sim_stop_controller();
    sim_patch(world.export, "{spec: {holds: null}}");
    sim_patch_status(world.export, "%s", saved);
    sim_start_controller(NULL);
    back_up_now();
    sim_settle();
    assert_true(comes_back(held) && sim_events(world.export, "HeldInBucket") > 0);

    sim_allow_faults(true);
    sim_patch(world.export, "{spec: {holds: [%s]}}", held);
    sim_await(has_reason(world.export, "Held", "Held"));
    sim_patch(world.export, "{spec: {holds: null}}");
    sim_await(sim_bucket_count(folder_of(held)) == 0);
}

static void an_ineffective_hold_is_reported(void)
{
    begin("schedule: '@yearly', snapshotsToKeep: 1", "snapshotsToKeep: 9, fullEvery: 1");
    const char *name = back_up_now();
    sim_bucket_put(sim_text("%s/manifests.yaml", folder_of(name)), NULL);
    sim_bucket_is.denies = true;
    sim_patch(world.export, "{spec: {holds: [%s]}}", name);
    sim_await(dc_json_text_is(get_ready(world.export), "status", "False") &&
              has_reason(world.export, "Held", "Marking"));
    sim_bucket_is.denies = false;
    sim_await(has_reason(world.export, "Held", "BackupIncomplete"));
}

/* --- Lineage --- */

static void a_new_volume_keeps_the_last_backup_of_the_old(void)
{
    begin("schedule: '@yearly', snapshotsToKeep: 1", "snapshotsToKeep: 1, fullEvery: 1");
    const char *outdated = back_up_now(), *last = back_up_now();

    delete_and_await(sim_get(DC_KUBE_PVC, NS, "data"));
    sim_create_filled_claim(NS, "data", "empty");
    back_up_now();
    sim_settle();
    assert_true(comes_back(last) && !has_backup(world.export, outdated));
}

/* --- Time zones and periods --- */

static void an_unknown_time_zone_deletes_nothing(void)
{
    begin("schedule: '@daily', timeZone: Europe/Atlantis, retention: {daily: 1}",
          "snapshotsToKeep: 1, retention: {daily: 1}");
    for (int i = 0; i < 3; i++)
        back_up_now();
    sim_run_for(SIM_DAY);
    assert_true(has_reason(world.schedule, "Scheduled", "InvalidSchedule") &&
                export_says(world.export, "unknown time zone"));
    assert_true(count_backups(world.export) == 3 &&
                sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 4);
    sim_patch(world.schedule, "{spec: {timeZone: UTC, suspend: true}}");
    confirm_deletion(world.export);
    sim_await(count_backups(world.export) == 2 && sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 3);
}

/* Sundays, in days from Monday, 5 January 2026. The year ends on Wednesday, 6 January. */
enum { SPRING = 83, MAY = 118, HELD = 160, AUGUST = 209, AUTUMN = 293, DAYS = 367 };

static int64_t wall_ms(void)
{
    int64_t ms = 0;

    assert_true(dc_clock_parse(sim_timestamp(), &ms));
    return ms;
}

/* Returns when it is 02:30 in Berlin on that day, even if that time is skipped. */
static int64_t find_due_ms(int day)
{
    const int64_t minutes = day == SPRING ? 60 : day > SPRING && day <= AUTUMN ? 30 : 90;

    return (1767571200 + day * (int64_t)86400 + minutes * 60) * 1000;
}

/*
 * Skips the idle time by advancing the wall clock, except around DST changes. Controllers
 * notice a jump within 10 minutes. The controller is down in the first week of May, and the
 * bucket denies access between the first two snapshots of August.
 */
static void pass_night(int day)
{
    const uint64_t around_ms = day == SPRING || day == AUTUMN ? 2 * SIM_HOUR : 11 * SIM_MINUTE;
    const size_t n = json_array_size(world.taken);
    char due[DC_RFC3339_SIZE];

    sim_each (event, DC_KUBE_EVENT, NULL) /* Events expire. */
        sim_delete(event);
    if (day == MAY)
        sim_stop_controller();
    if (day >= MAY && day < MAY + 7)
        return;
    sim_shift_wall_clock(find_due_ms(day) - wall_ms() - (int64_t)around_ms);
    sim_run_for(around_ms);
    if (day == MAY + 7)
        sim_start_controller(NULL);
    sim_bucket_is.denies |= day == AUGUST;
    if (day % 5 == 1) { /* Restart at some step of the snapshot or its export. */
        sim_run_for((uint64_t)(day * day) / 20);
        sim_stop_controller();
        sim_start_controller(NULL);
    }
    sim_await(dc_json_bool(get_snapshot(get_taken(n)), "status.readyToUse"));
    dc_clock_rfc3339(find_due_ms(day), false, due);
    assert_memory_equal(dc_json_str(sim_latest(world.schedule), "status.lastScheduleTime"), due,
                        sizeof "2026-01-05T01:30" - 1);
    sim_bucket_is.denies = day == AUGUST;
    if (!sim_bucket_is.denies)
        sim_await(has_backup(world.export, get_taken(n)));
    sim_run_for(around_ms - 10 * SIM_MINUTE);
    assert_int_equal(json_array_size(world.taken), n + 1);
    if (day == HELD)
        sim_patch(world.export, "{spec: {holds: [%s]}}", get_taken(n));
}

/* Lists the month and day of each backup, such as "0105", with "+" after an incremental one. */
static const char *list_backups(void)
{
    const json_t *backup;
    const char *text = "";
    size_t i;

    json_array_foreach (dc_json_at(sim_latest(world.export), "status.snapshots"), i, backup) {
        assert_true(comes_back(dc_json_str(backup, "name")));
        text = sim_text("%s%.4s%s ", text, dc_json_str(backup, "name") + strlen("db-2026"),
                        dc_json_at(backup, "changesSince") ? "+" : "");
    }
    return text;
}

static void retention_follows_local_time_for_a_year(void)
{
    const bool is_sample = getenv("SIM_RUNS") != NULL; /* Set for sanitizer builds. */
    const char *snapshots = "";

    begin("schedule: '30 2 * * WED,SUN', timeZone: Europe/Berlin, retention: {daily: 2, "
          "monthly: 2}",
          "snapshotsToKeep: 1, retention: {daily: 5, weekly: 4, monthly: 12, yearly: 2}");
    sim_settle();
    for (int day = 0; day < (is_sample ? 28 : DAYS); day++)
        if (day % 7 == 2 || day % 7 == 6)
            pass_night(day);
    sim_settle();
    if (is_sample) {
        assert_string_equal(list_backups(), "0107 0114 0118+ 0121 0125+ 0128 0201 ");
        return;
    }
    assert_int_equal(json_array_size(world.taken), 105 - 2);
    assert_string_equal(list_backups(), "0107 0201 0301 0401 0510 0603 0610 0614+ 0701 0805 "
                                        "0902 1004 1101 1202 1216 1223 1227+ 1230 0103 0106 ");
    for (size_t i = 0; i < json_array_size(world.taken); i++)
        assert_true(has_backup(world.export, get_taken(i)) ||
                    sim_bucket_count(folder_of(get_taken(i))) == 0);
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        snapshots = sim_text("%s%.11s ", snapshots, sim_name(snapshot));
    assert_string_equal(snapshots, "db db-20261202 db-20270103 db-20270106 ");
    assert_true(export_is(world.export, "Scheduled", "OnSchedule"));
}

static struct dc_agent_settings direct = {.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}};
static bool is_overdue(const json_t *object, const char *deadline)
{
    return strcmp(dc_json_text_or_empty(sim_latest(object), deadline), sim_timestamp()) < 0;
}

static void an_empty_namespace_fails_only_once_it_had_data(void)
{
    world.taken = sim_keep(json_array());
    prepare_backups(NS);
    const json_t *schedule = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: db}, spec: {source: "
        "{kind: PersistentVolumeClaim, selector: {}}, schedule: '@hourly'}}");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    sim_run_for(SIM_DAY + 30 * SIM_MINUTE);
    assert_int_equal(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS), 1);
    assert_true(dc_json_has_condition(sim_latest(schedule), "Scheduled"));
    assert_false(dc_json_has_condition(sim_latest(export), "Stalled"));
    assert_false(is_overdue(schedule, "status.overdueTime"));
    assert_false(is_overdue(export, "status.backupDeadline"));

    const json_t *claim = sim_create_filled_claim(NS, "data", "empty");
    sim_within(2 * SIM_HOUR, count_backups(export) == 1);
    sim_delete(claim);
    sim_within(6 * SIM_HOUR, is_overdue(schedule, "status.overdueTime") &&
                                 is_overdue(export, "status.backupDeadline"));
    assert_true(dc_json_has_condition(sim_latest(schedule), "Stalled"));
}

static const struct dc_controller_entry controllers[] = {
    {&dc_exports_controller, &direct}, {&dc_snapshots_controller, NULL}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent,
    &sim_bucket, &copier,       &writer,        NULL};

#define SCENARIO(function, runs)                                           \
    {                                                                      \
        .name = #function, .run = function, .controllers = controllers,    \
        .neighbours = neighbours, .check = check_exports, .max_runs = runs \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(each_request_is_stored_once, 6),
    SCENARIO(a_request_that_fails_stops_no_other, 1),
    SCENARIO(an_empty_namespace_fails_only_once_it_had_data, 3),
    SCENARIO(a_read_back_is_progress, 1),
    SCENARIO(a_listing_is_progress, 1),
    SCENARIO(a_read_back_without_progress_is_abandoned, 1),
    SCENARIO(a_queued_backup_says_why_and_is_kept, 1),
    SCENARIO(a_suspended_copy_ignores_its_request, 1),
    SCENARIO(a_hold_keeps_what_the_backup_needs, 6),
    SCENARIO(a_hold_in_the_bucket_is_obeyed, 2),
    SCENARIO(a_hold_outlives_a_restore_of_etcd, 3),
    SCENARIO(an_ineffective_hold_is_reported, 1),
    SCENARIO(a_new_volume_keeps_the_last_backup_of_the_old, 1),
    SCENARIO(an_unknown_time_zone_deletes_nothing, 1),
    SCENARIO(retention_follows_local_time_for_a_year, 1),
};

SIM_MAIN(scenarios)
