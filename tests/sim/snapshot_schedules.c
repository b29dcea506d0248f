// SPDX-License-Identifier: Apache-2.0
/* sim/snapshot_schedules.c - scenarios of WorkloadSnapshots with a schedule or a time to live. test_snapshots.c lists them. */
#include "sim/snapshots.h"

#include <string.h>

#include "runtime/process/runtime.h"
#include "runtime/storage/traits.h"
#include "sim/neighbours/storage.h"

#define OF_DATA "kind: PersistentVolumeClaim, name: data"
#define OF_ALL  "kind: PersistentVolumeClaim, selector: {}"

static const json_t *create_schedule(const char *more_spec)
{
    if (!sim_get(DC_KUBE_PVC, NS, "data"))
        (void)sim_create_filled_claim(NS, "data", "v1");
    return take_snapshot("db", OF_DATA, more_spec);
}

/* Returns the schedule's snapshot with this number, or NULL. */
static const json_t *find_member(const json_t *schedule, int64_t number)
{
    sim_each (s, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_text_is(s, "status.schedule.uid", sim_uid(schedule)) &&
            dc_json_int(s, "status.schedule.number") == number)
            return s;
    return NULL;
}

static const json_t *await_member(const json_t *schedule, int64_t number)
{
    sim_within(2 * SIM_HOUR, dc_json_bool(find_member(schedule, number), "status.readyToUse"));
    return find_member(schedule, number);
}

/* Returns the numbers of the existing snapshots, sorted by name, such as "2 3". */
static const char *list_members(const json_t *schedule)
{
    const char *list = "";

    sim_each (s, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_text_is(s, "status.schedule.uid", sim_uid(schedule)))
            list = sim_text("%s%s%d", list, list[0] ? " " : "",
                            (int)dc_json_int(s, "status.schedule.number"));
    return list;
}

static void expect_members(const json_t *schedule, const char *expected)
{
    sim_settle();
    assert_string_equal(list_members(schedule), expected);
}

static void run_until(uint64_t ms)
{
    sim_run_for(ms - sim_now());
}

static const char *get_time(const json_t *schedule, const char *field)
{
    return dc_json_text_or_empty(dc_json_at(sim_latest(schedule), "status"), field);
}

void schedule_keeps_the_two_latest_snapshots(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 2");

    assert_string_equal(sim_name(await_member(schedule, 1)), "db-20260105-010000");
    (void)await_member(schedule, 2);
    const json_t *last = await_member(schedule, 3);
    (void)sim_patch(schedule, "{spec: {suspend: true}}");
    sim_run_for(2 * SIM_HOUR);
    expect_members(schedule, "2 3");
    assert_int_equal(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS), 3);
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 2);
    assert_true(is_in_phase(schedule, "Scheduled") && has_reason(schedule, "Suspended"));
    assert_null(dc_json_at(sim_latest(schedule), "status.startingSnapshot"));
    assert_true(strcmp(get_time(schedule, "lastSuccessfulTime"),
                       dc_json_str(last, "status.startTime")) >= 0);
}

void schedule_keeps_a_lost_volume(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");

    (void)await_member(schedule, 1);
    sim_delete(sim_get(DC_KUBE_PVC, NS, "data"));
    sim_await(!sim_get(DC_KUBE_PVC, NS, "data"));
    (void)sim_create_filled_claim(NS, "data", "empty");
    (void)await_member(schedule, 2);
    (void)await_member(schedule, 3);
    expect_members(schedule, "1 3");
}

/* The PVC stays Pending, because its StorageClass does not exist. */
static const json_t *create_waiting_clone(const char *ns, const json_t *snapshot)
{
    const json_t *volume = json_array_get(dc_json_at(snapshot, "status.volumes"), 0);

    sim_create("{kind: Clone, metadata: {namespace: %s, name: copy}, "
               "spec: {source: {kind: VolumeSnapshot, namespace: " NS ", name: %s}}}",
               ns, dc_json_str(volume, "volumeSnapshotName"));
    return sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: %s, name: copy}, "
                      "spec: {storageClassName: none, accessModes: [ReadWriteOnce], "
                      "resources: {requests: {storage: 1Gi}}, "
                      "dataSourceRef: {apiGroup: " DC_KUBE_GROUP ", kind: Clone, name: copy}}}",
                      ns);
}

void schedule_waits_for_a_clone(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");
    const json_t *claim = create_waiting_clone(NS, await_member(schedule, 1));

    sim_create("{kind: Namespace, metadata: {name: stranger}}");
    (void)create_waiting_clone("stranger", await_member(schedule, 2));
    (void)await_member(schedule, 3);
    expect_members(schedule, "1 3");
    sim_delete(claim);
    expect_members(schedule, "3");
}

void schedule_skips_a_pending_pvc(void)
{
    (void)sim_create_filled_claim(NS, "data", "v1");
    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
               ", name: stuck}, spec: {storageClassName: none, "
               "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}");
    const json_t *schedule = take_snapshot("db", OF_ALL, "schedule: '@hourly'");
    const json_t *taken = await_member(schedule, 1);

    assert_non_null(dc_json_find(dc_json_at(taken, "status.excludedVolumes"), "name", "stuck"));
    sim_await(has_reason(schedule, "OnSchedule") &&
              dc_json_at(sim_latest(schedule), "status.lastSuccessfulTime"));
}

void schedule_is_checked_at_once(void)
{
    const json_t *schedule = take_snapshot("db", OF_DATA, "schedule: '@yearly'");

    sim_within(10 * SIM_SECOND, has_reason(schedule, "CannotSnapshot"));
    (void)sim_create_filled_claim(NS, "data", "v1");
    sim_await(has_reason(schedule, "OnSchedule"));
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 0);

    /* A PVC that cannot be captured gives only a warning, because the other one can. */
    (void)sim_create(
        "{kind: PersistentVolume, metadata: {name: share}, spec: {capacity: {storage: 1Gi}, "
        "accessModes: [ReadWriteMany], storageClassName: local, hostPath: {path: "
        "/data}}}\n---\n"
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS ", name: share}, spec: {"
        "volumeName: share, accessModes: [ReadWriteMany], storageClassName: local, "
        "resources: {requests: {storage: 1Gi}}}}");
    const json_t *partial = take_snapshot("all", OF_ALL, "schedule: '@yearly'");

    sim_await(has_reason(partial, "Incomplete") && has_message(partial, "will lack PVC share"));
}

static void make_storage_lossy(void)
{
    const json_t *claim = sim_get(DC_KUBE_PVC, NS, "data");

    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName")),
              "{metadata: {annotations: {" DC_ANNOTATION_EXACT_RESTORES
              ": 'false', " DC_ANNOTATION_READ_ONLY_VIEWS ": 'false'}}}");
    sim_run_for(SIM_MINUTE);
}

#define ACCEPT_COMMAND "kubectl decant schedule db --accept-loss MetadataNotPreserved -n " NS

void new_schedule_refuses_a_loss(void)
{
    (void)sim_create_filled_claim(NS, "data", "v1");
    make_storage_lossy();
    const json_t *schedule = create_schedule("schedule: '@hourly'");

    sim_await(has_reason(schedule, "CannotSnapshot") && has_message(schedule, ACCEPT_COMMAND));
    assert_true(sim_contains(dc_json_at(sim_latest(schedule), "status.losses"),
                             "MetadataNotPreserved"));
    sim_patch(schedule, "{spec: {acceptedLosses: [MetadataNotPreserved]}}");
    sim_within(SIM_SECOND, has_reason(schedule, "OnSchedule"));
    assert_null(dc_json_at(await_member(schedule, 1), "status.losses"));

    sim_patch(schedule, "{spec: {acceptedLosses: null}}");
    sim_run_for(SIM_HOUR + 10 * SIM_MINUTE);
    assert_true(has_reason(schedule, "LastFailed") && has_message(schedule, ACCEPT_COMMAND));
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 1);
}

void existing_schedule_keeps_its_good_snapshot(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");

    (void)await_member(schedule, 1);
    sim_settle();
    const char *success = sim_text("%s", get_time(schedule, "lastSuccessfulTime"));

    sim_stop_controller();
    sim_patch_status(schedule, "{refusesLosses: null}"); /* As 0.6.0 has left it. */
    sim_start_controller(NULL);
    make_storage_lossy();
    (void)await_member(schedule, 2);
    assert_true(sim_contains(dc_json_at(await_member(schedule, 3), "status.losses"),
                             "MetadataNotPreserved"));
    expect_members(schedule, "1 3");
    assert_true(has_reason(schedule, "Degraded") && has_message(schedule, ACCEPT_COMMAND));
    assert_string_equal(get_time(schedule, "lastSuccessfulTime"), success);

    sim_patch(schedule, "{spec: {acceptedLosses: [MetadataNotPreserved]}}");
    (void)await_member(schedule, 4);
    expect_members(schedule, "4");
    assert_true(has_reason(schedule, "OnSchedule"));
}

static bool has_gauge(const char *name, const char *value)
{
    return strstr(sim_metrics(),
                  sim_text("\ndecant_snapshot_schedule_%s{namespace=\"" NS "\",name=\"db\"} %s",
                           name, value)) != NULL;
}

/* The failures do not overlap. Day 0 is 5 January. */
void schedule_survives_weeks_of_failures(void)
{
    const json_t *schedule = create_schedule("schedule: '0 2 * * *', snapshotsToKeep: 3");

    sim_settle();
    assert_true(has_gauge("last_success_timestamp_seconds", "0\n") &&
                has_gauge("suspended", "0\n"));
    assert_true(has_gauge("deadline_timestamp_seconds", "1767600300\n")); /* 08:05 */
    run_until(7 * SIM_DAY);
    expect_members(schedule, "5 6 7");

    /* One snapshot makes up for the three that were missed. */
    sim_stop_controller();
    run_until(10 * SIM_DAY);
    sim_start_controller(NULL);
    (void)await_member(schedule, 8);
    expect_members(schedule, "6 7 8");

    /* Failed snapshots neither displace good ones nor accumulate. */
    sim_pause(&sim_snapshotter, true);
    run_until(15 * SIM_DAY);
    expect_members(schedule, "6 7 8 13");
    assert_true(has_reason(schedule, "LastFailed"));
    assert_memory_equal(get_time(schedule, "overdueTime"), "2026-01-15T08:05", 16);
    sim_pause(&sim_snapshotter, false);
    run_until(18 * SIM_DAY);
    expect_members(schedule, "14 15 16");
    assert_true(has_reason(schedule, "OnSchedule"));

    /*
     * The clock is a year ahead for an hour. The snapshot from that hour must not remain the
     * latest.
     */
    sim_shift_wall_clock((int64_t)(365 * SIM_DAY));
    sim_run_for(SIM_HOUR);
    sim_shift_wall_clock(-(int64_t)(365 * SIM_DAY));
    run_until(28 * SIM_DAY);
    expect_members(schedule, "26 27 28");
    assert_string_equal(sim_name(find_member(schedule, 28)), "db-20260201-020000");
    assert_memory_equal(get_time(schedule, "lastSuccessfulTime"), "2026-02-01T02:", 14);
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 3);

    sim_delete(schedule);
    expect_members(schedule, "26 27 28");
    assert_false(has_gauge("suspended", "") || has_gauge("deadline_timestamp_seconds", ""));
}

void schedule_deletes_groups(void)
{
    (void)sim_create_filled_claim(NS, "a", "of-a");
    (void)sim_create_filled_claim(NS, "b", "of-b");
    const json_t *schedule =
        take_snapshot("db", OF_ALL, "schedule: '@hourly', snapshotsToKeep: 1");

    sim_allow_faults(false); /* After a fault, the snapshot might not use a group. */
    (void)await_member(schedule, 1);
    sim_allow_faults(true);
    const json_t *oldest = sim_next(DC_KUBE_GROUPSNAPSHOT, NS, NULL);
    assert_non_null(oldest);
    (void)await_member(schedule, 2);
    expect_members(schedule, "2");
    assert_null(sim_latest(oldest));
    assert_int_equal(sim_copies("of-a"), 2);
    sim_delete(schedule);
}

/*
 * A schedule ignores a copy with its label, and the snapshots of an earlier schedule with its
 * name.
 */
void schedule_recognises_its_own_snapshots(void)
{
    const json_t *first = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");

    (void)await_member(first, 1);
    const json_t *copy = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: db-20260105-020000, "
        "labels: {" SCHEDULE_LABEL ": db}}, spec: {source: {" OF_DATA "}}}");
    assert_string_equal(sim_name(await_member(first, 2)), "db-20260105-020001");
    expect_members(first, "2");
    sim_delete(first);
    const json_t *second = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");
    (void)await_member(second, 1);
    (void)await_member(second, 2);
    sim_delete(second);
    sim_settle();
    expect_members(first, "2");
    assert_true(is_in_phase(copy, "Succeeded"));
    assert_null(dc_json_at(sim_latest(copy), "status.schedule"));
}

void schedule_keeps_last_copies(void)
{
    const json_t *old = sim_create_filled_claim(NS, "old", "v0");

    (void)sim_create_filled_claim(NS, "data", "v1");
    const json_t *schedule =
        take_snapshot("db", OF_ALL, "schedule: '@hourly', snapshotsToKeep: 1");
    (void)await_member(schedule, 1);

    /* The workload drops a PVC. */
    sim_delete(old);
    (void)await_member(schedule, 2);
    (void)await_member(schedule, 3);
    expect_members(schedule, "1 3");
    assert_true(has_message(schedule, "is the last copy of PVC old"));

    /*
     * The workload gets a PVC that cannot be snapshotted. Partial snapshots must not displace a
     * complete one.
     */
    (void)sim_create(
        "{kind: PersistentVolume, metadata: {name: local}, spec: {capacity: {storage: 1Gi}, "
        "accessModes: [ReadWriteOnce], storageClassName: local, hostPath: {path: "
        "/data}}}\n---\n"
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS
        ", name: local}, spec: {volumeName: local, "
        "accessModes: [ReadWriteOnce], storageClassName: local, resources: {requests: "
        "{storage: 1Gi}}}}");
    (void)await_member(schedule, 4);
    (void)await_member(schedule, 5);
    expect_members(schedule, "1 3 5");
    assert_true(has_reason(schedule, "Incomplete") && has_message(schedule, "lacks PVC local"));
    sim_delete(schedule);
}

void schedule_keeps_snapshots_that_are_being_read(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");
    const json_t *restore = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                                       ", name: r}, spec: {snapshotName: %s, "
                                       "target: {kind: PersistentVolumeClaim, name: back}}}",
                                       sim_name(await_member(schedule, 1)));
    const json_t *export = sim_create(
        "{kind: VolumeExport, metadata: {namespace: " NS ", name: e}, spec: {source: "
        "{apiGroup: protection.decant.dev, kind: WorkloadSnapshot, name: %s}}}",
        sim_name(await_member(schedule, 2)));

    (void)await_member(schedule, 3);
    (void)sim_patch(schedule, "{spec: {suspend: true}}");
    expect_members(schedule, "1 2 3");
    (void)sim_patch_status(restore, "{status: {phase: Succeeded}}");
    sim_within(2 * SIM_SECOND, !find_member(schedule, 1));
    sim_delete(export);
    sim_within(2 * SIM_SECOND, !find_member(schedule, 2));
}

void schedule_outlasts_hung_storage(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', readyTimeoutSeconds: 21600");

    (void)await_member(schedule, 1);
    sim_settle();
    sim_pause(&sim_snapshot_uploader, true);
    run_until(3 * SIM_HOUR + 30 * SIM_MINUTE);
    expect_members(schedule, "1 2 3");
    assert_true(has_reason(schedule, "Overdue") &&
                has_reason(find_member(schedule, 2), "NotReadyYet"));
    run_until(7 * SIM_HOUR + 30 * SIM_MINUTE);
    expect_members(schedule, "1 2 3 4");
    assert_true(has_reason(schedule, "Stalled"));
    const json_t *oldest = find_member(schedule, 2);
    sim_await(is_in_phase(oldest, "Failed"));
    assert_true(has_reason(oldest, "DeadlineExceeded"));
    sim_await(find_member(schedule, 5));
    sim_pause(&sim_snapshot_uploader, false);
    (void)await_member(schedule, 5);
    sim_await(has_reason(schedule, "OnSchedule"));
    sim_run_for(SIM_MINUTE); /* until the failed snapshot is deleted */
    sim_delete(schedule);
}

/* The quota allows the schedule and two snapshots. */
static bool is_over_quota(const struct sim_request *r)
{
    return r->verb == DC_KUBE_CREATE && r->kind == DC_KUBE_WORKLOADSNAPSHOT &&
           sim_count(r->kind, NS) >= 3;
}

void schedule_deletes_a_snapshot_to_fit_a_quota(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 2");

    snapshot_world.refuses = is_over_quota;
    sim_allow_faults(false);
    (void)await_member(schedule, 1);
    (void)await_member(schedule, 2);
    sim_within(2 * SIM_HOUR, has_reason(schedule, "Refused"));
    assert_true(has_message(schedule, "exceeded quota"));
    sim_allow_faults(true);
    (void)sim_patch(schedule, "{spec: {snapshotsToKeep: 1}}");
    sim_within(SIM_MINUTE, !find_member(schedule, 1));
    sim_await(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 3 || !has_reason(schedule, "Refused"));
    assert_true(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 3 || !sim_is_calm());
    sim_within(SIM_MINUTE, find_member(schedule, 3));
    (void)await_member(schedule, 3);
    expect_members(schedule, "3");
    sim_delete(schedule);
}

static bool deletes_an_early_one(const struct sim_request *r)
{
    return r->verb == DC_KUBE_DELETE && r->kind == DC_KUBE_WORKLOADSNAPSHOT &&
           strcmp(r->name, "db-20260105-030000") < 0;
}

void schedule_continues_when_a_deletion_is_denied(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 1");

    snapshot_world.refuses = deletes_an_early_one;
    sim_allow_faults(false);
    for (int64_t number = 1; number <= 4; number++)
        (void)await_member(schedule, number);
    sim_within(20 * SIM_MINUTE, strcmp(list_members(schedule), "1 2 4") == 0);
    sim_await(has_message(schedule, "db-20260105-010000 cannot be deleted"));
    assert_true(has_reason(schedule, "OnSchedule") && has_message(schedule, "exceeded quota"));
    snapshot_world.refuses = NULL;
    sim_within(20 * SIM_MINUTE, strcmp(list_members(schedule), "4") == 0);
    sim_await(!has_message(schedule, "cannot be deleted"));
    sim_delete(schedule);
}

/* --- Limits on the snapshots of a volume --- */

static void set_driver_limit(int limit)
{
    sim_set_traits_at(sim_get_handle(sim_get(DC_KUBE_PVC, NS, "data")),
                      sim_yaml("{snapshotLimit: '%d'}", limit), 0);
}

static const json_t *take_three_of_seven(void)
{
    sim_allow_faults(false);
    const json_t *schedule = create_schedule("schedule: '@hourly', snapshotsToKeep: 7");

    for (int number = 1; number <= 3; number++)
        (void)await_member(schedule, number);
    sim_allow_faults(true);
    return schedule;
}

static void await_failure(const json_t *schedule, int64_t number)
{
    sim_within(2 * SIM_HOUR,
               dc_json_text_is(find_member(schedule, number), "status.phase", "Failed"));
}

void schedule_meets_the_drivers_limit(void)
{
    const json_t *schedule = take_three_of_seven();

    set_driver_limit(3);
    (void)sim_patch(find_member(schedule, 1), "{spec: {hold: true}}");
    (void)await_member(schedule, 4);
    expect_members(schedule, "1 3 4");
    sim_require_if_calm(sim_events(schedule, "SnapshotEvicted") == 1);

    /* All that remains is held, or is the last good one. */
    (void)sim_patch(find_member(schedule, 3), "{spec: {hold: true}}");
    await_failure(schedule, 5);
    expect_members(schedule, "1 3 4 5");
    sim_require_if_calm(sim_events(schedule, "SnapshotLimitReached") > 0);
    sim_delete(schedule);
}

void schedule_evicts_one_at_a_time(void)
{
    const json_t *schedule = take_three_of_seven();

    set_driver_limit(0);
    sim_within(2 * SIM_HOUR, !find_member(schedule, 1));
    sim_stop_controller();
    sim_start_controller(NULL);
    await_failure(schedule, 4);
    expect_members(schedule, "2 3 4");
    /* That eviction has not helped, so there is no second one. */
    await_failure(schedule, 5);
    assert_non_null(find_member(schedule, 2));

    /* A second eviction is allowed if an unrelated snapshot has taken the freed slot. */
    set_driver_limit(3);
    const json_t *manual =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: " NS
                   ", name: manual}, spec: {source: {persistentVolumeClaimName: data}}}");

    (void)await_member(schedule, 6);
    assert_null(find_member(schedule, 2));
    sim_delete(manual);
    sim_delete(schedule);
}

void schedule_respects_a_declared_limit(void)
{
    const json_t *schedule = take_three_of_seven();

    (void)sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
                    "{metadata: {annotations: {" DC_ANNOTATION_MAX_SNAPSHOTS ": '3'}}}");
    sim_within(2 * SIM_HOUR, sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, "db-20260105-040000"));
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL), 2);
    sim_require_if_calm(sim_now() < 4 * SIM_HOUR + SIM_MINUTE);
    (void)await_member(schedule, 4);
    expect_members(schedule, "2 3 4");
    sim_delete(schedule);
}

void schedule_for_a_nonexistent_date_is_reported(void)
{
    const json_t *schedule = create_schedule("schedule: '0 0 30 2 *'");

    sim_within(2 * SIM_SECOND, has_reason(schedule, "InvalidSchedule"));
    assert_true(has_message(schedule, "specifies a date that does not exist"));
    (void)sim_patch(schedule, "{spec: {schedule: '@hourly'}}");
    (void)await_member(schedule, 1);
    sim_delete(schedule);
}

static bool has_observed_its_spec(const json_t *schedule)
{
    return dc_json_int(sim_latest(schedule), "status.observedGeneration") ==
           dc_json_int(sim_latest(schedule), "metadata.generation");
}

/* Clients read the conditions as soon as observedGeneration matches. */
void edited_schedule_reports_on_its_new_times(void)
{
    const json_t *schedule = create_schedule("schedule: '@manual'");

    sim_await(has_observed_its_spec(schedule));
    (void)sim_patch(schedule, "{spec: {schedule: '0 0 30 2 *'}}");
    sim_await(has_observed_its_spec(schedule));
    assert_true(has_reason(schedule, "InvalidSchedule"));
    (void)sim_patch(schedule, "{spec: {schedule: '@yearly'}}");
    sim_await(has_observed_its_spec(schedule));
    assert_true(has_reason(schedule, "OnSchedule"));
    sim_delete(schedule);
}

/* A schedule's last snapshot outlives its TTL, and the schedule itself. */
void snapshots_expire_after_their_ttl(void)
{
    const json_t *schedule = create_schedule("schedule: '@hourly', ttlSeconds: 60");
    const json_t *brief = take_snapshot("brief", OF_DATA, "ttlSeconds: 1800");

    sim_run_for(29 * SIM_MINUTE);
    assert_true(is_in_phase(brief, "Succeeded"));
    sim_within(61 * SIM_SECOND, !sim_latest(brief));
    (void)await_member(schedule, 1);
    sim_run_for(10 * SIM_MINUTE);
    expect_members(schedule, "1");
    (void)await_member(schedule, 2);
    sim_within(2 * SIM_SECOND, !find_member(schedule, 1));
    sim_delete(schedule);
    sim_run_for(SIM_HOUR);
    expect_members(schedule, "2");
}
