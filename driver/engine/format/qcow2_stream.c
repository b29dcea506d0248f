// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_stream.c - reads a qcow2 image sequentially, in three phases:
 *
 *   PASS   deliver (and decompress) predicted clusters, and spill everything else
 *   LOAD   build the map, or its next window, from the spill file, minus delivered clusters
 *   READ   deliver the remaining clusters from the spill file
 *
 * LOAD validates all tables and does not trust the predictions of PASS. An image is rejected if
 * it needs delivered bytes again, as a table or as a second use of a cluster.
 */
#include "format/qcow2_stream.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/node_disk.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "decant/stage.h"
#include "decode/block_decoder.h"
#include "format/image_load.h"
#include "format/image_map.h"
#include "format/image_read.h"
#include "format/qcow2.h"

/*
 * Buffers for the compressed clusters of a streamed image.
 *
 * The table gives only the sector in which a cluster ends, and the next cluster may start
 * there. Input is therefore read to the end of that sector, and the surplus is kept for the
 * next item.
 */

struct dc_block_decoder;

struct qcow2_packed {
    struct dc_block_decoder *decoder; /* NULL until the first compressed cluster. */
    uint8_t *in, *out;
    size_t have;       /* Bytes buffered in `in`. */
    uint64_t guest;    /* Disk offset of the consecutive clusters in `out`. */
    size_t len, given; /* Bytes in `out`, and bytes delivered. */
};

enum { OUT_BYTES = 1024 * 1024 }; /* Increased to one cluster if necessary. */

static size_t get_output_buffer_size(const struct dc_image_head *h)
{
    return DC_MAX((size_t)h->cluster_bytes, (size_t)OUT_BYTES);
}

static void qcow2_packed_done(struct qcow2_packed *p)
{
    dc_block_decoder_free(p->decoder);
    free(p->in);
    free(p->out);
}

static int allocate_cluster_buffers(struct qcow2_packed *p, const struct dc_image_head *h,
                                    struct dc_err *err)
{
    /* The largest size that an L2 entry can express. */
    p->in = malloc(2 * (size_t)h->cluster_bytes);
    p->out = malloc(get_output_buffer_size(h));
    if (!p->in || !p->out)
        return dc_fail(err, DC_NO_MEMORY, 0, "compressed clusters of a streamed qcow2 image");
    return image_decoder_new(h, &p->decoder, err);
}

/*
 * Returns true if the cluster at `guest` can be appended to the output, which makes for larger
 * writes.
 */
static bool can_append_cluster(const struct qcow2_packed *p, const struct dc_image_head *h,
                               uint64_t guest)
{
    return p->len == 0 || (p->given == 0 && guest == p->guest + p->len &&
                           p->len + h->cluster_bytes <= get_output_buffer_size(h));
}

/* Reads until `len` input bytes are buffered. Returns DC_PULL_END if the file ends first. */
static enum dc_pull read_compressed_input(struct qcow2_packed *p, const struct dc_image_head *h,
                                          struct dc_stage *up, size_t len, struct dc_err *err)
{
    if (!p->decoder && allocate_cluster_buffers(p, h, err) != 0)
        return DC_PULL_FAIL;
    while (p->have < len) {
        struct dc_span span = {.buf = p->in + p->have, .cap = len - p->have};
        enum dc_pull got = dc_stage_pull(up, &span, err);

        if (got != DC_PULL_SPAN)
            return got;
        assert(span.len <= span.cap); /* Without `whole_holes`, a hole fits the buffer. */
        if (span.kind == DC_SPAN_ZERO)
            memset(span.buf, 0, (size_t)span.len);
        p->have += (size_t)span.len;
    }
    return DC_PULL_SPAN;
}

/*
 * Decompresses the buffered cluster and appends it to the output. Returns false if the data is
 * invalid.
 */
static bool decompress_cluster(struct qcow2_packed *p, const struct dc_image_head *h,
                               const struct dc_image_run *run)
{
    /* The error is reported when the cluster is read from the spill file. */
    struct dc_err ignored = {0};

    if (image_unpack(p->decoder, h, run, p->in, p->out + p->len, &ignored) != 0)
        return false;
    if (p->len == 0)
        p->guest = run->guest;
    p->len += dc_image_guest_bytes(h, run->guest);
    return true;
}

/* Discards the first `n` input bytes. */
static void consume_compressed_input(struct qcow2_packed *p, size_t n)
{
    p->have -= n;
    memmove(p->in, p->in + n, p->have);
}

/* Delivers decompressed data in whole blocks. Returns false if none is left. */
static bool deliver_decompressed(struct qcow2_packed *p, uint32_t block, struct dc_span *span)
{
    size_t left = p->len - p->given, room = (size_t)dc_align_down(span->cap, block);

    if (left == 0)
        return false;
    span->kind = DC_SPAN_DATA;
    span->off = p->guest + p->given;
    span->len = DC_MIN(left, room);
    memcpy(span->buf, p->out + p->given, (size_t)span->len);
    p->given += (size_t)span->len;
    if (p->given == p->len)
        p->given = p->len = 0;
    return true;
}

/*
 * An unnamed temporary file for image data that cannot be delivered yet. It is sparse, and uses
 * the same offsets as the image file.
 */

#define SPACE_CHECK_BYTES DC_MIB

struct qcow2_spill {
    struct dc_stage st;
    int fd;
    char *dir, *advice;
    uint64_t max, used; /* Limit on the data stored, and its current size. */
    uint64_t bytes;     /* Size of the image file. */
    uint64_t pos, end;  /* Range left to read. */
};

static enum dc_pull spill_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct qcow2_spill *s = (struct qcow2_spill *)st;
    uint64_t left = s->end - s->pos;
    size_t want = (size_t)DC_MIN(left, (uint64_t)span->cap);
    ssize_t n;

    if (want == 0)
        return DC_PULL_END;
    do
        n = pread(s->fd, span->buf, want, (off_t)s->pos);
    while (n < 0 && errno == EINTR);
    if (n <= 0) {
        (void)dc_fail(err, DC_DEVICE, n < 0 ? errno : EIO, "read the temporary file in %s",
                      s->dir);
        return DC_PULL_FAIL;
    }
    span->kind = DC_SPAN_DATA;
    span->off = s->pos;
    span->len = (uint64_t)n;
    s->pos += (uint64_t)n;
    return DC_PULL_SPAN;
}

static int spill_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct qcow2_spill *s = (struct qcow2_spill *)st;

    if (off > s->bytes)
        return dc_fail(err, DC_INTERNAL, 0, "seek to %" PRIu64 " past the end at %" PRIu64, off,
                       s->bytes);
    uint64_t left = s->bytes - off;
    s->pos = off;
    s->end = off + DC_MIN(len, left);
    return 0;
}

static void spill_close(struct dc_stage *st)
{
    struct qcow2_spill *s = (struct qcow2_spill *)st;

    dc_close_at(&s->fd);
    free(s->dir);
    free(s->advice);
    free(s);
}

static const struct dc_stage_ops spill_ops = {
    .name = "spill",
    .pull = spill_pull,
    .seek = spill_seek,
    .close = spill_close,
};

/*
 * Creates a spill file in `dir` for up to `max` bytes of data. `advice` is added to the error
 * if that is exceeded. Both strings are copied.
 */
static int qcow2_spill_new(const char *dir, uint64_t max, const char *advice,
                           struct qcow2_spill **ret, struct dc_err *err)
{
    struct qcow2_spill *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "spill file");
    *s = (struct qcow2_spill){.st.ops = &spill_ops,
                              .fd = -1,
                              .max = max,
                              .dir = strdup(dir),
                              .advice = strdup(advice)};
    if (!s->dir || !s->advice) {
        spill_close(&s->st);
        return dc_fail(err, DC_NO_MEMORY, 0, "spill file");
    }
    s->fd = dc_broker() ? dc_broker()->open_spill() : dc_file_create_spill(dir, s);
    if (s->fd < 0) {
        int sys = errno;

        spill_close(&s->st);
        return dc_fail(err, dc_file_error_kind(sys), sys, "create a temporary file in %s", dir);
    }
    *ret = s;
    return 0;
}

static void qcow2_spill_free(struct qcow2_spill *s)
{
    if (s)
        spill_close(&s->st);
}

/*
 * Whether the file has used its share of a nearly full file system. The last GiB is left to
 * files that are smaller, so that large ones cannot keep other imports from running.
 */
static bool has_used_its_share(const struct qcow2_spill *s)
{
    struct statfs fs;

    return fstatfs(s->fd, &fs) == 0 && fs.f_blocks > 0 &&
           (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize < DC_MIN(s->used / 4, DC_GIB);
}

/* Stores data in the spill file. Fails with DC_EXHAUSTED above the size limit. */
static int qcow2_spill_add(struct qcow2_spill *s, uint64_t off, const void *data, size_t len,
                           struct dc_err *err)
{
    if (dc_all_zero(data, len))
        return 0; /* Leave a hole. */
    if (len > s->max - s->used)
        return dc_fail(
            err, DC_EXHAUSTED, 0,
            "streaming this qcow2 image needs more than %" PRIu64
            " bytes of temporary space in %s, because of the order of its clusters; %s",
            s->max, s->dir, s->advice);
    const bool is_check_due = (s->used + len) / SPACE_CHECK_BYTES > s->used / SPACE_CHECK_BYTES;

    s->used += len;
    if (is_check_due && dc_node_disk_is_at_limit(s->fd))
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "the node's disk is so full that pods would be evicted if this qcow2 "
                       "image were buffered in %s; %s",
                       s->dir, s->advice);
    if (is_check_due && has_used_its_share(s))
        errno = ENOSPC;
    else if (dc_file_write_at(s->fd, data, len, off) == len)
        return 0;
    if (errno == ENOSPC || errno == EDQUOT)
        return dc_fail(err, dc_file_error_kind(errno), 0,
                       "%s has no space left for the temporary file that is needed to stream "
                       "this qcow2 image; %s",
                       s->dir, s->advice);
    return dc_fail(err, dc_file_error_kind(errno), errno, "write the temporary file in %s",
                   s->dir);
}

/* Reads from the spill file. Missing and unreadable ranges are returned as zeros. */
static void qcow2_spill_peek(const struct qcow2_spill *s, uint64_t off, void *buf, size_t len)
{
    size_t done = dc_file_read_at(s->fd, buf, len, off);

    memset((char *)buf + done, 0, len - done);
}

/*
 * Extends the spill file to the image's size, after which it can be read as a seekable stage.
 */
static int qcow2_spill_end(struct qcow2_spill *s, uint64_t bytes, struct dc_err *err)
{
    s->bytes = bytes;
    if (ftruncate(s->fd, (off_t)bytes) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno,
                       "size of the temporary file in %s", s->dir);
    return 0;
}

static struct dc_stage *qcow2_spill_stage(struct qcow2_spill *s)
{
    return &s->st;
}

/* --- The stream --- */

enum { SECTOR = 512 }; /* Two compressed clusters may share a sector. */

struct qcow2_stream {
    struct dc_stage st;
    struct dc_image_head head;
    struct dc_qcow2_header h; /* Copy of the qcow2 header in `head`. */
    struct dc_image_stream_options options;
    char *dir, *advice;
    struct dc_loop *loop;
    struct dc_waker waker;
    enum { STREAM_PASS, STREAM_LOAD, STREAM_READ } phase;
    uint64_t pos; /* File bytes processed so far. */
    struct qcow2_spill *spill;
    struct qcow2_written delivered;

    struct qcow2_expect *expect;
    struct qcow2_expected piece; /* The expected item at `pos`. `len` is 0 if there is none. */
    uint64_t taken;              /* Bytes of `piece` read so far. */
    uint8_t *table;              /* Buffer for the table being read. */
    uint8_t *carry;              /* An incomplete block, saved between pulls. */
    size_t carried;
    struct qcow2_packed packed; /* Its input buffer may already hold the bytes at `pos`. */

    struct dc_image_load *load;
    struct dc_image_map *map;
    struct dc_stage *reader;
};

/* --- The sequential pass --- */

static int spill_add(struct qcow2_stream *s, uint64_t off, const void *data, size_t len,
                     struct dc_err *err)
{
    if (!s->spill &&
        qcow2_spill_new(s->dir, s->options.spill_bytes, s->advice, &s->spill, err) != 0)
        return -1;
    return qcow2_spill_add(s->spill, off, data, len, err);
}

/* Reads the next bytes of the file, expanding holes into zeros. */
static enum dc_pull pull_bytes(struct qcow2_stream *s, void *buf, uint64_t max, size_t *ret_len,
                               struct dc_err *err)
{
    struct dc_span span = {.buf = buf, .cap = (size_t)max};

    if (s->packed.have > 0) {
        *ret_len = (size_t)DC_MIN(max, (uint64_t)s->packed.have);
        memcpy(buf, s->packed.in, *ret_len);
        consume_compressed_input(&s->packed, *ret_len);
        s->pos += *ret_len;
        return DC_PULL_SPAN;
    }
    enum dc_pull got = dc_stage_pull(s->st.up, &span, err);
    if (got != DC_PULL_SPAN)
        return got;
    assert(span.len <= span.cap); /* Without `whole_holes`, a hole fits the buffer. */
    if (span.kind == DC_SPAN_ZERO)
        memset(span.buf, 0, (size_t)span.len);
    *ret_len = (size_t)span.len;
    s->pos += span.len;
    return DC_PULL_SPAN;
}

/* Spills data that no table has referenced yet, using the caller's buffer as scratch space. */
static enum dc_pull spill_unmapped_data(struct qcow2_stream *s, struct dc_span *span,
                                        uint64_t len, struct dc_err *err)
{
    uint64_t at = s->pos;
    size_t n = 0;
    enum dc_pull got = pull_bytes(s, span->buf, DC_MIN(len, (uint64_t)span->cap), &n, err);

    if (got == DC_PULL_SPAN && spill_add(s, at, span->buf, n, err) != 0)
        return DC_PULL_FAIL;
    return got;
}

static enum dc_pull stream_table(struct qcow2_stream *s, struct dc_err *err)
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
        qcow2_expect_add_table(s->expect, &s->piece, s->table);
        s->piece.len = 0;
    }
    return DC_PULL_SPAN;
}

/*
 * Delivers uncompressed clusters in whole blocks. A span of length 0 means that no block is
 * complete yet.
 */
static enum dc_pull stream_data_clusters(struct qcow2_stream *s, struct dc_span *span,
                                         struct dc_err *err)
{
    uint64_t left = s->piece.len - s->taken;
    uint64_t room = dc_align_down(span->cap, s->options.block) - s->carried;
    size_t had = s->carried, n = 0;
    char *buf = span->buf;
    enum dc_pull got = pull_bytes(s, buf + had, DC_MIN(left, room), &n, err);

    if (got != DC_PULL_SPAN)
        return got;
    s->taken += n;
    memcpy(buf, s->carry, had);
    size_t have = had + n;
    size_t out =
        s->taken == s->piece.len ? have : (size_t)dc_align_down(have, s->options.block);
    s->carried = have - out;
    memcpy(s->carry, buf + out, s->carried);
    span->kind = DC_SPAN_DATA;
    span->off = s->piece.guest + s->taken - have;
    span->len = out;
    if (out > 0)
        qcow2_written_add(&s->delivered, s->piece.host + s->taken - have, span->off, out);
    if (s->taken == s->piece.len)
        s->piece.len = 0;
    return DC_PULL_SPAN;
}

/*
 * Reads and decompresses one cluster. Its last sector is also spilled, because it may contain
 * clusters whose table has not arrived yet, even ahead of a known cluster.
 */
static enum dc_pull stream_compressed_cluster(struct qcow2_stream *s, struct dc_err *err)
{
    struct qcow2_packed *p = &s->packed;
    const struct dc_image_run run = {.guest = s->piece.guest,
                                     .host = s->pos,
                                     .bytes = s->piece.len & ((1ull << 56) - 1),
                                     .kind = DC_IMAGE_COMPRESSED};
    size_t len = (size_t)s->piece.len;
    enum dc_pull got = read_compressed_input(p, &s->head, s->st.up, len, err);

    if (got != DC_PULL_SPAN)
        return got;
    uint64_t next = qcow2_expect_next(s->expect, s->pos) - s->pos, keep = 0;
    uint64_t last = dc_align_down(s->pos + len - 1, SECTOR);
    size_t own = (size_t)DC_MIN(next, (uint64_t)len);
    last = DC_MAX(last, s->pos) - s->pos;
    if (decompress_cluster(p, &s->head, &run)) {
        uint64_t sure = DC_MAX(last, 1u);

        keep = DC_MIN(last, (uint64_t)own);
        sure = DC_MIN(sure, (uint64_t)own);
        qcow2_written_add_packed(&s->delivered, s->pos, s->pos + sure, run.guest);
    }
    if (own > keep && spill_add(s, s->pos + keep, p->in + keep, own - keep, err) != 0)
        return DC_PULL_FAIL;
    consume_compressed_input(p, own);
    s->pos += own;
    s->piece.len = 0;
    return DC_PULL_SPAN;
}

/*
 * Finishes the sequential pass. An incomplete block is dropped, and loading the map then
 * reports the truncation.
 */
static int finish_first_pass(struct qcow2_stream *s, struct dc_err *err)
{
    /* The file may end inside the last sector of a compressed cluster. */
    size_t left = s->packed.have;

    qcow2_expect_free(s->expect);
    s->expect = NULL;
    if (spill_add(s, s->pos, left > 0 ? s->packed.in : (const uint8_t *)"", left, err) != 0)
        return -1;
    s->pos += left;
    s->packed.have = 0;
    if (qcow2_spill_end(s->spill, s->pos, err) != 0)
        return -1;
    qcow2_written_end(&s->delivered);
    s->phase = STREAM_LOAD;
    return dc_qcow2_check(&s->h, s->pos, err);
}

static void read_table(void *arg, uint64_t off, void *buf, size_t len)
{
    const struct qcow2_stream *s = arg;

    qcow2_spill_peek(s->spill, off, buf, len);
}

/* Sets `s->piece` to the next expected item, or `*unknown` to the number of bytes to spill. */
static void next_piece(struct qcow2_stream *s, uint64_t *unknown)
{
    s->taken = 0;
    if (s->spill && qcow2_expect_needs_reload(s->expect, s->pos))
        qcow2_expect_reload(s->expect, s->pos, read_table, s);
    if (!qcow2_expect_at(s->expect, s->pos, &s->piece, unknown)) {
        s->piece.len = 0;
    } else if ((s->piece.kind == QCOW2_EXPECT_DATA || s->piece.kind == QCOW2_EXPECT_PACKED) &&
               !qcow2_written_has_room(&s->delivered)) {
        uint64_t next = qcow2_expect_next(s->expect, s->pos) - s->pos;

        /* There is no room to record another delivered range, so spill the cluster instead. */
        *unknown = DC_MIN(s->piece.len, DC_MAX(next, 1u));
        s->piece.len = 0;
    }
}

static enum dc_pull run_first_pass(struct qcow2_stream *s, struct dc_span *span,
                                   struct dc_err *err)
{
    for (;;) {
        uint64_t unknown = 0;
        enum dc_pull got;

        if (s->piece.len == 0)
            next_piece(s, &unknown);
        bool joins = s->piece.len > 0 && s->piece.kind == QCOW2_EXPECT_PACKED &&
                     can_append_cluster(&s->packed, &s->head, s->piece.guest);
        if (!joins && deliver_decompressed(&s->packed, s->options.block, span))
            return DC_PULL_SPAN;
        if (s->piece.len == 0)
            got = spill_unmapped_data(s, span, unknown, err);
        else if (s->piece.kind == QCOW2_EXPECT_DATA)
            got = stream_data_clusters(s, span, err);
        else if (s->piece.kind == QCOW2_EXPECT_PACKED)
            got = stream_compressed_cluster(s, err);
        else
            got = stream_table(s, err);
        if ((got == DC_PULL_WAIT || got == DC_PULL_END) &&
            deliver_decompressed(&s->packed, s->options.block, span))
            return DC_PULL_SPAN;
        if (got == DC_PULL_END)
            return finish_first_pass(s, err) == 0 ? DC_PULL_END : DC_PULL_FAIL;
        if (got != DC_PULL_SPAN || span->len > 0)
            return got;
    }
}

/* --- Reading the rest from the spill file --- */

static int fail_shared_cluster(struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the qcow2 image refers to the same data twice, so it cannot be read as a "
                   "stream; convert it with: qemu-img convert -O qcow2");
}

static int check_not_delivered(void *arg, uint64_t off, uint64_t len, struct dc_err *err)
{
    const struct qcow2_stream *s = arg;

    return qcow2_written_overlaps(&s->delivered, off, len) ? fail_shared_cluster(err) : 0;
}

static int check_map(struct qcow2_stream *s, struct dc_err *err)
{
    for (size_t i = s->map->zeros; i < s->map->zeros + s->map->data + s->map->partial; i++) {
        const struct dc_image_run *r = &s->map->runs[i];
        bool packed = r->kind == DC_IMAGE_COMPRESSED || r->kind == DC_IMAGE_PARTIAL_COMPRESSED;
        /*
         * Only the first byte of a compressed cluster's last sector is certain to belong to it.
         */
        uint64_t len = packed && r->bytes >= SECTOR ? r->bytes - (SECTOR - 1) : r->bytes;

        if (check_not_delivered(s, r->host, packed && r->bytes < SECTOR ? 1 : len, err) != 0)
            return -1;
    }
    return 0;
}

static int reader_open(struct qcow2_stream *s, struct dc_err *err)
{
    const struct dc_image_read_options options = {.threads = s->options.threads};

    return dc_format_image_open(qcow2_spill_stage(s->spill), s->map, &options, s->loop,
                                s->waker, &s->reader, err);
}

static enum dc_pull load_window(struct qcow2_stream *s, struct dc_err *err)
{
    const struct dc_image_load_options options = {.file_bytes = s->pos,
                                                  .block = s->options.block,
                                                  .memory_bytes = s->options.memory_bytes / 2};

    if (s->map && s->map->last)
        return qcow2_written_matches_tables(&s->delivered) || fail_shared_cluster(err) == 0
                   ? DC_PULL_END
                   : DC_PULL_FAIL;
    if (dc_image_load_open(qcow2_spill_stage(s->spill), &s->head, &options, dc_steal(s->map),
                           &s->load, err) != 0)
        return DC_PULL_FAIL;
    image_load_set_guard(s->load, check_not_delivered, s);
    /* The spill file never returns DC_PULL_WAIT. */
    enum dc_pull got = dc_image_load_step(s->load, &s->map, err);
    dc_image_load_close(dc_steal(s->load));
    if (got != DC_PULL_SPAN)
        return got;
    if (!qcow2_written_skip(&s->delivered, s->map)) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "rest of a streamed qcow2 image");
        return DC_PULL_FAIL;
    }
    if (check_map(s, err) != 0 || reader_open(s, err) != 0)
        return DC_PULL_FAIL;
    s->phase = STREAM_READ;
    return DC_PULL_SPAN;
}

static enum dc_pull pull_rest(struct qcow2_stream *s, struct dc_span *span, struct dc_err *err)
{
    for (;;) {
        enum dc_pull got = DC_PULL_SPAN;

        if (s->phase == STREAM_LOAD)
            got = load_window(s, err);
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

static void copy_span(struct dc_span *to, const struct dc_span *from)
{
    to->kind = from->kind;
    to->off = from->off;
    to->len = from->len;
}

static enum dc_pull stream_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct qcow2_stream *s = (struct qcow2_stream *)st;
    /* The inner reader must not keep the buffer. */
    struct dc_span borrowed = {.buf = span->buf, .cap = span->cap};

    if (s->phase == STREAM_PASS) {
        enum dc_pull got = run_first_pass(s, &borrowed, err);

        if (got == DC_PULL_SPAN)
            copy_span(span, &borrowed);
        if (got != DC_PULL_END)
            return got;
    }
    enum dc_pull got = pull_rest(s, &borrowed, err);
    if (got == DC_PULL_SPAN)
        copy_span(span, &borrowed);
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
    qcow2_written_done(&s->delivered);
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
    s->advice = strdup(s->options.advice);
    s->table = malloc(table); /* Holds an L2 table or one part of the L1 table. */
    s->carry = malloc(s->options.block);
    if (!s->dir || !s->advice || !s->table || !s->carry)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed qcow2 image");
    /* These two get a quarter of the memory each. The other half is for the maps. */
    if (qcow2_written_init(&s->delivered, &s->h, s->options.memory_bytes / 4, err) != 0)
        return -1;
    return qcow2_expect_new(&s->h, s->options.block, s->options.memory_bytes / 4, &s->expect,
                            err);
}

int qcow2_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_options *options, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    struct qcow2_stream *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed qcow2 image");
    *s = (struct qcow2_stream){.st = {.ops = &stream_ops, .up = up},
                               .head = *h,
                               .h = *qcow2_header(h),
                               .options = *options,
                               .loop = loop,
                               .waker = waker};
    if (stream_alloc(s, options->spill_dir, err) != 0) {
        stream_close(&s->st);
        return -1;
    }
    *ret = &s->st;
    return 0;
}
