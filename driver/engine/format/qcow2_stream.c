// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_stream.c - see qcow2_stream.h.
 *
 *     PASS   the file goes by: clusters that are expected go to the sink, all else to the spill;
 *            compressed ones are unpacked on the way
 *     LOAD   the map, or a window of it, from the spill, without what has passed
 *     READ   the rest of it from the spill, as from any file that seeks
 *
 * Nothing is believed of what PASS has learnt: LOAD reads and checks all tables again. What it
 * could not see any more (a table, or a second use of a cluster, in bytes that went to the sink)
 * is refused.
 */
#include "format/qcow2_stream.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "format/image_load.h"
#include "format/qcow2_expected_clusters.h"
#include "format/qcow2_packed_piece.h"
#include "format/qcow2_spill.h"
#include "format/qcow2_table_entry.h"
#include "format/qcow2_written_ranges.h"

enum { SECTOR = 512 }; /* in which a compressed cluster ends, and another one may begin */

struct qcow2_stream {
    struct dc_stage st;
    struct dc_image_head head;
    struct dc_qcow2_header h; /* in it */
    struct dc_image_stream_ways ways;
    char *dir, *advice;
    struct dc_loop *loop;
    struct dc_waker waker;
    enum { STREAM_PASS, STREAM_LOAD, STREAM_READ } phase;
    uint64_t pos; /* bytes of the file that have come */
    struct qcow2_spill *spill;
    struct qcow2_passed passed;

    struct qcow2_expect *expect;
    struct qcow2_expected piece; /* what stands at pos; len 0: nothing that is known */
    uint64_t taken;              /* bytes of it                                      */
    uint8_t *table;              /* a piece of a table: taken bytes                  */
    uint8_t *carry;              /* a begun block: the puller's buffer was only lent */
    size_t carried;
    struct qcow2_packed packed; /* with bytes from pos on that have come already */

    struct dc_image_load *load;
    struct dc_image_map *map;
    struct dc_stage *reader;
};

/* --- PASS --- */

static int spill_add(struct qcow2_stream *s, uint64_t off, const void *data, size_t len,
                     struct dc_err *err)
{
    if (!s->spill &&
        qcow2_spill_new(s->dir, s->ways.spill_bytes, s->advice, &s->spill, err) != 0)
        return -1;
    return qcow2_spill_add(s->spill, off, data, len, err);
}

/* The next bytes of the file, as DATA. */
static enum dc_pull pull_bytes(struct qcow2_stream *s, void *buf, uint64_t max, size_t *ret_len,
                               struct dc_err *err)
{
    struct dc_span span = {.buf = buf, .cap = (size_t)max};

    if (s->packed.have > 0) {
        *ret_len = (size_t)DC_MIN(max, (uint64_t)s->packed.have);
        memcpy(buf, s->packed.in, *ret_len);
        qcow2_packed_drop(&s->packed, *ret_len);
        s->pos += *ret_len;
        return DC_PULL_SPAN;
    }
    enum dc_pull got = dc_stage_pull(s->st.up, &span, err);
    if (got != DC_PULL_SPAN)
        return got;
    assert(span.len <= span.cap); /* sources tell of holes in pieces of the buffer */
    if (span.kind == DC_SPAN_ZERO)
        memset(span.buf, 0, (size_t)span.len);
    *ret_len = (size_t)span.len;
    s->pos += span.len;
    return DC_PULL_SPAN;
}

/* What nobody has named yet, by way of the puller's buffer. */
static enum dc_pull pass_unknown(struct qcow2_stream *s, struct dc_span *span, uint64_t len,
                                 struct dc_err *err)
{
    uint64_t at = s->pos;
    size_t n = 0;
    enum dc_pull got = pull_bytes(s, span->buf, DC_MIN(len, (uint64_t)span->cap), &n, err);

    if (got == DC_PULL_SPAN && spill_add(s, at, span->buf, n, err) != 0)
        return DC_PULL_FAIL;
    return got;
}

static enum dc_pull pass_table(struct qcow2_stream *s, struct dc_err *err)
{
    size_t n = 0;
    uint64_t at = s->pos;
    uint8_t *to = s->table + s->taken;
    enum dc_pull got = pull_bytes(s, to, s->piece.len - s->taken, &n, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (spill_add(s, at, to, n, err) != 0)
        return DC_PULL_FAIL;
    s->taken += n;
    if (s->taken == s->piece.len) {
        qcow2_expect_learn(s->expect, &s->piece, s->table);
        s->piece.len = 0;
    }
    return DC_PULL_SPAN;
}

/* Clusters that pass on, in whole blocks. SPAN with span->len 0: not one yet. */
static enum dc_pull pass_data(struct qcow2_stream *s, struct dc_span *span, struct dc_err *err)
{
    uint64_t left = s->piece.len - s->taken;
    uint64_t room = dc_align_down(span->cap, s->ways.block) - s->carried;
    size_t had = s->carried, n = 0;
    char *buf = span->buf;
    enum dc_pull got = pull_bytes(s, buf + had, DC_MIN(left, room), &n, err);

    if (got != DC_PULL_SPAN)
        return got;
    s->taken += n;
    memcpy(buf, s->carry, had);
    size_t have = had + n;
    size_t out = s->taken == s->piece.len ? have : (size_t)dc_align_down(have, s->ways.block);
    s->carried = have - out;
    memcpy(s->carry, buf + out, s->carried);
    span->kind = DC_SPAN_DATA;
    span->off = s->piece.guest + s->taken - have;
    span->len = out;
    if (out > 0)
        qcow2_passed_add(&s->passed, s->piece.host + s->taken - have, span->off, out);
    if (s->taken == s->piece.len)
        s->piece.len = 0;
    return DC_PULL_SPAN;
}

/*
 * A compressed cluster, once all of it is there. Its last sector is put aside as well: clusters of
 * which no table has told yet may be in it, also before one that is known.
 */
static enum dc_pull pass_packed(struct qcow2_stream *s, struct dc_err *err)
{
    struct qcow2_packed *p = &s->packed;
    const struct dc_image_run run = {.guest = s->piece.guest,
                                     .host = s->pos,
                                     .bytes = s->piece.len & ((1ull << 56) - 1),
                                     .kind = DC_IMAGE_PACKED};
    size_t len = (size_t)s->piece.len;
    enum dc_pull got = qcow2_packed_gather(p, &s->head, s->st.up, len, err);

    if (got != DC_PULL_SPAN)
        return got;
    uint64_t next = qcow2_expect_next(s->expect, s->pos) - s->pos, keep = 0;
    uint64_t last = dc_align_down(s->pos + len - 1, SECTOR);
    size_t own = (size_t)DC_MIN(next, (uint64_t)len);
    last = DC_MAX(last, s->pos) - s->pos;
    if (qcow2_packed_unpack(p, &s->head, &run)) {
        uint64_t sure = DC_MAX(last, 1u);

        keep = DC_MIN(last, (uint64_t)own);
        sure = DC_MIN(sure, (uint64_t)own);
        qcow2_passed_add_packed(&s->passed, s->pos, s->pos + sure, run.guest);
    }
    if (own > keep && spill_add(s, s->pos + keep, p->in + keep, own - keep, err) != 0)
        return DC_PULL_FAIL;
    qcow2_packed_drop(p, own);
    s->pos += own;
    s->piece.len = 0;
    return DC_PULL_SPAN;
}

/* The file has ended: what was begun of a block is cut off, which the map will tell. */
static int pass_end(struct qcow2_stream *s, struct dc_err *err)
{
    size_t left = s->packed.have; /* of a cluster whose last sector the file does not fill */

    qcow2_expect_free(s->expect);
    s->expect = NULL;
    if (spill_add(s, s->pos, left > 0 ? s->packed.in : (const uint8_t *)"", left, err) != 0)
        return -1;
    s->pos += left;
    s->packed.have = 0;
    if (qcow2_spill_end(s->spill, s->pos, err) != 0)
        return -1;
    qcow2_passed_end(&s->passed);
    s->phase = STREAM_LOAD;
    return dc_qcow2_check(&s->h, s->pos, err);
}

static void table_read(void *arg, uint64_t off, void *buf, size_t len)
{
    const struct qcow2_stream *s = arg;

    qcow2_spill_peek(s->spill, off, buf, len);
}

/* What comes next in the file: a piece that is known, or *unknown bytes. */
static void piece_next(struct qcow2_stream *s, uint64_t *unknown)
{
    s->taken = 0;
    if (s->spill && qcow2_expect_lacks(s->expect, s->pos))
        qcow2_expect_again(s->expect, s->pos, table_read, s);
    if (!qcow2_expect_at(s->expect, s->pos, &s->piece, unknown)) {
        s->piece.len = 0;
    } else if ((s->piece.kind == QCOW2_EXPECT_DATA || s->piece.kind == QCOW2_EXPECT_PACKED) &&
               !qcow2_passed_room(&s->passed)) {
        uint64_t next = qcow2_expect_next(s->expect, s->pos) - s->pos;

        /* It can wait: nothing is lost but spill. */
        *unknown = DC_MIN(s->piece.len, DC_MAX(next, 1u));
        s->piece.len = 0;
    }
}

static enum dc_pull pass_pieces(struct qcow2_stream *s, struct dc_span *span,
                                struct dc_err *err)
{
    for (;;) {
        uint64_t unknown = 0;
        enum dc_pull got;

        if (s->piece.len == 0)
            piece_next(s, &unknown);
        bool joins = s->piece.len > 0 && s->piece.kind == QCOW2_EXPECT_PACKED &&
                     qcow2_packed_joins(&s->packed, &s->head, s->piece.guest);
        if (!joins && qcow2_packed_give(&s->packed, s->ways.block, span))
            return DC_PULL_SPAN;
        if (s->piece.len == 0)
            got = pass_unknown(s, span, unknown, err);
        else if (s->piece.kind == QCOW2_EXPECT_DATA)
            got = pass_data(s, span, err);
        else if (s->piece.kind == QCOW2_EXPECT_PACKED)
            got = pass_packed(s, err);
        else
            got = pass_table(s, err);
        if ((got == DC_PULL_WAIT || got == DC_PULL_END) &&
            qcow2_packed_give(&s->packed, s->ways.block, span))
            return DC_PULL_SPAN;
        if (got == DC_PULL_END)
            return pass_end(s, err) == 0 ? DC_PULL_END : DC_PULL_FAIL;
        if (got != DC_PULL_SPAN || span->len > 0)
            return got;
    }
}

/* --- LOAD and READ --- */

static int used_twice(struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the qcow2 image uses bytes of its file twice, which cannot be read as a "
                   "stream; convert it with: qemu-img convert -O qcow2");
}

static int check_not_passed(void *arg, uint64_t off, uint64_t len, struct dc_err *err)
{
    const struct qcow2_stream *s = arg;

    return qcow2_passed_host(&s->passed, off, len) ? used_twice(err) : 0;
}

static int map_check(struct qcow2_stream *s, struct dc_err *err)
{
    for (size_t i = s->map->zeros; i < s->map->zeros + s->map->data + s->map->mixed; i++) {
        const struct dc_image_run *r = &s->map->runs[i];
        bool packed = r->kind == DC_IMAGE_PACKED || r->kind == DC_IMAGE_MIXED_PACKED;
        /* Of the last sector of a compressed cluster only the first byte is surely its own. */
        uint64_t len = packed && r->bytes >= SECTOR ? r->bytes - (SECTOR - 1) : r->bytes;

        if (check_not_passed(s, r->host, packed && r->bytes < SECTOR ? 1 : len, err) != 0)
            return -1;
    }
    return 0;
}

static int reader_open(struct qcow2_stream *s, struct dc_err *err)
{
    const struct dc_image_read_ways ways = {.threads = s->ways.threads};
    struct dc_image_part part;

    dc_image_map_split(s->map, 1, 0, &part);
    return dc_format_image_open(qcow2_spill_stage(s->spill), s->map, &part, &ways, s->loop,
                                s->waker, &s->reader, err);
}

static enum dc_pull window_load(struct qcow2_stream *s, struct dc_err *err)
{
    const struct dc_image_load_ways ways = {
        .file_bytes = s->pos, .block = s->ways.block, .memory_bytes = s->ways.memory_bytes / 2};

    if (s->map && s->map->last)
        return qcow2_passed_once(&s->passed) || used_twice(err) == 0 ? DC_PULL_END
                                                                     : DC_PULL_FAIL;
    if (dc_image_load_open(qcow2_spill_stage(s->spill), &s->head, &ways, dc_steal(s->map),
                           &s->load, err) != 0)
        return DC_PULL_FAIL;
    image_load_set_guard(s->load, check_not_passed, s);
    enum dc_pull got = dc_image_load_step(s->load, &s->map, err); /* a file never waits */
    dc_image_load_close(dc_steal(s->load));
    if (got != DC_PULL_SPAN)
        return got;
    if (!qcow2_passed_skip(&s->passed, s->map)) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "rest of a streamed qcow2 image");
        return DC_PULL_FAIL;
    }
    if (map_check(s, err) != 0 || reader_open(s, err) != 0)
        return DC_PULL_FAIL;
    s->phase = STREAM_READ;
    return DC_PULL_SPAN;
}

static enum dc_pull pull_rest(struct qcow2_stream *s, struct dc_span *span, struct dc_err *err)
{
    for (;;) {
        enum dc_pull got = DC_PULL_SPAN;

        if (s->phase == STREAM_LOAD)
            got = window_load(s, err);
        if (got != DC_PULL_SPAN)
            return got;
        got = dc_stage_pull(s->reader, span, err);
        if (got != DC_PULL_END)
            return got;
        s->reader->ops->close(s->reader);
        s->reader = NULL;
        s->phase = STREAM_LOAD;
    }
}

/* --- The stage --- */

static void span_copy(struct dc_span *to, const struct dc_span *from)
{
    to->kind = from->kind;
    to->off = from->off;
    to->len = from->len;
}

static enum dc_pull stream_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct qcow2_stream *s = (struct qcow2_stream *)st;
    struct dc_span lent = {.buf = span->buf, .cap = span->cap}; /* nothing is kept */

    if (s->phase == STREAM_PASS) {
        enum dc_pull got = pass_pieces(s, &lent, err);

        if (got == DC_PULL_SPAN)
            span_copy(span, &lent);
        if (got != DC_PULL_END)
            return got;
    }
    enum dc_pull got = pull_rest(s, &lent, err);
    if (got == DC_PULL_SPAN)
        span_copy(span, &lent);
    return got;
}

static void stream_close(struct dc_stage *st)
{
    struct qcow2_stream *s = (struct qcow2_stream *)st;

    if (s->reader)
        s->reader->ops->close(s->reader);
    dc_image_map_free(s->map);
    qcow2_spill_free(s->spill);
    qcow2_expect_free(s->expect);
    qcow2_passed_done(&s->passed);
    qcow2_packed_done(&s->packed);
    free(s->table);
    free(s->carry);
    free(s->dir);
    free(s->advice);
    free(s);
}

static const struct dc_stage_ops stream_ops = {
    .name = "qcow2",
    .pull = stream_pull,
    .close = stream_close,
    .scattered = true,
};

static int stream_alloc(struct qcow2_stream *s, const char *dir, struct dc_err *err)
{
    size_t table = DC_MAX((size_t)qcow2_cluster(&s->h), (size_t)64 * 1024);

    s->dir = strdup(dir);
    s->advice = strdup(s->ways.advice);
    s->table = malloc(table); /* as large as any piece of either table */
    s->carry = malloc(s->ways.block);
    if (!s->dir || !s->advice || !s->table || !s->carry)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed qcow2 image");
    /* A quarter each while the file passes; the maps have their half afterwards. */
    if (qcow2_passed_init(&s->passed, &s->h, s->ways.memory_bytes / 4, err) != 0)
        return -1;
    return qcow2_expect_new(&s->h, s->ways.block, s->ways.memory_bytes / 4, &s->expect, err);
}

int qcow2_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_ways *ways, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    struct qcow2_stream *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed qcow2 image");
    *s = (struct qcow2_stream){.st = {.ops = &stream_ops, .up = up},
                               .head = *h,
                               .h = *qcow2_header(h),
                               .ways = *ways,
                               .loop = loop,
                               .waker = waker};
    if (stream_alloc(s, ways->spill_dir, err) != 0) {
        stream_close(&s->st);
        return -1;
    }
    *ret = &s->st;
    return 0;
}
