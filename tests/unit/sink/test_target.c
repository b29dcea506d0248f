// SPDX-License-Identifier: Apache-2.0
/* unit/sink/test_target.c - which targets can be opened, and how their space is allocated. */
#include <errno.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "sink/target.h"
#include "sink_fixture.h"

/* If not 0, the wrapped calls fail with these errors. */
static struct {
    int direct;   /* open(2) and fcntl(2) with O_DIRECT */
    int allocate; /* fallocate(2) in mode 0, and so many times */
    int allocations;
    int truncate, fsync;
    int zero_modes[8]; /* of the other fallocates */
    int zeros;
} kernel;

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, unsigned mode);
int __real_fcntl(int fd, int cmd, ...);
int __wrap_fcntl(int fd, int cmd, uintptr_t arg);
int __real_fallocate(int fd, int mode, off_t off, off_t len);
int __wrap_fallocate(int fd, int mode, off_t off, off_t len);
int __real_ftruncate(int fd, off_t size);
int __wrap_ftruncate(int fd, off_t size);
int __real_fsync(int fd);
int __wrap_fsync(int fd);

static int fails(int sys)
{
    errno = sys;
    return -1;
}

int __wrap_open(const char *path, int flags, unsigned mode)
{
    if (kernel.direct && (flags & O_DIRECT))
        return fails(kernel.direct);
    return __real_open(path, flags, mode);
}

int __wrap_fcntl(int fd, int cmd, uintptr_t arg)
{
    if (kernel.direct && cmd == F_SETFL && (arg & O_DIRECT))
        return fails(kernel.direct);
    return __real_fcntl(fd, cmd, arg);
}

int __wrap_fallocate(int fd, int mode, off_t off, off_t len)
{
    if (mode != 0 && kernel.zeros < (int)DC_LEN(kernel.zero_modes))
        kernel.zero_modes[kernel.zeros++] = mode;
    if (mode == 0 && kernel.allocations-- > 0)
        return fails(kernel.allocate);
    return __real_fallocate(fd, mode, off, len);
}

int __wrap_ftruncate(int fd, off_t size)
{
    return kernel.truncate ? fails(kernel.truncate) : __real_ftruncate(fd, size);
}

int __wrap_fsync(int fd)
{
    return kernel.fsync ? fails(kernel.fsync) : __real_fsync(fd);
}

static int kernel_obeys(void **state)
{
    (void)state;
    memset(&kernel, 0, sizeof kernel);
    return 0;
}

TEST_WITH(invalid_targets_are_refused, kernel_obeys, kernel_obeys)
{
    struct dc_target t;
    struct dc_err err = {0};
    char dir[] = "/var/tmp/decant-sink-XXXXXX", link[64];

    assert_int_equal(dc_target_open_device("/dev/null", &t, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    dc_err_clear(&err);
    assert_int_equal(dc_target_open_device("/nonexistent", &t, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    dc_err_clear(&err);
    assert_non_null(mkdtemp(dir));
    snprintf(link, sizeof link, "%s/link", dir);
    assert_int_equal(symlink("/var/tmp/decant-must-not-be-made", link), 0);
    assert_int_equal(dc_target_open_file(link, 0, &t, &err), -1);
    assert_int_equal(access("/var/tmp/decant-must-not-be-made", F_OK), -1);
    dc_err_clear(&err);
    assert_int_equal(dc_target_open_file(dir, 0, &t, &err), -1);
    unlink(link);
    rmdir(dir);
}

TEST_WITH(reopened_file_keeps_its_data_until_emptied, kernel_obeys, kernel_obeys)
{
    struct place p;
    struct dc_target t;
    struct dc_err err = {0};

    place_file(&p, false);
    dc_target_close(&p.target);
    assert_int_equal(dc_target_reopen_file(p.path, PLACE_SLOTS * SLOT, &t, &err), 0);
    assert_false(t.reads_zero);
    check(&p, 0, PLACE_SLOTS * SLOT, (char)0xa5);
    assert_int_equal(dc_target_truncate(&t, &err), 0);
    assert_true(t.reads_zero);
    dc_target_close(&t);
    assert_int_equal(dc_target_reopen_file(p.path, PLACE_SLOTS * SLOT, &t, &err), 0);
    assert_true(t.reads_zero); /* there is nothing in it */
    dc_target_close(&t);
    unlink(p.path);
    assert_int_equal(dc_target_reopen_file(p.path, PLACE_SLOTS * SLOT, &t, &err), 0);
    assert_true(t.reads_zero); /* it is new */
    dc_target_close(&t);
    place_close(&p);
}

TEST_WITH(a_file_in_use_is_left_alone, kernel_obeys, kernel_obeys)
{
    struct flock some = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 200, .l_len = 1};
    struct place p;
    struct dc_target t;
    struct dc_err err = {0};

    place_file(&p, false);
    assert_int_equal(dc_target_open_file(p.path, 0, &t, &err), -1); /* by ourselves */
    assert_int_equal(err.kind, DC_BUSY);
    dc_err_clear(&err);
    dc_target_close(&p.target);
    dc_autoclose int other = open(p.path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(fcntl(other, F_OFD_SETLK, &some), 0);
    assert_int_equal(dc_target_open_file(p.path, 0, &t, &err), -1); /* as virtual machines do */
    assert_int_equal(err.kind, DC_BUSY);
    check(&p, 0, PLACE_SLOTS * SLOT, (char)0xa5);
    place_close(&p);
}

TEST_WITH(a_file_behind_a_loop_device_is_left_alone, kernel_obeys, kernel_obeys)
{
    struct place p;
    struct dc_target t;
    struct dc_err err = {0};

    place_file(&p, false);
    dc_target_close(&p.target);
    dc_autoclose int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    dc_autoclose int backing = open(p.path, O_RDWR | O_CLOEXEC);
    int n = control < 0 ? -1 : ioctl(control, LOOP_CTL_GET_FREE);
    char path[32];
    snprintf(path, sizeof path, "/dev/loop%d", n);
    dc_autoclose int loop = n < 0 ? -1 : open(path, O_RDWR | O_CLOEXEC);
    struct loop_config config = {.fd = (unsigned)backing, .info.lo_flags = LO_FLAGS_AUTOCLEAR};
    if (loop < 0 || ioctl(loop, LOOP_CONFIGURE, &config) != 0) {
        place_close(&p);
        skip_without("a loop device");
    }
    assert_int_equal(dc_target_open_file(p.path, 0, &t, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    assert_non_null(strstr(err.msg, path));
    check(&p, 0, PLACE_SLOTS * SLOT, (char)0xa5);
    place_close(&p);
}

TEST_WITH(page_cache_is_used_without_o_direct, kernel_obeys, kernel_obeys)
{
    const struct dc_sink_options options = {.slots = 4, .slot_bytes = SLOT};
    struct place p;
    struct t_device d;
    struct dc_err err = {0};

    kernel.direct = EINVAL;
    place_file(&p, true);
    assert_false(p.target.direct);
    assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
    put(p.sink, DC_SPAN_DATA, 0, SLOT);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    flush(p.sink);
    check(&p, 0, SLOT, 'd');
    place_close(&p);
    if (!t_device_open(&d, PLACE_SLOTS * SLOT, 512))
        skip_without("a loop device");
    assert_int_equal(dc_target_open_device(d.path, &p.target, &err), 0);
    assert_false(p.target.direct);
    dc_target_close(&p.target);
    kernel.direct = EACCES; /* any other error is not retried without O_DIRECT */
    assert_int_equal(dc_target_open_device(d.path, &p.target, &err), -1);
    t_device_close(&d);
}

TEST_WITH(devices_are_opened_exclusively, kernel_obeys, kernel_obeys)
{
    struct t_device d;
    struct dc_target t, second;
    struct dc_err err = {0};

    if (!t_device_open(&d, PLACE_SLOTS * SLOT, 4096))
        skip_without("a loop device");
    assert_int_equal(dc_target_open_device(d.path, &t, &err), 0);
    assert_int_equal(t.block, 4096);
    assert_int_equal(t.size, PLACE_SLOTS * SLOT);
    assert_true(t.direct && t.device);
    assert_true(t.zero_granule >= DC_ZERO_GRANULE_MIN);
    assert_int_equal(t.zero_granule & (t.zero_granule - 1), 0);
    assert_int_equal(dc_target_open_device(d.path, &second, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    dc_target_close(&t);
    t_device_close(&d);
}

/* --- Space --- */

TEST_WITH(preallocated_space_stays_allocated, kernel_obeys, kernel_obeys)
{
    const struct dc_sink_options options = {
        .engine = DC_ENGINE_THREADS, .slots = 4, .slot_bytes = SLOT};

    for (int fresh = 0; fresh < 2; fresh++) {
        struct place p;
        struct dc_err err;
        struct stat st;
        bool done = false;

        kernel.zeros = 0;
        place_file(&p, fresh);
        assert_int_equal(dc_target_preallocate(&p.target, PLACE_SLOTS * SLOT, &done, &err), 0);
        if (!done) {
            place_close(&p);
            skip_as_not_applicable("the file system does not support it");
        }
        assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
        put(p.sink, DC_SPAN_ZERO, 0, 8 * SLOT);
        put(p.sink, DC_SPAN_DATA, 8 * SLOT, SLOT);
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
        assert_int_equal(kernel.zeros, fresh ? 0 : 1);
        if (!fresh)
            assert_true(kernel.zero_modes[0] & FALLOC_FL_ZERO_RANGE);
        check(&p, 0, 8 * SLOT, 0);
        check(&p, 8 * SLOT, SLOT, 'd');
        assert_int_equal(dc_target_finish_file(&p.target, p.path, PLACE_SLOTS * SLOT, &err), 0);
        assert_int_equal(stat(p.path, &st), 0);
        assert_true((uint64_t)st.st_blocks * 512 >= PLACE_SLOTS * SLOT);
        place_close(&p);
    }
}

TEST_WITH(failed_preallocation_is_handled, kernel_obeys, kernel_obeys)
{
    static const struct {
        const char *name;
        int sys, times;
        uint64_t bytes;
        enum dc_err_kind want;
        bool done;
    } rows[] = {
        {"a full disk", ENOSPC, 1, SLOT, DC_NO_SPACE, false},
        {"an exceeded quota", EDQUOT, 1, SLOT, DC_NO_SPACE, false},
        {"a size that no file can have", 0, 0, UINT64_MAX, DC_NO_SPACE, false},
        {"the file system does not support it", EOPNOTSUPP, 1, SLOT, DC_OK, false},
        {"the kernel does not support it", ENOSYS, 1, SLOT, DC_OK, false},
        {"an I/O error", EIO, 1, SLOT, DC_DEVICE, false},
        {"interrupted three times", EINTR, 3, SLOT, DC_OK, true},
        {"interrupted forever", EINTR, INT32_MAX, SLOT, DC_DEVICE, false},
    };
    struct place p;

    place_file(&p, false);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        bool done = true;

        print_message("%s\n", rows[i].name);
        kernel.allocate = rows[i].sys;
        kernel.allocations = rows[i].times;
        (void)dc_target_preallocate(&p.target, rows[i].bytes, &done, &err);
        assert_int_equal(err.kind, rows[i].want);
        assert_int_equal(done, rows[i].done);
        assert_int_equal(p.target.keep_space, rows[i].want == DC_OK); /* or by zeros */
        p.target.keep_space = false;
        if (err.kind == DC_NO_SPACE)
            assert_non_null(strstr(err.msg, "bytes"));
        check(&p, 0, PLACE_SLOTS * SLOT, (char)0xa5);
    }
    place_close(&p);
}

TEST_WITH(the_end_of_a_file_that_fails, kernel_obeys, kernel_obeys)
{
    struct place p;
    struct dc_target t;
    struct dc_err err = {0};

    place_file(&p, false);
    kernel.truncate = EIO;
    assert_int_equal(dc_target_finish_file(&p.target, p.path, SLOT, &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    dc_err_clear(&err);
    kernel.truncate = 0;
    kernel.fsync = ENOSPC;
    assert_int_equal(dc_target_finish_file(&p.target, p.path, SLOT, &err), -1);
    assert_int_equal(err.kind, DC_NO_SPACE);
    dc_err_clear(&err);
    dc_target_close(&p.target);
    kernel.truncate = ETXTBSY; /* swap space */
    assert_int_equal(dc_target_open_file(p.path, 0, &t, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    place_close(&p);
}

/* --- Identity --- */

TEST_WITH(each_target_has_its_own_identity, kernel_obeys, kernel_obeys)
{
    struct place p, q;
    struct t_device d;
    struct dc_err err = {0};
    char one[DC_TARGET_IDENTITY], other[DC_TARGET_IDENTITY];

    place_file(&p, true);
    place_file(&q, false);
    assert_int_equal(dc_target_identity(&p.target, one, &err), 0);
    assert_int_equal(dc_target_identity(&q.target, other, &err), 0);
    assert_string_not_equal(one, other);
    assert_null(strchr(one, ' '));
    assert_int_equal(dc_target_finish_file(&p.target, p.path, 5 * SLOT, &err), 0);
    dc_target_close(&p.target);
    assert_int_equal(dc_target_reopen_file(p.path, 0, &p.target, &err), 0);
    assert_int_equal(dc_target_identity(&p.target, other, &err), 0);
    assert_string_equal(one, other); /* the identity does not depend on the content */
    dc_target_close(&p.target);
    assert_int_equal(unlink(p.path), 0);
    assert_int_equal(dc_target_open_file(p.path, 0, &p.target, &err), 0);
    assert_int_equal(dc_target_identity(&p.target, other, &err), 0);
    assert_string_not_equal(one, other); /* though it may have the inode of the one before */
    place_close(&p);
    place_close(&q);
    if (!t_device_open(&d, PLACE_SLOTS * SLOT, 512))
        skip_without("a loop device");
    assert_int_equal(dc_target_open_device(d.path, &p.target, &err), 0);
    assert_int_equal(dc_target_identity(&p.target, one, &err), 0);
    assert_non_null(strstr(one, ":1048576"));
    dc_target_close(&p.target);
    assert_int_equal(dc_target_identity(&p.target, one, &err), -1);
    t_device_close(&d);
}
