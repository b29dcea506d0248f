// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/node_selection.h - checks which nodes are usable and can reach a volume, and
 * chooses one.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/frame/view.h"

/*
 * Filters Node updates: returns true if the labels or the spec changed, and false for a
 * heartbeat.
 */
bool dc_node_change_is_relevant(const json_t *old, const json_t *now);
/* Returns whether the Node is deleted (NULL) or has the out-of-service taint. */
bool dc_node_is_gone(const json_t *node);
/* Returns whether the Node is deleted (NULL), unreachable or not ready. */
bool dc_node_is_down(const json_t *node);
/*
 * Whether an agent on the node is Ready, but has failed the last check of
 * claims/upkeep/agent_health_checks.h.
 */
bool dc_agent_is_unreachable(const struct dc_view *view, const char *bundle, const char *node);
/* Whether the node's agent had no sandbox at its last check. Other nodes are then preferred. */
bool dc_agent_lacks_sandbox(const struct dc_view *view, const char *bundle, const char *node);

/* Returns the status of Decant's CDIConfig, or NULL. The view must watch that kind. */
const json_t *dc_workload_settings(struct dc_view *view);
/*
 * Returns the nodeSelector, affinity and tolerations that the CDI object sets for workloads, or
 * NULL.
 */
const json_t *dc_workload_placement(struct dc_view *view);
/* Returns whether the node matches the StorageClass's allowedTopologies. */
bool dc_class_allows_node(const json_t *class, const json_t *node);
/*
 * Returns whether the node matches the nodeSelector and the required nodeAffinity in
 * `placement`.
 */
bool dc_placement_allows(const json_t *placement, const json_t *node);

/*
 * Whether a node accepts new pods with a given set of tolerations, ordered from best to worst.
 */
enum dc_node_availability {
    DC_NODE_USABLE,
    DC_NODE_CORDONED, /* Cordoned, or has a temporary built-in taint such as disk pressure. */
    DC_NODE_TAINTED,  /* Reserved for other pods by a taint, like a control plane node. */
    DC_NODE_DOWN,
};
enum dc_node_availability dc_node_availability(const json_t *node, const json_t *placement);

/* Returns whether the tolerations in a pod's spec cover the node's taints and its cordon. */
bool dc_node_is_tolerated(const json_t *node, const json_t *spec);
/* Returns whether the object's labels match a LabelSelector. NULL matches nothing. */
bool dc_selector_matches(const json_t *selector, const json_t *object);

/*
 * Returns whether a taint dedicates its node to certain pods, unlike the temporary
 * node.kubernetes.io taints.
 */
bool dc_taint_dedicates_node(const json_t *taint);

/* Returns whether the CSI driver is registered on the node. Always true if `driver` is "". */
bool dc_node_has_driver(struct dc_view *view, const char *node, const char *driver);
/* Returns whether the driver has a CSIDriver object or is registered on any node. */
bool dc_driver_is_installed(struct dc_view *view, const char *driver);

/* A node's sort key, compared element by element. Lower is better. */
struct dc_node_rank {
    unsigned by[13];
};

/* The requirements and preferences for dc_choose_node(). */
struct dc_node_requirements {
    const char *driver;   /* A CSI driver that must be on the node, or "". */
    const json_t *volume; /* A PV that the node must be able to reach, or NULL. */
    const json_t *class;  /* A StorageClass whose topology must allow the node, or NULL. */
    /* A nodeSelector and affinity that the node must match, or NULL. */
    const json_t *placement;
    /* Another PV that the node must reach and have the driver for, or NULL. */
    const json_t *other_volume;
    /* The vendor bundle whose agent must run on the node, or NULL for Decant's own agent. */
    const char *bundle;
    bool needs_attach_slot; /* The node needs a free attachment slot for `driver`. */
    bool agentless;         /* The node does not need an agent. */
    const char *after;      /* Prefer nodes whose names sort after this one. May be "". */
    /*
     * A UID that seeds the order of equally good nodes, to spread the load. NULL orders them by
     * name.
     */
    const char *spread;
    bool allow_unready_agent; /* Also accept nodes whose agent is not ready. */
    /*
     * Optional. Ranks a node, which takes precedence over `after` and `spread`. The default
     * uses dc_node_availability(). `has_agent` is true if the node's agent responds.
     */
    struct dc_node_rank (*rank)(const void *arg, const json_t *node, bool has_agent);
    const void *arg;
};
/*
 * Returns the name of the best node that meets the requirements, or "". Ties are broken
 * deterministically, so the choice is stable. The view owns the string.
 */
const char *dc_choose_node(struct dc_view *view, const struct dc_node_requirements *needs);

struct dc_attach_slots {
    size_t limit; /* The node's attachment limit, or 0 if the driver reports none. */
    size_t used, used_by_us;
};
struct dc_attach_slots dc_count_attach_slots(struct dc_view *view, const char *driver,
                                             const char *node);
/* Returns whether the driver can attach another volume to the node. */
bool dc_node_has_attach_slot(struct dc_view *view, const char *driver, const char *node);

/*
 * Returns whether the node matches the PV's spec.nodeAffinity. As in Kubernetes v1.36, terms
 * are ORed and the expressions of a term are ANDed.
 */
bool dc_volume_fits_node(const json_t *volume, const json_t *node);

/* Returns whether the PV's CSI driver requires a VolumeAttachment. */
bool dc_attach_needed(struct dc_view *view, const json_t *volume);
/* Returns a node to which something other than Decant has attached the PV, or NULL. */
const char *dc_find_attached_node(struct dc_view *view, const char *volume);
/* Returns an array of the PV's VolumeAttachments that Decant did not create. */
const json_t *dc_foreign_attachments(struct dc_view *view, const char *volume);
