// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_mounted_data.c - which mounts below a directory count as data. */
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/mounted_data.h"
#include "archive/virtual_tar.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"

/* Makes a new directory the current one, in a mount namespace of this process. */
static void enter_fixture(char dir[FIXTURE_DIR])
{
    if (!t_may_mount())
        skip_without("the permission to mount");
    assert_int_equal(unshare(CLONE_NEWNS), 0);
    assert_int_equal(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    fixture_dir(dir);
    assert_true(chdir(dir) == 0 && mkdir("my volume", 0700) == 0 && chdir("my volume") == 0);
    assert_int_equal(mkdir("srv", 0700), 0);
}

static void leave_fixture(const char *dir)
{
    assert_int_equal(chdir("/"), 0);
    fixture_remove(dir);
}

TEST(only_mounts_with_files_are_found)
{
    static const struct {
        const char *path, *type, *content, *found;
    } rows[] = {
        {"srv/data", "tmpfs", "orders", "srv/data"},
        {"srv/data", "ramfs", "orders", "srv/data"},
        {"srv/data", "tmpfs", NULL, ""},
        {"srv/data", "tmpfs", "lost+found", ""},
        {"srv/kernel", "proc", NULL, ""},
        {"dev", "tmpfs", "null", ""},
        {"run", "tmpfs", "lock", ""},
        {".snapshots", "tmpfs", "monday", ""},
    };
    char dir[FIXTURE_DIR], path[PATH_MAX], found[PATH_MAX];
    struct dc_err err = {0};

    enter_fixture(dir);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_int_equal(mkdir(rows[i].path, 0700), 0);
        assert_int_equal(mount("none", rows[i].path, rows[i].type, 0, NULL), 0);
        (void)snprintf(path, sizeof path, "%s/%s", rows[i].path,
                       rows[i].content ? rows[i].content : "");
        assert_true(!rows[i].content || mkdir(path, 0700) == 0);
        assert_int_equal(dc_find_mounted_data(".", found, &err), 0);
        assert_string_equal(found, rows[i].found);

        assert_int_equal(umount(rows[i].path), 0);
        assert_int_equal(dc_find_mounted_data(".", found, &err), 0);
        assert_string_equal(found, "");
        assert_int_equal(rmdir(rows[i].path), 0);
    }
    leave_fixture(dir);
}

static bool is_never_stopped(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

TEST(bind_mount_of_the_same_file_system_is_stored)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_never_stopped};
    char dir[FIXTURE_DIR], found[PATH_MAX], bytes[16384];
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    enter_fixture(dir);
    assert_true(mkdir("../other", 0700) == 0 && mkdir("../other/orders", 0700) == 0);
    assert_int_equal(mount("../other", "srv", NULL, MS_BIND, NULL), 0);
    assert_int_equal(dc_find_mounted_data(".", found, &err), 0);
    assert_string_equal(found, "");
    assert_int_equal(dc_tar_file_open(".", NULL, &watch, &t, &err), 0);
    assert_int_equal(dc_tar_file_count(t), 3);
    assert_int_equal(dc_tar_file_read(t, 0, bytes, dc_tar_file_size(t), &err), 0);
    dc_tar_file_close(t);
    assert_int_equal(umount("srv"), 0);
    leave_fixture(dir);
}
