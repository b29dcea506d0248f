// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/begin.h - what a new WorkloadSnapshot takes and records, or why it is refused. A pure function.
 *
 * The status that it makes is all that the rest goes by, and a restore: the workload and its claims may be gone then.
 */
#pragma once
#include "base/json.h"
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
