// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/job_calls.c - builds the requests that fills and exports have in common.
 */
#include "shared/agent_client/job_calls.h"

#include <string.h>

/* A slow driver may take two minutes each to unpublish and to unstage. */
#define CANCEL_MS  300000u
#define RELEASE_MS 5000u
#define LIST_MS    10000u

static void send_request(struct dc_job_call call, const char *method,
                         const ProtobufCMessage *request, uint32_t timeout_ms)
{
    if (call.out)
        dc_call_agent(call.out, call.agents, call.pod, method, request, timeout_ms);
    else
        dc_agents_notify(call.agents, call.pod, method, request, timeout_ms);
}

void dc_call_cancel_job(struct dc_job_call call, const char *id, int64_t generation,
                        bool abandons)
{
    Decant__V1alpha1__CancelFillRequest request = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;

    request.fill_id = (char *)(uintptr_t)id;
    request.generation = generation;
    request.abandons = abandons;
    send_request(call, "CancelFill", &request.base, CANCEL_MS);
}

void dc_call_release_job(struct dc_job_call call, const char *id)
{
    Decant__V1alpha1__ReleaseFillRequest request = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;

    request.fill_id = (char *)(uintptr_t)id;
    send_request(call, "ReleaseFill", &request.base, RELEASE_MS);
}

void dc_call_list_jobs(struct dc_job_call call)
{
    const Decant__V1alpha1__ListFillsRequest request =
        DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;

    send_request(call, "ListFills", &request.base, LIST_MS);
}

const Decant__V1alpha1__ListFillsResponse *dc_get_listed_jobs(const struct dc_view *view)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);

    return answer ? (const void *)answer->reply : NULL;
}

const char *dc_get_export_of_job(const char *id)
{
    const size_t length = strlen(DC_EXPORT_ID_PREFIX);

    return strncmp(id, DC_EXPORT_ID_PREFIX, length) == 0 ? id + length : NULL;
}
