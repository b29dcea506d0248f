// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_mount.c - mount options, and what is at a path. */
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/num.h"
#include "csi/system/mount.h"
#include "lib/test.h"

TEST(mount_options_split_into_flags_and_data)
{
    static const struct {
        const char *words[4];
        unsigned long flags;
        const char *data;
    } cases[] = {
        {{NULL}, 0, ""},
        {{"ro"}, MS_RDONLY, ""},
        {{"ro", "rw"}, 0, ""},
        {{"noatime,nosuid", "nodev"}, MS_NOATIME | MS_NOSUID | MS_NODEV, ""},
        {{"discard", "ro", "errors=remount-ro"}, MS_RDONLY, "discard,errors=remount-ro"},
        {{"a,,b", ""}, 0, "a,b"},
        {{"rox", "r"}, 0, "rox,r"}, /* whole words only */
        {{"defaults"}, 0, ""},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_mount_opts got;
        struct dc_err err = {0};
        size_t n = 0;

        while (n < 4 && cases[i].words[n])
            n++;
        assert_int_equal(
            dc_mount_opts_parse((char *const *)(uintptr_t)cases[i].words, n, &got, &err), 0);
        assert_int_equal(got.flags, cases[i].flags);
        assert_string_equal(got.data, cases[i].data);
    }
}

/* proc_pid_mountinfo(5) */
TEST(mountinfo_lines_are_parsed)
{
    static const char line[] = "36 35 7:5 /mnt1 /a\\040b/c rw,noatime shared:2 master:1 - ext4 "
                               "/dev/loop5 rw,emergency_ro,errors=remount-ro\n";
    static const char plain[] = "37 35 0:50 / /srv rw - tmpfs tmpfs ro\n";
    char got[64];
    dev_t dev = 0;

    assert_true(dc_parse_superblock_options(line, makedev(7, 5), got, sizeof got));
    assert_string_equal(got, "rw,emergency_ro,errors=remount-ro");
    assert_false(dc_parse_superblock_options(line, makedev(7, 6), got, sizeof got));
    assert_true(dc_parse_superblock_options(plain, makedev(0, 50), got, sizeof got));
    assert_string_equal(got, "ro");
    assert_false(
        dc_parse_superblock_options("36 35 7:5 / /x rw", makedev(7, 5), got, sizeof got));
    assert_false(dc_parse_superblock_options("36 35 7:5 / /x rw - ext4", makedev(7, 5), got,
                                             sizeof got));

    assert_true(dc_mount_point_of(line, "/a b/c", &dev));
    assert_true(dev == makedev(7, 5));
    assert_false(dc_mount_point_of(line, "/a b", &dev));
    assert_false(dc_mount_point_of(line, "/a b/c/d", &dev));
    assert_false(dc_mount_point_of(line, "/a\\040b/c", &dev));
    assert_true(dc_mount_point_of(plain, "/srv", &dev));
    assert_true(dev == makedev(0, 50));
    assert_false(dc_mount_point_of("nonsense", "/srv", &dev));
    assert_false(dc_mount_point_of("37 35 0:50 /", "/", &dev));

    assert_true(dc_has_mount_option("rw,emergency_ro,errors=remount-ro", "emergency_ro"));
    assert_true(dc_has_mount_option("ro", "ro"));
    assert_false(dc_has_mount_option("rw,emergency_ro,errors=remount-ro", "ro"));
    assert_false(dc_has_mount_option("", "ro"));
}

TEST(overlong_mount_options_are_refused)
{
    char word[DC_MOUNT_DATA_MAX + 1], *words[] = {word};
    struct dc_mount_opts got;
    struct dc_err err = {0};

    memset(word, 'o', sizeof word);
    word[DC_MOUNT_DATA_MAX - 1] = '\0';
    assert_int_equal(dc_mount_opts_parse(words, 1, &got, &err), 0);
    word[DC_MOUNT_DATA_MAX - 1] = 'o';
    word[DC_MOUNT_DATA_MAX] = '\0';
    assert_int_equal(dc_mount_opts_parse(words, 1, &got, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}

TEST(path_inspection_reports_type_and_mount)
{
    struct dc_path_info info;
    struct dc_err err = {0};
    struct stat st;

    assert_int_equal(dc_path_inspect("/proc", &info, &err), 0);
    assert_true(info.exists && info.mounted && info.is_dir && !info.is_block);
    assert_int_equal(dc_path_inspect("/proc/sys", &info, &err), 0);
    assert_true(info.exists && info.is_dir);
    assert_int_equal(dc_path_inspect("/dev/null", &info, &err), 0);
    assert_int_equal(stat("/dev/null", &st), 0);
    assert_int_equal(info.rdev, st.st_rdev);
    assert_false(info.is_block);
    assert_int_equal(dc_path_inspect("/nowhere/at/all", &info, &err), 0);
    assert_false(info.exists);
    assert_int_equal(dc_path_inspect("/dev/null/x", &info, &err), 0);
    assert_false(info.exists);
}

TEST(unmounting_a_plain_path_succeeds)
{
    struct dc_err err = {0};

    assert_int_equal(dc_unmount_path("/nowhere/at/all", &err), 0);
    assert_int_equal(dc_unmount_path("/proc/self", &err), 0);
}
