// SPDX-License-Identifier: Apache-2.0
/* wrapper/zip_unsized.c - see zip_unsized.h. */
#include "wrapper/zip_unsized.h"

#include <string.h>

#include "base/num.h"
#include "wrapper/zip_headers.h"

#define SIGNATURE "PK\7\10"
/* Signature, CRC, and two sizes of 4 or of 8 bytes. The signature of the next header tells which. */
enum { CRC_AT = 4, STORED_AT = 8, NARROW = 16, WIDE = 24, SIGNATURE_BYTES = 4 };

/* How many of the first `most` bytes are before anything that may become a signature. */
static size_t count_plain(const uint8_t *data, size_t len, size_t most)
{
    for (const uint8_t *at = data; (at = memchr(at, 'P', most - (size_t)(at - data))); at++) {
        if (memcmp(at, SIGNATURE, DC_MIN(len - (size_t)(at - data), (size_t)SIGNATURE_BYTES)) ==
            0)
            return (size_t)(at - data);
    }
    return most;
}

static enum dc_pull take_descriptor(struct zip_unsized *u, struct wrapper_reader *r,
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

static enum dc_pull read_held(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                              size_t cap, size_t *ret_len, struct dc_err *err)
{
    enum dc_pull got = reader_collect(r, u->held, NARROW + SIGNATURE_BYTES, &u->n_held, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (memcmp(u->held, SIGNATURE, SIGNATURE_BYTES) == 0 &&
        dc_le32(u->held + STORED_AT) == (uint32_t)u->stored)
        return take_descriptor(u, r, err);
    *ret_len = 1 + count_plain(u->held + 1, u->n_held - 1, DC_MIN(u->n_held, cap) - 1);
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
    enum dc_pull got = reader_get(r, &data, &len, err);

    if (got != DC_PULL_SPAN)
        return got;
    *ret_len = count_plain(data, len, DC_MIN(len, cap));
    if (*ret_len == 0)
        return read_held(u, r, to, cap, ret_len, err);
    if (to)
        memcpy(to, data, *ret_len);
    reader_use(r, *ret_len);
    return DC_PULL_SPAN;
}

enum dc_pull zip_unsized_read(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                              size_t cap, size_t *ret_len, struct dc_err *err)
{
    if (u->ended)
        return DC_PULL_END;
    enum dc_pull got = (u->n_held > 0 ? read_held : read_plain)(u, r, to, cap, ret_len, err);

    if (got == DC_PULL_SPAN)
        u->stored += *ret_len;
    if (got != DC_PULL_END || u->ended)
        return got;
    (void)dc_fail(
        err, DC_CORRUPT, 0,
        "the zip ends before the size of a file, which should follow its data; fetch it again, "
        "or give it as a file or from a server that supports ranges");
    return DC_PULL_FAIL;
}
