// SPDX-License-Identifier: Apache-2.0
/* source/http/response.c - validates and interprets the response headers of a download. */
#include "source/http/response.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/hash.h"
#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"

/* Weak ETags must not be used to combine ranges (RFC 9110, section 8.8). */
static bool has_strong_tag(const struct dc_http_head *head)
{
    return head->etag && head->etag[0] == '"' && head->etag[strlen(head->etag) - 1] == '"';
}

struct dc_version http_response_get_version(const struct dc_http_head *head)
{
    struct dc_version v = {.bytes = head->status == 200
                                        ? (uint64_t)DC_MAX(head->content_length, 0)
                                        : head->range_total};
    const char *etag = head->etag ? head->etag : "";

    if (!etag[0] || etag[strlen(etag) - 1] == '"')
        (void)snprintf(v.etag, sizeof v.etag, "%s", etag);
    else /* An unquoted ETag is invalid but still reveals changes, so treat it as weak. */
        (void)snprintf(v.etag, sizeof v.etag, "W/\"%.250s\"", etag);
    if (head->last_modified && !strchr(head->last_modified, '"'))
        (void)snprintf(v.date, sizeof v.date, "%s", head->last_modified);
    return v;
}

struct http_file_status http_response_get_file_status(const struct dc_http_head *head)
{
    const struct dc_version version = http_response_get_version(head);

    return (struct http_file_status){
        .modified_s = dc_http_parse_date(version.date),
        .responded_s = head->date_s > 0 ? head->date_s : dc_clock_wall_ms() / 1000,
        .bytes = version.bytes,
        .type_hash = dc_hash_text(head->content_type ? head->content_type : ""),
        .is_redirected = head->redirected,
        .accepts_ranges = head->accept_ranges,
        .has_strong_date = head->last_modified_is_strong,
        .has_nginx_etag = dc_version_has_nginx_etag(&version)};
}

static int fail_changed(const struct http_expectation *wish, const struct dc_version *seen,
                        struct dc_err *err)
{
    char now[DC_VERSION_TEXT];

    dc_version_print(seen, now);
    return dc_fail(err, DC_CHANGED, 0, "%s has changed: it was %.100s and is %.100s",
                   wish->name, wish->validator, now[0] ? now : "without an ETag or date");
}

static int fail_resized(const struct http_expectation *wish, uint64_t now, struct dc_err *err)
{
    return dc_fail(err, DC_CHANGED, 0, "%s had %" PRIu64 " bytes and has %" PRIu64 " now",
                   wish->name, wish->total, now);
}

static int check_status(const struct dc_http_head *head, const struct http_expectation *wish,
                        struct dc_err *err)
{
    int status = head->status;

    if (status == 200 || status == 206)
        return 0;
    if (status == 404 || status == 410)
        return dc_with_problem(err, URL,
                               dc_fail_http(err, DC_NOT_FOUND, status,
                                            "%s answers %d (not found)", wish->name, status));
    if (status == 401 || status == 403 || status == 407)
        return dc_with_problem(err, CREDENTIALS,
                               dc_fail_http(err, DC_DENIED, status,
                                            "%s answers %d (access denied)", wish->name,
                                            status));
    if (status == 412) /* If-Match failed (RFC 9110, section 13.1.1). */
        return dc_fail_http(err, DC_CHANGED, status, "%s has changed", wish->name);
    if (status == 408 || status == 429 || (status >= 500 && status != 501 && status != 505))
        return dc_fail_http(err, DC_REMOTE, status,
                            "%s answers %d; the server cannot serve it now", wish->name,
                            status);
    return dc_with_problem(err, URL,
                           dc_fail_http(err, DC_BAD_INPUT, status,
                                        "%s answers %d, expected 200", wish->name, status));
}

/*
 * Checks that the response is for the expected file version. A 206 must repeat the ETag, but
 * may omit the date after If-Range (RFC 9110, section 15.3.7). A 416 may omit both.
 */
static int check_version(const struct dc_http_head *head, const struct http_expectation *wish,
                         struct dc_err *err)
{
    const struct dc_version known =
        dc_version_parse(wish->validator, wish->only_head ? 0 : wish->total);
    struct dc_version seen = http_response_get_version(head);
    const bool may_omit = head->status == 416 || (head->status == 206 && wish->conditional);

    if (!seen.etag[0] && may_omit && (head->status == 416 || known.etag[0] != '"'))
        memcpy(seen.etag, known.etag, sizeof seen.etag);
    if (!seen.date[0] && may_omit)
        memcpy(seen.date, known.date, sizeof seen.date);
    const enum dc_version_match match = dc_version_compare(&known, &seen);
    if (match == DC_VERSION_RESIZED)
        return fail_resized(wish, seen.bytes, err);
    return match == DC_VERSION_SAME ? 0 : fail_changed(wish, &seen, err);
}

/*
 * Checks a 416 response. It is not an error if a download of unknown length resumed exactly at
 * the end of the file. Content-Range gives the length (RFC 9110, section 15.5.17).
 */
static int check_unsatisfiable_range(const struct dc_http_head *head,
                                     const struct http_expectation *wish, struct dc_err *err)
{
    uint64_t now = head->range_total;

    if (wish->got == 0 && now == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is empty; expected a disk image", wish->name);
    if (check_version(head, wish, err) != 0)
        return -1;
    if (now == wish->got)
        return 0;
    if (now > wish->got)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "%s answers 416 (range not satisfiable) for byte %" PRIu64 " of %" PRIu64
                       ": it advertises range requests, but does not honour them",
                       wish->name, wish->got, now);
    if (now > 0 && wish->total == 0 && wish->got == wish->from)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s has %" PRIu64 " bytes, but byte %" PRIu64 " was requested",
                       wish->name, now, wish->from);
    return dc_fail(err, DC_CHANGED, 0, "%s has shrunk, and ends before byte %" PRIu64 "",
                   wish->name, wish->got);
}

static bool is_wanted_part(const struct dc_http_head *head, const struct http_expectation *wish)
{
    uint64_t len = head->range_last - head->range_first + 1;

    return head->range_first == wish->got && head->range_last < wish->to &&
           (head->content_length < 0 || (uint64_t)head->content_length == len);
}

/*
 * Checks that a 206 response starts at the first missing byte. It may be shorter than
 * requested.
 */
static int check_partial_response(const struct dc_http_head *head,
                                  const struct http_expectation *wish, struct dc_err *err)
{
    if (!wish->ranged)
        return dc_fail(err, DC_REMOTE, 0,
                       "%s returned part of the file when the whole file was requested",
                       wish->name);
    if (!head->has_range)
        return dc_fail(err, DC_REMOTE, 0,
                       "%s returned a partial response without a valid Content-Range header",
                       wish->name);
    if (!is_wanted_part(head, wish))
        return dc_fail(err, DC_REMOTE, 0,
                       "%s returned a different range than requested: bytes %" PRIu64
                       " to %" PRIu64 " (Content-Length %" PRId64 "), expected from %" PRIu64,
                       wish->name, head->range_first, head->range_last, head->content_length,
                       wish->got);
    if (wish->to == UINT64_MAX && wish->total == 0 && head->range_total == 0)
        return dc_fail(
            err, DC_REMOTE, 0,
            "%s returned a range without the total size, so the end of the file is unknown",
            wish->name);
    return 0;
}

/*
 * Checks a 200 response, which means that no range was requested or that the server ignored it.
 */
static int check_full_response(const struct dc_http_head *head,
                               const struct http_expectation *wish, struct dc_err *err)
{
    if (wish->from > 0 && !wish->accepts_whole_file)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "%s does not honour ranges: it returned the whole file (200) for a "
                       "request from byte %" PRIu64 "; enable range requests on the server",
                       wish->name, wish->got);
    return wish->total > 0 && head->content_length == 0 ? fail_resized(wish, 0, err) : 0;
}

/*
 * Returns true for an acceptable Content-Encoding. Servers label stored compressed files with
 * their compression (Apache: AddEncoding x-gzip .gz). Even if a server compressed on the fly,
 * our decoders recover the image, but only for the formats listed. The other values do not
 * alter the data: object stores echo whatever the uploader set, and S3 clients upload with
 * aws-chunked.
 */
static bool is_supported_encoding(const char *encoding, size_t len)
{
    static const char *const known[] = {"gzip", "x-gzip", "bzip2",    "x-bzip2",     "xz",
                                        "x-xz", "zstd",   "identity", "aws-chunked", "none",
                                        "",     "binary", "utf-8"};

    for (size_t i = 0; i < DC_LEN(known); i++) {
        if (strlen(known[i]) == len && strncasecmp(encoding, known[i], len) == 0)
            return true;
    }
    return false;
}

/* Returns true if every entry in a Content-Encoding list is acceptable. */
static bool are_supported_encodings(const char *encodings)
{
    static const char between[] = ", \t";

    for (const char *at = encodings; *at; at += strspn(at, between)) {
        size_t len = strcspn(at, between);

        if (!is_supported_encoding(at, len))
            return false;
        at += len;
    }
    return true;
}

int http_response_check(const struct dc_http_head *head, const struct http_expectation *wish,
                        uint64_t *ret_skip, struct dc_err *err)
{
    bool nothing = head->status == 416 && wish->ranged, part = head->status == 206;

    if (nothing && check_unsatisfiable_range(head, wish, err) != 0)
        return -1;
    if (!nothing && check_status(head, wish, err) != 0)
        return -1;
    if (!nothing && !wish->any_encoding && head->content_encoding &&
        !are_supported_encodings(head->content_encoding))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s was sent with Content-Encoding: %s, although no encoding was "
                       "requested; configure the server to send the file unchanged",
                       wish->name, head->content_encoding);
    if (!nothing && check_version(head, wish, err) != 0)
        return -1;
    if (!nothing && !wish->only_head &&
        (part ? check_partial_response : check_full_response)(head, wish, err) != 0)
        return -1;
    *ret_skip = part || nothing ? 0 : wish->got;
    return 0;
}

void http_response_get_info(const struct dc_http_head *head, const char *expected,
                            struct dc_source_info *ret)
{
    bool dated = head->last_modified && head->last_modified_is_strong && expected[0] != '"';
    const char *validator = has_strong_tag(head) && !dated ? head->etag : head->last_modified;

    /* Without a strong validator, ranges could come from different versions of the file. */
    *ret = (struct dc_source_info){.seekable =
                                       head->accept_ranges && http_has_strong_validator(head)};
    ret->served_bytes = http_response_get_version(head).bytes;
    if (validator)
        snprintf(ret->validator, sizeof ret->validator, "%s", validator);
}

bool http_has_strong_validator(const struct dc_http_head *head)
{
    return has_strong_tag(head) || (head->last_modified && head->last_modified_is_strong);
}

bool http_is_stale_link(const struct dc_http_head *head)
{
    return head->used_cached_redirect && head->status / 100 == 4 && head->status != 429;
}

/*
 * Hashes the ETag and the redirect path. Ignores the host, which varies by mirror, and the
 * query, which may be a fresh signature.
 */
static uint64_t hash_variant(const struct dc_http_head *head)
{
    const char *host = head->redirected ? strstr(head->url, "//") : NULL;
    const char *path = host ? host + 2 + strcspn(host + 2, "/?") : "";
    uint64_t hash = dc_hash_add_byte(dc_hash_text(head->etag ? head->etag : ""), 0);

    for (; *path && *path != '?'; path++)
        hash = dc_hash_add_byte(hash, (unsigned char)*path);
    return hash;
}

/*
 * Prefers the ETag, since different files can share a date. After a redirect the ETag alone is
 * not enough, because it is unique only for one target URL.
 */
void http_response_get_content_id(const struct dc_http_head *head, bool object, char ret[256])
{
    if (has_strong_tag(head) && (object || !head->redirected))
        (void)snprintf(ret, 256, "%s", head->etag);
    else if (!head->last_modified || !head->last_modified_is_strong)
        ret[0] = '\0';
    else if (head->etag || head->redirected)
        (void)snprintf(ret, 256, "%016" PRIx64 "\n%s", hash_variant(head), head->last_modified);
    else
        (void)snprintf(ret, 256, "%s", head->last_modified);
}
