// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_sparse_map.c - maps files whose holes a fake lseek(2) reports. */
#include <errno.h>
#include <unistd.h>

#include "archive/sparse_map.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "lib/test.h"

/* The file has `count` ranges of 4 KiB of data, `step` bytes apart. */
static const struct row {
    const char *name;
    int64_t count, step, size, allocated;
    unsigned fs_traits;
    size_t extents;
    enum dc_file_allocation allocation;
} * current;

off_t __wrap_lseek(int fd, off_t at, int whence);
off_t __wrap_lseek(int fd, off_t at, int whence)
{
    const int64_t next = (at + current->step - 1) / current->step;

    (void)fd;
    if (whence == SEEK_HOLE)
        return current->step == 4096 ? current->count * 4096 : at + 4096;
    errno = ENXIO;
    return next < current->count ? next * current->step : -1;
}

TEST(files_with_any_holes_count_as_sparse)
{
    enum { MOST = 32768, PAGE = 4096, FAR = 17 * PAGE, NFS = DC_FS_MAY_HIDE_HOLES };
    static const struct row rows[] = {
        {"no holes", 4, PAGE, 4 * PAGE, 4 * PAGE, 0, 0, DC_FILE_DENSE},
        {"only a hole", 0, PAGE, PAGE, 0, 0, 1, DC_FILE_SPARSE},
        {"a small hole at the end", 1, PAGE, 2 * PAGE, PAGE, 0, 1, DC_FILE_SPARSE},
        {"a small hole", 2, FAR - PAGE, FAR, 2 * PAGE, 0, 0, DC_FILE_SPARSE},
        {"a large hole", 2, FAR, FAR + PAGE, 2 * PAGE, 0, 2, DC_FILE_SPARSE},
        {"the most holes", MOST, FAR, (MOST - 1LL) * FAR + PAGE, 0, 0, MOST, DC_FILE_SPARSE},
        {"one more at the end", MOST, FAR, 1LL * MOST * FAR, 0, 0, 1, DC_FILE_SPARSE},
        {"too many holes", MOST + 1, FAR, 1LL * MOST * FAR + PAGE, 0, 0, 0, DC_FILE_SPARSE},
        {"compressed", 4, PAGE, 4 * PAGE, PAGE, 0, 0, DC_FILE_DENSE},
        {"hidden holes", 4, PAGE, 4 * PAGE, PAGE, NFS, 0, DC_FILE_SPARSE},
        {"no hidden holes", 4, PAGE, 4 * PAGE, 4 * PAGE, NFS, 0, DC_FILE_DENSE},
        {"FIEMAP fails", 2, FAR, FAR + PAGE, PAGE, DC_FS_SEEKS_IN_PAGE_CACHE, 2,
         DC_FILE_SPARSE},
    };

    for (current = rows; current < rows + DC_LEN(rows); current++) {
        const struct stat st = {.st_size = current->size,
                                .st_blocks = current->allocated / 512};
        struct sparse_map map;

        assert_int_equal(
            sparse_map_find(-1, &st, current->fs_traits, &map, &(struct dc_err){0}), 0);
        if (map.count != current->extents || map.allocation != current->allocation)
            fail_msg("%s: %zu extents, allocation %d", current->name, map.count,
                     map.allocation);
        sparse_map_done(&map);
    }
}
