// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/work_directory.h - keeps a fill from touching files that it did not create.
 *
 * A new volume is not necessarily empty or private: several PVs may map to one directory of a
 * file share. A fill therefore checks that the volume is empty, then creates the work directory
 * .decant-fill-HASH, where HASH derives from the fill ID.
 *
 * Files are written into that directory and moved to the volume's root when complete. disk.img
 * is written directly in the root. The moved names are first recorded in the state directory,
 * so that an attempt after a crash recognises them. Nothing else is ever replaced or removed.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

enum dc_work_content {
    DC_WORK_DISK,
    /* The work directory acts as the archive's root. It is emptied unless the fill resumes. */
    DC_WORK_ARCHIVE,
    DC_WORK_FILES, /* Each attempt resumes with the contents of the work directory. */
};

struct dc_work_directory {
    enum dc_work_content content;
    int volume; /* The volume's root directory, open and locked. */
    int fd;     /* The open work directory, or -1 outside an attempt. */
    char name[32];
    char *path;   /* Path of the work directory. */
    char *record; /* Path of the file that lists the names moved to the root. */
};

#define DC_NO_WORK_DIRECTORY ((struct dc_work_directory){.volume = -1, .fd = -1})

/*
 * Locks the volume at `dir` without writing to it. Initialise `w` with DC_NO_WORK_DIRECTORY and
 * set `content` first.
 */
int dc_work_directory_open(struct dc_work_directory *w, const char *dir, const char *state_dir,
                           const char *fill_id, struct dc_err *err);
void dc_work_directory_close(struct dc_work_directory *w);
/*
 * Returns true if an unfinished attempt left its work directory, or if that cannot be
 * determined.
 */
bool dc_work_directory_exists(const struct dc_work_directory *w);

/*
 * Migrates a fill begun by version 0.2.0, which wrote files in place next to a marker file. If
 * the volume contains only that marker and `names` (NULL-terminated), moves those into the work
 * directory and removes the marker.
 */
int dc_work_directory_adopt(struct dc_work_directory *w, const char *const *names,
                            struct dc_err *err);
/*
 * Creates the work directory. Call before the first write of each attempt, with `resumes` set
 * if the fill has a journal. Fails with DC_NOT_EMPTY on an entry that neither this fill nor the
 * storage created.
 */
int dc_work_directory_begin(struct dc_work_directory *w, bool resumes, struct dc_err *err);
/*
 * Moves the files to the volume's root and durably removes the work directory. Call once all
 * data is durable. Fails with DC_NOT_EMPTY if foreign entries have appeared.
 */
int dc_work_directory_end(struct dc_work_directory *w, struct dc_err *err);
/* Removes everything that the fill wrote. Call when it will not be retried. */
int dc_work_directory_discard(struct dc_work_directory *w, struct dc_err *err);
