// SPDX-License-Identifier: Apache-2.0
/* snapshots/holds.c - removes and restores the owner references of a held snapshot's data. */
#include "snapshots/holds.h"

#include "snapshots/objects.h"

#define OWNERS "metadata.ownerReferences"

/* An unfinished snapshot has no data to keep, and recognises its copies by their owner. */
static bool has_held_data(const json_t *snapshot)
{
    return dc_json_bool(snapshot, "spec.hold") && !dc_json_at(snapshot, "spec.undo") &&
           dc_json_text_is(snapshot, "status.phase", "Succeeded");
}

static bool is_marked(const json_t *snapshot)
{
    return dc_json_annotation(snapshot, DC_WS_ANNOTATION_DATA_HELD) != NULL;
}

bool dc_ws_is_hold_settled(const json_t *snapshot)
{
    if (has_held_data(snapshot))
        return is_marked(snapshot);
    return !is_marked(snapshot) && !dc_kube_has_finalizer(snapshot, DC_WS_HOLD_FINALIZER);
}

/* Returns the part's owners with or without the snapshot. */
static json_t *build_owners(const json_t *snapshot, const json_t *part, bool is_owned)
{
    json_t *owners = json_array();
    json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(part, OWNERS), i, owner)
        if (!dc_json_text_is(owner, "uid", dc_uid(snapshot)))
            (void)json_array_append(owners, owner);
    if (is_owned)
        (void)json_array_append_new(owners,
                                    dc_plain_owner_ref(DC_KUBE_WORKLOADSNAPSHOT, snapshot));
    return owners;
}

/* The members of a group have no label of ours. They belong to the VolumeGroupSnapshot. */
static void update_part(struct dc_view *v, const json_t *snapshot, enum dc_kube_kind kind,
                        const char *name, struct dc_outcome *out)
{
    const json_t *part = dc_view_get(v, kind, dc_namespace(snapshot), name);
    const char *creator = dc_json_label(part, DC_WS_LABEL_UID);
    const bool is_owned = dc_is_owned_by(part, snapshot);
    const bool must_be_owned = !has_held_data(snapshot) && creator &&
                               dc_json_text_is(snapshot, "metadata.uid", creator);

    if (dc_json_is_deleting(part) || (is_owned ? !has_held_data(snapshot) : !must_be_owned))
        return;
    struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, part, true);
    dc_kube_patch_add(&patch, build_owners(snapshot, part, must_be_owned), "metadata",
                      "ownerReferences");
    dc_patch(out, kind, part, &patch);
}

static void update_parts(struct dc_view *v, const json_t *snapshot, struct dc_outcome *out)
{
    const json_t *volume;
    size_t i;

    update_part(v, snapshot, DC_KUBE_GROUPSNAPSHOT,
                dc_json_str(snapshot, "status.volumeGroupSnapshot.name"), out);
    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume) {
        update_part(v, snapshot, DC_KUBE_SNAPSHOT, dc_json_str(volume, "volumeSnapshotName"),
                    out);
        update_part(v, snapshot, DC_KUBE_PVC, dc_json_str(volume, "copyName"), out);
    }
}

static void set_marker(const json_t *snapshot, const char *value, struct dc_outcome *out)
{
    dc_merge(
        out, DC_KUBE_WORKLOADSNAPSHOT, snapshot,
        json_pack("{s{s{ss?}}}", "metadata", "annotations", DC_WS_ANNOTATION_DATA_HELD, value));
}

static void reconcile_hold(struct dc_view *v, const json_t *snapshot, void *state,
                           struct dc_outcome *out)
{
    const bool is_held = has_held_data(snapshot), is_deleting = dc_json_is_deleting(snapshot);

    (void)state;
    out->finished = true;
    /* The marker must never be there while a part has its owner. */
    if (!is_held && is_marked(snapshot)) {
        set_marker(snapshot, NULL, out);
        return;
    }
    /* With --cascade=orphan, the user has asked for the data to stay. */
    if (!dc_kube_has_finalizer(snapshot, "orphan"))
        update_parts(v, snapshot, out);
    if (!is_held || is_deleting) {
        out->finalizer = DC_FINALIZER_REMOVE;
        return;
    }
    out->finalizer = DC_FINALIZER_ADD;
    if (out->n_requests == 0 && !is_marked(snapshot))
        set_marker(snapshot, "true", out);
}

/* Uninstalling removes the finalizer, but leaves the marker. */
static bool select_snapshot(const struct dc_runtime_config *config, const json_t *snapshot)
{
    (void)config;
    return has_held_data(snapshot) || !dc_ws_is_hold_settled(snapshot);
}

const struct dc_reconciler dc_ws_hold_reconciler = {
    .kind = DC_KUBE_WORKLOADSNAPSHOT,
    .selects = select_snapshot,
    .finalizer = DC_WS_HOLD_FINALIZER,
    .log_key = "snapshot",
    .failure_event = "RequestFailed",
    .reconcile = reconcile_hold,
};
