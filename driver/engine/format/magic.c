// SPDX-License-Identifier: Apache-2.0
/* format/magic.c - the supported image formats, and format detection by magic number. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/text/normalize_text.h"
#include "decode/decode.h"
#include "format/format.h"
#include "format/image_format.h"
#include "format/qcow2.h"
#include "format/vhdx.h"
#include "format/vmdk_descriptor.h"

/* --- Formats with allocation tables --- */

static const struct dc_image_format *const formats[] = {
    &dc_image_qcow2, &dc_image_vmdk, &dc_image_vdi, &dc_image_vhd, &dc_image_vhdx,
};

const struct dc_image_format *dc_image_format_find(const char *name)
{
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (strcmp(formats[i]->name, name) == 0)
            return formats[i];
    }
    return NULL;
}

const struct dc_image_format *dc_image_format_guess_by_size(uint64_t file_bytes, bool sure)
{
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (formats[i]->may_have_footer && formats[i]->may_have_footer(file_bytes, sure))
            return formats[i];
    }
    return dc_image_trailer.may_have_footer(file_bytes, sure) ? &dc_image_trailer : NULL;
}

const char *dc_image_format_names(const char *conjunction, char ret[DC_IMAGE_NAMES])
{
    size_t len = (size_t)snprintf(ret, DC_IMAGE_NAMES, "raw");

    for (size_t i = 0; i < DC_LEN(formats) && len < DC_IMAGE_NAMES; i++) {
        bool last = i + 1 == DC_LEN(formats);

        len += (size_t)snprintf(ret + len, DC_IMAGE_NAMES - len, "%s%s%s %s", last ? "" : ",",
                                last ? " " : "", last ? conjunction : "", formats[i]->name);
    }
    return ret;
}

/* --- Magic numbers --- */

/*
 * Sources of the magic numbers: QEMU's docs/interop/qcow2.txt, and its block drivers for VDI,
 * VHD, VHDX, VMDK and QED; RFC 1952 (gzip); RFC 8878 (zstd and its skippable frames);
 * xz-file-format 1.2.0; LZ4 frame format 1.6; zip APPNOTE 6.3; POSIX.1-1988 (tar); RFC 1950
 * (zlib).
 */

#define WEB_PAGE "html"
#define TEXT     "text"

static const struct magic {
    const char *name;
    size_t off, len;
    const char *bytes;
    /* Description and advice for the error message. NULL for supported formats. */
    const char *what, *hint;
} magics[] = {
    {"qcow2", 0, 4, "QFI\xfb", NULL, NULL},
#define CONVERT "convert it with: qemu-img convert -O qcow2"
    {"qed", 0, 4, "QED\0", "a QED image", CONVERT},
    {"vmdk", 0, 4, "KDMV", NULL, NULL},
    {"vmdk", 0, 4, "COWD", NULL, NULL},
    {"vmdk", 0, 8, "\xbe\xba\xfe\xca\0\0\0\0", NULL, NULL},
    {"vdi", 64, 4, "\x7f\x10\xda\xbe", NULL, NULL},
    {"vhdx", 0, 8, "vhdxfile", NULL, NULL},
    {"vhd", 0, 8, "conectix", NULL, NULL},
    {"parallels", 0, 16, "WithoutFreeSpace", "a Parallels image", CONVERT},
    {"parallels", 0, 16, "WithouFreSpacExt", "a Parallels image", CONVERT},
    {"bochs", 0, 22, "Bochs Virtual HD Image", "a Bochs image", CONVERT},
    {"simg", 0, 4, "\x3a\xff\x26\xed", "an Android sparse image", "unpack it with: simg2img"},
    {"sparseimage", 0, 4, "sprs", "a macOS sparse image",
     "convert it with: hdiutil convert -format UDTO"},
    {"ewf", 0, 8, "EVF\x09\x0d\x0a\xff\0", "an EnCase image", "export it with: ewfexport"},
    {"wim", 0, 8, "MSWIM\0\0\0", "a Windows image (WIM), which is an archive",
     "a disk image is expected"},
    {"wim", 0, 8, "WLPWM\0\0\0", "a Windows image (WIM), which is an archive",
     "a disk image is expected"},
    {"ewf", 0, 8, "EVF2\x0d\x0a\x81\0", "an EnCase image", "export it with: ewfexport"},
    {"ewf", 0, 8, "LVF\x09\x0d\x0a\xff\0", "an EnCase image", "export it with: ewfexport"},
    {"aff", 0, 8, "AFF10\r\n\0", "an AFF image", "convert it with: affconvert -r"},
    {"cloop", 0, 22, "#!/bin/sh\n#V2.0 Format", "a cloop image", CONVERT},
    {"chd", 0, 8, "MComprHD", "a CHD image", "unpack it with: chdman extractraw"},
    {"dmg", 0, 8, "encrcdsa", "an encrypted macOS disk image",
     "convert it with: hdiutil convert -format UDTO"},
    {"asif", 0, 8, "shdw\0\0\0\1", "a macOS sparse image (ASIF)",
     "convert it to a raw image with diskutil"},
    {"ffu", 4, 12, "SignedImage ", "a Windows flash image (FFU)",
     "apply it to a VHDX image with dism"},
/* Backups and replication streams. */
#define RESTORE(with) "restore it to a raw image first, with " with
    {"vma", 0, 8, "VMA\0\0\0\0\1", "a Proxmox backup (VMA)",
     "extract its disks with: vma extract"},
    {"tib", 0, 6, "\xce\x24\xb9\xa2\x20\0", "an Acronis backup", RESTORE("Acronis")},
    {"tib", 0, 4, "\xb4\x6e\x68\x44", "an Acronis backup", RESTORE("Acronis")},
    {"tib", 8, 4, "ARCH", "an Acronis backup", RESTORE("Acronis")},
    {"vbk", 4, 12, "\1\0\0\0\3\0\0\0md5\0", "a Veeam backup",
     "export its disks with Veeam first"},
    {"partclone", 0, 15, "partclone-image", "a Partclone or Clonezilla image",
     RESTORE("partclone.restore --restore_raw_file")},
    {"ntfsclone", 0, 16, "\0ntfsclone-image", "an ntfsclone image",
     RESTORE("ntfsclone --restore-image")},
    {"partimage", 0, 16, "PaRtImAgE-VoLuMe", "a Partimage image", RESTORE("partimage restore")},
    {"fsarchiver", 0, 4, "FsA0", "an FSArchiver archive", RESTORE("fsarchiver restfs")},
    {"xfsdump", 0, 8, "xFSdump0", "an XFS dump", RESTORE("xfsrestore")},
    {"btrfs-send", 0, 13, "btrfs-stream\0", "a btrfs send stream",
     "restore it with: btrfs receive"},
    {"zfs-send", 8, 8, "\xac\xcb\xba\xf5\2\0\0\0", "a zfs send stream",
     "restore it with: zfs receive"},
    {"rbd", 0, 10, "rbd diff v", "a Ceph RBD diff", "apply it with: rbd import-diff"},
    {"rbd", 0, 13, "rbd image v2\n", "a Ceph RBD export with snapshots",
     "export it again with --export-format 1"},
    {"vmstate", 0, 8, "QEVM\0\0\0\3", "a VM memory dump", "a disk image is expected"},
    {"vmstate", 0, 11, "LibvirtQemu", "a VM memory dump", "a disk image is expected"},
    {"gzip", 0, 2, "\x1f\x8b", NULL, NULL},
    {"zstd", 0, 4, "\x28\xb5\x2f\xfd", NULL, NULL},
    {"xz", 0, 6,
     "\xfd"
     "7zXZ\0",
     NULL, NULL},
#define UNPACK(with) "unpack it first with: " with
    {"lz4", 0, 4, "\x04\x22\x4d\x18", "compressed with lz4", UNPACK("unlz4")},
    {"lz4", 0, 4, "\x02\x21\x4c\x18", "compressed with lz4", UNPACK("unlz4")},
    {"lzip", 0, 5, "LZIP\1", "compressed with lzip", UNPACK("lzip -d")},
    {"lzop", 0, 9, "\x89LZO\0\r\n\x1a\n", "compressed with lzop", UNPACK("lzop -d")},
    {"lrzip", 0, 4, "LRZI", "compressed with lrzip", UNPACK("lrzip -d")},
    {"rzip", 0, 4, "RZIP", "compressed with rzip", UNPACK("rzip -d")},
    {"bzip3", 0, 5, "BZ3v1", "compressed with bzip3", UNPACK("bzip3 -d")},
    {"snappy", 0, 10, "\xff\x06\0\0sNaPpY", "compressed with snappy", UNPACK("snzip -d")},
    {"zchunk", 0, 5, "\0ZCK1", "compressed with zchunk", UNPACK("unzck")},
    {"lzfse", 0, 4, "bvx2", "compressed with LZFSE, like a macOS disk image (DMG)", CONVERT},
    {"7z", 0, 6, "7z\xbc\xaf\x27\x1c", "a 7z archive", "unpack it first"},
    {"zip", 0, 4, "PK\3\4", "a zip archive", "unpack it first with: unzip"},
    {"zip", 0, 4, "PK\5\6", "a zip archive", "unpack it first with: unzip"},
    /* The first part of a split zip. */
    {"zip", 0, 8, "PK\7\10PK\3\4", "a zip archive", "unpack it first with: unzip"},
    {"rar", 0, 6, "Rar!\x1a\7", "a RAR archive", UNPACK("unrar")},
    {"cab", 0, 8, "MSCF\0\0\0\0", "a cabinet archive", UNPACK("cabextract")},
    {"xar", 0, 4, "xar!", "a xar archive", "unpack it first"},
    {"ar", 0, 8, "!<arch>\n", "an ar archive or a Debian package", "unpack it first"},
    {"cpio", 0, 6, "070701", "a cpio archive", "unpack it first with: cpio -i"},
    {"cpio", 0, 6, "070702", "a cpio archive", "unpack it first with: cpio -i"},
    {"cpio", 0, 6, "070707", "a cpio archive", "unpack it first with: cpio -i"},
    {"rpm", 0, 4, "\xed\xab\xee\xdb", "an RPM package", "a disk image is expected"},
    {"tar", 257, 5, "ustar", "a tar archive",
     "a disk image is expected; to unpack the archive, use " DC_OPTION_OR_FIELD(
         "--content archive", "contentType: archive")},
#define WRONG_FILE "check that it is the right file"
    {"lfs", 0, 42, "version https://git-lfs.github.com/spec/v1",
     "a Git LFS pointer, not the file itself", "fetch the file itself with: git lfs pull"},
    {"pdf", 0, 5, "%PDF-", "a PDF document", WRONG_FILE},
    {"ole", 0, 8, "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "an Office document", WRONG_FILE},
    {"elf", 0, 4,
     "\x7f"
     "ELF",
     "a program (ELF)", WRONG_FILE},
    {"png", 0, 8, "\x89PNG\r\n\x1a\n", "a picture", WRONG_FILE},
    {"jpeg", 0, 4, "\xff\xd8\xff\xe0", "a picture", WRONG_FILE},
    {"gif", 0, 5, "GIF89", "a picture", WRONG_FILE},
    {"sqlite", 0, 16, "SQLite format 3", "an SQLite database", WRONG_FILE},
    {"openssl", 0, 8, "Salted__", "encrypted by openssl", "decrypt it first"},
    {"age", 0, 21, "age-encryption.org/v1", "encrypted by age",
     "provide the backup's key with --key or spec.decryption.secretRef, or decrypt it first"},
};

/* Formats without a fixed byte sequence, detected by detect_by_pattern(). */
static const struct magic bzip2 = {.name = "bzip2"};
static const struct magic lzma = {
    .name = "lzma", .what = "compressed with lzma", .hint = UNPACK("xz -d")};

static const struct magic compress = {
    .name = "compress", .what = "compressed with compress", .hint = UNPACK("gzip -d")};

static const struct magic zlib = {
    .name = "zlib",
    .what = "zlib data, or a macOS disk image (DMG)",
    .hint = UNPACK("pigz -dz, or a DMG with: qemu-img convert -f dmg")};

/*
 * Detects .lzma, which has no magic number, by the header that common tools write: properties
 * lc=3, lp=0, pb=2; a dictionary size of 2^n or 2^n + 2^(n-1); the data size or all ones; and a
 * zero byte. See doc/lzma-file-format.txt in XZ Utils.
 */
static bool is_lzma(const uint8_t *head, size_t len)
{
    if (len < 14 || head[0] != 0x5d || head[13] != 0)
        return false;
    uint32_t dict = __builtin_bswap32(dc_be32(head + 1));
    uint64_t size = (uint64_t)__builtin_bswap32(dc_be32(head + 9)) << 32 |
                    __builtin_bswap32(dc_be32(head + 5));
    /* Split into the lowest set bit and the rest. */
    uint32_t low = dict & (~dict + 1), rest = dict - low;

    return dict >= 4096 && (rest == 0 || rest == 2 * low) &&
           (size == UINT64_MAX || (size > 0 && size < 1ull << 48));
}

/*
 * Detects a pre-POSIX tar, which has no magic number, by the octal checksum of its first block.
 * The checksum field itself counts as spaces.
 */
static bool is_old_tar(const uint8_t *head, size_t len)
{
    enum { BLOCK = 512, SUM_AT = 148, SUM = 8 };
    char digits[SUM + 1] = "";
    unsigned long sum = 0;

    if (len < BLOCK || head[0] == '\0')
        return false;
    for (size_t i = 0; i < BLOCK; i++)
        sum += i >= SUM_AT && i < SUM_AT + SUM ? ' ' : head[i];
    memcpy(digits, head + SUM_AT, SUM);
    return strspn(digits, " 01234567") >= SUM - 2 && strtoul(digits, NULL, 8) == sum;
}

static const struct magic *find_magic_by_name(const char *name)
{
    for (size_t i = 0; i < DC_LEN(magics); i++) {
        if (strcmp(magics[i].name, name) == 0)
            return &magics[i];
    }
    if (strcmp(name, compress.name) == 0)
        return &compress;
    if (strcmp(name, zlib.name) == 0)
        return &zlib;
    return strcmp(name, lzma.name) == 0 ? &lzma : &bzip2;
}

static const struct magic *detect_by_pattern(const uint8_t *head, size_t len)
{
    if (len >= 4 && memcmp(head, "BZh", 3) == 0 && head[3] >= '1' && head[3] <= '9')
        return &bzip2;
    /* Maximum LZW code size in bits. */
    if (len >= 3 && memcmp(head, "\x1f\x9d", 2) == 0 && (head[2] & 0x60) == 0 &&
        (head[2] & 0x1f) >= 9 && (head[2] & 0x1f) <= 16)
        return &compress;
    if (dc_vmdk_is_descriptor(head, len))
        return find_magic_by_name("vmdk");
    if (is_lzma(head, len))
        return &lzma;
    if (dc_decode_is_zlib(head, len))
        return &zlib;
    if (len >= 4 && (head[0] & 0xf0) == 0x50 && memcmp(head + 1, "\x2a\x4d\x18", 3) == 0)
        return find_magic_by_name("zstd");
    return is_old_tar(head, len) ? find_magic_by_name("tar") : NULL;
}

static const struct magic *find_magic(const uint8_t *head, size_t len)
{
    for (size_t i = 0; i < DC_LEN(magics); i++) {
        const struct magic *m = &magics[i];

        if (m->off + m->len <= len && memcmp(head + m->off, m->bytes, m->len) == 0)
            return m;
    }
    return detect_by_pattern(head, len);
}

static bool is_web_page(const char *head, size_t len)
{
    static const char *const starts[] = {"<!doctype html", "<html", "<head", "<body"};

    if (len >= 3 && memcmp(head, "\xef\xbb\xbf", 3) == 0) {
        head += 3;
        len -= 3;
    }
    while (len > 0 && memchr(" \t\r\n", head[0], 4)) {
        head++;
        len--;
    }
    for (size_t i = 0; i < DC_LEN(starts); i++) {
        if (len >= strlen(starts[i]) && strncasecmp(head, starts[i], strlen(starts[i])) == 0)
            return true;
    }
    return false;
}

/*
 * Returns the length of the printable or whitespace UTF-8 character at `p`, or 0 if there is
 * none.
 */
static size_t get_text_char_length(const uint8_t *p, size_t len)
{
    size_t more = p[0] >= 0xf0 ? 3 : p[0] >= 0xe0 ? 2 : 1;

    if (p[0] < 0x80)
        return (p[0] >= ' ' && p[0] != 0x7f) || (p[0] >= '\t' && p[0] <= '\r') ? 1 : 0;
    if (p[0] < 0xc2 || p[0] > 0xf4)
        return 0;
    for (size_t i = 1; i <= more && i < len; i++) {
        if ((p[i] & 0xc0) != 0x80)
            return 0;
    }
    return DC_MIN(more + 1, len); /* The buffer may end inside a character. */
}

/*
 * Minimum length for tolerating unrecognized characters. Shorter random data could pass as
 * text.
 */
enum { LEGACY_TEXT_MIN = 64 };

/*
 * Returns true if the whole buffer is text, such as an error message, a checksum file or a
 * metalink. No disk starts that way: boot sectors contain code, and file systems and partition
 * tables contain zeros.
 */
static bool is_text(const uint8_t *head, size_t len)
{
    size_t at = 0, n = 1, others = 0;

    if (len >= 4 && (memcmp(head, "\xff\xfe", 2) == 0 || memcmp(head, "\xfe\xff", 2) == 0)) {
        /* In UTF-16, the high byte of an ASCII character is 0. */
        size_t low = head[0] == 0xff ? 0 : 1;

        for (at = 2; at + 1 < len && n > 0; at += 2) {
            if (head[at + 1 - low] == 0 && head[at + low] < 0x80)
                n = get_text_char_length(head + at + low, 1);
            else
                others++; /* Allow some non-ASCII characters, as in a name or comment. */
        }
        return n > 0 && (others == 0 || (len >= LEGACY_TEXT_MIN && others <= len / 4));
    }
    for (; at < len && n > 0; at += n) {
        n = get_text_char_length(head + at, len - at);
        /* Allow some accented letters in a legacy encoding such as Latin-1. */
        if (n == 0 && head[at] >= 0x80) {
            n = 1;
            others++;
        }
    }
    return len > 0 && n > 0 && (others == 0 || (len >= LEGACY_TEXT_MIN && others <= len / 8));
}

void dc_format_recognise(const void *head, size_t len, struct dc_source_info *ret)
{
    const struct magic *m = find_magic(head, len);
    const char *name = m                        ? m->name
                       : is_web_page(head, len) ? WEB_PAGE
                       : is_text(head, len)     ? TEXT
                                                : "raw";

    snprintf(ret->format, sizeof ret->format, "%s", name);
    ret->virtual_bytes = 0;
    if (!m)
        ret->virtual_bytes = ret->served_bytes;
    else if (strcmp(name, "qcow2") == 0 && len >= 32)
        ret->virtual_bytes = dc_be64((const uint8_t *)head + 24);
}

/* Rejects a text file and quotes its beginning, which often explains what went wrong. */
static int reject_text(const char *head, size_t len, struct dc_err *err)
{
    char line[80];
    size_t n = 0;

    for (size_t i = 0; i < len && n < sizeof line - 1; i++) {
        if (head[i] > ' ' && head[i] < 0x7f)
            line[n++] = head[i];
        else if (n > 0 && line[n - 1] != ' ' && head[i] >= 0 && head[i] <= ' ' && head[i] != 0)
            line[n++] = ' ';
    }
    line[n] = '\0';
    return dc_with_problem(err, ORDINARY_FILE,
                           dc_fail(err, DC_BAD_INPUT, 0,
                                   "the source is text, not a disk image. It begins with: %s",
                                   line));
}

/*
 * Recognizes VM configuration files that accompany a disk. Returns a description with advice,
 * or NULL.
 */
static const char *describe_vm_config_file(const void *head, size_t len)
{
    static const char *const companions[][2] = {
        {"<Envelope", "an OVF descriptor; use the disk file that it lists in <References>"},
        {"<ovf:Envelope", "an OVF descriptor; use the disk file that it lists in <References>"},
        {"virtualHW.version",
         "a VMware VM configuration (.vmx); use a .vmdk file that it references"},
        {"<VirtualBox ", "a VirtualBox VM configuration; use a disk that it references"},
    };
    char text[DC_PLAIN_TEXT_ROOM(DC_IMAGE_HEAD_BYTES)];

    (void)dc_normalize_text(head, DC_MIN(len, DC_IMAGE_HEAD_BYTES), text);
    for (size_t i = 0; i < DC_LEN(companions); i++) {
        if (strcasestr(text, companions[i][0]))
            return companions[i][1];
    }
    return NULL;
}

int dc_format_check(const struct dc_source_info *info, const void *head, size_t len,
                    struct dc_err *err)
{
    if (len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "the source is empty; expected a disk image");
    if (strcmp(info->format, "raw") == 0)
        return 0;
    if (strcmp(info->format, TEXT) == 0) {
        const char *what = describe_vm_config_file(head, len);

        return what ? dc_fail(err, DC_BAD_INPUT, 0, "the source is text, %s", what)
                    : reject_text(head, len, err);
    }
    if (strcmp(info->format, WEB_PAGE) == 0)
        return dc_with_problem(
            err, URL,
            dc_fail(err, DC_BAD_INPUT, 0, "the source is a web page, not a disk image"));

    const struct magic *m = find_magic_by_name(info->format);
    if (!m->what)
        return 0;
    char names[DC_IMAGE_NAMES];
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the source is %s; %s images can be read, plain or compressed with gzip, "
                   "zstd, xz or bzip2; %s",
                   m->what, dc_image_format_names("and", names), m->hint);
}

const char *dc_format_find_disk_signature(const void *head, size_t len)
{
    static const struct {
        const char *name;
        size_t off;
        const char *bytes;
    } signatures[] = {
        {"gpt", 512, "EFI PART"},
        {"mbr", 510, "\x55\xaa"}, /* Also the boot sector of FAT and NTFS. */
        {"lvm", 512, "LABELONE"},
        {"luks", 0, "LUKS\xba\xbe"},
        {"ext4", 1080, "\x53\xef"},
        {"xfs", 0, "XFSB"},
        {"squashfs", 0, "hsqs"},
        {"erofs", 1024, "\xe2\xe1\xf5\xe0"},
        {"f2fs", 1024, "\x10\x20\xf5\xf2"},
    };

    if (len < DC_IMAGE_HEAD_BYTES)
        return "";
    for (size_t i = 0; i < DC_LEN(signatures); i++) {
        if (memcmp((const char *)head + signatures[i].off, signatures[i].bytes,
                   strlen(signatures[i].bytes)) == 0)
            return signatures[i].name;
    }
    /* ISO 9660, UDF, Btrfs and ZFS can start with zeros, to leave room for a boot loader. */
    return dc_all_zero(head, len) ? "empty boot area" : "";
}
