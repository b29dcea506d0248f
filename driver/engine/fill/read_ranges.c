// SPDX-License-Identifier: Apache-2.0
/*
 * fill/read_ranges.c - chooses the next range of the image to read.
 *
 * A seekable raw image is read from gap to gap of what an earlier run has written.
 */
#include "fill/readers.h"

#include <string.h>

#include "base/num.h"
#include "fill/any_order.h"
#include "fill/state.h"

/* Returns the image's size, or OPEN_END if it is unknown. */
static uint64_t get_image_end(const struct dc_fill *f)
{
    return f->image.state >= IMAGE_SIZED ? f->image.bytes : OPEN_END;
}

/*
 * Claims the next range that neither this run nor an earlier one has copied. Returns false if
 * there is none.
 */
static bool take_missing_range(struct dc_fill *f, uint64_t *ret_from, uint64_t *ret_end)
{
    uint64_t end = get_image_end(f), off = f->ranges.cursor, len = 0;

    if (f->ranges.cursor >= end)
        return false;
    if (f->checkpoint.written.n == 0) {
        len = end - off;
    } else if (!written_find_gap(&f->checkpoint.written, f->ranges.cursor, &off, &len)) {
        /* Everything beyond the end of the map counts as unwritten. */
        off = DC_MAX(f->ranges.cursor, f->checkpoint.written.size);
        len = end > off ? end - off : 0;
    } else if (off + len == f->checkpoint.written.size) {
        len = end > off ? end - off : 0;
    }
    if (off >= end || len == 0)
        return false;
    len = DC_MIN(len, end - off);
    *ret_from = off;
    *ret_end = off + len;
    f->ranges.cursor = off + len;
    return true;
}

/*
 * Whether the format's own checksums would have revealed a mixture of two versions. Such a
 * download is valid even if the file has been replaced meanwhile.
 */
static bool is_verified_by_format(const struct dc_fill *f)
{
    static const char *const formats[] = {"gzip", "bzip2", "xz"};
    const char *format = f->source.info.format;

    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (strcmp(format, formats[i]) == 0)
            return true;
    }
    /* A disk in a zip file may be read in ranges, without its CRC. */
    return strcmp(format, "zip") == 0 && f->request.spec.target == DC_TARGET_DIRECTORY;
}

enum dc_pull reader_finish(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    const bool needs_check = c->pipe.source && !is_verified_by_format(f);
    const enum dc_pull got =
        needs_check ? dc_source_check_unchanged(c->pipe.source, err) : DC_PULL_END;

    if (got != DC_PULL_END)
        return got;
    c->is_finishing = false;
    c->finished = true;
    /* An idle connection would only time out. */
    if ((f->ranges.order == READ_RANGES || f->tables.map) && !c->pipe.digest)
        reader_close(f, c);
    return got;
}

static int read_range(struct dc_fill *f, struct reader *c, uint64_t from, uint64_t end,
                      struct dc_err *err)
{
    /*
     * No seek is needed if the stream is already at `from`. clip_and_write_span() in transfer.c
     * stops it at `end`.
     */
    bool there = c->pos == from && c->end == OPEN_END;

    if (!there && dc_stage_seek(c->pipe.top, from, end - from, err) != 0)
        return -1;
    if (!there)
        reader_return_buffers(f, c);
    c->pos = from;
    c->end = end;
    return any_order_begin_range(f, c, err);
}

int reader_start_next_range(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    uint64_t from = 0, end = 0;

    if (f->ranges.order == READ_RANGES && take_missing_range(f, &from, &end))
        return read_range(f, c, from, end, err);
    c->is_finishing = true;
    return 0;
}

/*
 * Decides what to do if the ETag changes during the download. The checks that make continuing
 * safe cover only this reader's data, so data from another reader or an earlier run could be
 * from a different version.
 */
static enum dc_etag_change choose_etag_change_policy(const struct dc_fill *f,
                                                     const struct reader *c)
{
    bool checked = f->request.checksum[0] && c->pipe.digest;
    bool resumed = f->checkpoint.resumed > 0 && !(checked && f->ranges.order == READ_RANGES);

    for (const struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next)
        resumed |= t->checkpoint.resumed > 0;
    if (f->tables.map || resumed)
        return DC_ETAG_CHANGE_FAIL;
    /* Comparing requires hashing all data, so use it only for fills that cannot start over. */
    if (f->source.range_policy != DC_RANGES_TESTED ||
        f->request.spec.target == DC_TARGET_DIRECTORY)
        return DC_ETAG_CHANGE_COMPARE;
    return checked ? DC_ETAG_CHANGE_CONTINUE : DC_ETAG_CHANGE_FAIL;
}

int readers_begin(struct dc_fill *f, struct dc_err *err)
{
    /* The reader that loaded the tables also reads the image data. */
    unsigned first = f->source.readers[0].digest_only ? 1 : 0;
    struct reader *c = &f->source.readers[first];

    c->finished = false;
    c->pos = c->pipe.start;
    c->end = OPEN_END;
    f->source.n_readers = first + 1;
    if (c->pipe.source && c->pipe.source->on_etag_change == DC_ETAG_CHANGE_UNDECIDED)
        c->pipe.source->on_etag_change = choose_etag_change_policy(f, c);
    if (c->pipe.source)
        c->pipe.source->reads_forward = true;
    if (f->tables.map)
        return image_read_map(f, c, err);
    return f->ranges.order == READ_RANGES ? reader_start_next_range(f, c, err) : 0;
}
