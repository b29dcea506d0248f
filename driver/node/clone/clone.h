// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/clone.h - a clone between two nodes: the agent of the one serves the source, that of the other reads it.
 *
 * To serve the source is a job like a fill, with the same id and generation as the fill elsewhere: the same journal,
 * fence and restart. Who reads has a certificate that the controller has made for that fill and
 * generation, and gets one answer at a time, each with its offset, so that nothing is kept for it.
 *
 *   StartFill with `lend` -> attached -> ReadVolume... -> CancelFill -> detached
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/err.h"
#include "decant/source.h"
#include "proto/decant.pb-c.h"

/* Of a reader's certificate: this, the fill's id, "-", the generation. The controller signs such names. */
#define DC_READER_PREFIX "decant-copy-"

/* Of data in one answer: half of what a message may have. */
#define DC_READ_VOLUME_MAX  (512u * 1024)
#define DC_READ_VOLUME_DATA 5u /* the field `data` of ReadVolumeResponse */

struct dc_clone_source;

struct dc_clone_sources {
    struct dc_monitor monitor; /* no other is taken under it */
    struct dc_clone_source *first;
};
void dc_clone_sources_init(struct dc_clone_sources *all);
void dc_clone_sources_done(struct dc_clone_sources *all); /* no job runs any more */

/* The methods of decant.v1alpha1.Volumes. */
struct dc_rpc_method;
const struct dc_rpc_method *dc_clone_source_methods(void);

/* --- remote_source.c: the volume that a fill copies, read from the agent of another node --- */

/*
 *   open -> (begin -> the engine runs -> end)... -> close
 *
 * A thread asks for one answer after the other, from the byte that the engine wants, and puts each
 * into a push source: so the network is no faster than the disk, and a fill that goes on where an earlier
 * try was stopped asks for the rest alone. An agent that does not answer is asked again for some
 * seconds; then this try has failed, and the controller makes the next.
 */

struct dc_agent;
struct dc_job;
struct dc_remote_source;

/* Waits until it can be read. The message outlives it. DC_CANCELLED when the job is. */
int dc_remote_source_open(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__RemoteSource *from,
                          struct dc_remote_source **ret, struct dc_err *err);
void dc_remote_source_close(struct dc_remote_source *r); /* NULL is allowed */

/* A push source for the next run of the engine, until dc_remote_source_end(). */
int dc_remote_source_begin(struct dc_remote_source *r, struct dc_push_source **ret,
                           struct dc_err *err);
void dc_remote_source_end(struct dc_remote_source *r);
