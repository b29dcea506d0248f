// SPDX-License-Identifier: Apache-2.0
/* exports/transfer/capture_facts.c - identifies a volume's snapshot, and that of its base. */
#include "exports/transfer/capture_facts.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "schedules/change_tracking.h"
#include "schedules/live_backup.h"

static void make_id(const char *first, const char *second, char ret[DC_SHA256_HEX])
{
    dc_autofree char *text = dc_xasprintf("%s\n%s", first, second);
    struct dc_err ignored = {0};

    /* After an error, the ID stays unknown. */
    (void)dc_sha256_hex(text, strlen(text), ret, &ignored);
}

static const json_t *find_item(const json_t *snapshot, const char *claim_name)
{
    return dc_json_find(dc_json_at(snapshot, "status.volumes"), "claimName", claim_name);
}

const json_t *dc_ex_find_ready_content(struct dc_view *v, const json_t *snapshot)
{
    const json_t *content =
        dc_view_get(v, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_json_str(snapshot, "status.boundVolumeSnapshotContentName"));

    return dc_json_bool(content, "status.readyToUse") &&
                   dc_json_str(content, "status.snapshotHandle") &&
                   dc_json_text_is(content, "spec.volumeSnapshotRef.uid", dc_uid(snapshot))
               ? content
               : NULL;
}

static const json_t *find_snapshot(struct dc_view *v, const char *ns, const json_t *item)
{
    return dc_view_get(v, DC_KUBE_SNAPSHOT, ns, dc_json_str(item, "volumeSnapshotName"));
}

static bool is_newer(const json_t *object, const json_t *other)
{
    return dc_time_s(object, "metadata.creationTimestamp") >
           dc_time_s(other, "metadata.creationTimestamp");
}

/*
 * A temporary PVC is populated from the Clone with its name, which users can create or edit. An
 * object that is newer than the PVC has replaced the one from which that was populated.
 */
static bool is_restored_from(struct dc_view *v, const json_t *copy, const json_t *snapshot)
{
    const char *ns = dc_namespace(copy);
    const json_t *clone = dc_view_get(v, DC_KUBE_CLONE, ns, dc_name(copy));

    return dc_json_text_is(clone, "spec.source.kind", "VolumeSnapshot") &&
           dc_json_text_is(clone, "spec.source.name", dc_name(snapshot)) &&
           !dc_json_str(clone, "spec.source.namespace") &&
           dc_json_int(clone, "metadata.generation") == 1 && !is_newer(clone, copy) &&
           !is_newer(snapshot, copy);
}

/* The PVC may have been replaced just before its snapshot, which the volume's handle shows. */
static const char *get_volume_handle(const json_t *content)
{
    return dc_json_text_or_empty(content, "spec.source.volumeHandle");
}

/*
 * Returns the VolumeSnapshotContent that `copy` contains or will contain, or NULL. That of a
 * pre-provisioned snapshot is ignored, because its volume and its time are unknown.
 */
static const json_t *find_target(struct dc_view *v, const char *ns, const json_t *item,
                                 const json_t *copy)
{
    const json_t *snapshot = find_snapshot(v, ns, item);
    const json_t *content = dc_ex_find_ready_content(v, snapshot);

    return get_volume_handle(content)[0] && (!copy || is_restored_from(v, copy, snapshot))
               ? content
               : NULL;
}

static void make_snapshot_id(const json_t *content, char ret[DC_SHA256_HEX])
{
    make_id(dc_json_text_or_empty(content, "spec.driver"),
            dc_json_str(content, "status.snapshotHandle"), ret);
}

/* Takes the earliest of the clocks of the controller, the API server and the storage. */
static int64_t find_capture_time(const json_t *snapshot, const json_t *item)
{
    const int64_t start_s = DC_MIN(dc_time_s(snapshot, "status.startTime"),
                                   dc_time_s(snapshot, "metadata.creationTimestamp"));
    const int64_t cut_s = dc_time_s(item, "creationTime");

    return cut_s != 0 ? DC_MIN(start_s, cut_s) : start_s;
}

static const char *find_base_obstacle(const json_t *base, const json_t *target)
{
    if (!base)
        return "the snapshot of the previous backup does not exist any more";
    if (!dc_json_text_is(base, "spec.driver", dc_json_text_or_empty(target, "spec.driver")) ||
        strcmp(get_volume_handle(base), get_volume_handle(target)) != 0)
        return "the snapshot of the previous backup is of another volume";
    if (dc_json_int(base, "status.creationTime") >= dc_json_int(target, "status.creationTime"))
        return "the snapshot of the previous backup is not older than this one";
    if (dc_json_int(base, "status.restoreSize") != dc_json_int(target, "status.restoreSize"))
        return "the volume was resized after the previous backup";
    return NULL;
}

static void choose_base(struct dc_view *v, const json_t *export, const json_t *item,
                        const json_t *target, struct dc_ex_capture_facts *f)
{
    const char *ns = dc_namespace(export);
    const char *since = dc_json_str(export, "spec.destination.changesSince");
    const enum dc_tracking tracking = since ? dc_judge_tracking(v, ns, item) : DC_TRACKING_NONE;

    if (tracking == DC_TRACKING_NONE)
        return;
    const json_t *base_item = find_item(dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, ns, since),
                                        dc_json_str(item, "claimName"));
    const json_t *base = dc_ex_find_ready_content(v, find_snapshot(v, ns, base_item));

    if (tracking == DC_TRACKING_DISTRUSTED)
        f->obstacle = "the CSI driver has failed to report a change; see status.hiddenChanges "
                      "of this namespace's VolumeExports";
    else if (base &&
             !json_equal(dc_json_at(base_item, "sourceID"), dc_json_at(item, "sourceID")))
        f->obstacle = "the PVC was restored, moved or recreated after the previous backup";
    else
        f->obstacle = find_base_obstacle(base, target);
    if (f->obstacle)
        return;
    f->base_handle = dc_json_str(base, "status.snapshotHandle");
    f->target_name = dc_json_str(item, "volumeSnapshotName");
    f->capacity_bytes = dc_json_int(target, "status.restoreSize");
    make_snapshot_id(base, f->base_snapshot_id);
}

struct dc_ex_capture_facts dc_ex_observe_capture(struct dc_view *v, const json_t *export,
                                                 const json_t *snapshot, const char *claim_name,
                                                 const json_t *copy)
{
    const json_t *item = find_item(snapshot, claim_name);
    const json_t *content = find_target(v, dc_namespace(export), item, copy);
    struct dc_ex_capture_facts f = {.driver = dc_json_str(content, "spec.driver")};

    /* Files that are read while they are in use have no moment of capture. */
    if (!dc_json_str(item, "sourceID") || dc_snapshot_is_live(snapshot) ||
        !(content || dc_json_str(item, "copyName")))
        return f;
    make_id(dc_json_str(item, "sourceID"), get_volume_handle(content), f.origin.source_id);
    f.origin.time_s = find_capture_time(snapshot, item);
    if (content) {
        make_snapshot_id(content, f.origin.snapshot_id);
        choose_base(v, export, item, content, &f);
    }
    return f;
}
