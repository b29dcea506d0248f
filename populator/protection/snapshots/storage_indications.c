// SPDX-License-Identifier: Apache-2.0
/* snapshots/storage_indications.c - turns the traits of a snapshot's volumes into warnings. */
#include "snapshots/storage_indications.h"

#include "base/num.h"
#include "chain/manifests_header.h"
#include "kube/object.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "workloads/workload.h"

#define NOT_RESTORABLE "NotRestorable"

static const json_t *find_indication(const json_t *status, const char *indication)
{
    return dc_json_find(dc_json_at(status, "sourceIndications"), "indication", indication);
}

/* Each indication is listed once, and names the first PVC that it applies to. */
static void add_indication_once(json_t *status, const char *indication, json_t *stolen_message)
{
    dc_autojson json_t *message = stolen_message;

    if (!find_indication(status, indication))
        (void)dc_json_append(
            status, "sourceIndications",
            json_pack("{ss sO}", "indication", indication, "message", message));
}

static bool is_in_use(const json_t *pods, const char *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_workload_pod_uses_pvc(pod, claim))
            return true;
    return false;
}

static void add_volume_indications(json_t *status, const struct dc_ws_findings *f,
                                   const char *claim, bool is_stopped)
{
    const json_t *volume = json_object_get(f->volumes, claim);
    const char *class = dc_json_text_or_empty(volume, "spec.storageClassName");
    const struct dc_storage_traits t = dc_volume_traits(
        volume, dc_json_find(f->storage_classes, "metadata.name", class), f->csi_drivers);
    char loss[DC_LOSS_TEXT_SIZE];

    if (t.snapshots_restorable == DC_TRAIT_NO) {
        add_indication_once(
            status, NOT_RESTORABLE,
            json_sprintf("PVC %s: StorageClass %s cannot restore its snapshots, so "
                         "restores and backups fail. " DC_WS_ADVISE_STOP,
                         claim, class));
        return;
    }
    if (t.snapshots_atomic == DC_TRAIT_NO && !is_stopped && is_in_use(f->pods, claim))
        add_indication_once(
            status, DC_INDICATION_LIVE_FILES,
            json_sprintf("PVC %s: the driver copies the volume while it is in use, so anything "
                         "that is written meanwhile may be inconsistent. " DC_WS_ADVISE_STOP,
                         claim));
    if (!dc_describe_snapshot_loss(&t, true, loss))
        return;
    if (t.exact_restores != DC_EXACTNESS_UNKNOWN)
        add_indication_once(status, DC_INDICATION_LOSSY,
                            json_sprintf("PVC %s: %s. " DC_WS_ADVISE_STOP, claim, loss));
    else
        add_indication_once(
            status, DC_INDICATION_UNTESTED,
            json_sprintf("PVC %s: %s. An administrator can test it: kubectl decant "
                         "doctor --storage-class %s",
                         claim, loss, class));
}

void dc_ws_add_storage_indications(json_t *status, const struct dc_ws_findings *f,
                                   bool is_stopped)
{
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, item)
        if (dc_json_str(item, "volumeSnapshotName"))
            add_volume_indications(status, f, dc_json_text_or_empty(item, "claimName"),
                                   is_stopped);
}

const char *dc_ws_find_storage_warning(const json_t *status)
{
    static const char *const order[] = {NOT_RESTORABLE, DC_INDICATION_LOSSY,
                                        DC_INDICATION_LIVE_FILES, DC_INDICATION_UNTESTED};
    const json_t *found = NULL;

    for (size_t i = 0; i < DC_LEN(order) && !found; i++)
        found = find_indication(status, order[i]);
    return dc_json_str(found, "message");
}

const char *dc_ws_describe_consistency(const json_t *status)
{
    return find_indication(status, DC_INDICATION_LIVE_FILES) ||
                   find_indication(status, DC_INDICATION_UNTESTED)
               ? "the files may have been captured at different moments"
               : "each volume is at best crash-consistent";
}
