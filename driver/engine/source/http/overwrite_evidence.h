// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/overwrite_evidence.h - decides from two responses whether a file was modified
 * between them. No I/O.
 *
 * A different ETag or date is not enough. Mirrors have their own, some servers date each
 * response anew, and an expired link may lead to a web page.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* What one response reports about a file. Times are Unix times. */
struct http_file_status {
    int64_t modified_s;  /* Last-Modified. Not positive if missing. */
    int64_t responded_s; /* Date, or else the local time. */
    uint64_t bytes;      /* The file's size, or 0 if unknown. */
    uint64_t type_hash;  /* Hash of the Content-Type. */
    bool is_redirected;
    bool accepts_ranges;
    bool has_strong_date;
    bool has_nginx_etag; /* The date is certainly that of a file on a disk. */
    bool follows_change; /* The file has changed during the previous attempt. */
};

enum overwrite_evidence {
    OVERWRITE_UNKNOWN,   /* The later response does not describe the file. */
    OVERWRITE_NOT_SHOWN, /* It has another date, for which there is a harmless explanation. */
    OVERWRITE_RULED_OUT,
    OVERWRITE_SHOWN,
};

/* Returns false if the file has no date, or may be generated for each request. */
bool http_can_detect_overwrite(const struct http_file_status *before);
/*
 * Returns how long to wait before the second response. A file that has just changed may be half
 * written, and its writer needs time to show that.
 */
unsigned http_get_settling_time_s(const struct http_file_status *before);
enum overwrite_evidence http_find_overwrite_evidence(const struct http_file_status *before,
                                                     const struct http_file_status *after);
