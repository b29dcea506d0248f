// SPDX-License-Identifier: Apache-2.0
/*
 * web/text.h - the words and numbers of Prometheus' text format. Pure.
 *
 * Source: Prometheus, "Exposition formats", text format version 0.0.4.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"

/* [a-zA-Z_:][a-zA-Z0-9_:]* */
bool dc_text_metric_ok(const char *name);
/* [a-zA-Z_][a-zA-Z0-9_]*, and none of those that Prometheus keeps for itself ("le", "__x"). */
bool dc_text_label_ok(const char *name);

#define DC_TEXT_VALUE_MAX 253 /* the longest name of an object in Kubernetes */
/*
 * A foreign label value made fit to be shown: valid UTF-8 without control characters but line
 * feeds, others replaced by U+FFFD, cut behind DC_TEXT_VALUE_MAX bytes and not within a character.
 * NULL is "".
 */
void dc_text_value(const char *value, char ret[DC_TEXT_VALUE_MAX + 1]);

/* Backslash, line feed, and with `quotes` the double quote escaped. */
void dc_text_escape(struct dc_buf *out, const char *s, bool quotes);

#define DC_TEXT_DECIMALS_MAX 9
/* n / 10^decimals, exact: 1500 with 3 decimals is "1.5". */
void dc_text_number(struct dc_buf *out, uint64_t n, unsigned decimals);
