// SPDX-License-Identifier: Apache-2.0
/* base/text/plain_text.h - a text file as any editor may have saved it, in one form. Pure. */
#pragma once
#include <stddef.h>

/* Bytes that the result for len bytes may have, with its NUL. */
#define DC_PLAIN_TEXT_ROOM(len) ((len) + (len) / 2 + 1)

/*
 * The text up to its first NUL character: without a byte-order mark, in UTF-8 if that mark says UTF-16, and with '\n'
 * for each CRLF or CR. Other bytes stay as they are. ret has DC_PLAIN_TEXT_ROOM(len) bytes. Answers its length.
 */
size_t dc_plain_text(const void *data, size_t len, char *ret);
