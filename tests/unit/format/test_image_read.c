// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_image_read.c - constructed qcow2 layouts, in every way of reading. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/image_read.h"
#include "lib/qcow2_make.h"
#include "lib/test.h"

static void same(const struct t_qcow2 *q, const struct t_image_ways *options, const char *what)
{
    struct t_image_result got;
    struct dc_err err = {0};

    if (t_image_read(q->file, q->len, options, &got, &err) != 0)
        fail_msg("%s: %s", what, err.msg);
    assert_int_equal(got.came, q->size);
    assert_memory_equal(got.bytes, q->volume, q->size);
    free(got.bytes);
}

/* Reads with sources that keep 0 to 8 buffers, and with and without waiting. */
static void all_ways(const struct t_qcow2 *q, uint32_t block, const char *what)
{
    static const size_t fragments[] = {0, 1, 7, 4096};

    for (unsigned i = 0; i < 9 * 4; i++) {
        struct t_image_ways options = {
            .keeps = i / 4,
            .keep = i % 4 > 0,
            .patient = i % 4 > 1,
            .wait_every = i % 4 > 2 ? 3 : 0,
            .fragment = i / 4 > 0 ? 0 : fragments[i % 4],
            .block = block,
            .cap = i % 2 ? 16 * 1024 : 128 * 1024,
            .threads = 1 + i % 2,
        };
        same(q, &options, what);
        options.stream = true;
        same(q, &options, what);
    }
}

TEST(clusters_in_any_order_are_read)
{
    static const uint8_t order[] = {7, 3, 4, 5, 0, 9, 1, 14, 2, 15, 13, 12};
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 14, false, 16 << 14);
    for (unsigned i = 0; i < DC_LEN(order); i++) {
        (void)t_qcow2_alloc(&q, i % 3 == 2 ? 70 : i % 2);
        t_qcow2_data(&q, order[i], t_qcow2_alloc(&q, 1), i + 1);
    }
    all_ways(&q, 512, "scattered");
    all_ways(&q, 16384, "scattered, large blocks");
    t_qcow2_free(&q);
}

TEST(small_clusters_are_gathered_into_blocks)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 9, false, 512 * 201 - 100);
    for (unsigned i = 0; i < 200; i++) {
        if (i * 7 % 5 == 2 || i * 11 % 7 == 1)
            continue;
        (void)t_qcow2_entry(&q, i * 67 % 201);
        if (i % 4 == 1)
            (void)t_qcow2_packed(&q, i * 67 % 201, t_qcow2_alloc(&q, 1) + i % 100, i);
        else
            t_qcow2_data(&q, i * 67 % 201, t_qcow2_alloc(&q, 1), i);
    }
    all_ways(&q, 512, "one by one");
    all_ways(&q, 4096, "mixed");
    t_qcow2_free(&q);
}

/* The compressed clusters are tiny, and their guest offsets are in any order. */
TEST(compressed_clusters_may_share_a_sector)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 12, false, 512 * 4096 - 99);
    (void)t_qcow2_entry(&q, 0);
    uint64_t at = t_qcow2_alloc(&q, 1) + 17;
    for (unsigned i = 0; i < 200; i++) {
        at = t_qcow2_packed(&q, i * 7 % 200 * 2, at, i);
        if (i % 50 == 49)
            at = t_qcow2_alloc(&q, 1 + i * 8) + i;
        if (i % 60 == 59) {
            at = t_qcow2_alloc(&q, 1);
            t_qcow2_data(&q, 401 + i / 60, at, i);
            at += 4096;
        }
    }
    (void)t_qcow2_packed(&q, 511, at, 5); /* the last cluster, which extends past the volume */
    all_ways(&q, 512, "shared sectors");
    all_ways(&q, 4096, "shared sectors, blocks");
    t_qcow2_free(&q);
}

TEST(compressed_cluster_may_be_referenced_many_times)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 16, false, 40 << 16);
    (void)t_qcow2_packed(&q, 0, t_qcow2_alloc(&q, 1) + 4711, 3);
    for (unsigned i = 1; i < 40; i += 2) {
        uint64_t entry = t_qcow2_entry(&q, i);

        t_qcow2_put64(&q, entry, t_qcow2_get64(&q, t_qcow2_entry(&q, 0)));
        memcpy(q.volume + (i << 16), q.volume, 1 << 16);
    }
    all_ways(&q, 512, "one for many");
    t_qcow2_free(&q);
}

TEST(damaged_compressed_cluster_is_reported_with_its_offset)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 16, false, 40 << 16);
    (void)t_qcow2_entry(&q, 0);
    uint64_t at = t_qcow2_alloc(&q, 1);
    for (unsigned i = 0; i < 40; i++)
        at = t_qcow2_packed(&q, i, at, i);
    uint64_t where = t_qcow2_get64(&q, t_qcow2_entry(&q, 21)) & 0xffffffff;
    memset(q.file + where, 0xff, 16);
    for (unsigned i = 0; i < 4; i++) {
        struct t_image_ways options = {.keeps = i % 2 * 3, .keep = i > 0, .whole = i == 3};
        struct t_image_result got;
        struct dc_err err = {0};

        assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        assert_non_null(strstr(err.msg, "volume offset 1376256"));
    }
    t_qcow2_free(&q);
}

TEST(small_memory_limit_reads_the_image_in_windows)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 9, false, 8000 * 512);
    for (unsigned i = 0; i < 8000; i += 2)
        (void)t_qcow2_entry(&q, i);
    for (unsigned i = 0; i < 4000; i++)
        t_qcow2_data(&q, i * 3 % 8000, t_qcow2_alloc(&q, 1), i);
    for (unsigned i = 0; i < 6; i++) {
        const struct t_image_ways options = {
            .memory = 1 << 16, .block = i % 2 ? 512 : 2048, .keeps = i, .keep = i > 2};
        struct t_image_result got;
        struct dc_err err = {0};

        assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), 0);
        assert_true(got.maps > 3);
        assert_int_equal(got.came, q.size);
        assert_memory_equal(got.bytes, q.volume, q.size);
        free(got.bytes);
    }
    t_qcow2_free(&q);
}

/* Durable: bytes 100000 to 300000 of each 500000. */
static bool durable(void *arg, uint64_t off, uint64_t *ret_len)
{
    uint64_t in = off % 500000;
    uint64_t end = in < 100000 ? 100000 : in < 300000 ? 300000 : 500000;

    (void)arg;
    if (end - in < *ret_len)
        *ret_len = end - in;
    return end == 300000;
}

TEST(durable_ranges_are_skipped)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 16, false, 60 << 16);
    for (unsigned i = 0; i < 20; i++)
        t_qcow2_data(&q, i + 7, t_qcow2_alloc(&q, 1), i);
    for (unsigned i = 0; i < 20; i++)
        (void)t_qcow2_packed(&q, i + 30, t_qcow2_alloc(&q, 1), i);
    for (unsigned block = 512; block <= 65536; block *= 128) {
        const struct t_image_ways options = {.durable = durable, .block = block};
        struct t_image_result got;
        struct dc_err err = {0};

        assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), 0);
        for (uint64_t at = 0; at < q.size; at++) {
            uint64_t one = 1;
            bool missing = got.bytes[at] != q.volume[at];

            if (missing && !durable(NULL, at, &one))
                fail_msg("byte %llu is missing", (unsigned long long)at);
        }
        /*
         * Only the partial blocks and clusters at the edges of durable ranges are read again.
         */
        uint64_t most = q.size - 8 * 200000 + 16 * 65536;
        assert_true(got.came < most && got.came >= q.size - 8 * 200000);
        free(got.bytes);
    }
    t_qcow2_free(&q);
}

/* Durable: all but the first and the last cluster of the zeros between two clusters of data. */
static bool durable_between(void *arg, uint64_t off, uint64_t *ret_len)
{
    uint64_t cluster = off >> 12, in = cluster % 13;
    uint64_t left = ((cluster + 1) << 12) - off;

    (void)arg;
    if (left < *ret_len)
        *ret_len = left;
    return in != 1 && in != 12;
}

/* Durable data is skipped even if there is no memory to split each extent in two. */
TEST(durable_data_is_skipped_with_little_memory)
{
    const struct t_image_ways options = {
        .durable = durable_between, .memory = 1 << 16, .block = 4096};
    struct t_image_result got;
    struct dc_err err = {0};
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 12, false, (13 * 600) << 12);
    for (unsigned i = 0; i < 600; i++)
        t_qcow2_data(&q, 13 * i, t_qcow2_alloc(&q, 2), i);
    assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), 0);
    assert_int_equal(got.maps, 1);
    assert_int_equal(got.data, 0);
    assert_true(got.came >= 1200 << 12 && got.came < (12 * 600) << 12);
    for (uint64_t at = 0, one = 1; at < q.size; at += 4096)
        assert_true(got.bytes[at] == q.volume[at] || durable_between(NULL, at, &one));
    free(got.bytes);
    t_qcow2_free(&q);
}

TEST(single_pass_reads_each_byte_once_or_fails)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 16, false, 60 << 16);
    for (unsigned i = 0; i < 20; i++)
        t_qcow2_data(&q, i * 3 % 20, t_qcow2_alloc(&q, 1 + i % 2 * 20), i);
    uint64_t at = t_qcow2_alloc(&q, 1);
    for (unsigned i = 0; i < 40; i++)
        at = t_qcow2_packed(&q, 20 + i, at, i);
    (void)t_qcow2_alloc(&q, 3);
    for (unsigned i = 0; i < 9; i++) {
        const struct t_image_ways options = {
            .whole = true, .keeps = i, .keep = i > 2, .patient = i % 2, .cap = 1 << 18};
        struct t_image_ways seeking = options;
        struct t_image_result got;
        struct dc_err err = {0};

        seeking.whole = false;
        same(&q, &seeking, "not whole");
        assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), 0);
        assert_memory_equal(got.bytes, q.volume, q.size);
        assert_true(got.pulled >= q.len && got.pulled < q.len + 3 * 65536); /* and tables */
        free(got.bytes);
    }
    t_qcow2_put64(&q, t_qcow2_entry(&q, 5), t_qcow2_get64(&q, t_qcow2_entry(&q, 6)));
    const struct t_image_ways options = {.whole = true};
    struct t_image_result got;
    struct dc_err err = {0};
    assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    t_qcow2_free(&q);
}

/* However the clusters lie and however small the memory is, the file is read once. */
TEST(shuffled_clusters_are_read_once)
{
    enum { N = 4096, LITTLE = 65536 };
    const struct t_image_ways options = {.block = 4096, .memory = LITTLE};
    struct t_image_result got;
    struct dc_err err = {0};
    struct t_qcow2 q;

    t_qcow2_new(&q, 3, 12, false, (uint64_t)N << 12);
    for (unsigned i = 0; i < N; i++) {
        unsigned at = i * 1237 % N;

        (void)t_qcow2_entry(&q, at);
        t_qcow2_data(&q, at, t_qcow2_alloc(&q, 1), at + 1);
    }
    assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), 0);
    assert_memory_equal(got.bytes, q.volume, q.size);
    assert_true(got.maps > 2);
    assert_true(got.pulled < q.len + q.len / 8); /* and the tables for each window */
    free(got.bytes);
    t_qcow2_free(&q);
}
