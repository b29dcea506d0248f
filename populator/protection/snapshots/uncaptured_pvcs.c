// SPDX-License-Identifier: Apache-2.0
/* snapshots/uncaptured_pvcs.c - records the volumes that a snapshot does not contain. */
#include "snapshots/uncaptured_pvcs.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text/buf.h"
#include "base/text/text_list.h"
#include "runtime/storage/restored_claim.h"
#include "schedules/pvc_outcome.h"
#include "shared/source_spec/backup_source.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/expiry.h"
#include "snapshots/lineage.h"
#include "snapshots/objects.h"
#include "workloads/inline_volumes.h"

json_t *dc_ws_add_excluded_volume(json_t *status, const char *name, const char *reason,
                                  const char *fmt, ...)
{
    char message[DC_WS_TEXT_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(message, sizeof message, fmt, args);
    va_end(args);
    json_t *item = json_pack("{ss ss ss}", "name", name, "reason", reason, "message", message);

    return dc_json_append(status, "excludedVolumes", item) ? item : NULL;
}

void dc_ws_indicate_partial(json_t *status)
{
    const json_t *item;
    size_t i, n = 0;

    json_array_foreach (json_object_get(status, "excludedVolumes"), i, item)
        n += dc_get_recorded_outcome(item) == DC_PVC_MISSING ||
             dc_json_text_is(item, "reason", DC_PVC_NOT_A_CLAIM);
    if (n == 0)
        return;
    json_t *known = dc_json_find(json_object_get(status, "sourceIndications"), "indication",
                                 "PartialSnapshot");
    json_t *message = json_sprintf(
        "volumes that are not in this snapshot: %zu; see status.excludedVolumes", n);

    if (known)
        (void)dc_json_put(known, "message", message);
    else
        (void)dc_json_append(
            status, "sourceIndications",
            json_pack("{ss so}", "indication", "PartialSnapshot", "message", message));
}

void dc_ws_indicate_omitted_volumes(json_t *status, const json_t *workload)
{
    dc_autobuf struct dc_buf names = DC_BUF(200);
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(status, "excludedVolumes"), i, item) {
        const char *name = dc_json_text_or_empty(item, "name");

        if (dc_json_text_is(item, "reason", DC_PVC_NOT_A_CLAIM) &&
            dc_workload_stores_data_in(workload, name))
            (void)dc_buf_addf(&names, "%s%.63s", names.len > 0 ? ", " : "", name);
    }
    if (names.len > 0)
        (void)dc_json_append(
            status, "sourceIndications",
            json_pack("{ss so}", "indication", "VolumesOmitted", "message",
                      json_sprintf("the workload can write to volumes that are not PVCs, and "
                                   "that no snapshot contains: %s. Keep their data in a PVC",
                                   names.data)));
}

/* --- PVCs that had data --- */

static void add_name(json_t *names, json_t *name)
{
    if (json_is_string(name) && !dc_json_strings_contain(names, json_string_value(name)))
        (void)json_array_append(names, name);
}

/* Every volume in a bucket is in the lastCopyOf of one backup. */
static void add_stored_pvcs(json_t *names, const json_t *export)
{
    json_t *backup, *name;
    size_t i, j;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, backup)
        json_array_foreach (json_object_get(backup, "lastCopyOf"), j, name)
            add_name(names, name);
}

json_t *dc_ws_list_earlier_pvcs(struct dc_view *v, const json_t *snapshot)
{
    const json_t *all = dc_ws_list_similar_snapshots(v, snapshot), *other, *item;
    json_t *names = json_array();
    size_t i, j;

    json_array_foreach (all, i, other) {
        if (!json_equal(dc_json_at(other, "spec.source"), dc_json_at(snapshot, "spec.source")))
            continue;
        const json_t *volumes = dc_json_text_is(other, "status.phase", "Succeeded")
                                    ? dc_json_at(other, "status.volumes")
                                    : NULL;
        const json_t *exports =
            dc_json_str(other, "spec.schedule")
                ? dc_ws_list_exports_of(v, dc_namespace(other), dc_name(other))
                : NULL;

        json_array_foreach (volumes, j, item)
            add_name(names, json_object_get(item, "claimName"));
        json_array_foreach (exports, j, item)
            add_stored_pvcs(names, item);
    }
    return names;
}

/* A copy of another volume never held the data that it waits for. */
static bool is_being_recovered(struct dc_view *v, const json_t *claim)
{
    const char *from = dc_json_annotation(claim, DC_ANNOTATION_RECOVER_FROM);

    if (dc_json_str(claim, "spec.volumeName") || !dc_is_our_claim(claim) ||
        dc_needs_empty_volume(claim))
        return false;
    if (from)
        return strcmp(from, DC_RECOVER_EMPTY) != 0;
    if (strcmp(dc_claim_source_kind(claim), "Import") != 0 || dc_backup_is_copy(v, claim))
        return false;
    const json_t *import =
        dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(claim), dc_claim_source_name(claim));

    /* The PVCs in a backup's manifests record that backup, and have Imports with plain URLs. */
    if (!dc_json_at(import, "spec.backup"))
        return dc_lineage_parse(dc_json_annotation(claim, DC_ANNOTATION_LINEAGE)).from[0];
    const struct dc_lineage lineage = dc_backup_get_lineage(v, claim);
    const bool starts_empty = lineage.line[0] && !lineage.from[0];

    return !starts_empty;
}

void dc_ws_add_recovering_pvcs(struct dc_view *v, const json_t *claims, json_t *names)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim)
        if (is_being_recovered(v, claim))
            add_name(names, dc_json_at(claim, "metadata.name"));
}

/* --- PVCs that vanish --- */

static const json_t *get_claim(struct dc_view *v, const json_t *snapshot, const json_t *volume)
{
    return dc_view_get(v, DC_KUBE_PVC, dc_namespace(snapshot),
                       dc_json_str(volume, "claimName"));
}

/* A VolumeSnapshot that has its VolumeSnapshotContent does not need the PVC any more. */
static bool is_stuck(const json_t *volume_snapshot)
{
    return dc_json_label(volume_snapshot, DC_WS_LABEL_UID) &&
           dc_json_at(volume_snapshot, "status.error") &&
           !dc_json_str(volume_snapshot, "status.boundVolumeSnapshotContentName");
}

static bool is_group_member(struct dc_view *v, const json_t *group, const json_t *volume)
{
    dc_autojson json_t *one = json_pack("[o]", json_deep_copy(volume));

    dc_ws_group_find_members(one, group, dc_view_owned(v, DC_KUBE_SNAPSHOT, group));
    return dc_ws_group_has_all_members(one);
}

/*
 * The cache may lack a new PVC, so its absence counts only if the capture has failed too. The
 * PVC of a copy was read into the cache when the snapshot began.
 */
static bool has_vanished(struct dc_view *v, const json_t *snapshot, const json_t *group,
                         const json_t *volume)
{
    if (dc_ws_is_copied(volume))
        return !dc_json_str(volume, "copyUID") &&
               !dc_json_text_is(volume, "claimUID", dc_uid(get_claim(v, snapshot, volume)));
    const bool has_failed =
        group ? !is_group_member(v, group, volume)
              : is_stuck(dc_view_get(v, DC_KUBE_SNAPSHOT, dc_namespace(snapshot),
                                     dc_json_str(volume, "volumeSnapshotName")));

    return has_failed &&
           dc_judge_pvc(&(struct dc_pvc_facts){.claim = get_claim(v, snapshot, volume),
                                               .request = DC_PVC_BY_NAME})
                   .outcome != DC_PVC_CAPTURED;
}

static void delete_attempt(struct dc_view *v, const json_t *snapshot, const json_t *volume,
                           struct dc_outcome *out)
{
    const bool is_copy = dc_ws_is_copied(volume);
    const enum dc_kube_kind kind = is_copy ? DC_KUBE_PVC : DC_KUBE_SNAPSHOT;
    const json_t *attempt =
        dc_view_get(v, kind, dc_namespace(snapshot),
                    dc_json_str(volume, is_copy ? "copyName" : "volumeSnapshotName"));

    if (dc_is_owned_by(attempt, snapshot))
        dc_ws_delete_owned_object(snapshot, kind, attempt, out);
}

bool dc_ws_drop_vanished_pvc(struct dc_view *v, const json_t *snapshot,
                             const json_t *incomplete_group, struct dc_outcome *out)
{
    const json_t *volumes = dc_json_at(snapshot, "status.volumes"), *volume;
    size_t i;

    /* Without its last volume, the snapshot fails in the usual way. */
    if (!dc_json_text_is(snapshot, "status.phase", "InProgress") ||
        dc_json_is_deleting(snapshot) || json_array_size(volumes) < 2)
        return false;
    json_array_foreach (volumes, i, volume) {
        if (!has_vanished(v, snapshot, incomplete_group, volume))
            continue;
        dc_set_status(out, json_deep_copy(json_object_get(snapshot, "status")));
        (void)json_array_remove(json_object_get(out->status, "volumes"), i);
        (void)dc_ws_add_excluded_volume(out->status, dc_json_text_or_empty(volume, "claimName"),
                                        DC_PVC_NOT_FOUND,
                                        "it was deleted before it was captured");
        dc_ws_indicate_partial(out->status);
        delete_attempt(v, snapshot, volume, out);
        return true;
    }
    return false;
}
