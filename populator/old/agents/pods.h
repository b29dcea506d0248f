// SPDX-License-Identifier: Apache-2.0
/* agents/pods.h - what pods say: where an agent or a worker listens, and which claims a pod uses. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "agents/names.h"

#include "base/json.h"
#include "kube/cache.h"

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
/* The ready agent on node; false: none. */
bool dc_agent_pod_on(const struct dc_kube_cache *pods, const char *node,
                     struct dc_agent_pod *ret);

/* Leave of a pod what tells which claims it uses, and where. */
void dc_pod_trim(json_t *pod);
/* Whether it has, or may have, volumes mounted: on a node, and not ended. */
bool dc_pod_runs(const json_t *pod);
/* The next claim that it uses behind *at (from 0); NULL: no more. */
const char *dc_pod_claim(const json_t *pod, size_t *at);
/*
 * A pod on a node that uses the claim; NULL: there is none. ended: also one that has ended, of which kubelet
 * may still have volumes to unmount. Borrowed from the cache of all pods.
 */
const json_t *dc_pod_of_claim(const struct dc_kube_cache *pods, const char *ns,
                              const char *claim, bool ended);
/* The same, of pods that have not ended and can write to it. */
const json_t *dc_pod_writing_claim(const struct dc_kube_cache *pods, const char *ns,
                                   const char *claim);

/* Whether a pod that has no node yet names the claim. */
bool dc_pod_awaits_node(const struct dc_kube_cache *pods, const char *ns, const char *claim);

/* Whether an Event of the hidden namespace says why a volume or a pod waits. */
bool dc_is_problem(const json_t *event);
/* Leave of such an Event what is read of it. */
void dc_problem_trim(json_t *event);
