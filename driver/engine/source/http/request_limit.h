// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/request_limit.h - chooses the size of a stream's requests behind a reverse proxy.
 *
 * A large request wastes what the proxy has read ahead when parallel ranges take over. Small
 * ones leave the connection idle for a round trip each.
 */
#pragma once
#include <stdint.h>

/* Returns the size of the first limited request for a file. */
uint64_t http_choose_first_request_limit(uint64_t file_bytes);

/* The measurements of a limited request that has ended. */
struct http_request_timing {
    uint64_t bytes;
    uint64_t waiting_ms, receiving_ms; /* Before and after the first byte of the body. */
    uint64_t latency_ms;               /* The download's shortest wait for response headers. */
};

/* Returns the size of the next request, which is at least `least`, or 0 to end the limit. */
uint64_t http_choose_next_request_limit(const struct http_request_timing *last, uint64_t least);
