// SPDX-License-Identifier: Apache-2.0
/* format/vmdk_descriptor.c - see vmdk_descriptor.h. */
#include "format/vmdk_descriptor.h"

#include <string.h>
#include <strings.h>

#include "base/num.h"

#define NO_PARENT "ffffffff"
#define CONVERT   "qemu-img convert -O qcow2"

/* --- Parse --- */

struct text {
    const char *at;
    size_t len;
};

/* The next line, without its end and the blanks before it. False: there is none. */
static bool next_line(struct text *rest, struct text *ret)
{
    const char *end = memchr(rest->at, '\n', rest->len);
    size_t len = end ? (size_t)(end - rest->at) : rest->len;

    if (rest->len == 0 || rest->at[0] == '\0')
        return false;
    *ret = (struct text){rest->at, len};
    rest->at += len + (end != NULL);
    rest->len -= len + (end != NULL);
    for (; ret->len > 0 && (ret->at[0] == ' ' || ret->at[0] == '\t'); ret->len--)
        ret->at++;
    return true;
}

/* What strangers wrote goes into logs: printable ASCII alone, up to a quote or the line's end. */
static void copy_value(struct text from, char ret[DC_VMDK_NAME])
{
    size_t n = 0;

    for (; n < from.len && n < DC_VMDK_NAME - 1 && !strchr("\"\r", from.at[n]); n++)
        ret[n] = (char)(from.at[n] >= ' ' && from.at[n] < 0x7f ? from.at[n] : '?');
    while (n > 0 &&
           (from.at[n - 1] == ' ' || from.at[n - 1] == '\t')) /* as VMware writes them */
        n--;
    ret[n] = '\0';
}

/* "key=value", "key = "value"". */
static bool take_value(struct text line, const char *key, char ret[DC_VMDK_NAME])
{
    size_t n = strlen(key);

    if (line.len < n || strncasecmp(line.at, key, n) != 0)
        return false;
    while (n < line.len && line.at[n] == ' ')
        n++;
    if (n == line.len || line.at[n++] != '=')
        return false;
    while (n < line.len && (line.at[n] == ' ' || line.at[n] == '"'))
        n++;
    copy_value((struct text){line.at + n, line.len - n}, ret);
    return true;
}

/* "RW 8192 FLAT "disk-flat.vmdk" 0" */
static void take_extent(struct text line, struct dc_vmdk_header *h)
{
    static const char *const access[] = {"RW ", "RDONLY ", "NOACCESS "};
    const char *quote = memchr(line.at, '"', line.len);

    for (size_t i = 0; i < DC_LEN(access); i++) {
        size_t n = strlen(access[i]);

        if (line.len < n || strncmp(line.at, access[i], n) != 0)
            continue;
        if (h->extents++ == 0 && quote)
            copy_value((struct text){quote + 1, line.len - (size_t)(quote + 1 - line.at)},
                       h->extent);
    }
}

void vmdk_descriptor_parse(const void *text, size_t len, struct dc_vmdk_header *h)
{
    struct text rest = {text, len}, line;
    char parent_id[DC_VMDK_NAME] = NO_PARENT, version[DC_VMDK_NAME] = "";
    uint64_t number = 0;

    while (next_line(&rest, &line)) {
        h->described = true;
        if (line.len == 0 || line.at[0] == '#')
            continue;
        if (!take_value(line, "createType", h->create_type) &&
            !take_value(line, "parentCID", parent_id) &&
            !take_value(line, "version", version) &&
            !take_value(line, "parentFileNameHint", h->parent))
            take_extent(line, h);
    }
    if (h->kind == DC_VMDK_DESCRIPTOR && dc_parse_u64(version, &number))
        h->version = (uint32_t)DC_MIN(number, UINT32_MAX);
    h->has_parent = strcasecmp(parent_id, NO_PARENT) != 0 || h->parent[0];
}

/* --- Check --- */

static bool is_type(const struct dc_vmdk_header *h, const char *const types[], size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (strcasecmp(h->create_type, types[i]) == 0)
            return true;
    }
    return false;
}

/* Text alone: its data is elsewhere. */
static int files_check(const struct dc_vmdk_header *h, struct dc_err *err)
{
    /* One file with the disk's bytes as they are: "VMDK, Simple Extents". */
    static const char *const flat[] = {"monolithicFlat", "vmfs"};
    const char *type = h->create_type[0] ? h->create_type : "of an unknown type";

    if (is_type(h, flat, DC_LEN(flat)) && h->extents == 1 && h->extent[0])
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the file only describes a VMDK image (%s), whose data is in another "
                       "file; give that one, a raw image: %s",
                       type, h->extent);
    return dc_fail(
        err, DC_UNSUPPORTED, 0,
        "the file only describes a VMDK image (%s), whose data is in other files%s%s; "
        "put all into one file, beside them, with: " CONVERT,
        type, h->extent[0] ? ", the first is " : "", h->extent);
}

int vmdk_descriptor_check(const struct dc_vmdk_header *h, struct dc_err *err)
{
    if (h->has_parent)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image is only the difference to its parent%s%s (a snapshot); "
                       "make it complete with: " CONVERT,
                       h->parent[0] ? ", " : "", h->parent);
    if (h->kind == DC_VMDK_DESCRIPTOR)
        return files_check(h, err);
    if (h->extents > 1 || (!h->described && !dc_vmdk_is_packed(h)))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the file is one of several that make a VMDK image; put all into one file "
            "by giving the descriptor, the small .vmdk beside it, to: " CONVERT);
    return 0;
}
