// SPDX-License-Identifier: Apache-2.0
/* exports/backups/backup_list.c - decides a schedule's next backup, and when it is overdue. */
#include "exports/backups/backup_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "exports/bucket_layout.h"
#include "exports/controller.h"
#include "exports/drills/drill_record.h"
#include "exports/transfer/object_lock.h"
#include "runtime/schedule/schedule.h"
#include "schedules/backup_coverage.h"
#include "schedules/live_backup.h"

#define NAME_SIZE 254

#define CHAIN_USUAL 30
/* The number of backups listed if the export has neither retention nor object locks. */
#define LISTED_USUAL 100

/*
 * A backup may be late by one schedule period (at least GRACE_MIN_S), plus twice the time that
 * storing one takes (at most STORING_MAX_S).
 */
#define GRACE_MIN_S   120
#define STORING_MAX_S (12 * 3600)
#define NO_SCHEDULE_S 3600

static const json_t *get_last_entry(const json_t *list)
{
    return json_array_get(list, json_array_size(list) - 1);
}

bool dc_ex_is_scheduled(const json_t *export)
{
    return dc_ex_stores_workload(export) &&
           dc_json_text_is(export, "status.phase", "Scheduled");
}

bool dc_ex_follows_schedule(struct dc_view *v, const json_t *export)
{
    if (dc_ex_is_scheduled(export))
        return true;
    if (!dc_ex_stores_workload(export) || dc_json_str(export, "status.sourceUID"))
        return false;
    const json_t *source = dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(export),
                                       dc_ex_source_name(export));
    return dc_json_str(source, "spec.schedule") != NULL;
}

bool dc_ex_has_retention(const json_t *export)
{
    const struct dc_retention rules = dc_schedule_retention(export, NULL);

    return dc_retention_has_rule(&rules);
}

bool dc_ex_expects_schedule(const json_t *export)
{
    const bool has_fields = dc_ex_has_retention(export) || dc_json_at(export, "spec.fullEvery");

    return dc_ex_is_scheduled(export) ||
           (has_fields && !dc_json_str(export, "status.sourceUID"));
}

/* --- Chains --- */

static bool continues_chain(const json_t *list, size_t i)
{
    return dc_json_str(json_array_get(list, i), "changesSince") != NULL;
}

static size_t get_max_chain_length(const json_t *export)
{
    int64_t every = dc_json_int(export, "spec.fullEvery");
    int64_t keep = DC_MAX(dc_json_int(export, "spec.snapshotsToKeep"),
                          dc_json_int(export, "spec.retention.daily"));

    if (every > 0)
        return (size_t)every;
    return keep > 0 ? (size_t)DC_MIN(keep, CHAIN_USUAL) : CHAIN_USUAL;
}

static bool starts_retention_period(const json_t *export, const json_t *list,
                                    const char *snapshot)
{
    const size_t n = json_array_size(list);
    dc_autofree struct dc_retained *series = dc_xcalloc(n, sizeof *series);
    struct dc_err ignored = {0}; /* The schedule reports an invalid time zone. */
    struct dc_zone zone;

    if (dc_zone_load(dc_json_text_or_empty(export, "status.timeZone"), &zone, &ignored) != 0)
        return false;
    for (size_t i = 0; i < n; i++)
        series[i] =
            (struct dc_retained){.time_s = dc_retention_parse_name_time(
                                     dc_json_text_or_empty(json_array_get(list, i), "name")),
                                 .base = continues_chain(list, i)};
    const struct dc_retention rules = dc_schedule_retention(export, &zone);
    return dc_retention_needs_full_backup(&rules, series, n,
                                          dc_retention_parse_name_time(snapshot));
}

/* Returns the name of the base for an incremental backup, or NULL to take a full backup. */
static json_t *choose_base(const json_t *export, const char *snapshot)
{
    const json_t *list = dc_json_at(export, "status.snapshots");
    const size_t n = json_array_size(list);
    size_t length = 1;

    while (length <= n && continues_chain(list, n - length))
        length++;
    return n > 0 && length < get_max_chain_length(export) && dc_ex_can_continue_chain(list) &&
                   !starts_retention_period(export, list, snapshot)
               ? dc_json_at(json_array_get(list, n - 1), "name")
               : NULL;
}

/* --- The child VolumeExport --- */

static json_t *make_destination(const json_t *export, const char *snapshot)
{
    json_t *made = dc_ex_object_destination(dc_ex_destination(export), snapshot);
    json_t *base = choose_base(export, snapshot);

    (void)json_object_del(made, "changesSince");
    if (base)
        (void)dc_json_put(made, "changesSince", json_incref(base));
    return made;
}

/*
 * The child's name is the export's name plus the snapshot's timestamp, so several exports can
 * share a schedule.
 */
static const char *format_child_name(const json_t *export, const char *snapshot,
                                     char ret[NAME_SIZE])
{
    const size_t len = strlen(snapshot), time = sizeof "20260131-020000" - 1;

    (void)snprintf(ret, NAME_SIZE, "%.200s-%.15s",
                   dc_json_text_or_empty(export, "metadata.name"),
                   snapshot + len - DC_MIN(len, time));
    return ret;
}

json_t *dc_ex_build_child_export(const json_t *export, const char *snapshot)
{
    char name[NAME_SIZE];
    json_t *metadata =
        dc_ex_owned_metadata(export, format_child_name(export, snapshot, name), NULL);
    json_t *source = json_pack("{ss ss}", "kind", "WorkloadSnapshot", "name", snapshot);
    json_t *spec = json_pack("{so so sO* sO* ss}", "source", source, "destination",
                             make_destination(export, snapshot), "include",
                             dc_json_at(export, "spec.include"), "acceptedLosses",
                             dc_json_at(export, "spec.acceptedLosses"), "ttlDuration", "168h");

    return dc_assemble_object(DC_KUBE_VOLUMEEXPORT, metadata, spec);
}

/*
 * A status without backupDeadline is from a release that did not write status.storing. Its
 * child, which may still be running, is recognised by the owner reference.
 */
static bool is_child_wanted(const json_t *export, const json_t *other, const char *snapshot)
{
    if (dc_json_str(export, "status.backupDeadline"))
        return dc_json_text_is(export, "status.storing.name", snapshot);
    return dc_json_find(dc_json_at(other, "metadata.ownerReferences"), "uid",
                        dc_json_text_or_empty(export, "metadata.uid")) != NULL;
}

/*
 * Returns true if the name has the form of this schedule's backups. Checking the list is not
 * enough, because a base may vanish from the bucket while the child runs.
 */
static bool belongs_to_schedule(const json_t *export, const char *name)
{
    char expected[DC_SCHEDULED_NAME_SIZE];

    return strcmp(name, dc_scheduled_name(dc_ex_source_name(export),
                                          dc_retention_parse_name_time(name), expected)) == 0;
}

bool dc_ex_is_child(const json_t *export, const json_t *other)
{
    const char *snapshot = dc_json_text_or_empty(other, "spec.source.name");
    const char *base = dc_json_str(other, "spec.destination.changesSince");
    const json_t *list = dc_json_at(export, "status.snapshots");
    char name[NAME_SIZE];

    if (!dc_json_text_is(export, "status.phase", "Scheduled") ||
        !dc_ex_stores_workload(other) ||
        !dc_json_text_is(other, "metadata.namespace",
                         dc_json_text_or_empty(export, "metadata.namespace")) ||
        !dc_json_text_is(other, "metadata.name", format_child_name(export, snapshot, name)) ||
        !is_child_wanted(export, other, snapshot))
        return false;
    dc_autojson json_t *to = dc_ex_object_destination(dc_ex_destination(export), snapshot);
    dc_autojson json_t *has = json_deep_copy(dc_json_at(other, "spec.destination"));
    (void)json_object_del(to, "changesSince");
    (void)json_object_del(has, "changesSince");
    return json_equal(to, has) &&
           (!base || dc_json_find(list, "name", base) || belongs_to_schedule(export, base));
}

static void index_by_child_name(const json_t *export, struct dc_keys *ret)
{
    const char *snapshot = dc_json_str(export, "status.storing.name");
    char name[NAME_SIZE];

    if (snapshot)
        dc_keys_add(ret, dc_namespace(export), format_child_name(export, snapshot, name));
}

static const struct dc_index by_child = {DC_KUBE_VOLUMEEXPORT, index_by_child_name};

static bool is_child_present(const json_t *export, const json_t *child)
{
    return dc_ex_is_child(export, child) &&
           (!dc_json_is_deleting(child) ||
            (dc_ex_has_stored(child) && !dc_json_find(dc_json_at(export, "status.snapshots"),
                                                      "name", dc_ex_source_name(child))));
}

const json_t *dc_ex_find_child(struct dc_view *v, const json_t *export)
{
    const char *snapshot = dc_json_str(export, "status.storing.name");
    const json_t *child;
    char name[NAME_SIZE];
    size_t i;

    if (snapshot) {
        child = dc_view_get(v, DC_KUBE_VOLUMEEXPORT, dc_namespace(export),
                            format_child_name(export, snapshot, name));
        return is_child_present(export, child) ? child : NULL;
    }
    const json_t *owned = dc_view_owned(v, DC_KUBE_VOLUMEEXPORT, export);
    json_array_foreach (owned, i, child)
        if (is_child_present(export, child))
            return child;
    return NULL;
}

const json_t *dc_ex_find_owner(struct dc_view *v, const json_t *export)
{
    const json_t *asking = dc_view_find(v, &by_child, dc_namespace(export), dc_name(export));
    const json_t *other;
    size_t i;

    json_array_foreach (asking, i, other)
        if (dc_ex_is_child(other, export))
            return other;
    json_array_foreach (dc_json_at(export, "metadata.ownerReferences"), i, other) {
        const json_t *named =
            dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, dc_json_text_or_empty(other, "uid"));

        if (dc_ex_is_child(named, export))
            return named;
    }
    return export;
}

bool dc_ex_has_stored(const json_t *child)
{
    return dc_json_text_is(child, "status.phase", "Succeeded");
}

/* --- The list of backups --- */

/*
 * Prefers sequence numbers, because names and timestamps depend on a clock that may have been
 * wrong.
 */
bool dc_ex_is_newer_than_backups(const json_t *list, const json_t *snapshot)
{
    const char *name = dc_json_str(snapshot, "metadata.name");
    const char *schedule = dc_json_str(snapshot, "status.schedule.uid");
    const json_t *last = get_last_entry(list);

    if (!name || dc_json_find(list, "name", name))
        return false;
    if (schedule)
        return dc_scheduled_is_newer_than_backups(snapshot, list);
    return strcmp(name, dc_json_text_or_empty(last, "name")) > 0 ||
           dc_time_s(snapshot, "metadata.creationTimestamp") >
               dc_time_s(last, "completionTime");
}

static json_t *list_volumes(const json_t *child)
{
    dc_autojson json_t *volumes = dc_ex_list_included_volumes(child);
    json_t *names = json_array();
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        (void)json_array_append(names, json_object_get(volume, "name"));
    return names;
}

/* Describes the files omitted from the first volume that has omissions, or returns NULL. */
static json_t *describe_left_out(const json_t *child)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(child, "status.contents"), i, volume)
        if (dc_json_str(volume, "leftOut"))
            return json_sprintf("%s: %s", dc_json_text_or_empty(volume, "name"),
                                dc_json_str(volume, "leftOut"));
    return NULL;
}

static json_t *build_backup_entry(const json_t *export, const json_t *child)
{
    const json_t *push = dc_json_at(child, "status.push");

    return json_pack(
        "{sO sO* sO* sO* sO* sO* sO* sO* sO* sO* sO* ss* so* so so*}", "name",
        dc_json_at(child, "spec.source.name"), "changesSince",
        dc_json_at(child, "spec.destination.changesSince"), "manifests",
        json_object_get(push, "manifests"), "storedBytes", json_object_get(push, "storedBytes"),
        "captureTime", dc_json_at(export, "status.storing.captureTime"), "startTime",
        dc_json_at(child, "metadata.creationTimestamp"), "completionTime",
        json_object_get(push, "completionTime"), "lockedUntil",
        json_object_get(push, "lockedUntil"), "schedule",
        dc_json_at(export, "status.storing.schedule"), "missingVolumes",
        json_object_get(push, "missingVolumes"), "losses", json_object_get(push, "losses"),
        "volumeError", dc_ex_get_volume_error(child), "leftOut", describe_left_out(child),
        "lastCopyOf", list_volumes(child), "liveFiles",
        dc_export_is_live(child) ? json_true() : NULL);
}

size_t dc_ex_list_limit(const json_t *export)
{
    return dc_ex_has_retention(export) || dc_ex_lock_duration(export) > 0 ? DC_EX_LISTED_MAX
                                                                          : LISTED_USUAL;
}

void dc_ex_add_stored_backup(const json_t *export, const json_t *child, json_t *list)
{
    if (dc_ex_has_stored(child) && !dc_json_find(list, "name", dc_ex_source_name(child)))
        (void)json_array_append_new(list, build_backup_entry(export, child));
    for (size_t i = 0; json_array_size(list) > DC_EX_LISTED_MAX;) {
        if (dc_json_str(json_array_get(list, i), "hold") && i < LISTED_USUAL)
            i++;
        else
            (void)json_array_remove(list, i);
    }
}

/* --- Health --- */

int64_t dc_ex_last_backup(const json_t *export, const json_t *list)
{
    const json_t *last = dc_find_last_complete_backup(list);

    return last ? dc_time_s(last, "completionTime")
                : dc_time_s(export, "status.lastBackupTime");
}

/* An upload that has taken days must not make old data look fresh. */
static int64_t get_wait_start_time(const json_t *export, const json_t *list)
{
    const int64_t last_s = dc_get_last_capture_time(export, list);

    return last_s > 0 ? last_s : dc_time_s(export, "metadata.creationTimestamp");
}

int64_t dc_ex_known_deadline(const json_t *export)
{
    const int64_t deadline_s = dc_time_s(export, "status.backupDeadline");

    return deadline_s > 0
               ? deadline_s
               : get_wait_start_time(export, dc_json_at(export, "status.snapshots")) +
                     NO_SCHEDULE_S;
}

/*
 * Returns the longest duration among the recent backups, looking back far enough to include a
 * full one. The stops of a rolling snapshot may take longer than its upload, so they count.
 */
static int64_t get_longest_backup_duration(const json_t *export, const json_t *list,
                                           const json_t *schedule)
{
    const char *start =
        dc_json_bool(schedule, "spec.copy.rolling") ? "captureTime" : "startTime";
    const size_t n = json_array_size(list);
    int64_t longest_s = 0;

    for (size_t i = n - DC_MIN(n, get_max_chain_length(export)); i < n; i++) {
        const json_t *entry = json_array_get(list, i);
        const int64_t start_s = dc_time_s(entry, start);

        if (start_s > 0)
            longest_s = DC_MAX(longest_s, dc_time_s(entry, "completionTime") - start_s);
    }
    return longest_s;
}

int64_t dc_ex_deadline(const json_t *export, const json_t *list, const json_t *schedule)
{
    const int64_t since_s = get_wait_start_time(export, list);
    struct dc_err ignored = {0}; /* The schedule reports its own errors. */
    struct dc_schedule cron;

    (void)dc_schedule_read(schedule, since_s, &cron, &ignored);
    const int64_t overdue_s = dc_schedule_overdue(&cron, since_s, GRACE_MIN_S);
    return overdue_s == DC_SCHEDULE_NEVER
               ? dc_ex_known_deadline(export)
               : overdue_s + DC_MIN(2 * get_longest_backup_duration(export, list, schedule),
                                    STORING_MAX_S);
}
