// SPDX-License-Identifier: Apache-2.0
/*
 * unit/archive/test_archive_sink.c - the archive sink and its thread: stopping, failures and
 * full disks.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>

#include "archive/background_flush.h"
#include "archive_fixture.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "decant/cleanup.h"
#include "lib/skip.h"
#include "lib/test.h"

/* If not 0, syncfs fails with this errno. */
static int no_syncfs;
static int first_syncfs_error; /* The same, but only for the first call. */
static _Atomic unsigned syncfs_calls;
static _Atomic int first_flushed, last_flushed; /* Descriptors. */

int __wrap_syncfs(int fd);

int __wrap_syncfs(int fd)
{
    assert_true(fcntl(fd, F_GETFD) >= 0);
    const bool is_first = syncfs_calls++ == 0;
    if (is_first)
        first_flushed = fd;
    last_flushed = fd;
    errno = is_first && first_syncfs_error ? first_syncfs_error : no_syncfs;
    return errno ? -1 : 0;
}

/* --- Stopping early --- */

TEST(sink_can_be_closed_at_any_point)
{
    struct t_tar t = {0};

    archive_sample(&t);
    for (size_t len = 0; len < t.len; len += 1501) {
        struct archive_run r;
        struct dc_sink *k = NULL;
        struct dc_err err = {0};

        archive_run_init(&r);
        assert_int_equal(dc_sink_archive_open(r.dir, &r.options, &k, &err), 0);
        assert_int_equal(archive_feed(k, t.data, len, 700, &err), 0);
        dc_sink_close(k);
        assert_false(archive_there(r.dir, "large") && len < 2000);
        archive_run_done(&r);
    }
    free(t.data);
}

TEST(failure_is_reported_and_all_buffers_return)
{
    struct archive_run r;
    struct t_tar t = {0};
    struct dc_sink *k = NULL;
    struct dc_err err = {0}, again = {0};

    archive_run_init(&r);
    t_tar_add(&t, &(struct t_tar_entry){.name = "/absolute", .text = "x"});
    assert_int_equal(dc_sink_archive_open(r.dir, &r.options, &k, &err), 0);
    assert_int_equal(archive_feed(k, t.data, t.len, 0, &err), 0);
    while (dc_sink_reap(k, &err) == 0) {
        struct pollfd p = {.fd = k->fd, .events = POLLIN};
        assert_int_equal(poll(&p, 1, 20000), 1);
    }
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "/absolute"));
    dc_err_clear(&err);
    for (unsigned i = 0; i < 10; i++) /* more than there are buffers */
        assert_int_equal(archive_feed(k, t.data, t.len, 0, &err), 0);
    dc_sink_end(k);
    assert_int_equal(archive_settle(k, &again), -1);
    assert_int_equal(again.kind, DC_BAD_INPUT);
    assert_int_equal(k->in_flight, 0);
    assert_int_equal(k->written, 11 * t.len);
    assert_int_equal(k->durable, 0);
    dc_sink_close(k);
    free(t.data);
    archive_run_done(&r);
}

TEST(sink_lends_a_fixed_number_of_buffers)
{
    struct archive_run r;
    struct dc_sink *k = NULL;
    struct dc_span span[4] = {0};
    struct dc_err err = {0};

    archive_run_init(&r);
    assert_int_equal(dc_sink_archive_open(r.dir, &r.options, &k, &err), 0);
    assert_true(k->stream);
    for (unsigned i = 0; i < 3; i++)
        assert_true(dc_sink_borrow(k, &span[i]));
    assert_false(dc_sink_borrow(k, &span[3]));
    dc_sink_give_back(k, &span[1]);
    assert_true(dc_sink_borrow(k, &span[3]));
    assert_ptr_equal(span[3].buf, span[1].buf);
    dc_sink_close(k);
    archive_run_done(&r);
}

TEST(directory_is_flushed_once_after_success)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    archive_sample(&t);
    syncfs_calls = 0;
    archive_run(&r, t.data, t.len - (size_t)2 * T_TAR_BLOCK);
    assert_int_equal(r.err.kind, DC_CORRUPT);
    assert_int_equal(syncfs_calls, 0);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(syncfs_calls, 1);
    no_syncfs = EIO;
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_DEVICE);
    no_syncfs = ENOSPC; /* with delayed allocation, the flush reports it */
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_NO_SPACE);
    no_syncfs = 0;
    free(t.data);
    archive_run_done(&r);
}

/* syncfs(2) reports an error only once for each open file, so the two must not share one. */
TEST(many_small_files_are_also_flushed_meanwhile)
{
    dc_autoclose int tmp = open("/tmp", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct archive_run r;
    struct t_tar t = {0};
    char name[16];

    if (!dc_fs_has_trait(tmp, DC_FS_LOCAL))
        skip_as_not_applicable("/tmp is not a known local file system");
    archive_run_init(&r);
    for (unsigned i = 0; i <= BACKGROUND_FLUSH_BYTES / DC_MIB; i++) {
        (void)snprintf(name, sizeof name, "%u", i);
        t_tar_add(&t, &(struct t_tar_entry){.name = name, .size = DC_MIB});
    }
    t_tar_end(&t);
    syncfs_calls = 0;
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(syncfs_calls, 2);
    assert_int_not_equal(first_flushed, last_flushed);
    syncfs_calls = 0;
    first_syncfs_error = ENOSPC;
    archive_run(&r, t.data, t.len);
    first_syncfs_error = 0;
    assert_int_equal(r.err.kind, DC_NO_SPACE);
    free(t.data);
    archive_run_done(&r);
}

TEST(target_must_be_an_existing_directory)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    archive_sample(&t);
    archive_run(&r, t.data, t.len);
    const char dir[] = "/large";
    strncat(r.dir, dir, sizeof r.dir - strlen(r.dir) - 1);
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_BAD_INPUT);
    r.dir[strlen(r.dir) - 1] = 'f';
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_NOT_FOUND);
    r.dir[strlen(r.dir) - strlen(dir)] = '\0';
    free(t.data);
    archive_run_done(&r);
}

/* --- A disk of 1 MiB --- */

TEST(full_disk_is_reported_as_no_space)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    if (mount("none", r.dir, "tmpfs", 0, "size=1m,nr_inodes=10") != 0) {
        archive_run_done(&r);
        skip_without("the permission to mount");
    }
    t_tar_add(&t, &(struct t_tar_entry){.name = "fits", .size = 1000});
    size_t one = t.len;
    t_tar_add(&t, &(struct t_tar_entry){.name = "does not", .size = 2 << 20});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_NO_SPACE);
    assert_non_null(strstr(r.err.msg, "entry does not: "));

    t.len = one;
    for (unsigned i = 0; i < 20; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "file-%u", i);
        t_tar_add(&t, &(struct t_tar_entry){.name = name, .text = ""});
    }
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_NO_SPACE);
    assert_int_equal(umount2(r.dir, MNT_DETACH), 0);
    free(t.data);
    archive_run_done(&r);
}
