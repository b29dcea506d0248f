// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/zip_unsized.h - the content of a file in a streamed zip whose sizes follow it: APPNOTE 4.3.9, "Data descriptor".
 *
 * It ends where the signature of a descriptor stands, with the number of bytes that have passed.
 */
#pragma once
#include "wrapper/reader.h"

/* Zeroed at the start of the content. */
struct zip_unsized {
    uint8_t
        held[24]; /* what may be a descriptor; after END, the first bytes of the next header */
    size_t n_held;
    bool ended;
    uint64_t stored;   /* bytes that have passed */
    uint64_t unpacked; /* after END, and crc too */
    uint32_t crc;
};

/* The next bytes, at most cap; to NULL: they are skipped. DC_CORRUPT: the zip ends before the descriptor. */
enum dc_pull zip_unsized_read(struct zip_unsized *u, struct wrapper_reader *r, void *to,
                              size_t cap, size_t *ret_len, struct dc_err *err);
