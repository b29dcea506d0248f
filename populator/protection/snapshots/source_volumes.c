// SPDX-License-Identifier: Apache-2.0
/* snapshots/source_volumes.c - notices when a driver deletes snapshots with their volume. */
#include "snapshots/source_volumes.h"

#include <string.h>

#include "base/text/text.h"
#include "runtime/planned_condition.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/volume_snapshots.h"

/* How a VolumeSnapshot is affected by its volume, from best to worst. */
enum dependence { UNAFFECTED, NEEDS_VOLUME, MAYBE_DELETED, DELETED };

/* `item` is from status.volumes. */
static enum dependence judge_volume(struct dc_view *v, const json_t *snapshot,
                                    const json_t *item)
{
    const json_t *volume_snapshot = dc_view_get(v, DC_KUBE_SNAPSHOT, dc_namespace(snapshot),
                                                dc_json_str(item, "volumeSnapshotName"));
    const json_t *content =
        dc_view_get(v, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_json_str(volume_snapshot, "status.boundVolumeSnapshotContentName"));

    if (!content)
        return UNAFFECTED;
    const json_t *class = dc_view_get(v, DC_KUBE_STORAGECLASS, NULL,
                                      dc_json_str(item, "claim.spec.storageClassName"));
    const struct dc_storage_traits traits =
        dc_former_volume_traits(dc_json_text_or_empty(content, "spec.driver"), false, class,
                                dc_view_all(v, DC_KUBE_CSIDRIVER));
    const bool needs_volume =
        traits.dependent_snapshots &&
        dc_starts_with(dc_json_text_or_empty(content, "status.snapshotHandle"),
                       traits.dependent_snapshots);

    if (traits.snapshots_outlive_volume || !dc_is_snapshot_source_deleted(v, content))
        return needs_volume ? NEEDS_VOLUME : UNAFFECTED;
    return needs_volume ? DELETED : MAYBE_DELETED;
}

void dc_ws_check_source_volumes(struct dc_view *v, const json_t *snapshot,
                                struct dc_ws_plan *plan, struct dc_outcome *out)
{
    enum dependence worst = UNAFFECTED;
    const char *claim = NULL;
    const json_t *item;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, item) {
        const enum dependence own = judge_volume(v, snapshot, item);

        if (own > worst) {
            worst = own;
            claim = dc_json_text_or_empty(item, "claimName");
        }
    }
    if (worst == NEEDS_VOLUME) {
        dc_set_reason(plan, "Ready",
                      "the snapshot is complete, and lasts only as long as PVC %s", claim);
    } else if (worst == DELETED) {
        plan->ready = false;
        dc_set_reason(plan, DC_WS_SOURCE_DELETED,
                      "the volume of PVC %s was deleted, and its storage deletes a volume's "
                      "snapshots with it. Restore that PVC from a backup",
                      claim);
    } else if (worst == MAYBE_DELETED) {
        dc_set_reason(plan, "Ready",
                      "the volume of PVC %s was deleted, and its driver may have deleted the "
                      "snapshot with it. Test a restore before you rely on this snapshot",
                      claim);
        if (!strstr(dc_json_text_or_empty(dc_json_condition(snapshot, "Ready"), "message"),
                    plan->message))
            dc_add_event(out, DC_KUBE_WARNING, DC_WS_SOURCE_DELETED, "%s", plan->message);
    }
}

void dc_ws_record_deleted_sources(struct dc_view *v, const json_t *snapshot, json_t *status)
{
    json_t *item;
    size_t i;

    if (!dc_json_text_is(status, "phase", "Succeeded"))
        return;
    json_array_foreach (json_object_get(status, "volumes"), i, item) {
        (void)json_object_del(item, "deletedWithVolume"); /* May be absent. */
        if (judge_volume(v, snapshot, item) != DELETED)
            continue;
        (void)dc_json_put(item, "deletedWithVolume", json_true());
        (void)dc_json_put(item, "readyToUse", json_false());
    }
}
