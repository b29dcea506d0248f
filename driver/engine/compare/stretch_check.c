// SPDX-License-Identifier: Apache-2.0
/* compare/stretch_check.c - decompresses a reduced archive, and compares its stretches. */
#include "compare/stretch_check.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/tar_entries.h"
#include "compare/archive_check.h"
#include "decant/cleanup.h"
#include "decode/codec.h"

#define TAR_RECORD 512u
#define ZEROS      (512 * DC_KIB)

/* --- Decompressing --- */

struct block_decoder {
    const struct dc_stretch_plan *plan;
    const struct dc_codec *codec;
    void *state;
    size_t block;
    uint64_t used, made; /* Its bytes so far, before and after decompression. */
};

static int open_decoder(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    dc_autofree struct block_decoder *d = malloc(sizeof *d);

    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "decoder");
    *d = *(const struct block_decoder *)room->argument;
    if (d->codec->open(room, &d->state, err) != 0)
        return -1;
    *ret = dc_steal(d);
    return 0;
}

/* No byte of a block is produced before the previous block has passed its checks. */
static enum dc_codec_status step_decoder(void *codec, struct dc_codec_io *io,
                                         struct dc_err *err)
{
    struct block_decoder *d = codec;

    while (d->block < d->plan->n_blocks && !d->plan->is_wanted[d->block])
        d->block++;
    if (d->block == d->plan->n_blocks || (d->used == 0 && io->in_left == 0))
        return DC_CODEC_BETWEEN;
    const uint64_t stored = d->plan->stored_lengths[d->block];
    const uint64_t length = d->plan->lengths[d->block];
    struct dc_codec_io part = {.in = io->in,
                               .in_left =
                                   (size_t)DC_MIN(stored - d->used, (uint64_t)io->in_left),
                               .out = io->out,
                               .out_left = io->out_left};
    const enum dc_codec_status status = d->codec->step(d->state, &part, err);
    const size_t used = (size_t)(part.in - io->in), made = (size_t)(part.out - io->out);

    if (status == DC_CODEC_FAIL)
        return status;
    d->used += used;
    d->made += made;
    const bool has_ended = d->used == stored && status == DC_CODEC_BETWEEN;
    if (status == DC_CODEC_TRAILING || d->made > length || (has_ended && d->made < length)) {
        (void)dc_stretch_plan_fail_offsets(err);
        return DC_CODEC_FAIL;
    }
    io->in += used;
    io->in_left -= used;
    io->out += made;
    io->out_left -= made;
    if (has_ended) {
        d->block++;
        d->used = d->made = 0;
    }
    return status;
}

static void close_decoder(void *codec)
{
    struct block_decoder *d = codec;

    if (d)
        d->codec->close(d->state);
    free(d);
}

int dc_stretch_decoder_open(struct dc_stage *up, const struct dc_stretch_plan *plan,
                            struct dc_decode_options options, struct dc_stage **ret,
                            struct dc_err *err)
{
    static const struct dc_codec codec = {
        .stage = {.name = "blocks", .pull = dc_decode_pull, .close = dc_decode_close},
        .open = open_decoder,
        .step = step_decoder,
        .close = close_decoder};
    const struct block_decoder decoder = {
        .plan = plan, .codec = plan->is_gzip ? &dc_codec_gzip : &dc_codec_zstd};

    options.argument = &decoder;
    options.threads = 1; /* More threads would take input beyond the end of a block. */
    return dc_decode_open(up, &codec, &options, ret, err);
}

/* --- The reduced archive --- */

struct reduced_archive {
    const struct dc_stretch_plan *plan;
    const struct unpack_input *input;
    const char *data; /* Input that has not been passed on yet. */
    size_t len;
    uint64_t at;
    size_t known; /* The known inner block at or after `at`. */
    char *zeros;
};

/* Zeros follow once later input has arrived, which shows that the earlier input is intact. */
static int read_reduced(void *arg, const char **ret, size_t *ret_len, struct dc_err *err)
{
    struct reduced_archive *r = arg;
    const struct dc_stretch_plan *p = r->plan;

    if (r->len == 0 && r->input->next(r->input->arg, &r->data, &r->len, err) != 0)
        return -1;
    while (r->known < p->n_inner &&
           (p->inner[r->known].state != DC_INNER_KNOWN || p->inner[r->known].end <= r->at))
        r->known++;
    const uint64_t zeros_at = r->known < p->n_inner ? p->inner[r->known].at : UINT64_MAX;
    if (r->at >= zeros_at) {
        *ret = r->zeros;
        *ret_len = (size_t)DC_MIN(p->inner[r->known].end - r->at, ZEROS);
    } else {
        *ret = r->data;
        *ret_len = (size_t)DC_MIN(zeros_at - r->at, (uint64_t)r->len);
        r->data += *ret_len;
        r->len -= *ret_len;
    }
    r->at += *ret_len;
    return 0;
}

/* --- The contents of a file --- */

struct stretch_check {
    struct dc_stretch_plan *plan;
    struct dc_archive_check archive;
    struct dc_tar_entries *entries;
    struct dc_tar_entry entry; /* The header that was read last. */
    size_t next_inner;         /* The first inner block that has not begun. */
    /* The inner block that the data is in, or NULL. */
    struct dc_inner_block *inner;
    uint64_t sum_before; /* The checksum of the contents before it. */
    uint64_t layout;     /* See struct dc_verified_value. */
    uint64_t next_off;   /* Where its data continues in the file, unless a hole follows. */
};

static void stretch_check_done(struct stretch_check *c)
{
    dc_tar_entries_close(&c->entries);
    dc_archive_check_close(&c->archive);
}

/* Passes over the inner blocks that begin before `at`. A known one would be left out. */
static int pass_inner_blocks(struct stretch_check *c, uint64_t at, struct dc_err *err)
{
    const struct dc_stretch_plan *p = c->plan;

    for (; c->next_inner < p->n_inner && p->inner[c->next_inner].at < at; c->next_inner++)
        if (p->inner[c->next_inner].state == DC_INNER_KNOWN)
            return dc_stretch_plan_fail_offsets(err);
    return 0;
}

/* A block has a share of its own only if both of its ends lie between the checksum's blocks. */
static int end_inner_block(struct stretch_check *c, bool is_aligned, struct dc_err *err)
{
    struct dc_inner_block *b = dc_steal(c->inner);
    struct dc_record_checksum *content = &c->archive.content;

    if (b->state == DC_INNER_KNOWN) {
        if (!is_aligned || b->value.layout != c->layout)
            return dc_stretch_plan_fail_offsets(err);
        content->sum = b->value.sum;
    } else if (is_aligned) {
        b->value = (struct dc_verified_value){dc_record_checksum_finish(content), c->layout};
        b->state = DC_INNER_MEASURED;
        content->sum = b->value.sum;
    }
    content->sum += c->sum_before;
    return 0;
}

/* Ends and begins inner blocks at offset `at` of the archive, which is `off` in the file. */
static int cross_boundary(struct stretch_check *c, uint64_t at, uint64_t off,
                          struct dc_err *err)
{
    const struct dc_stretch_plan *p = c->plan;
    const bool is_aligned = off % DC_RECORD_BLOCK == 0;

    if ((c->inner && c->inner->end == at && end_inner_block(c, is_aligned, err) != 0) ||
        pass_inner_blocks(c, is_aligned ? at : at + 1, err) != 0)
        return -1;
    if (c->next_inner < p->n_inner && p->inner[c->next_inner].at == at) {
        c->inner = &p->inner[c->next_inner++];
        c->sum_before = dc_record_checksum_finish(&c->archive.content);
        c->layout = c->next_off = 0;
    }
    return 0;
}

static int add_data(struct stretch_check *c, const char *data, size_t len, uint64_t at,
                    uint64_t off, struct dc_err *err)
{
    const struct dc_stretch_plan *p = c->plan;

    for (size_t n; len > 0; data += n, len -= n, at += n, off += n) {
        if (cross_boundary(c, at, off, err) != 0)
            return -1;
        const uint64_t boundary = c->inner                     ? c->inner->end
                                  : c->next_inner < p->n_inner ? p->inner[c->next_inner].at
                                                               : UINT64_MAX;
        n = (size_t)DC_MIN(boundary - at, (uint64_t)len);
        if (c->inner && off != c->next_off) {
            const uint64_t extent[] = {at - c->inner->at, off};

            c->layout = XXH3_64bits_withSeed(extent, sizeof extent, c->layout);
        }
        c->next_off = off + n;
        if (!c->inner || c->inner->state != DC_INNER_KNOWN)
            dc_archive_check_add_data(&c->archive, data, n, off);
    }
    return 0;
}

/* Returns the offset in the archive at which the data ends. */
static int read_contents(struct stretch_check *c, uint64_t *ret_end, struct dc_err *err)
{
    uint64_t at = c->entry.data_at, off;
    const void *data;

    for (size_t len = 1; len > 0; at += len)
        if (dc_tar_entries_read(c->entries, &data, &len, &off, err) != 0 ||
            add_data(c, data, len, at, off, err) != 0)
            return -1;
    if (c->inner && end_inner_block(c, false, err) != 0)
        return -1;
    dc_archive_check_end_data(&c->archive);
    *ret_end = at;
    return 0;
}

/* --- Entries and stretches --- */

/* Compares the current entry, and reads the next header. */
static int compare_entry(struct stretch_check *c, struct dc_err *err)
{
    const size_t first_inner = c->next_inner;
    uint64_t data_end = 0;

    if (!c->entry.path)
        return dc_stretch_plan_fail_offsets(err);
    if (dc_archive_check_add_entry(&c->archive, c->entry.header, err) != 0 ||
        (c->archive.expects_contents && read_contents(c, &data_end, err) != 0) ||
        dc_archive_check_judge(&c->archive, err) != 0 ||
        dc_tar_entries_next(c->entries, &c->entry, err) != 0 ||
        pass_inner_blocks(c, c->entry.header_at, err) != 0)
        return -1;
    /* The inner blocks were located on the assumption that the data has no gaps. */
    if (c->next_inner > first_inner && dc_align_up(data_end, TAR_RECORD) != c->entry.header_at)
        return dc_stretch_plan_fail_offsets(err);
    for (size_t i = first_inner; i < c->next_inner; i++) {
        const struct dc_inner_block *b = &c->plan->inner[i];

        if (b->state == DC_INNER_MEASURED)
            dc_verified_cache_add(c->plan->cache, b->key, b->value);
    }
    return 0;
}

static int compare_stretch(struct stretch_check *c, const struct dc_stretch *s, bool is_last,
                           struct dc_err *err)
{
    if (dc_archive_check_skip_entries(&c->archive, s->skipped_entries, err) != 0)
        return -1;
    for (uint64_t i = 0; i < s->entries; i++)
        if (compare_entry(c, err) != 0)
            return -1;
    if (is_last ? c->entry.path || c->next_inner < c->plan->n_inner
                : c->entry.header_at != s->end)
        return dc_stretch_plan_fail_offsets(err);
    if (!is_last)
        dc_verified_cache_add(c->plan->cache, s->key, (struct dc_verified_value){0});
    return 0;
}

int dc_stretch_check_run(struct dc_stretch_plan *plan, const struct dc_table_copy *table,
                         const struct unpack_input *input, struct dc_err *err)
{
    dc_autofree char *zeros = calloc(1, ZEROS);
    struct reduced_archive reduced = {.plan = plan, .input = input, .zeros = zeros};
    const struct unpack_input reduced_input = {.next = read_reduced, .arg = &reduced};
    DC_AUTO(stretch_check_done) struct stretch_check c = {.plan = plan};

    if (!zeros)
        return dc_fail(err, DC_NO_MEMORY, 0, "reader of a tar");
    if (dc_archive_check_open(&c.archive, table, false, err) != 0 ||
        dc_tar_entries_open(&reduced_input, &c.entries, err) != 0 ||
        dc_tar_entries_next(c.entries, &c.entry, err) != 0)
        return -1;
    for (size_t i = 0; i < plan->n_stretches; i++)
        if (compare_stretch(&c, &plan->stretches[i], i + 1 == plan->n_stretches, err) != 0)
            return -1;
    return dc_archive_check_end(&c.archive, err) == 0 ? dc_archive_check_judge(&c.archive, err)
                                                      : -1;
}
