// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/pod_revision.h - finds the pod template that a workload's pods run, which is the
 * one that belongs to their data. It differs from the workload's own template during a rollout,
 * and for as long as one is paused, partitioned or left to OnDelete.
 *
 * A revision is a StatefulSet's ControllerRevision, or a Deployment's ReplicaSet.
 */
#pragma once
#include "base/text/json.h"
#include "kube/resource.h"

enum dc_kube_kind dc_workload_get_revision_kind(const json_t *workload);
/* Returns a new array with each name of the pods' revisions. */
json_t *dc_workload_list_revisions(const json_t *workload, const json_t *pods);

struct dc_running_revision {
    /* A new reference to the template of the oldest revision, or else to the workload's. */
    json_t *template;
    const char *name; /* Of that revision, or NULL. */
    bool is_mixed;    /* Other pods run other revisions. */
};

/*
 * `revisions` has the objects as an array, or by name. Those that are missing or that the
 * workload does not own are ignored. `workload` must have a template.
 */
void dc_workload_find_running_revision(const json_t *workload, const json_t *pods,
                                       const json_t *revisions,
                                       struct dc_running_revision *ret);
