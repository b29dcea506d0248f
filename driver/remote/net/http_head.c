// SPDX-License-Identifier: Apache-2.0
/* net/http_head.c - parses response headers. */
#include "net/http_head.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/num.h"

/*
 * Caps the delay from a RateLimit header. A window can last minutes, but callers give up on
 * delays longer than this.
 */
#define RATE_LIMIT_WAIT_MAX_S 60ull

/* Parses a number followed by the character `end`, and advances *at past both. */
static bool take_number(const char **at, char end, uint64_t *ret)
{
    char digits[24];
    size_t n = strspn(*at, "0123456789");

    if (n == 0 || n >= sizeof digits || (*at)[n] != end)
        return false;
    memcpy(digits, *at, n);
    digits[n] = '\0';
    if (!dc_parse_u64(digits, ret))
        return false;
    *at += n + (end != '\0');
    return true;
}

bool http_content_range(const char *value, struct http_range *ret)
{
    struct http_range r = {0};

    if (strncasecmp(value, "bytes ", 6) != 0)
        return false;
    value += 6 + strspn(value + 6, " ");
    r.part = strncmp(value, "*/", 2) != 0;
    if (!r.part)
        value += 2;
    else if (!take_number(&value, '-', &r.first) || !take_number(&value, '/', &r.last) ||
             r.last < r.first)
        return false;
    if (strcmp(value, "*") != 0 &&
        (!take_number(&value, '\0', &r.total) || (r.part && r.last >= r.total)))
        return false;
    *ret = r;
    return true;
}

static void parse_range_header(struct dc_http_head *say, const char *value)
{
    struct http_range r = {0};

    (void)http_content_range(value, &r); /* A malformed header counts as absent. */
    say->has_range = r.part;
    say->range_first = r.first;
    say->range_last = r.last;
    say->range_total = r.total;
}

/*
 * Returns whether Last-Modified is a strong validator. RFC 9110 section 8.8.2.2 requires it to
 * be a second older than Date. A minute allows for separate clocks. Dates before 2000 are
 * rejected because reproducible builds give all files the same old date.
 */
static bool is_last_modified_strong(const struct http_head *h)
{
    const time_t enough_s = 60, year_2000 = 946684800;

    if (!h->parsed.last_modified || h->parsed.date_s <= 0)
        return false;
    const time_t modified = curl_getdate(h->last_modified, NULL);

    return modified >= year_2000 && h->parsed.date_s - modified >= enough_s;
}

void http_head_done(struct http_head *h)
{
    free(h->location);
    *h = (struct http_head){0};
}

static void parse_status_line(struct http_head *h, const char *line)
{
    http_head_done(h);
    h->parsed.content_length = -1;
    h->ends_with_connection = strncmp(line, "HTTP/1.", 7) == 0;
    const char *status = strchr(line, ' ');
    uint64_t code = 0;

    /* The status code follows the first space, as in "HTTP/1.1 200 OK" or "HTTP/2 200 ". */
    if (status && strspn(status + 1, "0123456789") == 3) {
        char digits[4] = {status[1], status[2], status[3], '\0'};

        if (dc_parse_u64(digits, &code))
            h->parsed.status = (int)code;
    }
}

static uint32_t parse_retry_after(const char *value)
{
    uint64_t seconds = 0;

    if (!dc_parse_u64(value, &seconds)) {
        time_t at = curl_getdate(value, NULL), now = time(NULL);

        seconds = at > now ? (uint64_t)(at - now) : 0;
    }
    return (uint32_t)DC_MIN(seconds, 86400u);
}

/*
 * Copies a header value, or returns NULL if it does not fit. A truncated ETag would compare
 * incorrectly.
 */
static const char *copy_value(char *to, size_t cap, const char *value)
{
    if (strlen(value) >= cap)
        return NULL;
    memcpy(to, value, strlen(value) + 1);
    return to;
}

/*
 * Returns SECONDS, capped, from RateLimit: "POLICY";r=REMAINING;t=SECONDS
 * (draft-ietf-httpapi-ratelimit-headers).
 */
static uint32_t parse_rate_limit_reset(const char *value)
{
    for (const char *at = strchr(value, ';'); at; at = strchr(at, ';')) {
        at += 1 + strspn(at + 1, " ");
        if (strncmp(at, "t=", 2) == 0)
            return (uint32_t)DC_MIN(strtoull(at + 2, NULL, 10), RATE_LIMIT_WAIT_MAX_S);
    }
    return 0;
}

/* Parses the pagination, rate limit and encryption headers used in multi-file downloads. */
static void parse_listing_header(struct http_head *h, const char *name, const char *value)
{
    if (strcasecmp(name, "link") == 0) {
        if (strstr(value, "next"))
            h->parsed.link = copy_value(h->link, sizeof h->link, value) ? h->link : "";
    } else if (strcasecmp(name, "ratelimit") == 0) {
        h->limit_ends_s = parse_rate_limit_reset(value);
    } else if (strcasecmp(name, "x-amz-server-side-encryption") == 0) {
        h->parsed.etag_is_opaque |= strcmp(value, "AES256") != 0;
    } else if (strcasecmp(name, "x-amz-server-side-encryption-customer-algorithm") == 0) {
        h->parsed.etag_is_opaque = true;
    }
}

#define CHECKSUM_FIELDS "x-amz-checksum-"

/*
 * Parses an x-amz-checksum-NAME header, where `name` is the suffix. An object has only one
 * checksum algorithm.
 */
static void parse_checksum_header(struct http_head *h, const char *name, const char *value)
{
    if (strcasecmp(name, "sha256") == 0)
        h->parsed.sha256 = copy_value(h->sha256, sizeof h->sha256, value);
    if (strcasecmp(name, "type") == 0) {
        h->parsed.checksum_is_whole = strcmp(value, "FULL_OBJECT") == 0;
    } else if (value[0] && strcasecmp(name, "algorithm") != 0 &&
               strcasecmp(name, "mode") != 0) {
        h->parsed.checksum_name = copy_value(h->checksum_name, sizeof h->checksum_name, name);
        h->parsed.checksum =
            h->parsed.checksum_name ? copy_value(h->checksum, sizeof h->checksum, value) : NULL;
    }
}

/*
 * Parses the headers of container registries and object stores. WWW-Authenticate may be
 * repeated, once per authentication scheme.
 */
static void parse_store_header(struct http_head *h, const char *name, const char *value)
{
    if (strcasecmp(name, "content-type") == 0) {
        h->parsed.content_type = copy_value(h->content_type, sizeof h->content_type, value);
    } else if (strcasecmp(name, "docker-content-digest") == 0) {
        h->parsed.image_digest = copy_value(h->image_digest, sizeof h->image_digest, value);
    } else if (strcasecmp(name, "www-authenticate") == 0) {
        if (!h->parsed.authenticate || strncasecmp(value, "bearer ", 7) == 0)
            h->parsed.authenticate = copy_value(h->authenticate, sizeof h->authenticate, value);
    } else if (strcasecmp(name, "decant-scan-progress") == 0) {
        h->parsed.scan_progress = copy_value(h->scan_progress, sizeof h->scan_progress, value);
    } else if (strcasecmp(name, "x-amz-bucket-region") == 0) {
        h->parsed.bucket_region = copy_value(h->bucket_region, sizeof h->bucket_region, value);
    } else if (strcasecmp(name, "x-amz-version-id") == 0) {
        h->parsed.version = copy_value(h->version, sizeof h->version, value);
    } else if (strcasecmp(name, "oci-chunk-min-length") == 0) {
        (void)dc_parse_u64(value, &h->parsed.chunk_min);
    } else if (strcasecmp(name, "oci-chunk-max-length") == 0) {
        (void)dc_parse_u64(value, &h->parsed.chunk_max);
    } else if (strcasecmp(name, "range") == 0) {
        h->parsed.range = copy_value(h->range, sizeof h->range, value);
    } else if (strncasecmp(name, CHECKSUM_FIELDS, strlen(CHECKSUM_FIELDS)) == 0) {
        parse_checksum_header(h, name + strlen(CHECKSUM_FIELDS), value);
    } else {
        parse_listing_header(h, name, value);
    }
}

static bool lists_chunked(const char *codings)
{
    static const char between[] = ", \t";

    for (const char *at = codings; *at; at += strspn(at, between)) {
        const size_t len = strcspn(at, between);

        if (len == strlen("chunked") && strncasecmp(at, "chunked", len) == 0)
            return true;
        at += len;
    }
    return false;
}

static void parse_header(struct http_head *h, const char *name, const char *value)
{
    uint64_t n;

    if (strcasecmp(name, "content-length") == 0) {
        if (dc_parse_u64(value, &n) && n <= INT64_MAX)
            h->parsed.content_length = (int64_t)n;
        h->ends_with_connection = false;
    } else if (strcasecmp(name, "transfer-encoding") == 0) {
        h->ends_with_connection &= !lists_chunked(value);
    } else if (strcasecmp(name, "content-range") == 0) {
        parse_range_header(&h->parsed, value);
    } else if (strcasecmp(name, "accept-ranges") == 0) {
        h->parsed.accept_ranges = strcasecmp(value, "bytes") == 0;
    } else if (strcasecmp(name, "etag") == 0) {
        h->parsed.etag = copy_value(h->etag, sizeof h->etag, value);
    } else if (strcasecmp(name, "last-modified") == 0) {
        h->parsed.last_modified = copy_value(h->last_modified, sizeof h->last_modified, value);
    } else if (strcasecmp(name, "date") == 0) {
        h->parsed.date_s = curl_getdate(value, NULL);
    } else if (strcasecmp(name, "content-encoding") == 0) {
        if (value[0] && strcasecmp(value, "identity") != 0) {
            (void)snprintf(h->content_encoding, sizeof h->content_encoding, "%s", value);
            h->parsed.content_encoding = h->content_encoding;
        }
    } else if (strcasecmp(name, "server") == 0) {
        h->parsed.is_from_nginx = strcasestr(value, "nginx") || strcasestr(value, "openresty");
    } else if (strcasecmp(name, "retry-after") == 0) {
        h->parsed.retry_after_s = parse_retry_after(value);
    } else {
        parse_store_header(h, name, value);
    }
}

static void correct_status(struct dc_http_head *say)
{
    const uint64_t len = say->range_last - say->range_first + 1;

    /* 203 is a 200 that passed through a transforming proxy (RFC 9110 section 15.3.4). */
    if (say->status == 203)
        say->status = 200;
    /* Some object stores answer a range with 200 and Content-Range: rclone serve s3, lakeFS. */
    if (say->status != 200 || !say->has_range ||
        (say->content_length >= 0 && (uint64_t)say->content_length != len))
        return;
    say->accept_ranges = true;
    if (len != say->range_total)
        say->status = 206;
}

#define LOCATION_FIELD "location:"

/* Stores the Location header on the heap, because signed URLs can be many KiB long. */
static void store_location(struct http_head *h, const char *value, size_t len)
{
    for (; len > 0 && (*value == ' ' || *value == '\t'); len--)
        value++;
    free(h->location);
    h->location = NULL;
    if (len == 0) {
        h->location_state = HTTP_LOCATION_NONE;
    } else if (len > HTTP_LOCATION_MAX) {
        h->location_state = HTTP_LOCATION_TOO_LONG;
    } else {
        h->location = strndup(value, len);
        h->location_state = h->location ? HTTP_LOCATION_STORED : HTTP_LOCATION_NO_MEMORY;
    }
    h->parsed.location = h->location;
}

void http_head_parse_line(struct http_head *h, const char *line, size_t len)
{
    char text[2 * sizeof h->link]; /* Larger than any of the fixed-size header buffers. */

    while (len > 0 && (line[len - 1] == '\n' || line[len - 1] == '\r' || line[len - 1] == ' '))
        len--;
    const size_t kept = DC_MIN(len, sizeof text - 1);
    memcpy(text, line, kept);
    text[kept] = '\0';

    if (strncmp(text, "HTTP/", 5) == 0) {
        parse_status_line(h, text);
        return;
    }
    if (h->complete)
        return;
    if (len == 0) {
        /*
         * 101 is also final: the connection switches to the protocol that the request asked
         * for.
         */
        h->complete = h->parsed.status >= 200 || h->parsed.status == 101;
        correct_status(&h->parsed);
        h->parsed.accept_ranges = h->parsed.accept_ranges || h->parsed.status == 206;
        h->parsed.last_modified_is_strong = is_last_modified_strong(h);
        if (h->parsed.status == 429 && h->parsed.retry_after_s == 0)
            h->parsed.retry_after_s = h->limit_ends_s;
        return;
    }
    if (strncasecmp(text, LOCATION_FIELD, strlen(LOCATION_FIELD)) == 0) {
        store_location(h, line + strlen(LOCATION_FIELD), len - strlen(LOCATION_FIELD));
        return;
    }
    char *colon = strchr(text, ':');
    if (!colon || (kept < len && strncasecmp(text, "link:", 5) != 0))
        return;
    *colon = '\0';
    colon += 1 + strspn(colon + 1, " \t");
    parse_header(h, text, colon);
}

int64_t dc_http_parse_date(const char *text)
{
    return curl_getdate(text, NULL);
}
