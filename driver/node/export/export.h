// SPDX-License-Identifier: Apache-2.0
/*
 * node/export/export.h - volumes of this node that leave the cluster.
 *
 *   serve:        StartExport -> attached -> ReadExport... -> CancelFill -> detached
 *   push, chain:  StartExport -> attached -> stored -> detached -> SUCCEEDED
 *
 * An export is a job with the journal, generations and restarts of a fill. It needs no turn.
 */
#pragma once
#include "base/system/thread.h"
#include "node/source_volume.h"
#include "proto/decant.pb-c.h"
#include "store/object.h"

struct dc_request;
struct dc_rpc_method;
struct dc_served_export;

/* Those that can be read just now. */
struct dc_served_exports {
    struct dc_monitor monitor; /* no other is taken under it */
    struct dc_served_export *first;
};
void dc_served_exports_init(struct dc_served_exports *all);
void dc_served_exports_done(struct dc_served_exports *all); /* no job runs any more */

/* The methods of decant.v1alpha1.Exports. */
const struct dc_rpc_method *dc_export_methods(void);

/* --- By the job's thread, with the volume attached --- */

/* Fails always: DC_CANCELLED is the good end. */
int dc_export_serve(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                    const struct dc_source_volume *volume, struct dc_err *err);
/* 0: the server has all of it. */
int dc_export_push(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                   const struct dc_source_volume *volume, struct dc_err *err);
