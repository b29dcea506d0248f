// SPDX-License-Identifier: Apache-2.0
/* claims/handovers/reused_volumes.c - records the reuse of a replaced PV with two agents. */
#include "claims/handovers/reused_volumes.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/num.h"
#include "claims/handovers/handover_queries.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"

#define CALL_MS  5000u
#define RETRY_MS 10000u

struct reuse_state {
    size_t calls; /* Each call goes to the next agent. */
    uint64_t retry_ms;
    bool is_stored;
};

static unsigned long count_reuses(const json_t *volume)
{
    return strtoul(dc_json_annotation_or_empty(volume, DC_ANNOTATION_REUSES), NULL, 10);
}

char *dc_format_reuse_key(const json_t *volume, char ret[DC_REUSE_KEY_SIZE])
{
    (void)snprintf(ret, DC_REUSE_KEY_SIZE, "%s/reuse-%lu", dc_uid(volume),
                   count_reuses(volume));
    return ret;
}

static void finish_reuse(const json_t *volume, struct dc_outcome *out)
{
    struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test(&patch,
                       json_string(dc_json_annotation(volume, DC_WR_ANNOTATION_REPLACED)),
                       "metadata", "annotations", DC_WR_ANNOTATION_REPLACED);
    dc_kube_patch_remove(&patch, "metadata", "annotations", DC_WR_ANNOTATION_REPLACED);
    dc_kube_patch_add(&patch, json_sprintf("%lu", count_reuses(volume) + 1), "metadata",
                      "annotations", DC_ANNOTATION_REUSES);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

static void record_reuse(struct dc_view *view, const json_t *volume, struct reuse_state *s,
                         struct dc_outcome *out)
{
    Decant__V1alpha1__Handover handover = DECANT__V1ALPHA1__HANDOVER__INIT;
    const struct dc_claims *c = view->context;
    struct dc_agent_pod agents[DC_HANDOVER_RECORDERS];
    const size_t n = dc_find_recording_agents(c, view, agents);
    char key[DC_REUSE_KEY_SIZE], uid[DC_UID_SIZE], claim[DC_CLAIM_TEXT_SIZE];

    if (n == 0) {
        dc_wake_in(out, RETRY_MS);
        return;
    }
    (void)snprintf(uid, sizeof uid, "%s", dc_uid(volume));
    (void)dc_format_claim_ref(volume, claim);
    handover.key = dc_format_reuse_key(volume, key);
    handover.volume_uid = uid;
    handover.claim = claim;
    dc_call_agent(out, c->agents, &agents[s->calls++ % n], "RecordHandover", &handover.base,
                  CALL_MS);
    if (n > 1)
        dc_agents_notify(c->agents, &agents[s->calls % n], "RecordHandover", &handover.base,
                         CALL_MS);
    if (s->calls >= n)
        s->retry_ms = view->now_ms + RETRY_MS;
}

static void reconcile_volume(struct dc_view *view, const json_t *volume, void *state,
                             struct dc_outcome *out)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);
    struct reuse_state *s = state;

    s->is_stored |= answer && answer->reply;
    if (s->is_stored)
        finish_reuse(volume, out);
    else if (view->now_ms < s->retry_ms)
        dc_wake_in(out, s->retry_ms - view->now_ms);
    else
        record_reuse(view, volume, s, out);
}

/*
 * A restore reserves the PV before it creates the PVC, so the record is under way by then.
 * Nothing deletes the storage of a static PV without CSI, and the controller may not patch it.
 */
static bool select_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    return !config->release &&
           (dc_json_at(volume, "spec.csi") ||
            dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY)) &&
           dc_json_annotation(volume, DC_WR_ANNOTATION_REPLACED) &&
           !dc_annotation_equals(volume, DC_WR_ANNOTATION_REPLACED,
                                 dc_json_text_or_empty(volume, "spec.claimRef.uid"));
}

const struct dc_reconciler dc_reused_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_volume,
    .state_size = sizeof(struct reuse_state),
    .reconcile = reconcile_volume,
};
