// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/normalize_text.h - normalises the encoding and line endings of a text file. Does no
 * I/O.
 */
#pragma once
#include <stddef.h>

/* Output buffer size that dc_normalize_text() needs for len input bytes, including the NUL. */
#define DC_PLAIN_TEXT_ROOM(len) ((len) + (len) / 2 + 1)

/*
 * Copies the text up to its first NUL character. Removes a byte-order mark, converts to UTF-8
 * if the mark indicates UTF-16, and replaces CRLF and CR with '\n'. ret must hold
 * DC_PLAIN_TEXT_ROOM(len) bytes. Returns the length of the result.
 */
size_t dc_normalize_text(const void *data, size_t len, char *ret);
