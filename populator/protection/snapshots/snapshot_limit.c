// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/snapshot_limit.c - finds a volume at its snapshot limit, and evicts a snapshot of
 * it.
 */
#include "snapshots/snapshot_limit.h"

#include <string.h>

#include "base/time/retention.h"
#include "runtime/process/runtime.h"
#include "runtime/schedule/schedule.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/volume_snapshots.h"
#include "schedules/scheduled_snapshot.h"
#include "snapshots/expiry.h"
#include "snapshots/objects.h"

/* How long a new snapshot waits for the storage to delete an old one. */
#define DELETION_TIMEOUT_MS 300000

struct full_volume {
    const char *claim;
    const json_t *contents; /* The volume's VolumeSnapshotContents. */
    unsigned count;         /* The number of its snapshots that exist in the storage. */
};

/*
 * Returns true if a volume cannot take another snapshot. `item` is an entry of the latest
 * snapshot's status.volumes.
 */
static bool is_at_limit(struct dc_view *v, const struct dc_ws_limit_check *c,
                        const json_t *item, struct full_volume *ret)
{
    const char *ns = dc_namespace(c->schedule);
    const json_t *claim = dc_view_get(v, DC_KUBE_PVC, ns, dc_json_str(item, "claimName"));
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const json_t *class = dc_class_of(v, volume), *content;
    const unsigned limit = dc_lookup_volume_traits(v, volume, class).max_snapshots;
    const json_t *driver =
        dc_view_get(v, DC_KUBE_CSIDRIVER, NULL, dc_json_str(volume, "spec.csi.driver"));
    unsigned declared;
    size_t i;

    *ret = (struct full_volume){.claim = dc_name(claim),
                                .contents = dc_list_snapshots_of(v, volume)};
    json_array_foreach (ret->contents, i, content)
        ret->count += dc_json_str(content, "status.snapshotHandle") != NULL;
    if (c->starting && (dc_get_declared_snapshot_limit(class, &declared) ||
                        dc_get_declared_snapshot_limit(driver, &declared)))
        return declared > 0 && ret->count >= declared;
    if (c->starting)
        return *c->is_default_confirmed && limit > 0 && ret->count == limit;

    const json_t *attempt =
        dc_view_get(v, DC_KUBE_SNAPSHOT, ns, dc_json_str(item, "volumeSnapshotName"));
    if (dc_json_at(attempt, "status.creationTime") ||
        !dc_is_snapshot_limit_error(dc_json_text_or_empty(attempt, "status.error.message")))
        return false;
    *c->is_default_confirmed |= ret->count == limit;
    return true;
}

/* Returns the name of the snapshot that needs room on *ret, or NULL if none does. */
static const char *find_full_volume(struct dc_view *v, const struct dc_ws_limit_check *c,
                                    struct full_volume *ret)
{
    const struct dc_ws_member *latest = NULL;
    const json_t *item;
    size_t i;

    for (i = 0; i < c->n_taken; i++)
        if (c->taken[i].volumes)
            latest = &c->taken[i];
    if (!latest || (latest->ended && !c->starting))
        return NULL;
    json_array_foreach (latest->volumes, i, item)
        if (is_at_limit(v, c, item, ret))
            return c->starting ? c->starting : latest->name;
    return NULL;
}

/*
 * A deletion passes from the WorkloadSnapshot to the VolumeSnapshot, and then to its content.
 */
static bool is_being_deleted(struct dc_view *v, const json_t *content)
{
    const json_t *snapshot = dc_view_get(
        v, DC_KUBE_SNAPSHOT, dc_json_str(content, "spec.volumeSnapshotRef.namespace"),
        dc_json_str(content, "spec.volumeSnapshotRef.name"));
    const char *owner = dc_json_str(dc_find_owner(snapshot, "WorkloadSnapshot"), "uid");

    /* The snapshots that Decant takes for clones and exports are temporary. */
    if (dc_json_text_is(content, "spec.volumeSnapshotRef.namespace", v->config->volumes_ns))
        return true;
    return dc_json_is_deleting(content) || dc_json_is_deleting(snapshot) ||
           (owner && !dc_view_by_uid(v, DC_KUBE_WORKLOADSNAPSHOT, owner));
}

static const json_t *find_pending_deletion(struct dc_view *v, const struct full_volume *full)
{
    const json_t *content;
    size_t i;

    json_array_foreach (full->contents, i, content)
        if (dc_json_str(content, "status.snapshotHandle") && is_being_deleted(v, content))
            return content;
    return NULL;
}

/*
 * Skips snapshots of the PVC's previous PV and those with deletionPolicy Retain, because
 * deleting them makes no room. A degraded snapshot goes before any good one.
 */
static const struct dc_ws_member *find_oldest_evictable(const struct dc_ws_limit_check *c,
                                                        const struct full_volume *full)
{
    const struct dc_ws_member *good = NULL, *last_copy = NULL;

    for (size_t i = 0; i < c->n_taken; i++) {
        const json_t *item = dc_json_find(c->taken[i].volumes, "claimName", full->claim);
        const json_t *content = dc_json_find(full->contents, "spec.volumeSnapshotRef.name",
                                             dc_json_text_or_empty(item, "volumeSnapshotName"));

        if (!c->taken[i].succeeded ||
            !dc_json_text_is(content, "spec.deletionPolicy", "Delete"))
            continue;
        const bool is_dispensable = !dc_ws_must_keep_snapshot(c->taken, c->n_taken, i);

        if (is_dispensable && c->taken[i].degraded)
            return &c->taken[i];
        if (is_dispensable && !good)
            good = &c->taken[i];
        if (!last_copy && dc_ws_can_drop_volume(c->taken, c->n_taken, i, full->claim))
            last_copy = &c->taken[i];
    }
    return good ? good : last_copy;
}

/*
 * Removes from a snapshot's status the volumes that a later snapshot also contains. The rest
 * can still be restored. delete_dropped_volumes() deletes the removed volumes' VolumeSnapshots.
 */
static void drop_volumes(const struct dc_ws_limit_check *c, size_t index,
                         struct dc_outcome *out)
{
    const json_t *snapshot = c->taken[index].object;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(snapshot), dc_name(snapshot), "status"}};
    json_t *status = json_deep_copy(json_object_get(snapshot, "status")), *item;
    size_t i;

    (void)json_object_del(status, "volumes");
    json_array_foreach (c->taken[index].volumes, i, item) {
        const char *claim = dc_json_text_or_empty(item, "claimName");

        if (dc_json_str(item, "volumeSnapshotName") &&
            dc_ws_can_drop_volume(c->taken, c->n_taken, index, claim))
            (void)dc_json_append(
                status, "excludedVolumes",
                json_pack("{ss ss ss}", "name", claim, "reason", "SnapshotEvicted", "message",
                          "its VolumeSnapshot was deleted to stay within the snapshot limit"));
        else
            (void)dc_json_append(status, "volumes", json_incref(item));
    }
    dc_add_request(out, &request,
                   json_pack("{s{sO} so}", "metadata", "resourceVersion",
                             dc_json_at(snapshot, "metadata.resourceVersion"), "status",
                             status));
}

static void delete_dropped_volumes(struct dc_view *v, const json_t *snapshot,
                                   struct dc_outcome *out)
{
    char name[DC_WS_NAME_SIZE];
    const json_t *item;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, item) {
        const json_t *part = dc_view_get(
            v, DC_KUBE_SNAPSHOT, dc_namespace(snapshot),
            dc_ws_volume_snapshot_name(snapshot, dc_json_text_or_empty(item, "name"), name));

        if (dc_json_text_is(item, "reason", "SnapshotEvicted") &&
            dc_json_label(part, DC_WS_LABEL_UID) && !dc_json_is_deleting(part))
            dc_destroy(out, DC_KUBE_SNAPSHOT, part,
                       dc_labelled_by(snapshot, DC_WS_LABEL_UID, dc_uid(snapshot)));
    }
}

static void evict_snapshot(const struct dc_ws_limit_check *c, const struct dc_ws_member *victim,
                           const struct full_volume *full, struct dc_outcome *out)
{
    const size_t index = (size_t)(victim - c->taken);
    const char *last_copy = dc_ws_find_last_copy(c->taken, c->n_taken, index);

    if (last_copy) {
        dc_add_event(out, DC_KUBE_WARNING, "SnapshotEvicted",
                     "PVC %s has reached its limit of %u snapshots, so %s keeps only the PVCs "
                     "of which it has the last copy, such as %s",
                     full->claim, full->count, victim->name, last_copy);
        drop_volumes(c, index, out);
        return;
    }
    dc_add_event(out, DC_KUBE_WARNING, "SnapshotEvicted",
                 "PVC %s has reached its limit of %u snapshots, so %s is deleted to make room. "
                 "Keep fewer snapshots, "
                 "or raise the driver's limit and set " DC_ANNOTATION_MAX_SNAPSHOTS
                 " on the StorageClass",
                 full->claim, full->count, victim->name);
    dc_ws_delete_member(out, c->schedule, victim->object);
}

/*
 * Under an account-wide limit, each run would cost a good snapshot. An eviction has helped if
 * anybody has taken a snapshot of the volume since. The names sort by time.
 */
static bool was_eviction_futile(const struct dc_ws_limit_check *c,
                                const struct full_volume *full, const json_t *record)
{
    const char *needed_by = dc_json_text_or_empty(record, "neededBy");
    const json_t *content;
    size_t i;

    for (i = 0; i < c->n_taken; i++)
        if (c->taken[i].succeeded && strcmp(c->taken[i].name, needed_by) >= 0)
            return false;
    json_array_foreach (full->contents, i, content)
        if (dc_json_str(content, "status.snapshotHandle") &&
            dc_time_s(content, "metadata.creationTimestamp") >=
                dc_retention_parse_name_time(needed_by))
            return false;
    return dc_json_str(record, "snapshotName") != NULL;
}

bool dc_ws_evict_if_at_limit(struct dc_view *v, const struct dc_ws_limit_check *check,
                             struct dc_outcome *out)
{
    const json_t *record = dc_json_at(check->schedule, "status.lastEviction");
    struct full_volume full = {0};
    const char *needed_by = find_full_volume(v, check, &full);

    if (!needed_by ||
        (check->starting && dc_is_overdue(out, v, "room for a snapshot", DELETION_TIMEOUT_MS)))
        return false;

    for (size_t i = 0; i < check->n_taken; i++)
        delete_dropped_volumes(v, check->taken[i].object, out);
    if (out->n_requests > 0)
        return true;

    const json_t *pending = find_pending_deletion(v, &full);
    const struct dc_ws_member *victim = pending ? NULL : find_oldest_evictable(check, &full);
    if (dc_json_text_is(record, "neededBy", needed_by)) {
        if (victim && dc_json_text_is(record, "snapshotName", victim->name))
            evict_snapshot(check, victim, &full, out);
        return true;
    }
    if ((!victim && !pending) || was_eviction_futile(check, &full, record)) {
        dc_add_event(
            out, DC_KUBE_WARNING, "SnapshotLimitReached",
            "PVC %s has reached its limit of %u snapshots, and this schedule is not allowed to "
            "delete any of them. Delete a snapshot of the PVC, or release a hold",
            full.claim, full.count);
        return false;
    }
    if (pending)
        dc_add_event(out, DC_KUBE_WARNING, "SnapshotLimitReached",
                     "PVC %s has reached its limit of %u snapshots; waiting until "
                     "VolumeSnapshotContent %s is deleted",
                     full.claim, full.count, dc_name(pending));
    /*
     * Record the eviction first; the next reconcile deletes the snapshot. An outdated CRD
     * prunes the record, so nothing is deleted.
     */
    (void)dc_json_put(out->status, "lastEviction",
                      json_pack("{ss ss*}", "neededBy", needed_by, "snapshotName",
                                victim ? victim->name : NULL));
    return true;
}

/* --- Group snapshots that are kept as last copies --- */

/* A schedule needs room for its latest snapshot, and for the next one. */
#define WORKING_SNAPSHOTS 2

static bool has_same_source(const json_t *snapshot, const json_t *other)
{
    return json_equal(dc_json_at(snapshot, "spec.source"), dc_json_at(other, "spec.source"));
}

static const char *find_group_blocking_claim(struct dc_view *v, const json_t *claim,
                                             const struct dc_ws_member *taken, size_t n)
{
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const unsigned limit =
        dc_lookup_volume_traits(v, volume, dc_class_of(v, volume)).max_snapshots;
    const json_t *contents = dc_list_snapshots_of(v, volume);
    unsigned needed = WORKING_SNAPSHOTS;

    for (size_t i = n; limit > 0 && i-- > 0;) {
        const json_t *item = dc_json_find(taken[i].volumes, "claimName", dc_name(claim));

        /* A snapshot that is in a bucket is released as soon as the next backup is stored. */
        if (!dc_json_bool(taken[i].object, "status.volumeGroupSnapshot.used") ||
            !dc_json_find(contents, "spec.volumeSnapshotRef.name",
                          dc_json_text_or_empty(item, "volumeSnapshotName")) ||
            !dc_ws_find_last_copy(taken, n, i) ||
            dc_ws_find_any_good_backup(v, taken[i].object))
            continue;
        if (++needed >= limit)
            return taken[i].name;
    }
    return NULL;
}

const char *dc_ws_find_blocking_group(struct dc_view *v, const json_t *snapshot,
                                      const json_t *status)
{
    const char *ns = dc_namespace(snapshot), *found = NULL;
    const char *label = dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    const json_t *volumes = json_object_get(status, "volumes"), *item;
    size_t i;

    if (!label || !dc_json_bool(status, "volumeGroupSnapshot.used"))
        return NULL;
    dc_autojson json_t *members = dc_scheduled_select(
        dc_view_labelled(v, DC_KUBE_WORKLOADSNAPSHOT, ns, DC_LABEL_SCHEDULE, label),
        has_same_source, snapshot);

    /* Only the new snapshot shows which histories have just ended. */
    (void)json_array_append_new(members,
                                json_pack("{s{ss sb sO}}", "status", "phase", "Succeeded",
                                          "readyToUse", true, "volumes", volumes));
    dc_autofree struct dc_ws_member *taken = dc_ws_observe_members(v, members);

    json_array_foreach (volumes, i, item)
        if (!found)
            found = find_group_blocking_claim(
                v, dc_view_get(v, DC_KUBE_PVC, ns, dc_json_str(item, "claimName")), taken,
                json_array_size(members));
    return found;
}
