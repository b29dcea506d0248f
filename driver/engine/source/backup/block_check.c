// SPDX-License-Identifier: Apache-2.0
/* source/backup/block_check.c - verifies or decrypts the blocks of a backup chain. */
#include "source/backup/block_check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/codec.h"
#include "source/decrypt.h"

struct block_check {
    struct chain_cursor cursor;
    struct chain_run run; /* `run.plain` is the part that has not been delivered yet. */
    struct dc_age_reader *decryptor;    /* Decrypts the stored range of the current run. */
    uint64_t decrypted_end;             /* The offset of the decryptor's next byte. */
    uint8_t *chunks[CHAIN_KEPT_CHUNKS]; /* The plaintext of `cursor.kept`. */
    struct dc_digest *digest;
    size_t block;         /* The plain block that is being hashed. */
    uint64_t block_bytes; /* Its bytes so far. */
};

static int check_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    dc_autofree struct block_check *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "chain source");
    c->cursor = *(const struct chain_cursor *)room->argument;
    c->block = c->cursor.block;
    if (dc_digest_new("sha256", &c->digest, err) != 0)
        return -1;
    *ret = dc_steal(c);
    return 0;
}

static int verify_block(struct block_check *c, const struct dc_chain_block *b,
                        struct dc_err *err)
{
    uint8_t sha256[DC_SHA256_BYTES];

    c->block++;
    c->block_bytes = 0;
    if (dc_sha256_finish_and_reset(c->digest, sha256, err) != 0)
        return -1;
    if (memcmp(sha256, b->sha256, sizeof sha256) == 0)
        return 0;
    return dc_fail(
        err, DC_CORRUPT, 0,
        "the block at byte %" PRIu64
        " does not match its checksum in the index; the object was replaced, or is damaged",
        b->off);
}

static int copy_plain(struct block_check *c, struct dc_codec_io *io, struct dc_err *err)
{
    const struct dc_chain_block *b = &c->cursor.index->blocks[c->block];
    const size_t len =
        (size_t)DC_MIN(b->len - c->block_bytes, (uint64_t)DC_MIN(io->in_left, io->out_left));

    c->block_bytes += len;
    if (dc_digest_add(c->digest, io->in, len, err) != 0 ||
        (c->block_bytes == b->len && verify_block(c, b, err) != 0))
        return -1;
    memcpy(io->out, io->in, len);
    io->in += len;
    io->in_left -= len;
    io->out += len;
    io->out_left -= len;
    c->run.plain.at += len;
    return 0;
}

static void copy_from_chunk(struct block_check *c, const uint8_t *chunk, uint64_t end,
                            struct dc_codec_io *io)
{
    const size_t len = (size_t)DC_MIN(end - c->run.plain.at, (uint64_t)io->out_left);

    memcpy(io->out, chunk + c->run.plain.at % DC_AGE_CHUNK, len);
    io->out += len;
    io->out_left -= len;
    c->run.plain.at += len;
}

/* Decrypts up to `cap` bytes into `to`, and consumes the input of `io`. */
static int decrypt_into(struct block_check *c, uint8_t *to, size_t cap, struct dc_codec_io *io,
                        struct dc_err *err)
{
    struct dc_codec_io part = {.in = io->in, .in_left = io->in_left, .out_left = cap};

    part.out = to;
    const int rc = source_decrypt_step(c->decryptor, &part, err);
    io->in = part.in;
    io->in_left = part.in_left;
    c->decrypted_end += cap - part.out_left;
    return rc;
}

/* A run begins in the kept chunk, if that has its start. Its last chunk then replaces that. */
static int decrypt(struct block_check *c, struct dc_codec_io *io, struct dc_err *err)
{
    const unsigned slot = c->run.object % CHAIN_KEPT_CHUNKS;
    const struct dc_age_range last = c->cursor.kept[slot].plain;
    const uint64_t at = c->run.plain.at;

    if (at < c->run.kept_end) {
        copy_from_chunk(c, c->chunks[slot], c->run.kept_end, io);
        return 0;
    }
    if (at < last.at) {
        if (decrypt_into(c, io->out, (size_t)DC_MIN(last.at - at, (uint64_t)io->out_left), io,
                         err) != 0)
            return -1;
        io->out += c->decrypted_end - at;
        io->out_left -= (size_t)(c->decrypted_end - at);
        c->run.plain.at = c->decrypted_end;
        return 0;
    }
    if (c->decrypted_end < last.end &&
        decrypt_into(c, c->chunks[slot] + (c->decrypted_end - last.at),
                     (size_t)(last.end - c->decrypted_end), io, err) != 0)
        return -1;
    if (c->decrypted_end == last.end)
        copy_from_chunk(c, c->chunks[slot], c->run.plain.end, io);
    return 0;
}

static bool is_encrypted(const struct block_check *c)
{
    return c->cursor.index->objects[c->run.object].payload.start > 0;
}

static int begin_decrypting(struct block_check *c, struct dc_err *err)
{
    const struct dc_chain_object *o = &c->cursor.index->objects[c->run.object];
    const unsigned slot = c->run.object % CHAIN_KEPT_CHUNKS;
    const struct dc_age_range last = c->cursor.kept[slot].plain;

    if (!is_encrypted(c) || c->run.kept_end == c->run.plain.end)
        return 0;
    if (!c->chunks[slot])
        c->chunks[slot] = malloc(DC_AGE_CHUNK);
    if (!c->chunks[slot])
        return dc_fail(err, DC_NO_MEMORY, 0, "decryption");
    dc_age_reader_free(dc_steal(c->decryptor));
    c->decrypted_end = DC_MIN(c->run.kept_end, last.at);
    return dc_age_reader_new_range(&o->payload, o->size,
                                   (struct dc_age_range){c->decrypted_end, last.end},
                                   &c->decryptor, err);
}

static enum dc_codec_status check_step(void *codec, struct dc_codec_io *io, struct dc_err *err)
{
    struct block_check *c = codec;

    for (size_t before = SIZE_MAX; io->out_left > 0 && io->in_left + io->out_left < before;) {
        const bool has_ended = c->run.plain.at == c->run.plain.end;

        before = io->in_left + io->out_left;
        if (has_ended && !chain_take_run(&c->cursor, &c->run))
            return DC_CODEC_BETWEEN;
        if ((has_ended && begin_decrypting(c, err) != 0) ||
            (is_encrypted(c) ? decrypt : copy_plain)(c, io, err) != 0) {
            (void)chain_fail_object(c->cursor.index, c->run.object, err);
            return DC_CODEC_FAIL;
        }
    }
    return DC_CODEC_INSIDE;
}

static void check_close(void *codec)
{
    struct block_check *c = codec;

    if (!c)
        return;
    dc_age_reader_free(c->decryptor);
    for (size_t i = 0; i < DC_LEN(c->chunks); i++)
        free(c->chunks[i]);
    dc_digest_free(c->digest);
    free(c);
}

static const struct dc_codec block_check_codec = {
    .stage = {.name = "chain blocks", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = check_open,
    .step = check_step,
    .close = check_close,
    .locates_errors = true,
};

int chain_block_check_open(const struct chain_access *access, struct chain_cursor from,
                           struct dc_stage *reader, struct dc_stage **ret, struct dc_err *err)
{
    /* The stage allocates only its input buffers, which take a small share of this. */
    const struct dc_decode_options options = {.memory_bytes = 12 * access->options.buffer_bytes,
                                              .argument = &from,
                                              .loop = access->loop,
                                              .waker = access->waker};

    return dc_decode_open(reader, &block_check_codec, &options, ret, err);
}
