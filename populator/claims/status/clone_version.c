// SPDX-License-Identifier: Apache-2.0
/* claims/status/clone_version.c - writes status.version of Clones. */
#include "claims/status/clone_version.h"

#include "observe/published_clone.h"
#include "runtime/process/runtime.h"
#include "shared/source_spec/content_record.h"
#include "shared/volumes/clone_origin.h"

static void reconcile_clone(struct dc_view *view, const json_t *clone, void *state,
                            struct dc_outcome *out)
{
    json_t *version = dc_describe_clone_version(dc_resolve_clone(view, clone));

    (void)state;
    out->finished = true;
    if (version || dc_json_at(clone, "status.version"))
        dc_set_status(out, json_pack("{so*}", "version", version));
}

static bool select_clone(const struct dc_runtime_config *config, const json_t *clone)
{
    return !config->release && !dc_json_is_deleting(clone) &&
           (dc_is_clone_of_data_source(json_object_get(clone, "spec")) ||
            dc_json_at(clone, "status.version"));
}

const struct dc_reconciler dc_clone_version_reconciler = {
    .kind = DC_KUBE_CLONE,
    .selects = select_clone,
    .log_key = "clone",
    .reconcile = reconcile_clone,
};
