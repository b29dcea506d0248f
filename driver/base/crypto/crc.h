// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/crc.h - the CRCs used by VHDX and object stores. All are bit-reflected, start
 * from all ones and invert the result.
 *
 * ISA-L is not used because it lacks CRC-64/NVME before version 2.31, and cannot combine pieces
 * that arrive out of order.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Parameters and tables of one CRC algorithm. Read-only after dc_crc_init(). */
struct dc_crc {
    unsigned bytes; /* Size of the CRC value. */
    uint64_t polynomial, fold[2], table[256];
};

/* Initialises c for "crc32", "crc32c" or "crc64nvme". Returns false for any other name. */
bool dc_crc_init(struct dc_crc *c, const char *name);
/* Returns `crc` updated with len more bytes. Start with 0. */
uint64_t dc_crc_add(const struct dc_crc *c, uint64_t crc, const void *data, size_t len);
/*
 * Shifts the CRC of one piece by the number of bytes that follow the piece. XORing the results
 * for all pieces gives the CRC of the whole stream.
 */
uint64_t dc_crc_shift(const struct dc_crc *c, uint64_t crc, uint64_t bytes_after);
