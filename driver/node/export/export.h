// SPDX-License-Identifier: Apache-2.0
/*
 * node/export/export.h - exports this node's volumes from the cluster.
 *
 *   serve:        StartExport -> attached -> ReadExport... -> CancelFill -> detached
 *   push, chain:  StartExport -> queued -> attached -> stored -> detached -> SUCCEEDED
 *
 * An export uses the same journal, generations and restart logic as a fill, but does not count
 * against the limit on concurrent fills. It attaches nothing if it reads from a reader pod.
 */
#pragma once
#include "base/num.h"
#include "base/system/thread.h"
#include "node/source_volume.h"
#include "proto/decant.pb-c.h"
#include "store/object.h"

/* Buffer memory per push. Agents have little memory. */
#define DC_PUSH_BUFFER_BYTES (32 * DC_MIB)
/* Extra memory per push, for its child process, compressors and incremental backup index. */
#define DC_PUSH_OVERHEAD_BYTES (64 * DC_MIB)

struct dc_request;
struct dc_rpc_method;
struct dc_served_export;

/* The exports that are currently available for download. */
struct dc_served_exports {
    struct dc_monitor monitor; /* No other lock is taken while this one is held. */
    struct dc_served_export *first;
};

/* The methods of decant.v1alpha1.Exports. */
const struct dc_rpc_method *dc_export_methods(void);

/* --- Called on the job's thread, with the volume attached --- */

/*
 * Serves downloads until the job is cancelled. Always returns -1, with DC_CANCELLED on a normal
 * shutdown.
 */
int dc_export_serve(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                    const struct dc_source_volume *volume, struct dc_err *err);
/* Uploads the volume to a bucket or registry. Returns 0 once the server has all of it. */
int dc_export_push(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                   const struct dc_source_volume *volume, struct dc_err *err);
