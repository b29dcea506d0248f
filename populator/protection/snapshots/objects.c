// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/objects.c - VolumeSnapshots, the VolumeGroupSnapshot, and the status of a
 * WorkloadSnapshot.
 *
 * Field names: deploy/crds/workloadsnapshots.yaml.
 */
#include "snapshots/objects.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "kube/object.h"
#include "runtime/names.h"
#include "runtime/storage/destroy.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/initial_status.h"

json_t *dc_ws_owned_metadata(const json_t *snapshot, const char *name)
{
    char label[DC_LABEL_SIZE];
    json_t *labels =
        json_pack("{ss ss}", DC_WS_LABEL_NAME, dc_label_value(dc_name(snapshot), label),
                  DC_WS_LABEL_UID, dc_uid(snapshot));

    return json_pack("{ss ss so s[o]}", "name", name, "namespace", dc_namespace(snapshot),
                     "labels", labels, "ownerReferences",
                     dc_plain_owner_ref(DC_KUBE_WORKLOADSNAPSHOT, snapshot));
}

json_t *dc_ws_build_volume_snapshot(const json_t *snapshot, const json_t *volume)
{
    json_t *metadata =
        dc_ws_owned_metadata(snapshot, dc_json_text_or_empty(volume, "volumeSnapshotName"));
    json_t *spec =
        json_pack("{ss s{ss}}", "volumeSnapshotClassName",
                  dc_json_text_or_empty(volume, "volumeSnapshotClassName"), "source",
                  "persistentVolumeClaimName", dc_json_text_or_empty(volume, "claimName"));

    return dc_assemble_object(DC_KUBE_SNAPSHOT, metadata, spec);
}

/*
 * The name label is the evidence, because the UID changes if a backup tool restores the
 * snapshot.
 */
void dc_ws_delete_owned_object(const json_t *snapshot, enum dc_kube_kind kind,
                               const json_t *part, struct dc_outcome *out)
{
    char name[DC_LABEL_SIZE];

    dc_destroy(
        out, kind, part,
        dc_labelled_by(snapshot, DC_WS_LABEL_NAME, dc_label_value(dc_name(snapshot), name)));
}

/* --- The status --- */

static void copy_member(json_t *to, const char *key, const json_t *from, const char *path)
{
    json_t *value = dc_json_at(from, path);

    if (value)
        (void)json_object_set(to, key, value);
}

/*
 * Copies a VolumeSnapshot's state into an entry of status.volumes. The creation time and size
 * are kept if the VolumeSnapshot disappears.
 */
static void update_volume(json_t *volume, const json_t *snapshot)
{
    bool ready = !dc_json_is_deleting(snapshot) && dc_json_bool(snapshot, "status.readyToUse");

    (void)dc_json_put(volume, "readyToUse", json_boolean(ready));
    copy_member(volume, "creationTime", snapshot, "status.creationTime");
    copy_member(volume, "restoreSize", snapshot, "status.restoreSize");
    (void)json_object_del(volume, "error"); /* May be absent. */
    if (!ready)
        copy_member(volume, "error", snapshot, "status.error.message");
}

/* Returns the latest creationTime of the volume snapshots. */
static const char *find_latest_creation_time(const json_t *status)
{
    const json_t *volumes = json_object_get(status, "volumes");
    const char *last = dc_json_text_or_empty(status, "copy.startTime"), *time;
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        time = dc_json_text_or_empty(volume, "creationTime");
        if (strcmp(time, last) > 0)
            last = time;
    }
    return last;
}

json_t *dc_ws_build_status(const json_t *snapshot, const json_t *const *volumes,
                           const struct dc_ws_plan *plan)
{
    dc_autojson json_t *status = json_deep_copy(json_object_get(snapshot, "status"));
    json_t *all = json_object_get(status, "volumes"), *volume;
    size_t i;

    json_array_foreach (all, i, volume)
        if (!dc_ws_is_copied(volume))
            update_volume(volume, volumes[i]);
    (void)dc_json_put(status, "phase", json_string(dc_ws_phase_name(plan->phase)));
    (void)dc_json_put(status, "readyToUse", json_boolean(plan->ready));
    if (plan->cut &&
        !dc_json_put(status, "creationTime", json_string(find_latest_creation_time(status))))
        return NULL;
    return dc_steal(status);
}

/* Keeps the name, which is needed to delete the failed VolumeGroupSnapshot. */
static json_t *build_failed_group_status(const json_t *group, const struct dc_ws_plan *plan)
{
    return json_pack("{sb sO* ss ss}", "used", false, "name", json_object_get(group, "name"),
                     "reason", plan->group_reason, "message", plan->group_text);
}

bool dc_ws_record_plan_in_status(json_t *status, const struct dc_ws_plan *plan, int64_t now_ms)
{
    int64_t since_ms = now_ms;
    char text[DC_RFC3339_SIZE];

    if (plan->indication &&
        !dc_json_find(json_object_get(status, "sourceIndications"), "indication",
                      plan->indication) &&
        !dc_json_append(status, "sourceIndications",
                        json_pack("{ss ss}", "indication", plan->indication, "message",
                                  plan->indication_text)))
        return false;
    if (plan->group_reason &&
        !dc_json_put(
            status, "volumeGroupSnapshot",
            build_failed_group_status(json_object_get(status, "volumeGroupSnapshot"), plan)))
        return false;
    if (plan->is_stored)
        (void)dc_json_put(dc_json_object_at(status, "copy"), "phase", json_string("Stored"));
    if (plan->mark == DC_WS_MARK_NOTHING)
        return true;
    if (plan->mark == DC_WS_MARK_FROZEN) {
        dc_clock_rfc3339(now_ms, true, text);
        (void)dc_json_put(status, "frozenSince", json_string(text));
        return true;
    }
    (void)dc_clock_parse(dc_json_text_or_empty(status, "frozenSince"), &since_ms);
    (void)json_object_del(status, "frozenSince");
    if (plan->mark == DC_WS_MARK_WITHOUT) {
        (void)json_object_del(status, "preHooks"); /* May be absent. */
        (void)json_object_del(status, "postHooks");
    }
    if (plan->mark == DC_WS_MARK_THAWED)
        (void)dc_json_put(status, "frozenSeconds",
                          json_real((double)DC_MAX(now_ms - since_ms, 0) / 1000));
    return true;
}

/* --- The VolumeGroupSnapshot --- */

const char *dc_ws_group_label(const json_t *snapshot, char ret[DC_WS_GROUP_LABEL_SIZE])
{
    (void)snprintf(ret, DC_WS_GROUP_LABEL_SIZE, DC_WS_LABEL_GROUP "%.*s", DC_UID_SIZE - 1,
                   dc_uid(snapshot));
    return ret;
}

json_t *dc_ws_build_group_snapshot(const json_t *snapshot)
{
    const json_t *group = dc_json_at(snapshot, "status.volumeGroupSnapshot");
    char label[DC_WS_GROUP_LABEL_SIZE];
    json_t *metadata = dc_ws_owned_metadata(snapshot, dc_json_text_or_empty(group, "name"));
    json_t *selector =
        json_pack("{s{ss}}", "matchLabels", dc_ws_group_label(snapshot, label), "true");
    json_t *spec = json_pack("{ss s{so}}", "volumeGroupSnapshotClassName",
                             dc_json_text_or_empty(group, "volumeGroupSnapshotClassName"),
                             "source", "selector", selector);

    return dc_assemble_object(DC_KUBE_GROUPSNAPSHOT, metadata, spec);
}

json_t *dc_ws_group_label_patch(const json_t *snapshot, bool add)
{
    char label[DC_WS_GROUP_LABEL_SIZE];

    return json_pack("{s{s{so}}}", "metadata", "labels", dc_ws_group_label(snapshot, label),
                     add ? json_string("true") : json_null());
}
