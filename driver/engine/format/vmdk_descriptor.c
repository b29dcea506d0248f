// SPDX-License-Identifier: Apache-2.0
/*
 * format/vmdk_descriptor.c - parses VMDK descriptors.
 *
 * Sources: "The Descriptor File" in the VMDK spec, and libvmdk's format description for
 * VMware's undocumented additions.
 */
#include "format/vmdk_descriptor.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/normalize_text.h"
#include "base/text/text.h"

#define SIGNATURE "# Disk DescriptorFile"
#define NO_PARENT "ffffffff"
#define CONVERT   "qemu-img convert -O qcow2"

enum { EXTENT_NAME_MAX = 255 }; /* Maximum length of a file name. */

/* --- Lines --- */

struct text_span {
    const char *at;
    size_t len;
};

static void skip_blanks(struct text_span *t)
{
    for (; t->len > 0 && (t->at[0] == ' ' || t->at[0] == '\t'); t->len--)
        t->at++;
}

/*
 * Takes the next line, without leading blanks or the newline. Returns false at the end of the
 * text.
 */
static bool next_line(struct text_span *rest, struct text_span *ret)
{
    const char *end = memchr(rest->at, '\n', rest->len);
    size_t len = end ? (size_t)(end - rest->at) : rest->len;

    if (rest->len == 0 || rest->at[0] == '\0')
        return false;
    *ret = (struct text_span){rest->at, len};
    rest->at += len + (end != NULL);
    rest->len -= len + (end != NULL);
    skip_blanks(ret);
    return true;
}

/*
 * Copies an untrusted value up to a quote or the end of the line. Replaces anything but
 * printable ASCII, since it may be logged.
 */
static void copy_value(struct text_span from, char ret[DC_VMDK_NAME])
{
    size_t n = 0;

    for (; n < from.len && n < DC_VMDK_NAME - 1 && !strchr("\"\r", from.at[n]); n++)
        ret[n] = (char)(from.at[n] >= ' ' && from.at[n] < 0x7f ? from.at[n] : '?');
    /* VMware writes trailing blanks. */
    while (n > 0 && (from.at[n - 1] == ' ' || from.at[n - 1] == '\t'))
        n--;
    ret[n] = '\0';
}

/* Extracts the value if the line has the form key=value or key = "value". */
static bool parse_key_value(struct text_span line, const char *key, char ret[DC_VMDK_NAME])
{
    size_t n = strlen(key);

    if (line.len < n || strncasecmp(line.at, key, n) != 0)
        return false;
    while (n < line.len && (line.at[n] == ' ' || line.at[n] == '\t'))
        n++;
    if (n == line.len || line.at[n++] != '=')
        return false;
    while (n < line.len && strchr(" \t\"", line.at[n]))
        n++;
    copy_value((struct text_span){line.at + n, line.len - n}, ret);
    return true;
}

/* Takes the next word or quoted string from the line. */
static struct text_span take_word(struct text_span *line)
{
    const bool quoted = line->len > 0 && line->at[0] == '"';
    struct text_span word = {line->at + quoted, 0};

    while (quoted + word.len < line->len && !strchr(quoted ? "\"" : " \t\"", word.at[word.len]))
        word.len++;
    const size_t used = word.len + 2 * (size_t)quoted;
    if (used > line->len) /* Unterminated quote. */
        return (struct text_span){line->at, 0};
    line->at += used;
    line->len -= used;
    skip_blanks(line);
    return word;
}

static bool is_word(struct text_span word, const char *text)
{
    return word.len == strlen(text) && strncasecmp(word.at, text, word.len) == 0;
}

/* The fields of a line such as: RW 8192 FLAT "disk-flat.vmdk" 0 */
struct extent_line {
    struct text_span access, sectors, type, name, offset;
};

static bool split_extent(struct text_span line, struct extent_line *ret)
{
    ret->access = take_word(&line);
    ret->sectors = take_word(&line);
    ret->type = take_word(&line);
    ret->name = take_word(&line);
    ret->offset = take_word(&line);
    return is_word(ret->access, "RW") || is_word(ret->access, "RDONLY") ||
           is_word(ret->access, "NOACCESS");
}

/* --- Image properties --- */

bool dc_vmdk_is_descriptor(const void *head, size_t len)
{
    char text[DC_PLAIN_TEXT_ROOM(DC_IMAGE_HEAD_BYTES)], value[DC_VMDK_NAME];
    struct text_span rest = {text,
                             dc_normalize_text(head, DC_MIN(len, DC_IMAGE_HEAD_BYTES), text)},
                     line;

    /* A hand-written descriptor may omit the signature line. */
    while (next_line(&rest, &line)) {
        if (strncasecmp(line.at, SIGNATURE, strlen(SIGNATURE)) == 0)
            return true;
        if (line.len > 0 && line.at[0] != '#')
            return parse_key_value(line, "version", value) &&
                   strcasestr(line.at, "\ncreateType");
    }
    return false;
}

static void parse_properties(struct text_span rest, struct dc_vmdk_header *h)
{
    char parent_id[DC_VMDK_NAME] = NO_PARENT, version[DC_VMDK_NAME] = "", key[DC_VMDK_NAME];
    struct extent_line extent;
    struct text_span line;
    uint64_t number = 0;

    while (next_line(&rest, &line)) {
        h->has_descriptor = true;
        (void)parse_key_value(line, "createType", h->create_type);
        (void)parse_key_value(line, "parentCID", parent_id);
        (void)parse_key_value(line, "version", version);
        (void)parse_key_value(line, "parentFileNameHint", h->parent);
        h->encrypted |= parse_key_value(line, "encryption.keySafe", key);
        if (split_extent(line, &extent) && h->extents++ == 0)
            copy_value(extent.name, h->extent);
    }
    if (h->kind == DC_VMDK_DESCRIPTOR && dc_parse_u64(version, &number))
        h->version = (uint32_t)DC_MIN(number, UINT32_MAX);
    h->has_parent = strcasecmp(parent_id, NO_PARENT) != 0 || h->parent[0];
}

void dc_vmdk_descriptor_parse(const void *text, size_t len, struct dc_vmdk_header *h)
{
    char plain[DC_PLAIN_TEXT_ROOM(DC_IMAGE_HEAD_BYTES)];

    len = dc_normalize_text(text, DC_MIN(len, DC_IMAGE_HEAD_BYTES), plain);
    parse_properties((struct text_span){plain, len}, h);
}

static int check_complete(const struct dc_vmdk_header *h, struct dc_err *err)
{
    if (h->encrypted)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the VMDK image is encrypted; decrypt the VM in VMware, and export it again");
    if (h->has_parent)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image depends on a parent image%s%s (it is a snapshot); "
                       "flatten it with: " CONVERT,
                       h->parent[0] ? ", " : "", h->parent);
    return 0;
}

int dc_vmdk_descriptor_check(const struct dc_vmdk_header *h, struct dc_err *err)
{
    /* These types store raw data in one file (VMDK spec, "Simple Extents"). */
    const bool flat = strcasecmp(h->create_type, "monolithicFlat") == 0 ||
                      strcasecmp(h->create_type, "vmfs") == 0;
    const char *type = h->create_type[0] ? h->create_type : "of an unknown type";

    if (check_complete(h, err) != 0)
        return -1;
    if (h->kind == DC_VMDK_DESCRIPTOR && flat && h->extents == 1 && h->extent[0])
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the file only describes a VMDK image (%s), whose data is in another "
                       "file; use that file, which is a raw image: %s",
                       type, h->extent);
    if (h->kind == DC_VMDK_DESCRIPTOR)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the file only describes a VMDK image (%s), whose data is in other files%s%s; pack "
            "them into a tar that begins with this descriptor, or convert them with: " CONVERT,
            type, h->extent[0] ? ", the first is " : "", h->extent);
    if (h->extents > 1 || (!h->has_descriptor && !dc_vmdk_is_compressed(h)))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the file is one of several extents of a VMDK image; use its descriptor "
                       "(the small .vmdk next to it), or a tar of all its files");
    return 0;
}

/* --- Layouts --- */

int dc_vmdk_layout_new(struct dc_vmdk_layout **ret, struct dc_err *err)
{
    struct dc_vmdk_layout *layout = calloc(1, sizeof *layout);

    if (!layout)
        return dc_fail(err, DC_NO_MEMORY, 0, "extents of a VMDK image");
    *ret = dc_vmdk_layout_ref(layout);
    return 0;
}

struct dc_vmdk_layout *dc_vmdk_layout_ref(struct dc_vmdk_layout *layout)
{
    if (layout)
        layout->users++;
    return layout;
}

void dc_vmdk_layout_unref(struct dc_vmdk_layout *layout)
{
    if (!layout || --layout->users > 0)
        return;
    for (size_t i = 0; i < layout->n; i++)
        free(layout->extents[i].name);
    free(layout->extents);
    free(layout->path);
    free(layout);
}

int dc_vmdk_layout_add(struct dc_vmdk_layout *layout, enum dc_vmdk_extent_kind kind,
                       const char *name, uint64_t bytes, uint64_t offset, struct dc_err *err)
{
    const uint64_t most = 1ull << 50; /* VMware's largest disk is 62 TiB. */

    if (layout->n == DC_VMDK_EXTENTS_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image has more than %u extents; convert it with: " CONVERT,
                       DC_VMDK_EXTENTS_MAX);
    if (bytes > most - layout->bytes || offset > most)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the extents of the VMDK image total more than 1 PiB");
    if (layout->n == layout->room) {
        void *grown = reallocarray(layout->extents, 2 * layout->n + 1, sizeof *layout->extents);

        if (!grown)
            return dc_fail(err, DC_NO_MEMORY, 0, "extents of a VMDK image");
        layout->extents = grown;
        layout->room = 2 * layout->n + 1;
    }
    char *copy = name ? strdup(name) : NULL;
    if (name && !copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "extents of a VMDK image");
    layout->extents[layout->n++] = (struct dc_vmdk_extent){
        .kind = kind, .name = copy, .start = layout->bytes, .bytes = bytes, .offset = offset};
    layout->bytes += bytes;
    return 0;
}

const struct dc_vmdk_extent *dc_vmdk_layout_find(const struct dc_vmdk_layout *layout,
                                                 uint64_t off)
{
    size_t low = 0, high = layout->n;

    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;

        *(layout->extents[middle].start <= off ? &low : &high) = middle;
    }
    return &layout->extents[low];
}

/* --- Extent lines --- */

static bool parse_sectors(struct text_span word, uint64_t *ret_bytes)
{
    char digits[DC_VMDK_NAME];
    uint64_t sectors = 0;

    copy_value(word, digits);
    return dc_parse_u64(digits, &sectors) && dc_mul(sectors, DC_VMDK_SECTOR, ret_bytes);
}

static bool is_utf8(const char *name)
{
    for (bool seen = true; *name;) {
        size_t n = dc_scan_printable_char(name, &seen);

        if (n == 1 && (*name & 0x80))
            return false;
        name += n;
    }
    return true;
}

/*
 * Converts a Latin-1 name to UTF-8. VMware on Windows writes names in the host's code page, but
 * the files have UTF-8 names elsewhere.
 */
static void convert_latin(struct text_span word, char *ret)
{
    for (size_t i = 0; i < word.len; i++) {
        const uint8_t c = (uint8_t)word.at[i];

        if (c >= 0xa0)
            *ret++ = (char)(0xc0 | c >> 6);
        *ret++ = (char)(c >= 0xa0 ? c & 0xbf : c);
    }
    *ret = '\0';
}

/*
 * Extracts an extent's file name. The name is untrusted and must not lead out of the directory.
 */
static int parse_extent_name(struct text_span word, bool latin,
                             char ret[2 * EXTENT_NAME_MAX + 1], struct dc_err *err)
{
    char shown[DC_VMDK_NAME];
    bool plain = true;

    copy_value(word, shown);
    if (word.len > 2 && strncmp(word.at, "./", 2) == 0)
        word = (struct text_span){word.at + 2, word.len - 2};
    (void)snprintf(ret, EXTENT_NAME_MAX + 1, "%.*s", (int)word.len, word.at);
    if (latin && word.len <= EXTENT_NAME_MAX && !is_utf8(ret))
        convert_latin(word, ret);
    for (const char *at = ret; *at; at++)
        plain = plain && (uint8_t)*at >= ' ' && !strchr("/\\\x7f", *at);
    if (word.len > EXTENT_NAME_MAX || !is_utf8(ret))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK descriptor lists the extent \"%s\", which is too long or not "
                       "UTF-8; rename the file, and update the descriptor",
                       shown);
    if (!plain || ret[0] == '.')
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK descriptor lists the extent \"%s\", but extents must be "
                       "non-hidden files next to the descriptor; move the file there, and list "
                       "only its name in the descriptor",
                       shown);
    return 0;
}

static int parse_extent_kind(const struct extent_line *e, enum dc_vmdk_extent_kind *ret,
                             struct dc_err *err)
{
    char type[DC_VMDK_NAME];

    copy_value(e->type, type);
    if (is_word(e->type, "FLAT") || is_word(e->type, "VMFS"))
        *ret = DC_EXTENT_FLAT;
    else if (is_word(e->type, "SPARSE"))
        *ret = DC_EXTENT_SPARSE;
    else if (is_word(e->type, "ZERO"))
        *ret = DC_EXTENT_ZERO;
    else if (is_word(e->type, "VMFSRDM") || is_word(e->type, "VMFSRAW"))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image maps a raw device on its ESXi host (%s); copy it there "
                       "with: vmkfstools -i DISK.vmdk COPY.vmdk -d thin",
                       type);
    else
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image has an extent of the type %s; only FLAT, VMFS, SPARSE "
                       "and ZERO are supported; export the VM as OVF, or use: " CONVERT,
                       type);
    if (*ret != DC_EXTENT_ZERO && is_word(e->access, "NOACCESS"))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK descriptor marks an extent as NOACCESS; if its file is "
                       "complete, change that to RW");
    return 0;
}

static int refuse_line(struct text_span line, struct dc_err *err)
{
    char text[DC_VMDK_NAME], shown[DC_VMDK_NAME];

    (void)snprintf(text, sizeof text, "%.*s", (int)line.len, line.at);
    return dc_fail(err, DC_CORRUPT, 0,
                   "the VMDK descriptor has an invalid line: %s; expected KEY=VALUE, or an "
                   "extent such as: RW 2048 FLAT \"disk-flat.vmdk\" 0",
                   dc_escape_unprintable(text, shown, sizeof shown));
}

/*
 * Parses one line. Malformed lines are errors, because skipping an extent would misplace all
 * later data.
 */
static int parse_line(struct text_span line, bool latin, struct dc_vmdk_layout *layout,
                      struct dc_err *err)
{
    enum dc_vmdk_extent_kind kind = DC_EXTENT_ZERO;
    char name[2 * EXTENT_NAME_MAX + 1];
    uint64_t bytes = 0, offset = 0;
    struct extent_line e;

    if (line.len == 0 || line.at[0] == '#')
        return 0;
    if (!split_extent(line, &e))
        return memchr(line.at, '=', line.len) ? 0 : refuse_line(line, err);
    if (!parse_sectors(e.sectors, &bytes) || bytes == 0 || e.type.len == 0)
        return refuse_line(line, err);
    if (parse_extent_kind(&e, &kind, err) != 0)
        return -1;
    if (kind == DC_EXTENT_ZERO)
        return dc_vmdk_layout_add(layout, kind, NULL, bytes, 0, err);
    if (e.name.len == 0 ||
        (e.offset.len > 0 && e.offset.at[0] != '#' && !parse_sectors(e.offset, &offset)) ||
        (kind == DC_EXTENT_SPARSE && offset > 0))
        return refuse_line(line, err);
    if (parse_extent_name(e.name, latin, name, err) != 0)
        return -1;
    return dc_vmdk_layout_add(layout, kind, name, bytes, offset, err);
}

static void unref_at(struct dc_vmdk_layout **layout)
{
    dc_vmdk_layout_unref(*layout);
}

int dc_vmdk_layout_parse(const void *text, size_t len, struct dc_vmdk_layout **ret,
                         struct dc_err *err)
{
    DC_AUTO(unref_at) struct dc_vmdk_layout *layout = NULL;
    dc_autofree char *plain = malloc(DC_PLAIN_TEXT_ROOM(len));
    struct dc_vmdk_header h = {.kind = DC_VMDK_DESCRIPTOR};
    char encoding[DC_VMDK_NAME] = "";

    if (!plain)
        return dc_fail(err, DC_NO_MEMORY, 0, "VMDK descriptor");
    struct text_span rest = {plain, dc_normalize_text(text, len, plain)}, line;
    parse_properties(rest, &h);
    if (check_complete(&h, err) != 0 || dc_vmdk_layout_new(&layout, err) != 0 ||
        dc_sha256_hex(text, len, layout->digest, err) != 0)
        return -1;
    while (next_line(&rest, &line)) {
        (void)parse_key_value(line, "encoding", encoding);
        if (parse_line(line, strcasecmp(encoding, "windows-1252") == 0, layout, err) != 0)
            return -1;
    }
    if (layout->n == 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK descriptor lists no extent; fetch the file again");
    *ret = dc_steal(layout);
    return 0;
}

enum dc_pull dc_vmdk_descriptor_read(struct dc_stage *from, struct dc_buf *text,
                                     struct dc_err *err)
{
    char piece[4096];
    struct dc_span span = {.buf = piece, .cap = sizeof piece};
    enum dc_pull got;

    while ((got = dc_stage_pull(from, &span, err)) == DC_PULL_SPAN) {
        if (span.kind == DC_SPAN_ZERO)
            memset(piece, 0, (size_t)span.len);
        if (dc_buf_add(text, piece, (size_t)span.len))
            continue;
        if (text->len + span.len <= text->max)
            (void)dc_fail(err, DC_NO_MEMORY, 0, "VMDK descriptor");
        else
            (void)dc_fail(err, DC_UNSUPPORTED, 0,
                          "the VMDK descriptor is larger than 250 KiB; convert the image "
                          "with: " CONVERT);
        return DC_PULL_FAIL;
    }
    return got;
}
