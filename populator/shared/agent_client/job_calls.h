// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/job_calls.h - lists, cancels and releases the jobs of an agent or a
 * worker pod.
 *
 * A job is a fill or an export. Only the calls that start them differ.
 */
#pragma once
#include "shared/agent_client/agent_calls.h"

/*
 * The recipient of a call. If `out` is set, the next reconcile gets the response; otherwise it
 * is ignored.
 */
struct dc_job_call {
    struct dc_agents *agents;
    const struct dc_agent_pod *pod;
    struct dc_outcome *out;
};

/*
 * Stops a job and unmounts its volume. Set `abandons` if the job's export was deleted and will
 * not resume.
 */
void dc_call_cancel_job(struct dc_job_call call, const char *id, int64_t generation,
                        bool abandons);
/* Lets the agent forget a job that has ended. It would do so by itself, but later. */
void dc_call_release_job(struct dc_job_call call, const char *id);
void dc_call_list_jobs(struct dc_job_call call);

/* Returns the response to dc_call_list_jobs(), or NULL. */
const Decant__V1alpha1__ListFillsResponse *dc_get_listed_jobs(const struct dc_view *view);
/* Returns the part of a job's ID that identifies its VolumeExport, or NULL for a fill. */
const char *dc_get_export_of_job(const char *id);
