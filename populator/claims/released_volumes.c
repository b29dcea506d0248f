// SPDX-License-Identifier: Apache-2.0
/* claims/released_volumes.c - deletes retained scratch volumes, and counts the PVs that are kept. */
#include "claims/released_volumes.h"

#include <string.h>

#include "agents/device_clone.h"
#include "plan/known_drivers.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"

static bool is_named(const json_t *volume, const char *prefix)
{
    return strncmp(dc_json_text_or_empty(volume, "spec.claimRef.name"), prefix,
                   strlen(prefix)) == 0;
}

/* Only the controller creates PVCs in its namespace, and these two kinds never go to a user. */
static bool select_scratch_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    enum dc_kept_reason reason;

    if (!dc_volume_is_kept(volume, config->volumes_ns, &reason) ||
        reason != DC_KEPT_MAYBE_SHARED || dc_json_annotation(volume, DC_NOTE_KEPT))
        return false;
    return (is_named(volume, DC_COPY_SOURCE_NAME_PREFIX) ||
            is_named(volume, DC_DEVICE_CLONE_PREFIX)) &&
           dc_json_annotation(volume, DC_NOTE_PROVISIONED_BY) &&
           !dc_json_annotation(volume, DC_NOTE_BOUND_BY_CONTROLLER) &&
           dc_driver_isolates_volumes(dc_json_text_or_empty(volume, "spec.csi.driver"));
}

static void delete_scratch_volume(struct dc_view *view, const json_t *volume, void *state,
                                  struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    (void)state;
    dc_kube_patch_test_identity(&patch, volume, true);
    dc_set_reclaim_policy(&patch, volume, "Delete", dc_working_copy(view));
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

const struct dc_reconciler dc_scratch_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_scratch_volume,
    .reconcile = delete_scratch_volume,
};

static void add_released_key(const json_t *volume, struct dc_keys *ret)
{
    if (dc_json_text_is(volume, "status.phase", "Released") && dc_volume_is_retained(volume))
        dc_keys_add(ret, NULL, "Released");
}

void dc_count_kept_volumes(struct dc_view *view, size_t counts[DC_KEPT_VOLUME_REASONS])
{
    static const struct dc_index released = {DC_KUBE_PV, add_released_key};
    const json_t *volumes = dc_view_find(view, &released, NULL, "Released"), *volume;
    enum dc_kept_reason reason;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_volume_is_kept(volume, view->config->volumes_ns, &reason))
            counts[reason]++;
}
