// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/response.h - validates and interprets the response headers of a download. No I/O.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "decant/source.h"
#include "net/http.h"
#include "source/http/file_version.h"
#include "source/http/overwrite_evidence.h"

/* The request that a response is checked against. Offsets are relative to the whole file. */
struct http_expectation {
    const char *name;  /* "host/path", for error messages. */
    uint64_t from, to; /* The range to read. `to` is UINT64_MAX for the end of the file. */
    uint64_t got;      /* First missing byte, where the response should start. */
    bool ranged;       /* A Range header was sent. */
    bool conditional;  /* If-Range or If-Match was sent. */
    bool accepts_whole_file; /* Accept the whole file in response to a range request. */
    bool only_head;          /* HEAD request: the body's range and size are not checked. */
    bool any_encoding;       /* Accept any Content-Encoding. */
    uint64_t total;          /* File size from an earlier response, or 0 if unknown. */
    const char *validator;   /* Required version in dc_version_print() format, or "" for any. */
};

/*
 * Returns 0 if the body is usable after skipping `*ret_skip` bytes. For a 416, success means
 * that the file ends at `wish->got`.
 *
 * Fails with DC_NOT_FOUND, DC_DENIED, DC_BAD_INPUT (bad URL or request), DC_REMOTE (retryable),
 * DC_CHANGED or DC_UNSUPPORTED (a required range was not honoured).
 */
int http_response_check(const struct dc_http_head *head, const struct http_expectation *wish,
                        uint64_t *ret_skip, struct dc_err *err);

struct dc_version http_response_get_version(const struct dc_http_head *head);
struct http_file_status http_response_get_file_status(const struct dc_http_head *head);

/*
 * Extracts the size and validator from the first valid response. `expected` is the validator
 * that the request required. Unless that is an ETag, a strong Last-Modified date is preferred,
 * because mirrors and load-balanced servers share the date but may generate different ETags.
 */
void http_response_get_info(const struct dc_http_head *head, const char *expected,
                            struct dc_source_info *ret);
/*
 * Returns true if the response has a strong validator, so that ranges can be combined safely.
 */
bool http_has_strong_validator(const struct dc_http_head *head);
/*
 * Returns true if a cached redirect target was rejected. A signed URL may be valid for only one
 * range, one use or a short time.
 */
bool http_is_stale_link(const struct dc_http_head *head);
/* Computes `dc_source.version`. Set `object` for a bucket object, which has no mirrors. */
void http_response_get_content_id(const struct dc_http_head *head, bool object, char ret[256]);
