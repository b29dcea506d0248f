// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_driver_grow.c - expanding volumes that are in use, and a full or missing data disk.
 */
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/fs.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "attach/paths.h"
#include "base/num.h"
#include "driver_fixture.h"
#include "lib/test.h"

/* google.golang.org/grpc/codes */
enum {
    OK = 0,
    INVALID = 3,
    NOT_FOUND = 5,
    DENIED = 7,
    EXHAUSTED = 8,
    PRECONDITION = 9,
    OUT_OF_RANGE = 11,
    UNAVAILABLE = 14
};

#define SMALL (16 * DC_MIB)
#define SIZE  (300 * DC_MIB)
#define MORE  (1000 * DC_MIB)

static const struct use block = {.block = true};

struct fixture {
    struct driver d;
    char id[DRIVER_ID], stage[128], target[128], other[128];
};

static void fixture_open(struct fixture *b, uint64_t size)
{
    *b = (struct fixture){0};
    driver_open_as(&b->d, "node-a");
    assert_int_equal(driver_create(&b->d, "volume", size, b->id), OK);
    (void)snprintf(b->stage, sizeof b->stage, "%s/stage", b->d.dir);
    (void)snprintf(b->target, sizeof b->target, "%s/target", b->d.dir);
    (void)snprintf(b->other, sizeof b->other, "%s/other", b->d.dir);
    assert_int_equal(mkdir(b->stage, 0750), 0);
}

static void fixture_close(struct fixture *b)
{
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->other), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), OK);
    assert_int_equal(driver_delete(&b->d, b->id), OK);
    driver_close(&b->d);
}

static void stage_and_publish(struct fixture *b, struct use how)
{
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, how), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, how), OK);
}

static uint64_t device_bytes(const char *path)
{
    uint64_t bytes = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    assert_true(fd >= 0);
    assert_int_equal(ioctl(fd, BLKGETSIZE64, &bytes), 0);
    assert_int_equal(close(fd), 0);
    return bytes;
}

static uint64_t fs_bytes(const char *path)
{
    struct statvfs vfs;

    assert_int_equal(statvfs(path, &vfs), 0);
    return (uint64_t)vfs.f_blocks * vfs.f_frsize;
}

TEST(validates_the_requested_size)
{
    struct fixture b;
    uint64_t got = 0;

    fixture_open(&b, SMALL);
    assert_int_equal(driver_expand(&b.d, "", SMALL, 0, &got), INVALID);
    assert_int_equal(driver_expand(&b.d, "vol-1", SMALL, 0, &got), NOT_FOUND);
    assert_int_equal(driver_expand(&b.d, b.id, 0, 0, &got), INVALID);
    assert_int_equal(driver_expand(&b.d, b.id, SMALL, SMALL - 1, &got), OUT_OF_RANGE);
    assert_int_equal(driver_expand(&b.d, b.id, 0, SMALL - 512, &got), OUT_OF_RANGE);
    assert_non_null(strstr(b.d.why, "cannot shrink"));
    assert_int_equal(driver_expand(&b.d, b.id, INT64_MAX, 0, &got), OUT_OF_RANGE);
    assert_int_equal(driver_expand(&b.d, b.id, SMALL - 1, 0, &got), OK);
    assert_int_equal(got, SMALL); /* It is already large enough. */
    assert_int_equal(driver_expand(&b.d, b.id, SMALL + 1, SMALL + 1, &got), OK);
    /* The exact size, although the image has whole sectors. */
    assert_int_equal(got, SMALL + 1);
    assert_int_equal(driver_expand(&b.d, b.id, SMALL + 1, SMALL + 1, &got), OK);
    assert_int_equal(got, SMALL + 1);
    stage_and_publish(&b, block);
    assert_int_equal(device_bytes(b.target), SMALL + 512);
    fixture_close(&b);
}

TEST(expands_a_block_volume_that_is_open)
{
    const struct use shared = {
        .block = true,
        .mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__MULTI_NODE_MULTI_WRITER};
    struct use reader = shared;
    struct fixture b;
    uint64_t got = 0;
    char word[8] = "";

    reader.readonly = true;
    fixture_open(&b, SMALL);
    stage_and_publish(&b, shared);
    assert_int_equal(driver_publish(&b.d, b.id, b.stage, b.other, reader), OK);
    int fd = open(b.target, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, "before", 6, SMALL - 6), 6);

    assert_int_equal(driver_expand_at(&b.d, b.id, b.target, MORE, &got), OUT_OF_RANGE);
    assert_int_equal(driver_expand(&b.d, b.id, MORE, 0, &got), OK);
    /* The loop device has not grown with its file. */
    assert_int_equal(device_bytes(b.target), SMALL);
    assert_int_equal(driver_expand_at(&b.d, b.id, b.d.dir, MORE, &got), NOT_FOUND);
    assert_int_equal(driver_expand_at(&b.d, b.id, "", MORE, &got), INVALID);
    assert_int_equal(driver_expand_at(&b.d, b.id, b.target, 0, &got), OK);
    assert_int_equal(got, MORE);
    assert_int_equal(device_bytes(b.target), MORE);
    assert_int_equal(device_bytes(b.other), MORE); /* The read-only device grows too. */
    assert_int_equal(driver_expand_at(&b.d, b.id, b.stage, MORE, &got), OK);
    /* The descriptor was opened before the expansion. */
    assert_int_equal(pwrite(fd, "behind", 6, MORE - 6), 6);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(close(fd), 0);

    driver_crash(&b.d);
    fd = open(b.other, O_RDONLY | O_CLOEXEC);
    assert_int_equal(pread(fd, word, 6, SMALL - 6), 6);
    assert_string_equal(word, "before");
    assert_int_equal(pread(fd, word, 6, MORE - 6), 6);
    assert_string_equal(word, "behind");
    assert_int_equal(close(fd), 0);
    fixture_close(&b);
}

TEST(expands_xfs_through_a_read_only_target)
{
    struct use reader = {.fs = "xfs", .readonly = true};
    struct fixture b;
    uint64_t got = 0;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, reader);
    uint64_t before = fs_bytes(b.target);
    assert_int_equal(driver_expand(&b.d, b.id, MORE, 0, &got), OK);
    /* The target is read-only, but the staged file system is writable. */
    assert_int_equal(driver_expand_at(&b.d, b.id, b.target, MORE, &got), OK);
    assert_true(fs_bytes(b.target) >= before + (MORE - SIZE) * 9 / 10);
    assert_int_equal(driver_expand_at(&b.d, b.id, b.target, MORE, &got), OK);
    fixture_close(&b);
}

/* Without CAP_SYS_RESOURCE, the error says what is missing, and no data is lost. */
TEST(expands_ext4_or_reports_the_missing_capability)
{
    bool may = prctl(PR_CAPBSET_READ, CAP_SYS_RESOURCE, 0, 0, 0) == 1;
    struct fixture b;
    uint64_t got = 0;

    fixture_open(&b, SMALL);
    stage_and_publish(&b, (struct use){.fs = "ext4"});
    uint64_t before = fs_bytes(b.target);
    assert_int_equal(driver_expand(&b.d, b.id, MORE, 0, &got), OK);
    int status = driver_expand_at(&b.d, b.id, b.target, MORE, &got);
    if (may) {
        assert_int_equal(status, OK);
        assert_true(fs_bytes(b.target) >= before + (MORE - SMALL) * 9 / 10);
        assert_int_equal(driver_expand_at(&b.d, b.id, b.target, MORE, &got), OK);
    } else {
        assert_int_equal(status, DENIED);
        assert_non_null(strstr(b.d.why, "CAP_SYS_RESOURCE"));
        assert_int_equal(fs_bytes(b.target), before);
    }
    fixture_close(&b);
}

TEST(refuses_to_expand_a_read_only_file_system)
{
    const struct use readonly = {.fs = "xfs", .flag = "ro"};
    struct fixture b;
    uint64_t got = 0;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, readonly);
    assert_int_equal(driver_expand(&b.d, b.id, MORE, 0, &got), OK);
    assert_int_equal(driver_expand_at(&b.d, b.id, b.target, MORE, &got), PRECONDITION);
    assert_non_null(strstr(b.d.why, "read-only"));
    fixture_close(&b);
}

/* A crash after growing the image, but before saving the record, leaves the image too long. */
TEST(restart_undoes_an_interrupted_expansion)
{
    struct fixture b;
    char image[256];
    struct stat st;

    fixture_open(&b, SMALL);
    (void)snprintf(image, sizeof image, "%s/volumes/%s/image", b.d.data, b.id);
    assert_int_equal(truncate(image, MORE), 0);
    driver_crash(&b.d);
    assert_int_equal(stat(image, &st), 0);
    assert_int_equal(st.st_size, SMALL);

    /* The driver never truncates data, wherever it came from. */
    int fd = open(image, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "x", 1, MORE), 1);
    assert_int_equal(close(fd), 0);
    driver_crash(&b.d);
    assert_int_equal(stat(image, &st), 0);
    assert_int_equal(st.st_size, MORE + 1);
    assert_int_equal(truncate(image, SMALL), 0);
    fixture_close(&b);
}

/* --- The data disk --- */

/* Puts the driver's data directory on a separate file system of this many MiB. */
static void open_on_disk(struct fixture *b, int mib)
{
    char options[32];

    *b = (struct fixture){0};
    driver_open_as(&b->d, "node-a");
    assert_int_equal(kill(b->d.pid, SIGKILL), 0);
    driver_wait_killed(&b->d);
    (void)snprintf(options, sizeof options, "size=%dm", mib);
    assert_int_equal(mount("tmpfs", b->d.data, "tmpfs", 0, options), 0);
    driver_start(&b->d);
    assert_int_equal(driver_create(&b->d, "volume", SMALL, b->id), OK);
    (void)snprintf(b->stage, sizeof b->stage, "%s/stage", b->d.dir);
    (void)snprintf(b->target, sizeof b->target, "%s/target", b->d.dir);
    (void)snprintf(b->other, sizeof b->other, "%s/other", b->d.dir);
    assert_int_equal(mkdir(b->stage, 0750), 0);
}

static void close_on_disk(struct fixture *b)
{
    assert_int_equal(driver_count_loops(&b->d), 0);
    assert_int_equal(kill(b->d.pid, SIGKILL), 0);
    driver_wait_killed(&b->d);
    assert_int_equal(umount2(b->d.data, MNT_DETACH), 0);
    driver_start(&b->d);
    driver_close(&b->d);
}

static void fill_disk(const char *file)
{
    static char zeros[64 * 1024];
    int fd = open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    assert_true(fd >= 0);
    for (size_t size = sizeof zeros; size >= 4096; size /= 2)
        while (write(fd, zeros, size) > 0)
            ;
    assert_int_equal(close(fd), 0);
}

TEST(full_disk_fails_requests_but_allows_cleanup)
{
    const struct use shared = {
        .block = true,
        .mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__MULTI_NODE_MULTI_WRITER};
    char file[160], id[DRIVER_ID];
    struct fixture b;
    uint64_t got = 0;

    open_on_disk(&b, 40);
    stage_and_publish(&b, shared);
    (void)snprintf(file, sizeof file, "%s/filler", b.d.data);
    fill_disk(file);
    assert_int_equal(driver_create(&b.d, "second", SMALL, id), EXHAUSTED);
    assert_non_null(strstr(b.d.why, "disk is full"));
    assert_int_equal(driver_expand(&b.d, b.id, MORE, 0, &got), EXHAUSTED);
    assert_non_null(strstr(b.d.why, "disk is full"));
    assert_int_equal(driver_publish(&b.d, b.id, b.stage, b.other, shared), EXHAUSTED);
    assert_int_not_equal(access(b.other, F_OK), 0);

    /* Unpublishing and unstaging need no free space. */
    assert_int_equal(driver_unpublish(&b.d, b.id, b.target), OK);
    assert_int_equal(driver_unstage(&b.d, b.id, b.stage), OK);
    fill_disk(file); /* Removing a record has freed some space. */
    assert_int_equal(driver_stage(&b.d, b.id, b.stage, shared), EXHAUSTED);
    assert_int_equal(driver_count_loops(&b.d), 0);
    assert_int_equal(driver_delete(&b.d, b.id), OK);
    close_on_disk(&b);
}

TEST(unmounted_data_disk_makes_calls_unavailable)
{
    struct fixture b;
    uint64_t got = 0;
    char id[DRIVER_ID];

    open_on_disk(&b, 40);
    assert_int_equal(umount2(b.d.data, MNT_DETACH), 0);
    assert_int_equal(driver_stage(&b.d, b.id, b.stage, block), UNAVAILABLE);
    assert_non_null(strstr(b.d.why, "mount its disk again"));
    assert_int_equal(driver_expand(&b.d, b.id, MORE, 0, &got), UNAVAILABLE);
    assert_int_equal(driver_unpublish(&b.d, b.id, b.target), UNAVAILABLE);
    assert_int_equal(driver_unstage(&b.d, b.id, b.stage), UNAVAILABLE);
    assert_int_equal(driver_create(&b.d, "second", SMALL, id), UNAVAILABLE);
    assert_int_equal(driver_delete(&b.d, b.id), UNAVAILABLE);
    assert_int_equal(kill(b.d.pid, SIGKILL), 0);
    driver_wait_killed(&b.d);
    driver_start(&b.d);
    driver_close(&b.d);
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
