// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/call_job.c - calls an agent as the background job of a reconcile.
 *
 * A request that contains a policy_namespace first waits for the agent's connection watch. If
 * the cluster has no NetworkPolicies, it is sent without that field instead.
 *
 * An agent gets no new work for which it lacks a feature. But it finishes what an earlier
 * controller has started there, so such a refusal first looks for the job.
 */
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "rpc/msg.h"
#include "shared/agent_client/agent_calls.h"
#include "shared/agent_client/connection_watches.h"
#include "shared/agent_client/request_servers.h"
#include "shared/agent_client/required_features.h"

/* How long a call waits for the caches and the watch. Its caller then reports why. */
#define WATCH_WAIT_MS 10000u
#define LIST_MS       10000u
/*
 * The job's timeout is this much longer than the call's, so that a gRPC timeout arrives as a
 * normal result.
 */
#define JOB_TIMEOUT_MARGIN_MS 60000u

struct call_job {
    struct dc_side_job job; /* Must be the first member. */
    struct dc_agents *agents;
    struct dc_agent_call *call; /* NULL unless a call is in progress. */
    struct dc_agent_endpoint endpoint;
    const char *method;
    uint32_t timeout_ms;
    struct dc_loop_timer poll;
    uint32_t waited_ms;
    ProtobufCMessage *request, *reply;
    struct dc_agent_answer answer;
};

static struct dc_loop *get_loop(const struct call_job *j)
{
    return dc_agents_get_runtime(j->agents)->loop;
}

/* --- The call --- */

static void keep_reply(void *arg, const ProtobufCMessage *msg)
{
    struct call_job *j = arg;

    protobuf_c_message_free_unpacked(j->reply, NULL);
    j->reply = dc_xcheck(dc_msg_copy(msg));
}

static void keep_version(void *arg, const Decant__V1alpha1__AgentInfo *info)
{
    struct call_job *j = arg;

    (void)snprintf(j->answer.version, sizeof j->answer.version, "%.*s",
                   (int)strspn(info->version, "0123456789."), info->version);
}

static void end_job(void *arg, const struct dc_err *err)
{
    struct call_job *j = arg;

    j->call = NULL;
    j->answer.err = *err;
    j->answer.reply = err->kind == DC_OK ? j->reply : NULL;
    protobuf_c_message_free_unpacked(dc_steal(j->request), NULL);
    dc_job_done(&j->job, NULL);
}

static int send_request(struct call_job *j, unsigned required_features,
                        void (*done)(void *arg, const struct dc_err *err), struct dc_err *err)
{
    const struct dc_agent_events events = {.message = keep_reply,
                                           .done = done,
                                           .info = keep_version,
                                           .arg = j,
                                           .required_features = required_features};

    return dc_agents_call(j->agents, &j->endpoint, j->method, j->request, j->timeout_ms,
                          &events, &j->call, err);
}

/* --- Agents that lack a feature --- */

struct job_identity {
    const char *id; /* NULL unless the request starts a fill or an export. */
    int64_t generation;
};

static struct job_identity get_job_identity(const ProtobufCMessage *request)
{
    if (request->descriptor == &decant__v1alpha1__start_fill_request__descriptor) {
        const Decant__V1alpha1__StartFillRequest *fill = (const void *)request;

        return (struct job_identity){fill->fill_id, fill->generation};
    }
    if (request->descriptor == &decant__v1alpha1__start_export_request__descriptor) {
        const Decant__V1alpha1__StartExportRequest *export = (const void *)request;

        return (struct job_identity){export->export_id, export->generation};
    }
    return (struct job_identity){0};
}

/* Whether repeating the request only returns the status of a job that has begun. */
static bool has_begun(const Decant__V1alpha1__ListFillsResponse *list,
                      const ProtobufCMessage *request)
{
    const struct job_identity job = get_job_identity(request);

    for (size_t i = 0; job.id && list && i < list->n_fills; i++) {
        const Decant__V1alpha1__FillStatus *f = list->fills[i];

        if (strcmp(f->fill_id, job.id) == 0 && f->generation == job.generation)
            return !f->error || dc_err_kind_of(f->error->reason) != DC_RESTARTED;
    }
    return false;
}

static void continue_old_job(void *arg, const struct dc_err *listed)
{
    struct call_job *j = arg;
    const bool may_continue = listed->kind == DC_OK && has_begun((void *)j->reply, j->request);
    /* If the list is unknown, the job may be running, so no worker pod must take over. */
    struct dc_err err = listed->kind != DC_OK || may_continue ? *listed : j->answer.err;

    j->call = NULL;
    protobuf_c_message_free_unpacked(dc_steal(j->reply), NULL);
    if (!may_continue || send_request(j, 0, end_job, &err) != 0)
        end_job(j, &err);
}

/* Ends the job with `result`, unless that refuses a request whose job may have begun. */
static void handle_result(void *arg, const struct dc_err *result)
{
    struct call_job *j = arg;
    const Decant__V1alpha1__ListFillsRequest request =
        DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    const struct dc_agent_events events = {
        .message = keep_reply, .done = continue_old_job, .arg = j};
    struct dc_err err = {0};

    j->answer.err = *result;
    if (dc_err_problem(result) != DC_PROBLEM_NEEDS_WORKER || !j->request ||
        !get_job_identity(j->request).id)
        end_job(j, result);
    else if (dc_agents_call(j->agents, &j->endpoint, "ListFills", &request.base, LIST_MS,
                            &events, &j->call, &err) != 0)
        end_job(j, &err);
}

static int send_if_supported(struct call_job *j, struct dc_err *err)
{
    const int rc = send_request(j, dc_find_required_features(j->request), handle_result, err);

    /* Other requests are sent only once, so drop their credentials before a long call. */
    if (!get_job_identity(j->request).id)
        protobuf_c_message_free_unpacked(dc_steal(j->request), NULL);
    return rc;
}

/* --- Waiting for the connection watch --- */

static int send_when_watched(struct call_job *j, struct dc_err *err)
{
    const uint32_t pause_ms = DC_MIN(j->waited_ms / 2 + 2, DC_WATCH_POLL_MS);

    switch (dc_prepare_connection_watch(j->agents, &j->endpoint, err)) {
    case DC_WATCH_NOT_NEEDED:
        dc_clear_policy_namespaces(j->request);
        return send_if_supported(j, err);
    case DC_WATCH_OPEN:
        return send_if_supported(j, err);
    case DC_WATCH_PENDING:
        if (j->waited_ms >= WATCH_WAIT_MS)
            break;
        dc_err_clear(err);
        j->waited_ms += pause_ms;
        dc_loop_timer_arm(get_loop(j), &j->poll, pause_ms);
        return 0;
    case DC_WATCH_FAILED:
        break;
    }
    return -1;
}

static void poll_watch(struct dc_loop_timer *timer)
{
    struct call_job *j = dc_container_of(timer, struct call_job, poll);
    struct dc_err err = {0};

    if (send_when_watched(j, &err) != 0)
        handle_result(j, &err);
}

/* --- The job --- */

static int start_job(struct dc_side_job *job, void *context, struct dc_err *err)
{
    struct call_job *j = (struct call_job *)job;

    (void)context;
    if (j->endpoint.kind == DC_ENDPOINT_BUNDLED_AGENT)
        dc_add_cluster_policy(j->request,
                              &dc_agents_get_runtime(j->agents)->config->bundle_policy);
    if (!dc_has_policy_namespace(j->request))
        return send_if_supported(j, err);
    if (send_when_watched(j, err) == 0)
        return 0;
    if (!j->request) /* The call itself could not start. */
        return -1;
    /* A refusal is the call's answer, which has to come from the event loop. */
    dc_err_clear(err);
    dc_loop_timer_arm(get_loop(j), &j->poll, 0);
    return 0;
}

static void clear_job(struct dc_side_job *job)
{
    struct call_job *j = (struct call_job *)job;

    if (j->poll.armed)
        dc_loop_timer_disarm(get_loop(j), &j->poll);
    if (j->call)
        (void)dc_agent_cancel(j->call);
    protobuf_c_message_free_unpacked(j->request, NULL);
    protobuf_c_message_free_unpacked(j->reply, NULL);
}

void dc_call_agent(struct dc_outcome *out, struct dc_agents *agents,
                   const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms)
{
    struct call_job *j = dc_xmalloc(sizeof *j);

    *j = (struct call_job){.job = {.start = start_job,
                                   .clear = clear_job,
                                   .timeout_ms = (uint64_t)timeout_ms + JOB_TIMEOUT_MARGIN_MS},
                           .agents = agents,
                           .endpoint = dc_agents_get_endpoint(agents, pod),
                           .poll.fire = poll_watch,
                           .method = method,
                           .timeout_ms = timeout_ms,
                           .request = dc_xcheck(dc_msg_copy(req))};
    j->answer.pod_uid = j->endpoint.pod_uid;
    dc_start_job(out, &j->job);
}

const struct dc_agent_answer *dc_agent_answer(const struct dc_view *view)
{
    const struct dc_side_job *job = view->job;

    return job && job->start == start_job ? &((const struct call_job *)job)->answer : NULL;
}
