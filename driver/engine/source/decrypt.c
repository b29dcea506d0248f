// SPDX-License-Identifier: Apache-2.0
/* source/decrypt.c - decrypts the data read by another source. */
#include "source/decrypt.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/cleanup.h"

/* --- Checksum of the encrypted data --- */

int stored_checksum_init(struct stored_checksum *c, const char *checksum, struct dc_err *err)
{
    char algorithm[DC_DIGEST_TEXT];

    if (!checksum)
        return 0;
    if (dc_checksum_parse_or_algorithm(checksum, c->wanted, err) != 0)
        return -1;
    (void)snprintf(algorithm, sizeof algorithm, "%.*s", (int)strcspn(c->wanted, ":"),
                   c->wanted);
    return dc_digest_new(algorithm, &c->digest, err);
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
    if (!strchr(c->wanted, ':') || strcmp(src->digest, c->wanted) == 0)
        return 0;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the checksum of the source is %s, expected %s; check that this is the right "
                  "backup, and that the checksum is that of the encrypted file or index",
                  src->digest, c->wanted);
    return dc_err_set_checksum_differs(err);
}

void stored_checksum_done(struct stored_checksum *c)
{
    dc_digest_free(dc_steal(c->digest));
}

/* --- The stage --- */

struct source_decrypt {
    struct dc_source src;
    struct dc_source *stored;
    struct dc_age_reader *reader;
    struct stored_checksum checksum;
    uint64_t head_bytes; /* Limit on the encrypted bytes to read, or 0 for all. */
    bool has_ended;      /* The encrypted input has ended. */
};

static void copy_input_status(struct source_decrypt *s)
{
    const struct dc_source *stored = s->stored;
    const uint32_t start = dc_age_reader_header_size(s->reader);

    memcpy(s->src.wait_reason, stored->wait_reason, sizeof s->src.wait_reason);
    s->src.retries = stored->retries;
    s->src.has_mirror_etag = stored->has_mirror_etag;
    if (s->src.has_info || start == 0)
        return;
    dc_source_copy_version(&s->src, stored);
    s->src.info.served_bytes = dc_age_plain_size(start, stored->info.served_bytes);
    s->src.has_info = true;
}

static int finish_input(struct source_decrypt *s, struct dc_err *err)
{
    s->has_ended = true;
    if (s->head_bytes > 0 && s->stored->pulled >= s->head_bytes && s->src.has_info)
        return 0;
    if (dc_age_reader_end(s->reader, err) != 0)
        return -1;
    return stored_checksum_end(&s->checksum, &s->src, err);
}

/*
 * Feeds input to the decryptor. Returns DC_PULL_SPAN on any progress, including reaching the
 * end of the input.
 */
static enum dc_pull pull_encrypted(struct source_decrypt *s, struct dc_err *err)
{
    struct dc_span part = {0};

    part.cap = dc_age_reader_get_buffer(s->reader, &part.buf);
    const enum dc_pull got = dc_stage_pull(&s->stored->st, &part, err);
    if (got == DC_PULL_SPAN && part.kind == DC_SPAN_ZERO)
        memset(part.buf, 0, (size_t)part.len);
    if (got == DC_PULL_SPAN &&
        stored_checksum_add(&s->checksum, part.buf, (size_t)part.len, err) == 0)
        (void)dc_age_reader_add(s->reader, (size_t)part.len, err);
    if (got == DC_PULL_END)
        (void)finish_input(s, err);
    copy_input_status(s);
    if (err->kind != DC_OK)
        return DC_PULL_FAIL;
    return got == DC_PULL_WAIT ? got : DC_PULL_SPAN;
}

static enum dc_pull decrypt_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_decrypt *s = (struct source_decrypt *)st;
    enum dc_pull got = DC_PULL_SPAN;
    size_t len = 0;

    while (len < span->cap && got == DC_PULL_SPAN) {
        const void *plain;
        const size_t n = dc_age_reader_take(s->reader, span->cap - len, &plain);

        memcpy((char *)span->buf + len, plain, n);
        len += n;
        if (n == 0)
            got = s->has_ended ? DC_PULL_END : pull_encrypted(s, err);
    }
    if (len == 0 || got == DC_PULL_FAIL)
        return got;
    span->kind = DC_SPAN_DATA;
    span->off = s->src.pulled;
    span->len = len;
    s->src.pulled += len;
    return DC_PULL_SPAN;
}

static void decrypt_close(struct dc_stage *st)
{
    struct source_decrypt *s = (struct source_decrypt *)st;

    if (s->stored)
        dc_stage_close(&s->stored->st);
    dc_age_reader_free(s->reader);
    stored_checksum_done(&s->checksum);
    free(s);
}

static const struct dc_stage_ops decrypt_ops = {
    .name = "decrypt",
    .pull = decrypt_pull,
    .close = decrypt_close,
};

static void decrypt_close_at(struct source_decrypt **s)
{
    if (*s)
        decrypt_close(&(*s)->src.st);
}

int source_decrypt_whole(const char *key, const struct dc_source_options *options,
                         struct dc_source **source, struct dc_err *err)
{
    DC_AUTO(decrypt_close_at) struct source_decrypt *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "decryption");
    s->head_bytes = options->head_bytes;
    if (dc_age_reader_new(key, DC_AGE_VOLUME, &s->reader, err) != 0 ||
        stored_checksum_init(&s->checksum, options->checksum, err) != 0)
        return -1;
    s->src.st.ops = &decrypt_ops;
    s->stored = *source;
    *source = &dc_steal(s)->src;
    return 0;
}
