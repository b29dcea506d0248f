// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/device_snapshots.c - deletes the temporary snapshot of a block device. */
#include "claims/upkeep/device_snapshots.h"

#include <string.h>

#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "shared/volumes/device_clone.h"

#define SOURCE_PROTECTION "snapshot.storage.kubernetes.io/pvc-as-source-protection"

static bool select_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    return dc_json_is_deleting(claim) && strcmp(dc_namespace(claim), config->volumes_ns) == 0 &&
           dc_kube_has_finalizer(claim, SOURCE_PROTECTION);
}

static void reconcile_claim(struct dc_view *view, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    const json_t *snapshot = dc_device_snapshot_find(view, claim);

    (void)state;
    out->finished = true;
    if (snapshot && !dc_json_is_deleting(snapshot))
        dc_destroy(out, DC_KUBE_SNAPSHOT, snapshot, dc_working_copy(view, dc_uid(claim)));
}

const struct dc_reconciler dc_device_snapshot_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .reconcile = reconcile_claim,
};

static bool select_content(const struct dc_runtime_config *config, const json_t *content)
{
    return dc_json_label(content, DC_LABEL_MANAGED_BY) && !dc_json_is_deleting(content) &&
           dc_json_text_is(content, "spec.volumeSnapshotRef.namespace", config->volumes_ns) &&
           strncmp(dc_json_text_or_empty(content, "spec.volumeSnapshotRef.name"),
                   DC_DEVICE_CLONE_PREFIX, strlen(DC_DEVICE_CLONE_PREFIX)) == 0;
}

static void reconcile_content(struct dc_view *view, const json_t *content, void *state,
                              struct dc_outcome *out)
{
    (void)state;
    out->finished = true;
    if (!dc_view_by_uid(view, DC_KUBE_SNAPSHOT,
                        dc_json_str(content, "spec.volumeSnapshotRef.uid")))
        dc_destroy(out, DC_KUBE_SNAPSHOTCONTENT, content, dc_managed_copy(view));
}

const struct dc_reconciler dc_device_content_reconciler = {
    .kind = DC_KUBE_SNAPSHOTCONTENT,
    .selects = select_content,
    .reconcile = reconcile_content,
};
