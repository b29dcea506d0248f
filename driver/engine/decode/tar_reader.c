// SPDX-License-Identifier: Apache-2.0
/* decode/tar_reader.c - parses tar headers, extended headers and sparse maps. */
#include "decode/tar_reader.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/pax_records.h"

/* --- Numeric fields --- */

/*
 * Parses an octal field, or GNU's binary form if the top bit is set. Returns false if it is
 * invalid or negative.
 */
static bool parse_numeric_field(const unsigned char *field, size_t len, uint64_t *ret)
{
    uint64_t n = 0;
    size_t i = 0;

    if (field[0] & 0x80) {
        n = field[0] & 0x3f;
        for (i = 1; i < len; i++) {
            if (n >> 55)
                return false;
            n = n << 8 | field[i];
        }
        *ret = n;
        return !(field[0] & 0x40); /* Reject negative numbers. */
    }
    while (i < len && field[i] == ' ')
        i++;
    for (; i < len && field[i] >= '0' && field[i] <= '7'; i++)
        n = n << 3 | (uint64_t)(field[i] - '0');
    *ret = n;
    return i == len || field[i] == ' ' || field[i] == '\0';
}

/* --- Sparse maps --- */

/*
 * Layout of the old GNU format: offset and length pairs of 12-byte fields, in the header and in
 * extension blocks.
 */
enum {
    AT_PAIRS = 386,
    PAIRS = 4,
    AT_EXTENDED = 482,
    AT_REAL_SIZE = 483,
    MORE_PAIRS = 21,
    AT_MORE_EXTENDED = 504,
    FIELD = 12,
};

static int fail_bad_sparse_map(struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the tar has a sparse file whose map is damaged");
}

static int add_extent(struct dc_tar_sparse *s, uint64_t off, uint64_t len, struct dc_err *err)
{
    if (len == 0)
        return 0; /* An empty extent only marks a trailing hole. */
    if (s->n == DC_TAR_EXTENTS)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the tar has a sparse file with more than a million data ranges; pack "
                       "it without --sparse");
    if (s->n == s->cap) {
        size_t cap = DC_MAX(2 * s->cap, (size_t)64);
        struct dc_tar_extent *data = realloc(s->data, cap * sizeof *data);

        if (!data)
            return dc_fail(err, DC_NO_MEMORY, 0, "map of a sparse file");
        s->data = data;
        s->cap = cap;
    }
    s->data[s->n++] = (struct dc_tar_extent){off, len};
    return 0;
}

/* --- The old GNU format --- */

static int add_pairs(struct dc_tar_sparse *s, const unsigned char *at, size_t n,
                     struct dc_err *err)
{
    for (size_t i = 0; i < n && at[FIELD] != '\0'; i++, at += 2 * FIELD) {
        uint64_t off = 0, len = 0;

        if (!parse_numeric_field(at, FIELD, &off) ||
            !parse_numeric_field(at + FIELD, FIELD, &len))
            return fail_bad_sparse_map(err);
        if (add_extent(s, off, len, err) != 0)
            return -1;
    }
    return 0;
}

int dc_tar_sparse_parse_header(struct dc_tar_sparse *s, const unsigned char block[512],
                               bool *ret_more, struct dc_err *err)
{
    s->kind = DC_TAR_SPARSE;
    *ret_more = block[AT_EXTENDED] != 0;
    if (!parse_numeric_field(block + AT_REAL_SIZE, FIELD, &s->bytes))
        return fail_bad_sparse_map(err);
    return add_pairs(s, block + AT_PAIRS, PAIRS, err);
}

int dc_tar_sparse_parse_extension(struct dc_tar_sparse *s, const unsigned char block[512],
                                  bool *ret_more, struct dc_err *err)
{
    *ret_more = block[AT_MORE_EXTENDED] != 0;
    return add_pairs(s, block, MORE_PAIRS, err);
}

/* --- The pax formats --- */

/* Parses a decimal number. Returns a pointer past it, or NULL if it is missing or overflows. */
static const char *parse_decimal(const char *at, uint64_t *ret)
{
    uint64_t n = 0;
    const char *begin = at;

    for (; *at >= '0' && *at <= '9'; at++) {
        if (!dc_mul(n, 10, &n) || !dc_add(n, (uint64_t)(*at - '0'), &n))
            return NULL;
    }
    *ret = n;
    return at > begin ? at : NULL;
}

/* Parses a format 0.1 map: "OFFSET,LENGTH,OFFSET,LENGTH". */
static int add_list(struct dc_tar_sparse *s, const char *at, struct dc_err *err)
{
    while (*at && *at != '\n') {
        uint64_t off = 0, len = 0;

        at = parse_decimal(at, &off);
        if (at && *at == ',')
            at = parse_decimal(at + 1, &len);
        if (!at || (*at != ',' && *at != '\n'))
            return fail_bad_sparse_map(err);
        at += *at == ',';
        if (add_extent(s, off, len, err) != 0)
            return -1;
    }
    return 0;
}

int dc_tar_sparse_parse_record(struct dc_tar_sparse *s, const char *name, const char *value,
                               struct dc_err *err)
{
    uint64_t n = 0;

    if (strncmp(name, "name=", 5) == 0)
        return 0;
    if (s->kind == DC_TAR_DENSE)
        s->kind = DC_TAR_SPARSE;
    if (strncmp(name, "map=", 4) == 0)
        return add_list(s, value, err);
    if (!parse_decimal(value, &n))
        return fail_bad_sparse_map(err);
    if (strncmp(name, "major=", 6) == 0 && n > 1)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the tar has a sparse file in an unknown format; pack it without --sparse");
    if (strncmp(name, "major=", 6) == 0 && n == 1)
        s->kind = DC_TAR_SPARSE_CONTENT;
    if (strncmp(name, "size=", 5) == 0 || strncmp(name, "realsize=", 9) == 0)
        s->bytes = n;
    /* Format 0.0 alternates offset and numbytes records. */
    if (strncmp(name, "offset=", 7) == 0)
        s->off = n;
    return strncmp(name, "numbytes=", 9) == 0 ? add_extent(s, s->off, n, err) : 0;
}

/*
 * Handles one line of a format 1.0 map: first the extent count, then alternating offsets and
 * lengths.
 */
static int handle_map_number(struct dc_tar_sparse *s, struct dc_err *err)
{
    uint64_t n = s->number;

    s->number = 0;
    s->digits = false;
    if (s->numbers++ == 0) {
        s->wanted = n;
        return 0;
    }
    if (s->numbers % 2 == 1)
        return add_extent(s, s->off, n, err);
    s->off = n;
    return 0;
}

int dc_tar_sparse_parse_map_block(struct dc_tar_sparse *s, const unsigned char block[512],
                                  bool *ret_more, struct dc_err *err)
{
    for (size_t i = 0; i < 512; i++) {
        if (block[i] >= '0' && block[i] <= '9') {
            if (!dc_mul(s->number, 10, &s->number) ||
                !dc_add(s->number, (uint64_t)(block[i] - '0'), &s->number))
                return fail_bad_sparse_map(err);
            s->digits = true;
            continue;
        }
        if (block[i] != '\n' || !s->digits)
            return fail_bad_sparse_map(err);
        if (handle_map_number(s, err) != 0)
            return -1;
        if (s->wanted > DC_TAR_EXTENTS + 1)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the tar has a sparse file with more than a million data ranges; "
                           "pack it without --sparse");
        *ret_more = s->numbers < 2 * s->wanted + 1;
        if (!*ret_more)
            return 0;
    }
    *ret_more = true;
    return 0;
}

int dc_tar_sparse_check(const struct dc_tar_sparse *s, uint64_t stored, struct dc_err *err)
{
    uint64_t end = 0, sum = 0;

    for (size_t i = 0; i < s->n; i++) {
        const struct dc_tar_extent *e = &s->data[i];

        /*
         * Reject unaligned extents before the last. GNU tar and libarchive disagree on their
         * padding, and no tool writes them.
         */
        if (e->off < end || !dc_add(e->off, e->len, &end) ||
            (i + 1 < s->n && e->len % 512 != 0))
            return fail_bad_sparse_map(err);
        sum += e->len; /* Cannot overflow, since it never exceeds `end`. */
    }
    return end <= s->bytes && s->bytes <= INT64_MAX && sum == stored ? 0
                                                                     : fail_bad_sparse_map(err);
}

void dc_tar_sparse_done(struct dc_tar_sparse *s)
{
    free(s->data);
    *s = (struct dc_tar_sparse){0};
}

/* --- Header blocks --- */

/* Limit for a pax header or long name, which holds a few paths at most. */
#define TEXT_MAX (64 * DC_KIB)

/* Offset and length of each header field. */
enum {
    AT_NAME = 0,
    NAME = 100,
    AT_MODE = 100,
    MODE = 8,
    AT_GID = 116,
    GID = 8,
    AT_SIZE = 124,
    SIZE = 12,
    AT_SUM = 148,
    SUM = 8,
    AT_TYPE = 156,
    AT_MAGIC = 257,
    AT_PREFIX = 345,
    PREFIX = 155,
};

/*
 * Verifies the header checksum, counting its own field as spaces. Some old tools sum signed
 * bytes.
 */
static bool has_valid_checksum(const unsigned char *block)
{
    uint64_t wanted = 0;
    int64_t plain = 0, with_sign = 0;

    for (size_t i = 0; i < DC_TAR_BLOCK; i++) {
        unsigned char byte = i >= AT_SUM && i < AT_SUM + SUM ? ' ' : block[i];

        plain += byte;
        with_sign += (signed char)byte;
    }
    return parse_numeric_field(block + AT_SUM, SUM, &wanted) && wanted <= INT32_MAX &&
           ((int64_t)wanted == plain || (int64_t)wanted == with_sign);
}

static size_t copy_field(char *to, const unsigned char *field, size_t len)
{
    size_t n = strnlen((const char *)field, len);

    memcpy(to, field, n);
    to[n] = '\0';
    return n;
}

static void parse_path(struct dc_tar *t)
{
    size_t n = 0;

    if (memcmp(t->block + AT_MAGIC, "ustar\0", 6) == 0)
        n = copy_field(t->path, t->block + AT_PREFIX, PREFIX);
    if (n > 0)
        t->path[n++] = '/';
    (void)copy_field(t->path + n, t->block + AT_NAME, NAME);
}

static enum dc_tar_type get_entry_type(char flag, const char *path)
{
    size_t len = strlen(path);

    if (flag == '5' || ((flag == '0' || flag == '\0') && len > 0 && path[len - 1] == '/'))
        return DC_TAR_DIRECTORY;
    if (flag == '0' || flag == '\0' || flag == '7')
        return DC_TAR_FILE;
    return flag == '1' || flag == '2' ? DC_TAR_LINK : DC_TAR_OTHER;
}

/* --- Extended headers --- */

static int set_path(struct dc_tar *t, const char *path, size_t len, struct dc_err *err)
{
    if (len >= sizeof t->path)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the tar has a file name that is too long (%zu bytes)", len);
    memcpy(t->path, path, len);
    t->path[len] = '\0';
    return 0;
}

static int parse_pax_records(struct dc_tar *t, struct dc_err *err)
{
    static const char sparse[] = "GNU.sparse.";
    const char *at = t->text, *end = t->text + t->n_text;
    const struct dc_pax_file file = dc_pax_describe_file(t->text, t->n_text);
    struct dc_pax_record r;

    while (at < end && *at) {
        if (!dc_pax_read_record(&at, end, &r))
            return dc_fail(err, DC_CORRUPT, 0, "the tar has a damaged pax header");
        if (dc_pax_has_key(&r, "size")) {
            t->size = strtoull(r.value, NULL, 10);
            t->has_size = true;
        }
        if (dc_pax_has_key(&r, "gid"))
            t->has_other_group = strtoull(r.value, NULL, 10) != 0;
        if (strncmp(r.key, sparse, strlen(sparse)) == 0 &&
            dc_tar_sparse_parse_record(&t->sparse, r.key + strlen(sparse), r.value, err) != 0)
            return -1;
    }
    return file.name ? set_path(t, file.name, file.name_len, err) : 0;
}

static int apply_extended_header(struct dc_tar *t, struct dc_err *err)
{
    char kind = t->kind;

    t->kind = 0;
    if (kind == 'x')
        return parse_pax_records(t, err);
    return kind == 'L' ? set_path(t, t->text, t->n_text, err) : 0;
}

static int begin_extended_header(struct dc_tar *t, char kind, struct dc_err *err)
{
    if (t->left > TEXT_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the tar has a header of more than 64 KiB");
    free(t->text);
    t->text = calloc(1, (size_t)t->left + 1);
    t->n_text = 0;
    t->kind = kind;
    return t->text ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "header of a tar");
}

/* --- One header --- */

static int refuse_sparse(const struct dc_tar *t, struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "%.200s is stored as a GNU tar sparse file; pack it without --sparse",
                   t->path);
}

/* Starts an entry. Sets `*ret_entry` unless more of its sparse map has to be read first. */
static int begin_entry(struct dc_tar *t, char flag, bool *ret_entry, struct dc_err *err)
{
    bool more = t->sparse.kind == DC_TAR_SPARSE_CONTENT;

    if (flag == 'S') {
        t->type = DC_TAR_FILE;
        if (dc_tar_sparse_parse_header(&t->sparse, t->block, &more, err) != 0)
            return -1;
    }
    if (t->sparse.kind != DC_TAR_DENSE && !t->accepts_sparse)
        return refuse_sparse(t, err);
    t->in_sparse_map = more;
    *ret_entry = t->reported = !more;
    return more || t->sparse.kind == DC_TAR_DENSE
               ? 0
               : dc_tar_sparse_check(&t->sparse, t->left, err);
}

/* Parses one more block of the entry's sparse map. */
static int parse_sparse_block(struct dc_tar *t, bool *ret_entry, struct dc_err *err)
{
    bool more = false, content = t->sparse.kind == DC_TAR_SPARSE_CONTENT;

    if (content && t->left < DC_TAR_BLOCK)
        return dc_fail(err, DC_CORRUPT, 0, "the tar has a sparse file whose map is damaged");
    t->left -= content ? DC_TAR_BLOCK : 0;
    if ((content ? dc_tar_sparse_parse_map_block
                 : dc_tar_sparse_parse_extension)(&t->sparse, t->block, &more, err) != 0)
        return -1;
    t->in_sparse_map = more;
    *ret_entry = t->reported = !more;
    return more ? 0 : dc_tar_sparse_check(&t->sparse, t->left, err);
}

/*
 * Parses a header block. Sets `*ret_entry` if it completes an entry, as opposed to an extended
 * header.
 */
static int parse_header(struct dc_tar *t, bool *ret_entry, struct dc_err *err)
{
    char flag = (char)t->block[AT_TYPE];
    uint64_t size = 0, mode = 0, gid = 0;

    if (dc_all_zero(t->block, sizeof t->block)) {
        t->ended = true; /* Everything after the end marker is ignored. */
        return 0;
    }
    if (!has_valid_checksum(t->block) || !parse_numeric_field(t->block + AT_SIZE, SIZE, &size))
        return dc_fail(
            err, DC_CORRUPT, 0,
            "this is not a tar archive, or a damaged one; expected a container image layer");
    bool about_next = strchr("xLgK", flag) && flag;
    if (!about_next && t->has_size)
        size = t->size;
    if (size > INT64_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "the tar has an entry of more than 8 EiB");
    t->left = size;
    t->padding = (DC_TAR_BLOCK - size % DC_TAR_BLOCK) % DC_TAR_BLOCK;
    t->padded = false;
    if (about_next)
        return begin_extended_header(t, flag, err);
    if (!t->path[0])
        parse_path(t);
    t->type = get_entry_type(flag, t->path);
    t->mode = parse_numeric_field(t->block + AT_MODE, MODE, &mode) ? (unsigned)mode & 0777 : 0;
    t->has_root_group =
        !t->has_other_group && parse_numeric_field(t->block + AT_GID, GID, &gid) && gid == 0;
    /* Links and directories have no content, whatever their size field says. */
    if (t->type != DC_TAR_FILE && t->type != DC_TAR_OTHER)
        t->left = t->padding = 0;
    return begin_entry(t, flag, ret_entry, err);
}

/* Clears the previous entry's path, size and sparse map. */
static void reset_entry(struct dc_tar *t)
{
    if (!t->reported)
        return;
    t->path[0] = '\0';
    t->has_size = t->has_other_group = t->reported = false;
    dc_tar_sparse_done(&t->sparse);
}

/*
 * Skips unread content and padding, or collects an extended header. Returns the bytes consumed.
 */
static size_t skip_content(struct dc_tar *t, const char *data, size_t len)
{
    size_t n = (size_t)DC_MIN(t->left, (uint64_t)len);

    if (t->kind) {
        memcpy(t->text + t->n_text, data, n);
        t->n_text += n;
    }
    t->left -= n;
    size_t pad = t->left == 0 ? (size_t)DC_MIN(t->padding, (uint64_t)(len - n)) : 0;
    t->padding -= pad;
    t->padded |= pad > 0;
    return n + pad;
}

enum dc_tar_event dc_tar_read(struct dc_tar *t, const void *data, size_t len, size_t *ret_used,
                              struct dc_err *err)
{
    const char *at = data;
    size_t used = 0;
    bool entry = false;

    while (used < len && !t->ended && !entry) {
        if (!t->in_sparse_map && (t->left > 0 || t->padding > 0)) {
            used += skip_content(t, at + used, len - used);
            continue;
        }
        reset_entry(t);
        if (t->kind && apply_extended_header(t, err) != 0)
            return DC_TAR_FAIL;
        size_t n = DC_MIN(len - used, sizeof t->block - t->have);
        memcpy(t->block + t->have, at + used, n);
        t->have += n;
        used += n;
        if (t->have < sizeof t->block)
            break;
        t->have = 0;
        if ((t->in_sparse_map ? parse_sparse_block : parse_header)(t, &entry, err) != 0)
            return DC_TAR_FAIL;
    }
    *ret_used = t->ended ? len : used;
    return entry ? DC_TAR_ENTRY : DC_TAR_MORE;
}

bool dc_tar_is_complete(const struct dc_tar *t)
{
    return t->ended || (t->have == 0 && t->left == 0 && (t->padding == 0 || !t->padded) &&
                        !t->kind && !t->in_sparse_map);
}

void dc_tar_done(struct dc_tar *t)
{
    free(t->text);
    dc_tar_sparse_done(&t->sparse);
    *t = (struct dc_tar){0};
}
