// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_flat_images.c - VDI and VHD images: what is read of them, and what is refused. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/image_format.h"
#include "lib/flat_make.h"
#include "lib/image_read.h"
#include "lib/test.h"

static const char *const names[] = {
    [T_VDI] = "VDI", [T_VHD] = "VHD", [T_VHD_FIXED] = "fixed VHD"};

/* Returns the number of windows in which the image was read. */
static unsigned same(const struct t_flat *f, const struct t_image_ways *options, unsigned turn)
{
    struct t_image_result got;
    struct dc_err err = {0};

    if (t_image_read(f->file, f->len, options, &got, &err) != 0)
        fail_msg("%s, way %u: %s", names[f->format], turn, err.msg);
    assert_int_equal(got.len, f->size);
    assert_int_equal(got.came, f->size);
    assert_memory_equal(got.bytes, f->volume, f->size);
    free(got.bytes);
    return got.maps;
}

/* By range and as a stream, in fragments, with and without buffers that are kept. */
static void all_ways(const struct t_flat *f)
{
    static const size_t fragments[] = {0, 1, 7, 4096};

    for (unsigned i = 0; i < 16; i++) {
        struct t_image_ways options = {
            .keeps = i % 4,
            .keep = i % 4 > 0,
            .wait_every = i % 3 ? 0 : 3,
            .fragment = i % 4 > 0 ? 0 : fragments[i / 4],
            .block = i % 2 ? 4096 : 512,
            .threads = 1,
        };
        same(f, &options, i);
        options.whole = true;
        same(f, &options, 100 + i);
        options.whole = false;
        options.stream = true;
        same(f, &options, 200 + i);
    }
}

static const struct t_flat_ways layouts[] = {
    {.format = T_VDI, .blocks = "abc"},
    {.format = T_VDI, .blocks = ".a.bc..d0e", .backwards = true},
    {.format = T_VDI, .blocks = "a0..b", .less = 1536, .block_bytes = 65536},
    {.format = T_VDI, .blocks = "...."},
    {.format = T_VHD, .blocks = "abc"},
    {.format = T_VHD, .blocks = ".a.bc..d.e", .backwards = true, .by_geometry = true},
    {.format = T_VHD, .blocks = "a...b", .less = 1536, .block_bytes = 65536},
    {.format = T_VHD, .blocks = "...."},
};

TEST(every_layout_is_read)
{
    for (size_t i = 0; i < DC_LEN(layouts); i++) {
        struct t_flat f;

        t_flat_new(&f, &layouts[i]);
        all_ways(&f);
        t_flat_free(&f);
    }
}

/* More blocks than there is memory for a map: windows, for which a stream keeps the table. */
TEST(large_maps_come_in_windows)
{
    char blocks[6001];

    for (size_t i = 0; i + 1 < sizeof blocks; i++)
        blocks[i] = i % 2 ? '.' : (char)('a' + i % 26);
    blocks[sizeof blocks - 1] = '\0';
    for (enum t_flat_format format = T_VDI; format <= T_VHD; format++) {
        const struct t_flat_ways layout = {
            .format = format, .blocks = blocks, .backwards = true};
        struct t_image_ways options = {.threads = 1, .memory = 65536};
        struct t_flat f;

        t_flat_new(&f, &layout);
        assert_true(same(&f, &options, 0) > 1);
        options.stream = true;
        same(&f, &options, 1);
        t_flat_free(&f);
    }
}

/* A change to one field of a valid image of 8 blocks, and the expected error. */
static const struct refusal {
    enum t_flat_format format;
    unsigned at, bytes;
    uint64_t value;
    const char *text;
    enum dc_err_kind kind;
    bool keep_sum; /* the checksum stays as it was */
} refusals[] = {
    {T_VDI, 68, 4, 0x10000, "version 1.0", DC_UNSUPPORTED, false},
    {T_VDI, 76, 4, 3, "an undo image", DC_UNSUPPORTED, false},
    {T_VDI, 76, 4, 4, "a differencing image", DC_UNSUPPORTED, false},
    {T_VDI, 76, 4, 9, "of type 9", DC_UNSUPPORTED, false},
    {T_VDI, 424, 4, 1, "depends on a parent image", DC_UNSUPPORTED, false},
    {T_VDI, 440, 4, 1, "depends on a parent image", DC_UNSUPPORTED, false},
    {T_VDI, 340, 4, 64, "overlap", DC_CORRUPT, false},
    {T_VDI, 344, 4, 2050, "overlap", DC_CORRUPT, false},
    {T_VDI, 368, 8, 8 * 4096 + 1, "in 8 blocks of 4096", DC_CORRUPT, false},
    {T_VDI, 368, 8, UINT64_MAX, "in 8 blocks of 4096", DC_CORRUPT, false},
    {T_VDI, 376, 4, 4095, "blocks of 4095 bytes", DC_CORRUPT, false},
    {T_VDI, 376, 4, 0, "blocks of 0 bytes", DC_CORRUPT, false},
    {T_VDI, 380, 4, UINT32_MAX, "4294967295 extra bytes", DC_CORRUPT, false},
    {T_VDI, 384, 4, UINT32_MAX, "overlap", DC_CORRUPT, false},
    {T_VDI, 2048, 4, 8, "block 0 of the VDI image is at 35328, but the file ends", DC_CORRUPT,
     false},
    {T_VDI, 2048, 4, 0xfffffffd, "the file ends", DC_CORRUPT, false},
    {T_VDI, 2048, 4, 7, "two blocks of the vdi image", DC_CORRUPT, false},
    {T_VHD, 60, 4, 4, "a differencing image", DC_UNSUPPORTED, false},
    {T_VHD, 60, 4, 2, "specifies type 2", DC_CORRUPT, false},
    {T_VHD, 60, 4, 3, "checksum", DC_CORRUPT, true},
    {T_VHD, 48, 8, 8 * 4096 + 512, "in 8 blocks of 4096", DC_CORRUPT, false},
    {T_VHD, 48, 8, UINT64_MAX, "2040 GiB", DC_CORRUPT, false},
    {T_VHD, 16, 8, 4096, "is at 4096; expected it after the first footer", DC_CORRUPT, false},
    {T_VHD, 16, 8, UINT64_MAX, "expected it after the first footer", DC_CORRUPT, false},
    {T_VHD, 512, 1, 'x', "is damaged", DC_CORRUPT, false},
    {T_VHD, 600, 1, 1, "is damaged", DC_CORRUPT, true},
    {T_VHD, 528, 8, 512, "is at 512; expected an offset after the header", DC_CORRUPT, false},
    {T_VHD, 528, 8, 1 << 20, "ends at 1048608, but the file", DC_CORRUPT, false},
    {T_VHD, 528, 8, UINT64_MAX, "expected an offset after the header", DC_CORRUPT, false},
    {T_VHD, 540, 4, 7, "in 7 blocks of 4096", DC_CORRUPT, false},
    {T_VHD, 544, 4, 4097, "blocks of 4097 bytes", DC_CORRUPT, false},
    {T_VHD, 2048, 4, 1, "in its header or table", DC_CORRUPT, false},
    {T_VHD, 2048, 4, 4, "in its header or table", DC_CORRUPT, false},
    {T_VHD, 2048, 4, 0xfffffffe, "the file ends", DC_CORRUPT, false},
    {T_VHD, 2048, 4, 14, "two blocks of the vhd image", DC_CORRUPT, false},
};

TEST(invalid_headers_are_refused)
{
    static const struct t_image_ways options = {.threads = 1};

    for (size_t i = 0; i < DC_LEN(refusals); i++) {
        const struct refusal *r = &refusals[i];
        const struct t_flat_ways layout = {.format = r->format, .blocks = "abcdefgh"};
        struct t_image_result got;
        struct dc_err err = {0};
        struct t_flat f;

        t_flat_new(&f, &layout);
        if (r->keep_sum)
            f.file[r->at + r->bytes - 1] ^= 0x80;
        else
            t_flat_put(&f, r->at, r->value, r->bytes);
        if (!r->keep_sum)
            t_flat_sign(&f);
        if (t_image_read(f.file, f.len, &options, &got, &err) == 0)
            fail_msg("%s, %s: was read", names[r->format], r->text);
        if (err.kind != r->kind || !strstr(err.msg, r->text))
            fail_msg("%s, %s: %d, %s", names[r->format], r->text, err.kind, err.msg);
        t_flat_free(&f);
    }
}

/* Each length is read by range, and as a stream of unknown length. */
TEST(truncated_files_are_refused)
{
    for (enum t_flat_format format = T_VDI; format <= T_VHD; format++) {
        const struct t_flat_ways layout = {.format = format, .blocks = "ab.c"};
        struct t_flat f;

        t_flat_new(&f, &layout);
        size_t whole = f.len - (format == T_VHD ? 512 : 0); /* the footer is not needed */
        for (size_t len = 64 + 4; len < whole; len += 509) {
            for (int stream = 0; stream < 2; stream++) {
                const struct t_image_ways options = {.threads = 1, .stream = stream};
                struct t_image_result got;
                struct dc_err err = {0};

                assert_int_equal(t_image_read(f.file, len, &options, &got, &err), -1);
                assert_int_equal(err.kind, DC_CORRUPT);
            }
        }
        t_flat_free(&f);
    }
}

/* Even a few bytes of the header are handled. */
TEST(truncated_header_is_explained)
{
    static const struct {
        size_t len;
        const char *text;
    } cases[] = {
        {1000, "the VHD image ends after 1000 bytes, inside its header"},
        {1535, "the VHD image ends after 1535 bytes, inside its header"},
        {1536, "the block table of the VHD image ends at 2080"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct t_flat_ways layout = {.format = T_VHD, .blocks = "abcdefgh"};
        const struct dc_image_format *format = dc_image_format_find("vhd");
        struct dc_image_head head;
        struct dc_image_info info;
        struct dc_err err = {0};
        struct t_flat f;

        t_flat_new(&f, &layout);
        assert_int_equal(format->parse(f.file, cases[i].len, cases[i].len, &head, &info, &err),
                         -1);
        if (!strstr(err.msg, cases[i].text))
            fail_msg("%zu: %s", cases[i].len, err.msg);
        t_flat_free(&f);
    }
}

/* The last part of a split zip can only be recognised by its end. */
TEST(last_part_of_a_split_zip_is_refused)
{
    static const struct {
        const char *name;
        uint8_t part, comment;
        size_t at; /* offset of the record from the end */
        enum dc_err_kind kind;
    } cases[] = {
        {"the last part", 2, 0, 22, DC_UNSUPPORTED},
        {"the last part with a comment", 2, 5, 27, DC_UNSUPPORTED},
        {"the comment is longer than the file", 2, 5, 22, DC_OK},
        {"a disk that ends with a zip", 0, 0, 22, DC_OK},
    };
    const struct dc_image_format *format = dc_image_format_guess_by_size(100001, true);

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        uint8_t tail[DC_IMAGE_TAIL_BYTES] = {0}, *end = tail + sizeof tail - cases[i].at;
        struct dc_image_head head = {.format = format};
        struct dc_image_info info = {0};
        struct dc_err err = {0};

        print_message("%s\n", cases[i].name);
        memcpy(end, "PK\5\6", 4);
        end[4] = cases[i].part;
        end[20] = cases[i].comment;
        (void)format->parse_more(tail, sizeof tail, cases[i].part ? 100001 : 102400, &head,
                                 &info, &err);
        assert_int_equal(err.kind, cases[i].kind);
        assert_null(head.format);
    }
}

/* A fixed VHD: what its last bytes say, and what is no footer of this file. */
TEST(fixed_vhd_is_recognised_by_its_footer)
{
    static const struct {
        const char *name;
        unsigned at;
        uint64_t value;
        unsigned bytes;
        bool is, by_geometry;
        uint64_t size; /* the virtual size */
    } cases[] = {
        {"a valid footer", 0, 'c', 1, true, false, 12288},
        {"a wrong cookie", 0, 'C', 1, false, false, 0},
        {"a dynamic disk", 60, 3, 4, false, false, 0},
        {"a size larger than the file", 48, 12288 + 512, 8, false, false, 0},
        {"sized by geometry", 0, 'c', 1, true, true, 12288},
        {"a smaller geometry", 56, 20, 2, true, true, 20 * 512},
        {"a geometry that is not used", 56, 20, 2, true, false, 12288},
        {"a geometry larger than the file", 56, 25, 2, false, true, 0},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct t_flat_ways layout = {
            .format = T_VHD_FIXED, .blocks = "a.b", .by_geometry = cases[i].by_geometry};
        struct dc_image_head head = {.format = dc_image_format_find("vhd")};
        struct dc_image_info info = {0};
        struct dc_err err = {0};
        struct t_flat f;

        t_flat_new(&f, &layout);
        t_flat_put(&f, f.len - 512 + cases[i].at, cases[i].value, cases[i].bytes);
        t_flat_sign(&f);
        assert_ptr_equal(dc_image_format_guess_by_size(f.len, false), head.format);
        assert_int_equal(head.format->parse_more(f.file + f.len - DC_IMAGE_TAIL_BYTES,
                                                 DC_IMAGE_TAIL_BYTES, f.len, &head, &info,
                                                 &err),
                         0);
        if ((head.format != NULL) != cases[i].is || head.virtual_bytes != cases[i].size)
            fail_msg("%s: %d bytes", cases[i].name, (int)head.virtual_bytes);
        t_flat_free(&f);
    }
}
