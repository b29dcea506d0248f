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
    (void)view, (void)claim, (void)state;
    dc_add_event(out, DC_KUBE_WARNING, "InvalidSource", DC_WRONG_GROUP_MESSAGE);
    out->finished = true;
}

const struct dc_reconciler dc_wrong_group_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .log_key = "uid",
    .reconcile = warn_owner,
};
