// SPDX-License-Identifier: Apache-2.0
/*
 * unit/format/test_vmdk_read.c - VMDK images of several producers, read through their tables.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/image_read.h"
#include "lib/test.h"
#include "lib/vmdk_make.h"

TEST(every_layout_is_read)
{
    static const char *const disks[] = {"a",   "",      "....",      "a.b",       ".ab..cd",
                                        "0a0", "abcde", "a........", "........a", "a0b......c"};
    static const struct t_image_ways reads[] = {
        {.threads = 1},
        {.threads = 2, .keep = true, .keeps = 2, .gap = 1 << 16},
        {.threads = 1, .whole = true, .fragment = 4096},
        {.threads = 1, .whole = true, .keep = true, .keeps = 2},
        {.threads = 1, .block = 16384, .memory = 65536, .fragment = 511, .wait_every = 3},
    };

    for (size_t i = 0; i < DC_LEN(disks) * 4 * 4 * DC_LEN(reads); i++) {
        size_t k = i / DC_LEN(disks);
        const char *disk = disks[i % DC_LEN(disks)];
        const struct t_vmdk_ways options = {
            .layout = k % 4,
            .grains = disk,
            .grain_bytes = 4096,
            .table_entries = 4,
            .less = disk[0] && k / 4 % 2 ? 1024 : 0,
            .backwards = k / 8 % 2,
        };
        struct t_image_ways read = reads[k / 16];
        struct t_image_result got;
        struct t_vmdk v;
        struct dc_err err = {0};

        t_vmdk_new(&v, &options);
        if (t_image_read(v.file, v.len, &read, &got, &err) != 0)
            fail_msg("\"%s\", layout %d, read %zu: %s", disk, options.layout, k / 16, err.msg);
        assert_int_equal(got.len, v.size);
        if (memcmp(got.bytes, v.volume, v.size) != 0)
            fail_msg("\"%s\", layout %d, read %zu differs", disk, options.layout, k / 16);
        free(got.bytes);
        t_vmdk_free(&v);
    }
}

TEST(corrupt_tables_and_grains_are_refused)
{
    static const struct {
        const char *text;
        enum t_vmdk_layout layout;
        bool data; /* it is in the first grain, not in the first table */
        unsigned at, bytes;
        uint64_t value;
    } rows[] = {
        {"two blocks", T_VMDK_SPARSE, false, 4, 4, 0}, /* the test completes this change */
        {"two blocks", T_VMDK_FRONT, false, 4, 4, 0},
        {"the file ends at", T_VMDK_SPARSE, false, 0, 4, 0x1000000},
        {"compressed", T_VMDK_FOOTER, true, 14, 4, 0xffffffff},
        {"compressed", T_VMDK_FRONT, true, 30, 8, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_vmdk_ways options = {
            .layout = rows[i].layout, .grains = "abc", .grain_bytes = 4096};
        const struct t_image_ways read = {.threads = 1};
        struct t_image_result got;
        struct dc_err err = {0};
        struct t_vmdk v;

        t_vmdk_new(&v, &options);
        if (strcmp(rows[i].text, "two blocks") == 0)
            memcpy(v.file + v.tables + 4, v.file + v.tables, 4);
        else
            t_vmdk_put(&v, (rows[i].data ? v.data : v.tables) + rows[i].at, rows[i].value,
                       rows[i].bytes);
        assert_int_equal(t_image_read(v.file, v.len, &read, &got, &err), -1);
        if (err.kind != DC_CORRUPT || !strstr(err.msg, rows[i].text))
            fail_msg("row %zu (%s): %s", i, rows[i].text, err.msg);
        t_vmdk_free(&v);
    }
}
