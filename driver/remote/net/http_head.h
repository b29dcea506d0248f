// SPDX-License-Identifier: Apache-2.0
/* net/http_head.h - parses response headers line by line. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "net/http.h"

/* The longest Location, in bytes. libcurl has the same limit for a header line. */
#define HTTP_LOCATION_MAX (100u * 1024)

enum http_location {
    HTTP_LOCATION_NONE,
    HTTP_LOCATION_STORED,
    HTTP_LOCATION_TOO_LONG,
    HTTP_LOCATION_NO_MEMORY,
};

/* Header parser state. Initialise it to zero, and release it with http_head_done(). */
struct http_head {
    /* The parsed headers. Their strings point into the members below. */
    struct dc_http_head parsed;
    char etag[256], last_modified[64], content_encoding[32];
    char content_type[128];
    char authenticate[2048];
    char image_digest[160];
    char scan_progress[48];
    char bucket_region[64];
    char sha256[64];
    char range[64];
    char version[256];
    char link[2048], checksum[128], checksum_name[16];
    /* Seconds until the rate limit resets, from the RateLimit header, or 0. */
    uint32_t limit_ends_s;
    enum http_location location_state;
    char *location; /* Owned. NULL unless the state is HTTP_LOCATION_STORED. */
    bool complete;  /* The empty line that ends the final response's headers has arrived. */
    bool ends_with_connection; /* The body has no Content-Length and is not chunked. */
};

/*
 * Parses one raw header line, including its line ending. A status line resets the state, as
 * happens after 100 Continue. Trailers are ignored. See RFC 9112 sections 2.1, 4 and 5, and RFC
 * 9110 sections 14.4 (Content-Range) and 10.2.3 (Retry-After).
 */
void http_head_parse_line(struct http_head *h, const char *line, size_t len);
/* Frees the parser's memory and resets it for the next response. */
void http_head_done(struct http_head *h);

struct http_range {
    bool part;            /* False if the range is '*', meaning that it cannot be satisfied. */
    uint64_t first, last; /* Inclusive byte offsets. */
    uint64_t total;       /* 0 if the total size is '*'. */
};
/* Parses a Content-Range value, "bytes FIRST-LAST/TOTAL". Returns false if it is malformed. */
bool http_content_range(const char *value, struct http_range *ret);
