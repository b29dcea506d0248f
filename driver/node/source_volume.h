// SPDX-License-Identifier: Apache-2.0
/*
 * node/source_volume.h - the volume that a job reads: the source of a clone, or what is exported.
 *
 * Several fills may copy one volume at once. A driver stages it once and publishes it for each, so
 * calls for one volume come one after the other, and it is unstaged with the last of them.
 */
#pragma once
#include <stdint.h>

#include "base/system/thread.h"
#include "node/state/journal.h"

struct dc_agent;
struct dc_job;
struct dc_source_volume_use;

struct dc_source_volumes {
    struct dc_monitor monitor; /* no other is taken under it */
    struct dc_source_volume_use *first;
};
void dc_source_volumes_init(struct dc_source_volumes *o);
void dc_source_volumes_done(struct dc_source_volumes *o); /* no fill may run any more */

/* Of one job, whose thread alone uses it. Zeroed: it copies none. */
struct dc_source_volume {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_source_volume_use *use;
    struct dc_csi_node *node;
    struct dc_csi_attach_state attach_state;
    int device; /* held open, or -1 */
    bool up;    /* it may be staged for this job */
    uint64_t
        written; /* sectors of the device that anybody has written; UINT64_MAX: not known */
};

/* A job begins whose record names a source volume, also one that only detaches. DC_NO_MEMORY. */
int dc_source_volume_begin(struct dc_source_volume *o, struct dc_agent *agent,
                           struct dc_job *job, struct dc_err *err);
/* The job's record must be written down already; what happens is added to it. */
int dc_source_volume_attach(struct dc_source_volume *o, const struct dc_csi_volume *volume,
                            struct dc_err *err);
/* In place of both, of a worker: it is attached already, and nobody has to detach it. */
int dc_source_volume_open_local(struct dc_source_volume *o, struct dc_job *job,
                                const struct dc_csi_volume *volume, struct dc_err *err);
/* DC_CHANGED when somebody has written the device since it was attached. */
int dc_source_volume_check(const struct dc_source_volume *o, struct dc_err *err);
/* May be repeated, also when nothing was attached, or begun. */
int dc_source_volume_detach(struct dc_source_volume *o, struct dc_err *err);
/* After the last of these. */
void dc_source_volume_end(struct dc_source_volume *o);

/*
 * A file system's only file, disk.img: *ret is its path, made with malloc(). DC_UNSUPPORTED: there
 * is another one, or none.
 */
int dc_source_volume_find_disk(const char *dir, char **ret, struct dc_err *err);
