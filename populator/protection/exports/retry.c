// SPDX-License-Identifier: Apache-2.0
/* exports/retry.c - see retry.h. */
#include "exports/retry.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/num.h"
#include "decant/log.h"

#define RETRY_MIN_S 2
#define RETRY_MAX_S 60

void dc_ex_retry_later(struct dc_ex_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "exports", "a VolumeExport is tried again later", err,
               (const struct dc_field[]){{"export", e->uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->item);
}

void dc_ex_start_request(struct dc_ex_entry *e, const struct dc_kube_request *request,
                         dc_kube_done_fn *done)
{
    bool needs_body = request->verb != DC_KUBE_GET && request->verb != DC_KUBE_LIST &&
                      request->verb != DC_KUBE_DELETE;
    struct dc_err err = {0};

    if (needs_body && !request->body)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "VolumeExport %s", e->uid);
    else if (dc_kube_start(e->control->runtime->kube, request, done, e, &e->call, &err) == 0)
        return;
    dc_ex_retry_later(e, &err);
}

void dc_ex_note_failure(struct dc_ex_memory *m, const char *reason, const char *text)
{
    int64_t wait_s = RETRY_MIN_S << DC_MIN(m->failures, 5u);

    m->failures++;
    m->retry_s = dc_clock_wall_ms() / 1000 + DC_MIN(wait_s, RETRY_MAX_S);
    (void)snprintf(m->failure, sizeof m->failure, "%s", reason);
    (void)snprintf(m->failure_text, sizeof m->failure_text, "%s", text);
}

void dc_ex_fail_step(struct dc_ex_entry *e, const char *reason, const char *text)
{
    dc_ex_note_failure(dc_ex_memory_of(e), reason, text);
    dc_queue_progress(&e->control->work.queue, &e->item);
}
