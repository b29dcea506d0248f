// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/text.h - helpers for untrusted strings: path components, pasted values and safe
 * display.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/buf.h"
#include "decant/err.h"

/* Returns `text`, or "" if it is NULL. */
static inline const char *dc_text(const char *text)
{
    return text ? text : "";
}

bool dc_starts_with(const char *text, const char *start);
bool dc_ends_with(const char *text, const char *end);

/* A pair of strings, borrowed. */
struct dc_kv {
    const char *key, *value;
};

/* v may be NULL when n is 0. */
struct dc_kvs {
    const struct dc_kv *v;
    unsigned n;
};

/* --- Validating names that become path components --- */

#define DC_CSI_NAME_MAX 63 /* Maximum length of a CSI plugin name. */

/*
 * Returns whether name is a valid CSI plugin name: at most 63 letters, digits, "-" and ".",
 * starting and ending with a letter or digit. See CSI spec v1.12.0, GetPluginInfoResponse.
 */
bool dc_csi_name_ok(const char *name);

/*
 * Returns whether path is dir[0..len) or lies below it. The comparison is purely textual, and
 * ignores trailing slashes in dir.
 */
bool dc_path_is_under(const char *path, const char *dir, size_t len);

/*
 * The next functions handle values that users paste into Secrets, ConfigMaps, files and
 * variables. Errors report a bad character and its position, but never the value.
 */

/* Removes an accidental leading byte-order mark and trailing line breaks, in place. */
void dc_pasted_trim(char *text);
/* Returns the length of url without trailing whitespace. */
size_t dc_pasted_url_len(const char *url);
/* Fails with DC_BAD_INPUT if text contains a line break or any control character except tab. */
int dc_pasted_check(const char *text, struct dc_err *err);
/*
 * Appends the certificates in a PEM file to pem, trimming each line and dropping any text
 * between them (RFC 7468, section 2). Fails with DC_BAD_INPUT if an END line is missing. Check
 * pem->failed for overflow.
 */
int dc_pasted_certificates(const char *text, struct dc_buf *pem, struct dc_err *err);

/*
 * The next functions make untrusted text, such as file names and server responses, safe to
 * display. They escape characters that move the cursor, change the text direction or are
 * invisible.
 */

/*
 * Returns the length in bytes (at least 1) of the first character of text, which must not be
 * empty. *ret_seen is false for control characters, line breaks, direction marks, zero-width
 * characters and invalid UTF-8.
 */
size_t dc_scan_printable_char(const char *text, bool *ret_seen);

#define DC_VISIBLE_SIZE 12
/*
 * Escapes the first character of text, as in "\n", "\x1b" or "\u202e". Returns the number of
 * bytes consumed.
 */
size_t dc_escape_char(const char *text, char ret[DC_VISIBLE_SIZE]);

/*
 * Copies text with unprintable characters escaped, truncating at a character boundary. Returns
 * ret.
 */
char *dc_escape_unprintable(const char *text, char *ret, size_t size);
/* Like dc_escape_unprintable(), but ends truncated text with "...". size must be at least 4. */
char *dc_escape_with_ellipsis(const char *text, char *ret, size_t size);
