// SPDX-License-Identifier: Apache-2.0
/* unit/node/test_tree_checksum.c - the checksums that agents of different versions compare. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "node/fill/tree_checksum.h"

static bool always_continue(void *arg, uint64_t bytes)
{
    (void)arg, (void)bytes;
    return true;
}

/* Each level has a file with a hole, a hard link, a symlink and the next level. */
static void make_tree(const char *path, int levels)
{
    dc_autoclose int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    (void)umask(022);
    for (int i = 0; i < levels; i++) {
        dc_autoclose int file = openat(dir, "a", O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
        dc_autoclose int parent = dir;

        assert_int_equal(pwrite(file, "x", 1, 100 * i), 1);
        assert_true(linkat(dir, "a", dir, "z", 0) == 0 && symlinkat("a", dir, "\xff") == 0 &&
                    mkdirat(dir, "d", 0750) == 0 && mkdirat(dir, "lost+found", 0700) == 0);
        dir = openat(parent, "d", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
}

static struct dc_tree_summary summarise_new_tree(int levels)
{
    char dir[FIXTURE_DIR];
    const struct dc_tree_sum_spec spec = {.directory = dir,
                                          .disk_sum = "",
                                          .reads_data = true,
                                          .should_continue = always_continue};
    struct dc_tree_summary summary;
    struct dc_err err = {0};

    fixture_dir(dir);
    make_tree(dir, levels);
    if (dc_tree_summarise(&spec, &summary, &err) != 0)
        fail_msg("%s", err.msg);
    fixture_remove(dir);
    return summary;
}

/* These are the checksums of version 0.6.0. */
TEST(checksums_are_stable)
{
    const struct dc_tree_summary summary = summarise_new_tree(100);

    assert_int_equal(summary.sums[DC_TREE_CONTENTS].lo, UINT64_C(0x79bb6f7e0fa6a333));
    assert_int_equal(summary.sums[DC_TREE_MODES].lo, UINT64_C(0x8302bd6cefb94cb1));
    assert_int_equal(summary.sums[DC_TREE_LINKS].lo, UINT64_C(0xd7e9497e9d4e0b75));
}

TEST(deep_tree_is_read_completely)
{
    assert_int_equal(summarise_new_tree(600).entries, 5 * 600);
}
