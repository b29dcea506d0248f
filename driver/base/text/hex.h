// SPDX-License-Identifier: Apache-2.0
/* base/text/hex.h - converts between bytes and lower-case hexadecimal text. */
#pragma once
#include <stddef.h>
#include <stdint.h>

/* ret must have room for 2 * len + 1 bytes. Returns ret. */
char *dc_hex_encode(const void *bytes, size_t len, char *ret);
/*
 * Returns the number of bytes written to ret. Returns 0, and writes nothing, unless all of text
 * is pairs of lower-case digits that fit into max bytes.
 */
size_t dc_hex_decode(const char *text, uint8_t *ret, size_t max);
