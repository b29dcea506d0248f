// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/workload.h - pure functions that find a workload's PVCs and the other objects that
 * it needs.
 */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"
#include "kube/resource.h"
#include "kube/vm_state.h"

#define DC_TERMINATING_PVC_TEXT                                                             \
    "PVC %s is being deleted, and its data goes with the last pod that uses it. Copy what " \
    "you need out of that pod first"

/* The most volumes per snapshot, so that its status fits in one API object. */
#define DC_WORKLOAD_VOLUMES 256

/* KubeVirt's label on the PVC with a VM's TPM and UEFI state. Its value is the VM's name. */
#define DC_WORKLOAD_LABEL_STATE_OF DC_LABEL_VM_STATE

/* The annotation with a VM's name on its launcher pod. */
#define DC_WORKLOAD_ANNOTATION_DOMAIN "kubevirt.io/domain"

/* Parses the kind in a WorkloadSnapshot's spec.source. Returns false if it is unsupported. */
bool dc_workload_parse_source_kind(const json_t *source, enum dc_kube_kind *ret);
#define DC_WORKLOAD_SOURCE_SIZE 320
/* Describes the source for messages, as in "StatefulSet db" or "the selector". */
const char *dc_workload_source_text(const json_t *source, char ret[DC_WORKLOAD_SOURCE_SIZE]);

/* Whether the controller of an object, such as a workload, has seen its present spec. */
bool dc_is_generation_observed(const json_t *object);

#define DC_WORKLOAD_SELECTOR_SIZE 65536 /* Larger than any selector that the CRD allows. */
/*
 * Formats a LabelSelector as a query string, such as "app=db,tier in (a,b)". An empty string
 * selects everything. Returns false if `ret` is too small.
 */
bool dc_workload_selector_text(const json_t *selector, struct dc_buf *ret);

/* A workload's volumes. The struct owns both arrays. */
struct dc_workload_volumes {
    json_t *claims; /* Unique PVC names. Some of the PVCs may not exist. */
    /* {"name", "reason", "message"} for each volume that cannot be snapshotted. */
    json_t *excluded;
};
/*
 * Lists the volumes of a WorkloadSnapshot's spec.source. `workload` is the object that it
 * references, or NULL for a selector. `claims` has the namespace's PVCs, or the selected ones.
 */
void dc_workload_find_volumes(const json_t *source, const json_t *workload,
                              const json_t *claims, struct dc_workload_volumes *ret);
void dc_workload_exclude_volume(struct dc_workload_volumes *v, const char *name,
                                const char *reason, const char *message);
void dc_workload_volumes_done(struct dc_workload_volumes *v);

/*
 * Returns the PVC's immutable dataSourceRef, which the user's manifest may also contain.
 * Returns NULL if it has none or belongs to a DataVolume.
 */
json_t *dc_workload_declared_source(const json_t *claim);

/* Returns the PVC's name in an item of a pod's or VM's `volumes`, or NULL. */
const char *dc_workload_get_claim_name(const json_t *volume);

/*
 * Returns true if the pod uses the named PVC and has not finished. A reader pod does not count:
 * it cannot write, and is deleted when a pod needs the PVC.
 */
bool dc_workload_pod_uses_pvc(const json_t *pod, const char *claim);

/* `vm` may be NULL. */
bool dc_workload_is_launcher_pod(const json_t *pod, const json_t *vm);
/* Returns the launcher pod in `pods` that owns a hotplug pod, or else `pod` itself. */
const json_t *dc_workload_resolve_hotplug_pod(const json_t *pod, const json_t *pods);

/*
 * Returns a new array of the pods without the VM's launcher pods and hotplug pods, since a VM
 * is not frozen through pod hooks. Keeps all pods if `vm` is NULL.
 */
json_t *dc_workload_exclude_vm_pods(const json_t *pods, const json_t *vm);

/* --- blocking_pods.c: pods that keep a PVC in use --- */

static inline bool dc_workload_pod_has_finished(const json_t *pod)
{
    return dc_json_text_is(pod, "status.phase", "Succeeded") ||
           dc_json_text_is(pod, "status.phase", "Failed");
}

/* Returns true unless the pod has finished or is terminating. */
bool dc_workload_pod_is_active(const json_t *pod);
/* Returns true for an active pod of the workload, other than a VM's hotplug pods. */
bool dc_workload_pod_is_replica(const json_t *pod, const json_t *workload);
/*
 * Returns true if the pod uses the PVC or blocks its deletion. A finished pod blocks it too. A
 * reader pod does not, because it is deleted when the PVC is.
 */
bool dc_workload_pod_holds_pvc(const json_t *pod, const char *claim);
/*
 * Returns true if stopping the workload removes the pod. `workload` may be NULL. For a hotplug
 * pod, pass the result of dc_workload_resolve_hotplug_pod().
 */
bool dc_workload_pod_stops_with_workload(const json_t *pod, const json_t *workload);
/*
 * Returns the owner reference of a controller that is expected to replace the pod after an
 * eviction, or NULL.
 */
const json_t *dc_workload_find_replacing_controller(const json_t *pod);
/* A pod that has been unready for less time may be waiting for a node, or for its database. */
#define DC_WORKLOAD_FAILING_S 120
/* Returns the Unix time since which the pod has been Ready, or not Ready. */
int64_t dc_workload_get_readiness_time(const json_t *pod);
/* Returns why a container cannot run, given its status, or NULL. */
const char *dc_workload_find_container_problem(const json_t *container);

/* --- Secrets, ConfigMaps and ServiceAccounts --- */

#define DC_WORKLOAD_REFERENCES 256

/*
 * Lists the non-optional Secrets, ConfigMaps and ServiceAccounts that a workload references, as
 * at most DC_WORKLOAD_REFERENCES unique {"kind", "name"} objects. Contents are omitted, because
 * anyone who can read the snapshot would see them.
 */
json_t *dc_workload_find_references(const json_t *workload);
/*
 * Like dc_workload_find_references(), but includes optional references, with "optional": true.
 */
json_t *dc_workload_find_all_references(const json_t *workload);
/* Adds a ServiceAccount's imagePullSecrets to `references`. */
void dc_workload_add_pull_secrets(json_t *references, const json_t *account);

/* --- A VM's instance type and preference --- */

/*
 * KubeVirt copies a VM's instance type and preference into ControllerRevisions, which are
 * deleted with the VM. The snapshot records these copies, because the originals may have
 * changed or been deleted.
 */

/* The matchers are the VM spec fields "instancetype" and "preference". */
#define DC_WORKLOAD_MATCHERS 2
const char *dc_workload_matcher(size_t i);

/*
 * Returns the name of the ControllerRevision that the VM uses for this matcher (borrowed), or
 * NULL.
 */
const char *dc_workload_revision_name(const json_t *vm, const char *matcher);

/*
 * Records the VM's ControllerRevisions in status.revisions, and adds an indication if one is
 * missing. `found` maps names to ControllerRevisions.
 */
void dc_workload_add_revisions(json_t *status, const json_t *vm, const json_t *found);
