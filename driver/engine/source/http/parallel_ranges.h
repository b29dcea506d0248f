// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/parallel_ranges.h - downloads ranges (parts) of a file in parallel, and delivers
 * them in order unless source/http/any_order.h allows otherwise.
 *
 *   one stream -> range test -> parts ahead of the stream -> the stream becomes the standby
 *       ^                                                               |
 *       +-------- a part fails, or the parts are no faster -------------+
 *
 * Object stores and registries throttle each connection, but checksums and decoders need their
 * input in order. A failed part never fails the download. Parts must have the same file version
 * as the stream, and after any error the stream continues from the first missing byte, with its
 * usual authentication, retries and error messages. If the server rejects all new requests, the
 * download continues on the paused response of source/http/standby_response.h.
 */
#pragma once
#include <stddef.h>

#include "base/system/memory.h"
#include "source/http/connection_tuner.h"

struct dc_span;
struct source_http;

enum { PARALLEL_MIN_CONNECTIONS = 3 }; /* Two parts and the standby response. */
/* With fewer bytes left, trying parallel connections does not pay off. */
#define PARALLEL_MIN_BYTES (UINT64_C(16) << 20)

/*
 * State for parallel downloads. The sources of a fill take turns using it, and it must outlive
 * them.
 */
struct dc_parallel_ranges {
    /* Maximum connections, including the paused standby response. May change at any time. */
    unsigned max_connections;
    unsigned other_connections; /* Connections on which the caller downloads other files. */
    unsigned other_windows;     /* Other files that get an equal part of `window_bytes`. */
    size_t part_bytes;          /* A part's share of the reorder window. */
    uint64_t window_bytes;      /* Maximum bytes buffered for parts that arrive out of order. */
    /*
     * Parts may allocate from `account` only while its total usage stays within
     * `account_limit`. It may be NULL.
     */
    struct dc_memory_account *account;
    uint64_t account_limit;

    /* --- Managed by the sources. Initialize to zero, with `tuner.connections` set to 1. --- */
    struct connection_tuner tuner;
    uint64_t not_before_ms; /* After a failed part, no parts are requested before this time. */
    /* The source that is downloading in parallel, or NULL. */
    const struct source_http *active_source;
    unsigned running; /* Number of range requests in flight. */
};

/* --- Called by the HTTP source. These functions never invoke a waker. --- */

/* Call after each pull, which may have freed space in the receive buffer. */
void parallel_ranges_on_pull(struct source_http *s);
/* Serves a pull with data beyond the source's position, if that is allowed and there is any. */
bool parallel_ranges_pull_ahead(struct source_http *s, struct dc_span *span);
/* Call when a limited request has ended. Returns true if the parts continue from there. */
bool parallel_ranges_take_over(struct source_http *s);
/* Cancels all parallel range requests and discards their data. */
void parallel_ranges_stop(struct source_http *s);
