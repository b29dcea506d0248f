// SPDX-License-Identifier: Apache-2.0
/*
 * archive/sparse_map.c - finds a file's data with lseek(2) or, if it has unwritten extents,
 * with FIEMAP (Documentation/filesystems/fiemap.rst in Linux).
 */
#include "archive/sparse_map.h"

#include <errno.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/file_system.h"
#include "decant/cleanup.h"

/*
 * Maximum extents in a sparse map. At about 24 bytes each, this stays well within the reader's
 * header limit. A change of this or the next number makes sparse files count as changed.
 */
#define EXTENTS_MAX 32768u
/* Smaller holes are not worth an entry in the sparse map. */
#define HOLE_MIN (64 * DC_KIB)
#define BLOCK    4096u

/* A range that has data or allocated space. It is empty at the end of the file. */
struct range {
    uint64_t at, end;
    bool is_unwritten;
};

struct range_reader {
    int fd;
    uint64_t size;
    uint64_t at;           /* The end of the previous range. */
    struct fiemap *fiemap; /* NULL to use lseek(2). */
    uint32_t next;         /* The next extent in `fiemap`. */
};

enum { FIEMAP_BATCH = 128 };

union fiemap_buffer {
    struct fiemap head;
    char bytes[sizeof(struct fiemap) + FIEMAP_BATCH * sizeof(struct fiemap_extent)];
};

/* --- Reading ranges. These functions return false with errno set. --- */

static bool seek_range(const struct range_reader *r, struct range *ret)
{
    const off_t at = lseek(r->fd, (off_t)r->at, SEEK_DATA);
    const off_t end = at < 0 ? at : lseek(r->fd, at, SEEK_HOLE);

    if (end < 0)
        return errno == ENXIO; /* The rest of the file is a hole. */
    *ret = (struct range){(uint64_t)at, (uint64_t)end, false};
    return true;
}

static bool query_range(struct range_reader *r, struct range *ret)
{
    struct fiemap *f = r->fiemap;

    if (r->next == f->fm_mapped_extents) {
        *f = (struct fiemap){.fm_start = r->at,
                             .fm_length = r->size - r->at,
                             .fm_flags = f->fm_flags,
                             .fm_extent_count = FIEMAP_BATCH};
        r->next = 0;
        if (ioctl(r->fd, FS_IOC_FIEMAP, f) != 0)
            return false;
    }
    if (r->next < f->fm_mapped_extents) {
        const struct fiemap_extent *e = &f->fm_extents[r->next++];

        *ret = (struct range){DC_MAX(e->fe_logical, r->at), e->fe_logical + e->fe_length,
                              (e->fe_flags & FIEMAP_EXTENT_UNWRITTEN) != 0};
    }
    return true;
}

static bool read_range(struct range_reader *r, struct range *ret)
{
    *ret = (struct range){r->size, r->size, false};
    if (r->at < r->size && !(r->fiemap ? query_range(r, ret) : seek_range(r, ret)))
        return false;
    ret->at = DC_MIN(ret->at, r->size);
    ret->end = DC_MIN(ret->end, r->size);
    errno = EIO;
    if (ret->at < r->size && (ret->at < r->at || ret->end <= ret->at))
        return false;
    r->at = ret->end;
    return true;
}

/* Returns a reader that uses FIEMAP. */
static struct range_reader start_query(struct range_reader r, union fiemap_buffer *buffer,
                                       uint32_t flags)
{
    buffer->head = (struct fiemap){.fm_flags = flags};
    r.fiemap = &buffer->head;
    return r;
}

enum layout { LAYOUT_UNKNOWN, LAYOUT_ALL_WRITTEN, LAYOUT_HAS_UNWRITTEN };

static enum layout find_layout(struct range_reader r)
{
    uint64_t written = 0;
    struct range range;

    while (r.at < r.size && read_range(&r, &range)) {
        if (range.is_unwritten)
            return LAYOUT_HAS_UNWRITTEN;
        written += range.end - range.at;
    }
    return written == r.size ? LAYOUT_ALL_WRITTEN : LAYOUT_UNKNOWN;
}

/* --- Building the map --- */

static bool append_extent(struct sparse_map *m, uint64_t at, uint64_t len)
{
    const uint64_t before = sparse_map_get_data_bytes(m, 0);

    /* The capacity is the next power of two. */
    if ((m->count & (m->count - 1)) == 0) {
        struct sparse_extent *more =
            realloc(m->extents, DC_MAX(2 * m->count, (size_t)1) * sizeof *more);

        if (!more)
            return false;
        m->extents = more;
    }
    m->extents[m->count++] = (struct sparse_extent){at, before, len};
    return true;
}

/* Adds data. A hole of less than `least` bytes after the previous data counts as data too. */
static bool add_data(struct sparse_map *m, const struct range *data, uint64_t least)
{
    struct sparse_extent *last = m->count > 0 ? &m->extents[m->count - 1] : NULL;

    if (!last || data->at - (last->file_offset + last->len) >= least)
        return append_extent(m, data->at, data->end - data->at);
    last->len = data->end - last->file_offset;
    return true;
}

static bool ends_with_hole(const struct sparse_map *m, uint64_t size)
{
    return m->extents[m->count - 1].file_offset + m->extents[m->count - 1].len < size;
}

/* Stops early if there are too many extents. */
static int build_map(struct range_reader r, uint64_t least, struct sparse_map *m,
                     struct dc_err *err)
{
    while (r.at < r.size && m->count <= EXTENTS_MAX) {
        const uint64_t previous_end = r.at;
        struct range range;

        if (!read_range(&r, &range))
            return dc_fail(err, DC_REMOTE, errno, "find its holes");
        if (range.at > previous_end)
            m->allocation = DC_FILE_SPARSE;
        if (range.at < range.end && !range.is_unwritten && !add_data(m, &range, least))
            return dc_fail(err, DC_NO_MEMORY, 0, "a sparse map");
    }
    /* This is how libarchive represents a file with no data. */
    if (m->count == 0 && !append_extent(m, 0, 0))
        return dc_fail(err, DC_NO_MEMORY, 0, "a sparse map");
    return 0;
}

int sparse_map_find(int fd, const struct stat *st, unsigned fs_traits, struct sparse_map *ret,
                    struct dc_err *err)
{
    const struct range_reader file = {.fd = fd, .size = (uint64_t)st->st_size};
    const uint64_t allocated = (uint64_t)st->st_blocks * 512;
    DC_AUTO(sparse_map_done) struct sparse_map m = {0};
    union fiemap_buffer buffer;
    const enum layout layout = fs_traits & DC_FS_SEEKS_IN_PAGE_CACHE
                                   ? find_layout(start_query(file, &buffer, 0))
                                   : LAYOUT_UNKNOWN;
    /*
     * Only a flush shows which unwritten extents have data. It is slow, so other files get
     * none, and then only lseek(2) is sure to find their data.
     */
    const bool flushes = layout == LAYOUT_HAS_UNWRITTEN;

    for (uint64_t least = HOLE_MIN; layout != LAYOUT_ALL_WRITTEN; least *= 4) {
        m.count = 0;
        if (build_map(flushes ? start_query(file, &buffer, FIEMAP_FLAG_SYNC) : file, least, &m,
                      err) != 0)
            return -1;
        if (m.count + ends_with_hole(&m, file.size) <= EXTENTS_MAX)
            break;
    }
    if (sparse_map_get_data_bytes(&m, file.size) == file.size)
        m.count = 0;
    if ((fs_traits & DC_FS_MAY_HIDE_HOLES) && allocated + BLOCK <= file.size)
        m.allocation = DC_FILE_SPARSE;
    if (m.count > 0 && m.allocation == DC_FILE_DENSE)
        m.allocation = DC_FILE_PREALLOCATED;
    *ret = m;
    m.extents = NULL;
    return 0;
}

void sparse_map_done(struct sparse_map *m)
{
    free(m->extents);
    *m = (struct sparse_map){0};
}

uint64_t sparse_map_get_data_bytes(const struct sparse_map *m, uint64_t size)
{
    return m->count == 0 ? size
                         : m->extents[m->count - 1].data_offset + m->extents[m->count - 1].len;
}
