// SPDX-License-Identifier: Apache-2.0
/* agents/nodes.h - which nodes can be used at all, which can reach a volume, and which one is chosen. */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/frame/view.h"

/* For the watch of Nodes: labels and taints matter, a heartbeat does not. */
bool dc_node_matters(const json_t *old, const json_t *now);
/* Whether the machine is out of use for good: no object, or the taint that says so. */
bool dc_node_gone(const json_t *node);
/* There is none, or its kubelet says nothing, or that it is not ready. */
bool dc_node_down(const json_t *node);
/* Whether an agent on the node is Ready, but has failed the last check of claims/agent_checks.h. */
bool dc_agent_is_unreachable(const struct dc_view *view, const char *node);

/* The status of our CDIConfig, a kind that the view must have; NULL: there is none. */
const json_t *dc_workload_settings(struct dc_view *view);
/* Where fills may run: nodeSelector, affinity and tolerations of the CDI object. NULL: anywhere. */
const json_t *dc_workload_placement(struct dc_view *view);
/* By its allowedTopologies. */
bool dc_class_allows_node(const json_t *class, const json_t *node);
/* By its nodeSelector and the required terms of its nodeAffinity. */
bool dc_placement_allows(const json_t *placement, const json_t *node);

/* Whether pods with no other tolerations than those of a placement are scheduled there. The earlier, the better for anything new. */
enum dc_node_standing {
    DC_NODE_USABLE,
    DC_NODE_CORDONED, /* or short of something: Kubernetes' own taints, which pass */
    DC_NODE_TAINTED,  /* reserved for other pods, as control planes are */
    DC_NODE_DOWN,
};
enum dc_node_standing dc_node_standing(const json_t *node, const json_t *placement);

/* Whether a taint keeps its node for some pods, unlike Kubernetes' own, which pass. */
bool dc_taint_reserves(const json_t *taint);

/* Whether kubelet has registered the CSI driver there. True of "". */
bool dc_node_has_driver(struct dc_view *view, const char *node, const char *driver);
/* Whether it has a CSIDriver object or, as some drivers do without one, a node. */
bool dc_driver_is_installed(struct dc_view *view, const char *driver);

/* Smaller numbers are better, and each counts more than all behind it. */
struct dc_node_rank {
    unsigned by[13];
};

/* What a node is wanted for. */
struct dc_node_needs {
    const char *driver;      /* has to be there; "": any */
    const json_t *volume;    /* has to be reachable from there; NULL: any */
    const json_t *class;     /* has to allow it; NULL: any */
    const json_t *placement; /* has to allow it; NULL: any */
    const json_t *other;     /* the same for another volume and its driver; NULL: none */
    const char *bundle;      /* whose agent it needs; NULL: Decant's own */
    bool attaches;           /* one volume more of that driver */
    bool agentless;          /* it needs no agent */
    const char *after;       /* names behind this one come first; "": in the order of names */
    const char *spread; /* a UID: another order for each, so that all nodes are used; NULL */
    bool unready;       /* an agent that is not ready will do */
    /* Counts more than the order; NULL: the node's standing does. has_agent: one that responds. */
    struct dc_node_rank (*rank)(const void *arg, const json_t *node, bool has_agent);
    const void *arg;
};
/*
 * Of the ready agents' nodes that suit and have the best rank, the first in order, so that the answer does not
 * wander. "": none. Borrowed from the view.
 */
const char *dc_choose_node(struct dc_view *view, const struct dc_node_needs *needs);

struct dc_attach_slots {
    size_t limit; /* 0 if the driver reports none. */
    size_t used, used_by_us;
};
struct dc_attach_slots dc_count_attach_slots(struct dc_view *view, const char *driver,
                                             const char *node);
/* Whether the driver takes one volume more there. */
bool dc_node_has_slot(struct dc_view *view, const char *driver, const char *node);

/*
 * Whether a node with these metadata.labels is one that a PersistentVolume can be reached from.
 * spec.nodeAffinity of Kubernetes v1.36: terms are ORed, expressions in one ANDed.
 */
bool dc_volume_fits_node(const json_t *volume, const json_t *node);

/* Whether a driver needs a VolumeAttachment before a node can use this volume of it. */
bool dc_attach_needed(struct dc_view *view, const json_t *volume);
/* The node of a VolumeAttachment of it that is not ours; NULL: there is none. */
const char *dc_attached_to(struct dc_view *view, const char *volume);
/* All of those VolumeAttachments, as an array. */
const json_t *dc_foreign_attachments(struct dc_view *view, const char *volume);
