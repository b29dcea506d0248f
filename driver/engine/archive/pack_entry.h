// SPDX-License-Identifier: Apache-2.0
/* archive/pack_entry.h - what is to be said of one file in an archive. */
#pragma once
#include <archive_entry.h>
#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

#include "archive/left_out.h"
#include "decant/err.h"

/*
 * *ret: opened for reading, or left as it is: opening a fifo waits, and opening a device acts. CHANGED: it is not what *st
 * says, which is read again.
 */
int pack_open(int dir, const char *name, struct stat *st, int *ret, struct dc_err *err);
/* Where it leads. */
int pack_symlink(int dir, const char *name, char ret[PATH_MAX], struct dc_err *err);

/* Owner, permissions, time, size, device number. */
void pack_stat(struct archive_entry *e, const struct stat *st);

/* Its attributes and access lists, after pack_stat(). Those that cannot be kept are added to left, which may be NULL. */
int pack_attributes(struct archive_entry *e, int dir, const char *name,
                    struct dc_left_out *left, struct dc_err *err);

/*
 * Where a file has data. A file in very many pieces is told with its small holes as data, so that
 * the list stays below what a reader takes.
 */
int pack_holes(struct archive_entry *e, int fd, uint64_t size, struct dc_err *err);

/* --- Files of several names --- */

struct pack_links {
    void *tree;
    uint64_t bytes; /* of the names that are kept */
};
/*
 * The name by which this file was packed before; NULL: never, and it is `path` from now on.
 * UNSUPPORTED when there are too many to be kept.
 */
int pack_link(struct pack_links *l, const struct stat *st, const char *path, const char **ret,
              struct dc_err *err);
void pack_links_done(struct pack_links *l);
