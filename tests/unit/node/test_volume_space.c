// SPDX-License-Identifier: Apache-2.0
/* test_volume_space.c - whether a volume's own file system explains an out-of-space error. */
#include <sys/statvfs.h>

#include "base/num.h"
#include "lib/test.h"
#include "node/volume.h"

static struct statvfs reported;

int __wrap_fstatvfs(int fd, struct statvfs *ret);
int __wrap_fstatvfs(int fd, struct statvfs *ret)
{
    *ret = reported;
    return fd < 0 ? -1 : 0;
}

TEST(a_volume_with_little_left_is_nearly_full)
{
    static const struct {
        unsigned mib, available_mib, inodes, available_inodes;
        bool is_nearly_full;
    } rows[] = {
        {320, 19, 1000, 500, true},
        {320, 20, 1000, 500, false},
        {102400, 255, 1000, 500, true},
        {102400, 256, 1000, 500, false},
        {512, 400, 32768, 63, true},
        {512, 400, 32768, 64, false},
        /* Some file systems report no inodes, or no size. */
        {512, 400, 0, 0, false},
        {0, 0, 0, 0, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        reported = (struct statvfs){.f_frsize = DC_MIB,
                                    .f_blocks = rows[i].mib,
                                    .f_bavail = rows[i].available_mib,
                                    .f_files = rows[i].inodes,
                                    .f_favail = rows[i].available_inodes};
        assert_int_equal(dc_volume_is_nearly_full(0), rows[i].is_nearly_full);
        assert_false(dc_volume_is_nearly_full(-1));
    }
}
