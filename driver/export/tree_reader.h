// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_reader.h - all that reads the files of a volume, for exports and clones: in this process, or in a confined one.
 *
 *   open -> [find_rest] -> list -> read, cut, read_file ... -> close
 *   open -> pack -> close
 *
 * The thread that opens one outlives it. After list, any number of threads may call it.
 */
#pragma once
#include "archive/pack.h"
#include "base/volume/export_watch.h"
#include "export/tree_cuts.h"
#include "export/tree_file.h"

struct dc_tree_reader {
    const struct dc_tree_reader_ops *ops;
};

struct dc_tree_reader_ops {
    /* What an export of disk.img alone lacks. *ret_is_all: a tar file would keep nothing more. */
    int (*find_rest)(struct dc_tree_reader *r, char ret_left_out[DC_LEFT_OUT_SIZE],
                     bool *ret_is_all, struct dc_err *err);
    /* As dc_tar_file_open(), with the size of that file and what it lacks. */
    int (*list)(struct dc_tree_reader *r, const struct dc_export_watch *watch,
                uint64_t *ret_size, char ret_left_out[DC_LEFT_OUT_SIZE], struct dc_err *err);
    /* As dc_tar_file_read(), dc_tree_cuts_make() and dc_tree_file_read(). */
    int (*read)(struct dc_tree_reader *r, uint64_t off, void *to, size_t len,
                struct dc_err *err);
    int (*cut)(struct dc_tree_reader *r, size_t max_blocks, struct dc_tree_cuts *ret,
               struct dc_err *err);
    int (*read_file)(struct dc_tree_reader *r, const char *path, uint64_t off, void *to,
                     size_t cap, struct dc_tree_file *ret, struct dc_err *err);
    /* As dc_pack_write(). watch ends a reader that puts nothing out. */
    int (*pack)(struct dc_tree_reader *r, const struct dc_export_watch *watch,
                const struct dc_pack_out *out, char ret_left_out[DC_LEFT_OUT_SIZE],
                struct dc_err *err);
    /* -1: it has ended, and no call can succeed. It does not wait. */
    int (*check)(struct dc_tree_reader *r, struct dc_err *err);
    void (*close)(struct dc_tree_reader *r);
};

struct dc_tree_opener {
    int (*open)(const void *arg, const char *directory, struct dc_tree_reader **ret,
                struct dc_err *err);
    const void *arg;
};

/* opener NULL: it reads in this process. */
int dc_tree_reader_open(const struct dc_tree_opener *opener, const char *directory,
                        struct dc_tree_reader **ret, struct dc_err *err);
/* Makes *r NULL, which it may be. */
void dc_tree_reader_close_at(struct dc_tree_reader **r);
