// SPDX-License-Identifier: Apache-2.0
/* base/time/duration.h - parses durations such as "90s", "1h30m" and "30d". */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/*
 * Parses one or more whole numbers, each followed by ms, s, m, h or d, into seconds, rounding
 * up. A day has 24 hours. The result fits into an int64_t, and the caller checks its range.
 * Returns false, and leaves *ret_s unchanged, if text is invalid.
 *
 * A number without a unit is invalid, because a lock or a certificate of "30" is unlikely to
 * mean seconds. Where it does, try dc_parse_u64() first.
 */
bool dc_duration_parse(const char *text, uint64_t *ret_s);
