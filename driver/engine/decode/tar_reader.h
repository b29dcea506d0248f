// SPDX-License-Identifier: Apache-2.0
/*
 * decode/tar_reader.h - an incremental tar parser. It does no I/O, accepts input in pieces of
 * any size, and leaves each entry's content to the caller.
 *
 * Supports POSIX.1-2017 ("ustar Interchange Format" and "pax Header"), and GNU's long names and
 * large numbers.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/*
 * Sparse entries. See "Storing Sparse Files" in the GNU tar manual. Both the old GNU format
 * (type S, which Google Cloud requires) and the pax formats 0.0, 0.1 and 1.0 are supported.
 * libarchive and BusyBox use the same formats.
 */

/* Maximum extents per file, at 16 bytes each. Enough for 1 TiB with a hole in every MiB. */
#define DC_TAR_EXTENTS (1u << 20)

struct dc_tar_extent {
    uint64_t off, len; /* Range within the unpacked file. */
};

struct dc_tar_sparse {
    /* Data extents in ascending order, as stored in the archive. Owned. */
    struct dc_tar_extent *data;
    size_t n;
    uint64_t bytes; /* File size, including holes. */

    /* --- Parser state --- */
    size_t cap;
    enum {
        DC_TAR_DENSE,
        DC_TAR_SPARSE,         /* The sparse map is in the headers. */
        DC_TAR_SPARSE_CONTENT, /* The sparse map precedes the content (pax format 1.0). */
    } kind;
    /* The number being parsed, the total extent count, and the next extent's offset. */
    uint64_t number, wanted, off;
    unsigned numbers; /* Numbers parsed so far. */
    bool digits;
};

/*
 * Parses the header of a type S entry. Sets `*ret_more` if the map continues in the next block.
 */
int dc_tar_sparse_parse_header(struct dc_tar_sparse *s, const unsigned char block[512],
                               bool *ret_more, struct dc_err *err);
int dc_tar_sparse_parse_extension(struct dc_tar_sparse *s, const unsigned char block[512],
                                  bool *ret_more, struct dc_err *err);
/*
 * Parses the pax record "GNU.sparse.KEY=VALUE". `name` points to "KEY=" and `value` to what
 * follows.
 */
int dc_tar_sparse_parse_record(struct dc_tar_sparse *s, const char *name, const char *value,
                               struct dc_err *err);
/*
 * Parses one block of a sparse map that precedes the content. Sets `*ret_more` if it continues.
 */
int dc_tar_sparse_parse_map_block(struct dc_tar_sparse *s, const unsigned char block[512],
                                  bool *ret_more, struct dc_err *err);
/* Checks the complete sparse map against the number of stored bytes. */
int dc_tar_sparse_check(const struct dc_tar_sparse *s, uint64_t stored, struct dc_err *err);
/* Frees the map and zeroes the struct, which makes it ready for reuse. */
void dc_tar_sparse_done(struct dc_tar_sparse *s);

/* --- The entries --- */

#define DC_TAR_BLOCK 512
#define DC_TAR_PATH  4096

enum dc_tar_type { DC_TAR_FILE, DC_TAR_DIRECTORY, DC_TAR_LINK, DC_TAR_OTHER };

enum dc_tar_event {
    DC_TAR_MORE,  /* All input is consumed. */
    DC_TAR_ENTRY, /* `path`, `type` and `left` describe a new entry. */
    DC_TAR_FAIL,
};

struct dc_tar {
    char path[DC_TAR_PATH]; /* As stored in the archive, not sanitized. */
    enum dc_tar_type type;
    unsigned mode;       /* The permission bits, or 0 if they are invalid. */
    bool has_root_group; /* The entry's GID is 0. */
    /* Content bytes remaining. A caller that reads content must subtract it here. */
    uint64_t left;
    bool accepts_sparse; /* Set by callers that support sparse entries. */
    /* The entry's sparse map. Its kind is DC_TAR_DENSE for ordinary files. */
    struct dc_tar_sparse sparse;

    /* --- Parser state --- */
    unsigned char block[DC_TAR_BLOCK];
    size_t have;      /* Bytes in `block`. */
    uint64_t padding; /* Padding left between the content and the next header. */
    uint64_t size;    /* Size of the next entry, from a pax header. */
    bool has_size, ended;
    bool has_other_group; /* A pax header gives the next entry a GID other than 0. */
    bool padded;          /* Some padding has been read. */
    bool in_sparse_map;   /* The next block continues the sparse map. */
    bool reported;        /* The current entry has been reported to the caller. */
    char kind;            /* Type flag of the extended header being read, or 0. */
    char *text;           /* Content of the extended header. Owned. */
    size_t n_text;        /* Length of `text`. */
};

/*
 * Parses input up to the next entry, and stores the bytes consumed in `*ret_used`. Any unread
 * content of the previous entry is skipped. Fails with DC_CORRUPT for an invalid tar, and with
 * DC_UNSUPPORTED for overlong names or, unless `accepts_sparse` is set, sparse entries.
 */
enum dc_tar_event dc_tar_read(struct dc_tar *t, const void *data, size_t len, size_t *ret_used,
                              struct dc_err *err);
/*
 * Returns true if the input may end here: after the end marker or between entries. umoci 0.4
 * also omits the last file's padding.
 */
bool dc_tar_is_complete(const struct dc_tar *t);
/* Frees the parser's memory and zeroes it, which makes it ready for a new archive. */
void dc_tar_done(struct dc_tar *t);
