// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/journal.h - crash-safe records of attached volumes and fill progress. They contain
 * no secrets.
 *
 * DIR/<fill_id>.json holds what is needed to detach. It is written before anything is created,
 * rewritten and flushed before each CSI call, and removed after the last one. Its version is 2,
 * or 3 if there is a source volume. Version 1 is still read: it records no step, so any step
 * may have happened.
 *
 * DIR/<fill_id>.progress is the engine's own journal. It is kept for as long as another attempt
 * may resume from it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "attach/attach.h"
#include "decant/err.h"

#define DC_FILL_ID_MAX  64 /* A Kubernetes UID has 36 characters. */
#define DC_NODE_STR_MAX 256

/* The volume that a clone or export reads. */
struct dc_journal_source {
    char driver[DC_NODE_STR_MAX]; /* Empty if the job has no source volume. */
    char volume_id[DC_NODE_STR_MAX];
    struct dc_csi_paths paths;
    struct dc_csi_progress attach_progress;
};

struct dc_journal_record {
    char fill_id[DC_FILL_ID_MAX + 1];
    int64_t generation;
    char claim[DC_NODE_STR_MAX];
    char driver[DC_NODE_STR_MAX];
    char volume_id[DC_NODE_STR_MAX];
    struct dc_csi_paths paths;
    struct dc_csi_progress attach_progress;
    struct dc_journal_source source_volume;
};

/*
 * Returns true if `id` is safe as a file name: 1 to 64 letters, digits, "-", "_" or ".",
 * without a leading dot.
 */
bool dc_fill_id_valid(const char *id);

/*
 * Creates `dir` with mode 0700 if needed, and locks it, so that a live agent's volumes are not
 * mistaken for leftovers of a crash. Fails with DC_BUSY if it is locked. Close `*ret_lock` to
 * unlock.
 */
int dc_journal_open(const char *dir, int *ret_lock, struct dc_err *err);

/*
 * Durably saves the record, replacing the fill's previous one. After a failure, either of the
 * two may be on disk.
 */
int dc_journal_save(const char *dir, const struct dc_journal_record *record,
                    struct dc_err *err);
/*
 * Saves `record`, which the caller has already advanced to `step`. While detaching, a write
 * error is only logged: repeating a step after a restart is harmless, but staying attached is
 * not.
 */
int dc_journal_step(const char *dir, const struct dc_journal_record *record,
                    enum dc_csi_step step, struct dc_err *err);
/* Durably removes the record. A missing record is not an error. */
int dc_journal_remove(const char *dir, const char *fill_id, struct dc_err *err);

/*
 * Calls found() for each record. A damaged record is logged and renamed to <fill_id>.json.bad
 * for an administrator, because its volume may still be attached.
 */
int dc_journal_load(const char *dir,
                    void (*found)(void *arg, const struct dc_journal_record *record), void *arg,
                    struct dc_err *err);

/* --- Fill progress --- */

#define DC_PROGRESS_SUFFIX ".progress"
/* Returns the path of the progress file, which the caller frees, or NULL if out of memory. */
char *dc_progress_path(const char *dir, const char *fill_id);
/*
 * Durably removes the progress files, so that the fill starts over. Missing files are not an
 * error.
 */
int dc_progress_remove(const char *dir, const char *fill_id, struct dc_err *err);
/* Like dc_progress_remove(), but only logs errors. For fills that will not be resumed. */
void dc_progress_forget(const char *dir, const char *fill_id);

/* The file with an upload's size and first bytes. It is removed with the progress file. */
#define DC_UPLOAD_SUFFIX ".upload"
/* The completion record of a file import. See node/fill/completion_record.h. */
#define DC_FILLED_SUFFIX ".filled"
/* The list of names that a fill moved into its volume. See node/fill/work_directory.h. */
#define DC_NAMES_SUFFIX ".names"

#define DC_PROGRESS_DAYS 7u
/*
 * Removes the progress files of fills that have written none for DC_PROGRESS_DAYS, and
 * temporary files left by a crash. Call while no fill runs. Failures to remove a file are only
 * logged.
 */
int dc_progress_sweep(const char *dir, struct dc_err *err);

/* --- worker_checkpoint.c: checkpoints that let another worker pod resume --- */

/*
 * A checkpoint is the text of the engine's journal. Uploads add a line "upload TOTAL HEX" with
 * their size and first bytes (see upload.h). The controller stores it on the temporary PVC and
 * passes it to the next worker pod.
 */

/*
 * A journal holds a bitmap of up to 512 Ki bits, or 4096 ranges, and so is at most 130 KiB.
 * Kubernetes allows 256 KiB of annotations per object (ValidateAnnotationsSize).
 */
#define DC_CHECKPOINT_MAX (144u * 1024)
/*
 * Larger checkpoints, from highly fragmented images, are reported only every
 * DC_CHECKPOINT_LARGE_MS.
 */
#define DC_CHECKPOINT_SMALL    (32u * 1024)
#define DC_CHECKPOINT_LARGE_MS 30000u

/*
 * Returns the checkpoint, which the caller frees. Returns NULL if there is none or memory is
 * short. The last reported checkpoint then remains valid.
 */
char *dc_checkpoint_read(const char *dir, const char *fill_id, bool upload);
/*
 * Restores the progress files from a checkpoint, unless they exist. Errors are logged, and the
 * fill then starts over.
 */
void dc_checkpoint_write(const char *dir, const char *fill_id, bool upload, const char *text);
