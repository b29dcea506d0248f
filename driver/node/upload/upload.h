// SPDX-License-Identifier: Apache-2.0
/*
 * node/upload/upload.h - fills that wait for what people send, and who sends it.
 *
 *   await -> the first bytes, a turn, a thread -> open -> (begin -> a sender puts bytes -> over)... -> close
 *
 * Until somebody sends, a fill is no more than its place in the list: no thread, no turn, and nothing of
 * its volume is on the node. One that was started without a volume says so when somebody does; the
 * controller starts it again with one, and the upload, its sender and what is known of it pass on.
 *
 * One run of the engine is from begin to over. What was sent and is of no use (damaged, too large, not
 * what its checksum says) ends the run and not the fill: another upload is awaited, and the sender
 * is told why. When a sender wants to start over, the next run begins at once.
 *
 * So that a killed agent can go on with a raw image, the size of the upload and its first bytes are in
 * a file beside the fill's journal.
 */
#pragma once
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/err.h"
#include "node/jobs/table.h"
#include "proto/decant.pb-c.h"
#include "source/push_source.h"

struct dc_agent;
struct dc_upload;

#define DC_UPLOADS_OPEN_MAX \
    512 /* begun and not finished: each has a thread, that sleeps when nobody sends */
#define DC_UPLOADS_DONE_MAX 128 /* that have succeeded, for those who ask afterwards */
#define DC_UPLOAD_DATA_MAX  (960u * 1024)

struct dc_uploads {
    struct dc_monitor monitor; /* the push sources' are taken under it, and the table's */
    struct dc_upload *first;
    unsigned n_done;
};

void dc_uploads_init(struct dc_uploads *all);
void dc_uploads_done(struct dc_uploads *all); /* no fill runs any more */

/*
 * An admitted fill waits for the first bytes. False: it needs its turn at once, as an earlier agent has
 * left some, or as it was asked to end. On success req is taken.
 */
bool dc_upload_await(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);
/* The job ends, and its upload, with its sender, waits for the next one of this fill. */
void dc_upload_stay(struct dc_agent *agent, const struct dc_job *job);
/* There will be none. */
void dc_upload_drop(struct dc_agent *agent, const char *fill_id);
/* The job ends, whatever it has come to. */
void dc_upload_forget(struct dc_agent *agent, const struct dc_job *job);

/* --- By the fill's own thread --- */

/* What dc_upload_await() has made, or else a new one. */
int dc_upload_open(struct dc_agent *agent, struct dc_job *job,
                   const Decant__V1alpha1__StartFillRequest *msg, struct dc_upload **ret,
                   struct dc_err *err);
/* A push source for the next run, until dc_upload_over(). */
int dc_upload_begin(struct dc_upload *u, struct dc_push_source **ret, struct dc_err *err);
enum dc_upload_next {
    DC_UPLOAD_ENDS,
    DC_UPLOAD_AGAIN,  /* run it again: its sender starts over                              */
    DC_UPLOAD_AWAITS, /* another upload is awaited, for as long as it takes: dc_table_park() */
};
/* The run has ended with *err. Unless it ends *err is cleared, and what was kept of the last run gone. */
enum dc_upload_next dc_upload_over(struct dc_upload *u, struct dc_err *err);
/* While it runs, every DC_UPLOAD_LOOK_MS: without a sender it gives its turn away, or ends its run. */
#define DC_UPLOAD_LOOK_MS 5000u
/* True: its turn is free, see dc_jobs_turn(). */
bool dc_upload_check_idle(struct dc_upload *u);
/* digest: of a fill that has succeeded, else NULL. */
void dc_upload_close(struct dc_upload *u, const char *digest);

/* --- By anybody --- */

/* *ret is what a fill's status says of its upload, from malloc, or NULL: it has none. */
int dc_upload_status(struct dc_agent *agent, const char *fill_id,
                     Decant__V1alpha1__UploadState **ret, struct dc_err *err);
/*
 * Of a worker: from where another one can go on; as dc_checkpoint_read(). From then on that may be done,
 * also after the sender has started over here. So the fill ends before another upload begins, and the
 * controller forgets the checkpoint before its next try.
 */
char *dc_upload_checkpoint(struct dc_agent *agent, const struct dc_job *job);

/* uploadservice.c: the methods of decant.v1alpha1.Uploads. */
struct dc_rpc_method;
const struct dc_rpc_method *dc_upload_methods(void);
