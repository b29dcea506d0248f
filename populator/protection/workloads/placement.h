// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/placement.h - pure functions that predict whether a stopped pod can be scheduled.
 *
 * They evaluate taints, cordons, node selectors, node affinity, the node affinity of PVs, and
 * anti-affinity within the namespace. In doubt, a pod counts as schedulable.
 */
#pragma once
#include "workloads/stop.h"

struct dc_placement {
    const struct dc_stop *stop;
    const json_t *nodes;
    /* The PVs that the PVCs will have, by PVC name. A PVC that is absent fits every node. */
    const json_t *volumes;
};

/* Whether the pod's replacement can run on the pod's present node, which must exist. */
bool dc_placement_can_stay(const struct dc_placement *p, const json_t *pod);
/*
 * Returns NULL if some node can run the pod's replacement. Otherwise, returns the end of a
 * sentence about the node *ret_node, such as "is cordoned". That node is NULL if none can reach
 * the volumes.
 */
const char *dc_placement_find_obstacle(const struct dc_placement *p, const json_t *pod,
                                       const json_t **ret_node);
/* Returns a requirement of the pod that these functions do not evaluate, or NULL. */
const char *dc_placement_find_unchecked(const json_t *pod);

/*
 * Returns why the node does not accept a pod with this spec, or NULL. The tolerations of `pod`,
 * which may be NULL, count too, because admission plugins add some.
 */
const char *dc_placement_check_node(const json_t *spec, const json_t *pod, const json_t *node);
/*
 * Whether the anti-affinity in `spec` forbids `node` while `other`, a pod or pod template in
 * the same namespace `ns`, is on `other_node`.
 */
bool dc_placement_is_repelled(const json_t *spec, const char *ns, const json_t *node,
                              const json_t *other, const json_t *other_node);
