// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/used_spares.c - retains pre-populated volumes (spares) that a user already
 * has, and tells the cache which ones are unused.
 */
#include "claims/handovers/used_spares.h"

#include "claims/handovers/handover_queries.h"
#include "claims/handovers/handovers.h"
#include "runtime/storage/destroy.h"
#include "shared/volumes/new_pv_binding.h"

#define POLL_MS         1000u
#define ABSENCE_POLL_MS 10000u

/* Whether the PVC that had the spare before etcd was restored is taking it again. */
static bool is_taken_by_previous_pvc(struct dc_view *view, const json_t *spare,
                                     const struct dc_handover *handover)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *temporary_pvc =
        dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                    dc_temporary_pvc_name(handover ? handover->claim_uid : "", name));

    return dc_cache_label_is(temporary_pvc, DC_LABEL_SPARE, dc_uid(spare));
}

static void forget_spare_verdict(void *context, void *state)
{
    const struct dc_claims *c = context;

    (void)json_object_del(dc_work_runtime(c->work)->unused_spares, dc_work_key(state));
}

/* Tells the cache whether it may use the spare. A short wait for the agents is not reported. */
static void publish_spare_verdict(struct dc_view *view, const json_t *spare,
                                  enum dc_history history, uint64_t asked_ms,
                                  struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;
    const bool is_pending = history == DC_HISTORY_PENDING;

    if (history != DC_HISTORY_UNUSED)
        dc_wake_in(out, is_pending ? POLL_MS : ABSENCE_POLL_MS);
    if (!is_pending || view->now_ms - asked_ms >= POLL_MS)
        dc_json_put(dc_work_runtime(c->work)->unused_spares, dc_uid(spare),
                    json_boolean(history == DC_HISTORY_UNUSED));
}

static void reconcile_spare(struct dc_view *view, const json_t *spare, void *state,
                            struct dc_outcome *out)
{
    struct dc_claims *c = view->context;
    const json_t *volume = dc_new_volume_find(view, spare);

    out->finished = true;
    forget_spare_verdict(c, state);
    if (!volume)
        return;
    const struct dc_handover_result t = dc_query_handover(c, view, dc_uid(spare), NULL);
    const enum dc_history history = dc_judge_spare_history(
        t.verdict, dc_json_annotation(spare, DC_ANNOTATION_ETCD_RESTORED) != NULL);

    if (history != DC_HISTORY_GIVEN_TO_OTHER)
        publish_spare_verdict(view, spare, history, t.asked_ms, out);
    else if (is_taken_by_previous_pvc(view, spare, t.handover))
        return;
    else if (!dc_json_annotation(volume, DC_ANNOTATION_KEPT))
        dc_keep_volume(out, volume, DC_KEPT_MAYBE_USED, t.handover ? t.handover->claim : "");
    else if (!dc_json_is_deleting(spare))
        dc_destroy_claim(out, spare, volume, (struct dc_permit){0});
}

static bool select_spare(const struct dc_runtime_config *config, const json_t *claim)
{
    return dc_cache_role_of(claim, config->volumes_ns) == DC_CACHE_SPARE;
}

const struct dc_reconciler dc_used_spare_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_spare,
    .clear = forget_spare_verdict,
    .reconcile = reconcile_spare,
};
