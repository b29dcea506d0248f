// SPDX-License-Identifier: Apache-2.0
/*
 * restores/begin.h - what a new WorkloadRestore is to do, or why it is refused. A pure function.
 *
 * All that is needed of the snapshot goes into the status: only its VolumeSnapshots are read later.
 */
#pragma once
#include "base/json.h"
#include "snapshots/begin.h"

/* NULL: not there. */
struct dc_wr_findings {
    const json_t *snapshot;     /* the WorkloadSnapshot                        */
    const json_t *workload;     /* the target                                  */
    const json_t *claims;       /* of the namespace                            */
    const json_t *pods;         /* the same                                    */
    const json_t *missing;      /* of status.references of the snapshot */
    const json_t *restores;     /* of the namespace */
    const json_t *data_volumes; /* the same */
};

/* The first status, without conditions. now: RFC 3339. NULL: refused, or, if *refusal says nothing, out of memory. */
json_t *dc_wr_begin(const json_t *restore, const struct dc_wr_findings *f, const char *now,
                    struct dc_ws_refusal *refusal);

/* Record in a status how the workload runs, which may be NULL. False: out of memory. */
bool dc_wr_add_run_state(json_t *status, const json_t *workload);

/* Whether it restores a workload, not claims alone, and which kind. */
bool dc_wr_workload_kind(const json_t *restore, enum dc_kube_kind *ret);
