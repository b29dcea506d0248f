// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/claim_data.c - decides whether a PVC contains its source's data. */
#include "runtime/storage/claim_data.h"

#include <string.h>

#include "runtime/names.h"

/*
 * If Kubernetes chose the PVC (bound-by-controller), our annotation is left over from an
 * earlier PVC.
 */
bool dc_volume_is_filled(const json_t *volume)
{
    return dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM) &&
           !dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER);
}

/*
 * Whether the PVC was created with the volumeName of a PV that contains its source's data, or a
 * backup.
 */
static bool is_restored(const json_t *claim, const json_t *volume)
{
    const char *from = dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM);
    const char *slash = from ? strchr(from, '/') : NULL;

    if (dc_json_annotation(claim, DC_ANNOTATION_BOUND_BY_CONTROLLER))
        return false;
    return dc_json_annotation(claim, DC_ANNOTATION_CDI_POPULATED_FOR) ||
           (slash && dc_json_text_is(claim, "spec.dataSourceRef.name", slash + 1));
}

static bool is_accepted(const json_t *claim)
{
    const char *accepted = dc_json_annotation(claim, DC_ANNOTATION_ACCEPT_VOLUME);

    return accepted && dc_json_text_is(claim, "spec.volumeName", accepted);
}

/*
 * Whether the PV must be checked. Snapshots and other populators leave no annotation, but a PV
 * that was already Available cannot contain their data.
 */
static bool needs_volume(const json_t *claim)
{
    return dc_json_at(claim, "spec.dataSourceRef") &&
           (dc_is_our_claim(claim) ||
            (!dc_json_at(claim, "spec.selector") &&
             dc_json_annotation(claim, DC_ANNOTATION_BOUND_BY_CONTROLLER)));
}

/*
 * CDI records its result only on the PVC. Such PVCs exist beside CDI, and after a move from it.
 */
static bool is_populated_by_cdi(const json_t *claim)
{
    const char *phase = dc_json_annotation(claim, DC_ANNOTATION_CDI_CLONE_PHASE);

    if (!phase)
        phase = dc_json_annotation(claim, DC_ANNOTATION_CDI_POD_PHASE);
    return (phase && strcmp(phase, "Succeeded") == 0) ||
           dc_json_annotation(claim, DC_ANNOTATION_CDI_POPULATED_FOR);
}

static bool has_data(const json_t *claim, const json_t *volume)
{
    if (dc_is_our_claim(claim))
        return dc_volume_is_filled(volume) || is_restored(claim, volume);
    /*
     * A provisioner without CSI ignores dataSourceRef, and can bind the PVC before Decant
     * handles its CDI source.
     */
    if (dc_references_cdi_source(claim) && !dc_json_at(volume, "spec.csi") &&
        !is_populated_by_cdi(claim))
        return dc_volume_is_filled(volume);
    return !dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER);
}

enum dc_claim_data dc_judge_claim_data(const json_t *claim, const json_t *volume)
{
    if (!dc_json_text_is(claim, "status.phase", "Bound"))
        return DC_DATA_AWAITED;
    if (!needs_volume(claim))
        return DC_DATA_PRESENT;
    if (!volume || !dc_json_text_is(volume, "spec.claimRef.uid",
                                    dc_json_text_or_empty(claim, "metadata.uid")))
        return DC_DATA_AWAITED;
    return has_data(claim, volume) || is_accepted(claim) ? DC_DATA_PRESENT : DC_DATA_MISSING;
}

const char *dc_claim_volume_to_check(const json_t *claim)
{
    return needs_volume(claim) ? dc_json_str(claim, "spec.volumeName") : NULL;
}
