// SPDX-License-Identifier: Apache-2.0
/*
 * unit/files/test_page_cache_eviction.c - when cached pages are dropped, and that no descriptor
 * leaks.
 */
#include <fcntl.h>
#include <unistd.h>

#include "base/num.h"
#include "files/page_cache_eviction.h"
#include "lib/test.h"

static unsigned advised;
static off_t advised_end;

int __wrap_posix_fadvise(int fd, off_t from, off_t len, int advice);

int __wrap_posix_fadvise(int fd, off_t from, off_t len, int advice)
{
    assert_int_equal(from, 0); /* Pages that were dirty at an earlier call are tried again. */
    advised_end = len;
    assert_true(fcntl(fd, F_GETFD) >= 0);
    advised += advice == POSIX_FADV_DONTNEED;
    return 0;
}

TEST(files_are_dropped_at_a_distance)
{
    static const struct {
        const char *name;
        uint64_t bytes;
        unsigned files, written_back, dropped;
    } rows[] = {
        {"small files are ignored", 4096, 100, 0, 0},
        {"the number of pending files is limited", 256 * DC_KIB, 100, 100,
         100 - (PAGE_DROP_FILES - 1)},
        {"too few bytes to drop any", DC_MIB, 7, 7, 0},
        {"the number of pending bytes is limited", 8 * DC_MIB, 10, 10, 8},
        {"the latest large file stays", DC_GIB, 3, 3, 2},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct page_drop d = {0};
        int ends[2];
        char byte;

        print_message("%s\n", rows[i].name);
        assert_int_equal(pipe2(ends, O_NONBLOCK | O_CLOEXEC), 0);
        advised = 0;
        for (unsigned k = 0; k < rows[i].files; k++)
            page_drop_add(&d, ends[1], rows[i].bytes);
        assert_int_equal(advised, rows[i].written_back + rows[i].dropped);
        page_drop_done(&d);
        assert_int_equal(close(ends[1]), 0);
        assert_int_equal(read(ends[0], &byte, 1), 0); /* no copy of the other end is left */
        assert_int_equal(close(ends[0]), 0);
    }
}

TEST(a_large_file_is_dropped_as_it_grows)
{
    uint64_t dropped = 0;

    advised = 0;
    for (uint64_t used = 0; used <= 256 * DC_MIB; used += DC_MIB) {
        page_drop_behind(STDERR_FILENO, used, &dropped);
        assert_true(used - dropped < 8 * DC_MIB);
        assert_true(dropped == 0 || (uint64_t)advised_end == dropped);
    }
    assert_int_equal(advised, 32);
}
