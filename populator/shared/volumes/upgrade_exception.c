// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/upgrade_exception.c - decides which schedules and children have an
 * exception. The fields are defined in deploy/crds/volumeexports.yaml.
 */
#include "shared/volumes/upgrade_exception.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "recovery/volumes.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "runtime/schedule/scheduled_snapshot.h"
#include "runtime/storage/storage_class.h"

/* The limit of the CRDs. */
#define STORAGE_MAX       100
#define STORAGE_NAME_SIZE 280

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

static bool lists_storage(const json_t *list, const char *storage)
{
    const json_t *item;
    size_t i;

    json_array_foreach (list, i, item)
        if (strcmp(json_string_value(item), storage) == 0)
            return true;
    return false;
}

static void add_storage(struct dc_view *v, json_t *list, const json_t *class, const json_t *pv)
{
    char buffer[STORAGE_NAME_SIZE];
    const char *storage = format_storage(class, pv, buffer);

    if (storage && json_array_size(list) < STORAGE_MAX && !lists_storage(list, storage))
        v->incomplete |= json_array_append_new(list, json_string(storage)) != 0;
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
        add_storage(v, list, dc_class_of(v, json_object_get(volume, "claim")),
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

    add_storage(v, list, dc_class_of(v, claim), NULL);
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

    return pv && lists_storage(json_object_get(dc_get_upgrade_exceptions(v, owner), "storage"),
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
    const json_t *owner = dc_find_owner(claim, "WorkloadSnapshot");

    if (!owner)
        return false;
    const json_t *snapshot = dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(claim),
                                         dc_json_str(owner, "name"));
    const json_t *volume =
        dc_json_find(dc_json_at(snapshot, "status.volumes"), "copyName", dc_name(claim));
    const json_t *schedule = find_schedule(v, snapshot);

    return schedule && dc_json_text_is(snapshot, "status.phase", "InProgress") &&
           !dc_json_str(volume, "copyUID") &&
           dc_json_text_is(volume, "claimUID",
                           dc_json_text_or_empty(source, "spec.claimRef.uid")) &&
           dc_export_keeps_route(v, schedule, source);
}

/* --- Destinations --- */

const char *dc_export_get_kept_peer(const json_t *owner)
{
    const char *peer = dc_json_str(get_stored_record(owner), "destination");

    return peer && strcmp(peer, DC_DESTINATION_UNTESTED) != 0 ? peer : NULL;
}

/* Whether `url` is that of an object in the backup `name`, and cannot leave that prefix. */
static bool is_in_backup(const json_t *export, const char *name, const char *url)
{
    dc_autojson json_t *joined =
        dc_recovery_join_url(dc_json_text_or_empty(export, "spec.destination.s3.url"), name);

    if (!joined)
        return false;
    const char *prefix = json_string_value(joined);
    const size_t len = strcspn(prefix, "#");

    return strncmp(url, prefix, len) == 0 && url[len] == '/' &&
           url[len + 1 + strcspn(url + len + 1, "/?#")] != '/';
}

const char *dc_import_get_kept_peer(struct dc_view *v, const json_t *import)
{
    const json_t *owner = dc_find_owner(import, "VolumeExport");
    char name[DC_SCHEDULED_NAME_SIZE];

    if (!owner)
        return NULL;
    const json_t *export =
        dc_view_get(v, DC_KUBE_VOLUMEEXPORT, dc_namespace(import), dc_json_str(owner, "name"));
    const json_t *drill = dc_json_at(export, "status.drill");
    const char *backup = dc_json_str(drill, "running.backup");

    (void)snprintf(name, sizeof name, DC_DRILL_PREFIX "%.40s-%" PRId64 "-%" PRId64,
                   dc_uid(export), dc_json_int(drill, "id"),
                   dc_json_int(drill, "running.volume"));
    return backup && strcmp(name, dc_name(import)) == 0 &&
                   is_in_backup(export, backup, dc_json_text_or_empty(import, "spec.s3.url"))
               ? dc_export_get_kept_peer(export)
               : NULL;
}
