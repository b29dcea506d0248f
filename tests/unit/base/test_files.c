// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_files.c - small files that are written atomically. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/files.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

static int count(void *arg, const char *name, struct dc_err *err)
{
    unsigned *n = arg;

    (void)name, (void)err;
    ++*n;
    return 0;
}

static unsigned names(int dir)
{
    struct dc_err err = {0};
    unsigned n = 0;

    assert_int_equal(dc_dir_each(dir, count, &n, &err), 0);
    return n;
}

static int open_fixture(char path[FIXTURE_DIR])
{
    fixture_dir(path);
    int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    assert_true(dir >= 0);
    return dir;
}

TEST(written_file_is_read_back_within_a_limit)
{
    char path[FIXTURE_DIR], *text = NULL;
    int dir = open_fixture(path);
    struct dc_err err = {0}, large = {0}, folder = {0};

    assert_int_equal(dc_file_read(dir, "f", 8, &text, &err), 0);
    assert_null(text);
    assert_int_equal(dc_file_write(dir, "f", "longer", &err), 0);
    assert_int_equal(dc_file_write(dir, "f", "12345678", &err), 0);
    assert_int_equal(dc_file_read(dir, "f", 8, &text, &err), 0);
    assert_string_equal(text, "12345678");
    free(text);
    text = NULL;
    assert_int_equal(dc_file_read(dir, "f", 7, &text, &large), -1);
    assert_int_equal(large.kind, DC_CORRUPT);
    assert_int_equal(mkdirat(dir, "d", 0700), 0);
    assert_int_equal(dc_file_read(dir, "d", 8, &text, &folder), -1);
    assert_int_equal(folder.kind, DC_CORRUPT);
    assert_null(text);
    assert_int_equal(names(dir), 2);
    close(dir);
    fixture_remove(path);
}

TEST(failed_write_leaves_no_file)
{
    char path[FIXTURE_DIR], name[256];
    int dir = open_fixture(path);
    struct dc_err err = {0}, too_long = {0};

    assert_int_equal(mkdirat(dir, "taken", 0700), 0);
    assert_int_equal(dc_file_write(dir, "taken", "x", &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_int_equal(names(dir), 1);
    memset(name, 'n', 255);
    name[255] = '\0';
    assert_int_equal(dc_file_write(dir, name, "x", &too_long), -1);
    assert_int_equal(names(dir), 1);
    close(dir);
    fixture_remove(path);
}

TEST(only_flat_directories_are_erased)
{
    char path[FIXTURE_DIR];
    int dir = open_fixture(path);
    struct dc_err err = {0}, deep = {0};

    assert_int_equal(dc_dir_erase(dir, "absent", &err), 0);
    assert_int_equal(mkdirat(dir, "d", 0700), 0);
    int sub = openat(dir, "d", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(dc_file_write(sub, "f", "x", &err), 0);
    assert_int_equal(dc_dir_erase(dir, "d", &err), 0);
    assert_int_equal(names(dir), 0);
    close(sub);
    assert_int_equal(mkdirat(dir, "d", 0700), 0);
    assert_int_equal(mkdirat(dir, "d/e", 0700), 0);
    assert_int_equal(dc_dir_erase(dir, "d", &deep), -1);
    close(dir);
    fixture_remove(path);
}

TEST(errno_maps_to_an_error_kind)
{
    assert_int_equal(dc_file_error_kind(ENOSPC), DC_EXHAUSTED);
    assert_int_equal(dc_file_error_kind(EDQUOT), DC_EXHAUSTED);
    assert_int_equal(dc_file_error_kind(EFBIG), DC_NO_SPACE);
    assert_int_equal(dc_file_error_kind(EIO), DC_DEVICE);
}

TEST(read_is_short_only_at_the_end)
{
    char path[FIXTURE_DIR], got[8];
    int dir = open_fixture(path);

    dc_autoclose int fd = openat(dir, "f", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    dc_autoclose int closed_to_writes = openat(dir, "f", O_RDONLY | O_CLOEXEC);
    assert_int_equal(dc_file_write_at(fd, "abc", 3, 2), 3);
    errno = EIO;
    assert_int_equal(dc_file_read_at(fd, got, sizeof got, 1), 4);
    assert_int_equal(errno, 0);
    assert_memory_equal(got, "\0abc", 4);
    assert_int_equal(dc_file_write_at(closed_to_writes, "abc", 3, 0), 0);
    assert_int_equal(errno, EBADF);
    close(dir);
    fixture_remove(path);
}

static bool nameless; /* the file system lacks O_TMPFILE */

int __real_openat(int dir, const char *name, int flags, ...);
int __wrap_openat(int dir, const char *name, int flags, int mode);
int __wrap_openat(int dir, const char *name, int flags, int mode)
{
    if (nameless || (flags & O_TMPFILE) != O_TMPFILE)
        return __real_openat(dir, name, flags, mode);
    errno = EOPNOTSUPP;
    return -1;
}

TEST(anonymous_file_leaves_no_name)
{
    char path[FIXTURE_DIR], got[3];
    int dir = open_fixture(path);

    for (int i = 0; i < 2; i++) {
        nameless = i > 0;
        dc_autoclose int fd = dc_file_create_anonymous(dir, "name");
        assert_true(fd >= 0);
        assert_int_equal(names(dir), 0);
        assert_int_equal(dc_file_write_at(fd, "abc", 3, 0), 3);
        assert_int_equal(dc_file_read_at(fd, got, 3, 0), 3);
        assert_memory_equal(got, "abc", 3);
    }
    close(dir);
    fixture_remove(path);
}

/* By the second close, another thread may have reused the number. */
TEST(descriptor_is_closed_only_once)
{
    int fd = open("/dev/null", O_RDONLY | O_CLOEXEC), first = fd;

    assert_true(fd >= 0);
    dc_close_at(&fd);
    int other = open("/dev/null", O_RDONLY | O_CLOEXEC);
    assert_int_equal(other, first);
    dc_close_at(&fd);
    assert_true(fcntl(other, F_GETFD) >= 0);
    close(other);
}
