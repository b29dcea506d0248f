// SPDX-License-Identifier: Apache-2.0
/* wrapper/zip.c - parses zip headers and data descriptors. See PKWARE's APPNOTE.TXT 6.3.10. */
#include "wrapper/zip.h"

#include <string.h>

#include "base/num.h"

/* --- Headers and their Zip64 extensions --- */

#define LOCAL   0x04034b50u
#define CENTRAL 0x02014b50u
#define END     0x06054b50u
#define END64   0x06064b50u
#define LOCATOR 0x07064b50u
enum { END_BYTES = 22, LOCATOR_BYTES = 20, EXTRA_ZIP64 = 1, AES = 99 };

enum zip_record zip_record_of(const uint8_t *at)
{
    uint32_t magic = dc_le32(at);

    return magic == LOCAL ? ZIP_LOCAL : magic == CENTRAL ? ZIP_CENTRAL : ZIP_OTHER;
}

size_t zip_record_bytes(const uint8_t *at)
{
    return dc_le32(at) == LOCAL ? (size_t)ZIP_LOCAL_BYTES + dc_le16(at + 26) + dc_le16(at + 28)
                                : (size_t)ZIP_CENTRAL_BYTES + dc_le16(at + 28) +
                                      dc_le16(at + 30) + dc_le16(at + 32);
}

/* Replaces a field that is all ones with the next 64-bit value from the Zip64 extra field. */
static bool read_zip64_field(uint64_t *field, const uint8_t **at, const uint8_t *end)
{
    if (*field != UINT32_MAX)
        return true;
    if (end - *at < 8)
        return false;
    *field = dc_le64(*at);
    *at += 8;
    return true;
}

/* Applies the "Zip64 Extended Information Extra Field" (APPNOTE 4.5.3). */
static int parse_extra_fields(const uint8_t *at, size_t len, struct zip_file *f,
                              struct dc_err *err)
{
    const uint8_t *end = at + len;

    while (end - at >= 4) {
        unsigned id = dc_le16(at);
        const uint8_t *next = at + 4 + dc_le16(at + 2);

        at += 4;
        if (next > end)
            break;
        if (id == EXTRA_ZIP64 && (!read_zip64_field(&f->bytes, &at, next) ||
                                  !read_zip64_field(&f->stored, &at, next) ||
                                  !read_zip64_field(&f->header, &at, next)))
            return dc_fail(err, DC_CORRUPT, 0, "the zip has a damaged entry: %.200s", f->name);
        at = next;
    }
    return 0;
}

int zip_record_parse(const uint8_t *at, struct zip_file *ret, struct dc_err *err)
{
    bool local = dc_le32(at) == LOCAL;
    const uint8_t *fields = at + (local ? 6 : 8);
    size_t name = dc_le16(at + (local ? 26 : 28)), extra = dc_le16(at + (local ? 28 : 30));
    size_t fixed = local ? ZIP_LOCAL_BYTES : ZIP_CENTRAL_BYTES;
    unsigned flags = dc_le16(fields);
    struct zip_file f = {.method = dc_le16(fields + 2),
                         .crc = dc_le32(fields + 8),
                         .stored = dc_le32(fields + 12),
                         .bytes = dc_le32(fields + 16),
                         .header = local ? 0 : dc_le32(at + 42)};
    size_t kept = DC_MIN(name, sizeof f.name - 1);

    memcpy(f.name, at + fixed, kept);
    f.encrypted = (flags & 1) || f.method == AES;
    f.unsized = local && (flags & 8);
    if (parse_extra_fields(at + fixed + name, extra, &f, err) != 0)
        return -1;
    if (f.stored > INT64_MAX || f.bytes > INT64_MAX || f.header > INT64_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "the zip has a damaged entry: %.200s", f.name);
    *ret = f;
    return 0;
}

int zip_tail_parse(const uint8_t *tail, size_t len, struct zip_directory *ret,
                   struct dc_err *err)
{
    for (size_t i = len >= END_BYTES ? len - END_BYTES + 1 : 0; i-- > 0;) {
        /* Allow extra bytes after the comment, such as a newline added by a script. */
        if (dc_le32(tail + i) != END || dc_le16(tail + i + 20) > len - i - END_BYTES)
            continue;
        /* This field is the part number of a split zip. */
        if (dc_le16(tail + i + 4) != 0 && dc_le16(tail + i + 4) != UINT16_MAX)
            return dc_fail(err, DC_UNSUPPORTED, 0, ZIP_IN_PARTS);
        struct zip_directory d = {.off = dc_le32(tail + i + 16), .len = dc_le32(tail + i + 12)};
        const uint8_t *locator = i >= LOCATOR_BYTES ? tail + i - LOCATOR_BYTES : NULL;

        if (locator && dc_le32(locator) == LOCATOR)
            d.end64 = dc_le64(locator + 8);
        *ret = d;
        return 0;
    }
    return dc_fail(
        err, DC_CORRUPT, 0,
        "the zip has no directory at its end: it is truncated, or one of several parts; fetch "
        "it again, or join the parts with: zip -s 0 PARTS.zip --out WHOLE.zip");
}

int zip_end64_parse(const uint8_t *at, struct zip_directory *ret, struct dc_err *err)
{
    if (dc_le32(at) != END64)
        return dc_fail(err, DC_CORRUPT, 0, "the zip has a damaged directory");
    *ret = (struct zip_directory){.off = dc_le64(at + 48), .len = dc_le64(at + 40)};
    return 0;
}

/* --- Streamed members with data descriptors --- */

#define SIGNATURE "PK\7\10"
/*
 * A descriptor has a signature, a CRC and two sizes of 4 or 8 bytes. The position of the next
 * header's signature shows which.
 */
enum { CRC_AT = 4, STORED_AT = 8, NARROW = 16, WIDE = 24, SIGNATURE_BYTES = 4 };

/* Returns the number of bytes, up to `most`, before the first possible descriptor signature. */
static size_t count_before_signature(const uint8_t *data, size_t len, size_t most)
{
    for (const uint8_t *at = data; (at = memchr(at, 'P', most - (size_t)(at - data))); at++) {
        if (memcmp(at, SIGNATURE, DC_MIN(len - (size_t)(at - data), (size_t)SIGNATURE_BYTES)) ==
            0)
            return (size_t)(at - data);
    }
    return most;
}

static enum dc_pull parse_data_descriptor(struct zip_unsized *u, struct wrapper_reader *r,
                                          struct dc_err *err)
{
    bool narrow = zip_record_of(u->held + NARROW) != ZIP_OTHER;
    enum dc_pull got =
        narrow ? DC_PULL_SPAN : reader_collect(r, u->held, WIDE, &u->n_held, err);

    if (got != DC_PULL_SPAN)
        return got;
    u->ended = true;
    u->crc = dc_le32(u->held + CRC_AT);
    u->unpacked = narrow ? dc_le32(u->held + NARROW - 4) : dc_le64(u->held + WIDE - 8);
    u->n_held = narrow ? SIGNATURE_BYTES : 0;
    memmove(u->held, u->held + NARROW, u->n_held);
    return DC_PULL_END;
}

static enum dc_pull read_possible_descriptor(struct zip_unsized *u, struct wrapper_reader *r,
                                             void *to, size_t cap, size_t *ret_len,
                                             struct dc_err *err)
{
    enum dc_pull got = reader_collect(r, u->held, NARROW + SIGNATURE_BYTES, &u->n_held, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (memcmp(u->held, SIGNATURE, SIGNATURE_BYTES) == 0 &&
        dc_le32(u->held + STORED_AT) == (uint32_t)u->stored)
        return parse_data_descriptor(u, r, err);
    *ret_len =
        1 + count_before_signature(u->held + 1, u->n_held - 1, DC_MIN(u->n_held, cap) - 1);
    if (to)
        memcpy(to, u->held, *ret_len);
    u->n_held -= *ret_len;
    memmove(u->held, u->held + *ret_len, u->n_held);
    return DC_PULL_SPAN;
}

static enum dc_pull read_plain(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                               size_t cap, size_t *ret_len, struct dc_err *err)
{
    const uint8_t *data = NULL;
    size_t len = 0;
    enum dc_pull got = reader_peek(r, &data, &len, err);

    if (got != DC_PULL_SPAN)
        return got;
    *ret_len = count_before_signature(data, len, DC_MIN(len, cap));
    if (*ret_len == 0)
        return read_possible_descriptor(u, r, to, cap, ret_len, err);
    if (to)
        memcpy(to, data, *ret_len);
    reader_consume(r, *ret_len);
    return DC_PULL_SPAN;
}

enum dc_pull zip_unsized_read(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                              size_t cap, size_t *ret_len, struct dc_err *err)
{
    if (u->ended)
        return DC_PULL_END;
    enum dc_pull got =
        (u->n_held > 0 ? read_possible_descriptor : read_plain)(u, r, to, cap, ret_len, err);

    if (got == DC_PULL_SPAN)
        u->stored += *ret_len;
    if (got != DC_PULL_END || u->ended)
        return got;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the zip ends before the size of a file, which should follow its data; fetch "
                  "it again, or provide it as a file or from a server that supports ranges");
    return DC_PULL_FAIL;
}

const char *zip_find_codec(unsigned method)
{
    return method == ZIP_DEFLATE64 ? "deflate64"
           : method == ZIP_BZIP2   ? "bzip2"
           : method == ZIP_ZSTD    ? "zstd"
           : method == ZIP_XZ      ? "xz"
                                   : NULL;
}
