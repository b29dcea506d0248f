// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_calls.h - gRPC calls to agents and worker pods over mutual TLS.
 *
 * There is one client per address. Responses arrive on gRPC's threads, and are passed to the
 * event loop's thread in order.
 */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "decant/err.h"
#include "net/loop.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc_client.h"
#include "runtime/frame/reconciler.h"
#include "shared/agent_client/pod_lookup.h"

struct dc_agents;
struct dc_agent_call;
struct dc_connection_watches;

/*
 * Creates the pool of gRPC clients. `tls` holds the controller's certificate, and its strings
 * must outlive the pool. The expected peer name is set for each client.
 */
int dc_agents_new(struct dc_loop *loop, const struct dc_rpc_tls *tls, struct dc_agents **ret,
                  struct dc_err *err);
/*
 * Ends all calls and frees the clients. The event loop must have stopped. `agents` may be NULL.
 */
void dc_agents_free(struct dc_agents *agents);

/*
 * Calls `failed` whenever a call ends with an error that may mean that its target is
 * unreachable.
 */
void dc_agents_watch_failures(struct dc_agents *agents,
                              void (*failed)(void *arg, const char *target), void *arg);
/* Returns the pod of the ready agent at an address from dc_format_agent_address(), or NULL. */
const json_t *dc_find_agent_at(struct dc_view *view, const char *target);

struct dc_agent_events {
    /*
     * Optional. Receives the response, or each message of a stream. `msg` is valid only during
     * the call.
     */
    void (*message)(void *arg, const ProtobufCMessage *msg);
    /* Optional. Called once with the final status, unless the call is cancelled. */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
    bool stream; /* The method responds with a stream of messages. */
};

/*
 * Starts a call to the Fills service, or to a reader pod's Health service. `req` is serialised
 * before this returns. A `timeout_ms` of 0 means no timeout. `*ret` is valid until done()
 * returns or dc_agent_cancel() is called; pass NULL if you never cancel.
 */
int dc_agents_call(struct dc_agents *agents, const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms,
                   const struct dc_agent_events *events, struct dc_agent_call **ret,
                   struct dc_err *err);
/* Sends a best-effort call to an agent, ignoring the response and any error. */
void dc_agents_notify(struct dc_agents *agents, const struct dc_agent_pod *pod,
                      const char *method, const ProtobufCMessage *req, uint32_t timeout_ms);
/* The buffer size for an agent's address, such as "10.0.0.7:8443" or "[fd00::7]:8443". */
#define DC_AGENT_TARGET_SIZE 128
void dc_format_agent_address(const struct dc_agent_pod *pod, char ret[DC_AGENT_TARGET_SIZE]);
/*
 * Cancels a call and suppresses its callbacks. Returns their `arg`, so that the caller can free
 * it.
 */
void *dc_agent_cancel(struct dc_agent_call *call);

/*
 * Closes the clients of addresses that have no ready agent or worker, which fails their calls.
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
struct dc_loop *dc_agents_get_loop(const struct dc_agents *agents);
unsigned dc_agents_count_calls(const struct dc_agents *agents, const struct dc_agent_pod *pod);

/* --- call_job.c: calls that run as a background job of a reconcile --- */

/*
 * Queues a call whose result the next reconcile gets from dc_agent_answer(). `req` and `pod`
 * are copied, `method` must be static, and `timeout_ms` must be below 10 minutes.
 *
 * Use this for every request with a source or a destination, since it applies NetworkPolicies.
 * Such a call fails with DC_UNAVAILABLE if that is not possible yet.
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
};
/*
 * Returns the result of the previous reconcile's dc_call_agent(). Returns NULL if there was no
 * call, or if it could not start or was interrupted.
 */
const struct dc_agent_answer *dc_agent_answer(const struct dc_view *view);
