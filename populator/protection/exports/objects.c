// SPDX-License-Identifier: Apache-2.0
/* exports/objects.c - see objects.h. */
#include "exports/objects.h"

#include <string.h>

#include "base/num.h"
#include "exports/destination.h"
#include "exports/retry.h"

/* To store and read back a megabyte; to delete the objects of 256 volumes. */
#define CALL_MS 120000u

static bool is_ready_agent(void *it, struct dc_agent_pod *ret)
{
    return dc_agent_pod_ready(dc_kube_cache_object(it), ret);
}

static unsigned count_agents(const struct dc_kube_cache *pods)
{
    struct dc_agent_pod agent;
    unsigned n = 0;

    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it))
        n += is_ready_agent(it, &agent);
    return n;
}

static bool find_agent(const struct dc_ex_entry *e, struct dc_agent_pod *ret)
{
    const struct dc_kube_cache *pods = e->control->context.caches.pods;
    unsigned skip = e->objects.agent % DC_MAX(count_agents(pods), 1u);

    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it))
        if (is_ready_agent(it, ret) && skip-- == 0)
            return true;
    return false;
}

static void fail_call(struct dc_ex_entry *e, const char *reason, const char *text)
{
    struct dc_ex_memory *m = dc_ex_memory_of(e);

    m->has_login = m->has_folder = false; /* it may be why */
    e->objects.agent++;
    dc_ex_fail_step(e, reason, text);
}

static void ask_next_agent(struct dc_ex_entry *e)
{
    if (++e->objects.outdated < count_agents(e->control->context.caches.pods)) {
        e->objects.agent++;
        dc_queue_progress(&e->control->work.queue, &e->item);
        return;
    }
    e->objects.outdated = 0;
    if (e->objects.call->unknown)
        e->objects.call->unknown(e);
    else
        fail_call(e, "AgentOutdated",
                  "waiting for a decant-node agent of the controller's version: finish the "
                  "upgrade of the decant-node DaemonSet");
}

static void on_reply(void *arg, const ProtobufCMessage *msg)
{
    struct dc_ex_entry *e = arg;

    e->objects.outdated = 0;
    e->objects.call->reply(e, msg);
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_ex_entry *e = arg;

    e->agent_call = NULL;
    if (err->kind == DC_OK)
        dc_queue_progress(&e->control->work.queue, &e->item);
    else if (err->kind == DC_UNSUPPORTED && !e->objects.done)
        ask_next_agent(e);
    else
        fail_call(e, dc_ex_push_reason(dc_err_reason(err->kind)), err->msg);
}

static void start_call(struct dc_ex_entry *e, const struct dc_ex_object_call *how,
                       const ProtobufCMessage *req)
{
    const struct dc_agent_events events = {.message = on_reply, .done = on_done, .arg = e};
    struct dc_agent_pod agent;
    struct dc_err err = {0};

    e->objects.call = how;
    if (!find_agent(e, &agent))
        fail_call(e, "NoAgent",
                  "no decant-node agent is ready: check the decant-node DaemonSet");
    else if (dc_agents_call(e->control->agents, &agent, how->method, req, CALL_MS, &events,
                            &e->agent_call, &err) != 0)
        dc_ex_retry_later(e, &err);
}

void dc_ex_call_any_agent(struct dc_ex_entry *e, const struct dc_ex_object_call *how,
                          const ProtobufCMessage *req)
{
    e->objects.done = NULL;
    start_call(e, how, req);
}

static void on_stored(struct dc_ex_entry *e, const ProtobufCMessage *msg)
{
    (void)msg;
    dc_ex_forget_failure(dc_ex_memory_of(e));
    e->objects.done(e);
}

void dc_ex_store_text(struct dc_ex_entry *e, const json_t *destination, const char *text,
                      void (*done)(struct dc_ex_entry *e))
{
    static const struct dc_ex_object_call how = {.method = "StoreObject", .reply = on_stored};
    Decant__V1alpha1__StoreObjectRequest req = DECANT__V1ALPHA1__STORE_OBJECT_REQUEST__INIT;
    struct dc_source_message to;

    dc_source_message(destination, &e->login, NULL, &to);
    req.to = &to.source;
    req.data.data = (uint8_t *)(uintptr_t)text;
    req.data.len = strlen(text);
    req.create_only = true;
    e->objects.done = done;
    start_call(e, &how, &req.base);
}
