// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/manifest_header.h - writes the header comments of a backup's manifests. See
 * chain/manifests_header.h for the format.
 */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

#define DC_EX_CHECKSUM_LINE_SIZE 128
/* The maximum number and length of the lines that list omitted objects. */
#define DC_EX_LEFT_OUT_MAX  64
#define DC_EX_LEFT_OUT_LINE 512

/* Wipes and frees a buffer that may contain Secrets. */
void dc_ex_wipe_and_free_text(struct dc_buf *text);

/*
 * Appends a comment line for each omitted object. `left_out` is an array of single-line
 * strings, or NULL.
 */
void dc_ex_manifests_add_left_out(struct dc_buf *text, const json_t *left_out);
/* Parses the list of omitted objects into a new array. */
json_t *dc_ex_manifests_read_left_out(const char *text);

/* Appends a line with the checksum of `documents`, followed by the documents. */
int dc_ex_manifests_add_checked(struct dc_buf *text, const struct dc_buf *documents,
                                struct dc_err *err);
