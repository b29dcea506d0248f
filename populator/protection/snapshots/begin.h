// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/begin.h - what a new WorkloadSnapshot takes and records, or why it is refused. Pure functions.
 *
 * The status that it makes is all that the rest goes by, and a restore: the workload and its claims may be gone then.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"
#include "snapshots/workload.h"

/* What was found of the source, all in the same moment. NULL: not there. */
struct dc_ws_findings {
    const json_t *workload;      /* NULL for a selector           */
    const json_t *claims;        /* see dc_ws_find_volumes()      */
    const json_t *pods;          /* of the namespace              */
    const json_t *volumes;       /* PersistentVolumes by claim    */
    const json_t *classes;       /* VolumeSnapshotClasses         */
    const json_t *instance;      /* of a virtual machine that runs */
    const json_t *group_classes; /* VolumeGroupSnapshotClasses; NULL: nor is the kind */
    const json_t *revisions;     /* of a virtual machine: ControllerRevisions by name */
};

/* On the claims until they are taken, and followed by the UID of the WorkloadSnapshot: others may take the same ones. */
#define DC_WS_LABEL_GROUP DC_PROTECTION_GROUP "/group-"

#define DC_WS_TEXT_SIZE 640

struct dc_ws_refusal {
    const char *reason; /* static; NULL: it is not refused */
    char message[DC_WS_TEXT_SIZE];
};

/*
 * The first status of a snapshot, without conditions. found: of the same workload. now: RFC 3339. NULL: refused, or, if
 * *refusal says nothing, out of memory.
 */
json_t *dc_ws_begin(const json_t *snapshot, const struct dc_ws_volumes *found,
                    const struct dc_ws_findings *f, const char *now,
                    struct dc_ws_refusal *refusal);

/* "workloadsnapshot-UID-CLAIM": the VolumeSnapshot of a claim. */
#define DC_WS_NAME_SIZE 160
const char *dc_ws_volume_snapshot_name(const json_t *snapshot, const char *claim,
                                       char ret[DC_WS_NAME_SIZE]);

/* status.volumeGroupSnapshot: whether there will be one for these status.volumes, or why not. NULL: out of memory. */
json_t *dc_ws_group_choose(const json_t *snapshot, const json_t *volumes,
                           const struct dc_ws_findings *f);

/* --- Hooks of pods: find_hooks.c --- */

/*
 * Pods name commands in the annotations that Velero reads (velero.io/docs, Backup Hooks): WHEN.hook.backup.velero.io/command,
 * container, on-error and timeout.
 *
 * Of running pods that use any of these volumes (status.volumes), for when: "pre" or "post". An array of {"podName",
 * "containerName", "command", "onError", "timeoutSeconds"}, as in the status. NULL: out of memory.
 */
json_t *dc_ws_find_hooks(const json_t *pods, const json_t *volumes, const char *when);

/* Whether two statuses have a hook for the same pod or virtual machine: the later one of one would end the earlier. */
bool dc_ws_share_hooks(const json_t *status, const json_t *other);

/* "30s", "1m30s", "500ms", as Go writes times; in seconds, rounded up. 0: none of these. */
int64_t dc_ws_hook_seconds(const char *text);

/* --- Freezing a virtual machine: find_hooks.c --- */

/*
 * Add to status how it is done: a hook {"virtualMachineName", "timeoutSeconds"} before and after, or why there is none.
 * instance: the VirtualMachineInstance; NULL: the machine is off. False: out of memory.
 */
bool dc_ws_add_machine(json_t *status, const json_t *machine, const json_t *instance,
                       int64_t timeout_s);
