// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/member_checksum.c - verifies an archive member against the checksum stored in the
 * archive.
 */
#include "wrapper/disk_in_archive.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/decode.h"
#include "net/loop.h"

/* Yield to the event loop after reading PIECES_BEFORE_YIELD buffers. */
enum { PIECE_BYTES = 256 * 1024, PIECES_BEFORE_YIELD = 16 };

struct file_sum {
    struct dc_stage st;
    const struct dc_archive_member *disk;
    enum { SUM_IN_ORDER, SUM_IN_RANGE, SUM_COMPARED } state;
    uint64_t bytes;
    uint32_t crc;
    struct dc_digest *digest; /* NULL when verifying a zip's CRC-32. */
    char *piece;              /* Read buffer for dc_file_sum_read_all(). */
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_loop_timer yield_timer;
};

bool dc_file_sum_is_needed(const struct dc_archive_member *disk)
{
    return disk->digest[0] || (disk->zipped && !disk->deflated);
}

static int begin_sum(struct file_sum *s, struct dc_err *err)
{
    char algorithm[8] = "";

    s->state = SUM_IN_ORDER;
    s->bytes = s->crc = 0;
    dc_digest_free(s->digest);
    s->digest = NULL;
    memcpy(algorithm, s->disk->digest,
           DC_MIN(strcspn(s->disk->digest, ":"), sizeof algorithm - 1));
    return algorithm[0] ? dc_digest_new(algorithm, &s->digest, err) : 0;
}

static int add_span(struct file_sum *s, const struct dc_span *span, struct dc_err *err)
{
    static const char zeros[4096];

    for (uint64_t at = 0, n; at < span->len; at += n) {
        const void *data = span->kind == DC_SPAN_DATA ? span->buf : zeros;

        n = span->kind == DC_SPAN_DATA ? span->len : DC_MIN(span->len - at, sizeof zeros);
        if (!s->digest)
            s->crc = dc_crc32_add(s->crc, data, (size_t)n);
        else if (dc_digest_add(s->digest, data, (size_t)n, err) != 0)
            return -1;
    }
    s->bytes += span->len;
    return 0;
}

int dc_file_sum_compare(const struct dc_archive_member *disk, const char *digest,
                        struct dc_err *err)
{
    if (strcmp(digest, disk->digest) == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "%.100s does not match the checksum in the archive's manifest (.mf): "
                   "%.24s..., expected %.24s...; fetch it again. If the disk was changed on "
                   "purpose, unpack the archive and use the disk itself",
                   disk->name, digest, disk->digest);
}

static int compare_sum(struct file_sum *s, struct dc_err *err)
{
    const struct dc_archive_member *disk = s->disk;
    char digest[DC_DIGEST_TEXT];

    s->state = SUM_COMPARED;
    if (!s->digest && s->crc == disk->crc && (uint32_t)s->bytes == (uint32_t)disk->unpacked)
        return 0;
    if (!s->digest)
        return dc_fail(err, DC_CORRUPT, 0,
                       "%.200s in the zip is damaged: it has %" PRIu64
                       " bytes and the CRC %08" PRIx32 ", expected %" PRIu64 " and %08" PRIx32
                       "; fetch the zip again",
                       disk->name, s->bytes, s->crc, disk->unpacked, disk->crc);
    if (dc_digest_finish(s->digest, digest, err) != 0)
        return -1;
    return dc_file_sum_compare(disk, digest, err);
}

static enum dc_pull sum_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct file_sum *s = (struct file_sum *)st;
    const bool whole_holes = span->whole_holes;

    if (s->state != SUM_IN_ORDER)
        return dc_stage_pull(st->up, span, err);
    span->whole_holes = false; /* Hashing a long hole at once would block the event loop. */
    enum dc_pull got = dc_stage_pull(st->up, span, err);
    span->whole_holes = whole_holes;
    if ((got == DC_PULL_SPAN && add_span(s, span, err) != 0) ||
        (got == DC_PULL_END && compare_sum(s, err) != 0))
        return DC_PULL_FAIL;
    return got;
}

static int sum_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct file_sum *s = (struct file_sum *)st;

    if (dc_stage_seek(st->up, off, len, err) != 0)
        return -1;
    if (s->state == SUM_COMPARED)
        return 0;
    s->state = SUM_IN_RANGE;
    return off == 0 && len == UINT64_MAX ? begin_sum(s, err) : 0;
}

enum dc_pull dc_file_sum_read_all(struct dc_stage *st, struct dc_err *err)
{
    struct file_sum *s = (struct file_sum *)st;

    if (!s->piece)
        s->piece = malloc(PIECE_BYTES);
    if (!s->piece) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "checksum of a file in an archive");
        return DC_PULL_FAIL;
    }
    for (int i = 0; i < PIECES_BEFORE_YIELD && s->state != SUM_COMPARED; i++) {
        struct dc_span span = {.buf = s->piece, .cap = PIECE_BYTES};
        enum dc_pull got = dc_stage_pull(st, &span, err);

        if (got != DC_PULL_SPAN)
            return got;
    }
    if (s->state == SUM_COMPARED)
        return DC_PULL_END;
    dc_loop_timer_arm(s->loop, &s->yield_timer, 0);
    return DC_PULL_WAIT;
}

static void on_yield_timer(struct dc_loop_timer *t)
{
    struct file_sum *s = dc_container_of(t, struct file_sum, yield_timer);

    s->waker.wake(s->waker.arg);
}

static void sum_close(struct dc_stage *st)
{
    struct file_sum *s = (struct file_sum *)st;

    dc_loop_timer_disarm(s->loop, &s->yield_timer);
    dc_digest_free(s->digest);
    free(s->piece);
    free(s);
}

static const struct dc_stage_ops sum_ops = {
    .name = "archive checksum",
    .pull = sum_pull,
    .seek = sum_seek,
    .close = sum_close,
};

int dc_file_sum_open(struct dc_stage *up, const struct dc_archive_member *disk,
                     struct dc_loop *loop, struct dc_waker waker, struct dc_stage **ret,
                     struct dc_err *err)
{
    struct file_sum *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "checksum of a file in an archive");
    *s = (struct file_sum){.st = {.ops = &sum_ops, .up = up, .keeps = up->keeps},
                           .disk = disk,
                           .loop = loop,
                           .waker = waker,
                           .yield_timer.fire = on_yield_timer};
    if (begin_sum(s, err) != 0) {
        sum_close(&s->st);
        return -1;
    }
    *ret = &s->st;
    return 0;
}
