// SPDX-License-Identifier: Apache-2.0
/* test_volume.c - a volume held alone, and cleared of what an earlier try has unpacked. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "decant/cleanup.h"
#include "lib/image.h"
#include "node/volume.h"

static char dir[64];
static int root = -1;

static bool there(const char *name)
{
    return faccessat(root, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static void touch(const char *name)
{
    dc_autoclose int fd = openat(root, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0400);

    assert_true(fd >= 0);
}

static void make(const char *name)
{
    assert_int_equal(mkdirat(root, name, 0700), 0);
}

static void begin(int lock)
{
    struct dc_err err = {0};

    if (dc_volume_unpack_begin(lock, &err) != 0)
        fail_msg("%s", err.msg);
}

static int hold(void)
{
    struct dc_err err = {0};
    int lock = -1;

    assert_int_equal(dc_volume_lock(dir, &lock, &err), 0);
    return lock;
}

/* Only what comes behind the mark of an unfinished try is removed. */
static void cleared(void **state)
{
    struct dc_err err = {0};
    dc_autoclose int lock = hold();

    (void)state;
    touch("before");
    make("lost+found");
    begin(lock);
    assert_true(there("before"));
    assert_true(there(".decant-unpacking"));
    assert_int_equal(dc_volume_unpack_end(lock, &err), 0);
    assert_false(there(".decant-unpacking"));
    assert_true(there("before"));

    begin(lock);
    make("a");
    make("a/lost+found");
    touch("a/lost+found/x");
    make("a/b");
    make("empty");
    touch("a/b/x");
    touch("outside");
    assert_int_equal(symlinkat("/tmp", root, "link"), 0);
    assert_int_equal(symlinkat("nowhere", root, "a/b/broken"), 0);
    touch("lost+found/kept");
    begin(lock);
    assert_false(there("a") || there("empty") || there("link") || there("outside"));
    assert_true(there("lost+found/kept"));
    assert_true(there(".decant-unpacking"));
    assert_int_equal(access("/tmp", F_OK), 0);
    begin(lock); /* and again, with nothing to do */
    assert_int_equal(dc_volume_unpack_end(lock, &err), 0);
    assert_int_equal(dc_volume_unpack_end(lock, &err), 0); /* twice does no harm */
    begin(lock);
    assert_int_equal(unlinkat(root, ".decant-unpacking", 0), 0);
    touch(".decant-unpacking"); /* an empty file of the archive */
    assert_int_equal(dc_volume_unpack_end(lock, &err), 0);
    assert_int_equal(unlinkat(root, ".decant-unpacking", 0), 0);
    assert_int_equal(unlinkat(root, "lost+found/kept", 0), 0);
    assert_int_equal(unlinkat(root, "lost+found", AT_REMOVEDIR), 0);
}

/* Deeper than any path can be long, and more names than one read brings. */
static void deep_and_wide(void **state)
{
    enum { DEPTH = 3000, WIDTH = 1500 };
    dc_autoclose int lock = hold();
    char name[32];

    (void)state;
    begin(lock);
    int at = dup(root);
    for (int i = 0; i < DEPTH; i++) {
        assert_int_equal(mkdirat(at, "down", 0700), 0);
        int next = openat(at, "down", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        assert_true(next >= 0);
        close(at);
        at = next;
    }
    close(at);
    for (int i = 0; i < WIDTH; i++) {
        snprintf(name, sizeof name, "f%d", i);
        touch(name);
    }
    begin(lock);
    assert_false(there("down") || there("f0") || there("f1499"));
    assert_int_equal(unlinkat(root, ".decant-unpacking", 0), 0);
}

/* What stands in the mark's place is not written through. */
static void no_mark(void **state)
{
    dc_autoclose int lock = hold();
    struct dc_err err = {0};

    (void)state;
    assert_int_equal(symlinkat("/tmp/decant-elsewhere", root, ".decant-unpacking"), 0);
    assert_int_equal(dc_volume_unpack_begin(lock, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_int_equal(access("/tmp/decant-elsewhere", F_OK), -1);
    assert_int_equal(unlinkat(root, ".decant-unpacking", 0), 0);
}

static void held_once(void **state)
{
    struct dc_err err = {0};
    int first = hold(), second = -1;

    (void)state;
    assert_int_equal(dc_volume_lock(dir, &second, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    assert_non_null(strstr(err.msg, dir));
    close(first);
    dc_err_clear(&err);
    assert_int_equal(dc_volume_lock(dir, &second, &err), 0);
    close(second);
    assert_int_equal(dc_volume_lock("/nowhere", &second, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
}

static void looked_at(void **state)
{
    struct t_device device;
    struct dc_err err = {0};
    uint64_t bytes = 0;
    bool block = true;

    (void)state;
    assert_int_equal(dc_volume_inspect(dir, &block, &err), 0);
    assert_false(block);
    assert_int_equal(dc_volume_inspect("/nowhere", &block, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    assert_int_equal(dc_volume_inspect("/dev/null", &block, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "neither"));
    dc_err_clear(&err);
    assert_int_equal(dc_volume_bytes("/dev/null", &bytes, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    dc_err_clear(&err);
    if (!t_device_open(&device, 8 << 20, 512))
        skip();
    assert_int_equal(dc_volume_inspect(device.path, &block, &err), 0);
    assert_true(block);
    assert_int_equal(dc_volume_bytes(device.path, &bytes, &err), 0);
    assert_int_equal(bytes, 8 << 20);
    t_device_close(&device);
}

static int setup(void **state)
{
    (void)state;
    snprintf(dir, sizeof dir, "/tmp/decant-volume.XXXXXX");
    if (!mkdtemp(dir))
        return -1;
    root = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return root >= 0 ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    (void)unlinkat(root, "before", 0);
    close(root);
    return rmdir(dir);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(cleared), TEST(deep_and_wide), TEST(no_mark),
                                       TEST(held_once), TEST(looked_at)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
