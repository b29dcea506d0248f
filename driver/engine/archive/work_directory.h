// SPDX-License-Identifier: Apache-2.0
/*
 * archive/work_directory.h - keeps a fill from touching files that it did not create.
 *
 * A target is not necessarily empty or private: several PVs may map to one directory of a file
 * share. A fill therefore checks that it is empty, then creates a hidden work directory in it.
 *
 * Files are written into that directory and moved to the target's root when complete. disk.img
 * is written directly in the root. The moved names are first recorded, so that an attempt after
 * a crash recognises them. Nothing else is ever replaced or removed.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#include "decant/err.h"

enum dc_work_content {
    DC_WORK_DISK,
    /* The work directory acts as the archive's root. It is emptied unless the fill resumes. */
    DC_WORK_ARCHIVE,
    DC_WORK_FILES, /* Each attempt resumes with the contents of the work directory. */
    /*
     * Like DC_WORK_ARCHIVE, for a restore without an agent. Names in the root that begin with
     * that of the work directory belong to the fill. Other names cause DC_EXISTS, because
     * only an agent may report DC_NOT_EMPTY.
     */
    DC_WORK_BACKUP,
};

struct dc_work_directory {
    enum dc_work_content content;
    /* If the root's permissions cannot be set, make the entries in it private instead. */
    bool limits_access;
    /* Optional. Returns true if a further name in the root belongs to the fill. */
    bool (*is_own)(const void *arg, const char *name);
    const void *arg;
    int volume; /* The target's root directory. */
    int fd;     /* The open work directory, or -1 outside an attempt. */
    char name[40];
    char *path; /* Path of the work directory, or NULL. */
    /* The file that lists the names moved to the root. A relative path begins at `volume`. */
    char *record;

    /* Set by dc_work_directory_move(). */
    struct stat top;       /* The metadata that the root receives. */
    uint64_t made_private; /* The number of entries that `limits_access` has changed. */
};

#define DC_NO_WORK_DIRECTORY ((struct dc_work_directory){.volume = -1, .fd = -1})

/* To open `w`, initialise it with DC_NO_WORK_DIRECTORY and set all up to `record`. */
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
/* The two halves of dc_work_directory_end(). A crash between them can still be undone. */
int dc_work_directory_move(struct dc_work_directory *w, struct dc_err *err);
int dc_work_directory_finish(struct dc_work_directory *w, struct dc_err *err);
/* Checks that the root has no entries but the fill's and the storage's, without writing. */
int dc_work_directory_check_empty(const struct dc_work_directory *w, struct dc_err *err);
/* Removes everything that the fill wrote. Call when it will not be retried. */
int dc_work_directory_discard(struct dc_work_directory *w, struct dc_err *err);
