// SPDX-License-Identifier: Apache-2.0
/*
 * fill/target_directory.h - decides where an archive is unpacked, and completes the target.
 *
 * An ordinary archive is merged into the target. A backup needs an empty target, and uses
 * these entries in it (archive/work_directory.h, archive/unpack_log.h):
 *
 *   .decant-restore-HASH/        the files, until all are complete and verified
 *   .decant-restore-HASH.log     the log, if the fill has a journal
 *   .decant-restore-HASH.names   the names that are being moved into the target
 *
 * A backup is unpacked in place if an agent has reserved the target, if it fits only without
 * those entries, or if an earlier run did so, as all versions up to 0.6.0 do. The file
 * .decant-restore-LONG_HASH is then the log, and marks the files beside it as the fill's own.
 */
#pragma once
#include <stdbool.h>

#include "archive/untar_sink.h"
#include "archive/work_directory.h"
#include "decant/progress.h"
#include "decant/source.h"

struct dc_fill;

enum directory_layout {
    DIRECTORY_CLOSED,
    DIRECTORY_MERGED,
    DIRECTORY_STAGED,
    DIRECTORY_IN_PLACE,
    DIRECTORY_PUBLISHED,
};

/* Initialise it to zero. It stays open when the fill starts over. */
struct target_directory {
    enum directory_layout layout;
    bool has_root; /* `work.volume` is the open target, and `log` is initialised. */
    struct dc_work_directory work;
    int log; /* -1 if there are no checkpoints. */
    char log_name[64];
    bool has_earlier_files; /* In place: the target contains files of an earlier run. */
    bool lacks_room;        /* Use neither a work directory nor a log. */
    /* What the files need according to the backup's record, or 0 without one. */
    uint64_t needed_bytes, needed_inodes;
};

/* Returns whether an archive from this source is a backup or clone. */
bool dc_fill_is_backup(const struct dc_source_spec *source);

/* The next three functions set `f->err` on failure. */

/* Prepares the target, after the journal was loaded. Fails with DC_EXISTS or DC_BUSY. */
int fill_directory_open(struct dc_fill *f);
/* Completes `options`, and opens `f->out.sink`. */
int fill_directory_open_sink(struct dc_fill *f, struct dc_archive_options *options);
/*
 * Moves the flushed and verified files into place, and removes the journal and the log. Then
 * fails if device nodes were left out.
 */
int fill_directory_publish(struct dc_fill *f);

/*
 * Call after a failure. Returns true if the backup may fit without a work directory and a log,
 * which the next fill_directory_open() then leaves out.
 */
bool fill_directory_give_up_overhead(struct dc_fill *f);
/* If the file system is full, adds to `err` what the backup needs. */
void fill_directory_explain_no_space(const struct dc_fill *f, struct dc_err *err);
/* Adds to a progress report what the target could not store. The sink must be open. */
void fill_directory_report(const struct dc_fill *f, struct dc_fill_progress *p);
/* Removes an unpublished work directory, unless there is a journal. Close the sink first. */
void fill_directory_close(struct dc_fill *f);

/* Returns the borrowed root directory of the unpacked files, until they are published. */
int fill_directory_get_tree(const struct dc_fill *f);
/* Returns true if a name in that directory need not be in the backup. Thread-safe. */
bool fill_directory_is_foreign(const struct dc_fill *f, const char *name);
