// SPDX-License-Identifier: Apache-2.0
/*
 * files/staging.h - the folder in the target that holds an unfinished fill. Every call here may block for long.
 *
 *   .decant-files/journal     what is durable: files/resume_point.h
 *   .decant-files/tree/       the files, which are moved up once all of them are verified
 *   .decant-files/layer/      the files of one archive, which are moved into the tree once it is verified
 *   .decant-files/blob        a copy of that archive as it is served, if it is large and there is room
 *   .decant-files/replaced/   what it takes out of the tree, until the journal says so
 *
 * So no file is seen under its name before all are there, two versions never mix, the next fill goes on wherever the target is mounted,
 * and nothing is ever deleted but what is in this folder.
 */
#pragma once
#include "base/num.h"
#include "files/file_writer.h"
#include "files/layer_entries.h"
#include "files/resume_point.h"

#define STAGING_LAYER "layer"
#define STAGING_COPY  "blob"
/* An archive up to this size is read as a stream: a kill costs all of it. */
#define STAGING_STREAM_MAX (48 * DC_MIB)

struct staging {
    /* Set by the owner. */
    struct tree target;
    const struct file_list *list;
    struct file_meta meta;
    uint64_t volume_bytes; /* as in struct dc_fill_spec */
    atomic_bool stop;      /* by any thread: what takes long fails with DC_CANCELLED */
    struct resume_point
        point; /* `fill` before staging_prepare(), which sets the rest; then what is to be saved */

    int dir;          /* locked; begins as -1 */
    struct tree tree; /* begins as closed */
    bool has_journal;
    bool restarted; /* it had one of another fill */
    bool has_moved; /* files may be at their final place */
    uint64_t resumed_files, resumed_bytes;
    uint64_t resumed_copy; /* the part of those bytes that is in the copy of an archive */
};

/*
 * Check the names, and make the folder with all directories of the list; or find what an earlier run has left. Nothing is written if
 * names conflict (DC_BAD_INPUT), the target has one of them (DC_EXISTS), or it is too small (DC_NO_SPACE). DC_BUSY: another fill runs.
 */
int staging_prepare(struct staging *s, struct dc_err *err);
/* Flush all that is written, and record s->point. After a power failure the journal may have the point before it. */
int staging_checkpoint(struct staging *s, struct dc_err *err);
/* The same for good, which takes a second flush. */
int staging_save(struct staging *s, struct dc_err *err);
/* Remove what there is of an archive and is of no use to s->point. */
int staging_clear_layer(struct staging *s, struct dc_err *err);
/* Finish a LAYER_MOVE, make the folder for the next archive, decide whether that is copied first, and save. */
int staging_begin_layer(struct staging *s, struct dc_err *err);
/*
 * All of it is there, and verified: make way for it in the tree, and save it as LAYER_MOVE. It fails as staging_prepare() does for
 * names, and with DC_UNSUPPORTED for too many files; s->point is then as it was.
 */
int staging_accept_layer(struct staging *s, struct layer_entries *layer, struct dc_err *err);
/* All files are complete: flush them, move them to their place, and remove the folder. */
int staging_publish(struct staging *s, struct dc_err *err);
/* Remove the folder, if this fill has it. */
int staging_discard(struct staging *s, struct dc_err *err);
void staging_close(struct staging *s);
