// SPDX-License-Identifier: Apache-2.0
/*
 * node/backup/service.c - runs the RPCs that access a bucket in a sandboxed child
 * process.
 */
#include <stdbool.h>

#include "decant/cleanup.h"
#include "decant/err.h"
#include "decant/loop.h"
#include "node/agent.h"
#include "node/jobs/call_slots.h"
#include "node/request_source.h"
#include "node/service/service.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "sandbox/task.h"

/* Long enough for a burst of calls to a healthy server. A waiting call holds a stream too. */
#define SLOT_WAIT_MS 2000u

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
    DC_AUTO(dc_packed_done) struct dc_packed storage = {0};

    if (!object)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected the url of an object in http.url");
    if (dc_request_source(object, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT, &a.agent->policy,
                          &task.server, &storage, err) != 0 ||
        dc_loop_new(&task.loop, err) != 0)
        return dc_fail_known_method(err);
    struct dc_call_slot slot = {.tenant = object->tenant};
    int rc = dc_call_slot_acquire(a.agent->table, &slot, SLOT_WAIT_MS, err);

    if (rc == 0) {
        rc = dc_objects_call(&a.agent->sandboxing, task, msg, reply, err);
        dc_call_slot_release(a.agent->table, &slot);
    }
    dc_loop_free(task.loop);
    return rc == 0 ? 0 : dc_fail_known_method(err);
}
