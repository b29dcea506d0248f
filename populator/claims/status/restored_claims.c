// SPDX-License-Identifier: Apache-2.0
/* claims/status/restored_claims.c - reports restored PVCs that start without their data. */
#include "claims/status/restored_claims.h"

#include "runtime/process/runtime.h"
#include "runtime/storage/restored_claim.h"

static bool select_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    if (config->release || !dc_is_our_claim(claim) || dc_json_str(claim, "spec.volumeName"))
        return false;
    if (dc_has_implicit_source(claim))
        return !dc_get_recovery_snapshot(claim) && dc_is_restored_by_velero(claim);
    return dc_json_annotation(claim, DC_ANNOTATION_HAD_DATA) != NULL;
}

static void report_claim(struct dc_view *view, const json_t *claim, void *state,
                         struct dc_outcome *out)
{
    (void)view, (void)state;
    if (dc_has_implicit_source(claim))
        dc_add_event(out, DC_KUBE_WARNING, "AwaitingFiles",
                     "the PVC gets an empty volume. If the backup contains its files, Velero "
                     "copies them when it restores the PVC's pod");
    else
        dc_add_event(out, DC_KUBE_WARNING, "RestoredWithoutData",
                     "the restore did not include this PVC's data, so it is populated from its "
                     "source again. Anything that was written to the original PVC is missing");
    out->finished = true;
}

const struct dc_reconciler dc_restored_claim_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .log_key = "uid",
    .reconcile = report_claim,
};
