// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/text.h - texts that others give: names in paths, pasted values, and what is shown
 * to people.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/buf.h"
#include "decant/err.h"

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

/* --- Names that others give and that become parts of paths. Pure --- */

#define DC_CSI_NAME_MAX 63 /* bytes of a CSI plugin's name */

/*
 * A CSI plugin's name: letters, digits, "-" and ".", at most 63 bytes, a letter or digit at both
 * ends. Source: CSI spec v1.12.0, GetPluginInfoResponse.
 */
bool dc_csi_name_ok(const char *name);

/* Whether path is dir[0..len) or below it, by their names alone. Slashes at the end of dir do not count. */
bool dc_path_in(const char *path, const char *dir, size_t len);

/*
 * Values as people paste them into Secrets, ConfigMaps, files and variables. Messages
 * name a character and its place, and never show the value.
 */

/* In place: a byte-order mark goes off the beginning, line breaks go off the end. Nobody means them. */
void dc_pasted_trim(char *text);
/* The bytes of a url without blanks and line breaks at its end. */
size_t dc_pasted_url_len(const char *url);
/* DC_BAD_INPUT: there is a line break or another control character inside; a tab is none. */
int dc_pasted_check(const char *text, struct dc_err *err);
/*
 * Append the certificates of a PEM file alone, each line without the blanks and carriage returns around
 * it; what stands between them is left out (RFC 7468, section 2). DC_BAD_INPUT: one has no end; a full pem is
 * pem->failed.
 */
int dc_pasted_certificates(const char *text, struct dc_buf *pem, struct dc_err *err);

/*
 * Foreign text, such as names of files and answers of servers, for people: nothing in it
 * moves a cursor, turns the order of characters around, or is there without being seen.
 */

/*
 * What text begins with: how many bytes the character has, at least 1, and whether it is seen as itself.
 * Not so are control characters, line breaks included, marks of direction, characters without a width, and
 * bytes that are no UTF-8. text is not empty.
 */
size_t dc_visible_char(const char *text, bool *ret_seen);

#define DC_VISIBLE_SIZE 12
/* That character as "\n", "\x1b" or "\u202e". Answers as dc_visible_char(). */
size_t dc_visible_escape(const char *text, char ret[DC_VISIBLE_SIZE]);

/* A copy with all such characters escaped, cut to size between characters. Answers ret. */
char *dc_visible_copy(const char *text, char *ret, size_t size);
