// SPDX-License-Identifier: Apache-2.0
/* agents/pods.h - what pods say: where an agent or a worker listens, and which claims a pod uses. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "runtime/frame/view.h"
#include "runtime/storage/bundle.h"

/* What an agent's Pod says. Borrowed from it. */
struct dc_agent_pod {
    const char *node, *address;
    int port;
    const char
        *hidden_uid; /* of a worker: its certificate is for that hidden claim; NULL: an agent */
    const json_t *pod;
};
/* False: not ready, going, or not (yet) told where it is. */
bool dc_agent_pod_ready(const json_t *pod, struct dc_agent_pod *ret);
/* The same of a worker's; false also: its container does not run. */
bool dc_worker_pod_runs(const json_t *pod, struct dc_agent_pod *ret);
/* By its labels and its namespace. NULL is allowed. */
bool dc_is_own_agent(const struct dc_runtime_config *config, const json_t *pod);
bool dc_is_worker(const struct dc_runtime_config *config, const json_t *pod);
/* Also a pod that only says it is of a bundle: ask dc_is_agent() before calling it. */
bool dc_may_be_agent(const struct dc_runtime_config *config, const json_t *pod);
bool dc_may_be_ready_agent(const struct dc_runtime_config *config, const json_t *pod);

/* Our pod of this name in the hidden namespace; NULL: there is none. */
const json_t *dc_worker_pod(struct dc_view *view, const char *name);
/* The pods of the ready agents of a bundle, an array. NULL is DC_OWN_AGENTS, also below. */
const json_t *dc_ready_agents(struct dc_view *view, const char *bundle);
/* The agents on a node, or on DC_ANY_NODE. ready: only those that are. */
#define DC_ANY_NODE "*"
size_t dc_count_agents(struct dc_view *view, const char *bundle, const char *node, bool ready);
/* The ready agent on node; false: none. */
bool dc_agent_pod_on(struct dc_view *view, const char *bundle, const char *node,
                     struct dc_agent_pod *ret);

/* Whether it has, or may have, volumes mounted: on a node, and not ended. */
bool dc_pod_runs(const json_t *pod);
/* The next claim that it uses behind *at (from 0), or DC_ANY_CLAIM; NULL: no more. */
const char *dc_pod_claim(const json_t *pod, size_t *at);
/*
 * A pod on a node that uses the claim; NULL: there is none. ended: also one that has ended, of which kubelet
 * may still have volumes to unmount.
 */
const json_t *dc_pod_of_claim(struct dc_view *view, const char *ns, const char *claim,
                              bool ended);
/* The same, of pods that have not ended and can write to it. */
const json_t *dc_pod_writing_claim(struct dc_view *view, const char *ns, const char *claim);

/* A pod that uses the claim and has no node yet, or NULL. */
const json_t *dc_pod_awaits_node(struct dc_view *view, const char *ns, const char *claim);

/* Events of the hidden namespace say why a volume or a pod waits. What the latest about an object says; "": there is none. */
const char *dc_latest_problem(struct dc_view *view, const json_t *object);
/* The reason of those with the driver's VolumeCondition: external-health-monitor, pkg/csi-handler/pv_checker.go. */
#define DC_VOLUME_ABNORMAL "VolumeConditionAbnormal"
/* How often Events with this reason have told of a problem with it. */
unsigned dc_count_problems(struct dc_view *view, const json_t *object, const char *reason);
