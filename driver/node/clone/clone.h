// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/clone.h - clones between nodes: one agent serves the source volume and another
 * reads it. A reader pod (node/reader/reader.h) can take the place of the first.
 *
 * Serving is a job with the same ID and generation as the remote fill, and uses the usual
 * journal, fencing and restart logic. The reader presents a certificate that the controller
 * issued for that fill and generation. It reads in separate calls, and each response carries
 * its offset, so the server needs no session.
 *
 *   StartFill with `lend` -> attached -> ReadVolume... -> CancelFill -> detached
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/err.h"
#include "decant/source.h"
#include "export/volume_call.h"
#include "node/fill/tree_checksum.h"
#include "proto/decant.pb-c.h"

/* The controller issues client certificates with the name "decant-copy-FILL_ID-GENERATION". */
#define DC_READER_PREFIX "decant-copy-"

/* Maximum data bytes in one response: half of the gRPC message limit. */
#define DC_READ_VOLUME_MAX  DC_VOLUME_CALL_MAX
#define DC_READ_VOLUME_DATA 5u /* Field number of ReadVolumeResponse.data. */
/* The largest disk or archive that a reader pod may report. Its data map takes 256 MiB. */
#define DC_READER_SIZE_MAX (UINT64_C(64) << 40)

struct dc_clone_source;

struct dc_clone_sources {
    struct dc_monitor monitor; /* No other lock is taken while this one is held. */
    struct dc_clone_source *first;
};
void dc_clone_sources_init(struct dc_clone_sources *all);
void dc_clone_sources_done(struct dc_clone_sources *all); /* Call after all jobs have ended. */

/* The methods of decant.v1alpha1.Volumes. */
struct dc_rpc_method;
const struct dc_rpc_method *dc_clone_source_methods(void);

/*
 * Checks that the caller's certificate was issued for the request's fill and generation. Must
 * run before anything about the fill is revealed.
 */
struct dc_rpc_call;
int dc_check_volume_caller(const struct dc_rpc_call *call,
                           const Decant__V1alpha1__ReadVolumeRequest *req, struct dc_err *err);

/* --- remote_source.c: reading a clone's source volume from another node --- */

/*
 * Call order: open -> (begin -> the engine runs -> end)... -> close
 *
 * A thread requests data from the offset that the engine needs, and feeds it into a fed
 * source. The disk therefore throttles the network, and a resumed fill requests only the
 * remainder. An unreachable agent is retried for a few seconds. After that the attempt fails
 * and the controller starts another.
 */

struct dc_agent;
struct dc_job;
struct dc_remote_source;

/*
 * Connects and waits until the remote volume is readable, as an archive if `is_tree` is set.
 * `from` must outlive `*ret`. Fails with DC_CANCELLED if the job is cancelled.
 */
int dc_remote_source_open(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__RemoteSource *from, bool is_tree,
                          struct dc_remote_source **ret, struct dc_err *err);
void dc_remote_source_close(struct dc_remote_source *r); /* Accepts NULL. */

/*
 * These start a scan of the source's files on the remote agent, and wait for the resulting
 * checksums. Without `reads_data`, only metadata is read. Do not call them between
 * dc_remote_source_begin() and dc_remote_source_end().
 */
int dc_remote_source_start_scan(struct dc_remote_source *r, bool reads_data,
                                struct dc_err *err);
int dc_remote_source_await_scan(struct dc_remote_source *r, struct dc_tree_summary *ret,
                                struct dc_err *err);

/* Starts the reader thread for one engine run. `*ret` is valid until dc_remote_source_end(). */
int dc_remote_source_begin(struct dc_remote_source *r, struct dc_fed_source **ret,
                           struct dc_err *err);
void dc_remote_source_end(struct dc_remote_source *r);
