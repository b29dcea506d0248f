// SPDX-License-Identifier: Apache-2.0
/*
 * chain/index.h - the index of a chain: in which object each block of a compressed disk is.
 *
 * The blocks, one behind the other, are a zstd or gzip file. An index names every object that it needs, so no earlier
 * index is read with it. It is text, with numbers in decimal:
 *
 *     decant-chain 2
 *     object SIZE REFERENCE [ID]     for each object; see names.h. ID: of its version, in a bucket that has versions
 *     OBJECT OFFSET LENGTH SHA256    for each block; objects count from 0
 *     end SHA256                     of all lines before this one
 *
 * Version 1 ends with "end" alone. It is read if its lines fit the way in which objects are written.
 *
 * An encrypted index is this text as an age file. Its objects are age files too, and the line of each is followed by
 *
 *     key START KEY                  where its first chunk begins, and its payload key
 *
 * SIZE is then of the encrypted object, OFFSET and LENGTH are of its plain bytes, and SHA256 is a keyed checksum of the block before
 * it was compressed (push/disk_file.h), which serves to find changes.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "age/age.h"
#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "chain/names.h"

/* 12 MiB in memory, and 25 MiB as text. */
#define DC_CHAIN_BLOCKS_MAX  ((size_t)256 * 1024)
#define DC_CHAIN_OBJECTS_MAX 128u
#define DC_CHAIN_LINE        (2 * DC_CHAIN_NAME + DC_CHAIN_VERSION + 64) /* bytes, at most */

struct dc_chain_object {
    char *reference; /* from malloc */
    char *version;   /* the same; NULL: not known */
    uint64_t size;
    struct dc_age_payload payload; /* start 0: it is not encrypted */
};

struct dc_chain_block {
    uint64_t off;
    uint32_t len, object;
    uint8_t sha256[DC_SHA256_BYTES];
};

/* A zeroed one is empty. */
struct dc_chain_index {
    struct dc_chain_object objects[DC_CHAIN_OBJECTS_MAX];
    unsigned n_objects;
    struct dc_chain_block *blocks;
    size_t n_blocks, room;
    unsigned version; /* of the text that it was read from */
};
void dc_chain_index_done(struct dc_chain_index *x);

/* reference is copied. DC_CORRUPT: there are too many. */
int dc_chain_add_object(struct dc_chain_index *x, const char *reference, uint64_t size,
                        struct dc_err *err);
/* Of object i; it is copied. "": not known. */
int dc_chain_set_version(struct dc_chain_index *x, unsigned i, const char *version,
                         struct dc_err *err);
/* In the place of block i, or as one more if i is n_blocks. DC_CORRUPT: there are too many. */
int dc_chain_set_block(struct dc_chain_index *x, size_t i, const struct dc_chain_block *block,
                       struct dc_err *err);

/* Without the objects that no block is in. *ret is the caller's to free, also after a failure. */
int dc_chain_index_write(const struct dc_chain_index *x, struct dc_buf *ret,
                         struct dc_err *err);

/* Reads the text as it comes. Zeroed, but for index and key. */
struct dc_chain_parser {
    struct dc_chain_index *index;
    const char *
        key; /* age/keys.h: the index has to be encrypted with it; NULL: it must not be encrypted */
    struct dc_age_reader *reader;
    size_t lines, len;
    bool ended;
    char seal[DC_SHA256_HEX]; /* of its last line */
    char line[DC_CHAIN_LINE];
};
/* DC_CORRUPT says which line is wrong; DC_UNSUPPORTED: it is no index, or of a later version; DC_DENIED: the key is wrong or missing. */
int dc_chain_parse(struct dc_chain_parser *p, const void *text, size_t len, struct dc_err *err);
/* Nothing more comes. DC_CORRUPT: lines are missing, doubled, moved or changed. */
int dc_chain_parse_end(struct dc_chain_parser *p, struct dc_err *err);
/* Needed with a key. */
void dc_chain_parser_done(struct dc_chain_parser *p);

/*
 * A block keeps its number from one index to the next, which shows lost lines in an index of version 1. earlier: the
 * index that was stored with this object of x; one that describes another object says nothing. DC_CORRUPT.
 */
int dc_chain_compare_earlier(const struct dc_chain_index *x, unsigned object,
                             const struct dc_chain_index *earlier, struct dc_err *err);
