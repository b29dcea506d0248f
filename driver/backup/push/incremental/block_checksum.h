// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/block_checksum.h - computes the checksums that a chain index records for a
 * block.
 *
 * The content checksum identifies a block before it is compressed. It is the SHA-256 of a keyed
 * checksum of each piece, each followed by the format's name. A secret key is what keeps a
 * guest from constructing collisions for such fast checksums.
 *
 *                            `sha256` of the block    `content`
 *   encrypted                content checksum         -
 *   unencrypted              of the compressed data   content checksum, truncated
 *   unencrypted, version 2   of the compressed data   -
 */
#pragma once
#include "age/keys.h"
#include "chain/index.h"
#include "push/piece_queue.h"

/* How the checksums of one chain are computed. Read-only once it is initialised. */
struct dc_block_checksum_method {
    enum dc_block_checksum_kind {
        DC_BLOCKS_ENCRYPTED,
        DC_BLOCKS_UNENCRYPTED,
        DC_BLOCKS_UNENCRYPTED_V2,
    } kind;
    const char *format;
    struct dc_age_sum_key age_key;
    const uint8_t *content_key;
    uint8_t of_zeros[DC_SHA256_BYTES];
};

/* Gives a new chain its block size and, unless it is encrypted, a random content key. */
int dc_block_checksum_begin_chain(struct dc_chain_index *index, uint64_t block_pieces,
                                  bool is_encrypted, struct dc_err *err);

/* `id` is NULL without encryption. The index is borrowed. */
int dc_block_checksum_method_init(struct dc_block_checksum_method *m,
                                  const struct dc_age_identity *id,
                                  const struct dc_chain_index *index, const char *format,
                                  struct dc_err *err);
void dc_block_checksum_method_done(struct dc_block_checksum_method *m); /* Wipes the key. */
/* Sets p->checksum of an uncompressed piece. */
int dc_piece_compute_checksum(const struct dc_block_checksum_method *m, struct dc_piece *p,
                              struct dc_err *err);

/* The checksums of one block at a time. Set `method`, and zero the rest. */
struct dc_block_checksum {
    const struct dc_block_checksum_method *method;
    struct dc_digest *content, *compressed;
};

/*
 * Adds a piece whose checksum is set. After the block's last piece, sets the checksums in *ret.
 * The checksum of the compressed data is only valid if `is_stored`, or in version 2.
 */
int dc_block_checksum_add(struct dc_block_checksum *c, const struct dc_piece *p, bool is_stored,
                          bool is_last, struct dc_chain_block *ret, struct dc_err *err);
void dc_block_checksum_done(struct dc_block_checksum *c);
