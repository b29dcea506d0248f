// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tree_walk.h - visits the entries of a volume, depth first, without following
 * symlinks.
 *
 * Sockets and an empty top-level lost+found are skipped, since they belong to their listener
 * and to the file system. Descriptors and memory are bounded for any depth and number of files.
 */
#pragma once
#include <sys/stat.h>

#include "archive/omitted_items.h"
#include "archive/read_ahead.h"
#include "archive/safe_paths.h"
#include "archive/spool.h"
#include "base/volume/export_cancel.h"

/* FUSE and SMB have names above NAME_MAX: 255 UTF-16 characters, or 1024 bytes. */
#define WALK_NAME_SIZE 1025
/* Only the length of a path limits the depth. */
#define WALK_DEPTH_MAX (PATH_MAX / 2)

struct walk_entry {
    int dir;          /* The parent directory. For the root, itself. */
    const char *name; /* "." for the root. */
    const char *path; /* "." or "./a/b". */
    size_t depth;     /* 0 for the root. */
    uint64_t name_at; /* The offset of the name in `sorted_names`. */
    struct stat stat;
    struct read_ahead *ahead; /* The walk's read-ahead, or NULL. */
    bool is_entered; /* Set for a directory. The visitor clears it to skip the contents. */
};

struct walk_spec {
    const struct tree *root;
    /* Called for a directory before its contents. The walk adds the path to an error. */
    int (*visit)(void *arg, struct walk_entry *e, struct dc_err *err);
    void *arg;

    /* The remaining fields are optional. */
    const char *spill_dir; /* As for spool_in_spill_dir(). */
    /* Sort each directory by name, and append the NUL-terminated names to this spool. */
    struct spool *sorted_names;
    const struct dc_export_cancel_hook *watch; /* Polled for each name. */
    struct dc_left_out *left;                  /* Records what is skipped. */
    /* Skip top-level entries with names that storage systems use, such as .snapshot. */
    bool skips_system_entries;
    /*
     * The tree may change, so skip entries that are deleted or replaced during the walk. Those
     * that still exist are recorded in `left`.
     */
    bool is_in_use;
    /* Skip entries whose readdir(3) type shows that they are not directories. */
    bool skips_files;
    enum read_ahead_mode reads_ahead; /* What the visitor needs of most entries. */
};

/*
 * Fails with the visitor's error, a read error, DC_CHANGED if an entry vanishes, or
 * DC_UNSUPPORTED if a path is too long or a directory is too large to sort.
 */
int tree_walk(const struct walk_spec *spec, struct dc_err *err);

/* Whether an error shows that an entry was changed, replaced or deleted. */
bool tree_walk_is_caused_by_change(const struct dc_err *err);
