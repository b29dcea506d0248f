// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tar_file.h - the tree below a directory as a tar file that exists nowhere: any part of it can be read.
 *
 * It has what pack.h packs, in the order of its names. Only where each file begins is kept, and its name: some 50 bytes
 * for each. The tree is not to be changed meanwhile; what is, is mostly noticed.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "archive/left_out.h"
#include "base/volume/export_watch.h"

struct dc_tar_file;

/* watch is asked for each file. UNSUPPORTED: too many files. */
int dc_tar_file_open(const char *directory, const struct dc_export_watch *watch,
                     struct dc_tar_file **ret, struct dc_err *err);
void dc_tar_file_close(struct dc_tar_file *t); /* NULL is allowed */

/* Whether a tar file would have attributes or access lists of name in dir. Those that it would lack are added to left. */
int dc_tar_has_attributes(int dir, const char *name, struct dc_left_out *left, bool *ret,
                          struct dc_err *err);

/*
 * A file or directory of the tree by its relative path, for reading; "": the top. UNSUPPORTED: there is none. Links are
 * not followed. Any thread.
 */
int dc_tar_file_find(const struct dc_tar_file *t, const char *path, struct stat *ret_stat,
                     int *ret_fd, struct dc_err *err);

/* What the directory has and the tar file has not. Borrowed. */
const struct dc_left_out *dc_tar_file_left_out(const struct dc_tar_file *t);
uint64_t dc_tar_file_size(const struct dc_tar_file *t);

/* Each file, directory or link, in their order. Places in the tar file are multiples of 512. */
struct dc_tar_member {
    uint64_t start, content, end; /* of its header; of what follows that; of the next */
    uint64_t path_hash;           /* the same on every machine and in every version */
};
size_t dc_tar_file_count(const struct dc_tar_file *t);
struct dc_tar_member dc_tar_file_member(const struct dc_tar_file *t, size_t i);

/* All len bytes, which must not go beyond the end. Any thread. CHANGED: the tree is another one. */
int dc_tar_file_read(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                     struct dc_err *err);
