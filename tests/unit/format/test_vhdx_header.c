// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_vhdx_header.c - valid and invalid VHDX headers. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/vhdx.h"
#include "lib/image_read.h"
#include "lib/test.h"
#include "lib/vhdx_make.h"

static int check(const struct t_vhdx *v, struct dc_vhdx *x, struct dc_err *err)
{
    *err = (struct dc_err){0};
    if (dc_vhdx_parse_headers(v->file, DC_VHDX_FRONT_BYTES, x, err) != 0 ||
        x->metadata.off + DC_VHDX_METADATA_BYTES > v->len ||
        dc_vhdx_parse_metadata(v->file + x->metadata.off, DC_VHDX_METADATA_BYTES, x, err) != 0)
        return -1;
    return dc_vhdx_check(x, v->len, err);
}

TEST(valid_headers_are_accepted)
{
    for (uint32_t block = 1 << 20; block <= 256 << 20; block *= 4) {
        for (uint32_t sector = 512; sector <= 4096; sector *= 8) {
            const struct t_vhdx_ways options = {.blocks = "0.u",
                                                .block_bytes = block,
                                                .sector_bytes = sector,
                                                .less = 4096,
                                                .bat_first = sector == 512};
            struct t_vhdx v;
            struct dc_vhdx x;
            struct dc_err err;

            t_vhdx_new(&v, &options);
            assert_int_equal(check(&v, &x, &err), 0);
            assert_int_equal(x.virtual_bytes, 3ull * block - 4096);
            assert_int_equal(x.block_bytes, block);
            assert_int_equal(x.sector_bytes, sector);
            assert_int_equal(x.bat.off, v.bat);
            assert_int_equal(dc_vhdx_count_blocks(&x), 3);
            t_vhdx_free(&v);
        }
    }
}

enum { META = 2 << 20, ITEMS = META + 0x10000 };

/* A change to a valid image of 3 MiB, and the expected error. */
static const struct refusal {
    const char *text;
    uint64_t at;
    unsigned bytes;
    uint64_t value;
    enum dc_err_kind kind;
} refusals[] = {
    {"magic", 0, 1, 0, DC_CORRUPT},
    {"version 2", T_VHDX_HEADER_2 + 66, 2, 2, DC_UNSUPPORTED},
    {"region that this version does not support", T_VHDX_REGIONS + 16, 1, 0, DC_UNSUPPORTED},
    /* The test completes this change. */
    {"lists a region twice", T_VHDX_REGIONS + 8, 4, 2, DC_CORRUPT},
    {"no metadata", META, 1, 0, DC_CORRUPT},
    {"no metadata", META + 10, 2, 2048, DC_CORRUPT},
    {"metadata that this version does not support", META + 32, 1, 0, DC_UNSUPPORTED},
    {"specify its block size", META + 10, 2, 0, DC_CORRUPT},
    {"specify its disk size", META + 10, 2, 1, DC_CORRUPT},
    {"specify its sector size", META + 10, 2, 3, DC_CORRUPT},
    {"at an invalid offset", META + 48, 4, 0, DC_CORRUPT},
    {"at an invalid offset", META + 48, 4, UINT32_MAX, DC_CORRUPT},
    {"at an invalid offset", META + 52, 4, 7, DC_CORRUPT},
    {"blocks of 524288 bytes", ITEMS, 4, 1 << 19, DC_CORRUPT},
    {"blocks of 536870912 bytes", ITEMS, 4, 1 << 29, DC_CORRUPT},
    {"blocks of 3145728 bytes", ITEMS, 4, 3 << 20, DC_CORRUPT},
    {"depends on a parent image", ITEMS + 4, 4, 2, DC_UNSUPPORTED},
    {"disk size of 100 bytes", ITEMS + 8, 8, 100, DC_CORRUPT},
    {"64 TiB at most", ITEMS + 8, 8, (1ull << 46) + 512, DC_CORRUPT},
    {"too small for", ITEMS + 8, 8, 1ull << 46, DC_CORRUPT},
    {"sectors of 1024 bytes", ITEMS + 32, 4, 1024, DC_CORRUPT},
    {"expected a multiple of 1 MiB", T_VHDX_REGIONS + 32, 8, 1, DC_CORRUPT},
    {"expected a multiple of 1 MiB", T_VHDX_REGIONS + 32, 8, 0, DC_CORRUPT},
    {"expected a multiple of 1 MiB", T_VHDX_REGIONS + 40, 4, 0, DC_CORRUPT},
    {"the file ends at", T_VHDX_REGIONS + 32, 8, 1ull << 40, DC_CORRUPT},
    {"overlap each other", T_VHDX_REGIONS + 32, 8, META, DC_CORRUPT},
};

TEST(invalid_headers_are_refused)
{
    const struct t_vhdx_ways options = {.blocks = "a.b"};

    for (size_t i = 0; i < DC_LEN(refusals); i++) {
        const struct refusal *r = &refusals[i];
        struct t_vhdx v;
        struct dc_vhdx x;
        struct dc_err err;

        t_vhdx_new(&v, &options);
        assert_int_equal(check(&v, &x, &err), 0);
        t_vhdx_put(&v, r->at, r->value, r->bytes);
        if (strstr(r->text, "twice"))
            memcpy(v.file + T_VHDX_REGIONS + 48, v.file + T_VHDX_REGIONS + 16, 32);
        t_vhdx_sign(&v);
        if (check(&v, &x, &err) == 0 || err.kind != r->kind || !strstr(err.msg, r->text))
            fail_msg("refusal %zu (%s): %s", i, r->text, err.msg);
        t_vhdx_free(&v);
    }
}

TEST(one_of_two_header_copies_may_be_damaged)
{
    static const struct {
        const char *name;
        uint64_t damage[2];
        int want;
    } rows[] = {
        {"the first header", {T_VHDX_HEADER_1 + 4000, 0}, 0},
        {"the second header", {T_VHDX_HEADER_2 + 4000, 0}, 0},
        {"both headers", {T_VHDX_HEADER_1 + 4000, T_VHDX_HEADER_2 + 4000}, -1},
        {"the first region table", {T_VHDX_REGIONS + 60000, 0}, 0},
        {"the second region table", {T_VHDX_REGIONS + 0x10000 + 60000, 0}, 0},
        {"both region tables", {T_VHDX_REGIONS + 60000, T_VHDX_REGIONS + 0x10000 + 60000}, -1},
    };
    const struct t_vhdx_ways options = {.blocks = "a"};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_vhdx v;
        struct dc_vhdx x;
        struct dc_err err;

        print_message("%s\n", rows[i].name);
        t_vhdx_new(&v, &options);
        for (int k = 0; k < 2; k++)
            v.file[rows[i].damage[k] ? rows[i].damage[k] : 5000] ^= 1;
        assert_int_equal(check(&v, &x, &err), rows[i].want);
        if (rows[i].want != 0)
            assert_non_null(strstr(err.msg, "checksum"));
        t_vhdx_free(&v);
    }
}

TEST(header_with_the_higher_sequence_number_wins)
{
    const struct t_vhdx_ways options = {.blocks = "a"};

    for (unsigned newest = 0; newest < 2; newest++) {
        struct t_vhdx v;
        struct dc_vhdx x;
        struct dc_err err;

        t_vhdx_new(&v, &options);
        t_vhdx_put(&v, T_VHDX_HEADER_1 + 8, newest == 0 ? 9 : 7, 8);
        t_vhdx_put(&v, T_VHDX_HEADER_1 + 66, 2, 2); /* an unknown version */
        t_vhdx_sign(&v);
        assert_int_equal(check(&v, &x, &err), newest == 0 ? -1 : 0);
        t_vhdx_free(&v);
    }
}

/* An image that was not closed is read if no entry of its log has the header's GUID. */
TEST(unclosed_image_is_read_only_if_its_log_is_empty)
{
    enum { LOG = 1 << 20, LAST = 2 * LOG - 4096 };
    const struct t_vhdx_ways options = {.blocks = "a"};
    struct t_vhdx v;
    struct dc_image_head h;
    struct dc_err err = {0};

    t_vhdx_new(&v, &options);
    t_vhdx_put(&v, T_VHDX_HEADER_2 + 63, 1, 1);
    t_vhdx_sign(&v);
    memcpy(v.file + LAST, "loge", 4);
    t_vhdx_put(&v, LAST + 47, 2, 1); /* an entry from an earlier session */
    assert_int_equal(t_image_head(v.file, v.len, v.len, &h, &err), 0);
    assert_int_equal(h.virtual_bytes, v.size);
    assert_int_equal(t_image_head(v.file, LAST, UINT64_MAX, &h, &err), -1);
    assert_non_null(strstr(err.msg, "ends inside its log"));
    err = (struct dc_err){0};
    t_vhdx_put(&v, LAST + 47, 1, 1);
    assert_int_equal(t_image_head(v.file, v.len, v.len, &h, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "qemu-img check -r all"));
    t_vhdx_free(&v);
}

TEST(bat_entries_are_decoded_or_refused)
{
    static const struct {
        const char *name;
        uint64_t entry;
        int want;
        uint64_t off;
    } rows[] = {
        {"not present", 0, 0, 0},
        {"undefined", 1, 0, 0},
        {"zero", 2 | 7 << 20, 0, 0},
        {"unmapped", 3 | 7 << 20, 0, 0},
        {"the invalid state 4", 4, -1, 0},
        {"unmapped, as in older drafts", 5, 0, 0},
        {"partially present", 7 | 4 << 20, -1, 0},
        {"present", 6 | 4 << 20, 0, 4 << 20},
        {"reserved bits are ignored", 6 | 0x8000 | 4 << 20, 0, 4 << 20},
        {"inside the block table", 6 | 3 << 20, -1, 0},
        {"inside the metadata", 6 | 2 << 20, -1, 0},
        {"inside the log", 6 | 1 << 20, -1, 0},
        {"inside the header", 6, -1, 0},
        {"past the end of the file", 6 | 6 << 20, -1, 0},
        {"the largest offset", 6 | 0xfffffffffff00000, -1, 0},
    };
    const struct t_vhdx_ways options = {.blocks = "ab"};
    struct t_vhdx v;
    struct dc_vhdx x;
    struct dc_err err;

    t_vhdx_new(&v, &options);
    assert_int_equal(check(&v, &x, &err), 0);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint64_t off = 7;

        err = (struct dc_err){0};
        t_vhdx_put(&v, v.bat, rows[i].entry, 8);
        if (dc_vhdx_decode_bat_entry(&x, v.len, v.file + v.bat, 0, &off, &err) != rows[i].want)
            fail_msg("%s: %s", rows[i].name, err.msg);
        if (rows[i].want == 0)
            assert_int_equal(off, rows[i].off);
    }
    t_vhdx_free(&v);
}

/*
 * See "BAT Structure" in the VHDX specification: a bitmap entry follows the blocks of each 2^23
 * sectors.
 */
TEST(bat_offsets_skip_sector_bitmap_entries)
{
    const struct dc_vhdx small = {.block_bytes = 1 << 20, .sector_bytes = 512};
    const struct dc_vhdx large = {.block_bytes = 256 << 20, .sector_bytes = 512};
    const struct dc_vhdx wide = {.block_bytes = 256 << 20, .sector_bytes = 4096};

    assert_int_equal(dc_vhdx_entry_off(&small, 4095), 8 * 4095);
    assert_int_equal(dc_vhdx_entry_off(&small, 4096), 8 * 4097);
    assert_int_equal(dc_vhdx_entry_off(&large, 15), 8 * 15);
    assert_int_equal(dc_vhdx_entry_off(&large, 16), 8 * 17);
    assert_int_equal(dc_vhdx_entry_off(&large, 32), 8 * 34);
    assert_int_equal(dc_vhdx_entry_off(&wide, 127), 8 * 127);
    assert_int_equal(dc_vhdx_entry_off(&wide, 128), 8 * 129);
}
