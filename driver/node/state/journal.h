// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/journal.h - what is attached on this node and how far its fills are, across a crash.
 *
 * Two files a fill, neither with a secret in it. DIR/<fill_id>.json, version 2, or 3 with a volume
 * that is copied, is what a detach needs. It is written before anything is made, and again, flushed,
 * before each CSI call with the step that the call is; it is removed after the last one. Version 1,
 * still read, was written once and says of no step: all of them may have happened.
 * DIR/<fill_id>.progress is the fill engine's own journal. It outlives a try that another one may
 * go on with, and is removed when none will.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "attach/attach.h"
#include "decant/err.h"

#define DC_FILL_ID_MAX  64 /* a UID has 36 */
#define DC_NODE_STR_MAX 256

/* The volume that is copied, beside the one that is filled. */
struct dc_journal_source {
    char driver[DC_NODE_STR_MAX]; /* "": there is none */
    char volume_id[DC_NODE_STR_MAX];
    struct dc_csi_paths paths;
    struct dc_csi_reach reach;
};

struct dc_journal_record {
    char fill_id[DC_FILL_ID_MAX + 1];
    int64_t generation;
    char claim[DC_NODE_STR_MAX];
    char driver[DC_NODE_STR_MAX];
    char volume_id[DC_NODE_STR_MAX];
    struct dc_csi_paths paths;
    struct dc_csi_reach reach;
    struct dc_journal_source source_volume;
};

/* Whether id may be a file's name: letters, digits, "-", "_" and ".", not first; 1 to 64 bytes. */
bool dc_fill_id_valid(const char *id);

/*
 * Make dir when it is missing, for the agent alone, and lock it: what another live agent has
 * attached must not be taken for what a crash left. DC_BUSY. Closing *ret_lock unlocks.
 */
int dc_journal_open(const char *dir, int *ret_lock, struct dc_err *err);

/*
 * On success the record is on stable storage. Replaces an older one of the same fill; on failure
 * that may be there still, or be this one already.
 */
int dc_journal_save(const char *dir, const struct dc_journal_record *record,
                    struct dc_err *err);
/*
 * The record says already that `step` is next. On the way up as dc_journal_save(); a step down that
 * cannot be written is logged and taken: the next agent would undo again what is undone, which does
 * no harm, and not detaching would.
 */
int dc_journal_step(const char *dir, const struct dc_journal_record *record,
                    enum dc_csi_step step, struct dc_err *err);
/* On success the removal is on stable storage. One that is not there is no error. */
int dc_journal_remove(const char *dir, const char *fill_id, struct dc_err *err);

/*
 * Give each record to found(). One that is damaged is renamed to <fill_id>.json.bad for a person to
 * look at, and logged: what it names may still be attached.
 */
int dc_journal_load(const char *dir,
                    void (*found)(void *arg, const struct dc_journal_record *record), void *arg,
                    struct dc_err *err);

/* --- How far a fill is --- */

#define DC_PROGRESS_SUFFIX ".progress"
/* From malloc; NULL: no memory. */
char *dc_progress_path(const char *dir, const char *fill_id);
/* On success the removal is on stable storage, and the fill starts over. Absent is no error. */
int dc_progress_remove(const char *dir, const char *fill_id, struct dc_err *err);
/* The same for a fill that nobody goes on with: what cannot be removed now is logged. */
void dc_progress_forget(const char *dir, const char *fill_id);

/* What an upload keeps beside that, and what is removed with it. */
#define DC_UPLOAD_SUFFIX ".upload"
/* The same of a fill of files: node/fill/filled_record.h. */
#define DC_FILLED_SUFFIX ".filled"
/* The names that a fill has put into its volume: node/fill/work_folder.h. */
#define DC_NAMES_SUFFIX ".names"

#define DC_PROGRESS_DAYS 7u
/*
 * Remove what nobody has come back for in so many days, and what a crash has left half-written.
 * While no fill runs. What cannot be removed is logged.
 */
int dc_progress_sweep(const char *dir, struct dc_err *err);

/* --- worker_checkpoint.c: from where another worker goes on, as text that outlives this one's pod --- */

/*
 * The fill engine's journal; of an upload, a line "upload TOTAL HEX" behind it: the size and the first
 * bytes, see upload.h. The controller keeps it with the hidden claim, and gives it to the next worker.
 */

/*
 * A journal has a bit for each of at most 512 Ki granules, or 4096 ranges: 130 KiB with all else. An
 * object's annotations may have 256 KiB together (Kubernetes, ValidateAnnotationsSize).
 */
#define DC_CHECKPOINT_MAX (144u * 1024)
/* What is larger, of images scattered over a thousand places, is reported every DC_CHECKPOINT_LARGE_MS. */
#define DC_CHECKPOINT_SMALL    (32u * 1024)
#define DC_CHECKPOINT_LARGE_MS 30000u

/* From malloc; NULL: there is none, or no memory. The last one that was told is as good then. */
char *dc_checkpoint_read(const char *dir, const char *fill_id, bool upload);
/* Unless there is one. What cannot be written is logged, and the fill starts over. */
void dc_checkpoint_write(const char *dir, const char *fill_id, bool upload, const char *text);
