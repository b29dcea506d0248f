// SPDX-License-Identifier: Apache-2.0
/* test_work_directory.c - a fill takes an empty volume, and removes only what it has written. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "node/fill/work_directory.h"

static char volume[FIXTURE_DIR], records[FIXTURE_DIR];
static int top = -1;
static struct dc_work_directory w;
static struct dc_err err;

static bool has(int dir, const char *name)
{
    return faccessat(dir, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static void make_file(int dir, const char *name, off_t size)
{
    dc_autoclose int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400);

    assert_int_equal(ftruncate(fd, size), 0);
}

/* The previous attempt ends as in a crash. */
static void open_try(const char *fill, enum dc_work_content content)
{
    dc_err_clear(&err);
    dc_work_directory_close(&w);
    w.content = content;
    assert_int_equal(dc_work_directory_open(&w, volume, records, fill, &err), 0);
}

static int begin_try(const char *fill, enum dc_work_content content)
{
    open_try(fill, content);
    return dc_work_directory_begin(&w, false, &err);
}

static void expect_refusal(int rc, const char *name)
{
    assert_int_equal(rc, -1);
    assert_int_equal(err.kind, DC_NOT_EMPTY);
    assert_non_null(strstr(err.msg, name));
    assert_int_equal(dc_work_directory_discard(&w, &(struct dc_err){0}), 0);
    assert_true(has(top, name));
    assert_false(dc_work_directory_exists(&w));
}

static int setup(void **state)
{
    (void)state;
    fixture_dir(volume);
    fixture_dir(records);
    w = DC_NO_WORK_DIRECTORY;
    top = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return top >= 0 ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    dc_work_directory_close(&w);
    fixture_remove(volume);
    fixture_remove(records);
    return close(top);
}

TEST_WITH(content_is_refused_by_name, setup, teardown)
{
    make_file(top, "disk.img", 1);
    for (enum dc_work_content content = DC_WORK_DISK; content <= DC_WORK_FILES; content++)
        expect_refusal(begin_try("one", content), "disk.img");
}

TEST_WITH(second_fill_of_one_directory_is_refused, setup, teardown)
{
    assert_int_equal(begin_try("one", DC_WORK_FILES), 0);
    const struct dc_work_directory first = w;
    expect_refusal(begin_try("two", DC_WORK_DISK), first.name);
}

TEST_WITH(file_created_during_the_fill_is_not_replaced, setup, teardown)
{
    struct stat st;

    assert_int_equal(begin_try("one", DC_WORK_ARCHIVE), 0);
    make_file(w.fd, "both", 1);
    make_file(top, "both", 2);
    expect_refusal(dc_work_directory_end(&w, &err), "both");
    assert_int_equal(fstatat(top, "both", &st, 0), 0);
    assert_int_equal(st.st_size, 2);
}

TEST_WITH(next_try_removes_only_its_own, setup, teardown)
{
    assert_int_equal(mkdirat(top, "lost+found", 0700) | mkdirat(top, ".snapshot", 0700), 0);
    make_file(top, "lost+found/kept", 1);
    assert_int_equal(begin_try("one", DC_WORK_ARCHIVE), 0);
    assert_int_equal(mkdirat(w.fd, "a", 0700) | mkdirat(w.fd, "a/lost+found", 0700), 0);
    assert_int_equal(symlinkat(volume, w.fd, "link") | symlinkat("nowhere", w.fd, "a/broken"),
                     0);
    assert_int_equal(dc_work_directory_end(&w, &err), 0);
    assert_true(has(top, "a/broken") && has(top, "link") && !dc_work_directory_exists(&w));

    assert_int_equal(begin_try("one", DC_WORK_ARCHIVE), 0);
    assert_false(has(top, "a") || has(top, "link") || has(w.fd, "a"));
    make_file(w.fd, "ours", 1);
    assert_int_equal(dc_work_directory_end(&w, &err), 0);
    make_file(top, "theirs", 1);
    expect_refusal(begin_try("one", DC_WORK_ARCHIVE), "theirs");
    assert_true(!has(top, "ours") && has(top, "lost+found/kept") && has(top, ".snapshot"));
}

/*
 * The tree is deeper than PATH_MAX allows, and has more names than one directory read returns.
 */
TEST_WITH(very_deep_and_wide_leftovers_are_removed, setup, teardown)
{
    enum { DEPTH = 3000, WIDTH = 1500 };
    char name[32];

    assert_int_equal(begin_try("one", DC_WORK_ARCHIVE), 0);
    int at = dup(w.fd);
    for (int i = 0; i < DEPTH; i++) {
        dc_autoclose int above = at;

        assert_int_equal(mkdirat(above, "down", 0700), 0);
        at = openat(above, "down", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    close(at);
    for (int i = 0; i < WIDTH; i++) {
        snprintf(name, sizeof name, "f%d", i);
        make_file(w.fd, name, 0);
    }
    assert_int_equal(dc_work_directory_end(&w, &err), 0);
    assert_true(has(top, "down") && has(top, "f0") && has(top, "f1499"));
    assert_int_equal(begin_try("one", DC_WORK_ARCHIVE), 0);
    assert_false(has(w.fd, "down") || has(w.fd, "f0") || has(w.fd, "f1499"));
}

TEST_WITH(link_in_its_place_is_not_followed, setup, teardown)
{
    open_try("one", DC_WORK_ARCHIVE);
    assert_int_equal(symlinkat(records, top, w.name), 0);
    assert_int_equal(dc_work_directory_begin(&w, false, &err), -1);
    assert_int_equal(w.fd, -1);
}

TEST_WITH(files_of_a_released_version_are_adopted, setup, teardown)
{
    static const char *const names[] = {".decant-files", NULL};

    make_file(top, ".decant-unpacking", 0xdeca);
    assert_int_equal(mkdirat(top, names[0], 0700), 0);
    make_file(top, ".decant-files/journal", 1);
    open_try("one", DC_WORK_FILES);
    assert_int_equal(dc_work_directory_adopt(&w, names, &err), 0);
    assert_int_equal(dc_work_directory_begin(&w, false, &err), 0);
    assert_true(has(w.fd, ".decant-files/journal") && !has(top, ".decant-unpacking"));
}
