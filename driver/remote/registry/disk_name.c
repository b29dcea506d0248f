// SPDX-License-Identifier: Apache-2.0
/*
 * registry/disk_name.c - classifies files by name.
 *
 * The naming schemes for split files come from VMware's "Virtual Disk Format 5.0" (extents),
 * DMTF DSP0243's ovf:chunkSize (nine digits), XenServer's XVA (a directory per disk), and
 * split(1), 7-Zip and zip (a counter suffix).
 */
#include "registry/disk_name.h"

#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define JOIN   "join all pieces in order with cat, and use the result"

static const char *const packed[] = {".gz", ".xz", ".zst", ".bz2", NULL};
static const char *const disks[] = {".img", ".raw",  ".qcow2", ".qcow", ".vmdk",
                                    ".vhd", ".vhdx", ".vdi",   NULL};

/* Returns the length of the first suffix in `endings` that name ends with, or 0. */
static size_t find_ending(const char *name, size_t len, const char *const *endings)
{
    for (; *endings; endings++) {
        size_t n = strlen(*endings);

        if (len > n && strncasecmp(name + len - n, *endings, n) == 0)
            return n;
    }
    return 0;
}

static const char *get_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

static bool has_disk_ending(const char *name, size_t len)
{
    return find_ending(name, len - find_ending(name, len, packed), disks) > 0;
}

/* Matches the AppleDouble files in which macOS stores attributes. */
static bool is_apple_double(const char *name)
{
    return strncmp(name, "._", 2) == 0;
}

bool dc_name_is_disk(const char *path)
{
    const char *name = get_base_name(path);

    return !is_apple_double(name) && has_disk_ending(name, strlen(name));
}

bool dc_name_is_ova(const char *path)
{
    const char *name = get_base_name(path), *dot = strrchr(name, '.');

    return !is_apple_double(name) && dot && strcasecmp(dot, ".ova") == 0;
}

bool dc_name_is_iso(const char *path)
{
    static const char *const iso[] = {".iso", NULL};
    const char *name = get_base_name(path);

    return !is_apple_double(name) && find_ending(name, strlen(name), iso) > 0;
}

bool dc_name_is_companion_file(const char *path)
{
    static const char *const endings[] = {".md5", ".sha1", ".sha256", ".sha512", "sum",
                                          "sums", ".sig",  ".asc",    ".pem",    ".md",
                                          ".txt", ".json", ".yaml",   ".yml",    NULL};
    const char *name = get_base_name(path);

    return find_ending(name, strlen(name), endings) > 0 || strcasecmp(name, "README") == 0 ||
           strcasecmp(name, "LICENSE") == 0;
}

/* --- Split files --- */

/* Matches VMDK extents such as "d-s001.vmdk" or "d-f002.vmdk.gz". */
static bool is_extent(const char *name, struct dc_disk_piece *ret)
{
    static const char *const vmdk[] = {".vmdk", NULL};
    const size_t mark = strlen("-f001.vmdk");
    size_t len = strlen(name);

    len -= find_ending(name, len, packed);
    if (len <= mark || find_ending(name, len, vmdk) == 0)
        return false;
    const char *at = name + len - mark;
    *ret = (struct dc_disk_piece){.stem = len - mark + 2,
                                  .of_disk = true,
                                  .may_be_whole = strncmp(at + 2, "001", 3) == 0,
                                  .advice = "put all files of the disk into one directory or "
                                            "archive, and use its descriptor, the small .vmdk"};
    return at[0] == '-' && (at[1] == 's' || at[1] == 'f') && strspn(at + 2, DIGITS) == 3;
}

/* Matches counters such as "001", "07", "part3" or "ab", but not a year or date. */
static bool is_part_counter(const char *text)
{
    bool part = strncasecmp(text, "part", 4) == 0;

    if (part)
        text += 4 + (text[4] == '-' || text[4] == '_');
    size_t digits = strspn(text, DIGITS);
    if (digits > 0)
        return !text[digits] && (part || digits == 3 || (digits > 1 && text[0] == '0'));
    return text[0] == 'a' && text[1] >= 'a' && text[1] <= 'z' && !text[2];
}

static bool has_counter(const char *name, struct dc_disk_piece *ret)
{
    static const char *const archives[] = {".zip", ".7z", ".tar", ".tgz", ".ova", ".iso",
                                           ".gz",  ".xz", ".zst", ".bz2", NULL};
    const char *dot = strrchr(name, '.');

    if (!dot)
        return false;
    size_t len = (size_t)(dot - name);
    *ret = (struct dc_disk_piece){.stem = len + 1,
                                  .of_disk = has_disk_ending(name, len),
                                  .may_be_whole = strcmp(dot, ".000000000") == 0,
                                  .advice = JOIN};
    if (dot[1] == 'z' && strspn(dot + 2, DIGITS) == 2 && !dot[4]) {
        ret->advice = "join them first with: zip -s 0 PARTS.zip --out WHOLE.zip";
        return true;
    }
    return (ret->of_disk || find_ending(name, len, archives) > 0) && is_part_counter(dot + 1);
}

/* Matches the numbered block files of an XVA export or a macOS sparse bundle. */
static bool is_numbered_block(const char *path, const char *name, struct dc_disk_piece *ret)
{
    const char *directory = strstr(path, "Ref:"), *bands = strstr(path, ".sparsebundle/bands/");

    *ret = (struct dc_disk_piece){.of_disk = true};
    if (directory && directory < name && strspn(name, DIGITS) == 8 && !name[8])
        ret->advice = "this is part of a XenServer or XCP-ng export (XVA); use the original "
                      "export, a tar that begins with ova.xml";
    else if (bands)
        ret->advice =
            "this is a macOS sparse bundle; convert it with: hdiutil convert -format UDTO";
    return ret->advice;
}

bool dc_name_is_split_piece(const char *path, struct dc_disk_piece *ret)
{
    const char *name = get_base_name(path);
    struct dc_disk_piece piece;

    if (is_apple_double(name) || !(is_extent(name, &piece) || has_counter(name, &piece) ||
                                   is_numbered_block(path, name, &piece)))
        return false;
    piece.stem += (size_t)(name - path);
    *ret = piece;
    return true;
}

bool dc_names_share_split_file(const char *path, const char *other)
{
    struct dc_disk_piece a, b;

    return dc_name_is_split_piece(path, &a) && dc_name_is_split_piece(other, &b) &&
           a.stem == b.stem && strncmp(path, other, a.stem) == 0;
}
