// SPDX-License-Identifier: Apache-2.0
/*
 * exports/stored_manifests.h - writes the head of a backup's manifests: chain/manifests_head.h.
 */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

#define DC_EX_CHECKSUM_LINE_SIZE 128
/* Lines that name what is left out, and the bytes of each. */
#define DC_EX_LEFT_OUT_MAX  64
#define DC_EX_LEFT_OUT_LINE 512

/* Overwrite and free a text that may have Secrets. */
void dc_ex_text_done(struct dc_buf *text);

/* left_out: an array of texts without line breaks, or NULL. */
void dc_ex_manifests_add_left_out(struct dc_buf *text, const json_t *left_out);
/* These again, as a new array. NULL: out of memory. */
json_t *dc_ex_manifests_read_left_out(const char *text);

/* Add the line with the checksum of documents, and then these. */
int dc_ex_manifests_add_checked(struct dc_buf *text, const struct dc_buf *documents,
                                struct dc_err *err);
