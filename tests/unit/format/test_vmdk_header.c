// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_vmdk_header.c - valid and invalid VMDK headers. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/vmdk.h"
#include "lib/test.h"
#include "lib/vmdk_make.h"

static int check(const void *file, size_t len, struct dc_vmdk_header *h, struct dc_err *err)
{
    *err = (struct dc_err){0};
    if (dc_vmdk_parse(file, DC_MIN(len, (size_t)4096), h, err) != 0)
        return -1;
    return dc_vmdk_check(h, len, err);
}

TEST(valid_headers_are_accepted)
{
    for (enum t_vmdk_layout layout = T_VMDK_SPARSE; layout <= T_VMDK_FOOTER; layout++) {
        const struct t_vmdk_ways options = {.layout = layout, .grains = "ab.0c", .less = 512};
        struct dc_vmdk_header h;
        struct t_vmdk v;
        struct dc_err err;

        t_vmdk_new(&v, &options);
        assert_int_equal(check(v.file, v.len, &h, &err), 0);
        assert_int_equal(h.virtual_bytes, 5 * 65536 - 512);
        assert_int_equal(h.grain_bytes, 65536);
        assert_int_equal(dc_vmdk_count_tables(&h), 1);
        assert_int_equal(dc_vmdk_is_compressed(&h), layout != T_VMDK_SPARSE);
        assert_string_equal(h.create_type,
                            layout == T_VMDK_SPARSE ? "monolithicSparse" : "streamOptimized");
        if (layout == T_VMDK_FOOTER) {
            assert_true(h.dir_off == DC_VMDK_DIR_IN_END);
            assert_int_equal(
                dc_vmdk_parse_footer(v.file + v.len - DC_VMDK_END_BYTES, &h, v.len, &err), 0);
        }
        assert_int_equal(h.dir_off, v.dir);
        t_vmdk_free(&v);
    }
}

/* A change to one field of a valid file of three grains, and the expected error. */
static const struct refusal {
    const char *text;
    enum t_vmdk_layout layout;
    unsigned at, bytes;
    uint64_t value;
    enum dc_err_kind kind;
} refusals[] = {
    {"magic", T_VMDK_SPARSE, 0, 1, 0, DC_CORRUPT},
    {"version 4", T_VMDK_SPARSE, 4, 4, 4, DC_UNSUPPORTED},
    {"flags 0x40000", T_VMDK_SPARSE, 8, 4, 0x40003, DC_UNSUPPORTED},
    {"contradicts its flags", T_VMDK_SPARSE, 8, 4, 0x10003, DC_CORRUPT},
    {"without markers", T_VMDK_FRONT, 8, 4, 0x10001, DC_UNSUPPORTED},
    {"2^63 bytes", T_VMDK_SPARSE, 12, 8, UINT64_MAX, DC_CORRUPT},
    {"grain tables; the limit is", T_VMDK_SPARSE, 12, 8, 1ull << 53, DC_UNSUPPORTED},
    {"the file ends at", T_VMDK_SPARSE, 12, 8, 1ull << 40, DC_CORRUPT},
    {"grains of 0 bytes", T_VMDK_SPARSE, 20, 8, 0, DC_CORRUPT},
    {"grains of 1536 bytes", T_VMDK_SPARSE, 20, 8, 3, DC_CORRUPT},
    {"grains of 4194304 bytes", T_VMDK_SPARSE, 20, 8, 8192, DC_UNSUPPORTED},
    {"one of several", T_VMDK_SPARSE, 28, 8, 0, DC_UNSUPPORTED},
    {"tables of 0 entries", T_VMDK_SPARSE, 44, 4, 0, DC_CORRUPT},
    {"tables of 513 entries", T_VMDK_SPARSE, 44, 4, 513, DC_CORRUPT},
    {"inside its header", T_VMDK_SPARSE, 56, 8, 1, DC_CORRUPT},
    {"the file ends at", T_VMDK_SPARSE, 56, 8, 1 << 20, DC_CORRUPT},
    {"the file ends at", T_VMDK_SPARSE, 56, 8, UINT64_MAX - 1, DC_CORRUPT},
    {"the file ends at", T_VMDK_SPARSE, 64, 8, 1 << 20, DC_CORRUPT},
    {"transferred as text", T_VMDK_SPARSE, 75, 1, '\n', DC_CORRUPT},
    {"method 2", T_VMDK_FRONT, 77, 2, 2, DC_UNSUPPORTED},
};

TEST(invalid_headers_are_refused)
{
    for (size_t i = 0; i < DC_LEN(refusals); i++) {
        const struct refusal *r = &refusals[i];
        const struct t_vmdk_ways options = {.layout = r->layout, .grains = "abc"};
        struct dc_vmdk_header h;
        struct t_vmdk v;
        struct dc_err err;

        t_vmdk_new(&v, &options);
        t_vmdk_put(&v, r->at, r->value, r->bytes);
        if (check(v.file, v.len, &h, &err) == 0 || err.kind != r->kind ||
            !strstr(err.msg, r->text))
            fail_msg("refusal %zu (%s): %s", i, r->text, err.msg);
        t_vmdk_free(&v);
    }
}

#define HEAD  "# Disk DescriptorFile\nversion=1\nCID=fffffffe\n"
#define WHOLE HEAD "parentCID=ffffffff\n"

/* Files that are not the disk, and what to do instead. */
static const struct {
    const char *bytes;
    size_t len;
    const char *says[2];
} others[] = {
    {"COWD\1\0\0\0", 8, {"ESXi", "OVF"}},
    {"\xbe\xba\xfe\xca\0\0\0\0", 8, {"seSparse", "OVF"}},
    {WHOLE "createType=\"monolithicFlat\"\nRW 9 FLAT \"my disk-flat.vmdk\" 0\n",
     0,
     {"monolithicFlat", "use that file, which is a raw image: my disk-flat.vmdk"}},
    {WHOLE "createType=\"vmfs\"\r\n\r\nRW 9 VMFS \"a-flat.vmdk\"\r\n",
     0,
     {"(vmfs)", "a raw image: a-flat.vmdk"}},
    {WHOLE "createType=\"twoGbMaxExtentSparse\"\nRW 9 SPARSE \"a-s001.vmdk\"\n",
     0,
     {"twoGbMaxExtentSparse", "the first is a-s001.vmdk; pack them into a tar"}},
    {WHOLE "createType=\"monolithicFlat\"\nRW 9 FLAT \"a\" 0\nRW 9 FLAT \"b\" 0\n",
     0,
     {"in other files", "qemu-img convert"}},
    {HEAD "parentCID=1234abcd\ncreateType=\"vmfsSparse\"\nparentFileNameHint=\"a.vmdk\"\n",
     0,
     {"a parent image, a.vmdk", "qemu-img convert"}},
    {HEAD "parentCID = 1234abcd", 0, {"depends on a parent image", "qemu-img convert"}},
    {"#", 1, {"unknown type", "qemu-img convert"}},
};

TEST(related_vmware_files_are_explained)
{
    for (size_t i = 0; i < DC_LEN(others); i++) {
        size_t len = others[i].len ? others[i].len : strlen(others[i].bytes);
        struct dc_vmdk_header h;
        struct dc_err err;

        assert_int_equal(check(others[i].bytes, len, &h, &err), -1);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
        if (!strstr(err.msg, others[i].says[0]) || !strstr(err.msg, others[i].says[1]))
            fail_msg("file %zu: %s", i, err.msg);
    }
}

TEST(image_with_a_parent_is_refused)
{
    const struct t_vmdk_ways options = {.grains = "a"};
    struct dc_vmdk_header h;
    struct t_vmdk v;
    struct dc_err err;

    t_vmdk_new(&v, &options);
    char *id = strstr((char *)v.file + 512, "parentCID=");
    memcpy(id + 10, "0", 1);
    assert_int_equal(check(v.file, v.len, &h, &err), -1);
    assert_non_null(strstr(err.msg, "depends on a parent image"));
    t_vmdk_free(&v);
}

TEST(invalid_footers_are_refused)
{
    const struct t_vmdk_ways options = {.layout = T_VMDK_FOOTER, .grains = "ab"};
    static const struct {
        const char *name;
        unsigned at; /* from the footer's marker */
        uint64_t value;
        const char *text;
    } rows[] = {
        {"the marker has a size", 8, 1, "no footer"},
        {"the marker has another type", 12, 2, "no footer"},
        {"a wrong magic", 512, 0, "no footer"},
        {"no end marker", 1024 + 12, 1, "no footer"},
        {"another capacity", 512 + 12, 1, "contradict"},
        {"another grain size", 512 + 20, 1, "contradict"},
        {"the directory is at offset 0", 512 + 56, 0, "inside its header"},
        {"the directory is past the end", 512 + 56, 1 << 20, "the file ends at"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_vmdk_header h;
        struct t_vmdk v;
        struct dc_err err;

        t_vmdk_new(&v, &options);
        assert_int_equal(check(v.file, v.len, &h, &err), 0);
        uint64_t end = v.len - DC_VMDK_END_BYTES;
        t_vmdk_put(&v, end + rows[i].at, rows[i].value, 4);
        assert_int_equal(dc_vmdk_parse_footer(v.file + end, &h, v.len, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        if (!strstr(err.msg, rows[i].text))
            fail_msg("%s: %s", rows[i].name, err.msg);
        assert_true(h.dir_off == DC_VMDK_DIR_IN_END);
        t_vmdk_free(&v);
    }
}

TEST(table_entries_are_located_or_refused)
{
    const struct t_vmdk_ways options = {.grains = "abc", .less = 1024};
    static const struct {
        const char *name;
        uint64_t guest;
        uint32_t sector;
        int want;
        uint64_t off;
    } rows[] = {
        {"an unallocated grain", 0, 0, 0, 0},
        {"a grain of zeros", 0, 1, 0, 0},
        {"directly after the header", 0, 2, 0, 1024},
        {"past the end of the file", 0, 0xffffffff, -1, 0},
        {"the last grain is unallocated", 131072, 0, 0, 0},
    };
    struct dc_vmdk_header h;
    struct t_vmdk v;
    struct dc_err err;
    uint64_t off = 7;

    t_vmdk_new(&v, &options);
    assert_int_equal(check(v.file, v.len, &h, &err), 0);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        err = (struct dc_err){0};
        uint8_t e[4] = {(uint8_t)rows[i].sector, (uint8_t)(rows[i].sector >> 8),
                        (uint8_t)(rows[i].sector >> 16), (uint8_t)(rows[i].sector >> 24)};

        assert_int_equal(dc_vmdk_locate_grain(&h, v.len, e, rows[i].guest, &off, &err),
                         rows[i].want);
        if (rows[i].want == 0)
            assert_int_equal(off, rows[i].off);
    }
    /* The disk's last grain may be cut where the disk ends, and no other. */
    const uint8_t two[4] = {2}, none[4] = {0}, one[4] = {1};
    uint64_t cut = 1024 + 65536 - 1024;
    err = (struct dc_err){0};
    assert_int_equal(dc_vmdk_locate_grain(&h, cut, two, 131072, &off, &err), 0);
    assert_int_equal(dc_vmdk_locate_grain(&h, cut, two, 65536, &off, &err), -1);
    err = (struct dc_err){0};
    assert_int_equal(dc_vmdk_locate_table(&h, v.len, none, 0, &off, &err), 0);
    assert_int_equal(off, 0);
    assert_int_equal(dc_vmdk_locate_table(&h, v.len, one, 0, &off, &err), -1);
    t_vmdk_free(&v);
}

TEST(stream_markers_are_parsed_or_refused)
{
    const struct dc_vmdk_header h = {
        .virtual_bytes = 1 << 20, .grain_bytes = 65536, .table_entries = 512};
    static const struct {
        const char *name;
        uint8_t bytes[DC_VMDK_MARKER_BYTES];
        int want;
        enum dc_vmdk_marker_kind kind;
        uint64_t guest, len;
    } rows[] = {
        {"the end of the stream", {0}, 0, DC_VMDK_MARK_END, 0, 0},
        {"a grain table", {4, [12] = 1}, 0, DC_VMDK_MARK_TABLE, 0, 2048},
        {"a grain directory", {1, [12] = 2}, 0, DC_VMDK_MARK_DIR, 0, 512},
        {"a footer", {1, [12] = 3}, 0, DC_VMDK_MARK_FOOTER, 0, 512},
        {"a progress marker", {1, [12] = 4}, 0, DC_VMDK_MARK_PROGRESS, 0, 0},
        {"an unknown type", {1, [12] = 5}, -1, 0, 0, 0},
        {"a grain table without a size", {[12] = 1}, 0, DC_VMDK_MARK_TABLE, 0, 2048},
        {"a grain directory without a size", {[12] = 2}, 0, DC_VMDK_MARK_DIR, 0, 512},
        {"a grain table that is too large", {[6] = 1, [12] = 1}, -1, 0, 0, 0},
        {"a compressed grain", {128, [8] = 9, [12] = 0x78}, 0, DC_VMDK_MARK_GRAIN, 65536, 9},
        {"a grain at an unaligned offset", {127, [8] = 9}, -1, 0, 0, 0},
        {"a grain beyond the disk", {0, 8, [8] = 9}, -1, 0, 0, 0},
        {"a compressed grain that is too large", {0, [10] = 2}, -1, 0, 0, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_vmdk_marker m = {0};
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_vmdk_marker(&h, rows[i].bytes, 0, &m, &err), rows[i].want);
        assert_int_equal(m.kind, rows[i].kind);
        assert_int_equal(m.guest, rows[i].guest);
        assert_int_equal(m.bytes, rows[i].len);
    }
}

TEST(truncated_header_is_handled_safely)
{
    const struct t_vmdk_ways options = {.grains = "a"};
    struct t_vmdk v;

    t_vmdk_new(&v, &options);
    for (size_t len = 0; len < 700; len++) {
        struct dc_vmdk_header h;
        struct dc_err err = {0};
        char *exact = malloc(len + 1);

        memcpy(exact, v.file, len);
        assert_int_equal(dc_vmdk_parse(exact, len, &h, &err), len < 79 ? -1 : 0);
        free(exact);
    }
    t_vmdk_free(&v);
}
