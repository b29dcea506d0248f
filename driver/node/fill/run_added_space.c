// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_added_space.c - runs a fill that only zeroes the added space of a clone. */
#include "node/fill/run_added_space.h"

#include "sink/added_space.h"

struct zeroing_job {
    struct dc_table *table;
    struct dc_job *job;
};

/*
 * Reports the progress as verified bytes, because no bytes count as durable before the final
 * flush. Returns false if the job is cancelled.
 */
static bool report_progress(void *arg, uint64_t bytes)
{
    const struct zeroing_job *r = arg;
    struct dc_job_status status;

    dc_job_get_status(r->table, r->job, &status);
    status.progress.verified = bytes;
    dc_job_set_progress(r->table, r->job, &status.progress);
    return !dc_job_cancelled(r->table, r->job);
}

int dc_run_added_space(struct dc_agent *agent, struct dc_job *job,
                       const Decant__V1alpha1__StartFillRequest *msg, struct dc_err *err)
{
    struct zeroing_job run = {agent->table, job};
    const struct dc_added_space spec = {.path = job->record.paths.target,
                                        .source_bytes = msg->source->added_space->source_bytes,
                                        .reported_bytes = msg->volume->provisioned_bytes,
                                        .is_size_certain =
                                            msg->source->added_space->is_size_certain,
                                        .on_progress = report_progress,
                                        .arg = &run};

    dc_job_set_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    return dc_zero_added_space(&spec, err);
}
