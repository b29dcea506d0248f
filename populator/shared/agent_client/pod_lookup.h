// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/pod_lookup.h - finds the addresses of agent and worker pods, and the pods
 * that use a PVC.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "runtime/frame/view.h"
#include "runtime/storage/bundle.h"

/* The endpoint of an agent or worker. The strings point into `pod`. */
struct dc_agent_pod {
    const char *node, *address;
    int port;
    /*
     * For a worker, the UID of the temporary PVC that its certificate is for. NULL for an
     * agent.
     */
    const char *temporary_pvc_uid;
    bool is_reader; /* A reader pod. `temporary_pvc_uid` is then that of its anchor. */
    const json_t *pod;
};
/*
 * Gets an agent's endpoint. Returns false if the pod is not ready, is terminating, or has no
 * address.
 */
bool dc_agent_pod_ready(const json_t *pod, struct dc_agent_pod *ret);
/*
 * Gets the endpoint of a worker or reader pod. Returns false if its container is not running,
 * or if the pod is terminating or has no address.
 */
bool dc_worker_pod_runs(const json_t *pod, struct dc_agent_pod *ret);
/* Recognises a pod of Decant's DaemonSet by its label and namespace. `pod` may be NULL. */
bool dc_is_own_agent(const struct dc_runtime_config *config, const json_t *pod);
bool dc_is_worker(const struct dc_runtime_config *config, const json_t *pod);
/*
 * Whether the pod is one of Decant's agents, or is labelled as a CSI driver's bundled agent.
 * Users can set that label, so check dc_is_agent() before connecting to the pod.
 */
bool dc_may_be_agent(const struct dc_runtime_config *config, const json_t *pod);
bool dc_may_be_ready_agent(const struct dc_runtime_config *config, const json_t *pod);

/* Returns Decant's worker pod with this name in the volumes namespace, or NULL. */
const json_t *dc_worker_pod(struct dc_view *view, const char *name);
/*
 * Returns an array of a bundle's ready agent pods. A NULL `bundle` means Decant's own agents.
 */
const json_t *dc_ready_agents(struct dc_view *view, const char *bundle);
/* Pass this as the node to count the agents on all nodes. */
#define DC_ANY_NODE "*"
size_t dc_count_agents(struct dc_view *view, const char *bundle, const char *node, bool ready);
/* Gets the endpoint of the ready agent on `node`. Returns false if there is none. */
bool dc_find_agent_on_node(struct dc_view *view, const char *bundle, const char *node,
                           struct dc_agent_pod *ret);

/*
 * Returns whether the pod is scheduled and has not finished, and so may have volumes mounted.
 */
bool dc_pod_runs(const json_t *pod);
/*
 * Iterates over the names of a pod's PVCs, which may include DC_ANY_CLAIM. Start with `*at` at
 * 0. Returns NULL at the end.
 */
const char *dc_next_pod_claim(const json_t *pod, size_t *at);
/*
 * Returns a scheduled pod that uses the PVC, or NULL. With `ended`, finished pods count too,
 * since the kubelet may not have unmounted their volumes yet. Reader pods do not count.
 */
const json_t *dc_find_pod_using_claim(struct dc_view *view, const char *ns, const char *claim,
                                      bool ended);
/* Returns a scheduled, unfinished pod that has the PVC, which may be a reader pod, or NULL. */
const json_t *dc_find_pod_mounting_claim(struct dc_view *view, const char *ns,
                                         const char *claim);
/* Returns a scheduled, unfinished pod that can write to the PVC, or NULL. */
const json_t *dc_pod_writing_claim(struct dc_view *view, const char *ns, const char *claim);
/* Returns a Running pod that can only read the PVC, or NULL. Reader pods do not count. */
const json_t *dc_find_running_reader(struct dc_view *view, const char *ns, const char *claim);

/* Returns an unscheduled pod that uses the PVC, or NULL. Reader pods do not count. */
const json_t *dc_find_unscheduled_pod(struct dc_view *view, const char *ns, const char *claim);

/*
 * Returns the message of the latest failure event about a PVC or pod in the volumes namespace,
 * or "".
 */
const char *dc_latest_failure_message(struct dc_view *view, const json_t *object);
/*
 * The event reason for an abnormal CSI VolumeCondition (external-health-monitor,
 * pkg/csi-handler/pv_checker.go).
 */
#define DC_VOLUME_ABNORMAL "VolumeConditionAbnormal"
/* Returns how often a failure event with this reason has occurred for the object. */
unsigned dc_count_failure_events(struct dc_view *view, const json_t *object,
                                 const char *reason);
