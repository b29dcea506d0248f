// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/view_protection.c - pure decisions about the source volume of a view. */
#include "runtime/storage/view_protection.h"

#include "kube/object.h"
#include "kube/patch.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/storage_class.h"

static bool is_deleted_with_claim(const json_t *volume)
{
    return dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) &&
           !dc_volume_is_retained(volume);
}

/* The deletion of a Released PV may have begun, whatever its policy is changed to. */
static bool can_be_protected(const json_t *volume, const json_t *claim)
{
    return claim && dc_json_text_is(volume, "status.phase", "Bound");
}

enum dc_source_state dc_judge_view_source(const json_t *volume, const json_t *claim)
{
    if (!volume)
        return DC_VIEW_SOURCE_GONE;
    if (!is_deleted_with_claim(volume))
        return DC_VIEW_SOURCE_PROTECTED;
    if (!can_be_protected(volume, claim))
        return DC_VIEW_SOURCE_GONE;
    return dc_kube_has_finalizer(claim, DC_VIEW_SOURCE_FINALIZER) ? DC_VIEW_SOURCE_PROTECTED
                                                                  : DC_VIEW_SOURCE_UNPROTECTED;
}

bool dc_is_kept_for_views(const json_t *volume)
{
    return dc_annotation_equals(volume, DC_ANNOTATION_KEPT,
                                dc_kept_reasons[DC_KEPT_HAS_VIEWS].name);
}

enum dc_protection_step dc_choose_protection_step(const json_t *volume, const json_t *claim,
                                                  bool has_views, bool is_uninstalling)
{
    const bool has_finalizer = dc_kube_has_finalizer(claim, DC_VIEW_SOURCE_FINALIZER);

    if (has_views && is_deleted_with_claim(volume) && can_be_protected(volume, claim)) {
        if (dc_json_is_deleting(claim) || is_uninstalling)
            return DC_PROTECTION_RETAIN_VOLUME;
        return has_finalizer ? DC_PROTECTION_NO_CHANGE : DC_PROTECTION_ADD_FINALIZER;
    }
    if (has_finalizer)
        return DC_PROTECTION_REMOVE_FINALIZER;
    return !has_views && dc_is_kept_for_views(volume) ? DC_PROTECTION_RESTORE_POLICY
                                                      : DC_PROTECTION_NO_CHANGE;
}
