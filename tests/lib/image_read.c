// SPDX-License-Identifier: Apache-2.0
/* tests/lib/image_read.c - see image_read.h. */
#include "lib/image_read.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "format/format.h"
#include "format/image_format.h"
#include "format/image_load.h"
#include "lib/stages.h"
#include "net/loop.h"
#include "source/source.h"

enum { HOLE = 0xdd, BUFFERS_MAX = 64, PATIENCE_MS = 60000 };

struct reader {
    struct t_image_ways options;
    struct dc_loop *loop;
    struct dc_source *src;
    struct t_image_result *r;
    struct dc_image_head h;
    uint8_t *seen; /* One byte for each 512-byte sector that was received. */
    bool woken;
    char *idle[BUFFERS_MAX];
    unsigned n_idle;
};

static void wake(void *arg)
{
    ((struct reader *)arg)->woken = true;
}

static void wait_woken(struct reader *rd)
{
    struct dc_err err = {0};

    for (int i = 0; !rd->woken && i < PATIENCE_MS; i++)
        assert_int_equal(dc_loop_step(rd->loop, 1, &err), 0);
    assert_true(rd->woken);
}

static void record_span(struct reader *rd, const struct dc_span *s)
{
    uint64_t end = s->off + s->len;

    assert_true(end <= rd->r->len && end > s->off);
    assert_int_equal(s->off % rd->options.block, 0);
    assert_true(end % rd->options.block == 0 || end == rd->r->len);
    for (uint64_t i = s->off / 512; i < (end + 511) / 512; i++) {
        assert_int_equal(rd->seen[i], 0);
        rd->seen[i] = 1;
    }
    if (s->kind == DC_SPAN_DATA)
        memcpy(rd->r->bytes + s->off, s->buf, s->len);
    else
        memset(rd->r->bytes + s->off, 0, s->len);
    rd->r->came += s->len;
    rd->r->data += s->kind == DC_SPAN_DATA ? s->len : 0;
}

/* Pulls until END, which returns all buffers that the stage has kept. */
static int drain_stage(struct reader *rd, struct dc_stage *top, struct dc_err *err)
{
    unsigned n = rd->options.keep ? top->keeps + 1 : 1;
    char *all[BUFFERS_MAX];
    enum dc_pull got;

    assert_true(n <= BUFFERS_MAX);
    for (rd->n_idle = 0; rd->n_idle < n; rd->n_idle++)
        all[rd->n_idle] = rd->idle[rd->n_idle] = malloc(rd->options.cap);
    do {
        assert_true(rd->n_idle > 0); /* Otherwise it keeps more buffers than it declared. */
        struct dc_span s = {
            .buf = rd->idle[--rd->n_idle], .cap = rd->options.cap, .keep = rd->options.keep};

        rd->woken = false;
        got = dc_stage_pull(top, &s, err);
        if (got == DC_PULL_SPAN)
            record_span(rd, &s);
        if (s.buf) {
            assert_int_equal(s.cap, rd->options.cap);
            rd->idle[rd->n_idle++] = s.buf;
        }
        if (got == DC_PULL_WAIT && (s.buf || rd->options.patient || rd->n_idle == 0))
            wait_woken(rd);
    } while (got == DC_PULL_SPAN || got == DC_PULL_WAIT);
    if (got == DC_PULL_END) { /* END has to be repeated. */
        struct dc_span s = {.buf = all[0], .cap = rd->options.cap};
        assert_int_equal(dc_stage_pull(top, &s, err), DC_PULL_END);
    }
    top->ops->close(top);
    while (n > 0)
        free(all[--n]);
    return got == DC_PULL_END ? 0 : -1;
}

static int read_map(struct reader *rd, const struct dc_image_map *map, struct dc_err *err)
{
    const struct dc_image_read_options options = {.threads = rd->options.threads,
                                                  .whole = rd->options.whole};
    struct dc_waker waker = {wake, rd};
    struct dc_stage *top = NULL;

    if (rd->options.whole)
        assert_int_equal(dc_stage_seek(&rd->src->st, 0, UINT64_MAX, err), 0);
    if (dc_format_image_open(&rd->src->st, map, &options, rd->loop, waker, &top, err) != 0)
        return -1;
    return drain_stage(rd, top, err);
}

static int load_block_map(struct reader *rd, struct dc_image_map *before, uint64_t file_bytes,
                          struct dc_image_map **ret, struct dc_err *err)
{
    const struct dc_image_load_options options = {.file_bytes = file_bytes,
                                                  .gap_bytes = rd->options.gap,
                                                  .block = rd->options.block,
                                                  .memory_bytes = rd->options.memory};
    struct dc_image_load *l = NULL;
    enum dc_pull got;

    if (dc_image_load_open(&rd->src->st, &rd->h, &options, before, &l, err) != 0)
        return -1;
    do {
        rd->woken = false;
        got = dc_image_load_step(l, ret, err);
        if (got == DC_PULL_WAIT)
            wait_woken(rd);
    } while (got == DC_PULL_WAIT);
    dc_image_load_close(l);
    return got == DC_PULL_SPAN ? 0 : -1;
}

static bool is_durable(void *arg, const struct dc_image_run *run, uint64_t at,
                       uint64_t *ret_len)
{
    const struct reader *rd = arg;

    return rd->options.durable(NULL, run->guest + at, ret_len);
}

static int read_by_windows(struct reader *rd, uint64_t file_bytes, struct dc_err *err)
{
    struct dc_image_map *map = NULL;
    struct dc_image_total t;
    uint64_t all = 0;
    int rc = 0;

    do {
        if (load_block_map(rd, map, file_bytes, &map, err) != 0)
            return -1;
        dc_image_map_total(map, &t);
        assert_true(t.zeros + t.data > 0 || map->first);
        all += t.zeros + t.data;
        if (rd->options.durable)
            assert_true(dc_image_map_skip(map, DC_IMAGE_SKIP_BEST_EFFORT, is_durable, rd));
        rd->r->maps++;
        rc = read_map(rd, map, err);
    } while (rc == 0 && !map->last);
    if (rc == 0)
        assert_int_equal(all, rd->h.virtual_bytes);
    dc_image_map_free(map);
    return rc;
}

static int read_sequentially(struct reader *rd, struct dc_err *err)
{
    const char *tmp = getenv("TMPDIR");
    const struct dc_image_stream_options options = {
        .block = rd->options.block,
        .memory_bytes = rd->options.memory,
        .threads = rd->options.threads,
        .spill_dir = tmp ? tmp : "/tmp",
        .spill_bytes = rd->options.spill ? rd->options.spill : UINT64_MAX,
        .advice = "have more",
    };
    struct dc_stage *top = NULL;

    if ((rd->h.format->stream ? rd->h.format->stream
                              : image_stream_open)(&rd->src->st, &rd->h, &options, rd->loop,
                                                   (struct dc_waker){wake, rd}, &top, err) != 0)
        return -1;
    return drain_stage(rd, top, err);
}

int t_image_head(const void *file, size_t len, uint64_t file_bytes, struct dc_image_head *ret,
                 struct dc_err *err)
{
    struct dc_source_info info = {.served_bytes = len};
    size_t head = DC_MIN(len, (size_t)DC_IMAGE_HEAD_BYTES);

    dc_format_recognise(file, head, &info);
    const struct dc_image_format *format = dc_image_format_find(info.format);
    if (!format)
        return dc_fail(err, DC_CORRUPT, 0, "no image with tables, but %s", info.format);
    int rc = format->parse(file, head, file_bytes, ret, &info.image, err);
    ret->format = format;
    while (rc == 0 && ret->more.len > 0) {
        uint64_t off = DC_MIN(ret->more.off, (uint64_t)len), left = len - off;

        rc = format->parse_more((const uint8_t *)file + off,
                                (size_t)DC_MIN(left, (uint64_t)ret->more.len), file_bytes, ret,
                                &info.image, err);
    }
    return rc;
}

int t_image_read(const void *file, size_t len, const struct t_image_ways *options,
                 struct t_image_result *ret, struct dc_err *err)
{
    struct reader rd = {.options = *options, .r = ret};
    const struct dc_source_memory m = {.data = file,
                                       .len = len,
                                       .fragment = options->fragment,
                                       .wait_every = options->wait_every,
                                       .keeps = options->keeps};

    rd.options.cap = options->cap ? options->cap : 64 * 1024;
    rd.options.block = options->block ? options->block : 512;
    rd.options.memory = options->memory ? options->memory : 8 << 20;
    *ret = (struct t_image_result){0};
    if (t_image_head(file, len, options->stream ? UINT64_MAX : len, &rd.h, err) != 0)
        return -1;
    assert_true(rd.h.virtual_bytes < 1ull << 32); /* Larger images do not fit in memory. */
    ret->len = rd.h.virtual_bytes;
    ret->bytes = malloc(ret->len + 1);
    memset(ret->bytes, HOLE, ret->len + 1);
    rd.seen = calloc(1, ret->len / 512 + 1);
    assert_int_equal(dc_loop_new(&rd.loop, err), 0);
    assert_int_equal(
        dc_source_memory_open(rd.loop, &m, (struct dc_waker){wake, &rd}, &rd.src, err), 0);
    int rc = rd.options.stream ? read_sequentially(&rd, err) : read_by_windows(&rd, len, err);
    ret->pulled = rd.src->pulled;
    dc_stage_close(&rd.src->st);
    dc_loop_free(rd.loop);
    free(rd.seen);
    if (rc != 0) {
        free(ret->bytes);
        ret->bytes = NULL;
    }
    return rc;
}
