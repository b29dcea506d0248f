// SPDX-License-Identifier: Apache-2.0
/* claims/apply.c - begin what the plan says, and end what is being done. */
#include "claims/apply.h"

#include <stdlib.h>

#include "base/json.h"

static struct dc_action_run *run_new(struct dc_control *c, struct dc_entry *e,
                                     const struct dc_observation *s, const struct dc_action *a)
{
    struct dc_action_run *run = calloc(1, sizeof *run);

    if (!run)
        return NULL;
    *run = (struct dc_action_run){
        .control = c,
        .entry = e,
        .kind = a->kind,
        .phase = a->report.phase,
        .generation = a->generation,
        .worker = s->observed.hidden.worker && !a->later && a->kind != DC_ACT_END_LENDING,
        .two_pods = s->observed.hidden.two_pods,
        .attaches = s->observed.attachment.needed && !s->observed.hidden.worker,
        .discards = a->discards,
        .rejects = a->rejects,
        .by_pod = a->by_pod,
        .later = a->later,
        .claim = json_incref(s->claim),
        .hidden = json_incref(s->hidden),
        .volume = json_incref(s->volume),
        .copied = json_incref(s->copied),
        .attachment = json_incref(s->attachment),
        .spec = json_incref((json_t *)(uintptr_t)dc_observation_source_spec(s)),
        .source = s->hidden ? NULL : json_incref(s->source),
    };
    e->run = run;
    return run;
}

/* What is copied, and that a hidden claim has the volume that was made for it. */
static void prepare_volume(struct dc_action_run *run, const struct dc_observation *s,
                           const char *node)
{
    if (run->kind == DC_ACT_HAND_OVER)
        dc_run_share_snapshot(run, s);
    else if (run->kind == DC_ACT_DROP_HANDOVER)
        dc_run_delete_snapshot(run, s);
    else if (run->kind == DC_ACT_BIND_HIDDEN || run->kind == DC_ACT_RETURN_VOLUME ||
             run->kind == DC_ACT_FREE_VOLUME)
        dc_run_patch_binding(run, s);
    else
        dc_run_copy_source(run, s, node);
}

void dc_apply_action(struct dc_control *c, struct dc_entry *e,
                     const struct dc_observation *observation, const struct dc_action *a)
{
    struct dc_action_run *run = run_new(c, e, observation, a);

    if (!run) {
        dc_control_failed(c, e);
        return;
    }
    switch (a->kind) {
    case DC_ACT_ADD_FINALIZER:
    case DC_ACT_DROP_FINALIZER:
    case DC_ACT_STRIP_NODE:
        dc_run_patch(run, DC_KUBE_PVC, run->claim, a);
        break;
    case DC_ACT_RELEASE_PRIME:
        dc_run_release_fill(run);
        dc_run_patch(run, DC_KUBE_PVC, run->hidden, a);
        break;
    case DC_ACT_ASK_VOLUME:
    case DC_ACT_RECORD_FILL:
    case DC_ACT_RECORD_DONE:
    case DC_ACT_RECORD_FAILED:
    case DC_ACT_RECORD_CHECKPOINT:
        dc_secrets_forget(&e->secrets); /* an attempt is over, or has not begun */
        dc_run_patch(run, DC_KUBE_PVC, run->hidden, a);
        break;
    case DC_ACT_RECLAIM_DELETE:
        dc_run_patch(run, DC_KUBE_PV, run->volume, a);
        break;
    case DC_ACT_CREATE_PRIME:
        dc_run_create_hidden_claim(run, observation, a);
        break;
    case DC_ACT_DELETE_PRIME:
        dc_run_delete_hidden_claim(run);
        break;
    case DC_ACT_REBIND:
        dc_run_check_and_rebind(run, observation);
        break;
    case DC_ACT_READ_SECRETS:
        dc_run_read_secrets(run);
        break;
    case DC_ACT_PROBE:
        dc_run_probe(run, a->node);
        break;
    case DC_ACT_HAND_OVER:
    case DC_ACT_DROP_HANDOVER:
    case DC_ACT_CREATE_STAND:
    case DC_ACT_CREATE_TWIN:
    case DC_ACT_CLONE_DEVICE:
    case DC_ACT_DROP_STAND:
    case DC_ACT_BIND_HIDDEN:
    case DC_ACT_RETURN_VOLUME:
    case DC_ACT_FREE_VOLUME:
        prepare_volume(run, observation, a->node);
        break;
    case DC_ACT_ATTACH:
        dc_run_attach(run, a->node);
        break;
    case DC_ACT_DETACH:
        dc_run_detach(run, observation->attachment);
        break;
    case DC_ACT_CREATE_WORKER:
        dc_run_create_worker(run, observation);
        break;
    case DC_ACT_DELETE_WORKER:
        dc_run_delete_worker(run, observation);
        break;
    case DC_ACT_START_FILL:
        dc_run_start_fill(run, observation, a->node);
        break;
    case DC_ACT_END_LENDING:
    case DC_ACT_CANCEL_FILL:
        dc_run_cancel_fill(run, a->node);
        break;
    case DC_ACT_REST:
    case DC_ACT_FORGET:
    case DC_ACT_COUNT:
        dc_run_end(run, true);
        break;
    }
}

void dc_apply_abandon(struct dc_entry *e)
{
    if (e->run)
        dc_run_free(e->run);
}

void dc_apply_interrupt(struct dc_control *c, struct dc_entry *e)
{
    if (!e->run || (e->run->kind != DC_ACT_PROBE && e->run->kind != DC_ACT_READ_SECRETS))
        return;
    dc_run_free(e->run);
    dc_control_progress(c, e);
}
