// SPDX-License-Identifier: Apache-2.0
/*
 * node/source_volume.h - the volume that a clone or an export reads.
 *
 * Several jobs may read one volume at once. The CSI driver stages it once and publishes it for
 * each job. CSI calls for one volume are therefore serialised, and the last job unstages it.
 */
#pragma once
#include <stdint.h>

#include "base/system/thread.h"
#include "node/state/journal.h"

struct dc_agent;
struct dc_job;
struct dc_source_volume_use;

struct dc_source_volumes {
    struct dc_monitor monitor; /* No other lock is taken while this one is held. */
    struct dc_source_volume_use *first;
};
void dc_source_volumes_init(struct dc_source_volumes *o);
void dc_source_volumes_done(struct dc_source_volumes *o); /* Call after all jobs have ended. */

/* One job's source volume, used only by the job's thread. Zeroed if the job has none. */
struct dc_source_volume {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_source_volume_use *use;
    struct dc_csi_node *node;
    struct dc_csi_attach_state attach_state;
    int device;         /* The open block device, or -1. */
    bool may_be_staged; /* The volume may be staged for this job. */
    /* The device's count of written sectors when it was attached, or UINT64_MAX if unknown. */
    uint64_t sectors_written;
};

/*
 * Registers the job as a user of its source volume, if it has one. Jobs that only detach need
 * this too. Fails with DC_NO_MEMORY.
 */
int dc_source_volume_begin(struct dc_source_volume *o, struct dc_agent *agent,
                           struct dc_job *job, struct dc_err *err);
/*
 * Attaches the volume, and adds each step to the job's journal record, which must already be
 * saved.
 */
int dc_source_volume_attach(struct dc_source_volume *o, const struct dc_csi_volume *volume,
                            struct dc_err *err);
/*
 * Opens a worker pod's source volume, which kubelet attaches and detaches. Replaces
 * dc_source_volume_begin() and dc_source_volume_attach().
 */
int dc_source_volume_open_local(struct dc_source_volume *o, struct dc_job *job,
                                const struct dc_csi_volume *volume, struct dc_err *err);
/* Fails with DC_CHANGED if the device was written after it was attached. */
int dc_source_volume_check(const struct dc_source_volume *o, struct dc_err *err);
/* Detaches the volume. Safe to repeat, and to call if nothing was attached or registered. */
int dc_source_volume_detach(struct dc_source_volume *o, struct dc_err *err);
/* Unregisters the job and releases the resources in `o`. Call this last. */
void dc_source_volume_end(struct dc_source_volume *o);

/* Returns how many sectors were written to an open block device, or UINT64_MAX if unknown. */
uint64_t dc_read_sectors_written(int device);

/*
 * Returns the path of disk.img in `dir`, which the caller frees. Fails with DC_UNSUPPORTED if
 * that file is missing or is not the only one.
 */
int dc_source_volume_find_disk(const char *dir, char **ret, struct dc_err *err);
