// SPDX-License-Identifier: Apache-2.0
/* csi/copy/reflink.c - duplicates an image by reflink or sparse copy. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "csi/copy/snapshot_copy.h"
#include "decant/cleanup.h"

/* Bytes between cancellation checks: a sixth of a second at 100 MB/s. */
#define STEP (16 * DC_MIB)
/* Buffer size for file systems without copy_file_range(2). */
#define BUFFER (256 * DC_KIB)

int dc_copy_reflink(int src, int dst, bool *ret_done, struct dc_err *err)
{
    if (ioctl(dst, FICLONE, src) == 0) {
        *ret_done = true;
        return 0;
    }
    switch (errno) {
    case EOPNOTSUPP: /* ext4, tmpfs, or XFS with reflink=0. */
    case ENOTTY:
    case EINVAL: /* XFS with a realtime section. */
    case EXDEV:
    case ENOSYS:
    case EPERM: /* Blocked by a seccomp profile. */
        *ret_done = false;
        return 0;
    default:
        return dc_fail(err, dc_file_error_kind(errno), errno, "reflink an image");
    }
}

/* Emulates copy_file_range(2) with a read and a write. */
static ssize_t copy_through_buffer(int src, int dst, uint64_t off, size_t len)
{
    dc_autofree char *buf = dc_xmalloc(BUFFER);
    ssize_t n = pread(src, buf, DC_MIN(len, BUFFER), (off_t)off);

    if (n > 0 && dc_file_write_at(dst, buf, (size_t)n, off) < (size_t)n)
        return -1;
    return n;
}

static ssize_t copy_next_range(int src, int dst, uint64_t off, size_t len)
{
    off_t in = (off_t)off, out = (off_t)off;
    ssize_t n = copy_file_range(src, &in, dst, &out, len, 0);

    if (n < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EXDEV || errno == EINVAL ||
                  errno == EPERM))
        return copy_through_buffer(src, dst, off, len);
    return n;
}

/* Copies the data extent [off, end). */
static int copy_data(int src, int dst, uint64_t off, uint64_t end,
                     const struct dc_copy_watch *watch, struct dc_err *err)
{
    while (off < end) {
        uint64_t left = end - off;

        if (watch->stop(watch->arg))
            return dc_fail(err, DC_CANCELLED, 0, "the copy was cancelled");
        ssize_t n = copy_next_range(src, dst, off, DC_MIN(left, STEP));
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return dc_fail(err, dc_file_error_kind(errno), errno, "copy an image at byte %llu",
                           (unsigned long long)off);
        if (n == 0)
            return dc_fail(err, DC_CORRUPT, 0, "an image ends at byte %llu, in mid-copy",
                           (unsigned long long)off);
        /* Start writeback early, to shorten the final flush. */
        (void)sync_file_range(dst, (off_t)off, n, SYNC_FILE_RANGE_WRITE);
        off += (uint64_t)n;
    }
    return 0;
}

int dc_copy_find_data(int fd, uint64_t off, uint64_t limit, uint64_t *ret_start,
                      uint64_t *ret_end, struct dc_err *err)
{
    const off_t data = lseek(fd, (off_t)off, SEEK_DATA);

    if (data < 0 && errno == ENXIO) { /* The rest of the file is a hole. */
        *ret_start = *ret_end = limit;
        return 0;
    }
    const off_t hole = data < 0 ? -1 : lseek(fd, data, SEEK_HOLE);

    if (hole < 0)
        return dc_fail(err, DC_DEVICE, errno, "look for data in an image");
    *ret_start = DC_MIN((uint64_t)data, limit);
    *ret_end = DC_MIN((uint64_t)hole, limit);
    return 0;
}

int dc_copy_sparse(int src, int dst, uint64_t size, const struct dc_copy_watch *watch,
                   struct dc_err *err)
{
    for (uint64_t start = 0, end = 0; end < size;)
        if (dc_copy_find_data(src, end, size, &start, &end, err) != 0 ||
            copy_data(src, dst, start, end, watch, err) != 0)
            return -1;
    return 0;
}

int dc_copy_get_allocated_bytes(int fd, uint64_t *ret, struct dc_err *err)
{
    struct stat st;

    if (fstat(fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat of an image");
    *ret = (uint64_t)st.st_blocks * 512;
    return 0;
}
