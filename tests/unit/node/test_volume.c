// SPDX-License-Identifier: Apache-2.0
/* test_volume.c - locking a volume, and measuring its size. */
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
#include "lib/skip.h"
#include "node/volume.h"

static char dir[64];

static int hold(void)
{
    struct dc_err err = {0};
    int lock = -1;

    assert_int_equal(dc_volume_lock(dir, &lock, &err), 0);
    return lock;
}

static void volume_lock_has_one_holder(void **state)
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

static void volume_type_and_size_are_inspected(void **state)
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
        skip_without("a loop device");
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
    return mkdtemp(dir) ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    return rmdir(dir);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(volume_lock_has_one_holder),
                                       TEST(volume_type_and_size_are_inspected)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
