// SPDX-License-Identifier: Apache-2.0
/* exports/reader/job_watch.c - wakes an export when its agent has something to act on. */
#include "exports/reader/job_watch.h"

#include <string.h>

#include "base/num.h"
#include "exports/reader/volume.h"
#include "runtime/process/runtime.h"

#define PHASE(name) DECANT__V1ALPHA1__FILL_PHASE__##name

static bool needs_action(const struct dc_ex_job_watch *w,
                         const Decant__V1alpha1__FillStatus *status)
{
    if (status->generation != w->generation || strcmp(status->fill_id, w->id) != 0)
        return false;
    return status->phase == PHASE(SUCCEEDED) || status->phase == PHASE(FAILED) ||
           status->awaits_confirmation || (w->is_download && status->phase == PHASE(WRITING));
}

/* An export is woken once, and subscribes again with its next StartExport. */
static void wake_exports(void *context, const struct dc_job_stream *stream,
                         const Decant__V1alpha1__FillsUpdate *update)
{
    const struct dc_ex_context *c = context;

    for (struct dc_job_subscription *job = dc_job_stream_first(stream), *next; job;
         job = next) {
        struct dc_ex_job_watch *w = dc_container_of(job, struct dc_ex_job_watch, subscription);

        next = LIST_NEXT(job, link);
        for (size_t i = 0; i < update->n_fills && !w->is_poll_due; i++)
            w->is_poll_due = needs_action(w, update->fills[i]);
        if (!w->is_poll_due)
            continue;
        dc_job_stream_leave(job);
        dc_wake(c->work, w->is_download ? &dc_ex_serve_reconciler : &dc_ex_push_reconciler,
                w->key);
    }
}

void dc_ex_job_watches_init(struct dc_ex_context *c)
{
    c->job_streams = (struct dc_job_streams){.loop = dc_work_runtime(c->work)->loop,
                                             .agents = c->agents,
                                             .updated = wake_exports,
                                             .arg = c};
}

void dc_ex_open_job_watches(void *context, const json_t *export, void *state)
{
    const struct dc_ex_memories *memories = state;

    (void)context;
    (void)export;
    for (unsigned i = 0; i < memories->n; i++) {
        memories->all[i].watch.key = dc_work_key(state);
        dc_job_stream_open(&memories->all[i].watch.subscription);
    }
}
