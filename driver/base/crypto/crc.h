// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/crc.h - the CRCs of VHDX and of object stores. All take the lowest bit first,
 * begin with ones, and are inverted at the end.
 *
 * ISA-L has CRC-64/NVME only from 2.31 on, and cannot join pieces that come out of order.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One algorithm; it does not change after dc_crc_init(). */
struct dc_crc {
    unsigned bytes; /* of a result */
    uint64_t polynomial, fold[2], table[256];
};

/* name: "crc32", "crc32c" or "crc64nvme". False: it is none of these. */
bool dc_crc_init(struct dc_crc *c, const char *name);
/* The CRC of the bytes that `crc` is of, and then these. That of no bytes is 0. */
uint64_t dc_crc_add(const struct dc_crc *c, uint64_t crc, const void *data, size_t len);
/* The share of a piece with this CRC, after which so many bytes follow. The CRC of the whole is the XOR of all shares. */
uint64_t dc_crc_place(const struct dc_crc *c, uint64_t crc, uint64_t bytes_after);
