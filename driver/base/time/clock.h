// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/clock.h - monotonic time for timeouts, and wall-clock time for display and the
 * Kubernetes API.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* The last second of the year 9999, the limit of RFC 3339. */
#define DC_LAST_DATE_S INT64_C(253402300799)

#define DC_NS_PER_MS 1000000ull
#define DC_NS_PER_S  1000000000ull

uint64_t dc_clock_ns(void);     /* CLOCK_MONOTONIC */
uint64_t dc_clock_ms(void);     /* CLOCK_MONOTONIC */
int64_t dc_clock_wall_ms(void); /* since 1970, CLOCK_REALTIME */

#define DC_RFC3339_SIZE 32
/*
 * Formats a time as "2026-01-31T12:00:00Z" or, with `micro`, as "2026-01-31T12:00:00.123000Z"
 * (metav1.MicroTime).
 */
void dc_clock_rfc3339(int64_t wall_ms, bool micro, char ret[DC_RFC3339_SIZE]);
/*
 * Parses an RFC 3339 time, truncating to milliseconds. Offsets are accepted because exec
 * credential plugins, unlike the API server, may not use UTC. Returns false if text is invalid.
 */
bool dc_clock_parse(const char *text, int64_t *ret_wall_ms);
