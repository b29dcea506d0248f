// SPDX-License-Identifier: Apache-2.0
/*
 * archive/virtual_tar.h - presents a directory tree as a virtual tar file with random access.
 *
 * The contents are those described in pack.h, sorted by name. Only each file's name, offset and
 * sparse map are kept (see member_list.h), in temporary files if there are many. The tree must
 * not change. A change of a regular file is detected when it is read, but not every other
 * change.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "archive/member_hints.h"
#include "archive/omitted_items.h"
#include "base/volume/export_cancel.h"

struct dc_tar_file;

/*
 * Scans the tree, polling `watch` for each file. `spill_dir` is as for spool_in_spill_dir().
 * Fails with DC_EXHAUSTED if the list fits neither there nor into memory, and with
 * DC_UNSUPPORTED if there are too many files.
 */
int dc_tar_file_open(const char *directory, const char *spill_dir,
                     const struct dc_export_cancel_hook *watch, struct dc_tar_file **ret,
                     struct dc_err *err);
/* The same, but files for which `hints` has an entry are opened only if they are read. */
int dc_tar_file_open_with_hints(const char *directory, const char *spill_dir,
                                const struct dc_member_hints *hints,
                                const struct dc_export_cancel_hook *watch,
                                struct dc_tar_file **ret, struct dc_err *err);
void dc_tar_file_close(struct dc_tar_file *t); /* NULL is allowed */

/*
 * Sets *ret to whether a tar entry for `name` in dir would have attributes or ACLs. Those it
 * would omit are recorded in `left`.
 */
int dc_tar_has_attributes(int dir, const char *name, struct dc_left_out *left, bool *ret,
                          struct dc_err *err);

/*
 * Opens a file or directory by its relative path ("" for the root), without following symlinks.
 * Fails with DC_UNSUPPORTED if there is none. Thread-safe.
 */
int dc_tar_file_find(const struct dc_tar_file *t, const char *path, struct stat *ret_stat,
                     int *ret_fd, struct dc_err *err);

/* Returns the items omitted from the archive. The result is borrowed. */
const struct dc_left_out *dc_tar_file_left_out(const struct dc_tar_file *t);
uint64_t dc_tar_file_size(const struct dc_tar_file *t);

/* The position of an entry in the archive. All offsets are multiples of 512. */
struct dc_tar_member {
    uint64_t start, content, end; /* Offsets of the header, the contents and the next entry. */
    uint64_t path_hash;           /* Stable across hosts and Decant versions. */
    uint64_t fingerprint;         /* See member_list.h. */
    bool is_regular;
};
size_t dc_tar_file_count(const struct dc_tar_file *t);
/* Gets n members, starting with number `first`. They must exist. Thread-safe. */
int dc_tar_file_get_members(const struct dc_tar_file *t, size_t first, size_t n,
                            struct dc_tar_member *ret, struct dc_err *err);

/*
 * Reads exactly len bytes, which must lie within the archive. Thread-safe. Fails with
 * DC_CHANGED if the tree has changed.
 */
int dc_tar_file_read(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                     struct dc_err *err);
/* The same, but loads no other files ahead unless a filter selects them. */
int dc_tar_file_read_isolated(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                              struct dc_err *err);

/*
 * Files are loaded ahead of a sequential reader. For one that skips ranges, `filter` returns
 * the first offset from `off` on that it will read. Call this before the first read.
 */
void dc_tar_file_limit_read_ahead(struct dc_tar_file *t,
                                  uint64_t (*filter)(const void *arg, uint64_t off),
                                  const void *arg);

/* Returns whether a read has failed because a header differs from its hint. */
bool dc_tar_file_has_wrong_hint(const struct dc_tar_file *t);

/* Goes through the listed files, and is fastest in their order. For one thread at a time. */
struct dc_tar_cursor;

/* All of it is borrowed until the cursor's next call. */
struct dc_listed_file {
    int dir; /* -1 after dc_tar_cursor_describe(). */
    const char *name;
    const char *path; /* "." or "./a/b". */
    const char *link; /* The target of a hard link, or NULL. */
    struct dc_tar_member member;
};

int dc_tar_cursor_new(const struct dc_tar_file *t, struct dc_tar_cursor **ret,
                      struct dc_err *err);
void dc_tar_cursor_free(struct dc_tar_cursor *c); /* NULL is allowed */
/* Moves to member i, which must exist. */
int dc_tar_cursor_get(struct dc_tar_cursor *c, size_t i, struct dc_listed_file *ret,
                      struct dc_err *err);
/* The same, without opening the directory. */
int dc_tar_cursor_describe(struct dc_tar_cursor *c, size_t i, struct dc_listed_file *ret,
                           struct dc_err *err);
/* Returns whether the current member, of any type, has the size and times of the list. */
bool dc_tar_cursor_is_as_listed(const struct dc_tar_cursor *c, const struct stat *now);
/*
 * Fails with DC_CHANGED, and the path, if `now` shows that the current member has changed since
 * it was listed. Only regular files are compared.
 */
int dc_tar_cursor_check_unchanged(const struct dc_tar_cursor *c, const struct stat *now,
                                  struct dc_err *err);
