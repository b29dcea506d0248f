// SPDX-License-Identifier: Apache-2.0
/*
 * unit/wrapper/test_wrapper_disk_selection.c - which file of an archive is the disk, and the
 * error if none is.
 */
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "lib/test.h"
#include "registry/disk_name.h"
#include "wrapper/disk_selection.h"

#define LONG "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn/"

TEST(disk_is_chosen_by_name_or_the_refusal_explained)
{
    static const struct {
        const char *files, *wanted, *disk; /* disk NULL: refused */
        const char *says[3];
    } rows[] = {
        {"disk.raw", NULL, "disk.raw", {0}},
        {"./disk.raw", NULL, "disk.raw", {0}},
        {"box.ovf box.mf box-disk001.vmdk", NULL, "box-disk001.vmdk", {0}},
        {"README a/Disk.QCOW2.XZ", NULL, "a/Disk.QCOW2.XZ", {0}},
        {"__MACOSX/._a.img a.img", "", "a.img", {0}},
        {"a.img b.img", "b.img", "b.img", {0}},
        {"a.img b.img", "./b.img", "b.img", {0}},
        {"install.iso", "install.iso", "install.iso", {0}},
        {"x a.img y b.vhdx",
         NULL,
         NULL,
         {"tar contains several disks: a.img, b.vhdx;", "--disk", "Import"}},
        {"a b c d", NULL, NULL, {"only: a, b and 2 more"}},
        {"install.iso x.gz", NULL, NULL, {"only: install.iso, x.gz"}},
        {LONG LONG LONG "a.iso b", NULL, NULL, {"only: ...nnn", "/a.iso and 1 more"}},
        {"oci-layout blobs/sha256/1", NULL, NULL, {"oci-archive:PATH"}},
        {".img", NULL, NULL, {"no disk image"}}, /* a hidden file without a name */
        {"a.img b.img", "c.img", NULL, {"no file c.img", "it contains: a.img, b.img"}},
        {"", NULL, NULL, {"no file"}},
    };

    for (size_t r = 0; r < DC_LEN(rows); r++) {
        struct disk_selection c = {.wanted = rows[r].wanted};
        char files[200], disk[100] = "", *at = files, *name;
        struct dc_err err = {0};

        (void)snprintf(files, sizeof files, "%s", rows[r].files);
        while ((name = strsep(&at, " "))) {
            bool is = false;

            if (*name)
                assert_int_equal(disk_selection_add_file(&c, name, 0, &is, &err), 0);
            if (is)
                (void)snprintf(disk, sizeof disk, "%s",
                               name + 2 * (strncmp(name, "./", 2) == 0));
        }
        int rc = disk_selection_check(&c, "tar", &err);
        if (rows[r].disk)
            assert_string_equal(disk, rows[r].disk);
        if (rc != (rows[r].disk ? 0 : -1))
            fail_msg("%s: %s", rows[r].files, err.msg);
        for (size_t i = 0; i < 3 && rows[r].says[i]; i++) {
            if (!strstr(err.msg, rows[r].says[i]))
                fail_msg("%s: \"%s\" is not in: %s", rows[r].files, rows[r].says[i], err.msg);
        }
    }
}

TEST(vmdk_descriptor_is_preferred_to_its_extents)
{
    static const struct {
        const char *files, *disk, *says; /* a name that begins with L is of a large file */
    } rows[] = {
        {"a-s002.vmdk a.vmdk a-s001.vmdk a.vmx", "a.vmdk", NULL},
        {"d/a.vmdk d/a-ctk.vmdk d/a-flat.vmdk", "d/a.vmdk", NULL},
        {"a-flat.vmdk", "a-flat.vmdk", NULL},
        {"a-s2019.vmdk", "a-s2019.vmdk", NULL},
        {"a-f002.vmdk", NULL, "not its descriptor, the small file a.vmdk;"},
        {"a-f001.vmdk a-f002.vmdk", NULL, "not its descriptor"},
        {"a-s001.vmdk a.vmdk b-s001.vmdk b-s002.vmdk b.vmdk", NULL, "disks: a.vmdk, b.vmdk;"},
        {"x/a-flat.vmdk y/a.vmdk", NULL, "several disks"},
        {"a-flat.vmdk b.qcow2", NULL, "several disks"},
        {"a-000001.vmdk a-flat.vmdk a.vmdk", NULL, "several disks"},
        {"L-flat.vmdk L.vmdk", NULL, "several disks"},
        {"L.vmdk L-flat.vmdk", NULL, "several disks"},
    };

    for (size_t r = 0; r < DC_LEN(rows); r++) {
        struct disk_selection c = {.extent_mode = CHOICE_LISTED};
        char files[200], *at = files, *name;
        const char *disk = NULL;
        struct dc_err err = {0};

        (void)snprintf(files, sizeof files, "%s", rows[r].files);
        for (bool is = false; (name = strsep(&at, " ")); disk = is ? name : disk)
            assert_int_equal(
                disk_selection_add_file(&c, name, *name == 'L' ? DC_GIB : 500, &is, &err), 0);
        if (disk_selection_check(&c, "tar", &err) == 0
                ? !rows[r].disk || !disk || strcmp(disk, rows[r].disk) != 0
                : !rows[r].says || !strstr(err.msg, rows[r].says))
            fail_msg("%s: %s", rows[r].files, err.msg);
    }
}

TEST(parts_of_split_files_are_recognised_by_name)
{
    static const char *const pieces[] = {"a-s002.vmdk",     "a/b-f001.VMDK.gz",
                                         "a.img.001",       "a.qcow2.xz.07",
                                         "a.ova.part2",     "a.tar.gz.ab",
                                         "a.z01",           "a.vmdk.000000003",
                                         "Ref:12/00000099", "a.sparsebundle/bands/1f"};
    static const char *const wholes[] = {"a-flat.vmdk",    "a-disk001.vmdk", "a-000001.vmdk",
                                         "image.001",      "a.img.1",        "a.img.2024",
                                         "a.img.20240101", "a.img.gz",       "a.img.part",
                                         "00000001",       ".001",           ""};
    struct dc_disk_piece piece;

    for (size_t i = 0; i < DC_LEN(pieces); i++) {
        if (!dc_name_is_split_piece(pieces[i], &piece))
            fail_msg("%s", pieces[i]);
    }
    for (size_t i = 0; i < DC_LEN(wholes); i++) {
        if (dc_name_is_split_piece(wholes[i], &piece))
            fail_msg("%s", wholes[i]);
    }
    assert_true(dc_names_share_split_file("x/a.img.001", "x/a.img.002"));
    assert_false(dc_names_share_split_file("x/a.img.001", "y/a.img.002"));
}

/*
 * A root file system is refused before it is fully read, and the error does not list all its
 * files.
 */
TEST(many_files_are_no_disk)
{
    struct disk_selection c = {0};
    struct dc_err err = {0};
    unsigned n = 0;
    bool is = false;

    for (char name[32]; err.kind == DC_OK && n < 100000; n++) {
        (void)snprintf(name, sizeof name, "usr/share/file%u", n);
        (void)disk_selection_add_file(&c, name, 0, &is, &err);
    }
    assert_in_range(n, 100, 1000);
    assert_non_null(strstr(err.msg, "usr/share/file1 and others"));
    assert_int_equal(dc_err_problem(&err), DC_PROBLEM_ARCHIVE);
}
