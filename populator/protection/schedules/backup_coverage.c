// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/backup_coverage.c - finds the last backup of each PVC.
 *
 * The index maps a namespace and a PVC name to an array of backups. A schedule's backups do not
 * list all their volumes, but the last usable backup of each volume has it in lastCopyOf.
 */
#include "schedules/backup_coverage.h"

#include "base/num.h"
#include "base/time/retention.h"
#include "kube/object.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "schedules/live_backup.h"
#include "schedules/pvc_outcome.h"
#include "schedules/snapshot_losses.h"

static void add_backup(json_t *index, const json_t *export, const char *claim, json_t *backup)
{
    (void)dc_json_append(dc_json_object_at(index, dc_namespace(export)), claim,
                         json_incref(backup));
}

/* Adopted backups and those of releases up to 0.5.0 have only the due time in their name. */
static int64_t get_scheduled_capture_time(const json_t *entry)
{
    const int64_t due_s = dc_retention_parse_name_time(dc_json_text_or_empty(entry, "name"));

    if (dc_json_str(entry, "captureTime"))
        return dc_time_s(entry, "captureTime");
    if (due_s > 0)
        return due_s;
    return dc_time_s(entry, dc_json_str(entry, "startTime") ? "startTime" : "completionTime");
}

const json_t *dc_find_last_complete_backup(const json_t *list)
{
    const json_t *entry, *last = NULL;
    size_t i;

    json_array_foreach (list, i, entry)
        if (json_array_size(json_object_get(entry, "missingVolumes")) == 0 &&
            !json_object_get(entry, "losses"))
            last = entry;
    return last;
}

/* A clock that was ahead when the snapshot began must not postpone the next deadline. */
int64_t dc_get_last_capture_time(const json_t *export, const json_t *list)
{
    const json_t *last = dc_find_last_complete_backup(list);

    return last ? DC_MIN(get_scheduled_capture_time(last), dc_time_s(last, "completionTime"))
                : dc_time_s(export, "status.lastBackupTime");
}

static void index_scheduled_backup(json_t *index, const json_t *export, const json_t *entry,
                                   bool is_active)
{
    const json_t *name;
    size_t i;
    /* A PVC that is not in the last complete backup has left the schedule. */
    const bool is_scheduled =
        dc_time_s(entry, "completionTime") >= dc_time_s(export, "status.lastBackupTime") &&
        is_active;
    const json_t *schedule = is_scheduled ? export : NULL;
    const bool is_damaged = dc_json_str(entry, "damage") || dc_json_str(entry, "access") ||
                            dc_json_bool(entry, "suspect");
    const json_int_t drill_s =
        DC_MAX(dc_time_s(entry, "restoreTime"), dc_time_s(schedule, "status.lastRestoreTime"));
    dc_autojson json_t *backup = json_pack(
        "{ss ss* sI ss* ss* sb sI ss* ss* sO* sb}", "export", dc_name(export), "name",
        dc_json_str(entry, "name"), "captured", (json_int_t)get_scheduled_capture_time(entry),
        "readError", dc_json_str(export, "status.readError"), "completionTime",
        dc_json_str(entry, "completionTime"), "damaged", is_damaged, "drill", drill_s,
        "deadline", dc_json_str(schedule, "status.backupDeadline"), "drillDeadline",
        dc_json_str(schedule, "status.drill.deadline"), "losses",
        json_object_get(entry, "losses"), "live", dc_json_bool(entry, "liveFiles"));

    json_array_foreach (json_object_get(entry, "lastCopyOf"), i, name)
        add_backup(index, export, json_string_value(name), backup);
}

/* Returns when the data was captured, or 0 for the replaced volumes of an undo snapshot. */
static int64_t get_capture_time(const json_t *export, const json_t *source)
{
    if (!source || dc_json_text_is(export, "spec.source.kind", "PersistentVolumeClaim"))
        return dc_time_s(export, "metadata.creationTimestamp");
    return dc_json_at(source, "spec.undo") ? 0 : dc_time_s(source, "status.creationTime");
}

/* Even if the user has accepted that, such an export has only a part of the PVC. */
static bool omits_files(const json_t *export)
{
    const json_t *content = json_array_get(dc_json_at(export, "status.contents"), 0);

    return dc_losses_judge(
               &(struct dc_copy_facts){.left_out = dc_json_str(content, "leftOut")}) &
           DC_LOSS_FILES_OMITTED;
}

static void index_single_backup(json_t *index, const json_t *export, const json_t *source)
{
    dc_autojson json_t *backup =
        json_pack("{ss ss sI ss sO* sb}", "export", dc_name(export), "name", dc_name(export),
                  "captured", (json_int_t)get_capture_time(export, source), "completionTime",
                  dc_json_str(export, "status.push.completionTime"), "losses",
                  dc_json_at(export, "status.push.losses"), "live", dc_export_is_live(export));
    const json_t *volume;
    size_t i;

    if (!dc_json_text_is(export, "spec.source.kind", "PersistentVolumeClaim")) {
        json_array_foreach (dc_json_at(export, "status.push.volumes"), i, volume)
            if (!dc_json_str(volume, "error"))
                add_backup(index, export, dc_json_text_or_empty(volume, "name"), backup);
    } else if (!omits_files(export)) {
        add_backup(index, export, dc_json_text_or_empty(export, "spec.source.name"), backup);
    }
}

void dc_index_backups(json_t *index, const json_t *export, const json_t *source)
{
    const bool is_active = dc_json_str(source, "spec.schedule") &&
                           !dc_json_text_is(source, "spec.schedule", "@manual") &&
                           !dc_json_bool(source, "spec.suspend") &&
                           !dc_json_is_deleting(export);
    const json_t *entry;
    size_t i;

    /*
     * Skip the child exports of a schedule. Their parent lists each backup until it is deleted.
     */
    if (dc_json_str(export, "status.push.completionTime") &&
        !dc_find_owner(export, "VolumeExport"))
        index_single_backup(index, export, source);
    else
        json_array_foreach (dc_json_at(export, "status.snapshots"), i, entry)
            index_scheduled_backup(index, export, entry, is_active);
}

static enum dc_coverage_state judge_backup(const json_t *backup, int64_t now_s)
{
    if (dc_json_bool(backup, "damaged") || dc_json_str(backup, "readError"))
        return DC_COVERAGE_DAMAGED;
    if (json_object_get(backup, "losses"))
        return DC_COVERAGE_DEGRADED;
    if (!dc_json_str(backup, "deadline"))
        return DC_COVERAGE_UNSCHEDULED;
    return now_s > dc_time_s(backup, "deadline") ? DC_COVERAGE_OVERDUE : DC_COVERAGE_PROTECTED;
}

struct dc_coverage dc_judge_coverage(const json_t *index, const json_t *claim, int64_t now_s)
{
    const json_t *backups = json_object_get(json_object_get(index, dc_namespace(claim)),
                                            dc_name(claim)),
                 *backup;
    const int64_t created_s = dc_time_s(claim, "metadata.creationTimestamp");
    struct dc_coverage c = {0};
    size_t i;

    json_array_foreach (backups, i, backup) {
        const enum dc_coverage_state state = judge_backup(backup, now_s);
        const char *export = dc_json_str(backup, "export");
        const bool is_latest_of_export =
            !dc_json_text_is(json_array_get(backups, i + 1), "export", export);

        if (dc_json_int(backup, "captured") < created_s) {
            c.has_earlier_backups = true;
            continue;
        }
        if (is_latest_of_export && state > c.state) {
            c.state = state;
            c.export = export;
            c.read_error = dc_json_str(backup, "readError");
            c.losses = dc_losses_from_json(json_object_get(backup, "losses"));
            c.deadline_s = dc_time_s(backup, "deadline");
            c.is_drill_overdue = dc_json_str(backup, "drillDeadline") &&
                                 now_s > dc_time_s(backup, "drillDeadline");
        }
        if (!dc_json_bool(backup, "damaged") && !json_object_get(backup, "losses") &&
            dc_time_s(backup, "completionTime") > c.backup_s) {
            c.backup = dc_json_str(backup, "name");
            c.backup_export = export;
            c.has_live_files = dc_json_bool(backup, "live");
            c.capture_s = dc_json_int(backup, "captured");
            c.backup_s = dc_time_s(backup, "completionTime");
        }
        if (dc_json_int(backup, "drill") > created_s)
            c.drill_s = DC_MAX(c.drill_s, dc_json_int(backup, "drill"));
    }
    /* All of its exports have this state, so report the one with the latest backup. */
    if (c.state == DC_COVERAGE_UNSCHEDULED)
        c.export = c.backup_export;
    if (c.deadline_s == 0 && dc_pvc_is_excluded_as(claim, DC_PVC_LABELLED))
        c.state = DC_COVERAGE_EXCLUDED;
    else if (dc_judge_pvc(&(struct dc_pvc_facts){.claim = claim, .had_data = backups != NULL})
                 .outcome == DC_PVC_NO_DATA)
        c.state = DC_COVERAGE_NO_DATA;
    return c;
}

const char *dc_coverage_name(enum dc_coverage_state state)
{
    static const char *const names[DC_COVERAGE_STATES] = {
        "Unprotected", "Unscheduled", "Degraded", "Overdue",
        "Damaged",     "Protected",   "Excluded", "NoData"};

    return names[state];
}

bool dc_claim_needs_backup(const json_t *claim)
{
    return !dc_pvc_is_excluded_as(claim, DC_PVC_TEMPORARY) &&
           !dc_pvc_is_excluded_as(claim, DC_PVC_EPHEMERAL);
}
