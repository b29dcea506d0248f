// SPDX-License-Identifier: Apache-2.0
/* node/clone/copy_stream.c - reads the source of a copy into ReadVolume responses. */
#include "node/clone/copy_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/stage.h"
#include "export/tree_stream.h"
#include "node/clone/clone.h"
#include "node/clone/tree_scan.h"
#include "node/source_volume.h"
#include "source/source.h"

/* How long one call waits until the volume is scanned. */
#define WAIT_MS 1000u
/* How long one call may scan zeros for data. Shorter than the client's timeout. */
#define SCAN_LIMIT_NS (DC_NS_PER_S / 2)
/* Granularity of zero detection. */
#define PIECE ((size_t)64 * 1024)

struct dc_copy_stream {
    const struct dc_tree_opener *opener;
    const char *dir;             /* Directory to serve, or NULL for a device or disk image. */
    struct dc_source *src;       /* Reads the device or disk image. */
    struct dc_tree_stream *pack; /* Archive stream of `dir`, while it is being read. */
    uint64_t archive_offset;     /* Bytes read from the archive. */
    bool ended;                  /* The archive was read to its end. */
    uint64_t next_offset;        /* End offset of the last response. */
    struct dc_err failure;       /* Once set, every read fails with this error. */
    struct dc_tree_scan *scan;   /* The latest scan of `dir`, or NULL. */
    uint32_t scan_number;
};

/* --- Opening --- */

static void ignore_wakeup(void *arg)
{
    (void)arg; /* File sources never return DC_PULL_WAIT. */
}

static int open_disk(struct dc_copy_stream *s, const char *path, bool is_block,
                     struct dc_err *err)
{
    struct dc_source_spec spec = {.kind = DC_SOURCE_VOLUME, .url = path};
    dc_autofree char *disk = NULL;
    struct dc_source_options options;

    if (!is_block && dc_source_volume_find_disk(path, &disk, err) != 0)
        return -1;
    if (disk)
        spec.url = disk;
    dc_source_options_default(&options);
    return dc_source_open(NULL, &spec, &options, (struct dc_waker){ignore_wakeup, NULL},
                          &s->src, err);
}

int dc_copy_stream_open(const char *path, bool is_block,
                        Decant__V1alpha1__VolumeMode target_mode,
                        const struct dc_tree_opener *opener, struct dc_copy_stream **ret,
                        struct dc_err *err)
{
    DC_AUTO(dc_copy_stream_close_at) struct dc_copy_stream *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "the source volume");
    s->opener = opener;
    if (!is_block && target_mode == DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM)
        s->dir = path;
    else if (open_disk(s, path, is_block, err) != 0)
        return -1;
    *ret = dc_steal(s);
    return 0;
}

void dc_copy_stream_close_at(struct dc_copy_stream **s)
{
    struct dc_err ignored = {0};

    if (!*s)
        return;
    (void)dc_tree_stream_end((*s)->pack,
                             &ignored); /* Discard the unread part of the archive. */
    dc_tree_scan_free_at(&(*s)->scan);
    if ((*s)->src)
        dc_stage_close(&(*s)->src->st);
    free(dc_steal(*s));
}

/* --- Reading a device or disk image --- */

/*
 * Appends one piece to the response, which holds zeros followed by data. Returns DC_PULL_WAIT
 * when the response is full or zeros follow the data.
 */
static enum dc_pull read_piece(struct dc_copy_stream *s,
                               Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    size_t room = DC_READ_VOLUME_MAX - r->data.len;
    struct dc_span span = {.buf = r->data.data + r->data.len, .cap = DC_MIN(room, PIECE)};
    enum dc_pull got = dc_stage_pull(&s->src->st, &span, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (span.kind == DC_SPAN_DATA && !dc_all_zero(span.buf, span.len))
        r->data.len += span.len;
    else if (r->data.len == 0)
        r->zeros += span.len;
    else
        return DC_PULL_WAIT;
    return r->data.len < DC_READ_VOLUME_MAX ? DC_PULL_SPAN : DC_PULL_WAIT;
}

static int read_disk(struct dc_copy_stream *s, uint64_t offset,
                     Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + SCAN_LIMIT_NS;
    enum dc_pull got;

    r->total = s->src->info.served_bytes;
    r->validator = strdup(s->src->info.validator);
    if (!r->validator)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (dc_stage_seek(&s->src->st, offset, UINT64_MAX, err) != 0)
        return -1;
    do
        got = read_piece(s, r, err);
    while (got == DC_PULL_SPAN && (r->data.len > 0 || dc_clock_ns() < until));
    r->last = got == DC_PULL_END;
    if (got != DC_PULL_FAIL)
        return 0;
    s->failure = *err;
    return -1;
}

/* --- Reading a directory tree --- */

static int end_archive(struct dc_copy_stream *s, struct dc_err *err)
{
    struct dc_tree_stream *pack = dc_steal(s->pack);

    s->ended = true;
    return dc_tree_stream_end(pack, err) == 0 ? 0 : dc_wrap(err, "read the source volume");
}

/* Positions the archive stream, which can only continue or restart from offset 0. */
static int seek_archive(struct dc_copy_stream *s, uint64_t offset, struct dc_err *err)
{
    struct dc_err ignored = {0};

    if (offset == s->archive_offset && (s->pack || s->ended))
        return 0;
    if (offset != 0)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "byte %" PRIu64
            " of the archive is not available, because the archive is read in order: "
            "start over",
            offset);
    (void)dc_tree_stream_end(dc_steal(s->pack), &ignored);
    s->archive_offset = 0;
    s->ended = false;
    return dc_tree_stream_start(s->dir, s->opener, &s->pack, err);
}

static int read_tree(struct dc_copy_stream *s, uint64_t offset,
                     Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    ssize_t n = 1;

    if (seek_archive(s, offset, err) != 0)
        return -1;
    while (!s->ended && n > 0 && r->data.len < DC_READ_VOLUME_MAX) {
        n = read(dc_tree_stream_fd(s->pack), r->data.data + r->data.len,
                 DC_READ_VOLUME_MAX - r->data.len);
        if (n < 0 && errno != EINTR)
            return dc_fail(err, DC_REMOTE, errno, "read the archive of the volume");
        r->data.len += n > 0 ? (size_t)n : 0;
        s->archive_offset += n > 0 ? (size_t)n : 0;
        n = n < 0 ? 1 : n;
    }
    if (n == 0 && end_archive(s, err) != 0) {
        /* Keep the error, or the next call would report the archive as complete. */
        s->failure = *err;
        return -1;
    }
    r->last = s->ended;
    return 0;
}

/* --- Summarising a directory tree --- */

static int write_summary(const struct dc_tree_summary *summary,
                         Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    dc_autofree uint64_t *sums = calloc(DC_TREE_ASPECTS, 2 * sizeof *sums);

    r->summary = sums ? malloc(sizeof *r->summary) : NULL;
    if (!r->summary)
        return dc_fail(err, DC_NO_MEMORY, 0, "summary of the volume");
    decant__v1alpha1__tree_summary__init(r->summary);
    for (size_t i = 0; i < DC_TREE_ASPECTS; i++) {
        sums[r->summary->n_sums++] = summary->sums[i].lo;
        sums[r->summary->n_sums++] = summary->sums[i].hi;
    }
    r->summary->sums = dc_steal(sums);
    r->summary->entries = summary->entries;
    r->summary->bytes = summary->bytes;
    r->summary->disk_holes = summary->disk_holes;
    r->ready = true;
    return 0;
}

static int scan_tree(struct dc_copy_stream *s, const Decant__V1alpha1__TreeScan *scan,
                     Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    struct dc_tree_summary summary;

    if (!s->dir)
        return dc_fail(err, DC_BAD_INPUT, 0, "only a Filesystem volume can be scanned");
    if (!s->scan || s->scan_number != scan->number) {
        dc_tree_scan_free_at(&s->scan);
        s->scan_number = scan->number;
        return dc_tree_scan_start(s->dir, scan->reads_data, &s->scan, err);
    }
    if (!dc_tree_scan_wait(s->scan, WAIT_MS)) {
        r->listed_files = dc_tree_scan_count_listed_files(s->scan);
        return 0;
    }
    if (dc_tree_scan_get_result(s->scan, &summary, err) != 0)
        return -1;
    return write_summary(&summary, r, err);
}

/* --- ReadVolume --- */

static int read_source(struct dc_copy_stream *s, uint64_t offset,
                       Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    if (s->failure.kind != DC_OK) {
        *err = s->failure;
        return -1;
    }
    r->data.data = malloc(DC_READ_VOLUME_MAX);
    if (!r->data.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    r->ready = r->can_follow = true;
    r->offset = offset;
    if ((s->dir ? read_tree(s, offset, r, err) : read_disk(s, offset, r, err)) != 0)
        return -1;
    s->next_offset = offset + r->zeros + r->data.len;
    return 0;
}

int dc_copy_stream_serve(struct dc_copy_stream *s,
                         const Decant__V1alpha1__ReadVolumeRequest *req,
                         Decant__V1alpha1__ReadVolumeResponse *reply, struct dc_err *err)
{
    if (req->scan)
        return scan_tree(s, req->scan, reply, err);
    return read_source(s, req->follows ? s->next_offset : req->offset, reply, err);
}
