// SPDX-License-Identifier: Apache-2.0
/* claims/apply_fill.c - have a volume filled, have that cancelled, have it forgotten. */
#include <stdio.h>

#include "agents/new_volume.h"
#include "base/json.h"
#include "claims/apply.h"
#include "claims/fill_status.h"
#include "claims/fill_stream.h"
#include "claims/upload.h"

/* Unpublish and unstage may take two minutes each at a driver that is slow. */
#define CANCEL_MS  300000u
#define RELEASE_MS 5000u

/* --- Start --- */

void dc_run_start_fill(struct dc_action_run *run, const struct dc_observation *s,
                       const char *node)
{
    struct dc_err err = {0};

    if (run->generation > 1 && run->entry->fill.generation != run->generation &&
        run->entry->fill.state != DC_FILL_RUNNING)
        dc_control_metrics_retry(run->control->metrics, DC_CONTROL_RETRY_FILL);
    dc_fill_begin(run->entry, s->observed.hidden.uid, run->generation);
    (void)snprintf(run->node, sizeof run->node, "%s", node);
    if (!run->spec)
        dc_fail(&err, DC_CORRUPT, 0, "hidden claim %s has no readable note of its source",
                dc_json_text_or_empty(run->hidden, "metadata.name"));
    else if (s->observed.hidden.way == DC_WAY_COPY && !run->copied)
        dc_fail(&err, DC_UNAVAILABLE, 0, "volume %s, which is to be copied, is gone",
                s->observed.hidden.copied);
    else if (!dc_upload_is(s) && (run->two_pods || dc_run_source_node(run)[0]))
        dc_run_remote_copy(run);
    else
        dc_run_start_here(run, s, NULL);
    if (err.kind != DC_OK)
        dc_run_started(run, &err);
}

/* --- Cancel --- */

static void on_cancel_done(void *arg, const struct dc_err *err)
{
    struct dc_action_run *run = arg;
    struct dc_entry *e = run->entry;

    run->agent_call = NULL;
    if (err->kind == DC_OK) {
        dc_fill_stream_leave(e);
        e->fill.state = DC_FILL_CANCELLED;
        e->fill.lost = 0;
    } else {
        struct dc_err contact = *err;

        contact.kind = DC_UNAVAILABLE; /* only the agent's word that it has let go will do */
        dc_fill_trouble(e, &contact);
    }
    dc_run_end(run, true);
}

void dc_run_cancel_fill(struct dc_action_run *run, const char *node)
{
    Decant__V1alpha1__CancelFillRequest req = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;
    const struct dc_agent_events events = {.done = on_cancel_done, .arg = run};
    struct dc_err err = {0};

    if (run->kind == DC_ACT_END_LENDING) {
        dc_run_end_export(run, node);
        return;
    }
    dc_fill_begin(run->entry, dc_json_text_or_empty(run->hidden, "metadata.uid"),
                  run->generation);
    req.fill_id = run->entry->fill.hidden_uid;
    req.generation = run->generation;
    if (!dc_run_call(run, node, "CancelFill", &req.base, CANCEL_MS, &events, &err))
        on_cancel_done(run, &err);
}

/* --- Release --- */

void dc_run_release_fill(struct dc_action_run *run)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
    const char *node = dc_json_annotation(run->hidden, DC_NOTE_NODE);
    struct dc_control *c = run->control;
    struct dc_agent_pod pod;

    bool begun = dc_json_str(run->hidden, "spec.volumeName") ||
                 dc_new_volume_is_awaited(run->hidden); /* it has waited for who sends */
    if (run->worker || !node || !begun || !dc_agent_pod_on(c->caches.pods, node, &pod))
        return;
    req.fill_id = (char *)(uintptr_t)dc_json_text_or_empty(run->hidden, "metadata.uid");
    /* Best effort: an agent also forgets by itself. */
    dc_agents_notify(c->agents, &pod, "ReleaseFill", &req.base, RELEASE_MS);
}
