// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_store.c - volumes on disk, and what crashes leave of them. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "csi/store/store.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

struct bench {
    char dir[FIXTURE_DIR];
    struct dc_csi_store *store;
    struct dc_err err;
};

static int bench_open(void **state)
{
    static struct bench b;

    b = (struct bench){0};
    fixture_dir(b.dir);
    assert_int_equal(dc_store_open(b.dir, &b.store, &b.err), 0);
    *state = &b;
    return 0;
}

static int bench_close(void **state)
{
    struct bench *b = *state;

    dc_store_close(b->store);
    fixture_remove(b->dir);
    return 0;
}

static struct dc_volume volume_of(const char *name, uint64_t size)
{
    struct dc_volume v = {.size = size, .capacity = size};
    struct dc_err err = {0};

    (void)snprintf(v.name, sizeof v.name, "%s", name);
    assert_int_equal(dc_volume_id(name, v.id, &err), 0);
    return v;
}

static bool is_there(const struct bench *b, const char *below)
{
    char path[256];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/volumes/%s", b->dir, below);
    return lstat(path, &st) == 0;
}

TEST_WITH(volume_is_created_loaded_and_removed, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("../a/b", 1ull << 40),
                     got; /* sparse: larger than the disk */
    struct stat st;
    int fd;

    assert_int_equal(dc_store_load(b->store, v.id, &got, &b->err), -1);
    assert_int_equal(b->err.kind, DC_NOT_FOUND);
    dc_err_clear(&b->err);

    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    assert_int_equal(dc_store_load(b->store, v.id, &got, &b->err), 0);
    assert_string_equal(got.name, "../a/b");
    assert_int_equal(got.size, 1ull << 40);

    assert_int_equal(dc_store_open_image(b->store, v.id, &fd, &b->err), 0);
    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(st.st_size, 1ull << 40);
    assert_int_equal(st.st_blocks, 0);
    assert_int_equal(st.st_mode & 07777, 0600);
    assert_int_equal(close(fd), 0);

    assert_int_equal(dc_store_remove(b->store, v.id, &b->err), 0);
    assert_false(is_there(b, v.id));
    assert_int_equal(dc_store_remove(b->store, v.id, &b->err), 0);
    assert_int_equal(dc_store_remove(b->store, "../../etc", &b->err), 0);
    assert_int_equal(dc_store_load(b->store, "..", &got, &b->err), -1);
    assert_int_equal(b->err.kind, DC_NOT_FOUND);
}

TEST_WITH(oversized_volume_leaves_nothing_behind, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("huge", 1ull << 62);

    assert_int_equal(dc_store_create(b->store, &v, &b->err), -1);
    assert_int_equal(b->err.kind, DC_NO_SPACE); /* EFBIG: CSI's OUT_OF_RANGE */
    assert_false(is_there(b, v.id));
}

static void make(const struct bench *b, const char *name)
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/volumes/%s", b->dir, name);
    assert_int_equal(mkdir(path, 0700), 0);
    (void)snprintf(path, sizeof path, "%s/volumes/%s/image", b->dir, name);
    int fd = open(path, O_CREAT | O_WRONLY, 0600);
    assert_true(fd >= 0);
    assert_int_equal(close(fd), 0);
}

TEST_WITH(crash_leftovers_are_removed_at_the_start, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("kept", DC_MIB), got;
    char half[DC_VOLUME_ID + 8], gone[DC_VOLUME_ID + 8];

    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    (void)snprintf(half, sizeof half, "%s.new", v.id);
    (void)snprintf(gone, sizeof gone, "%s.del", v.id);
    make(b, half);
    make(b, gone);
    dc_store_close(b->store);
    b->store = NULL;

    assert_int_equal(dc_store_open(b->dir, &b->store, &b->err), 0);
    assert_false(is_there(b, half));
    assert_false(is_there(b, gone));
    assert_int_equal(dc_store_load(b->store, v.id, &got, &b->err), 0);
}

/* Those leftovers must not block the next call either. */
TEST_WITH(crash_leftovers_do_not_block_the_next_call, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("again", DC_MIB);
    char half[DC_VOLUME_ID + 8], gone[DC_VOLUME_ID + 8];

    (void)snprintf(half, sizeof half, "%s.new", v.id);
    (void)snprintf(gone, sizeof gone, "%s.del", v.id);
    make(b, half);
    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    assert_false(is_there(b, half));
    make(b, gone);
    assert_int_equal(dc_store_remove(b->store, v.id, &b->err), 0);
    assert_false(is_there(b, gone));
    assert_false(is_there(b, v.id));
}

TEST_WITH(second_driver_cannot_open_the_directory, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_csi_store *other = NULL;

    assert_int_equal(dc_store_open(b->dir, &other, &b->err), -1);
    assert_int_equal(b->err.kind, DC_BUSY);
    assert_null(other);
}

TEST_WITH(volumes_are_listed_in_order, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_ids ids = {0};
    char name[16];

    for (int i = 0; i < 5; i++) {
        (void)snprintf(name, sizeof name, "volume-%d", i);
        struct dc_volume v = volume_of(name, DC_MIB);
        assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    }
    assert_int_equal(dc_store_list(b->store, &ids, &b->err), 0);
    assert_int_equal(ids.n, 5);
    for (size_t i = 1; i < ids.n; i++)
        assert_true(strcmp(ids.id[i - 1], ids.id[i]) < 0);
    dc_ids_free(&ids);
}

TEST_WITH(mount_locations_are_saved_and_loaded, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("staged", DC_MIB);
    struct dc_csi_location place = {.path = (char[]){"/stage"}, .cap = "aa"};
    dc_autolocations struct dc_locations p = {0};
    dc_autolocations struct dc_locations got = {0};

    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    assert_int_equal(dc_store_load_locations(b->store, v.id, &got, &b->err), 0);
    assert_null(got.staged.path);
    dc_locations_stage(&p, &place);
    assert_int_equal(dc_store_save_locations(b->store, v.id, &p, &b->err), 0);
    assert_int_equal(dc_store_load_locations(b->store, v.id, &got, &b->err), 0);
    assert_string_equal(got.staged.path, "/stage");
}

/* A power loss just after the record was written leaves an empty file. */
TEST_WITH(empty_locations_file_is_not_damage, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("a", DC_MIB);
    dc_autolocations struct dc_locations got = {0};
    char path[256];

    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    (void)snprintf(path, sizeof path, "%s/volumes/%s/places.json", b->dir, v.id);
    assert_int_equal(close(creat(path, 0600)), 0);
    assert_int_equal(dc_store_load_locations(b->store, v.id, &got, &b->err), 0);
    assert_true(!got.staged.path && got.n == 0);
}

/* After the disk is lost, its volumes must not be reported as not found. */
TEST_WITH(lost_directory_is_reported_as_unavailable, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("lost", DC_MIB), got;
    char here[128], away[128];

    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    (void)snprintf(here, sizeof here, "%s/volumes", b->dir);
    (void)snprintf(away, sizeof away, "%s/elsewhere", b->dir);
    assert_int_equal(rename(here, away), 0);
    for (int i = 0; i < 2; i++) {
        dc_err_clear(&b->err);
        assert_int_equal(dc_store_load(b->store, v.id, &got, &b->err), -1);
        assert_int_equal(b->err.kind, DC_UNAVAILABLE);
        dc_err_clear(&b->err);
        assert_int_equal(dc_store_remove(b->store, v.id, &b->err), -1);
        assert_int_equal(b->err.kind, DC_UNAVAILABLE);
        dc_err_clear(&b->err);
        assert_int_equal(dc_store_create(b->store, &v, &b->err), -1);
        assert_int_equal(b->err.kind, DC_UNAVAILABLE);
        if (i == 0)
            assert_int_equal(mkdir(here, 0700), 0); /* another one in its place */
    }
}

TEST_WITH(damaged_volume_is_reported_and_can_be_removed, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_volume v = volume_of("damaged", DC_MIB), got;
    char path[256];

    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    (void)snprintf(path, sizeof path, "%s/volumes/%s/meta.json", b->dir, v.id);
    assert_int_equal(truncate(path, 10), 0);
    assert_int_equal(dc_store_load(b->store, v.id, &got, &b->err), -1);
    assert_int_equal(b->err.kind, DC_CORRUPT);
    dc_err_clear(&b->err);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(dc_store_load(b->store, v.id, &got, &b->err), -1);
    assert_int_equal(b->err.kind, DC_CORRUPT);
    dc_err_clear(&b->err);
    assert_int_equal(dc_store_remove(b->store, v.id, &b->err), 0);
}
