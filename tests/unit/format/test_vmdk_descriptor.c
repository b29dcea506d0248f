// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_vmdk_descriptor.c - the extents in a descriptor, valid and invalid. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "format/vmdk_descriptor.h"
#include "lib/test.h"

#define HEAD "# Disk DescriptorFile\nversion=1\nparentCID=ffffffff\ncreateType=\"vmfs\"\n"

static void assert_one_extent(const char *text, size_t len, const char *name)
{
    struct dc_vmdk_layout *layout = NULL;
    struct dc_err err = {0};

    assert_true(dc_vmdk_is_descriptor(text, len));
    if (dc_vmdk_layout_parse(text, len, &layout, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    assert_int_equal(layout->n, 1);
    assert_int_equal(layout->bytes, 4096);
    assert_string_equal(layout->extents[0].name, name);
    dc_vmdk_layout_unref(layout);
}

TEST(descriptor_is_read_in_any_encoding)
{
    static const char *const texts[][2] = {
        {HEAD "RW 8 VMFS \"a b.vmdk\"", "a b.vmdk"},
        {"\xef\xbb\xbf" HEAD "RW 8 VMFS \"a\"\r\n", "a"},
        {"\r\n  # disk descriptorfile \rversion=1\r\trw\t8  flat \"./a\" 0 \r", "a"},
        {"# mine\nversion = 1\ncreateType = \"vmfs\"\nRDONLY 8 VMFS a # all\n", "a"},
        {HEAD "RW 8 VMFS \"a\"\n#RW 8 VMFS \"b\"\nddb.comment = \"RW 8 ZERO\"\n", "a"},
        {HEAD "encoding=\"windows-1252\"\nRW 8 VMFS \"\xe4\"\n", "\xc3\xa4"},
        {HEAD "encoding=\"windows-1252\"\nRW 8 VMFS \"\xc3\xa4\"\n", "\xc3\xa4"},
    };
    static const char padded[1024] = HEAD "RW 8 VMFS \"a\"\n";
    static const uint16_t wide[] = u"\ufeff" HEAD "RW 8 VMFS \"\u00e4\u65e5\U0001f4be\"\r\n";
    char bytes[sizeof wide];

    for (size_t i = 0; i < DC_LEN(texts); i++)
        assert_one_extent(texts[i][0], strlen(texts[i][0]), texts[i][1]);
    assert_one_extent(padded, sizeof padded, "a");
    for (size_t big = 0; big < 2; big++) {
        for (size_t i = 0; i < sizeof bytes; i++)
            bytes[i] = (char)(wide[i / 2] >> 8 * ((i + big) % 2));
        assert_one_extent(bytes, sizeof bytes, "\u00e4\u65e5\U0001f4be");
    }
    assert_false(dc_vmdk_is_descriptor("version=1\nname=x\n", 17));
}

TEST(invalid_descriptors_are_refused)
{
    static const struct {
        const char *lines, *says;
        enum dc_err_kind kind;
    } rows[] = {
        {"RW 8 FLAT \"../a\" 0", "next to the descriptor", DC_UNSUPPORTED},
        {"RW 8 FLAT \"./../a\" 0", "next to the descriptor", DC_UNSUPPORTED},
        {"RW 8 FLAT \"..\" 0", "next to the descriptor", DC_UNSUPPORTED},
        {"RW 8 FLAT \"/vmfs/volumes/a\" 0", "next to the descriptor", DC_UNSUPPORTED},
        {"RW 8 FLAT \"C:\\a\" 0", "next to the descriptor", DC_UNSUPPORTED},
        {"RW 8 FLAT \"b/a\" 0", "next to the descriptor", DC_UNSUPPORTED},
        {"RW 8 FLAT \".a\" 0", "non-hidden files", DC_UNSUPPORTED},
        {"RW 8 FLAT \"a\033\" 0", "\"a?\"", DC_UNSUPPORTED},
        {"RW 8 FLAT \"\x93\xfa\" 0", "not UTF-8", DC_UNSUPPORTED},
        {"RW 8 VMFSRDM \"a\"", "vmkfstools", DC_UNSUPPORTED},
        {"RW 8 VMFSSPARSE \"a\"", "type VMFSSPARSE", DC_UNSUPPORTED},
        {"NOACCESS 8 FLAT \"a\" 0", "NOACCESS", DC_UNSUPPORTED},
        {"parentCID=12345678\nRW 8 SPARSE \"a\"", "a snapshot", DC_UNSUPPORTED},
        {"encryption.keySafe = \"vmware:key\"\nRW 8 VMFS \"a\"", "encrypted", DC_UNSUPPORTED},
        {"", "no extent", DC_CORRUPT},
        {"WR 8 ZERO\nRW 8 VMFS \"a\"", "an invalid line: WR 8 ZERO;", DC_CORRUPT},
        {"RW 8 FLAT \"a", "an invalid line", DC_CORRUPT},
        {"RW 8 FLAT \"\" 0", "an invalid line", DC_CORRUPT},
        {"RW 0 FLAT \"a\" 0", "an invalid line", DC_CORRUPT},
        {"RW 8 FLAT \"a\" -1", "an invalid line", DC_CORRUPT},
        {"RW 8 SPARSE \"a\" 1", "an invalid line", DC_CORRUPT},
        {"RW 36028797018963968 ZERO", "an invalid line", DC_CORRUPT},
        {"RW 2199023255552 ZERO\nRW 1 ZERO", "1 PiB", DC_CORRUPT},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_vmdk_layout *layout = NULL;
        struct dc_err err = {0};
        char text[256];

        (void)snprintf(text, sizeof text, HEAD "%s", rows[i].lines);
        if (dc_vmdk_layout_parse(text, strlen(text), &layout, &err) == 0 ||
            err.kind != rows[i].kind || !strstr(err.msg, rows[i].says))
            fail_msg("%s: %s", rows[i].lines, err.msg);
    }
}

TEST(number_of_extents_is_limited)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_VMDK_DESCRIPTOR_MAX);
    struct dc_vmdk_layout *layout = NULL;
    struct dc_err err = {0};

    for (unsigned i = 0; i < DC_VMDK_EXTENTS_MAX; i++)
        assert_true(dc_buf_adds(&text, "RW 2 ZERO\n"));
    assert_int_equal(dc_vmdk_layout_parse(text.data, text.len, &layout, &err), 0);
    for (uint64_t off = 0; off < layout->bytes; off += 512)
        assert_ptr_equal(dc_vmdk_layout_find(layout, off), &layout->extents[off / 1024]);
    dc_vmdk_layout_unref(layout);
    assert_true(dc_buf_adds(&text, "RW 2 ZERO\n"));
    assert_int_equal(dc_vmdk_layout_parse(text.data, text.len, &layout, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
}
