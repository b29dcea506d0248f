// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/initial_status.h - pure functions that validate a new WorkloadSnapshot and build
 * its initial status.
 *
 * Later steps and restores rely only on that status, because the workload and its PVCs may be
 * gone by then.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"
#include "workloads/workload.h"

/* The objects read for a new snapshot. A member is NULL if the object does not exist. */
struct dc_ws_findings {
    const json_t *workload; /* NULL if the source is only PVCs. */
    const json_t *claims;   /* The PVCs passed to dc_workload_find_volumes(). */
    const json_t *pods;     /* All pods in the namespace. */
    const json_t *volumes;  /* PVs, keyed by PVC name. */
    const json_t *classes;  /* VolumeSnapshotClasses. */
    const json_t *instance; /* The VirtualMachineInstance of a running VM. */
    /* VolumeGroupSnapshotClasses, or NULL if that kind is not installed. */
    const json_t *group_classes;
    /* A VM's ControllerRevisions, or the revisions of the pods, keyed by name. */
    const json_t *revisions;
    const json_t *storage_classes, *csi_drivers;
    /* All workloads in the namespace. Read only for a snapshot with spec.copy. */
    const json_t *stateful_sets, *deployments;
    /* The result of dc_ws_find_blocking_group(), or NULL. */
    const char *blocking_group;
    const json_t *earlier_claims; /* The result of dc_ws_list_earlier_pvcs(). */
    const json_t *uncopyable;     /* The result of dc_ws_find_uncopyable_pvcs(), or NULL. */
};

/*
 * The prefix of the temporary label by which a VolumeGroupSnapshot selects PVCs. The
 * WorkloadSnapshot's UID follows, so that several snapshots can select the same PVC.
 */
#define DC_WS_LABEL_GROUP DC_PROTECTION_GROUP "/group-"

#define DC_WS_ADVISE_STOP "Use --stop (spec.copy) to stop the workload and copy its volumes"

#define DC_WS_TEXT_SIZE 640

struct dc_ws_refusal {
    const char *reason; /* A static string, or NULL if nothing was refused. */
    char message[DC_WS_TEXT_SIZE];
    unsigned losses; /* The losses because of which it was refused; see chain/losses.h. */
};

/* Sets the refusal, and returns false. */
bool dc_ws_refuse(struct dc_ws_refusal *r, const char *reason, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/*
 * Builds a snapshot's initial status, without conditions. `found` lists the volumes of
 * f->workload, and `now` is an RFC 3339 time. Returns NULL if the snapshot is refused
 * (refusal->reason is set).
 */
json_t *dc_ws_build_initial_status(const json_t *snapshot,
                                   const struct dc_workload_volumes *found,
                                   const struct dc_ws_findings *f, const char *now,
                                   struct dc_ws_refusal *refusal);

/* These build the manifests from which a restore recreates a PVC and a workload. */
json_t *dc_ws_record_claim(const json_t *claim, const json_t *volume);
json_t *dc_ws_record_workload(const json_t *workload);
/*
 * Gives status.workload, if it exists, the template that the pods run, and updates what follows
 * from it. See workloads/pod_revision.h.
 */
void dc_ws_record_running_template(json_t *status, const json_t *workload, const json_t *pods,
                                   const json_t *revisions);

/* A PVC's VolumeSnapshot is named "workloadsnapshot-UID-PVC". */
#define DC_WS_NAME_SIZE 160
const char *dc_ws_volume_snapshot_name(const json_t *snapshot, const char *claim,
                                       char ret[DC_WS_NAME_SIZE]);

/*
 * Builds status.volumeGroupSnapshot, which says whether these volumes get a group snapshot, or
 * why not.
 */
json_t *dc_ws_group_choose(const json_t *snapshot, const json_t *volumes,
                           const struct dc_ws_findings *f);

/* --- find_hooks.c: pod hooks --- */

/*
 * Lists the hooks of running pods that use any of `volumes` (status.volumes). `when` is "pre"
 * or "post". Returns an array of {"podName", "containerName", "command", "onError",
 * "timeoutSeconds"}.
 *
 * Pods declare hooks with Velero's annotations: WHEN.hook.backup.velero.io/command, container,
 * on-error and timeout. See "Backup Hooks" at velero.io/docs.
 */
json_t *dc_ws_find_hooks(const json_t *pods, const json_t *volumes, const char *when);

/*
 * Returns true if two snapshot statuses have hooks for the same pod or VM, so that one
 * snapshot's thaw would end the other's freeze.
 */
bool dc_ws_share_hooks(const json_t *status, const json_t *other);

/*
 * Parses a duration such as "1m30s" or "500ms" into seconds, rounding up. Returns 0 if it is
 * invalid.
 */
int64_t dc_ws_parse_hook_timeout(const char *text);

/* --- find_hooks.c: freezing a VM --- */

/*
 * Adds a VM's freeze and thaw hooks to the status, or an indication of why it cannot be frozen.
 * `instance` is the VirtualMachineInstance, or NULL if the VM is stopped.
 */
void dc_ws_add_vm_hooks(json_t *status, const json_t *vm, const json_t *instance,
                        int64_t timeout_s);
