// SPDX-License-Identifier: Apache-2.0
/*
 * web/prometheus_text.h - validates and formats names, labels and numbers for Prometheus.
 *
 * See Prometheus, "Exposition formats", text format version 0.0.4.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"

/* Returns true if `name` matches "[a-zA-Z_:][a-zA-Z0-9_:]*". */
bool dc_text_metric_ok(const char *name);
/*
 * Returns true if `name` matches "[a-zA-Z_][a-zA-Z0-9_]*" and is not reserved ("le",
 * "quantile", "__...").
 */
bool dc_text_label_ok(const char *name);

#define DC_TEXT_VALUE_MAX 253 /* The maximum length of a Kubernetes object name. */
/*
 * Sanitises an untrusted label value. Invalid UTF-8 and control characters other than newline
 * become U+FFFD. The result is truncated at a character boundary. NULL yields "".
 */
void dc_text_sanitize_label_value(const char *value, char ret[DC_TEXT_VALUE_MAX + 1]);

/* Appends `s`, escaping backslashes, newlines and, if `quotes` is set, double quotes. */
void dc_text_escape(struct dc_buf *out, const char *s, bool quotes);

#define DC_TEXT_DECIMALS_MAX 9
/* Appends n / 10^decimals exactly. For example, 1500 with 3 decimals is "1.5". */
void dc_text_number(struct dc_buf *out, uint64_t n, unsigned decimals);
