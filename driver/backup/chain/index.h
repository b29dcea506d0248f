// SPDX-License-Identifier: Apache-2.0
/*
 * chain/index.h - the index of a backup chain, which maps each block of a compressed disk to
 * the object that stores it.
 *
 * Concatenating the blocks gives a zstd or gzip file. An index lists every object that it
 * needs, so earlier indexes are not required. The format is text, with decimal numbers:
 *
 *   decant-chain 3
 *   block-size BYTES [KEY]         the uncompressed size of a disk's blocks, and CONTENT's key
 *   object SIZE REFERENCE [ID]     one per object (see names.h); ID is its version ID
 *   OBJECT OFFSET LENGTH SHA256 [CONTENT]    one per block; objects are numbered from 0
 *   end SHA256                     checksum of all preceding lines
 *
 * CONTENT is a checksum of the uncompressed block (see push/incremental/block_checksum.h), used
 * to detect changes. Version 2 has neither CONTENT nor a block size. Version 1 has no checksum
 * after "end" either. It is accepted if its lines are consistent with the order in which blocks
 * are written.
 *
 * An encrypted index is this text in an age file. Its objects are age files too, and each
 * object line is followed by:
 *
 *   key START KEY                  offset of the first chunk, and the payload key
 *
 * SIZE is then the encrypted size, while OFFSET and LENGTH refer to the plaintext. SHA256 is a
 * keyed checksum of the uncompressed block, so CONTENT and its key are omitted.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "age/age.h"
#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "chain/names.h"

/* An index with this many blocks takes 16 MiB in memory and up to 32 MiB as text. */
#define DC_CHAIN_BLOCKS_MAX    ((size_t)256 * 1024)
#define DC_CHAIN_OBJECTS_MAX   128u
#define DC_CHAIN_CONTENT_BYTES 16
/* Maximum line length. */
#define DC_CHAIN_LINE (2 * DC_CHAIN_NAME + DC_CHAIN_VERSION + 64)

struct dc_chain_object {
    char *reference; /* Owned. */
    char *version;   /* The owned version ID, or NULL if unknown. */
    uint64_t size;
    struct dc_age_payload payload; /* payload.start is 0 if the object is not encrypted. */
};

struct dc_chain_block {
    uint64_t off;
    uint32_t len, object;
    uint8_t sha256[DC_SHA256_BYTES];
    uint8_t content[DC_CHAIN_CONTENT_BYTES]; /* Only set if the index has a content key. */
};

/* A zeroed index is empty. */
struct dc_chain_index {
    struct dc_chain_object objects[DC_CHAIN_OBJECTS_MAX];
    unsigned n_objects;
    struct dc_chain_block *blocks;
    size_t n_blocks, capacity;
    unsigned version; /* Format version of the parsed text. */
    /* Non-zero in version 3. An index without a block size is written as version 2. */
    uint64_t block_bytes;
    bool has_content_key;
    uint8_t content_key[DC_AGE_KEY];
};
void dc_chain_index_done(struct dc_chain_index *x);

/* Appends an object, copying reference. Fails with DC_CORRUPT if there are too many. */
int dc_chain_add_object(struct dc_chain_index *x, const char *reference, uint64_t size,
                        struct dc_err *err);
/* Sets the version ID of object i to a copy of version. "" means unknown. */
int dc_chain_set_version(struct dc_chain_index *x, unsigned i, const char *version,
                         struct dc_err *err);
/*
 * Replaces block i, or appends it if i is n_blocks. Fails with DC_CORRUPT if there are too
 * many.
 */
int dc_chain_set_block(struct dc_chain_index *x, size_t i, const struct dc_chain_block *block,
                       struct dc_err *err);

/*
 * Serialises the index, omitting unused objects. The caller frees *ret, even after a failure.
 */
int dc_chain_index_write(const struct dc_chain_index *x, struct dc_buf *ret,
                         struct dc_err *err);

/* A streaming index parser. Set `index` and `key`, and zero the rest. */
struct dc_chain_parser {
    struct dc_chain_index *index;
    /*
     * The age identities that the index must be encrypted with. If NULL, it must be
     * unencrypted.
     */
    const char *key;
    struct dc_age_reader *reader;
    size_t lines, len;
    bool ended;
    char checksum[DC_SHA256_HEX]; /* The checksum from the "end" line. */
    char line[DC_CHAIN_LINE];
};
/*
 * Parses the next len bytes. Fails with DC_CORRUPT for a bad line, DC_UNSUPPORTED for an
 * unknown format, or DC_DENIED for a wrong or missing key.
 */
int dc_chain_parse(struct dc_chain_parser *p, const void *text, size_t len, struct dc_err *err);
/*
 * Finishes parsing. Fails with DC_CORRUPT if lines are missing, duplicated, reordered or
 * changed.
 */
int dc_chain_parse_end(struct dc_chain_parser *p, struct dc_err *err);
/* Frees the decryption state. Only required if `key` is set. */
void dc_chain_parser_done(struct dc_chain_parser *p);

/*
 * Detects lost lines in a version 1 index, using the fact that a block keeps its number from
 * one index to the next. `earlier` is the index stored with the given object of x, and is
 * ignored if it describes another object. Fails with DC_CORRUPT.
 */
int dc_chain_compare_earlier(const struct dc_chain_index *x, unsigned object,
                             const struct dc_chain_index *earlier, struct dc_err *err);
