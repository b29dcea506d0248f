// SPDX-License-Identifier: Apache-2.0
/*
 * node/upload/upload.h - fills whose data a client uploads.
 *
 *   dc_upload_await() -> the first bytes arrive -> dc_upload_open()
 *     -> (dc_upload_begin_run() -> data -> dc_upload_end_run())... -> dc_upload_close()
 *
 * Until a client sends data, the job is only a list entry, without a thread, run slot or staged
 * volume. A job that was started without a volume requests one at that point. The controller
 * then restarts it with a volume, and the new job inherits the upload's state and sender.
 *
 * Bad data (corrupt, too large, or with the wrong checksum) ends the engine run but not the
 * job. The client gets the error, and the job waits for another upload. If the client starts
 * over, the next run begins immediately.
 *
 * The upload's size and first bytes are saved next to the fill's journal, so that a raw image
 * can resume after a crash.
 */
#pragma once
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/err.h"
#include "node/jobs/table.h"
#include "proto/decant.pb-c.h"
#include "source/fed_source.h"

struct dc_agent;
struct dc_upload;

/*
 * Maximum number of unfinished uploads. Each has a thread, which sleeps while the client is
 * idle.
 */
#define DC_UPLOADS_OPEN_MAX 512
/* Number of successful uploads remembered for later status queries. */
#define DC_UPLOADS_DONE_MAX 128
#define DC_UPLOAD_DATA_MAX  (960u * 1024)

struct dc_uploads {
    /* Fed source locks and the job table's lock may be taken while this is held. */
    struct dc_monitor monitor;
    struct dc_upload *first;
    unsigned n_done;
};

void dc_uploads_init(struct dc_uploads *all);
void dc_uploads_done(struct dc_uploads *all); /* Call after all fills have ended. */

/*
 * Parks an admitted job until its first bytes arrive, and takes ownership of `req`. Returns
 * false, leaving `req` with the caller, if the job must be queued instead, for example to
 * resume or because it was cancelled.
 */
bool dc_upload_await(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);
/*
 * Detaches the upload from a job that is ending, and keeps it and its sender for the fill's
 * next job.
 */
void dc_upload_keep_for_next_job(struct dc_agent *agent, const struct dc_job *job);
/* Discards an upload kept by dc_upload_keep_for_next_job(), when no further job will come. */
void dc_upload_drop(struct dc_agent *agent, const char *fill_id);
/* Closes the job's upload if it is still open. Call whenever the job ends. */
void dc_upload_forget(struct dc_agent *agent, const struct dc_job *job);

/* --- Called on the job's thread --- */

/* Returns the upload that already exists for this fill, or creates one. */
int dc_upload_open(struct dc_agent *agent, struct dc_job *job,
                   const Decant__V1alpha1__StartFillRequest *msg, struct dc_upload **ret,
                   struct dc_err *err);
/* Creates the fed source for the next engine run. It is valid until dc_upload_end_run(). */
int dc_upload_begin_run(struct dc_upload *u, struct dc_fed_source **ret, struct dc_err *err);
enum dc_upload_next {
    DC_UPLOAD_ENDS,
    DC_UPLOAD_AGAIN,  /* The client is starting over: run the engine again. */
    DC_UPLOAD_AWAITS, /* Wait for another upload, using dc_table_park(). */
};
/*
 * Finishes an engine run whose result is `*err`, and returns what to do next. Unless that is
 * DC_UPLOAD_ENDS, clears `*err` and removes the saved progress.
 */
enum dc_upload_next dc_upload_end_run(struct dc_upload *u, struct dc_err *err);
/* Interval for calling dc_upload_check_idle() while the engine runs. */
#define DC_UPLOAD_IDLE_CHECK_MS 5000u
/*
 * If the client is idle, releases the job's run slot, or ends the run if no data has arrived.
 * Returns true if the slot was released: call dc_jobs_schedule() then.
 */
bool dc_upload_check_idle(struct dc_upload *u);
/* Closes the upload. Pass the digest if the fill succeeded, and NULL otherwise. */
void dc_upload_close(struct dc_upload *u, const char *digest);

/* --- Called on any thread --- */

/*
 * Builds the UploadState for a fill's status, which the caller frees. `*ret` is NULL if the
 * fill has no unfinished upload.
 */
int dc_upload_status(struct dc_agent *agent, const char *fill_id,
                     Decant__V1alpha1__UploadState **ret, struct dc_err *err);
/*
 * Like dc_checkpoint_read(), for a worker pod's upload. Once a checkpoint is reported, another
 * pod might resume from it even after the client has started over. The fill therefore ends
 * before a new upload begins, so that the controller discards the checkpoint first.
 */
char *dc_upload_checkpoint(struct dc_agent *agent, const struct dc_job *job);

/* Returns the methods of decant.v1alpha1.Uploads. */
struct dc_rpc_method;
const struct dc_rpc_method *dc_upload_methods(void);
