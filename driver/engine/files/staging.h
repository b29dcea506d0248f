// SPDX-License-Identifier: Apache-2.0
/*
 * files/staging.h - the directory in the target that holds an unfinished fill. Any call may
 * block for a long time.
 *
 *   .decant-files/journal     durable progress (files/resume_point.h)
 *   .decant-files/tree/       the files, moved to the target once all are verified
 *   .decant-files/layer/      one archive's files, moved to tree/ once it is verified
 *   .decant-files/blob        a copy of that archive, if it is large and there is room
 *   .decant-files/replaced/   entries that the archive removes, kept until that is journaled
 *   .decant-files/new/        a directory on its way into tree/
 *
 * As a result, no file appears before all are complete, versions never mix, a fill can resume
 * wherever the target is mounted, and nothing outside this directory is ever deleted.
 */
#pragma once
#include "base/num.h"
#include "files/file_writer.h"
#include "files/layer_entries.h"
#include "files/resume_point.h"

#define STAGING_LAYER "layer"
#define STAGING_COPY  "blob"
/* Archives up to this size are streamed, and are downloaded again in full after a crash. */
#define STAGING_STREAM_MAX (48 * DC_MIB)

struct staging {
    /* Set by the caller. */
    struct tree target;
    const struct file_list *list;
    struct file_meta meta;
    uint64_t volume_bytes; /* Capacity of the volume, as in `dc_fill_spec`. */
    /* Any thread may set this to make long operations fail with DC_CANCELLED. */
    atomic_bool stop;
    /* The progress to save. Set `point.fill` before staging_prepare(), which loads the rest. */
    struct resume_point point;
    char older_fill[DC_SHA256_HEX]; /* The ID that version 0.4.0 gave to this fill, or "". */
    /* Whether a journal with each ID may be used if it is not `complete`. */
    bool resumes_fill, resumes_older_fill;

    int dir;          /* The locked staging directory. Initialize to -1. */
    struct tree tree; /* Initialize as closed. */
    bool has_journal;
    bool restarted; /* An existing journal could not be used. */
    bool has_moved; /* Some files may already be in their final place. */
    uint64_t resumed_files, resumed_bytes;
    uint64_t resumed_copy; /* The part of `resumed_bytes` that belongs to an archive's copy. */
};

/*
 * Validates the names and creates the staging directory with all listed directories, or resumes
 * an earlier run. Writes nothing if names conflict (DC_BAD_INPUT), a name exists in the target
 * (DC_EXISTS), the target is too small (DC_NO_SPACE) or another fill is running (DC_BUSY).
 */
int staging_prepare(struct staging *s, struct dc_err *err);
/*
 * Flushes all written data and journals `s->point`. After a power failure, the journal may
 * revert to the previous point.
 */
int staging_checkpoint(struct staging *s, struct dc_err *err);
/*
 * Like staging_checkpoint(), but also makes the new journal durable, which takes a second
 * flush.
 */
int staging_save(struct staging *s, struct dc_err *err);
/* Removes an archive's temporary files, except those that `s->point` needs. */
int staging_clear_layer(struct staging *s, struct dc_err *err);
/*
 * Finishes any LAYER_MOVE, prepares the directory for the next archive, decides whether to copy
 * that archive first, and saves the journal.
 */
int staging_begin_layer(struct staging *s, struct dc_err *err);
/*
 * Accepts a completely unpacked and verified layer: clears conflicting entries from the tree
 * and journals LAYER_MOVE. Rejects names as staging_prepare() does, and too many files with
 * DC_UNSUPPORTED. On failure, `s->point` is unchanged.
 */
int staging_accept_layer(struct staging *s, struct layer_entries *layer, struct dc_err *err);
/* Flushes the completed files, moves them into the target and removes the staging directory. */
int staging_publish(struct staging *s, struct dc_err *err);
/* Removes the staging directory, if this fill has locked it. */
int staging_discard(struct staging *s, struct dc_err *err);
void staging_close(struct staging *s);
