// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_reader.h - the interface through which exports and clones read a volume's files,
 * either in this process or in a sandbox.
 *
 *   open -> [find_omitted_content] -> list -> read, cut, read_file ... -> close
 *   open -> pack -> close
 *
 * The thread that opens a reader must outlive it. After list(), any number of threads may use
 * it.
 */
#pragma once
#include "archive/member_hints.h"
#include "archive/pack.h"
#include "base/volume/export_cancel.h"
#include "export/tar_block_boundaries.h"
#include "export/tree_file.h"

struct dc_tree_reader {
    const struct dc_tree_reader_ops *ops;
    /* Set by list(), unless the files are read in another process. */
    struct dc_tar_file *tar;
};

struct dc_tree_reader_ops {
    /*
     * Describes what an export of only disk.img would omit. *ret_is_all is true if a tar file
     * would preserve nothing more.
     */
    int (*find_omitted_content)(struct dc_tree_reader *r, char ret_left_out[DC_LEFT_OUT_SIZE],
                                bool *ret_is_all, struct dc_err *err);
    /*
     * Scans the tree like dc_tar_file_open(), and returns the archive's size and what it omits.
     */
    int (*list)(struct dc_tree_reader *r, const struct dc_export_cancel_hook *watch,
                uint64_t *ret_size, char ret_left_out[DC_LEFT_OUT_SIZE], struct dc_err *err);
    /* These work like dc_tar_file_read(), dc_tree_cuts_make() and dc_tree_file_read(). */
    int (*read)(struct dc_tree_reader *r, uint64_t off, void *to, size_t len,
                struct dc_err *err);
    int (*cut)(struct dc_tree_reader *r, size_t max_blocks, struct dc_tree_cuts *ret,
               struct dc_err *err);
    int (*read_file)(struct dc_tree_reader *r, const char *path, uint64_t off, void *to,
                     size_t cap, struct dc_tree_file *ret, struct dc_err *err);
    /*
     * Streams the tree like dc_pack_write(). `watch` can cancel a reader that produces no
     * output.
     */
    int (*pack)(struct dc_tree_reader *r, const struct dc_export_cancel_hook *watch,
                const struct dc_pack_out *out, char ret_left_out[DC_LEFT_OUT_SIZE],
                struct dc_err *err);
    /* Fails if the reader has died, so that no call can succeed. Does not block. */
    int (*check)(struct dc_tree_reader *r, struct dc_err *err);
    void (*close)(struct dc_tree_reader *r);
};

struct dc_tree_opener {
    /* NULL opens a reader in this process. */
    int (*open)(const void *arg, const char *directory, struct dc_tree_reader **ret,
                struct dc_err *err);
    const void *arg;
    /* Without open(), where a long list of files goes. NULL means $TMPDIR or /var/tmp. */
    const char *spill_dir;
    /* Without open(), optionally the files that list() need not open. */
    const struct dc_member_hints *hints;
    /* If set, export/disk.h reads the volume through this channel, and ignores its path. */
    struct dc_volume_channel *remote;
};

/* Opens a reader. A NULL opener is the same as a zeroed one. */
int dc_tree_reader_open(const struct dc_tree_opener *opener, const char *directory,
                        struct dc_tree_reader **ret, struct dc_err *err);
/* Closes *r, if it is not NULL, and sets it to NULL. */
void dc_tree_reader_close_at(struct dc_tree_reader **r);
