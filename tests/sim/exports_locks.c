// SPDX-License-Identifier: Apache-2.0
/* sim/exports_locks.c - the scenarios of exports with objectLock; test_exports.c runs them. */
#include "base/time/clock.h"
#include "runtime/schedule/schedule.h"
#include "sim/exports_fixture.h"

#define DAY_S (24 * 3600)

static const json_t *export_locked(const char *duration, const char *more)
{
    prepare_backups("shop");
    return create_export("shop", "db", WORKLOAD, "db",
                         sim_text("destination: {s3: {url: '" BUCKET "/db', secretRef: login, "
                                  "objectLock: {mode: Compliance, duration: %s}}}%s",
                                  duration, more));
}

static int64_t find_lock(const char *folder, const char *name)
{
    return sim_bucket_locked_until(sim_text(BUCKET "/db%s/%s", folder, name));
}

/*
 * Despite faults, all objects are locked until the same date, and the manifests list the locked
 * versions.
 */
void locks_a_backup(void)
{
    (void)take_snapshot((struct snapshot){.ns = "shop", .name = "db"});
    sim_bucket_is.has_no_locks = true;
    const json_t *export = export_locked("2d", "");
    const int64_t until_s = dc_time_s(export, "metadata.creationTimestamp") + 2 * DAY_S;

    sim_await(export_says(export, "the bucket has no Object Lock"));
    assert_int_equal(sim_bucket_count(BUCKET), 0);
    sim_bucket_is.has_no_locks = false;
    sim_bucket_is.forgets_versions = 1;
    sim_within(SIM_HOUR, export_is(export, "Succeeded", "Pushed"));
    assert_int_equal(sim_bucket_is.forgets_versions, 0);
    assert_int_equal(dc_time_s(sim_latest(export), "status.push.lockedUntil"), until_s);
    assert_int_equal(find_lock("", "manifests.yaml"), until_s);
    assert_int_equal(find_lock("", "logs.zst"), until_s);
    assert_non_null(
        strstr(sim_bucket_read(BUCKET "/db/manifests.yaml"), ".decant-chain?versionId="));
    assert_null(strstr(sim_bucket_read(BUCKET "/db/manifests.yaml"), "objectLock"));
    assert_string_equal(sim_bucket_recover(BUCKET "/db", "data"),
                        content_of("shop", "db", "data"));
}

/* Such agents would ignore the lock, including the one that stores the manifests. */
void released_agents_lock_nothing(void)
{
    (void)take_snapshot((struct snapshot){.ns = "shop", .name = "db"});
    sim_bucket_is.released = true;
    const json_t *export = export_locked("2d", "");

    sim_await(export_is(export, "Pending", "AgentOutdated"));
    assert_int_equal(sim_bucket_count(BUCKET), 0);
    sim_bucket_is.released = false;
    sim_bucket_is.unknown = "StartExport";
    sim_run_for(10 * SIM_MINUTE);
    sim_await(export_is(export, "Pending", "AgentOutdated"));
    assert_int_equal(sim_bucket_count(BUCKET), 1); /* Only the marker. */
    sim_bucket_is.unknown = "StoreLockedObject";
    sim_within(SIM_HOUR, dc_json_text_is(sim_latest(export), "status.push.progress", "99%"));
    sim_run_for(10 * SIM_MINUTE);
    assert_null(sim_bucket_read(BUCKET "/db/manifests.yaml"));
    sim_bucket_is.unknown = NULL;
    sim_within(SIM_HOUR, export_is(export, "Succeeded", "Pushed"));
    assert_true(find_lock("", "manifests.yaml") > 0);
}

/* Backups continue meanwhile, and the export stays healthy. */
void retention_waits_for_locks(void)
{
    const json_t *schedule = create_schedule("shop", "db", "0 0 * * *");
    const json_t *export = export_locked("2d", ", snapshotsToKeep: 1, fullEvery: 2");
    const char *names[3];

    for (size_t i = 0; i < 3; i++) {
        sim_run_for(i > 0 ? SIM_DAY : 0);
        names[i] = take_scheduled(schedule, (struct snapshot){0});
        sim_within(SIM_HOUR, has_backup(export, names[i]));
    }
    const json_t *second =
        dc_json_find(dc_json_at(sim_latest(export), "status.snapshots"), "name", names[1]);
    assert_int_equal(find_lock(sim_text("/%s", names[0]), "data.zst"),
                     dc_time_s(second, "lockedUntil"));
    sim_await(export_says(export, sim_text("%s is deleted when its lock expires", names[1])) &&
              dc_json_text_is(get_ready(export), "status", "True"));
    const char *later = take_scheduled(schedule, (struct snapshot){0});
    sim_within(SIM_HOUR, has_backup(export, later));
    sim_run_for(20 * SIM_HOUR);
    assert_int_equal(count_backups(export), 4);
    sim_within(5 * SIM_HOUR, count_backups(export) == 2);
    assert_int_equal(sim_bucket_count(sim_text(BUCKET "/db/%s", names[0])), 0);
    sim_await(!export_says(export, "lock"));
    /* Retried with the hourly check. */
    if (sim_is_calm())
        assert_in_range(sim_bucket_is.locked_removals, 1, 26);
}

static const char *store_backup(const json_t *export, const json_t *schedule)
{
    sim_run_for(2 * SIM_SECOND);
    const char *name = take_scheduled(schedule, (struct snapshot){0});

    sim_await(has_backup(export, name));
    return name;
}

/*
 * Everything that a recovery reads is locked until the date in the status, at least 15 minutes
 * ahead. `whole` is the chain's full backup.
 */
static bool stays_locked(const json_t *export, const char *name, const char *whole)
{
    const int64_t until_s = dc_time_s(
        dc_json_find(dc_json_at(sim_latest(export), "status.snapshots"), "name", name),
        "lockedUntil");
    int64_t now_ms = 0;

    assert_true(dc_clock_parse(sim_timestamp(), &now_ms));
    assert_true(find_lock(sim_text("/%s", name), "manifests.yaml") >= until_s &&
                find_lock(sim_text("/%s", name), "data.decant-chain") >= until_s &&
                find_lock(sim_text("/%s", whole), "data.zst") >= until_s);
    return until_s - now_ms / 1000 >= 15 * 60;
}

/*
 * Locks are renewed for a held backup, its base, and the latest backup, even without new
 * backups. An export that adopts them does the same.
 */
void kept_backups_stay_locked(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@yearly");
    const json_t *export = export_locked("1h", ", snapshotsToKeep: 1, fullEvery: 3");

    sim_allow_faults(false);
    const char *whole = store_backup(export, schedule), *held = store_backup(export, schedule);
    sim_patch(export, "{spec: {holds: [%s]}}", held);
    const char *outdated = store_backup(export, schedule),
               *latest = store_backup(export, schedule);
    sim_allow_faults(true);
    for (int i = 0; i < 6; i++) {
        sim_run_for(16 * SIM_MINUTE);
        sim_within(SIM_MINUTE,
                   stays_locked(export, held, whole) && stays_locked(export, latest, latest));
    }
    assert_int_equal(sim_bucket_count(sim_text(BUCKET "/db/%s", outdated)), 0);
    assert_int_equal(find_lock(sim_text("/%s", held), ".decant-hold"), 0);

    sim_allow_faults(false);
    const char *owner = sim_uid(export);
    delete_and_await(export);
    sim_run_for(SIM_HOUR);
    export = create_export("shop", "heir", WORKLOAD, "db",
                           sim_text("destination: {s3: {url: '" BUCKET
                                    "/db', secretRef: login, objectLock: "
                                    "{mode: Compliance, duration: 1h}}}, adoptFrom: [%s]",
                                    owner));
    sim_await(stays_locked(export, held, whole) && stays_locked(export, latest, latest));

    /* The lock expires once nothing keeps the backup. */
    sim_bucket_put(sim_text(BUCKET "/db/%s/.decant-hold", held), NULL);
    sim_patch(export, "{spec: {snapshotsToKeep: 1}}");
    confirm_deletion(export);
    sim_within(35 * SIM_MINUTE, count_backups(export) == 1);
}

void a_lock_that_fails_stops_no_other(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@yearly");
    const json_t *export = export_locked("1h", ", fullEvery: 2");
    const char *lost = store_backup(export, schedule), *needy = store_backup(export, schedule),
               *other = store_backup(export, schedule);

    sim_bucket_is.unknown = "ExtendLocks";
    sim_within(SIM_HOUR, export_is(export, "Scheduled", "LockNotExtended") &&
                             export_says(export, "finish the upgrade"));
    sim_bucket_put(sim_text(BUCKET "/db/%s/.decant-owner", lost), NULL);
    sim_bucket_is.unknown = NULL;
    const char *latest = store_backup(export, schedule);
    sim_run_for(SIM_HOUR);
    sim_await(stays_locked(export, latest, other) && export_says(export, lost));
    assert_false(stays_locked(export, needy, lost));
    sim_patch(export, "{spec: {snapshotsToKeep: 1}}");
    sim_await(export_is(export, "Scheduled", "OnSchedule"));
}
