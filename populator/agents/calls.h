// SPDX-License-Identifier: Apache-2.0
/*
 * agents/calls.h - calls to agents and worker pods over mutual TLS: one client for each address.
 *
 * gRPC answers on threads of its own; here the answers come to the loop's thread, in order.
 */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "agents/pods.h"
#include "decant/err.h"
#include "net/loop.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc_client.h"
#include "runtime/frame/reconciler.h"

struct dc_agents;
struct dc_agent_call;

/* tls: this controller's certificate; what it points to is borrowed. The names of agents and workers are known. */
int dc_agents_new(struct dc_loop *loop, const struct dc_rpc_tls *tls, struct dc_agents **ret,
                  struct dc_err *err);
/* Ends all calls without callbacks. The loop must not run any more. NULL is allowed. */
void dc_agents_free(struct dc_agents *agents);

/* Calls `failed` whenever a call ends with an error that may mean that its target is unreachable. */
void dc_agents_watch_failures(struct dc_agents *agents,
                              void (*failed)(void *arg, const char *target), void *arg);
/* The pod of the ready agent at a target from dc_agent_target(), or NULL. */
const json_t *dc_find_agent_at(struct dc_view *view, const char *target);

struct dc_agent_events {
    /* Optional. A reply, or one message of a stream; borrowed for the call. */
    void (*message)(void *arg, const ProtobufCMessage *msg);
    /* Optional. Last and exactly once, unless cancelled: DC_OK or why it ended. */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
    bool stream; /* the method answers with one */
};

/*
 * Call a method of the Fills service; req is packed before this returns. timeout_ms 0: none.
 * *ret is valid until done() returns or dc_agent_cancel(); NULL: it is not to be cancelled.
 */
int dc_agents_call(struct dc_agents *agents, const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms,
                   const struct dc_agent_events *events, struct dc_agent_call **ret,
                   struct dc_err *err);
/* The same, without an answer: whether the agent heard of it is not known, and does not matter. */
void dc_agents_notify(struct dc_agents *agents, const struct dc_agent_pod *pod,
                      const char *method, const ProtobufCMessage *req, uint32_t timeout_ms);
/* Where it listens: "10.0.0.7:8443", "[fd00::7]:8443". */
#define DC_AGENT_TARGET_SIZE 128
void dc_agent_target(const struct dc_agent_pod *pod, char ret[DC_AGENT_TARGET_SIZE]);
/* No callback any more. Answers the events' arg, for whoever owns it. */
void *dc_agent_cancel(struct dc_agent_call *call);

/* When a pod has changed: drop the clients of addresses where no ready agent or worker is any more; their calls fail. */
void dc_agents_sweep(struct dc_agents *agents, struct dc_view *view);

/*
 * For what is asked of every agent: thousands of connections at once would take the controller's memory. False: not yet, and the
 * entry is woken at its turn. *turn_ms is the entry's, and 0 at first.
 */
bool dc_agents_take_turn(struct dc_agents *agents, const struct dc_view *view,
                         uint64_t *turn_ms, struct dc_outcome *out);

/* --- A call as the job of an outcome --- */

/* req and pod are copied; method is static. timeout_ms: below 10 minutes. */
void dc_call_agent(struct dc_outcome *out, struct dc_agents *agents,
                   const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms);

/* An error of the call is no failure of the outcome: the next reconcile follows at once, and judges it. */
struct dc_agent_answer {
    struct dc_err err;
    const ProtobufCMessage *reply; /* NULL with an error */
};
/* In the reconcile after dc_call_agent(). NULL: there was no call, it could not be started, or it was interrupted. */
const struct dc_agent_answer *dc_agent_answer(const struct dc_view *view);
