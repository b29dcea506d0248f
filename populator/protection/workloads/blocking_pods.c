// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/blocking_pods.c - finds the pods that block a PVC's deletion, and whether they stop
 * with the workload. See Kubernetes v1.36: pkg/controller/volume/pvcprotection and
 * pkg/controller/deployment.
 */
#include "workloads/workload.h"

#include <stdio.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "runtime/frame/cached_pod.h"
#include "workloads/run_state.h"

#define NAME_SIZE 320

bool dc_workload_pod_holds_pvc(const json_t *pod, const char *claim)
{
    const json_t *volume;
    size_t i;

    if (dc_get_reader_anchor(pod))
        return false;
    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        if (dc_json_text_is(volume, "persistentVolumeClaim.claimName", claim) &&
            dc_json_text_or_empty(pod, "spec.nodeName")[0])
            return true;
    return dc_workload_pod_uses_pvc(pod, claim);
}

/*
 * A ReplicaSet's name is the Deployment's name plus the template hash. It does not delete its
 * finished pods, so they count only if their deletion has begun.
 */
static bool belongs_to_deployment(const json_t *pod, const json_t *deployment)
{
    const json_t *set = dc_find_owner(pod, "ReplicaSet");
    const char *hash = dc_json_label(pod, "pod-template-hash");
    const char *name = dc_json_text_or_empty(deployment, "metadata.name");
    char expected[NAME_SIZE];

    if (!hash || (dc_workload_pod_has_finished(pod) && !dc_json_is_deleting(pod)))
        return false;
    (void)snprintf(expected, sizeof expected, "%s-%s", name, hash);
    return dc_json_text_is(set, "name", expected);
}

bool dc_workload_pod_stops_with_workload(const json_t *pod, const json_t *workload)
{
    if (!workload)
        return false;
    if (dc_workload_is_vm(workload))
        return dc_workload_is_launcher_pod(pod, workload);
    if (dc_json_text_is(workload, "kind", "Deployment"))
        return belongs_to_deployment(pod, workload);
    return dc_json_find(dc_json_at(pod, "metadata.ownerReferences"), "uid",
                        dc_json_text_or_empty(workload, "metadata.uid")) != NULL;
}

/*
 * A pod that is not restarted runs to completion, as in a Job or workflow. A DaemonSet would
 * bring back its latest template, and the other kinds stand for static pods and VMs.
 */
const json_t *dc_workload_find_replacing_controller(const json_t *pod)
{
    static const char *const others[] = {"DaemonSet", "Node", "Pod", "VirtualMachineInstance"};
    const json_t *owner;
    size_t i;

    if (!dc_json_text_is(pod, "spec.restartPolicy", "Always"))
        return NULL;
    json_array_foreach (dc_json_at(pod, "metadata.ownerReferences"), i, owner)
        if (dc_json_bool(owner, "controller") &&
            !dc_strings_contain(others, DC_LEN(others), dc_json_text_or_empty(owner, "kind")))
            return owner;
    return NULL;
}

bool dc_workload_pod_is_active(const json_t *pod)
{
    return !dc_workload_pod_has_finished(pod) && !dc_json_is_deleting(pod);
}

bool dc_workload_pod_is_replica(const json_t *pod, const json_t *workload)
{
    return dc_workload_pod_is_active(pod) && dc_workload_pod_stops_with_workload(pod, workload);
}

int64_t dc_workload_get_readiness_time(const json_t *pod)
{
    const json_t *ready = dc_json_condition(pod, "Ready");

    return DC_MAX(dc_time_s(ready, "lastTransitionTime"),
                  dc_time_s(pod, "metadata.creationTimestamp"));
}

/* Between restarts, some kubelets report the last exit instead of CrashLoopBackOff. */
const char *dc_workload_find_container_problem(const json_t *container)
{
    static const char *const reasons[] = {"CrashLoopBackOff", "CreateContainerConfigError",
                                          "CreateContainerError", "ErrImageNeverPull",
                                          "ImagePullBackOff"};
    const char *reason = dc_json_text_or_empty(container, "state.waiting.reason");

    if (dc_json_int(container, "state.terminated.exitCode") != 0 &&
        dc_json_int(container, "restartCount") > 1)
        return "CrashLoopBackOff";
    return dc_strings_contain(reasons, DC_LEN(reasons), reason) ? reason : NULL;
}
