// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_vhdx_read.c - VHDX images through their block table. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/image_load.h"
#include "lib/image_read.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "lib/vhdx_make.h"
#include "source/source.h"

TEST(every_layout_is_read)
{
    static const struct t_vhdx_ways disks[] = {
        {.blocks = "a"},
        {.blocks = "..0u"},
        {.blocks = "ab.c", .bat_first = true, .less = 512},
        {.blocks = "ab.c", .backwards = true, .less = 1 << 19},
        {.blocks = "a.b", .block_bytes = 4 << 20, .sector_bytes = 4096, .less = 4096},
    };
    static const struct t_image_ways reads[] = {
        {0},
        {.keep = true, .keeps = 2, .gap = 1 << 16},
        {.whole = true, .cap = 1 << 20},
        {.block = 1 << 20, .cap = 1 << 20, .memory = 65536, .fragment = 99999, .wait_every = 3},
    };

    for (size_t i = 0; i < DC_LEN(disks) * DC_LEN(reads); i++) {
        const struct t_image_ways *read = &reads[i / DC_LEN(disks)];
        struct t_image_result got;
        struct t_vhdx v;
        struct dc_err err = {0};

        t_vhdx_new(&v, &disks[i % DC_LEN(disks)]);
        if (t_image_read(v.file, v.len, read, &got, &err) != 0)
            fail_msg("disk %zu, read %zu: %s", i % DC_LEN(disks), i / DC_LEN(disks), err.msg);
        if (memcmp(got.bytes, v.volume, v.size) != 0)
            fail_msg("disk %zu, read %zu differs", i % DC_LEN(disks), i / DC_LEN(disks));
        free(got.bytes);
        t_vhdx_free(&v);
    }
}

TEST(blocks_are_read_across_a_chunk_boundary)
{
    const struct t_vhdx_ways options = {.blocks = "ab", .skip = 4095};
    const uint64_t mib = 1 << 20;
    struct dc_source_memory m = {0};
    struct dc_image_head h;
    struct dc_image_load *load = NULL;
    struct dc_image_map *map = NULL;
    struct dc_source *src = NULL;
    struct dc_err err = {0};
    struct t_vhdx v;

    t_vhdx_new(&v, &options);
    t_vhdx_put(&v, v.bat + 8 * 4096, UINT64_MAX, 8);
    m.data = v.file;
    m.len = v.len;
    const struct dc_image_load_options how = {
        .file_bytes = v.len, .block = 4096, .memory_bytes = 1 << 20};
    assert_int_equal(t_image_head(v.file, v.len, v.len, &h, &err), 0);
    assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, &err), 0);
    assert_int_equal(dc_image_load_open(&src->st, &h, &how, NULL, &load, &err), 0);
    assert_int_equal(dc_image_load_step(load, &map, &err), DC_PULL_SPAN);
    assert_int_equal(map->zeros, 1);
    assert_int_equal(map->data, 1); /* both blocks together */
    assert_int_equal(map->runs[1].guest, 4095 * mib);
    assert_int_equal(map->runs[1].bytes, 2 * mib);
    dc_image_load_close(load);
    dc_image_map_free(map);
    dc_stage_close(&src->st);
    t_vhdx_free(&v);
}

TEST(overlapping_blocks_are_refused)
{
    const struct t_vhdx_ways options = {.blocks = "ab"};
    const struct t_image_ways read = {0};
    struct t_image_result got;
    struct dc_err err = {0};
    struct t_vhdx v;

    t_vhdx_new(&v, &options);
    memcpy(v.file + v.bat, v.file + v.bat + 8, 8);
    assert_int_equal(t_image_read(v.file, v.len, &read, &got, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    assert_non_null(strstr(err.msg, "two blocks"));
    t_vhdx_free(&v);
}
