// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/upgrade_exception.c - decides which schedules and children have an
 * exception. The fields are defined in deploy/crds/volumeexports.yaml.
 */
#include "shared/volumes/upgrade_exception.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text_list.h"
#include "runtime/schedule/schedule.h"
#include "runtime/storage/storage_class.h"
#include "schedules/scheduled_snapshot.h"
#include "shared/volumes/operation_copy.h"

/* The limit of the CRDs. */
#define STORAGE_MAX       100
#define STORAGE_NAME_SIZE 280

#define MESSAGE_SIZE 1024

/* --- Storage --- */

/*
 * A StorageClass stands for the volumes that it provisions. Static PVs of one class can have
 * any driver, so each stands for itself. `pv` may be NULL.
 */
static const char *format_storage(const json_t *class, const json_t *pv,
                                  char ret[STORAGE_NAME_SIZE])
{
    const char *driver = dc_json_str(pv, "spec.csi.driver");

    if (class && !dc_class_is_static(class) &&
        (!driver || dc_json_text_is(class, "provisioner", driver)))
        (void)snprintf(ret, STORAGE_NAME_SIZE, "StorageClass/%s", dc_name(class));
    else if (pv)
        (void)snprintf(ret, STORAGE_NAME_SIZE, "PersistentVolume/%s", dc_name(pv));
    else
        return NULL;
    return ret;
}

static void add_storage(json_t *list, const json_t *class, const json_t *pv)
{
    char buffer[STORAGE_NAME_SIZE];
    const char *storage = format_storage(class, pv, buffer);

    if (storage && json_array_size(list) < STORAGE_MAX &&
        !dc_json_strings_contain(list, storage))
        json_array_append_new(list, json_string(storage));
}

/* A schedule reads the PVCs that it copies. */
static void add_copied_storage(struct dc_view *v, const json_t *snapshot, const json_t *volume,
                               json_t *list)
{
    const json_t *claim =
        dc_view_get(v, DC_KUBE_PVC, dc_namespace(snapshot), dc_json_str(volume, "claimName"));
    const char *pv = dc_json_text_is(volume, "claimUID", dc_uid(claim))
                         ? dc_json_str(claim, "spec.volumeName")
                         : NULL;

    if (dc_json_str(volume, "copyName"))
        add_storage(list, dc_class_of(v, json_object_get(volume, "claim")),
                    dc_view_get(v, DC_KUBE_PV, NULL, pv));
}

/* An export reads the copies, or the PVCs that it restores from VolumeSnapshots. */
static void add_exported_storage(struct dc_view *v, const json_t *snapshot,
                                 const json_t *volume, json_t *list)
{
    const char *chosen = dc_json_str(volume, "copyName")
                             ? dc_json_str(snapshot, "spec.copy.storageClassName")
                             : NULL;
    const json_t *claim =
        chosen ? dc_view_hold(v, json_pack("{s{ss}}", "spec", "storageClassName", chosen))
               : json_object_get(volume, "claim");

    add_storage(list, dc_class_of(v, claim), NULL);
}

/* --- The record --- */

/* Backups that are older than the export were stored by its predecessor. */
static bool has_stored_backup(const json_t *export)
{
    const int64_t created_s = dc_time_s(export, "metadata.creationTimestamp");
    const json_t *backup;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, backup)
        if (dc_time_s(backup, "completionTime") >= created_s)
            return true;
    return false;
}

/* Returns the storage that has been read for the schedule's snapshots, or NULL if none. */
static json_t *list_read_storage(struct dc_view *v, const json_t *schedule, bool is_export)
{
    dc_autojson json_t *list = json_array();
    const json_t *members = schedule ? dc_scheduled_members(v, schedule) : NULL;
    const json_t *snapshot, *volume;
    size_t i, k;

    json_array_foreach (members, i, snapshot) {
        if (!dc_json_text_is(snapshot, "status.phase", "Succeeded"))
            continue;
        json_array_foreach (dc_json_at(snapshot, "status.volumes"), k, volume)
            (is_export ? add_exported_storage : add_copied_storage)(v, snapshot, volume, list);
    }
    return json_array_size(list) > 0 ? dc_steal(list) : NULL;
}

static json_t *build_first_record(struct dc_view *v, const json_t *schedule)
{
    const bool is_export = dc_json_at(schedule, "spec.destination") != NULL;
    const bool has_destination = is_export && has_stored_backup(schedule);
    json_t *storage = NULL;

    if (has_destination)
        storage =
            list_read_storage(v,
                              dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(schedule),
                                          dc_json_str(schedule, "spec.source.name")),
                              true);
    else if (!is_export)
        storage = list_read_storage(v, schedule, false);
    return json_pack("{ss ss* so* ss*}", "uid", dc_uid(schedule), "since",
                     storage ? v->now : NULL, "storage", storage, "destination",
                     has_destination ? DC_DESTINATION_UNTESTED : NULL);
}

/* A backup tool may restore the status on another object. */
static const json_t *get_stored_record(const json_t *schedule)
{
    const json_t *record = dc_json_at(schedule, "status.upgradeExceptions");

    return dc_json_text_is(record, "uid", dc_uid(schedule)) ? record : NULL;
}

const json_t *dc_get_upgrade_exceptions(struct dc_view *v, const json_t *schedule)
{
    const json_t *stored = get_stored_record(schedule);

    if (stored)
        return stored;
    if (dc_json_text_is(schedule, "status.phase", "Scheduled") &&
        !dc_json_at(schedule, "status.upgradeExceptions"))
        return dc_view_hold(v, build_first_record(v, schedule));
    return dc_view_hold(v, json_pack("{ss}", "uid", dc_uid(schedule)));
}

/* --- Routes --- */

bool dc_export_keeps_route(struct dc_view *v, const json_t *owner, const json_t *pv)
{
    char storage[STORAGE_NAME_SIZE];

    return pv && dc_json_strings_contain(
                     json_object_get(dc_get_upgrade_exceptions(v, owner), "storage"),
                     format_storage(dc_class_of(v, pv), pv, storage));
}

/* Returns the schedule that has taken the snapshot, or NULL. */
static const json_t *find_schedule(struct dc_view *v, const json_t *snapshot)
{
    const json_t *schedule = dc_view_by_uid(
        v, DC_KUBE_WORKLOADSNAPSHOT, dc_json_text_or_empty(snapshot, "status.schedule.uid"));

    return dc_scheduled_is_member(schedule, snapshot) ? schedule : NULL;
}

bool dc_clone_keeps_route(struct dc_view *v, const json_t *claim, const json_t *source)
{
    const struct dc_operation_copy copy =
        dc_find_operation_copy(v, claim, DC_KUBE_WORKLOADSNAPSHOT);
    const json_t *schedule = copy.volume ? find_schedule(v, copy.operation) : NULL;

    return schedule && dc_json_text_is(copy.operation, "status.phase", "InProgress") &&
           !dc_json_str(copy.volume, "copyUID") &&
           dc_json_text_is(copy.volume, "claimUID",
                           dc_json_text_or_empty(source, "spec.claimRef.uid")) &&
           dc_export_keeps_route(v, schedule, source);
}

/* --- Destinations --- */

const char *dc_export_get_kept_peer(const json_t *owner)
{
    const char *peer = dc_json_str(get_stored_record(owner), "destination");

    return peer && strcmp(peer, DC_DESTINATION_UNTESTED) != 0 ? peer : NULL;
}

/* --- Reporting --- */

static void end_route_exception(json_t *record)
{
    (void)json_object_del(record, "storage"); /* Each may be absent. */
    (void)json_object_del(record, "since");
    (void)json_object_del(record, "keptRoute");
}

static void end_destination_exception(json_t *record)
{
    (void)json_object_del(record, "destination");
    (void)json_object_del(record, "denial");
}

/* An earlier release did not report its route, so its runs end no exception. */
static void update_route(json_t *record, const struct dc_exception_findings *f)
{
    const json_t *volume;
    size_t i;

    if (!json_object_get(record, "storage"))
        return;
    json_array_foreach (f->volumes, i, volume)
        if (dc_json_str(volume, "keptRoute")) {
            dc_copy_member(record, volume, "keptRoute");
            return;
        }
    if (dc_time_s(f->run, "metadata.creationTimestamp") > dc_time_s(record, "since"))
        end_route_exception(record);
}

static bool update_destination(json_t *record, const struct dc_exception_findings *f)
{
    if (f->is_destination_allowed)
        end_destination_exception(record);
    if (!f->denied_peer || (!dc_json_text_is(record, "destination", DC_DESTINATION_UNTESTED) &&
                            !dc_json_text_is(record, "destination", f->denied_peer)))
        return true;
    return dc_json_put(record, "destination", json_string(f->denied_peer)) &&
           dc_json_put(record, "denial", json_string(f->denial));
}

/* `cause` is NULL if the exception is not needed. */
static void report_exception(const struct dc_view *v, const json_t *schedule, const char *type,
                             const char *summary, const char *cause, struct dc_outcome *out)
{
    const bool was_needed = dc_json_has_condition(schedule, type);
    char message[MESSAGE_SIZE];

    if (!cause) {
        if (was_needed)
            dc_add_event(out, DC_KUBE_NORMAL, "UpgradeExceptionEnded",
                         "the exception %s has ended, and cannot be used again", type);
        return;
    }
    (void)snprintf(message, sizeof message,
                   "this schedule %s, which is allowed only because it did so before the "
                   "upgrade: %s",
                   summary, cause);
    dc_set_condition(out, v, schedule, type, true, type, message);
    if (!was_needed)
        dc_add_event(out, DC_KUBE_WARNING, type, "%s", message);
}

void dc_report_upgrade_exceptions(struct dc_view *v, const json_t *schedule,
                                  const struct dc_exception_findings *findings,
                                  struct dc_outcome *out)
{
    dc_autojson json_t *record = json_deep_copy(dc_get_upgrade_exceptions(v, schedule));
    const char *ends = dc_json_annotation(schedule, DC_ANNOTATION_END_EXCEPTIONS);

    if (ends && strcmp(ends, "true") == 0) {
        end_route_exception(record);
        end_destination_exception(record);
    }
    update_route(record, findings);
    out->incomplete |= !update_destination(record, findings) ||
                       json_object_set(out->status, "upgradeExceptions", record) != 0;
    report_exception(v, schedule, DC_ROUTE_KEPT, "reads untested storage without a reader pod",
                     dc_json_str(record, "keptRoute"), out);
    report_exception(v, schedule, DC_DESTINATION_KEPT,
                     "uses a destination that NetworkPolicies deny",
                     dc_json_str(record, "denial"), out);
}
