// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/call_job.c - calls an agent as the background job of a reconcile.
 *
 * A request that contains a policy_namespace first waits for the agent's connection watch. If
 * the cluster has no NetworkPolicies, it is sent without that field instead.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "rpc/msg.h"
#include "shared/agent_client/agent_calls.h"
#include "shared/agent_client/connection_watches.h"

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

/* --- The call --- */

static void keep_reply(void *arg, const ProtobufCMessage *msg)
{
    struct call_job *j = arg;

    protobuf_c_message_free_unpacked(j->reply, NULL);
    j->reply = dc_msg_copy(msg);
}

static void end_job(void *arg, const struct dc_err *err)
{
    struct call_job *j = arg;

    j->call = NULL;
    j->answer.err = *err;
    if (err->kind == DC_OK && !j->reply)
        dc_fail(&j->answer.err, DC_NO_MEMORY, 0, "an answer of an agent");
    j->answer.reply = j->answer.err.kind == DC_OK ? j->reply : NULL;
    dc_job_done(&j->job, NULL);
}

static int send_request(struct call_job *j, struct dc_err *err)
{
    const struct dc_agent_events events = {.message = keep_reply, .done = end_job, .arg = j};
    const struct dc_agent_pod pod = dc_agent_endpoint_get_pod(&j->endpoint);
    const int rc = dc_agents_call(j->agents, &pod, j->method, j->request, j->timeout_ms,
                                  &events, &j->call, err);

    protobuf_c_message_free_unpacked(dc_steal(j->request), NULL);
    return rc;
}

/* --- Finding policy_namespace, wherever a request has its sources --- */

static void *get_field(ProtobufCMessage *msg, unsigned offset)
{
    return (char *)msg + offset;
}

/* Returns how many values the field has, and sets *ret to the first. */
static size_t get_pointers(ProtobufCMessage *msg, const ProtobufCFieldDescriptor *f,
                           void ***ret)
{
    *ret = get_field(msg, f->offset);
    if (f->label == PROTOBUF_C_LABEL_REPEATED) {
        *ret = **ret;
        return *(size_t *)get_field(msg, f->quantifier_offset);
    }
    if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) &&
        *(uint32_t *)get_field(msg, f->quantifier_offset) != f->id)
        return 0;
    return **ret != NULL;
}

/* Returns whether any is set. With `clears`, empties them all; `msg` must own its strings. */
static bool visit_policy_namespaces(ProtobufCMessage *msg, bool clears)
{
    bool is_set = false;

    for (unsigned i = 0; i < msg->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &msg->descriptor->fields[i];
        void **values = NULL;
        const size_t n = f->type == PROTOBUF_C_TYPE_MESSAGE ? get_pointers(msg, f, &values) : 0;

        for (size_t k = 0; k < n; k++)
            is_set |= visit_policy_namespaces(values[k], clears);
        char *ns = strcmp(f->name, "policy_namespace") == 0
                       ? *(char **)get_field(msg, f->offset)
                       : NULL;
        if (!ns || !ns[0])
            continue;
        is_set = true;
        if (clears)
            ns[0] = '\0';
    }
    return is_set;
}

/* --- Agents that cannot apply NetworkPolicies --- */

/* Returns false unless the request starts a fill or an export. */
static bool get_job_identity(const ProtobufCMessage *request, const char **ret_id,
                             int64_t *ret_generation)
{
    if (request->descriptor == &decant__v1alpha1__start_fill_request__descriptor) {
        *ret_id = ((const Decant__V1alpha1__StartFillRequest *)request)->fill_id;
        *ret_generation = ((const Decant__V1alpha1__StartFillRequest *)request)->generation;
    } else if (request->descriptor == &decant__v1alpha1__start_export_request__descriptor) {
        *ret_id = ((const Decant__V1alpha1__StartExportRequest *)request)->export_id;
        *ret_generation = ((const Decant__V1alpha1__StartExportRequest *)request)->generation;
    } else {
        return false;
    }
    return true;
}

/* Whether repeating the request only returns the status of a job that has begun. */
static bool has_begun(const Decant__V1alpha1__ListFillsResponse *list,
                      const ProtobufCMessage *request)
{
    const char *id = "";
    int64_t generation = 0;

    (void)get_job_identity(request, &id, &generation);
    for (size_t i = 0; list && i < list->n_fills; i++) {
        const Decant__V1alpha1__FillStatus *f = list->fills[i];

        if (strcmp(f->fill_id, id) == 0 && f->generation == generation)
            return !f->error || dc_err_kind_of(f->error->reason) != DC_RESTARTED;
    }
    return false;
}

static void continue_old_job(void *arg, const struct dc_err *listed)
{
    struct call_job *j = arg;
    const bool may_continue = listed->kind == DC_OK && has_begun((void *)j->reply, j->request);
    struct dc_err err = may_continue ? (struct dc_err){0} : j->answer.err;

    j->call = NULL;
    protobuf_c_message_free_unpacked(dc_steal(j->reply), NULL);
    if (!may_continue || send_request(j, &err) != 0)
        end_job(j, &err);
}

/* Refuses the request with `err`, unless an earlier controller has started the same job. */
static int look_for_old_job(struct call_job *j, struct dc_err *err)
{
    const Decant__V1alpha1__ListFillsRequest request =
        DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    const struct dc_agent_events events = {
        .message = keep_reply, .done = continue_old_job, .arg = j};
    const struct dc_agent_pod pod = dc_agent_endpoint_get_pod(&j->endpoint);

    if (!get_job_identity(j->request, &(const char *){NULL}, &(int64_t){0}))
        return -1;
    j->answer.err = *err;
    dc_err_clear(err);
    return dc_agents_call(j->agents, &pod, "ListFills", &request.base, LIST_MS, &events,
                          &j->call, err);
}

/* --- Waiting for the connection watch --- */

static int send_when_watched(struct call_job *j, struct dc_err *err)
{
    const struct dc_agent_pod pod = dc_agent_endpoint_get_pod(&j->endpoint);
    const uint32_t pause_ms = DC_MIN(j->waited_ms / 2 + 2, DC_WATCH_POLL_MS);

    switch (dc_prepare_connection_watch(j->agents, &pod, err)) {
    case DC_WATCH_NOT_NEEDED:
        (void)visit_policy_namespaces(j->request, true);
        return send_request(j, err);
    case DC_WATCH_OPEN:
        return send_request(j, err);
    case DC_WATCH_UNSUPPORTED:
        return look_for_old_job(j, err);
    case DC_WATCH_PENDING:
        if (j->waited_ms >= WATCH_WAIT_MS)
            break;
        dc_err_clear(err);
        j->waited_ms += pause_ms;
        dc_loop_timer_arm(dc_agents_get_loop(j->agents), &j->poll, pause_ms);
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
        end_job(j, &err);
}

/* --- The job --- */

static int start_job(struct dc_side_job *job, void *context, struct dc_err *err)
{
    struct call_job *j = (struct call_job *)job;

    (void)context;
    if (!visit_policy_namespaces(j->request, false))
        return send_request(j, err);
    if (send_when_watched(j, err) == 0)
        return 0;
    if (!j->request) /* The call itself could not start. */
        return -1;
    /* A refusal is the call's answer, which has to come from the event loop. */
    dc_err_clear(err);
    dc_loop_timer_arm(dc_agents_get_loop(j->agents), &j->poll, 0);
    return 0;
}

static void clear_job(struct dc_side_job *job)
{
    struct call_job *j = (struct call_job *)job;

    if (j->poll.armed)
        dc_loop_timer_disarm(dc_agents_get_loop(j->agents), &j->poll);
    if (j->call)
        (void)dc_agent_cancel(j->call);
    protobuf_c_message_free_unpacked(j->request, NULL);
    protobuf_c_message_free_unpacked(j->reply, NULL);
}

void dc_call_agent(struct dc_outcome *out, struct dc_agents *agents,
                   const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms)
{
    struct call_job *j = calloc(1, sizeof *j);
    ProtobufCMessage *request = j ? dc_msg_copy(req) : NULL;

    if (!request) {
        free(j);
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "call of an agent");
        return;
    }
    *j = (struct call_job){.job = {.start = start_job,
                                   .clear = clear_job,
                                   .timeout_ms = (uint64_t)timeout_ms + JOB_TIMEOUT_MARGIN_MS},
                           .agents = agents,
                           .endpoint = dc_agent_endpoint_of(pod),
                           .poll.fire = poll_watch,
                           .method = method,
                           .timeout_ms = timeout_ms,
                           .request = request};
    dc_start_job(out, &j->job);
}

const struct dc_agent_answer *dc_agent_answer(const struct dc_view *view)
{
    const struct dc_side_job *job = view->job;

    return job && job->start == start_job ? &((const struct call_job *)job)->answer : NULL;
}
