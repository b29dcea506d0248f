// SPDX-License-Identifier: Apache-2.0
/*
 * sim/stops.h - for the scenarios in which an operation stops a workload. To use it, add
 * stops.c and neighbours/agent.c to SOURCES.
 */
#pragma once
#include "sim/sim.h"

/*
 * A neighbour that only watches, and fails the run if a stop breaks one of these rules (I30):
 *
 * - The controller removes only the pods of the PVCs that it has fenced.
 * - A copy resumes only after the pods of its PVC were removed, and none runs until it ends.
 * - The controller leaves a StatefulSet, Deployment or ReplicaSet as it is, except for its own
 *   annotation. Only a restore of another pod template, or an upgrade, lifts this rule.
 */
extern const struct sim_neighbour sim_stop_observer;
/* Call this before the administrator, whom no policy restricts, starts a stopped workload. */
void sim_allow_pods_during_copies(void);

/* Creates the RoleBinding "restores", which lets the controller stop workloads there. */
void sim_allow_stops(const char *ns);

/* Whether a running pod of a workload has begun to terminate, or is gone without doing so. */
bool sim_stops_pod(const struct sim_change *change);
/* Waits until the operation and its namespace have the label of the fence, or the stop ends. */
void sim_await_fence(const json_t *operation);
/* Waits until no label or annotation of a stop is left in the namespace, or on it. */
void sim_await_no_trace_of_stops(const char *ns);

/*
 * Turns a stop that has begun into one of release 0.6.0, which had no groups, labels or
 * annotations, and recorded the replicas in order to scale the workloads to zero. The
 * controller must be stopped.
 */
void sim_record_stop_as_released(const json_t *operation);
/* The step that followed in 0.6.0. It leaves VMs alone. */
void sim_scale_recorded_workloads(const json_t *operation);
