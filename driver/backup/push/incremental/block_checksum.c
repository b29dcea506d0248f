// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/block_checksum.c - computes the checksums that a chain index records for a
 * block.
 */
#include "push/incremental/block_checksum.h"

#include <stdlib.h>
#include <string.h>

#include "age/primitives.h"
#include "base/crypto/gmac.h"
#include "decant/cleanup.h"

int dc_block_checksum_begin_chain(struct dc_chain_index *index, uint64_t block_pieces,
                                  bool is_encrypted, struct dc_err *err)
{
    index->block_bytes = block_pieces * DC_PACKING_PIECE;
    index->has_content_key = !is_encrypted;
    return is_encrypted ? 0 : dc_age_random(index->content_key, sizeof index->content_key, err);
}

int dc_block_checksum_method_init(struct dc_block_checksum_method *m,
                                  const struct dc_age_identity *id,
                                  const struct dc_chain_index *index, const char *format,
                                  struct dc_err *err)
{
    dc_autofree char *data = calloc(1, DC_PACKING_PIECE);
    struct dc_piece zeros = {.data = data, .len = DC_PACKING_PIECE};

    *m = (struct dc_block_checksum_method){.kind = id ? DC_BLOCKS_ENCRYPTED
                                                   : index->has_content_key
                                                       ? DC_BLOCKS_UNENCRYPTED
                                                       : DC_BLOCKS_UNENCRYPTED_V2,
                                           .format = format,
                                           .content_key = index->content_key};
    if (!data)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if ((id && dc_age_sum_key_make(id, &m->age_key, err) != 0) ||
        dc_piece_compute_checksum(m, &zeros, err) != 0)
        return -1;
    memcpy(m->of_zeros, zeros.checksum, sizeof m->of_zeros);
    return 0;
}

void dc_block_checksum_method_done(struct dc_block_checksum_method *m)
{
    explicit_bzero(m, sizeof *m);
}

int dc_piece_compute_checksum(const struct dc_block_checksum_method *m, struct dc_piece *p,
                              struct dc_err *err)
{
    if (m->kind == DC_BLOCKS_ENCRYPTED)
        return dc_age_keyed_checksum(&m->age_key, p->data, p->len, p->checksum, err);
    /* Unlike age's algorithms, GMAC is available in FIPS mode. */
    if (m->kind == DC_BLOCKS_UNENCRYPTED)
        return dc_gmac(m->content_key, p->data, p->len, p->checksum, err);
    return 0;
}

static int add_content(struct dc_block_checksum *c, const struct dc_piece *p, bool is_last,
                       struct dc_chain_block *ret, struct dc_err *err)
{
    const struct dc_block_checksum_method *m = c->method;
    const bool is_encrypted = m->kind == DC_BLOCKS_ENCRYPTED;
    uint8_t sha256[DC_SHA256_BYTES];

    if ((!c->content && dc_digest_new("sha256", &c->content, err) != 0) ||
        dc_digest_add(c->content, p->is_zero ? m->of_zeros : p->checksum,
                      is_encrypted ? DC_AGE_KEY : DC_GMAC_TAG, err) != 0 ||
        dc_digest_add(c->content, m->format, strlen(m->format), err) != 0)
        return -1;
    if (!is_last)
        return 0;
    if (dc_sha256_finish_and_reset(c->content, sha256, err) != 0)
        return -1;
    if (is_encrypted)
        memcpy(ret->sha256, sha256, sizeof ret->sha256);
    else
        memcpy(ret->content, sha256, sizeof ret->content);
    return 0;
}

static int add_compressed(struct dc_block_checksum *c, const struct dc_piece *p, bool is_last,
                          struct dc_chain_block *ret, struct dc_err *err)
{
    if (!c->compressed && dc_digest_new("sha256", &c->compressed, err) != 0)
        return -1;
    if (is_last && p->has_sha256 && dc_digest_bytes(c->compressed) == 0) {
        memcpy(ret->sha256, p->sha256, sizeof ret->sha256);
        return 0;
    }
    if (dc_digest_add(c->compressed, p->data, p->len, err) != 0)
        return -1;
    return is_last ? dc_sha256_finish_and_reset(c->compressed, ret->sha256, err) : 0;
}

int dc_block_checksum_add(struct dc_block_checksum *c, const struct dc_piece *p, bool is_stored,
                          bool is_last, struct dc_chain_block *ret, struct dc_err *err)
{
    const enum dc_block_checksum_kind kind = c->method->kind;

    if (kind == DC_BLOCKS_UNENCRYPTED_V2)
        return add_compressed(c, p, is_last, ret, err);
    if (add_content(c, p, is_last, ret, err) != 0)
        return -1;
    return kind == DC_BLOCKS_UNENCRYPTED && is_stored ? add_compressed(c, p, is_last, ret, err)
                                                      : 0;
}

void dc_block_checksum_done(struct dc_block_checksum *c)
{
    dc_digest_free(dc_steal(c->content));
    dc_digest_free(dc_steal(c->compressed));
}
