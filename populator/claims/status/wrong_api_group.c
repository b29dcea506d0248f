// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/wrong_api_group.c - warns about PVCs whose dataSourceRef has the wrong API
 * group.
 */
#include "claims/status/wrong_api_group.h"

#include "runtime/process/runtime.h"
#include "runtime/wrong_api_group.h"

static bool select_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    return !config->release && dc_claim_has_wrong_group(claim);
}

static void warn_owner(struct dc_view *view, const json_t *claim, void *state,
                       struct dc_outcome *out)
{
    (void)view, (void)state;
    dc_add_event(out, DC_KUBE_WARNING, "InvalidSource", "%s", dc_explain_wrong_group(claim));
    out->finished = true;
}

const struct dc_reconciler dc_wrong_group_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .log_key = "uid",
    .reconcile = warn_owner,
};

static void index_misconfigured(const json_t *claim, struct dc_keys *ret)
{
    const bool is_bound_without_source =
        dc_json_str(claim, "spec.volumeName") && dc_dropped_source(claim) != DC_DROPPED_NOTHING;

    if (is_bound_without_source || dc_claim_has_wrong_group(claim))
        dc_keys_add(ret, NULL, "misconfigured");
}

size_t dc_count_misconfigured_claims(struct dc_view *view)
{
    static const struct dc_index index = {DC_KUBE_PVC, index_misconfigured};

    return dc_view_count(view, &index, NULL, "misconfigured");
}
