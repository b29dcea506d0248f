// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/upload_extents.c - turns the uploaded file into records of extents.
 *
 * Holes are skipped without reading them. Everything else is searched for zeros, because
 * devices and images made by dd have no holes.
 */
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "cli/transfer/upload.h"

#define BUFFER_BYTES (256u * 1024)
/*
 * A record is sent after searching for this long, because the agent releases the upload after
 * five silent seconds, and the event loop must notice signals.
 */
#define SEARCH_NS (100 * DC_NS_PER_MS)

struct cli_extent_reader {
    const struct cli_upload_file *image;
    uint64_t off;       /* The offset in the file after everything that was produced. */
    size_t at, len;     /* The part of `buffer` that starts at `off`. */
    size_t header_left; /* What remains to be produced of the current record. */
    size_t data_left;
    char header[DC_EXTENT_HEADER_BYTES];
    char buffer[BUFFER_BYTES];
};

struct cli_extent_reader *cli_extent_reader_new(const struct cli_upload_file *image,
                                                uint64_t from)
{
    struct cli_extent_reader *r = dc_xmalloc(sizeof *r);

    memset(r, 0, offsetof(struct cli_extent_reader, buffer));
    r->image = image;
    r->off = from;
    return r;
}

uint64_t cli_extent_reader_get_offset(const struct cli_extent_reader *r)
{
    return r->off;
}

/* Skips a hole at `r->off`, or else fills the buffer. */
static int skip_or_read(struct cli_extent_reader *r, struct dc_err *err)
{
    struct dc_extent e;

    if (cli_upload_file_read_extent(r->image, r->off, r->buffer, sizeof r->buffer, &e, err) !=
        0)
        return -1;
    r->off += e.zeros;
    r->at = 0;
    r->len = (size_t)e.len;
    return 0;
}

static int begin_record(struct cli_extent_reader *r, struct dc_err *err)
{
    const uint64_t start = r->off, until_ns = dc_clock_ns() + SEARCH_NS;
    struct dc_extent found;

    do {
        if (r->at == r->len && skip_or_read(r, err) != 0)
            return -1;
        found = dc_extent_find(r->buffer + r->at, r->len - r->at);
        r->at += (size_t)found.zeros;
        r->off += found.zeros;
    } while (found.len == 0 && r->off < r->image->size && dc_clock_ns() < until_ns);
    dc_extent_write_header(start, (struct dc_extent){r->off - start, found.len}, r->header);
    r->header_left = sizeof r->header;
    r->data_left = (size_t)found.len;
    return 0;
}

/* Copies as much of the current record as fits. */
static size_t copy_record(struct cli_extent_reader *r, char *to, size_t cap)
{
    const size_t header = DC_MIN(r->header_left, cap),
                 data = DC_MIN(r->data_left, cap - header);

    memcpy(to, r->header + sizeof r->header - r->header_left, header);
    memcpy(to + header, r->buffer + r->at, data);
    r->header_left -= header;
    r->data_left -= data;
    r->at += data;
    r->off += data;
    return header + data;
}

ssize_t cli_extent_reader_read(struct cli_extent_reader *r, void *to, size_t cap,
                               struct dc_err *err)
{
    const uint64_t until_ns = dc_clock_ns() + SEARCH_NS;
    size_t done = copy_record(r, to, cap);

    while (done < cap && r->off < r->image->size && (done == 0 || dc_clock_ns() < until_ns)) {
        if (begin_record(r, err) != 0)
            return -1;
        done += copy_record(r, (char *)to + done, cap - done);
    }
    return (ssize_t)done;
}
