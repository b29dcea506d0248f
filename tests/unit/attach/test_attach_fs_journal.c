// SPDX-License-Identifier: Apache-2.0
/* unit/attach/test_attach_fs_journal.c - which mounts ignore their journal. */
#include "attach/fs_journal.h"
#include "base/num.h"
#include "lib/test.h"

TEST(mounts_that_skip_the_journal_are_recognised)
{
    static const struct {
        const char *line;
        bool skips;
    } rows[] = {
        {"36 35 7:0 / /v ro,relatime - ext4 /dev/loop0 ro,norecovery\n", true},
        {"36 35 7:0 / /v ro shared:1 - xfs /dev/drbd1 ro,norecovery,nouuid,attr2\n", true},
        {"36 35 0:9 / /v ro - btrfs /dev/sdb ro,rescue=nologreplay:ignorebadroots", true},
        {"36 35 7:0 / /v ro,relatime - ext4 /dev/loop0 rw\n", false},
        {"36 35 7:0 / /norecovery ro - nfs4 norecovery ro,norecovery2,\n", false},
        {"", false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        if (dc_csi_mount_skips_journal(rows[i].line) != rows[i].skips)
            fail_msg("%s", rows[i].line);
}

TEST(journal_check_needs_an_existing_mount)
{
    const struct dc_csi_volume volume = {.pv_name = "v", .access_mode = "ReadWriteOnce"};
    struct dc_err err = {0};

    assert_int_equal(dc_csi_check_journal(&volume, "/proc", &err), 0);
    assert_int_equal(dc_csi_check_journal(&volume, "/proc/no such mount", &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
}
