// SPDX-License-Identifier: Apache-2.0
/* sim/exports_schedules.c - the scenarios of exports that follow a schedule; test_exports.c runs them. */
#include "base/num.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "sim/exports_fixture.h"

static const json_t *follow(const json_t *schedule, const char *more)
{
    prepare_backups(sim_namespace(schedule));
    return create_export(sim_namespace(schedule), "db", WORKLOAD, sim_name(schedule),
                         sim_text("%s, %s", to_bucket("db"), more));
}

static bool is_idle(const json_t *export)
{
    return dc_json_text_is(sim_latest(export), "status.phase", "Scheduled") &&
           !dc_json_at(sim_latest(export), "status.storing") &&
           sim_count(DC_KUBE_PVC, sim_namespace(export)) == 0;
}

static const char *store_next(const json_t *export, const json_t *schedule, struct snapshot s)
{
    const char *name = take_scheduled(schedule, s);

    sim_within(SIM_MINUTE, has_backup(export, name));
    sim_within(SIM_MINUTE, is_idle(export));
    return name;
}

static const char *folder_of(const char *name)
{
    return sim_text(BUCKET "/db/%s", name);
}

/* With chains of two backups, one chain is kept. Unrelated objects stay too. */
void follows_a_schedule(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@hourly");
    const json_t *export = follow(schedule, "snapshotsToKeep: 1, fullEvery: 2");

    sim_await(export_is(export, "Scheduled", "OnSchedule"));
    assert_string_equal(dc_json_str(get_ready(export), "status"), "False");
    sim_allow_faults(false);
    const char *first = store_next(export, schedule, (struct snapshot){0});
    const char *second = store_next(export, schedule, (struct snapshot){0});
    assert_non_null(sim_bucket_read(sim_text("%s/data.changes", folder_of(second))));
    sim_bucket_put(sim_text("%s/notes.zst", folder_of(second)), "mine");
    sim_allow_faults(true);
    const char *third = store_next(export, schedule, (struct snapshot){0});

    sim_await(count_backups(export) == 1 &&
              dc_json_text_is(get_ready(export), "status", "True"));
    assert_non_null(sim_bucket_read(sim_text("%s/data.zst", folder_of(third))));
    assert_int_equal(sim_bucket_count(folder_of(first)), 0);
    assert_int_equal(sim_bucket_count(folder_of(second)), 1);
    assert_int_equal(sim_count(DC_KUBE_VOLUMEEXPORT, "shop"), 1);
}

/* What happens on a day, and what the export reports that evening. */
static const struct day {
    const char *reason;
    struct snapshot snapshot;
    bool skipped, denied, undeletable, stuck;
} days[] = {
    {.reason = "OnSchedule"},
    {.reason = "OnSchedule"},
    {.reason = "OnSchedule"},
    {.reason = "OnSchedule"},
    {.reason = "Overdue", .skipped = true},
    {.reason = "OnSchedule"},
    {.reason = "Incomplete", .snapshot.lacks_logs = true},
    {.reason = "Incomplete", .snapshot.lacks_logs = true},
    {.reason = "Incomplete", .snapshot.lacks_logs = true},
    {.reason = "Incomplete", .snapshot.lacks_logs = true},
    {.reason = "Incomplete", .snapshot.lacks_logs = true},
    {.reason = "OnSchedule"},
    {.reason = "Waiting", .stuck = true},
    {.reason = "Waiting", .skipped = true},
    {.reason = "OnSchedule"},
    {.reason = "OnSchedule", .denied = true},
    {.reason = "OnSchedule", .undeletable = true},
    {.reason = "OnSchedule", .undeletable = true},
    {.reason = "OnSchedule", .snapshot.dropped_logs = true},
    {.reason = "OnSchedule", .snapshot.dropped_logs = true},
    {.reason = "OnSchedule", .snapshot.dropped_logs = true},
    {.reason = "OnSchedule", .snapshot.dropped_logs = true},
    {.reason = "OnSchedule", .snapshot.dropped_logs = true},
    {.reason = "OnSchedule", .snapshot.dropped_logs = true},
};

/* Problems with the bucket last for two hours. */
static void pass_day(const json_t *export, const json_t *schedule, const struct day *day)
{
    sim_bucket_is.denies = day->denied;
    sim_bucket_is.denies_deletes = day->undeletable;
    sim_pause(&copier, day->stuck);
    const char *name = day->skipped ? NULL : take_scheduled(schedule, day->snapshot);

    if (day->skipped) /* A stuck copy stays stuck. */
        sim_pause(&copier, true);
    for (int hour = 1; hour <= 24; hour++) {
        sim_run_for(SIM_HOUR);
        check_health(export, SIM_DAY);
        if (hour == 2 && day->denied)
            assert_string_equal(dc_json_str(get_ready(export), "status"), "False");
        if (hour == 2)
            sim_bucket_is.denies = sim_bucket_is.denies_deletes = false;
    }
    sim_require(export_is(export, "Scheduled", day->reason), "day %d ends with %s",
                (int)(day - days), sim_dump(get_ready(export)));
    assert_true(!name || has_backup(export, name) != day->stuck);
}

void follows_a_schedule_for_weeks(void)
{
    const json_t *schedule = create_schedule("shop", "db", "0 0 * * *");
    const json_t *export = follow(schedule, "snapshotsToKeep: 3, fullEvery: 2");

    sim_run_for(SIM_DAY);
    for (const struct day *day = days; day < days + DC_LEN(days); day++)
        pass_day(export, schedule, day);
    const size_t with_logs = count_backups(export);
    sim_patch(export, "{spec: {volumesToForget: [logs]}}");
    sim_await(count_backups(export) < with_logs && count_backups(export) <= 4);
    /*
     * The URL has one marker. Each backup has a marker, manifests, an index and a data object.
     */
    sim_await(sim_bucket_count(BUCKET) == 1 + 4 * count_backups(export));
    assert_null(dc_json_at(sim_latest(export), "status.unfinished"));
    if (sim_is_calm())
        assert_in_range(sim_requests(DC_KUBE_LIST, DC_KUBE_WORKLOADSNAPSHOT), 1, 2);
}

/* An endless push is abandoned for a later snapshot, and its objects are deleted. */
void gives_up_a_push(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@hourly");
    const json_t *export = follow(schedule, "snapshotsToKeep: 2");

    sim_bucket_is.push_ms = SIM_MINUTE;
    const char *first = take_scheduled(schedule, (struct snapshot){0});
    sim_await(sim_attached_exports() == 2);
    sim_bucket_is.denies = true;
    sim_await(export_is(export, "Scheduled", "Waiting"));
    const char *second = take_scheduled(schedule, (struct snapshot){0});
    sim_within(2 * SIM_HOUR,
               !dc_json_text_is(sim_latest(export), "status.storing.name", first));
    sim_bucket_is.denies = false;
    sim_await(has_backup(export, second) && sim_bucket_count(folder_of(first)) == 0);
}

static const char *get_metric(const char *name, const char *ns)
{
    const char *series = sim_text(
        "\ndecant_backup_%s_timestamp_seconds{namespace=\"%s\",name=\"db\"} ", name, ns);
    const char *at = strstr(sim_metrics(), series);

    return at ? sim_text("%.*s", (int)strcspn(at + strlen(series), "\n"), at + strlen(series))
              : NULL;
}

static const char *get_seconds(const json_t *export, const char *path)
{
    return sim_text("%lld", (long long)dc_time_s(sim_latest(export), path));
}

/*
 * Both schedules use the same snapshot names. The second takes over the prefix when the first
 * is gone, but leaves its backups alone.
 */
void two_schedules_compete(void)
{
    const json_t *shop = create_schedule("shop", "db", "@hourly"),
                 *test = create_schedule("test", "db", "@hourly");
    const json_t *owner = follow(shop, "snapshotsToKeep: 30");

    sim_allow_faults(false);
    const char *first = take_scheduled(test, (struct snapshot){0});
    assert_string_equal(store_next(owner, shop, (struct snapshot){0}), first);
    sim_allow_faults(true);
    const json_t *rival = follow(test, "snapshotsToKeep: 1, fullEvery: 1");
    sim_await(export_is(rival, "Scheduled", "FolderTaken") &&
              export_says(rival, "VolumeExport shop/db"));
    assert_int_equal(sim_count(DC_KUBE_VOLUMEEXPORT, "test"), 1);

    sim_delete(shop);
    sim_await(export_is(owner, "Scheduled", "SourceNotFound"));
    assert_string_equal(dc_json_str(get_ready(owner), "status"), "False");
    sim_delete_with(owner, DC_KUBE_FOREGROUND);
    sim_await(export_is(rival, "Scheduled", "FolderTaken") && export_says(rival, "is skipped"));
    for (int i = 0; i < 2; i++) {
        const char *name = take_scheduled(test, (struct snapshot){0});

        sim_await(has_backup(rival, name) && count_backups(rival) == 1 && is_idle(rival));
    }
    assert_false(has_backup(rival, first));
    assert_string_equal(sim_bucket_recover(folder_of(first), "data"),
                        content_of("shop", first, "data"));
}

static void adopt_from(const json_t *export, const char *uid)
{
    sim_patch(export, "{spec: {adoptFrom: ['%s']}}", uid);
}

/*
 * Adoption requires the UID of the deleted export. Adopted backups are continued and pruned
 * like the export's own.
 */
void adopts_earlier_backups(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@hourly");
    const json_t *lost = follow(schedule, "fullEvery: 3");

    sim_allow_faults(false);
    const char *first = store_next(lost, schedule, (struct snapshot){0});
    const char *second = store_next(lost, schedule, (struct snapshot){0});
    const json_t *other = create_export("shop", "other", WORKLOAD, "none", to_bucket("other"));
    delete_and_await(lost);
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, "shop", first));
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, "shop", second));
    sim_settle(); /* Otherwise the new export begins to store a deleted snapshot. */
    const json_t *heir =
        create_export("shop", "heir", WORKLOAD, "db",
                      sim_text("%s, snapshotsToKeep: 1, fullEvery: 3", to_bucket("db")));
    sim_await(export_is(heir, "Scheduled", "OnSchedule"));
    adopt_from(heir, sim_uid(other));
    sim_await(export_is(heir, "Scheduled", "OwnerExists"));
    adopt_from(heir, sim_uid(schedule));
    sim_await(dc_json_at(sim_latest(heir), "status.adoptedFrom"));
    assert_int_equal(count_backups(heir), 0);

    sim_allow_faults(true);
    adopt_from(heir, sim_uid(lost));
    sim_await(has_backup(heir, first) && has_backup(heir, second));
    const char *third = store_next(heir, schedule, (struct snapshot){0});
    assert_non_null(sim_bucket_read(sim_text("%s/data.changes", folder_of(third))));
    assert_int_equal(count_backups(heir), 3);
    sim_allow_faults(false);
    (void)store_next(heir, schedule, (struct snapshot){0});
    assert_int_equal(count_backups(heir), 4);
    confirm_deletion(heir);
    sim_await(count_backups(heir) == 1 && sim_bucket_count(folder_of(first)) == 0 &&
              sim_bucket_count(folder_of(second)) == 0);
}

void reports_a_schedules_backups_in_metrics(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@hourly"),
                 *export = follow(schedule, "snapshotsToKeep: 1");

    create_export("test", "db", WORKLOAD, "none",
                  sim_text("%s, snapshotsToKeep: 1", to_bucket("other")));
    store_next(export, schedule, (struct snapshot){0});
    sim_start_controller(NULL);
    sim_run_for(SIM_MINUTE);
    assert_string_equal(get_metric("last_success", "shop"),
                        get_seconds(export, "status.lastBackupTime"));
    assert_string_equal(get_metric("deadline", "shop"),
                        get_seconds(export, "status.backupDeadline"));
    assert_string_equal(get_metric("last_success", "test"), "0");
    assert_in_range(strtoll(get_metric("last_capture", "shop"), NULL, 10), 1,
                    strtoll(get_metric("last_success", "shop"), NULL, 10) - 1);
    assert_non_null(strstr(sim_metrics(), "_failing{namespace=\"shop\",name=\"db\"} 0\n"));

    sim_patch_status(schedule,
                     "{conditions: [{type: Scheduled, status: 'False', reason: Failing, "
                     "message: none, lastTransitionTime: '%s'}]}",
                     sim_timestamp());
    sim_within(2 * SIM_SECOND, export_is(export, "Scheduled", "SourceNotReady"));
    sim_within(2 * SIM_SECOND,
               strstr(sim_metrics(), "_failing{namespace=\"shop\",name=\"db\"} 1\n"));
    sim_delete(export);
    sim_run_for(SIM_MINUTE);
    assert_null(strstr(sim_metrics(), "_failing{namespace=\"shop\""));
    assert_null(get_metric("last_success", "shop"));
    assert_non_null(get_metric("last_success", "test"));
}

/* Anybody can write names, labels and owner references. */
void ignores_objects_with_forged_names_and_labels(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@hourly"),
                 *export = follow(schedule, "snapshotsToKeep: 1, fullEvery: 1");

    sim_allow_faults(false);
    const char *first = store_next(export, schedule, (struct snapshot){0});
    sim_allow_faults(true);
    take_snapshot((struct snapshot){
        .ns = "shop", .name = "db-before-upgrade", .labels = DC_LABEL_SCHEDULE ": db"});
    prepare_backups("test");
    for (int i = 0; i < 2; i++) {
        const char *ns = i == 0 ? "test" : "shop", *name = "db-20990101-000000";
        const json_t *other = back_up(ns, name, i == 0 ? "elsewhere" : sim_text("db/%s", name));

        sim_patch(other,
                  "{metadata: {finalizers: [example.org/stay], ownerReferences: "
                  "[{apiVersion: protection.decant.dev/v1alpha1, kind: VolumeExport, name: db, "
                  "uid: %s}]}}",
                  sim_uid(export));
        sim_await(export_is(other, "Succeeded", "Pushed") ||
                  dc_json_is_deleting(sim_latest(other)));
        sim_run_for(SIM_MINUTE);
        assert_true(count_backups(export) == 1 && has_backup(export, first));
        sim_set_finalizer(other, "example.org/stay", false);
        delete_and_await(other);
    }
    store_next(export, schedule, (struct snapshot){0});
    sim_await(!has_backup(export, first));
    assert_non_null(sim_bucket_recover(folder_of("db-20990101-000000"), "data"));
}

/*
 * Version 0.1 has left a backup without a marker, a running child export, and a status without
 * a deadline. The schedule waits for the agents, which are upgraded last.
 */
void continues_a_schedule_of_an_earlier_release(void)
{
    const json_t *schedule = create_schedule("shop", "db", "@hourly"),
                 *export = follow(schedule, "snapshotsToKeep: 1, fullEvery: 1");

    sim_allow_faults(false);
    const char *first = store_next(export, schedule, (struct snapshot){0});
    const char *second = take_scheduled(schedule, (struct snapshot){0});
    sim_await(sim_attached_exports() == 2);
    sim_stop_controller();
    sim_bucket_is.released = true;
    sim_bucket_erase(sim_text("%s/.decant-owner", folder_of(first)));
    sim_bucket_erase(sim_text("%s/.decant-owner", folder_of(second)));
    sim_restart_exports("node-1");
    sim_restart_exports("node-2");
    sim_patch_status(export, "{backupDeadline: null, lastBackupTime: null, storing: null}");
    sim_allow_faults(true);
    sim_start_controller(NULL);
    sim_run_for(10 * SIM_MINUTE);
    sim_await(export_says(export, "finish the upgrade"));
    assert_int_equal(sim_bucket_count(folder_of(second)), 0);
    assert_non_null(sim_bucket_recover(folder_of(first), "data"));
    sim_bucket_is.released = false;
    sim_within(SIM_HOUR, has_backup(export, second) && count_backups(export) == 1 &&
                             sim_bucket_count(folder_of(first)) == 0);
}

static bool has_old_crd;

bool prune_status(const struct sim_request *request, struct sim_reply *ret)
{
    if (!has_old_crd || request->kind != DC_KUBE_VOLUMEEXPORT || !request->subresource)
        return false;
    struct sim_request pruned = *request;
    json_t *body = sim_keep(json_deep_copy(request->body));
    json_t *status = json_object_get(json_array_get(body, json_array_size(body) - 1), "value");

    (void)json_object_del(status, "backupDeadline");
    (void)json_object_del(status, "storing");
    pruned.body = body;
    *ret = sim_send(&pruned);
    return true;
}

void waits_for_its_crd(void)
{
    has_old_crd = true;
    const json_t *schedule = create_schedule("shop", "db", "@hourly"),
                 *export = follow(schedule, "");
    const char *name = take_scheduled(schedule, (struct snapshot){0});

    sim_within(10 * SIM_SECOND, export_is(export, "Scheduled", "Unsupported"));
    sim_run_for(5 * SIM_MINUTE);
    assert_int_equal(sim_count(DC_KUBE_VOLUMEEXPORT, "shop"), 1);
    has_old_crd = false;
    sim_await(has_backup(export, name) && export_is(export, "Scheduled", "OnSchedule"));
}
