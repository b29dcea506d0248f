// SPDX-License-Identifier: Apache-2.0
/* snapshots/expiry.c - gathers the facts for retention.c, and deletes expired snapshots. */
#include "snapshots/expiry.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "runtime/storage/data_sources.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/pending_clones.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"

static bool is_in_phase(const json_t *object, const char *one, const char *other)
{
    return dc_json_text_is(object, "status.phase", one) ||
           dc_json_text_is(object, "status.phase", other);
}

/* --- Restores, exports and clones that read a snapshot --- */

static bool is_active(const json_t *reader)
{
    return !is_in_phase(reader, "Succeeded", "Failed") &&
           !dc_json_text_is(reader, "status.phase", "Terminated");
}

static void add_restored_snapshots(const json_t *restore, struct dc_keys *ret)
{
    if (!is_active(restore))
        return;
    dc_keys_add(ret, dc_namespace(restore), dc_json_str(restore, "spec.snapshotName"));
    dc_keys_add(ret, dc_namespace(restore), dc_json_str(restore, "status.undo.snapshotName"));
}

static void add_source_label(const json_t *export, struct dc_keys *ret)
{
    char label[DC_LABEL_SIZE];

    dc_keys_add(ret, dc_namespace(export),
                dc_label_value(dc_json_text_or_empty(export, "spec.source.name"), label));
}

const json_t *dc_ws_list_exports_of(struct dc_view *v, const char *ns, const char *source)
{
    static const struct dc_index by_source = {DC_KUBE_VOLUMEEXPORT, add_source_label};
    char label[DC_LABEL_SIZE];

    return dc_view_find(v, &by_source, ns, source ? dc_label_value(source, label) : NULL);
}

static bool is_read_by_export(const json_t *snapshot, const json_t *export)
{
    const char *source = dc_json_text_or_empty(export, "spec.source.name");

    if (dc_json_text_is(export, "spec.source.kind", "VolumeSnapshot"))
        return dc_json_find(dc_json_at(snapshot, "status.volumes"), "volumeSnapshotName",
                            source) != NULL;
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           (strcmp(source, dc_name(snapshot)) == 0 ||
            dc_scheduled_is_awaited(export, snapshot));
}

static bool has_active_export_among(struct dc_view *v, const json_t *snapshot,
                                    const char *source)
{
    const json_t *exports = dc_ws_list_exports_of(v, dc_namespace(snapshot), source), *export;
    size_t i;

    json_array_foreach (exports, i, export)
        if (is_active(export) && is_read_by_export(snapshot, export))
            return true;
    return false;
}

static bool is_being_exported(struct dc_view *v, const json_t *snapshot)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume)
        if (has_active_export_among(v, snapshot, dc_json_str(volume, "volumeSnapshotName")))
            return true;
    return has_active_export_among(v, snapshot, dc_name(snapshot)) ||
           has_active_export_among(v, snapshot, dc_json_label(snapshot, DC_LABEL_SCHEDULE));
}

static bool is_being_restored(struct dc_view *v, const json_t *snapshot)
{
    static const struct dc_index by_snapshot = {DC_KUBE_WORKLOADRESTORE,
                                                add_restored_snapshots};

    return dc_view_count(v, &by_snapshot, dc_namespace(snapshot), dc_name(snapshot)) != 0;
}

/*
 * Whether a PVC is waiting for a clone of the snapshot, or a DataSource offers it. Other
 * namespaces do not count, or any tenant could block the deletion of a snapshot.
 */
static bool is_being_cloned(struct dc_view *v, const json_t *snapshot)
{
    const char *ns = dc_namespace(snapshot);
    char key[DC_SOURCE_KEY_SIZE];
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "volumeSnapshotName");
        const char *copy = dc_json_str(volume, "copyName");

        (void)dc_source_key(copy ? "PersistentVolumeClaim" : "VolumeSnapshot",
                            copy ? copy : name, key);
        if (dc_has_pending_clone(v, ns, key, ns) || dc_ds_is_published(v, ns, key))
            return true;
    }
    return false;
}

/* --- Backups of a snapshot --- */

static bool is_good_backup_of(const json_t *snapshot, const json_t *backup)
{
    static const char *const flaws[] = {"damage", "suspect", "access", "outdated"};

    for (size_t i = 0; i < DC_LEN(flaws); i++)
        if (json_object_get(backup, flaws[i]))
            return false;
    return json_equal(dc_json_at(backup, "schedule.uid"),
                      dc_json_at(snapshot, "status.schedule.uid"));
}

/* The Intact condition shows that the export's list reflects the bucket. */
const json_t *dc_ws_find_good_backup(const json_t *snapshot, const json_t *export)
{
    const json_t *backup =
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", dc_name(snapshot));

    return dc_json_has_condition(export, "Intact") && is_good_backup_of(snapshot, backup)
               ? backup
               : NULL;
}

static void add_schedules_of_backups(const json_t *export, struct dc_keys *ret)
{
    const json_t *backup;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, backup)
        dc_keys_add(ret, dc_namespace(export), dc_json_str(backup, "schedule.uid"));
}

const json_t *dc_ws_find_any_good_backup(struct dc_view *v, const json_t *snapshot)
{
    static const struct dc_index by_schedule = {DC_KUBE_VOLUMEEXPORT, add_schedules_of_backups};
    const json_t *exports = dc_view_find(v, &by_schedule, dc_namespace(snapshot),
                                         dc_json_str(snapshot, "status.schedule.uid"));
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export) {
        const json_t *backup = dc_ws_find_good_backup(snapshot, export);

        if (backup)
            return backup;
    }
    return NULL;
}

/* --- The snapshots of a schedule --- */

static int64_t get_refusal_time(const json_t *snapshot)
{
    if (dc_json_at(snapshot, "status.copy.stopTime") ||
        dc_json_at(snapshot, "status.schedule.request"))
        return 0;
    return dc_time_s(snapshot, "status.copy.endTime");
}

/*
 * Uses the later of startTime and creationTime, because the storage's clock may be behind ours.
 */
static struct dc_ws_member observe_member(const json_t *snapshot, bool in_use)
{
    const int64_t cut_s = dc_time_s(snapshot, "status.creationTime");
    const int64_t start_s = dc_time_s(snapshot, "status.startTime");
    /* The backup has taken the place of the local copies. */
    const bool is_stored = dc_json_text_is(snapshot, "status.copy.phase", "Stored");
    const json_t *ready = dc_json_condition(snapshot, "Ready");

    return (struct dc_ws_member){
        .name = dc_name(snapshot),
        .object = snapshot,
        .ended = is_in_phase(snapshot, "Succeeded", "Failed"),
        .succeeded = dc_json_text_is(snapshot, "status.phase", "Succeeded"),
        .ready = is_stored || dc_json_bool(snapshot, "status.readyToUse"),
        .whole = is_stored ? !dc_snapshot_missing_claim(snapshot)
                           : dc_snapshot_is_complete(snapshot),
        .degraded = dc_snapshot_losses(snapshot) != 0,
        .loss_text =
            dc_json_at(snapshot, "status.losses") ? dc_json_str(ready, "message") : NULL,
        .in_use = in_use,
        .held = dc_json_bool(snapshot, "spec.hold"),
        .missing = dc_snapshot_missing_claim(snapshot),
        .volumes = dc_json_at(snapshot, "status.volumes"),
        .time_s = dc_json_str(snapshot, "status.creationTime") ? DC_MAX(cut_s, start_s) : 0,
        .refused_s = get_refusal_time(snapshot),
        .deadline_s = start_s + dc_json_int(snapshot, "spec.deadlineSeconds")};
}

struct dc_ws_member *dc_ws_observe_members(struct dc_view *v, const json_t *members)
{
    const json_t *member;
    struct dc_ws_member *taken = dc_xcalloc(json_array_size(members), sizeof *taken);
    size_t i;

    json_array_foreach (members, i, member) {
        const json_t *schedule = dc_view_by_uid(
            v, DC_KUBE_WORKLOADSNAPSHOT, dc_json_text_or_empty(member, "status.schedule.uid"));

        taken[i] = observe_member(member, is_being_restored(v, member) ||
                                              is_being_exported(v, member) ||
                                              is_being_cloned(v, member));
        taken[i].kept_in_bucket =
            json_object_get(dc_ws_find_any_good_backup(v, member), "lastCopyOf");
        taken[i].last_copy_ttl_s = dc_json_int(schedule, "spec.lastCopyTTLSeconds");
    }
    return taken;
}

bool dc_ws_is_held_or_read(struct dc_view *v, const json_t *snapshot)
{
    dc_autojson json_t *one = json_pack("[O]", snapshot);
    dc_autofree struct dc_ws_member *member = dc_ws_observe_members(v, one);

    return dc_ws_is_pinned(member);
}

void dc_ws_delete_member(struct dc_outcome *out, const json_t *schedule, const json_t *snapshot)
{
    char label[DC_LABEL_SIZE];

    dc_destroy_unchanged(
        out, DC_KUBE_WORKLOADSNAPSHOT, snapshot,
        dc_labelled_by(schedule, DC_LABEL_SCHEDULE, dc_label_value(dc_name(schedule), label)));
}

/* --- Time to live --- */

/*
 * Returns true if two snapshots with the same schedule label came from the same schedule, which
 * may have been deleted. Older releases did not write status.schedule, so their snapshots are
 * matched by the immutable spec.source.
 */
static bool is_sibling(const json_t *snapshot, const json_t *other)
{
    const char *uid = dc_json_str(snapshot, "status.schedule.uid");

    return uid ? dc_json_text_is(other, "status.schedule.uid", uid)
               : json_equal(dc_json_at(snapshot, "spec.source"),
                            dc_json_at(other, "spec.source"));
}

bool dc_ws_is_exempt_from_ttl(struct dc_view *v, const json_t *snapshot)
{
    const char *ns = dc_namespace(snapshot),
               *label = dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    dc_autojson json_t *siblings =
        label ? dc_scheduled_select(
                    dc_view_labelled(v, DC_KUBE_WORKLOADSNAPSHOT, ns, DC_LABEL_SCHEDULE, label),
                    is_sibling, snapshot)
              : json_pack("[O]", snapshot);
    dc_autofree struct dc_ws_member *taken = dc_ws_observe_members(v, siblings);
    const size_t n = json_array_size(siblings);

    for (size_t i = 0; i < n; i++)
        if (dc_json_is_same_object(taken[i].object, snapshot))
            return label ? dc_ws_must_keep_snapshot(taken, n, i) : dc_ws_is_pinned(&taken[i]);
    return true;
}

void dc_ws_delete_if_expired(struct dc_view *v, const json_t *snapshot, struct dc_outcome *out)
{
    const int64_t ttl_s = dc_json_int(snapshot, "spec.ttlSeconds");
    const int64_t left_s =
        ttl_s - (v->wall_ms / 1000 - dc_time_s(snapshot, "metadata.creationTimestamp"));

    if (ttl_s == 0 || dc_json_is_deleting(snapshot))
        out->finished = true;
    else if (left_s > 0)
        dc_wake_in(out, (uint64_t)left_s * 1000);
    else if (!dc_ws_is_exempt_from_ttl(v, snapshot))
        dc_destroy_unchanged(out, DC_KUBE_WORKLOADSNAPSHOT, snapshot,
                             dc_user_order(snapshot, dc_uid(snapshot)));
}
