// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/device_proxies.c - creates the PVC in the user's namespace through which a
 * Block volume is cloned, or records why that failed.
 */
#include "claims/upkeep/device_proxies.h"

#include <string.h>

#include "claims/context.h"
#include "observe/proxy_pvc.h"
#include "runtime/process/runtime.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/new_pv_binding.h"

enum { STEP_CREATE_PROXY = 1 };

static bool select_clone(const struct dc_runtime_config *config, const json_t *claim)
{
    return dc_is_device_clone(claim) && strcmp(dc_namespace(claim), config->volumes_ns) == 0 &&
           dc_json_annotation(claim, DC_ANNOTATION_MADE_IN) && dc_new_volume_is_awaited(claim);
}

/*
 * Records the error on the clone's PVC, and withdraws its request for a proxy PVC, which is
 * then deleted and frees the user's quota.
 */
static void record_refusal(const json_t *clone, const char *problem, struct dc_outcome *out)
{
    dc_merge(out, DC_KUBE_PVC, clone,
             json_pack("{s{s{ss sn}}}", "metadata", "annotations", DC_ANNOTATION_CLONE_REFUSED,
                       problem, DC_ANNOTATION_MADE_IN));
}

static void reconcile_clone(struct dc_view *view, const json_t *clone, void *state,
                            struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;
    const struct dc_obs_proxy proxy = dc_find_proxy(view, &c->observer, clone);

    (void)state;
    if (proxy.state == DC_PROXY_NOT_NEEDED)
        return;
    if (view->step == STEP_CREATE_PROXY && view->n_answers > 0 &&
        dc_is_refusal(view, view->answers)) {
        record_refusal(clone, view->answers->err.msg, out);
    } else if (proxy.failures >= DC_DEVICE_CLONE_FAILURES ||
               dc_is_overdue(out, view, "proxy",
                             proxy.failures > 0 ? DC_DEVICE_CLONE_FALLBACK_S * 1000
                                                : DC_DEVICE_CLONE_TIMEOUT_MS)) {
        record_refusal(clone, proxy.problem, out);
    } else if (proxy.state == DC_PROXY_MISSING) {
        out->step = STEP_CREATE_PROXY;
        dc_create_proxy_for(view, clone, dc_uid(clone), out);
    }
}

const struct dc_reconciler dc_device_proxy_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_clone,
    .reconcile = reconcile_clone,
};
