// SPDX-License-Identifier: Apache-2.0
/*
 * node/service/bucket_objects.c - runs the RPCs that access a bucket in a sandboxed child
 * process.
 */
#include <stdbool.h>

#include "decant/cleanup.h"
#include "decant/err.h"
#include "decant/loop.h"
#include "node/address_policy.h"
#include "node/agent.h"
#include "node/request.h"
#include "node/service/service.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "sandbox/task.h"

struct call_context {
    struct dc_agent *agent;
    struct dc_rpc_call *call;
};

static bool is_stopped(void *arg)
{
    const struct call_context *a = arg;

    return dc_rpc_cancelled(a->call) || a->agent->table->stopping;
}

int dc_node_serve_object(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__Source *object = dc_objects_source(msg);
    struct call_context a = {.agent = service, .call = call};
    struct dc_task_call task = {.stopped = is_stopped, .arg = &a};
    dc_autofree const char **headers = NULL;

    if (!object)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected the url of an object in http.url");
    if (dc_request_source(object, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, &task.server,
                          &headers, err) != 0 ||
        dc_loop_new(&task.loop, err) != 0)
        return dc_fail_known_method(err);
    dc_address_policy_apply(&a.agent->policy, &task.server);
    const int rc = dc_objects_call(&a.agent->sandboxing, task, msg, reply, err);
    dc_loop_free(task.loop);
    return rc == 0 ? 0 : dc_fail_known_method(err);
}
