// SPDX-License-Identifier: Apache-2.0
/*
 * files/page_cache_eviction.c - best-effort eviction with posix_fadvise(). Errors are ignored.
 */
#include "files/page_cache_eviction.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"

/* Within a file, evict in steps of this size, and stay at least one step behind. */
#define STEP_BYTES (32 * DC_MIB)
/*
 * Evict a file after this much of later files is written. Across four threads, that exceeds the
 * fill's limit on unflushed data.
 */
#define DISTANCE_BYTES (15 * DC_MIB)
/* Smaller files are not worth the system calls. */
#define FILE_MIN_BYTES (256 * DC_KIB)

void page_drop_behind(int fd, uint64_t used, uint64_t *dropped)
{
    if (used < *dropped + 2 * STEP_BYTES)
        return;
    const uint64_t end = dc_align_down(used, STEP_BYTES) - STEP_BYTES;
    (void)posix_fadvise(fd, (off_t)*dropped, (off_t)(end - *dropped), POSIX_FADV_DONTNEED);
    *dropped = end;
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
