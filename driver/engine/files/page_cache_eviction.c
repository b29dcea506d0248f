// SPDX-License-Identifier: Apache-2.0
/*
 * files/page_cache_eviction.c - best-effort eviction with posix_fadvise(). Errors are ignored.
 */
#include "files/page_cache_eviction.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"

#define STEP_BYTES (8 * DC_MIB)
/* A file has usually been written back once this much of later files is complete. */
#define DISTANCE_BYTES (16 * DC_MIB)
/* Smaller files are not worth the system calls. */
#define FILE_MIN_BYTES (256 * DC_KIB)

void page_drop_behind(int fd, uint64_t used, uint64_t *dropped)
{
    if (used < *dropped + STEP_BYTES)
        return;
    *dropped = dc_align_down(used, STEP_BYTES);
    /* Pages that earlier calls found dirty may be clean by now. */
    (void)posix_fadvise(fd, 0, (off_t)*dropped, POSIX_FADV_DONTNEED);
}

static void drop_oldest(struct page_drop *d)
{
    (void)posix_fadvise(d->files[0].fd, 0, 0, POSIX_FADV_DONTNEED);
    (void)close(d->files[0].fd);
    d->bytes -= d->files[0].bytes;
    memmove(d->files, d->files + 1, --d->n * sizeof d->files[0]);
}

void page_drop_add(struct page_drop *d, int fd, uint64_t bytes)
{
    const int copy = bytes >= FILE_MIN_BYTES ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;

    if (copy < 0)
        return;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    d->files[d->n].fd = copy;
    d->files[d->n++].bytes = bytes;
    d->bytes += bytes;
    while (d->n == PAGE_DROP_FILES || d->bytes - d->files[0].bytes >= DISTANCE_BYTES)
        drop_oldest(d);
}

void page_drop_done(struct page_drop *d)
{
    while (d->n > 0)
        (void)close(d->files[--d->n].fd);
    d->bytes = 0;
}
