// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/http_put.c - uploads with plain PUT, HEAD, GET and DELETE, for clients such as curl.
 *
 * A PUT without Content-Range sends the whole image. With "bytes FIRST-LAST/TOTAL" it sends a
 * part, and gets 202 with the next offset unless that part is the last. HEAD returns the offset
 * in Upload-Offset, and GET returns the full state.
 *
 * A PATCH sends a range as extents. It is not a PUT, because an older gateway would store the
 * records as if they were the image, and replicas of several versions can share one address.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/volume/extents.h"
#include "gateway/request.h"

#define OFFSETS 120 /* Buffer size for the Upload-Offset and Upload-Length headers. */

struct range {
    bool given;
    bool as_extents;
    uint64_t first, len, total;
};

static bool parse_number(const char **at, uint64_t *ret)
{
    const char *s = *at;
    uint64_t n = 0;

    if (*s < '0' || *s > '9')
        return false;
    for (; *s >= '0' && *s <= '9'; s++) {
        if (n > (INT64_MAX - 9) / 10)
            return false;
        n = n * 10 + (uint64_t)(*s - '0');
    }
    *ret = n;
    *at = s;
    return true;
}

/* Parses "bytes FIRST-LAST/TOTAL". See RFC 9110 section 14.4. */
static bool parse_range(const char *text, struct range *ret)
{
    struct range r = {.given = true};
    uint64_t last;

    if (strncmp(text, "bytes ", 6) != 0)
        return false;
    text += 6;
    if (!parse_number(&text, &r.first) || *text++ != '-' || !parse_number(&text, &last) ||
        *text++ != '/' || !parse_number(&text, &r.total) || *text)
        return false;
    if (last < r.first || last >= r.total)
        return false;
    r.len = last - r.first + 1;
    *ret = r;
    return true;
}

static int read_content_range(struct dc_gw_request *r, struct range *ret, struct dc_err *err)
{
    const char *text = dc_gw_header(r, "Content-Range");
    long long length = r->info->content_length;

    *ret = (struct range){.total = length > 0 ? (uint64_t)length : 0, .len = UINT64_MAX};
    if (!text)
        return 0;
    if (!parse_range(text, ret))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "Content-Range \"%.80s\": expected \"bytes FIRST-LAST/TOTAL\"", text);
    if (length >= 0 && (uint64_t)length != ret->len)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "Content-Range \"%.80s\" has %" PRIu64
                       " bytes but Content-Length is %lld",
                       text, ret->len, length);
    return 0;
}

/* --- Extents --- */

/* The volume's size must be known, because it limits the zeros that a small body can demand. */
static bool accepts_extents(const struct dc_gw_sender *s)
{
    return s->state->accepts_extents && s->locator.location.capacity > 0;
}

/* Returns false after responding with an error. */
static bool read_extents_range(struct dc_gw_request *r, const struct dc_gw_sender *s,
                               struct range *ret)
{
    const char *text = dc_gw_header(r, "Content-Range");

    if (!accepts_extents(s)) {
        dc_gw_reply(r, 415, DC_EXTENTS_REFUSED, NULL,
                    "this upload does not accept extents; send the file with PUT");
    } else if (!text || !parse_range(text, ret)) {
        dc_gw_reply(r, 400, "InvalidUpload", NULL,
                    "Content-Range: expected \"bytes FIRST-LAST/TOTAL\" of the expanded file");
    } else if (dc_gw_sender_is_too_large(s, ret->total)) {
        dc_gw_reply(r, 413, DC_EXTENTS_REFUSED, NULL,
                    "the file has %" PRIu64 " bytes, but the volume of PVC %s has %" PRIu64
                    "; if its content fits, send it with PUT",
                    ret->total, s->state->claim, s->locator.location.capacity);
    } else {
        ret->as_extents = true;
        return true;
    }
    return false;
}

/* --- Requests --- */

static void reply_populated(struct dc_gw_request *r, const struct dc_gw_sender *s)
{
    dc_gw_reply(r, 200, "Filled", NULL,
                "PVC %s is populated: all bytes are durable%s and it will be Bound in a moment",
                s->state->claim, s->state->checksum[0] ? ", the checksum matches," : "");
}

static int put_all(struct dc_gw_request *r, struct dc_gw_sender *s, const struct range *range,
                   struct dc_err *err)
{
    bool over = range->first == 0;

    if (dc_gw_sender_begin(s, over, range->first, range->total, err) != 0)
        return -1;
    if (range->as_extents ? dc_gw_forward_extents(r, s, range->first + range->len, err) != 0
                          : dc_gw_forward_body(r, s, range->len, err) != 0)
        return -1;
    if (range->given && !range->as_extents && r->body_read < range->len)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the body has %" PRIu64 " bytes but Content-Range specifies %" PRIu64,
                       r->body_read, range->len);
    if (range->given && s->client_offset < range->total)
        return 0;
    return dc_gw_sender_end(s, true, err);
}

static void put_range(struct dc_gw_request *r, struct dc_gw_sender *s)
{
    struct range range;
    struct dc_err err = {0};
    char headers[80];
    const bool as_extents = dc_gw_has_extents(r);

    if (as_extents && !read_extents_range(r, s, &range))
        return;
    if ((!as_extents && read_content_range(r, &range, &err) != 0) ||
        put_all(r, s, &range, &err) != 0) {
        if (err.kind != DC_CANCELLED)
            dc_gw_reply_error(r, s, &err);
        return;
    }
    if (s->done) {
        reply_populated(r, s);
        return;
    }
    (void)snprintf(headers, sizeof headers, "Upload-Offset: %" PRIu64 "\r\n", s->agent_offset);
    dc_gw_reply(r, 202, "PartTaken", headers,
                "accepted; byte %" PRIu64 " of %" PRIu64 " is expected next", s->agent_offset,
                range.total);
}

static const char *format_offsets(const struct dc_gw_sender *s, char ret[OFFSETS])
{
    int n = snprintf(ret, OFFSETS, "Upload-Offset: %" PRIu64 "\r\n", s->agent_offset);

    if (s->state->total > 0)
        (void)snprintf(ret + n, OFFSETS - (size_t)n, "Upload-Length: %" PRIu64 "\r\n",
                       s->state->total);
    return ret;
}

/* Responds with the upload's state as JSON, and the same headers as HEAD. */
static void reply_state(struct dc_gw_request *r, const struct dc_gw_sender *s)
{
    const Decant__V1alpha1__UploadState *u = s->state;
    char headers[OFFSETS];
    dc_autojson json_t *j = json_pack(
        "{ss ss sI so sb sb sb sb ss* ss*}", "upload", r->upload, "claim", u->claim, "offset",
        (json_int_t)s->agent_offset, "length",
        u->total > 0 ? json_integer((json_int_t)u->total) : json_null(), "ready", u->ready,
        "busy", u->busy, "filled", s->done, "extents", accepts_extents(s), "checksum",
        u->checksum[0] ? u->checksum : NULL, "digest", u->digest[0] ? u->digest : NULL);

    if (j && u->problem)
        (void)json_object_set_new(j, "problem", json_string(u->problem->message));
    dc_gw_reply_json(r, 200, format_offsets(s, headers), j);
}

static void discard_upload(struct dc_gw_request *r, struct dc_gw_sender *s)
{
    struct dc_err err = {0};

    if (dc_gw_sender_discard(s, &err) != 0)
        dc_gw_reply_error(r, s, &err);
    else
        dc_gw_reply_empty(r, 204, NULL);
}

void dc_gw_handle_plain_upload(struct dc_gw_request *r)
{
    struct dc_gw_sender s;
    struct dc_err err = {0};
    char headers[OFFSETS];

    if (dc_gw_open_upload(r, &s, &err) != 0)
        dc_gw_reply_error(r, &s, &err);
    else if (strcmp(r->method, "GET") == 0)
        reply_state(r, &s);
    else if (s.done)
        dc_gw_reply(r, 409, "Filled", NULL,
                    "PVC %s is already populated; a PVC accepts only one upload: create "
                    "another PVC and another Upload",
                    s.state->claim);
    else if (strcmp(r->method, dc_gw_has_extents(r) ? "PATCH" : "PUT") == 0)
        put_range(r, &s);
    else if (strcmp(r->method, "HEAD") == 0)
        dc_gw_reply_empty(r, 200, format_offsets(&s, headers));
    else if (strcmp(r->method, "DELETE") == 0)
        discard_upload(r, &s);
    else if (dc_gw_has_extents(r))
        dc_gw_reply(r, 405, "MethodNotAllowed", "Allow: PATCH\r\n", "send extents with PATCH");
    else
        dc_gw_reply(
            r, 405, "MethodNotAllowed", "Allow: PUT, HEAD, GET, DELETE, OPTIONS\r\n",
            "%s is not supported: PUT sends an image, HEAD and GET report how much of it has "
            "arrived, DELETE discards that; POST and PATCH are for tus, with the "
            "header Tus-Resumable: 1.0.0",
            r->method);
    dc_gw_sender_close(&s);
}
