// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/call_pod.h - runs a "call pod": a worker pod without a volume, which
 * answers calls such as probes in place of an agent.
 *
 * It serves one namespace, so that it never sees another tenant's credentials. It is created on
 * demand and deleted when it is idle. A controller that uses call pods has a reconciler whose
 * keys are the names of namespaces, and whose state begins with a struct dc_call_pod.
 */
#pragma once
#include "runtime/names.h"
#include "shared/agent_client/agent_calls.h"

struct dc_call_pod_user {
    const char *prefix; /* Of the pods' names. Each controller has its own. */
    /* The topic with the namespace's name is woken when the pod is ready or has a problem. */
    struct dc_work *work;
    struct dc_agents *agents;
    bool is_in_use; /* A call is running in the pod, or is waiting for it. */
};

enum dc_call_pod_stage {
    DC_CALL_POD_LACKS_CERTIFICATE,
    DC_CALL_POD_STARTING,
    DC_CALL_POD_READY
};

struct dc_call_pod {
    struct dc_call_pod_user user; /* As of the last reconcile. */
    char uid[DC_UID_SIZE];        /* The pod that `stage` and `stage_ms` describe. */
    enum dc_call_pod_stage stage;
    uint64_t stage_ms; /* When the stage began. */
    uint64_t used_ms;  /* When the pod was last needed, or 0. */
    uint64_t retry_ms; /* When the next pod may be created, or the next call be sent. */
    unsigned failed_pods, failed_calls;
    char *failed_node;  /* The node that the next pod should avoid, or NULL. */
    const char *reason; /* A static event reason, or NULL if nothing is wrong. */
    char message[512];
};

/* Gets the pod's endpoint, and postpones its deletion. Returns false if it is not ready. */
bool dc_call_pod_acquire(struct dc_view *view, struct dc_call_pod *p, struct dc_agent_pod *ret);
/* Has the next pod prefer other nodes than `node`, which may be NULL. */
void dc_call_pod_avoid_node(struct dc_call_pod *p, const char *node);

/* --- The parts of the reconciler --- */

void dc_call_pod_reconcile(struct dc_view *view, struct dc_call_pod *p,
                           struct dc_call_pod_user user, struct dc_outcome *out);
void dc_call_pod_add_owner(const struct dc_runtime_config *config, const json_t *pod,
                           const char *prefix, struct dc_keys *ret);
bool dc_call_pod_select_nothing(const struct dc_runtime_config *config, const json_t *pod);
void dc_call_pod_clear(void *context, void *state);
