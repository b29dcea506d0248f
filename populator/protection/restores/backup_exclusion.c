// SPDX-License-Identifier: Apache-2.0
/*
 * restores/backup_exclusion.c - keeps replaced PVs out of Velero's backups.
 *
 * Velero restores a retained PV without the UID in its claimRef (resetVolumeBindingInfo in
 * pkg/restore). That reserves it for the PVC's name, so the restored PVC would get the old
 * data.
 */
#include "restores/old_volumes.h"

#include "runtime/storage/storage_class.h"

/* Distinguishes Decant's exclusion label from an administrator's. */
#define ANNOTATION_EXCLUDED DC_PREFIX "excluded-from-backups"

static bool is_replaced(const json_t *volume)
{
    return dc_annotation_equals(volume, DC_WR_ANNOTATION_REPLACED,
                                dc_json_text_or_empty(volume, "spec.claimRef.uid"));
}

static bool needs_exclusion(const json_t *volume)
{
    return is_replaced(volume) && dc_json_text_is(volume, "status.phase", "Released") &&
           !dc_json_label(volume, DC_LABEL_NO_BACKUP);
}

/* An undo or an administrator has given the PV to a PVC again. */
static bool is_back_in_use(const json_t *volume)
{
    return dc_json_annotation(volume, ANNOTATION_EXCLUDED) && !is_replaced(volume) &&
           dc_json_text_is(volume, "status.phase", "Bound");
}

static bool select_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    (void)config;
    return needs_exclusion(volume) || is_back_in_use(volume);
}

static void update_label(struct dc_view *v, const json_t *volume, void *state,
                         struct dc_outcome *out)
{
    const char *value = needs_exclusion(volume) ? "true" : NULL;

    (void)v, (void)state;
    dc_merge(out, DC_KUBE_PV, volume,
             json_pack("{s{s{ss?} s{ss?}}}", "metadata", "labels", DC_LABEL_NO_BACKUP, value,
                       "annotations", ANNOTATION_EXCLUDED, value));
}

const struct dc_reconciler dc_wr_backup_exclusion_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_volume,
    .reconcile = update_label,
};
