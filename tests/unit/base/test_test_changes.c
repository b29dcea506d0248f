// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_test_changes.c - the changes that test changed block tracking. */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/volume/test_changes.h"
#include "decant/cleanup.h"
#include "lib/test.h"

TEST(changes_are_apart_and_include_both_ends)
{
    const uint64_t sizes[] = {DC_TEST_CHANGES_MIN_BYTES, 100000256, DC_GIB, 65536 * DC_GIB};

    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        struct dc_test_change last = dc_test_change_get(sizes[i], 0);

        assert_int_equal(last.offset, 0);
        for (unsigned n = 1; n < DC_TEST_CHANGES; n++) {
            const struct dc_test_change next = dc_test_change_get(sizes[i], n);

            assert_true(next.offset > last.offset + last.bytes + sizes[i] / 16);
            last = next;
        }
        assert_int_equal(last.offset + last.bytes, sizes[i]);
    }
}

/* A file supports neither BLKDISCARD nor BLKZEROOUT. */
TEST(exactly_the_listed_bytes_change_whatever_the_volume_contained)
{
    static uint8_t before[DC_TEST_CHANGES_MIN_BYTES + 512], after[sizeof before];
    const int contents[] = {0, 0xa5, 0xff};

    for (size_t i = 0; i < DC_LEN(contents); i++) {
        dc_autoclose int fd = memfd_create("volume", MFD_CLOEXEC);
        struct dc_err err = {0};

        memset(before, contents[i], sizeof before);
        assert_int_equal(write(fd, before, sizeof before), sizeof before);
        assert_int_equal(dc_test_changes_prepare(fd, sizeof before, &err), 0);
        assert_int_equal(pread(fd, before, sizeof before, 0), sizeof before);
        assert_int_equal(dc_test_changes_apply(fd, sizeof before, &err), 0);
        assert_int_equal(pread(fd, after, sizeof after, 0), sizeof after);
        for (unsigned n = 0; n < DC_TEST_CHANGES; n++) {
            const struct dc_test_change c = dc_test_change_get(sizeof before, n);

            for (uint64_t at = c.offset; at < c.offset + c.bytes; at++) {
                assert_int_not_equal(before[at], after[at]);
                after[at] = before[at];
            }
        }
        assert_int_equal(memcmp(before, after, sizeof before), 0);
    }
}
