// SPDX-License-Identifier: Apache-2.0
/*
 * push/part_reader.h - a thread that cuts a file into parts of equal size, with the checksum of each.
 *
 * So many buffers exist and no more: the thread waits until one is put back.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/digest.h"
#include "base/thread.h"
#include "decant/err.h"
#include "export/disk.h"
#include "net/loop.h"

struct dc_part {
    struct dc_link link; /* the reader's */
    unsigned number;     /* from 1 on    */
    size_t len;          /* only the last one is shorter; never 0 */
    uint64_t disk;       /* bytes of the disk that the file has up to its end */
    char digest[DC_DIGEST_TEXT];
    char data[];
};

/* What is cut. Called by one thread, which is not the owner's. */
struct dc_part_file {
    /* The next bytes, at most cap; *ret 0 only at the end. Looks at watch while that takes long. */
    int (*read)(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                size_t *ret, struct dc_err *err);
    /* How much of the disk is in what was read. */
    uint64_t (*disk)(const void *arg);
    void *arg;
};

struct dc_part_reader;

int dc_part_reader_new(struct dc_loop *loop, const struct dc_part_file *file, size_t part_bytes,
                       unsigned buffers, struct dc_part_reader **ret, struct dc_err *err);
/* The next part, to be put back. NULL: none yet, which wakes the loop when it comes; or *ret_ended, or failed. */
struct dc_part *dc_part_reader_take(struct dc_part_reader *r, bool *ret_ended,
                                    struct dc_err *err);
void dc_part_reader_put_back(struct dc_part_reader *r, struct dc_part *part);
/* "sha256:HEX" of the whole file, once it has ended. */
const char *dc_part_reader_digest(const struct dc_part_reader *r);
/* All parts with it. NULL is allowed. */
void dc_part_reader_free(struct dc_part_reader *r);
