// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_format.c - a file system is made once and never over data. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/num.h"
#include "csi/stage/prepare_fs.h"
#include "csi/system/filesystem.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

/* A volume whose image file replaces its device, since mkfs also works on files. */
struct bench {
    char dir[FIXTURE_DIR];
    char device[60]; /* "/proc/self/fd/N" */
    struct dc_csi_store *store;
    struct dc_volume v;
    int image;
    struct dc_err err;
};

static int bench_open(void **state)
{
    static struct bench b;

    b = (struct bench){.v = {.name = "v", .size = 8 * DC_MIB, .capacity = 8 * DC_MIB}};
    fixture_dir(b.dir);
    assert_int_equal(dc_volume_id(b.v.name, b.v.id, &b.err), 0);
    assert_int_equal(dc_store_open(b.dir, &b.store, &b.err), 0);
    assert_int_equal(dc_store_create(b.store, &b.v, &b.err), 0);
    assert_int_equal(dc_store_open_image(b.store, b.v.id, &b.image, &b.err), 0);
    (void)snprintf(b.device, sizeof b.device, "/proc/%d/fd/%d", (int)getpid(), b.image);
    *state = &b;
    return 0;
}

static int bench_close(void **state)
{
    struct bench *b = *state;

    (void)close(b->image);
    dc_store_close(b->store);
    fixture_remove(b->dir);
    return 0;
}

static void write_at(const struct bench *b, off_t off, const char *text)
{
    assert_int_equal(pwrite(b->image, text, strlen(text), off), strlen(text));
}

TEST_WITH(image_content_is_recognised, bench_open, bench_close)
{
    static const struct {
        off_t off;
        const char *text;
        enum dc_content content;
    } cases[] = {
        {0, "XFSB", DC_CONTENT_XFS},
        {1080, "\x53\xef", DC_CONTENT_EXT},
        {0, "something", DC_CONTENT_OTHER},
        {4 * 1024 * 1024, "far away", DC_CONTENT_OTHER},
    };
    struct bench *b = *state;
    enum dc_content got;

    assert_int_equal(dc_content_probe(b->image, &got, &b->err), 0);
    assert_int_equal(got, DC_CONTENT_EMPTY);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        assert_int_equal(ftruncate(b->image, 0), 0);
        assert_int_equal(ftruncate(b->image, 8 * 1024 * 1024), 0);
        write_at(b, cases[i].off, cases[i].text);
        assert_int_equal(dc_content_probe(b->image, &got, &b->err), 0);
        assert_int_equal(got, cases[i].content);
    }
}

TEST_WITH(empty_volume_is_formatted_once, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume stored;
    enum dc_content got;

    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "", "ext4", &b->err), 0);
    assert_string_equal(b->v.fs, "ext4");
    assert_int_equal(dc_content_probe(b->image, &got, &b->err), 0);
    assert_int_equal(got, DC_CONTENT_EXT);
    assert_int_equal(dc_store_load(b->store, b->v.id, &stored, &b->err), 0);
    assert_string_equal(stored.fs, "ext4");
    assert_string_equal(stored.formatting, "");

    write_at(b, 1024 * 1024, "user data");
    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "ext4", "ext4", &b->err), 0);
    char data[10] = "";
    assert_int_equal(pread(b->image, data, 9, 1024 * 1024), 9);
    assert_string_equal(data, "user data");
}

TEST_WITH(other_file_system_than_requested_is_refused, bench_open, bench_close)
{
    struct bench *b = *state;

    (void)snprintf(b->v.fs, sizeof b->v.fs, "ext4");
    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "xfs", "ext4", &b->err), -1);
    assert_int_equal(b->err.kind, DC_PRECONDITION);
}

TEST_WITH(data_is_never_formatted_over, bench_open, bench_close)
{
    struct bench *b = *state;
    char data[10] = "";

    write_at(b, 0, "user data");
    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "ext4", "ext4", &b->err), -1);
    assert_int_equal(b->err.kind, DC_PRECONDITION);
    assert_int_equal(pread(b->image, data, 9, 0), 9);
    assert_string_equal(data, "user data");
}

TEST_WITH(foreign_file_system_is_recognised, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume stored;

    assert_int_equal(dc_make_fs("ext4", b->device, b->image, &b->err), 0);
    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "", "ext4", &b->err), 0);
    assert_int_equal(dc_store_load(b->store, b->v.id, &stored, &b->err), 0);
    assert_string_equal(stored.fs, "ext4");
}

/* A crash in mkfs leaves half a file system, and a record of the unfinished format. */
TEST_WITH(interrupted_format_is_repeated, bench_open, bench_close)
{
    struct bench *b = *state;

    write_at(b, 0, "half a file system");
    (void)snprintf(b->v.formatting, sizeof b->v.formatting, "ext4");
    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "ext4", "ext4", &b->err), 0);
    assert_string_equal(b->v.fs, "ext4");
    assert_string_equal(b->v.formatting, "");
}

TEST_WITH(volume_too_small_for_xfs_is_refused, bench_open, bench_close)
{
    struct bench *b = *state;

    assert_int_equal(
        dc_format_volume(b->store, &b->v, b->image, b->device, "xfs", "ext4", &b->err), -1);
    assert_int_equal(b->err.kind, DC_NO_SPACE);
}

TEST_WITH(xfs_has_only_features_of_linux_5_10, bench_open, bench_close)
{
    /* The low byte of sb_features_incompat; ftype, sparse inodes, meta UUID and bigtime. */
    enum { INCOMPATIBLE_FEATURES_AT = 219, KNOWN_FEATURES = 0x0f };
    struct bench *b = *state;
    uint8_t superblock[512];

    assert_int_equal(ftruncate(b->image, 320 * DC_MIB), 0);
    assert_int_equal(dc_make_fs("xfs", b->device, b->image, &b->err), 0);
    assert_int_equal(pread(b->image, superblock, sizeof superblock, 0), sizeof superblock);
    assert_memory_equal(superblock, "XFSB", 4);
    assert_int_equal(superblock[INCOMPATIBLE_FEATURES_AT] & ~KNOWN_FEATURES, 0);
}

TEST_WITH(mkfs_failure_is_quoted, bench_open, bench_close)
{
    struct bench *b = *state;

    assert_int_equal(dc_make_fs("xfs", b->device, b->image, &b->err), -1);
    assert_int_equal(b->err.kind, DC_DEVICE);
    assert_non_null(strstr(b->err.msg, "mkfs.xfs: exit 1"));
    dc_err_clear(&b->err);
    assert_int_equal(dc_make_fs("ext4", "/dev/nowhere", b->image, &b->err), -1);
    assert_non_null(strstr(b->err.msg, "/dev/nowhere"));
}

/* The mkfs of a killed driver holds its own lock, which is not the loop device's. */
TEST_WITH(mkfs_of_a_killed_driver_is_awaited, bench_open, bench_close)
{
    struct bench *b = *state;
    char path[40];

    assert_int_equal(flock(b->image, LOCK_EX | LOCK_NB), 0);
    assert_int_equal(dc_make_fs("ext4", b->device, b->image, &b->err), -1);
    assert_int_equal(b->err.kind, DC_BUSY);
    dc_err_clear(&b->err);
    assert_int_equal(flock(b->image, LOCK_UN), 0);
    assert_int_equal(dc_make_fs("ext4", b->device, b->image, &b->err), 0);

    /* No lock remains. */
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", b->image);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(flock(fd, LOCK_EX | LOCK_NB), 0);
    assert_int_equal(close(fd), 0);
}
