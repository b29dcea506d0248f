// SPDX-License-Identifier: Apache-2.0
/*
 * registry/tar_sparse.h - of a sparse entry of a tar, which bytes are stored, and where they belong. Pure.
 *
 * GNU tar's manual, "Storing Sparse Files": the old format (type S, which Google Cloud asks for) and the pax
 * formats 0.0, 0.1 and 1.0; libarchive and busybox write the same.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* Of 1 TiB with a hole in each MiB. 16 bytes each. */
#define DC_TAR_EXTENTS (1u << 20)

struct dc_tar_extent {
    uint64_t off, len; /* bytes of the file */
};

struct dc_tar_sparse {
    struct dc_tar_extent *data; /* in rising order, and so they are stored; malloc'ed */
    size_t n;
    uint64_t bytes; /* of the file, with its holes */

    /* --- the reader's own --- */
    size_t cap;
    enum {
        DC_TAR_DENSE,
        DC_TAR_SPARSE,         /* its map stands in headers                        */
        DC_TAR_SPARSE_CONTENT, /* in front of its content: pax format 1.0          */
    } kind;
    uint64_t number, wanted,
        off;          /* SPARSE_CONTENT: the number begun; of extents; of the next */
    unsigned numbers; /* that have been read                                */
    bool digits;
};

/* The header of an entry of type S; *ret_more: the next block is a part of it. */
int dc_tar_sparse_header(struct dc_tar_sparse *s, const unsigned char block[512],
                         bool *ret_more, struct dc_err *err);
int dc_tar_sparse_more(struct dc_tar_sparse *s, const unsigned char block[512], bool *ret_more,
                       struct dc_err *err);
/* "GNU.sparse.KEY=VALUE\n" of a pax header: name is KEY=, value what follows. */
int dc_tar_sparse_record(struct dc_tar_sparse *s, const char *name, const char *value,
                         struct dc_err *err);
/* The first blocks of the content, where the map is there. */
int dc_tar_sparse_content(struct dc_tar_sparse *s, const unsigned char block[512],
                          bool *ret_more, struct dc_err *err);
/* Once all of the map is there: does it go with the bytes that are stored? */
int dc_tar_sparse_check(const struct dc_tar_sparse *s, uint64_t stored, struct dc_err *err);
void dc_tar_sparse_done(struct dc_tar_sparse *s); /* a zeroed one is a new one */
