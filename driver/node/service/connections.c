// SPDX-License-Identifier: Apache-2.0
/*
 * node/service/connections.c - passes the questions of net/connection_checks.h to the
 * controller, and its answers back.
 */
#include "net/connection_checks.h"
#include "node/service/service.h"

/* How soon a watch notices that it has to end. */
#define POLL_MS 200u

static int send_questions(struct dc_agent *agent, struct dc_rpc_call *call, struct dc_err *err)
{
    Decant__V1alpha1__ConnectionQuestion msg = DECANT__V1ALPHA1__CONNECTION_QUESTION__INIT;
    struct dc_connection_question question;

    while (dc_rpc_send(call, &msg.base, err) == 0) {
        do {
            if (dc_rpc_cancelled(call))
                return dc_fail(err, DC_CANCELLED, 0, "the watcher has disconnected");
            if (dc_table_stopping(agent->table))
                return dc_fail(err, DC_UNAVAILABLE, 0, "the agent is stopping");
        } while (!dc_connection_await_question(&msg.id, POLL_MS, &question));
        msg.policy_namespace = question.ns;
        msg.bucket_url = question.url;
        msg.address = question.address;
        msg.port = question.port;
    }
    return -1;
}

int dc_node_watch_connections(void *service, struct dc_rpc_call *call,
                              const ProtobufCMessage *msg, struct dc_err *err)
{
    (void)msg;
    dc_connection_watch_begin();
    const int rc = send_questions(service, call, err);
    dc_connection_watch_end();
    return rc;
}

static enum dc_connection_verdict convert_verdict(Decant__V1alpha1__ConnectionVerdict verdict)
{
    switch ((int)verdict) {
    case DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_UNDECIDED:
        return DC_CONNECTION_UNDECIDED;
    case DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_ALLOWED:
        return DC_CONNECTION_ALLOWED;
    case DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_EXTERNAL:
        return DC_CONNECTION_EXTERNAL;
    default:
        return DC_CONNECTION_DENIED;
    }
}

int dc_node_answer_connection(void *service, struct dc_rpc_call *call,
                              const ProtobufCMessage *msg, ProtobufCMessage *reply,
                              struct dc_err *err)
{
    const Decant__V1alpha1__ConnectionAnswer *answer = (const void *)msg;

    (void)service, (void)call, (void)reply, (void)err;
    dc_connection_answer(answer->id, convert_verdict(answer->verdict), answer->message);
    return 0;
}
