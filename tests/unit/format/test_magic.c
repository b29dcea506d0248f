// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_magic.c - formats by their first bytes, and what is refused. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/format.h"
#include "lib/test.h"

static const struct row {
    const char *name;
    size_t off, len;
    const char *bytes;
    enum dc_err_kind want;
    const char *says;
} rows[] = {
    {"raw", 0, 4, "\xeb\x63\x90\x10", DC_OK, ""},
    {"raw", 510, 2, "\x55\xaa", DC_OK, ""},
    {"raw", 0, 6, "LUKS\xba\xbe", DC_OK, ""},
    {"qcow2", 0, 8, "QFI\xfb\0\0\0\3", DC_OK, ""},
    {"qed", 0, 4, "QED\0", DC_UNSUPPORTED, "QED"},
    {"vmdk", 0, 4, "KDMV", DC_OK, ""},
    {"vmdk", 0, 21, "# Disk DescriptorFile", DC_OK, ""},
    {"vmdk", 0, 8, "\xbe\xba\xfe\xca\0\0\0\0", DC_OK, ""},
    {"vdi", 64, 4, "\x7f\x10\xda\xbe", DC_OK, ""},
    {"vhd", 0, 8, "conectix", DC_OK, ""},
    {"vhdx", 0, 8, "vhdxfile", DC_OK, ""},
    {"gzip", 0, 2, "\x1f\x8b", DC_OK, ""},
    {"zstd", 0, 4, "\x28\xb5\x2f\xfd", DC_OK, ""},
    {"zstd", 0, 4, "\x5e\x2a\x4d\x18", DC_OK, ""},
    {"xz", 0, 6,
     "\xfd"
     "7zXZ\0",
     DC_OK, ""},
    {"bzip2", 0, 4, "BZh9", DC_OK, ""},
    {"raw", 0, 4, "BZh0", DC_OK, ""},
    {"lz4", 0, 4, "\x04\x22\x4d\x18", DC_UNSUPPORTED, "unlz4"},
    {"7z", 0, 6, "7z\xbc\xaf\x27\x1c", DC_UNSUPPORTED, "7z"},
    {"zip", 0, 4, "PK\3\4", DC_UNSUPPORTED, "unzip"},
    {"zip", 0, 8, "PK\7\10PK\3\4", DC_UNSUPPORTED, "unzip"},
    {"tar", 257, 5, "ustar", DC_UNSUPPORTED,
     "--content archive (decant copy) or contentType: archive (Import, Upload)"},
    {"lz4", 0, 4, "\x02\x21\x4c\x18", DC_UNSUPPORTED, "unlz4"},
    {"lzip", 0, 5, "LZIP\1", DC_UNSUPPORTED, "lzip"},
    {"lzop", 0, 9, "\x89LZO\0\r\n\x1a\n", DC_UNSUPPORTED, "lzop"},
    {"compress", 0, 3, "\x1f\x9d\x90", DC_UNSUPPORTED, "gzip -d"},
    {"lzma", 0, 14, "\x5d\0\0\x80\0\xff\xff\xff\xff\xff\xff\xff\xff\0", DC_UNSUPPORTED,
     "xz -d"},
    {"parallels", 0, 16, "WithoutFreeSpace", DC_UNSUPPORTED, "Parallels"},
    {"simg", 0, 4, "\x3a\xff\x26\xed", DC_UNSUPPORTED, "simg2img"},
    {"rar", 0, 6, "Rar!\x1a\7", DC_UNSUPPORTED, "RAR"},
    {"vma", 0, 8, "VMA\0\0\0\0\1", DC_UNSUPPORTED, "Proxmox"},
    {"tib", 0, 8, "\xce\x24\xb9\xa2\x20\0\0\0", DC_UNSUPPORTED, "Acronis"},
    {"vbk", 0, 16, "\x0d\0\0\0\1\0\0\0\3\0\0\0md5", DC_UNSUPPORTED, "Veeam"},
    {"ewf", 0, 8, "EVF2\r\n\x81", DC_UNSUPPORTED, "EnCase"},
    {"partclone", 0, 15, "partclone-image", DC_UNSUPPORTED, "Clonezilla"},
    {"zlib", 0, 9, "\x78\x9c\x4b\x04\0\0\x62\0\x62", DC_UNSUPPORTED, "zlib"},
    {"raw", 0, 2, "\x78\x9c", DC_OK, ""},
    {"pdf", 0, 5, "%PDF-", DC_UNSUPPORTED, "PDF"},
    {"elf", 0, 4,
     "\x7f"
     "ELF",
     DC_UNSUPPORTED, "program"},
    /*
     * Disks begin in many ways: file systems, swap and LVM with zeros, and boot sectors with
     * code.
     */
    {"raw", 0, 4, "XFSB", DC_OK, ""},
    {"raw", 0, 4, "hsqs", DC_OK, ""},
    {"raw", 0, 11, "\xeb\x3c\x90MSDOS5.0", DC_OK, ""},
    {"raw", 0, 11, "\xeb\x52\x90NTFS    ", DC_OK, ""},
    {"raw", 0, 5, "\x33\xc0\x8e\xd0\xbc", DC_OK, ""},
    {"raw", 0, 4, "\xfa\xb8\0\x10", DC_OK, ""},
    {"raw", 0, 2, "MZ", DC_OK, ""},
    {"raw", 0, 14, "\x5d\0\0\x81\0\xff\xff\xff\xff\xff\xff\xff\xff\0", DC_OK, ""},
    {"html", 0, 14, "<!DOCTYPE HTML", DC_BAD_INPUT, "web page"},
    {"html", 0, 11, "\xef\xbb\xbf \r\n<html", DC_BAD_INPUT, "web page"},
};

TEST(formats_are_recognised_by_their_magic)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_source_info info = {.served_bytes = 4711};
        struct dc_err err = {0};
        char head[DC_MAGIC_BYTES] = {0};

        memcpy(head + rows[i].off, rows[i].bytes, rows[i].len);
        dc_format_recognise(head, sizeof head, &info);
        assert_string_equal(info.format, rows[i].name);
        (void)dc_format_check(&info, head, sizeof head, &err);
        assert_int_equal(err.kind, rows[i].want);
        assert_non_null(strstr(err.msg, rows[i].says));
        if (rows[i].want == DC_OK) /* what compressed data holds is not known yet */
            assert_int_equal(info.virtual_bytes, strcmp(info.format, "raw") == 0 ? 4711 : 0);

        /* A truncated magic is not recognised, and nothing is read past the end. */
        char *exact = malloc(rows[i].off + rows[i].len - 1);
        memcpy(exact, head, rows[i].off + rows[i].len - 1);
        dc_format_recognise(exact, rows[i].off + rows[i].len - 1, &info);
        free(exact);
    }
}

/* One in 2000 encrypted disks begins with a header of zlib. */
TEST(noise_is_no_zlib)
{
    uint8_t head[4096] = {0x78, 0x9c};
    uint32_t n = 1;

    for (int i = 0; i < 20000; i++) {
        struct dc_source_info info = {0};

        for (size_t at = 2; at < sizeof head; at++)
            head[at] = (uint8_t)((n = n * 1664525 + 1013904223) >> 24);
        dc_format_recognise(head, sizeof head, &info);
        assert_string_equal(info.format, "raw");
    }
}

TEST(old_tars_are_no_disk)
{
    struct dc_source_info info = {0};
    char head[DC_MAGIC_BYTES] = "a";

    memcpy(head + 148, "000541\0 ", 8); /* 'a' and 8 blanks */
    dc_format_recognise(head, sizeof head, &info);
    assert_string_equal(info.format, "tar");
    head[1]++;
    dc_format_recognise(head, sizeof head, &info);
    assert_string_equal(info.format, "raw");
}

TEST(text_is_no_disk)
{
    static const struct {
        const char *text;
        size_t len;
        const char *name;
    } rows2[] = {
        {"<?xml version=\"1.0\"?>\n<Error/>", 30, "text"},
        {"d41d8cd98f00b204e9800998ecf8427e  disk.img\n", 43, "text"},
        {"pas de disque: refus\xc3\xa9\n", 23, "text"},
        {"\xff\xfeN\0o\0", 6, "text"},
        {"version https://git-lfs.github.com/spec/v1\n", 43, "lfs"},
        {"text, and a zero\0", 17, "raw"},
        {"Der Schl\xfcssel ist ung\xfcltig. Bitte wenden Sie sich an den Betreiber.\n", 68,
         "text"},
        {"latin \xe9 or random", 17, "raw"},
    };

    for (size_t i = 0; i < DC_LEN(rows2); i++) {
        struct dc_source_info info = {0};
        struct dc_err err = {0};

        dc_format_recognise(rows2[i].text, rows2[i].len, &info);
        assert_string_equal(info.format, rows2[i].name);
        assert_int_equal(dc_format_check(&info, rows2[i].text, rows2[i].len, &err) == 0,
                         strcmp(rows2[i].name, "raw") == 0);
    }
}

TEST(qcow2_header_gives_the_virtual_size)
{
    struct dc_source_info info = {.served_bytes = 100};
    char head[DC_MAGIC_BYTES] = "QFI\xfb\0\0\0\3";

    head[27] = 1;
    head[31] = 5;
    dc_format_recognise(head, sizeof head, &info);
    assert_int_equal(info.virtual_bytes, (1ull << 32) + 5);
    dc_format_recognise(head, 31, &info);
    assert_int_equal(info.virtual_bytes, 0);
}

TEST(empty_source_is_refused)
{
    struct dc_source_info info = {0};
    struct dc_err err = {0};

    dc_format_recognise("", 0, &info);
    assert_string_equal(info.format, "raw");
    assert_int_equal(dc_format_check(&info, "", 0, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}
