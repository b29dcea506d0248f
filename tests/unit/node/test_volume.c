// SPDX-License-Identifier: Apache-2.0
/* test_volume.c - locking a volume, and measuring its size. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "node/volume.h"

static char dir[64];

static int hold(void)
{
    struct dc_err err = {0};
    int lock = -1;

    assert_int_equal(dc_volume_lock(dir, &lock, &err), 0);
    return lock;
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

TEST_WITH(volume_lock_has_one_holder, setup, teardown)
{
    struct dc_err err = {0};
    int first = hold(), second = -1;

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

TEST_WITH(volume_type_and_size_are_inspected, setup, teardown)
{
    struct t_device device;
    struct dc_err err = {0};
    uint64_t bytes = 0;
    bool block = true;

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
