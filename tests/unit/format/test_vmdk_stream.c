// SPDX-License-Identifier: Apache-2.0
/*
 * unit/format/test_vmdk_stream.c - stream-optimised images of several producers, read as
 * streams.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/vmdk.h"
#include "lib/puller.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "lib/vmdk_make.h"
#include "source/source.h"

enum { GRAIN = 4096 };

static const struct vmdk_stream_options plain = {.block = 512, .advice = "save it as a file"};

/* The first len bytes of the file, as a fill would have them. */
static void stream_read(const struct t_vmdk *v, size_t len, const struct dc_source_memory *how,
                        size_t cap, struct t_pulled *ret)
{
    struct dc_source_memory m = *how;
    struct dc_vmdk_header h;
    struct dc_source *src = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};

    m.data = v->file;
    m.len = len;
    assert_int_equal(dc_vmdk_parse(v->file, DC_MIN(v->len, (size_t)4096), &h, &err), 0);
    assert_int_equal(dc_vmdk_check(&h, UINT64_MAX, &err), 0);
    assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, &err), 0);
    assert_int_equal(vmdk_stream_open(&src->st, &h, &plain, &top, &err), 0);
    t_pull(top, &(struct t_puller){.cap = cap, .spare = 1}, ret);
    dc_stage_close(top);
}

static const struct dc_source_memory whole = {0};

TEST(every_layout_is_read)
{
    static const char *const disks[] = {"a",   "",      "....",      "a.b",      ".ab..cd",
                                        "0a0", "abcde", "a........", "........a"};
    static const size_t fragments[] = {0, 1, 7, 511, 4096}, caps[] = {512, GRAIN, 3 * GRAIN};

    for (size_t i = 0; i < DC_LEN(disks) * 3 * 2 * DC_LEN(fragments) * DC_LEN(caps); i++) {
        size_t k = i / DC_LEN(disks) / 6;
        const char *disk = disks[i % DC_LEN(disks)];
        const struct t_vmdk_ways options = {
            .layout = T_VMDK_FRONT + i / DC_LEN(disks) % 3,
            .grains = disk,
            .grain_bytes = GRAIN,
            .table_entries = 4,
            .less = disk[0] && i / DC_LEN(disks) / 3 % 2 ? 1024 : 0,
        };
        const struct dc_source_memory how = {.fragment = fragments[k % DC_LEN(fragments)],
                                             .wait_every = i % 3 ? 3 : 0};
        struct t_pulled got;
        struct t_vmdk v;

        t_vmdk_new(&v, &options);
        stream_read(&v, v.len, &how, caps[k / DC_LEN(fragments)], &got);
        if (got.last != DC_PULL_END)
            fail_msg("\"%s\", layout %d: %s", disk, options.layout, got.err.msg);
        assert_int_equal(got.len, v.size);
        assert_memory_equal(got.data, v.volume, v.size);
        t_pull_end(&got);
        t_vmdk_free(&v);
    }
}

/* The gaps between them are reported as holes. */
TEST(adjacent_grains_share_a_span)
{
    const struct t_vmdk_ways options = {
        .layout = T_VMDK_FOOTER, .grains = "abcdefgh........i", .grain_bytes = GRAIN};
    struct t_pulled got;
    struct t_vmdk v;

    t_vmdk_new(&v, &options);
    stream_read(&v, v.len, &whole, 8 * GRAIN, &got);
    assert_int_equal(got.spans, 3);
    assert_int_equal(got.holes, 8 * GRAIN);
    t_pull_end(&got);
    t_vmdk_free(&v);
}

TEST(truncated_stream_is_refused)
{
    for (enum t_vmdk_layout layout = T_VMDK_FRONT; layout <= T_VMDK_FOOTER; layout++) {
        const struct t_vmdk_ways options = {
            .layout = layout, .grains = "ab.c", .grain_bytes = GRAIN, .table_entries = 4};
        struct t_vmdk v;

        t_vmdk_new(&v, &options);
        /* The last sectors contain no data of the disk, so they may be missing. */
        size_t least = layout == T_VMDK_BARE ? v.len - 511 : v.len;
        for (size_t len = v.front; len < least; len += len + 512 < least ? 97 : 1) {
            struct t_pulled got;

            stream_read(&v, len, &whole, GRAIN, &got);
            bool all = got.last == DC_PULL_END;
            if (all && (got.len != v.size || memcmp(got.data, v.volume, v.size) != 0))
                fail_msg("layout %d, cut at %zu of %zu, is taken for all of it", layout, len,
                         v.len);
            assert_true(all || got.err.kind == DC_CORRUPT);
            assert_true(!all || len > v.len - 1024);
            t_pull_end(&got);
        }
        t_vmdk_free(&v);
    }
}

TEST(invalid_grains_are_refused)
{
    static const struct {
        const char *text;
        int at; /* from the first grain's marker */
        uint64_t value;
        unsigned bytes;
        enum dc_err_kind kind;
    } rows[] = {
        {"not the start of a grain", 0, 1, 8, DC_CORRUPT},
        {"not the start of a grain", 0, 1 << 20, 8, DC_CORRUPT},
        {"uncompressed size is 4096", 8, 9000, 4, DC_CORRUPT},
        {"compressed block", 20, 0xffffffff, 4, DC_CORRUPT},
        {"out of order", 0, 16, 8, DC_UNSUPPORTED},
    };
    const struct t_vmdk_ways options = {
        .layout = T_VMDK_FOOTER, .grains = "abc", .grain_bytes = GRAIN};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_pulled got;
        struct t_vmdk v;

        t_vmdk_new(&v, &options);
        t_vmdk_put(&v, v.data + (unsigned)rows[i].at, rows[i].value, rows[i].bytes);
        stream_read(&v, v.len, &whole, GRAIN, &got);
        assert_int_equal(got.last, DC_PULL_FAIL);
        if (got.err.kind != rows[i].kind || !strstr(got.err.msg, rows[i].text))
            fail_msg("refusal %zu (%s): %s", i, rows[i].text, got.err.msg);
        t_pull_end(&got);
        t_vmdk_free(&v);
    }
}

TEST(target_blocks_larger_than_grains_are_refused)
{
    const struct dc_vmdk_header h = {
        .grain_bytes = GRAIN, .compression = 1, .table_entries = 1};
    const struct vmdk_stream_options options = {.block = 2 * GRAIN,
                                                .advice = "save it as a file"};
    struct dc_stage *top = NULL;
    struct dc_err err = {0};

    assert_int_equal(vmdk_stream_open(NULL, &h, &options, &top, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "save it as a file"));
}
