// SPDX-License-Identifier: Apache-2.0
/* node/status.c - a job as the message that the controller gets. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "node/agent.h"
#include "node/volume_content.h"
#include "node/worker_checkpoint.h"
#include "rpc/fill_error.h"

static void take_progress(const struct dc_fill_progress *p, Decant__V1alpha1__FillStatus *ret)
{
    ret->total_bytes = p->total;
    ret->image_bytes = p->image;
    ret->pulled_bytes = p->pulled;
    ret->durable_bytes = p->durable;
    ret->zero_bytes = DC_MIN(p->zero, p->durable);
    ret->retries = p->retries;
    ret->resumed_bytes = p->resumed;
}

/* Of a worker's one fill. */
static bool is_large_due(struct dc_agent *agent)
{
    uint64_t last = atomic_load(&agent->checkpoint_ns), now = dc_clock_ns();

    return (last == 0 || now - last >= DC_CHECKPOINT_LARGE_MS * DC_NS_PER_MS) &&
           atomic_compare_exchange_strong(&agent->checkpoint_ns, &last, now);
}

char *dc_checkpoint_tell(struct dc_agent *agent, const struct dc_job *job)
{
    const char *id = job->record.fill_id;
    dc_autofree char *text = job->upload ? dc_upload_checkpoint(agent, job)
                                         : dc_checkpoint_read(agent->state_dir, id, false);

    if (text && strlen(text) > DC_CHECKPOINT_SMALL && !is_large_due(agent))
        return NULL;
    return dc_steal(text);
}

static bool add_content(struct dc_agent *agent, const struct dc_job *job,
                        const struct dc_job_view *v, Decant__V1alpha1__FillStatus *ret)
{
    bool succeeded = v->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
    struct dc_volume_content content;

    if (!succeeded && !ret->export)
        return true;
    dc_job_get_content(agent->table, job, &content);
    if (!content.known && !v->progress.note[0])
        return true;
    if (!content.known)
        (void)snprintf(content.left_out, sizeof content.left_out, "%s", v->progress.note);
    for (char *at = content.left_out; *at;
         at++) /* names are any bytes, and messages have UTF-8 */
        if ((unsigned char)*at > 0x7f)
            *at = '?';
    ret->content = dc_content_message(&content);
    return ret->content != NULL;
}

bool dc_node_status(struct dc_agent *agent, const struct dc_job *job,
                    Decant__V1alpha1__FillStatus *ret)
{
    struct dc_job_view v;
    bool ok;

    dc_job_get_status(agent->table, job, &v);
    ret->generation = job->record.generation;
    ret->phase = v.phase;
    ret->waiting = v.waiting;
    ret->change = v.change;
    ret->elapsed_ms = (uint32_t)DC_MIN(v.elapsed_ms, UINT32_MAX);
    take_progress(&v.progress, ret);
    ret->fill_id = strdup(job->record.fill_id);
    ret->shared_with = strdup(v.progress.shared_with);
    ret->download_waits = strdup(dc_phase_ended(v.phase) ? "" : v.progress.waits);
    ret->format = strdup(v.progress.format);
    ok = ret->fill_id && ret->shared_with && ret->download_waits && ret->format;
    if (ok && v.phase != DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED) {
        struct dc_err ignored = {0}; /* no memory: the only way to fail */

        ok = dc_upload_status(agent, job->record.fill_id, &ret->upload, &ignored) == 0;
    }
    if (ok && v.phase == DECANT__V1ALPHA1__FILL_PHASE__WRITING) {
        struct dc_err ignored = {0}; /* the same */

        ok = dc_disk_export_state(&agent->disk_exports, job->record.fill_id, &ret->export,
                                  &ignored) == 0;
    }
    if (ok && agent->local && !dc_phase_ended(v.phase)) {
        char *checkpoint = dc_checkpoint_tell(agent, job);

        ret->checkpoint = checkpoint ? checkpoint : ret->checkpoint;
    }
    if (ok && v.phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED) {
        ret->digest = strdup(v.progress.digest);
        ok = ret->digest;
    }
    if (ok && v.phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED) {
        ret->error = dc_fill_error_new(&v.err);
        ok = ret->error;
        if (ok && job->refused_by) {
            ret->error->refused_by = strdup(job->refused_by);
            ok = ret->error->refused_by;
        }
        /* An upload that has begun over: see dc_upload_checkpoint(). */
        bool unused =
            ret->upload && ret->upload->volume == DECANT__V1ALPHA1__VOLUME_USE__UNUSED;
        ret->starts_over =
            agent->local && job->upload && (unused || v.err.kind == DC_RESTARTED);
    }
    return ok && add_content(agent, job, &v, ret);
}

Decant__V1alpha1__FillStatus *dc_node_status_new(struct dc_agent *agent,
                                                 const struct dc_job *job)
{
    Decant__V1alpha1__FillStatus *status = malloc(sizeof *status);

    if (!status)
        return NULL;
    decant__v1alpha1__fill_status__init(status);
    if (dc_node_status(agent, job, status))
        return status;
    decant__v1alpha1__fill_status__free_unpacked(status, NULL);
    return NULL;
}
