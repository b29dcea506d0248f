// SPDX-License-Identifier: Apache-2.0
/* archive/file_content.c - restores the holes and the preallocated space of a file. */
#include "archive/file_content.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/system/files.h"

/* Small ext4 volumes have smaller blocks. Shares report larger ones than their disks have. */
#define USUAL_BLOCK 4096

struct file_content file_content_begin(int fd, enum dc_file_allocation allocation,
                                       uint64_t size)
{
    struct stat st;

    if (allocation == DC_FILE_PREALLOCATED)
        (void)fallocate(fd, 0, 0, (off_t)size);
    if (allocation != DC_FILE_SPARSE)
        return (struct file_content){fd, 0};
    const bool has_small_blocks =
        fstat(fd, &st) == 0 && st.st_blksize > 0 && st.st_blksize < USUAL_BLOCK;
    return (struct file_content){fd, has_small_blocks ? (size_t)st.st_blksize : USUAL_BLOCK};
}

/* Returns the length of the first blocks that all are zeros, or of those that all are not. */
static size_t measure_run(const struct file_content *f, const char *data, size_t len,
                          uint64_t off, bool zeros)
{
    size_t at = 0;

    for (size_t n; at < len; at += n) {
        n = DC_MIN(len - at, f->hole_bytes - (size_t)((off + at) % f->hole_bytes));
        if (dc_all_zero(data + at, n) != zeros)
            break;
    }
    return at;
}

/* Advances *at to the next bytes to write, and returns their length. */
static size_t find_data(const struct file_content *f, const char *data, size_t *at, size_t len,
                        uint64_t off)
{
    if (f->hole_bytes == 0)
        return len - *at;
    *at += measure_run(f, data + *at, len - *at, off + *at, true);
    return measure_run(f, data + *at, len - *at, off + *at, false);
}

size_t file_content_write(const struct file_content *f, const void *data, size_t len,
                          uint64_t off)
{
    for (size_t at = 0, n; (n = find_data(f, data, &at, len, off)) > 0; at += n) {
        const size_t done = dc_file_write_at(f->fd, (const char *)data + at, n, off + at);

        if (done < n)
            return at + done;
    }
    return len;
}

size_t file_content_count_bytes(const struct file_content *f, const void *data, size_t len,
                                uint64_t off)
{
    size_t bytes = 0;

    for (size_t at = 0, n; (n = find_data(f, data, &at, len, off)) > 0; at += n)
        bytes += n;
    return bytes;
}
