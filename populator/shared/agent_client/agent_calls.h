// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_calls.h - gRPC calls to agents and worker pods over mutual TLS.
 *
 * There is one client per pod. Responses arrive on gRPC's threads, and are passed to the event
 * loop's thread in order.
 *
 * A certificate identifies a worker pod, but only the bundle of an agent. So each call to an
 * agent begins with GetInfo, and its request is sent only if that reports the expected node.
 */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "decant/err.h"
#include "net/loop.h"
#include "proto/decant.pb-c.h"
#include "runtime/frame/reconciler.h"
#include "shared/agent_client/agent_endpoint.h"

struct dc_agents;
struct dc_agent_call;
struct dc_connection_watches;

/* Creates the pool of gRPC clients, which use the runtime's certificate and event loop. */
struct dc_agents *dc_agents_new(struct dc_runtime *rt);
/*
 * Ends all calls and frees the clients. The event loop must have stopped. `agents` may be NULL.
 */
void dc_agents_free(struct dc_agents *agents);

/*
 * Calls `failed` whenever a call ends with an error that may mean that its pod is unreachable.
 */
void dc_agents_watch_failures(struct dc_agents *agents,
                              void (*failed)(void *arg, const char *pod_uid), void *arg);

struct dc_agent_events {
    /*
     * Optional. Receives the response, or each message of a stream. `msg` is valid only during
     * the call.
     */
    void (*message)(void *arg, const ProtobufCMessage *msg);
    /* Optional. Called once with the final status, unless the call is cancelled. */
    void (*done)(void *arg, const struct dc_err *err);
    /* Optional. Receives what the agent has reported, unless it is of 0.6.0 or earlier. */
    void (*info)(void *arg, const Decant__V1alpha1__AgentInfo *info);
    void *arg;
    bool stream; /* The method responds with a stream of messages. */
    /* If an agent lacks one of these features, the call fails with DC_PROBLEM_NEEDS_WORKER. */
    unsigned required_features;
};

/*
 * Starts a call to the Fills service, or to a reader pod's Health service. `req` is not used
 * after this returns. A `timeout_ms` of 0 means no timeout. `*ret` is valid until done()
 * returns or dc_agent_cancel() is called; pass NULL if you never cancel.
 */
int dc_agents_call(struct dc_agents *agents, const struct dc_agent_endpoint *to,
                   const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                   const struct dc_agent_events *events, struct dc_agent_call **ret,
                   struct dc_err *err);
/* Sends a best-effort call to an agent, ignoring the response and any error. */
void dc_agents_notify(struct dc_agents *agents, const struct dc_agent_pod *pod,
                      const char *method, const ProtobufCMessage *req, uint32_t timeout_ms);
struct dc_agent_endpoint dc_agents_get_endpoint(const struct dc_agents *agents,
                                                const struct dc_agent_pod *pod);
/*
 * Cancels a call and suppresses its callbacks. Returns their `arg`, so that the caller can free
 * it.
 */
void *dc_agent_cancel(struct dc_agent_call *call);

/*
 * Closes the clients of pods that are gone or not ready, which fails their calls.
 * Call this when a pod changes.
 */
void dc_agents_close_stale_clients(struct dc_agents *agents, struct dc_view *view);

/*
 * Rate-limits calls that go to every agent, since thousands of simultaneous connections would
 * exhaust the controller's memory. Returns false if the caller must wait, and schedules a
 * reconcile for its turn. The caller keeps `*turn_ms` between reconciles, starting at 0.
 */
bool dc_agents_acquire_call_slot(struct dc_agents *agents, const struct dc_view *view,
                                 uint64_t *turn_ms, struct dc_outcome *out);

/* For connection_watches.c and call_job.c. */
void dc_agents_set_connection_watches(struct dc_agents *agents,
                                      struct dc_connection_watches *watches);
struct dc_connection_watches *dc_agents_get_connection_watches(const struct dc_agents *agents);
struct dc_runtime *dc_agents_get_runtime(const struct dc_agents *agents);
unsigned dc_agents_count_calls(const struct dc_agents *agents,
                               const struct dc_agent_endpoint *to);

/* --- call_job.c: calls that run as a background job of a reconcile --- */

/*
 * Queues a call whose result the next reconcile gets from dc_agent_answer(). `req` and `pod`
 * are copied, `method` must be static, and `timeout_ms` must be below 10 minutes.
 *
 * Use this for every request with a source or a destination, since it applies NetworkPolicies
 * and the platform's policy for bundles. Such a call fails with DC_UNAVAILABLE if that is not
 * possible yet. If the agent lacks a feature that the request needs, the call fails with
 * DC_PROBLEM_NEEDS_WORKER, unless the request repeats a job that the agent has begun.
 */
void dc_call_agent(struct dc_outcome *out, struct dc_agents *agents,
                   const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms);

/*
 * The result of dc_call_agent(). A failed call does not fail the reconcile: the next one runs
 * immediately and handles the error.
 */
struct dc_agent_answer {
    struct dc_err err;
    const ProtobufCMessage *reply; /* NULL if the call failed. */
    char version[32];              /* The agent's version, or "" if it has reported none. */
    const char *pod_uid;           /* The pod that was called, or NULL. */
};
/*
 * Returns the result of the previous reconcile's dc_call_agent(). Returns NULL if there was no
 * call, or if it could not start or was interrupted.
 */
const struct dc_agent_answer *dc_agent_answer(const struct dc_view *view);
