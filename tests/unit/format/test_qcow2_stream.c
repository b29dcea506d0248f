// SPDX-License-Identifier: Apache-2.0
/*
 * unit/format/test_qcow2_stream.c - qcow2 images as streams: which data is spilled, and which
 * images are refused.
 */
#include <stdlib.h>
#include <string.h>

#include <sys/vfs.h>

#include "base/num.h"
#include "lib/image_read.h"
#include "lib/qcow2_make.h"
#include "lib/test.h"

enum { BITS = 12, CLUSTER = 1 << BITS, CLUSTERS = 1200, TABLE = CLUSTER / 8 };

/* Tables in front of their data, as qemu-img convert puts them. */
static void in_order(struct t_qcow2 *q)
{
    t_qcow2_new(q, 3, BITS, false, (uint64_t)CLUSTERS << BITS);
    for (unsigned i = 0; i < CLUSTERS; i++) {
        (void)t_qcow2_entry(q, i);
        if (i % 10 != 3)
            t_qcow2_data(q, i, t_qcow2_alloc(q, 1), i + 1);
    }
}

static int reads(const struct t_qcow2 *q, uint64_t spill, size_t memory, struct dc_err *err)
{
    const struct t_image_ways options = {
        .stream = true, .spill = spill, .memory = memory, .fragment = 10000, .block = 4096};
    struct t_image_result got;

    *err = (struct dc_err){0};
    if (t_image_read(q->file, q->len, &options, &got, err) != 0)
        return -1;
    assert_int_equal(got.came, q->size);
    assert_memory_equal(got.bytes, q->volume, q->size);
    assert_int_equal(got.pulled, q->len); /* each byte once */
    free(got.bytes);
    return 0;
}

/* The header, the L1 table and three L2 tables are spilled. */
TEST(ordered_image_spills_only_its_tables)
{
    struct t_qcow2 q;
    struct dc_err err;

    in_order(&q);
    assert_int_equal(reads(&q, 5 * CLUSTER, 0, &err), 0);
    assert_int_equal(reads(&q, 4 * CLUSTER, 0, &err), -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
    assert_non_null(strstr(err.msg, "more than 16384 bytes of temporary space in /"));
    t_qcow2_free(&q);
}

/* Compressed clusters, each right behind the other, as qemu-img convert -c puts them. */
static void packed_in_order(struct t_qcow2 *q)
{
    uint64_t at = 0;

    t_qcow2_new(q, 3, 16, false, 200 << 16);
    for (unsigned i = 0; i < 200; i++) {
        (void)t_qcow2_entry(q, i);
        if (i % 10 == 3)
            continue;
        if (i % 50 == 0)
            at = t_qcow2_alloc(q, 50);
        at = t_qcow2_packed(q, i, at, i + 1);
    }
}

TEST(image_is_read_without_memory_for_its_tables)
{
    struct t_qcow2 q;
    struct dc_err err;

    in_order(&q);
    assert_int_equal(reads(&q, 0, 64, &err), 0);
    assert_int_equal(reads(&q, 0, 4096, &err), 0);
    t_qcow2_free(&q);
}

/* Clusters in any order behind their tables, and little memory: nothing but the tables waits. */
TEST(scattered_clusters_after_their_tables_are_not_spilled)
{
    struct t_qcow2 q;
    struct dc_err err;

    t_qcow2_new(&q, 3, BITS, false, (uint64_t)CLUSTERS << BITS);
    for (unsigned i = 0; i < CLUSTERS; i += TABLE)
        (void)t_qcow2_entry(&q, i);
    for (unsigned i = 0; i < CLUSTERS; i++) {
        unsigned at = i * 7919 % CLUSTERS;

        t_qcow2_data(&q, at, t_qcow2_alloc(&q, 1), at + 1);
    }
    assert_int_equal(reads(&q, 5 * CLUSTER, 4096, &err), 0);
    t_qcow2_free(&q);
}

TEST(data_before_its_tables_is_spilled)
{
    struct t_qcow2 q;
    struct dc_err err;

    in_order(&q);
    for (unsigned i = 0; i < CLUSTERS; i += TABLE) {
        uint64_t to = t_qcow2_alloc(&q, 1), from = t_qcow2_entry(&q, i);

        memcpy(q.file + to, q.file + from, CLUSTER);
        t_qcow2_put64(&q, q.l1 + i / TABLE * 8, to | T_QCOW2_COPIED);
    }
    assert_int_equal(reads(&q, 0, 0, &err), 0);
    assert_int_equal(reads(&q, DC_MIB, 0, &err), -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
    t_qcow2_free(&q);
}

static fsblkcnt_t free_kib; /* 0 means as much as there is. */

int __real_fstatfs(int fd, struct statfs *fs);
int __wrap_fstatfs(int fd, struct statfs *fs);
int __wrap_fstatfs(int fd, struct statfs *fs)
{
    if (free_kib == 0)
        return __real_fstatfs(fd, fs);
    *fs = (struct statfs){.f_blocks = 1 << 20, .f_frsize = 1024, .f_bavail = free_kib};
    return 0;
}

TEST(l1_table_may_come_last)
{
    struct t_qcow2 q;
    struct dc_err err;

    in_order(&q);
    uint64_t l1 = t_qcow2_alloc(&q, 1);
    memcpy(q.file + l1, q.file + q.l1, CLUSTER);
    t_qcow2_put64(&q, 40, l1);
    assert_int_equal(reads(&q, 0, 0, &err), 0);
    t_qcow2_free(&q);
}

TEST(large_spill_file_leaves_the_last_space_to_small_ones)
{
    struct t_qcow2 small, large;
    struct dc_err err;

    in_order(&small);
    in_order(&large);
    uint64_t l1 = t_qcow2_alloc(&large, 1);
    memcpy(large.file + l1, large.file + large.l1, CLUSTER);
    t_qcow2_put64(&large, 40, l1);
    free_kib = 100;
    assert_int_equal(reads(&small, 0, 0, &err), 0);
    assert_int_equal(reads(&large, 0, 0, &err), -1);
    assert_non_null(strstr(err.msg, "has no space left"));
    free_kib = 0;
    t_qcow2_free(&small);
    t_qcow2_free(&large);
}

/* Data that went to the sink cannot be read again. That must be an error, never zeros. */
TEST(cluster_referenced_twice_is_refused)
{
    struct t_qcow2 q;
    struct dc_err err;

    in_order(&q);
    uint64_t host = t_qcow2_get64(&q, t_qcow2_entry(&q, 4));
    t_qcow2_put64(&q, t_qcow2_entry(&q, 1100), host); /* one cluster of data for two places */
    assert_int_equal(reads(&q, 0, 0, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    t_qcow2_free(&q);

    in_order(&q);
    host = t_qcow2_get64(&q, t_qcow2_entry(&q, 4)) & ~T_QCOW2_COPIED;
    t_qcow2_put64(&q, q.l1 + 16, host); /* a table in a cluster of data that has passed */
    assert_int_equal(reads(&q, 0, 0, &err), -1);
    assert_true(err.kind == DC_UNSUPPORTED || err.kind == DC_CORRUPT);
    t_qcow2_free(&q);

    in_order(&q);
    host = t_qcow2_get64(&q, t_qcow2_entry(&q, 4)) & ~T_QCOW2_COPIED;
    t_qcow2_put64(&q, t_qcow2_entry(&q, 1100), T_QCOW2_PACKED | (host + 5)); /* or packed */
    assert_int_equal(reads(&q, 0, 0, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    t_qcow2_free(&q);
}

TEST(truncated_stream_is_refused)
{
    struct t_qcow2 q;
    struct dc_err err;

    in_order(&q);
    for (size_t len = q.len - 1; len > 2 * CLUSTER; len -= len / 7) {
        q.len = len;
        assert_int_equal(reads(&q, 0, 0, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
    }
    t_qcow2_free(&q);
}

TEST(missing_temporary_directory_is_reported)
{
    struct t_qcow2 q;
    struct dc_err err;
    const char *tmp = getenv("TMPDIR");
    char *old = tmp ? strdup(tmp) : NULL;

    in_order(&q);
    setenv("TMPDIR", "/nowhere/at/all", 1);
    assert_int_equal(reads(&q, 0, 0, &err), -1);
    assert_non_null(strstr(err.msg, "temporary file in /nowhere/at/all"));
    if (old)
        setenv("TMPDIR", old, 1);
    else
        unsetenv("TMPDIR");
    free(old);
    t_qcow2_free(&q);
}

/* Only the tables and the last sector of each cluster are spilled. */
TEST(compressed_image_spills_little)
{
    struct t_qcow2 q;
    struct dc_err err;

    packed_in_order(&q);
    assert_true(q.len > 16 << 16);
    assert_int_equal(reads(&q, 5 << 16, 0, &err), 0);
    assert_int_equal(reads(&q, 0, 64, &err), 0);
    assert_int_equal(reads(&q, 0, 2048, &err), 0);
    t_qcow2_free(&q);
}

/* A compressed cluster with two references is read twice, and a damaged one is explained. */
TEST(shared_or_damaged_compressed_clusters_are_handled)
{
    struct t_qcow2 q;
    struct dc_err err;

    packed_in_order(&q);
    uint64_t entry = t_qcow2_get64(&q, t_qcow2_entry(&q, 7));
    t_qcow2_put64(&q, t_qcow2_entry(&q, 120), entry);
    memcpy(q.volume + (120 << 16), q.volume + (7 << 16), 1 << 16);
    assert_int_equal(reads(&q, 0, 0, &err), 0);
    memset(q.file + (entry & 0xffffffffffff) + 5, 0xff, 300);
    assert_int_equal(reads(&q, 0, 0, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    t_qcow2_free(&q);
}
