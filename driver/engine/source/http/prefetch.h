// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/prefetch.h - downloads small ranges in parallel before they are sought.
 *
 * An image's tables are spread over its file, and each would cost a round trip. A prefetch that
 * fails only means that the seek sends its own request.
 */
#pragma once
#include "base/system/memory.h"
#include "net/http.h"
#include "source/source.h"

struct source_http;

enum { PREFETCH_RANGES = 16 };

struct http_prefetched {
    struct source_http *owner;
    enum { PREFETCH_UNUSED, PREFETCH_DUE, PREFETCH_REQUESTED, PREFETCH_DONE } state;
    struct dc_http_req *req;
    uint64_t off;
    size_t len, received;
    char *data;
    struct dc_memory_charge memory;
    bool is_awaited; /* A seek is waiting for this range. */
};

/* Initialize to zero. */
struct http_prefetch {
    struct http_prefetched ranges[PREFETCH_RANGES];
    bool has_failed; /* The server may limit connections, so nothing more is prefetched. */
};

/*
 * Announces that the caller will soon seek to this range. Repeating that is harmless. Ignored
 * by all but distant HTTP sources, and beyond PREFETCH_RANGES. Implemented in http.c.
 */
void dc_source_prefetch(struct dc_source *src, uint64_t off, uint64_t len);

void http_prefetch_add(struct source_http *s, uint64_t off, uint64_t len);
/*
 * Continues the source from a prefetched range, or makes it wait for one. Returns false if the
 * next byte needs a request of its own.
 */
bool http_prefetch_replay(struct source_http *s);
void http_prefetch_cancel(struct source_http *s);
