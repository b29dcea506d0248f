// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_qcow2_tables.c - constructed L1 and L2 tables, valid and invalid. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/stage.h"
#include "lib/image_read.h"
#include "lib/qcow2_make.h"
#include "lib/test.h"

#define CLUSTER (4 * DC_KIB)

static int reads_by(const struct t_qcow2 *q, bool stream, struct dc_err *err)
{
    const struct t_image_ways options = {
        .fragment = 7777, .wait_every = 3, .block = 4096, .stream = stream};
    struct t_image_result got;

    *err = (struct dc_err){0};
    if (t_image_read(q->file, q->len, &options, &got, err) != 0)
        return -1;
    assert_int_equal(got.came, q->size);
    assert_memory_equal(got.bytes, q->volume, q->size);
    free(got.bytes);
    return 0;
}

/* Also checks that a stream is refused for the same reason. */
static int reads(const struct t_qcow2 *q, struct dc_err *err)
{
    struct dc_err again = {0};
    int rc = reads_by(q, false, err);

    if (rc != reads_by(q, true, &again) || !strstr(again.msg, err->msg))
        fail_msg("'%s' by range, '%s' as a stream", err->msg, again.msg);
    return rc;
}

/* An image of version 3 with 4 KiB clusters, of which 0, 1 and 2 are data. */
static void usual(struct t_qcow2 *q)
{
    t_qcow2_new(q, 3, 12, false, 3 * DC_MIB);
    for (unsigned i = 0; i < 3; i++) {
        (void)t_qcow2_entry(q, i);
        t_qcow2_data(q, i, t_qcow2_alloc(q, 1), i + 1);
    }
    (void)t_qcow2_entry(q, 512); /* a second, empty table */
}

enum where { L1_0, L1_1, L2_1 };

static const struct refusal {
    const char *text;
    enum where where;
    uint64_t value;
    enum dc_err_kind kind;
} refusals[] = {
    {"entry 0 of the L1 table has reserved bits", L1_0, 1, DC_CORRUPT},
    {"entry 1 of the L1 table has reserved bits", L1_1, 1ull << 56, DC_CORRUPT},
    {"L2 table 0 is at 512", L1_0, 512, DC_CORRUPT},
    {"the file ends at", L1_1, 1ull << 40, DC_CORRUPT},
    {"overlaps the L1 table", L1_0, CLUSTER, DC_CORRUPT},
    {"L2 tables 0 and 1 are both at 8192", L1_1, 2 * CLUSTER, DC_CORRUPT},
    {"offset 4096 has reserved bits", L2_1, 2, DC_CORRUPT},
    {"offset 4096 has reserved bits", L2_1, 1ull << 8, DC_CORRUPT},
    {"offset 4096 has reserved bits", L2_1, 1ull << 61, DC_CORRUPT},
    {"offset 4096 is at 4608; expected a multiple", L2_1, 4608, DC_CORRUPT},
    {"has no file offset", L2_1, T_QCOW2_COPIED, DC_CORRUPT},
    {"offset 4096 is at 1099511627776, but the file ends", L2_1, 1ull << 40, DC_CORRUPT},
    {"offset 4096 is at 1099511627776, but the file ends", L2_1, T_QCOW2_PACKED | 1ull << 40,
     DC_CORRUPT},
    {"compressed cluster for volume offset 4096", L2_1, T_QCOW2_PACKED | 100, DC_CORRUPT},
};

TEST(invalid_table_entries_are_refused)
{
    for (size_t i = 0; i < DC_LEN(refusals); i++) {
        const struct refusal *r = &refusals[i];
        struct t_qcow2 q;
        struct dc_err err;

        usual(&q);
        t_qcow2_put64(&q,
                      r->where == L1_0   ? q.l1
                      : r->where == L1_1 ? q.l1 + 8
                                         : t_qcow2_entry(&q, 1),
                      r->value);
        if (reads(&q, &err) == 0 || err.kind != r->kind || !strstr(err.msg, r->text))
            fail_msg("refusal %zu (%s): %s", i, r->text, err.msg);
        t_qcow2_free(&q);
    }
}

/*
 * The zero flag needs version 3, and is not valid in extended entries, whose bitmap has its own
 * rules.
 */
TEST(entry_flags_depend_on_the_version)
{
    static const struct {
        unsigned version;
        bool extended;
        uint64_t entry, bitmap;
        const char *text;
    } rows[] = {
        {2, false, 1, 0, "reserved bits"},
        {3, true, 1, 0, "reserved bits"},
        {3, true, 1 << 14, 0x0000000100000001, "both data and zeros"},
        {3, true, 0, 1, "has no file offset"},
        {3, true, T_QCOW2_PACKED | 1 << 14, 1, "reserved bits"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_qcow2 q;
        struct dc_err err;

        t_qcow2_new(&q, rows[i].version, 14, rows[i].extended, DC_MIB);
        t_qcow2_data(&q, 0, t_qcow2_alloc(&q, 4), 1);
        uint64_t at = t_qcow2_entry(&q, 0);
        t_qcow2_put64(&q, at, rows[i].entry);
        if (rows[i].extended)
            t_qcow2_put64(&q, at + 8, rows[i].bitmap);
        assert_int_equal(reads(&q, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        if (!strstr(err.msg, rows[i].text))
            fail_msg("row %zu: %s", i, err.msg);
        t_qcow2_free(&q);
    }
}

/* With 512-byte clusters, a compressed entry has room for offsets that are too large. */
TEST(oversized_compressed_offset_is_refused)
{
    struct t_qcow2 q;
    struct dc_err err;

    t_qcow2_new(&q, 3, 9, false, 4096);
    t_qcow2_put64(&q, t_qcow2_entry(&q, 0), T_QCOW2_PACKED | 1ull << 56);
    assert_int_equal(reads(&q, &err), -1);
    assert_non_null(strstr(err.msg, "reserved bits"));
    t_qcow2_free(&q);
}

TEST(unusual_but_valid_entries_are_accepted)
{
    struct t_qcow2 q;
    struct dc_err err;

    usual(&q);
    assert_int_equal(reads(&q, &err), 0);

    /* A zero cluster may keep an offset, even an invalid one. Readers ignore bit 63. */
    t_qcow2_put64(&q, t_qcow2_entry(&q, 1), (1ull << 40) | 1);
    memset(q.volume + CLUSTER, 0, CLUSTER);
    t_qcow2_put64(&q, t_qcow2_entry(&q, 2),
                  t_qcow2_get64(&q, t_qcow2_entry(&q, 2)) & ~T_QCOW2_COPIED);
    assert_int_equal(reads(&q, &err), 0);

    /* Two guest clusters in one host cluster, and one in the second L2 table. */
    uint64_t shared = t_qcow2_get64(&q, t_qcow2_entry(&q, 0));
    t_qcow2_put64(&q, t_qcow2_entry(&q, 9), shared);
    t_qcow2_put64(&q, t_qcow2_entry(&q, 512), shared);
    memcpy(q.volume + 9 * CLUSTER, q.volume, CLUSTER);
    memcpy(q.volume + 512 * CLUSTER, q.volume, CLUSTER);
    assert_int_equal(reads_by(&q, false, &err), 0);
    assert_int_equal(reads_by(&q, true, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "twice"));
    t_qcow2_free(&q);

    /* A file that ends with the volume's last byte, in the middle of a cluster. */
    t_qcow2_new(&q, 2, 12, false, CLUSTER + 1000);
    t_qcow2_data(&q, 0, t_qcow2_alloc(&q, 1), 5);
    uint64_t last = t_qcow2_alloc(&q, 1);
    t_qcow2_data(&q, 1, last, 6);
    q.len = last + 1000;
    assert_int_equal(reads(&q, &err), 0);
    q.len--;
    assert_int_equal(reads(&q, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    t_qcow2_free(&q);
}

TEST(every_subcluster_pattern_is_read)
{
    static const uint32_t patterns[] = {0,          1,          0x80000000, 0x55555555,
                                        0xaaaaaaaa, 0x0ff00ff0, 0x7fffffff, UINT32_MAX};
    struct t_qcow2 q;
    struct dc_err err;

    for (unsigned bits = 14; bits <= 16; bits++) {
        t_qcow2_new(&q, 3, bits, true, (9ull << bits) - 700);
        for (unsigned i = 0; i < DC_LEN(patterns); i++)
            t_qcow2_sub(&q, i, t_qcow2_alloc(&q, 1), i + 1, patterns[i]);
        t_qcow2_sub(&q, 8, t_qcow2_alloc(&q, 1), 99, 0xf000000f);
        assert_int_equal(reads(&q, &err), 0);
        t_qcow2_free(&q);
    }
}

/* A table of 2^22 entries for a volume that needs one of them costs nothing. */
TEST(oversized_l1_table_is_accepted)
{
    struct t_qcow2 q;
    struct dc_err err;

    t_qcow2_new(&q, 3, 16, false, DC_MIB);
    t_qcow2_data(&q, 3, t_qcow2_alloc(&q, 1), 5);
    uint64_t l1 = t_qcow2_alloc(&q, 512), old = t_qcow2_get64(&q, q.l1);
    t_qcow2_put64(&q, l1, old);
    t_qcow2_put64(&q, 40, l1);
    t_qcow2_put32(&q, 36, 1 << 22);
    assert_int_equal(reads(&q, &err), 0);
    t_qcow2_free(&q);
}

static unsigned seeks;

int __real_dc_stage_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err);
int __wrap_dc_stage_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err);

int __wrap_dc_stage_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    seeks++;
    return __real_dc_stage_seek(st, off, len, err);
}

/* Small clusters need thousands of tables, each followed by space for its data. */
TEST(thousands_of_tables_need_few_seeks)
{
    enum { TABLES = 512 };

    for (unsigned bits = 9; bits <= 10; bits++) {
        const uint64_t covers = (1ull << bits) / 8;
        const struct t_image_ways options = {
            .block = 4096, .gap = DC_MIB, .fragment = 70000, .wait_every = 9};
        struct t_image_result got;
        struct dc_err err = {0};
        struct t_qcow2 q;

        t_qcow2_new(&q, 3, bits, false, TABLES * covers << bits);
        for (unsigned i = 0; i < TABLES; i++) {
            t_qcow2_data(&q, i * covers, t_qcow2_alloc(&q, 1), i);
            (void)t_qcow2_alloc(&q, covers - 1);
        }
        seeks = 0;
        assert_int_equal(t_image_read(q.file, q.len, &options, &got, &err), 0);
        assert_memory_equal(got.bytes, q.volume, q.size);
        assert_int_equal(seeks, 3); /* L1 and L2 tables, clusters */
        free(got.bytes);
        t_qcow2_free(&q);
    }
}
