// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/file_version.h - identifies the file version of an HTTP response. No I/O.
 *
 * The same comparison is used for ranges, mirrors, journals and the version that a caller
 * expects.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct dc_version {
    char etag[256]; /* Includes the quotes and any W/ prefix. "" if absent. */
    char date[64];  /* Last-Modified, or "" if absent. */
    uint64_t bytes; /* File size, or 0 if unknown. */
};

enum dc_version_match {
    DC_VERSION_SAME,
    /* The ETag or the date differs. This may be a new version, or a copy on another server. */
    DC_VERSION_DOUBTFUL,
    DC_VERSION_RESIZED,
};

/*
 * Compares two versions. A validator missing from `known` is ignored, but one missing only from
 * `seen` counts as a difference.
 */
enum dc_version_match dc_version_compare(const struct dc_version *known,
                                         const struct dc_version *seen);

/*
 * Returns true for the ETag that nginx gives to a static file: "MTIME-SIZE" in hexadecimal.
 */
bool dc_version_has_nginx_etag(const struct dc_version *v);
/* Returns true if an ETag could reveal a change that the date and the size do not. */
bool dc_version_needs_etag(const struct dc_version *v);

/* A version's text form is the ETag, the date, or both separated by a space. */
#define DC_VERSION_TEXT 320
void dc_version_print(const struct dc_version *v, char ret[DC_VERSION_TEXT]);
struct dc_version dc_version_parse(const char *text, uint64_t bytes);

/*
 * Returns the value for If-Range or If-Match: a strong ETag, or else the date (RFC 9110,
 * section 13.1.5).
 */
const char *dc_version_get_condition(const struct dc_version *v);
/* Returns `all`, the output of dc_version_print(), or `single` if `all` is empty. */
const char *dc_version_choose_validators(const char *all, const char *single);
