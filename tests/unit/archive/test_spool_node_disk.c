// SPDX-License-Identifier: Apache-2.0
/* test_spool_node_disk.c - lists of files stop short of the kubelet's eviction thresholds. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include "archive/spool.h"
#include "base/system/node_disk.h"
#include "decant/cleanup.h"
#include "lib/test.h"

static unsigned total_gib, free_gib;

int __wrap_fstatfs(int fd, struct statfs *fs);
int __wrap_fstatfs(int fd, struct statfs *fs)
{
    (void)fd;
    *fs = (struct statfs){.f_blocks = total_gib, .f_frsize = DC_GIB, .f_bavail = free_gib};
    return 0;
}

TEST(large_files_of_an_agent_cross_no_threshold)
{
    static const struct {
        unsigned total_gib, free_gib;
        bool is_agent, stops;
    } rows[] = {
        {100, 18, true, false}, {100, 16, true, true}, {100, 16, false, false},
        {100, 14, true, false}, {100, 11, true, true}, {100, 6, true, true},
        {100, 4, true, false},  {10, 3, true, false},  {10, 1, true, true},
    };
    static const char part[DC_MIB] = "a";

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char path[] = "/var/tmp/dc-node-disk-XXXXXX";
        dc_autoclose int dir = open(mkdtemp(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        DC_AUTO(spool_done) struct spool list = spool_in_spill_dir(path);

        total_gib = rows[i].total_gib;
        free_gib = rows[i].free_gib;
        if (rows[i].is_agent)
            dc_node_disk_mark_directory(dir);
        else
            assert_int_equal(fchmod(dir, 01777), 0); /* As /var/tmp. */
        /* The rest of the list stays in memory. */
        for (int n = 0; n < 32; n++)
            assert_int_equal(spool_append(&list, part, sizeof part, &(struct dc_err){0}), 0);
        assert_true(list.spilled >= 16 * DC_MIB);
        assert_int_equal(list.spilled < 24 * DC_MIB, rows[i].stops);
        assert_int_equal(rmdir(path), 0);
    }
}
