// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/image_ranges.c - lists an image's data with lseek(2), and finds changes by comparing
 * bytes. FIEMAP (Documentation/filesystems/fiemap.rst in Linux) only saves reading.
 */
#include "csi/copy/image_ranges.h"

#include <errno.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "csi/copy/snapshot_copy.h"
#include "decant/cleanup.h"

/* Bytes that are read from each image at once, and between checks for cancellation. */
#define CHUNK (256 * DC_KIB)

int dc_image_list_data(const struct dc_image_scan *scan, struct dc_err *err)
{
    struct dc_image_range data = {.end = scan->start};

    for (;;) {
        if (dc_copy_find_data(scan->image, data.end, scan->end, &data.start, &data.end, err) !=
            0)
            return -1;
        if (data.start == scan->end)
            return 0;
        if (scan->report(scan->arg, data, err) != 0)
            return -1;
    }
}

/* One of the two images in a comparison. Both are visited in ascending order. */
struct side {
    int fd;
    uint64_t data_start, data_end; /* The current or next range with data. */
    uint64_t extent_end;
    bool is_extent_shared;
    /* A shared extent's address on the disk minus its offset in the image, modulo 2^64. */
    uint64_t displacement;
    char *bytes;
};

/* Other file systems may report addresses that are not unique, such as one for each device. */
static bool have_comparable_addresses(int a, int b)
{
    struct stat one, other;
    struct statfs fs;

    return fstat(a, &one) == 0 && fstat(b, &other) == 0 && one.st_dev == other.st_dev &&
           fstatfs(a, &fs) == 0 &&
           ((uint32_t)fs.f_type == XFS_SUPER_MAGIC || (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC);
}

/*
 * Looks up the extent that contains the data at `at`. It counts as shared only without further
 * flags: the address of a compressed or inline extent does not identify its bytes.
 */
static void find_extent(struct side *s, uint64_t at)
{
    union {
        struct fiemap map;
        char room[sizeof(struct fiemap) + sizeof(struct fiemap_extent)];
    } query = {0};
    const struct fiemap_extent *e = query.map.fm_extents;

    if (at < s->extent_end)
        return;
    query.map.fm_start = at;
    query.map.fm_length = s->data_end - at;
    query.map.fm_flags = FIEMAP_FLAG_SYNC;
    query.map.fm_extent_count = 1;
    const bool found = ioctl(s->fd, FS_IOC_FIEMAP, &query.map) == 0 &&
                       query.map.fm_mapped_extents == 1 && e->fe_logical <= at &&
                       at - e->fe_logical < e->fe_length;

    s->extent_end = found ? e->fe_logical + e->fe_length : s->data_end;
    s->is_extent_shared =
        found && (e->fe_flags & ~(uint32_t)FIEMAP_EXTENT_LAST) == FIEMAP_EXTENT_SHARED;
    s->displacement = e->fe_physical - e->fe_logical;
}

/* Moves to `at`, and lowers `*end` to where the hole or the data at that offset ends. */
static int seek_side(struct side *s, uint64_t at, uint64_t limit, uint64_t *end,
                     struct dc_err *err)
{
    if (at >= s->data_end &&
        dc_copy_find_data(s->fd, at, limit, &s->data_start, &s->data_end, err) != 0)
        return -1;
    *end = DC_MIN(*end, at < s->data_start ? s->data_start : s->data_end);
    return 0;
}

static int read_side(const struct side *s, uint64_t at, size_t len, struct dc_err *err)
{
    errno = 0;
    if (at < s->data_start)
        memset(s->bytes, 0, len);
    else if (dc_file_read_at(s->fd, s->bytes, len, at) != len)
        return dc_fail(err, DC_DEVICE, errno, "read an image at byte %llu",
                       (unsigned long long)at);
    return 0;
}

/* Compares at most CHUNK bytes, in which neither image changes between hole and data. */
static int compare_chunk(const struct dc_image_scan *scan, const struct side *base,
                         const struct side *target, uint64_t start, uint64_t end,
                         struct dc_err *err)
{
    struct dc_image_range block = {.start = start, .is_hole = start < target->data_start};

    if (read_side(base, start, end - start, err) != 0 ||
        read_side(target, start, end - start, err) != 0)
        return -1;
    for (; block.start < end; block.start = block.end) {
        const size_t at = block.start - start;
        const uint64_t room = DC_IMAGE_COMPARE_BLOCK - block.start % DC_IMAGE_COMPARE_BLOCK;

        block.end = DC_MIN(end, block.start + room);
        if (memcmp(base->bytes + at, target->bytes + at, block.end - block.start) != 0 &&
            scan->report(scan->arg, block, err) != 0)
            return -1;
    }
    return 0;
}

/* Whether both images use the same extent at `at`. Lowers `*end` to where either ends. */
static bool share_extent(struct side *base, struct side *target, uint64_t at, uint64_t *end)
{
    if (at < base->data_start || at < target->data_start)
        return false;
    find_extent(base, at);
    find_extent(target, at);
    *end = DC_MIN(*end, base->extent_end);
    *end = DC_MIN(*end, target->extent_end);
    return base->is_extent_shared && target->is_extent_shared &&
           base->displacement == target->displacement;
}

int dc_image_list_changes(const struct dc_image_scan *scan, int base_image, struct dc_err *err)
{
    dc_autofree char *buffer = dc_xmalloc(2 * CHUNK);
    struct side base = {.fd = base_image, .bytes = buffer};
    struct side target = {.fd = scan->image, .bytes = buffer + CHUNK};
    const bool may_share = have_comparable_addresses(base.fd, target.fd);

    for (uint64_t at = scan->start, end; at < scan->end; at = end) {
        end = scan->end;
        if (scan->caller.gone(scan->caller.arg))
            return dc_fail(err, DC_CANCELLED, 0, "the comparison was cancelled");
        if (seek_side(&base, at, scan->end, &end, err) != 0 ||
            seek_side(&target, at, scan->end, &end, err) != 0)
            return -1;
        if ((at < base.data_start && at < target.data_start) ||
            (may_share && share_extent(&base, &target, at, &end)))
            continue;
        end = DC_MIN(end, at - at % CHUNK + CHUNK);
        if (compare_chunk(scan, &base, &target, at, end, err) != 0)
            return -1;
    }
    return 0;
}
