// SPDX-License-Identifier: Apache-2.0
/* source/decrypt.c - decrypts the data read by another source. */
#include "source/decrypt.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/codec.h"
#include "filter/filter.h"

/* --- Checksum of the encrypted data --- */

/* Stores the normalized checksum in `wanted`, and the name of its algorithm in `algorithm`. */
static int parse_checksum(const char *checksum, char wanted[DC_DIGEST_TEXT],
                          char algorithm[DC_DIGEST_TEXT], struct dc_err *err)
{
    if (dc_checksum_parse_or_algorithm(checksum, wanted, err) != 0)
        return -1;
    (void)snprintf(algorithm, DC_DIGEST_TEXT, "%.*s", (int)strcspn(wanted, ":"), wanted);
    return 0;
}

static int compare_checksum(const struct dc_source *src, const char *wanted, struct dc_err *err)
{
    if (!strchr(wanted, ':') || strcmp(src->digest, wanted) == 0)
        return 0;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the checksum of the source is %s, expected %s; check that this is the right "
                  "backup, and that the checksum is that of the encrypted file or index",
                  src->digest, wanted);
    return dc_err_set_checksum_differs(err);
}

int stored_checksum_init(struct stored_checksum *c, const char *checksum, struct dc_err *err)
{
    char algorithm[DC_DIGEST_TEXT];

    if (!checksum)
        return 0;
    return parse_checksum(checksum, c->wanted, algorithm, err) == 0
               ? dc_digest_new(algorithm, &c->digest, err)
               : -1;
}

int stored_checksum_add(struct stored_checksum *c, const void *data, size_t len,
                        struct dc_err *err)
{
    return c->digest ? dc_digest_add(c->digest, data, len, err) : 0;
}

int stored_checksum_end(struct stored_checksum *c, struct dc_source *src, struct dc_err *err)
{
    if (!c->digest)
        return 0;
    if (dc_digest_finish(c->digest, src->digest, err) != 0)
        return -1;
    return compare_checksum(src, c->wanted, err);
}

void stored_checksum_done(struct stored_checksum *c)
{
    dc_digest_free(dc_steal(c->digest));
}

/* --- Decryption, which runs in a decoder's thread --- */

struct decryption {
    struct dc_age_reader *reader;
    uint64_t head_bytes; /* Limit on the encrypted bytes to read, or 0 for all. */
    uint64_t read_bytes;
    bool has_ended;                /* The encrypted input has ended. */
    _Atomic uint32_t header_bytes; /* 0 until the header has been read. */
};

/* Returns true if a probe has stopped reading, possibly before the end of the file. */
static bool is_cut_off(const struct decryption *d)
{
    return d->head_bytes > 0 && d->read_bytes >= d->head_bytes && d->header_bytes > 0;
}

static int open_decryption(const struct dc_codec_limits *limits, void **ret, struct dc_err *err)
{
    (void)err;
    *ret = *(struct decryption *const *)limits->argument;
    return 0;
}

static void close_decryption(void *codec)
{
    (void)codec; /* The source owns it. */
}

int source_decrypt_step(struct dc_age_reader *reader, struct dc_codec_io *io,
                        struct dc_err *err)
{
    const void *plain;
    void *buffer;
    size_t len = dc_age_reader_take(reader, io->out_left, &plain);

    memcpy(io->out, plain, len);
    io->out += len;
    io->out_left -= len;
    if (len > 0 || io->in_left == 0)
        return 0;
    len = dc_age_reader_get_buffer(reader, &buffer);
    len = DC_MIN(len, io->in_left);
    memcpy(buffer, io->in, len);
    io->in += len;
    io->in_left -= len;
    return dc_age_reader_add(reader, len, err);
}

static enum dc_codec_status decrypt_input(void *codec, struct dc_codec_io *io,
                                          struct dc_err *err)
{
    struct decryption *d = codec;

    while (io->out_left > 0) {
        const size_t in_before = io->in_left, out_before = io->out_left;

        if (source_decrypt_step(d->reader, io, err) != 0)
            return DC_CODEC_FAIL;
        d->header_bytes = dc_age_reader_header_size(d->reader);
        d->read_bytes += in_before - io->in_left;
        if (io->in_left < in_before || io->out_left < out_before)
            continue;
        if (d->has_ended || !io->last)
            return d->has_ended ? DC_CODEC_BETWEEN : DC_CODEC_INSIDE;
        d->has_ended = true;
        if (!is_cut_off(d) && dc_age_reader_end(d->reader, err) != 0)
            return DC_CODEC_FAIL;
    }
    return DC_CODEC_INSIDE;
}

static const struct dc_codec decryption_codec = {
    .stage = {.name = "age", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = open_decryption,
    .step = decrypt_input,
    .close = close_decryption,
    .locates_errors = true,
};

/* --- The source: stored bytes -> [digest] -> decryption --- */

struct source_decrypt {
    struct dc_source src;
    struct dc_source *stored;
    struct dc_stage *digest; /* NULL if no checksum was requested. */
    struct dc_stage *top;    /* Owns the other stages. */
    struct decryption decryption;
    char wanted[DC_DIGEST_TEXT];
};

static void copy_input_status(struct source_decrypt *s)
{
    const struct dc_source *stored = s->stored;
    const uint32_t start = s->decryption.header_bytes;

    memcpy(s->src.wait_reason, stored->wait_reason, sizeof s->src.wait_reason);
    s->src.retries = stored->retries;
    s->src.has_mirror_etag = stored->has_mirror_etag;
    if (s->src.has_info || start == 0)
        return;
    dc_source_copy_version(&s->src, stored);
    s->src.info.served_bytes = dc_age_plain_size(start, stored->info.served_bytes);
    s->src.has_info = true;
}

static int verify_checksum(struct source_decrypt *s, struct dc_err *err)
{
    if (!s->digest || is_cut_off(&s->decryption))
        return 0;
    return dc_filter_digest_text(s->digest, 0, s->src.digest, err) == 0
               ? compare_checksum(&s->src, s->wanted, err)
               : -1;
}

static enum dc_pull decrypt_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_decrypt *s = (struct source_decrypt *)st;
    const enum dc_pull got = dc_stage_pull(s->top, span, err);

    copy_input_status(s);
    if (got == DC_PULL_SPAN)
        s->src.pulled += span->len;
    return got == DC_PULL_END && verify_checksum(s, err) != 0 ? DC_PULL_FAIL : got;
}

static void decrypt_close(struct dc_stage *st)
{
    struct source_decrypt *s = (struct source_decrypt *)st;

    dc_stage_close(s->top);
    dc_age_reader_free(s->decryption.reader);
    free(s);
}

static const struct dc_stage_ops decrypt_ops = {
    .name = "decrypt",
    .pull = decrypt_pull,
    .close = decrypt_close,
};

static int open_stages(struct source_decrypt *s, struct dc_loop *loop,
                       const struct dc_source_options *options, struct dc_waker waker,
                       struct dc_err *err)
{
    struct decryption *decryption = &s->decryption;
    /* The decoder allocates only its input buffers, which take a small share of this. */
    const struct dc_decode_options decoding = {.memory_bytes = 32 * options->buffer_bytes,
                                               .argument = &decryption,
                                               .loop = loop,
                                               .waker = waker};
    char algorithm[DC_DIGEST_TEXT];

    if (options->checksum) {
        if (parse_checksum(options->checksum, s->wanted, algorithm, err) != 0 ||
            dc_filter_digest_open(s->top, algorithm, loop, waker, &s->digest, err) != 0)
            return -1;
        s->top = s->digest;
    }
    return dc_decode_open(s->top, &decryption_codec, &decoding, &s->top, err);
}

int source_decrypt_whole(struct dc_loop *loop, struct dc_source *stored, const char *key,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err)
{
    struct source_decrypt *s = calloc(1, sizeof *s);

    if (!s) {
        dc_stage_close(&stored->st);
        return dc_fail(err, DC_NO_MEMORY, 0, "decryption");
    }
    s->src.st = (struct dc_stage){.ops = &decrypt_ops, .keeps = DC_DECODE_KEEPS};
    s->stored = stored;
    s->top = &stored->st;
    s->decryption.head_bytes = options->head_bytes;
    if (dc_age_reader_new(key, DC_AGE_VOLUME, &s->decryption.reader, err) != 0 ||
        open_stages(s, loop, options, waker, err) != 0) {
        decrypt_close(&s->src.st);
        return -1;
    }
    *ret = &s->src;
    return 0;
}
