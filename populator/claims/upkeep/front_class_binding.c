// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/front_class_binding.c - binds a recreated PVC of a front StorageClass to its
 * retained PV.
 */
#include "claims/upkeep/front_class_binding.h"

#include <string.h>

#include "base/text/text_list.h"
#include "kube/patch.h"
#include "plan/plan_quota.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/storage_class.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/quota.h"

static bool select_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    return !config->release && dc_json_str(claim, "spec.volumeName") &&
           !dc_json_annotation(claim, DC_ANNOTATION_BIND_COMPLETED) &&
           !dc_json_is_deleting(claim) &&
           strstr(dc_json_text_or_empty(claim, "spec.storageClassName"), DC_FRONT_SUFFIX);
}

/* Whether Kubernetes would bind the two if the PVC specified the real class. */
static bool can_bind(const json_t *volume, const json_t *claim, const char *class)
{
    const json_t *mode;
    size_t i;

    json_array_foreach (dc_json_at(claim, "spec.accessModes"), i, mode)
        if (!dc_json_strings_contain(dc_json_at(volume, "spec.accessModes"),
                                     json_string_value(mode)))
            return false;
    return !dc_json_at(volume, "spec.claimRef") && !dc_json_is_deleting(volume) &&
           dc_json_text_is(volume, "spec.storageClassName", class) &&
           dc_json_text_is(volume, "spec.volumeMode",
                           dc_json_text_or_empty(claim, "spec.volumeMode")) &&
           dc_json_quantity(volume, "spec.capacity.storage") >=
               dc_json_quantity(claim, "spec.resources.requests.storage");
}

/* The annotation tells dc_volume_is_filled() that the PV was populated for an earlier PVC. */
static void bind_volume(const json_t *volume, const json_t *claim, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_kube_patch_add(&patch, dc_make_claim_ref(claim), "spec", "claimRef");
    dc_kube_patch_add(&patch, json_string("yes"), "metadata", "annotations",
                      DC_ANNOTATION_BOUND_BY_CONTROLLER);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

static void reconcile_claim(struct dc_view *view, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    const char *class = dc_get_real_class_name(dc_view_get(
        view, DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName")));
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    struct dc_err err = {0};

    (void)state;
    out->finished = true;
    if (!class || !dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM) ||
        !can_bind(volume, claim, class))
        return;
    if (dc_check_front_quota(view, claim, &err) == 0) {
        bind_volume(volume, claim, out);
        return;
    }
    dc_add_event(out, DC_KUBE_WARNING, "WaitingForQuota", "%s", err.msg);
    if (err.kind != DC_DENIED)
        dc_wake_in(out, DC_QUOTA_RECHECK_MS);
}

const struct dc_reconciler dc_front_binding_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .log_key = "claim_uid",
    .reconcile = reconcile_claim,
};
