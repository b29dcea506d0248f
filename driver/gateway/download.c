// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/download.c - serves the files of a VolumeExport, with support for range requests.
 *
 * Every request needs the export's token, which the agent verifies.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/digest.h"
#include "base/crypto/extents_digest.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "base/volume/extents.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "gateway/download_request.h"
#include "gateway/export_reader.h"
#include "gateway/metrics.h"

#define HEAD_MAX     4096
#define COPIES_BYTES (256 * DC_KIB)
/* Prefix of a Range header that starts at offset 0. */
#define FROM_START "bytes=0-"
#define CHUNKED    "Transfer-Encoding: chunked\r\n"

struct download {
    struct dc_gw_request *r;
    struct dc_gw_file file;
    char token[DC_GW_EXPORT_TOKEN_MAX];
    struct dc_gw_export_reader reader;
    bool as_extents; /* The body consists of records, which count the zeros. */
    bool chunked;
};

/* --- Responses without file content --- */

static void ask_to_wait(const struct download *d, const char *why)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_UNAVAILABLE, 0, "%s; try again soon", why);
    dc_gw_export_refuse(d->r, 503, d->reader.scan, &err);
}

/* Responds with "HEX  NAME", the format of sha256sum, or with the checksum of the extents. */
static void reply_checksum(struct dc_gw_request *r, const struct download *d)
{
    const char *hex = strchr(d->reader.digest, ':');

    if (dc_starts_with(d->reader.digest, DC_EXTENTS_DIGEST_PREFIX))
        dc_gw_reply(r, 200, "OK", NULL, "%s", d->reader.digest);
    else if (hex)
        dc_gw_reply(r, 200, "OK", NULL, "%s  %s", hex + 1, d->file.name);
    else
        ask_to_wait(d, "the checksum is being computed");
}

/*
 * Evaluates If-Match and If-None-Match (RFC 9110 section 13). Returns true if it sent a
 * response.
 */
static bool check_conditions(struct dc_gw_request *r, const struct download *d)
{
    const char *match = dc_gw_header(r, "If-Match"), *none = dc_gw_header(r, "If-None-Match");
    char headers[128];

    if (match && !dc_gw_etag_listed(match, d->reader.etag)) {
        dc_gw_reply(r, 412, "Changed", NULL,
                    "the volume was modified since the download began; start it again");
        return true;
    }
    if (!none || !dc_gw_etag_listed(none, d->reader.etag))
        return false;
    (void)snprintf(headers, sizeof headers, "ETag: \"%s\"\r\n", d->reader.etag);
    dc_gw_reply_empty(r, 304, headers);
    return true;
}

/* --- Sending the file --- */

/* Adds Repr-Digest (RFC 9530), which covers the whole file even in a partial response. */
static void add_digest(struct dc_buf *b, const char *digest)
{
    uint8_t bytes[DC_SHA256_BYTES];
    char coded[DC_SHA256_BASE64];

    if (strncmp(digest, "sha256:", strlen("sha256:")) != 0 ||
        strlen(digest) != strlen("sha256:") + 2 * sizeof bytes)
        return;
    dc_sha256_bytes(digest, bytes);
    dc_sha256_to_base64(bytes, coded);
    dc_buf_addf(b, "Repr-Digest: sha-256=:%s:\r\n", coded);
}

/* Sends the response headers. `length` holds the header lines that delimit the body. */
static bool send_head(struct dc_gw_request *r, const struct download *d, int status,
                      const char *length)
{
    dc_autobuf struct dc_buf b = DC_BUF(HEAD_MAX);

    r->replied = true;
    r->status = status;
    dc_buf_addf(&b,
                "HTTP/1.1 %s\r\nContent-Type: %s\r\n%sAccept-Ranges: bytes\r\nETag: "
                "\"%s\"\r\nCache-Control: no-store\r\nX-Content-Type-Options: "
                "nosniff\r\nConnection: close\r\n",
                status == 206 ? "206 Partial Content" : "200 OK",
                d->as_extents          ? DC_EXTENTS_TYPE
                : d->reader.is_listing ? "text/html; charset=utf-8"
                                       : "application/octet-stream",
                length, d->reader.etag);
    /* A user who controls a reader pod can send any page, and all users share our origin. */
    if (d->reader.is_listing)
        dc_buf_adds(&b, "Content-Security-Policy: default-src 'none'; form-action 'none'\r\n");
    add_digest(&b, d->reader.digest);
    dc_buf_adds(&b, "\r\n");
    mg_disable_connection_keep_alive(r->conn);
    return !b.failed && mg_write(r->conn, b.data, b.len) > 0;
}

static bool send_range_head(struct dc_gw_request *r, const struct download *d, bool part,
                            uint64_t first, uint64_t end)
{
    char length[160];
    int n = d->as_extents ? snprintf(length, sizeof length, "%s", d->chunked ? CHUNKED : "")
                          : snprintf(length, sizeof length, "Content-Length: %" PRIu64 "\r\n",
                                     end - first);

    if (part)
        (void)snprintf(length + n, sizeof length - (size_t)n,
                       "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n", first,
                       end - 1, d->reader.total);
    return send_head(r, d, part ? 206 : 200, length);
}

/* This and the functions below return false if the client has disconnected. */
static bool send_bytes(struct dc_gw_request *r, const void *bytes, size_t len)
{
    if (len > 0 && mg_write(r->conn, bytes, len) <= 0)
        return false;
    r->sent += len;
    dc_gw_metrics_sent(r->gw->metrics, len);
    return true;
}

static bool send_zeros(struct dc_gw_request *r, uint64_t n)
{
    static const char zeros[64 * 1024];

    for (uint64_t done = 0; done < n; done += sizeof zeros)
        if (!send_bytes(r, zeros, (size_t)DC_MIN(n - done, sizeof zeros)))
            return false;
    return true;
}

/* Sends a piece as one chunk of records, or with its zeros expanded. */
static bool send_extents(const struct download *d, const struct dc_gw_export_piece *p)
{
    const size_t records_len = p->n_extents / 2 * DC_EXTENT_HEADER_BYTES + p->got->data.len;
    const bool chunked = d->as_extents && d->chunked;
    uint64_t at = p->offset - p->skipped;
    size_t data_at = 0;

    if (chunked && mg_printf(d->r->conn, "%zx\r\n", records_len) <= 0)
        return false;
    for (size_t i = 0; i < p->n_extents; i += 2) {
        const struct dc_extent e = {p->extents[i] + (i == 0 ? p->skipped : 0),
                                    p->extents[i + 1]};
        char header[DC_EXTENT_HEADER_BYTES];

        dc_extent_write_header(at, e, header);
        if (!(d->as_extents ? send_bytes(d->r, header, sizeof header)
                            : send_zeros(d->r, e.zeros)) ||
            (e.len > 0 && !send_bytes(d->r, p->got->data.data + data_at, (size_t)e.len)))
            return false;
        at += e.zeros + e.len;
        data_at += (size_t)e.len;
    }
    return !chunked || mg_write(d->r->conn, "\r\n", 2) > 0;
}

static void log_interrupted_download(const struct download *d, uint64_t at,
                                     const struct dc_err *err)
{
    char byte[24];

    (void)snprintf(byte, sizeof byte, "%" PRIu64, at);
    dc_log_err(DC_LOG_WARN, "gateway", "a download was interrupted; the client can resume it",
               err,
               (const struct dc_field[]){
                   {"export", d->file.export}, {"volume", d->file.volume}, {"at", byte}, {0}});
}

static void send_file(struct dc_gw_request *r, struct download *d, uint64_t first, uint64_t end)
{
    struct dc_err err = {0};

    dc_gw_export_seek(&d->reader, first, end);
    for (uint64_t at = first; at < end;) {
        const struct dc_gw_export_piece *piece;

        if (dc_gw_export_read(&d->reader, &piece, &err) != 0) {
            log_interrupted_download(d, at, &err);
            return;
        }
        if (!send_extents(d, piece))
            return;
        at = piece->offset + piece->length;
        dc_gw_export_next(&d->reader);
    }
    if (d->as_extents && d->chunked)
        (void)mg_send_chunk(r->conn, "", 0);
}

/* --- Streaming a file of unknown length --- */

static bool send_chunk(const struct download *d, const char *data, size_t len)
{
    if ((d->chunked ? mg_send_chunk(d->r->conn, data, (unsigned)len)
                    : mg_write(d->r->conn, data, len)) <= 0)
        return false;
    d->r->sent += len;
    dc_gw_metrics_sent(d->r->gw->metrics, len);
    return true;
}

/* Sends `count` copies of a compressed piece, many of them in each chunk. */
static bool send_copies(const struct download *d, const ProtobufCBinaryData *piece,
                        uint64_t count)
{
    const size_t per_chunk = (size_t)DC_MIN(count, (uint64_t)(COPIES_BYTES / piece->len));
    dc_autofree char *copies = per_chunk > 1 ? dc_xmalloc(per_chunk * piece->len) : NULL;

    for (size_t i = 0; copies && i < per_chunk; i++)
        memcpy(copies + i * piece->len, piece->data, piece->len);
    while (count > 0) {
        const size_t n = copies ? (size_t)DC_MIN(count, (uint64_t)per_chunk) : 1;

        if (!send_chunk(d, copies ? copies : (const char *)piece->data, n * piece->len))
            return false;
        count -= n;
    }
    return true;
}

static void send_pieces(struct dc_gw_request *r, struct download *d)
{
    struct dc_err err = {0};

    dc_gw_export_stream(&d->reader);
    for (uint64_t i = 0; i < d->reader.pieces;) {
        const struct dc_gw_export_piece *piece;

        if (dc_gw_export_read(&d->reader, &piece, &err) != 0) {
            log_interrupted_download(d, r->sent, &err);
            return; /* Omit the final chunk, so that the client detects the truncation. */
        }
        if (!send_copies(d, &piece->got->data, piece->skipped + 1))
            return; /* The client has disconnected. */
        i = piece->offset + 1;
        dc_gw_export_next(&d->reader);
    }
    if (d->chunked)
        (void)mg_send_chunk(r->conn, "", 0);
}

/*
 * Serves a file that is still being compressed for the first time. Only ranges from offset 0
 * are accepted, and they get the whole file.
 */
static void answer_stream(struct dc_gw_request *r, struct download *d, const char *range)
{
    bool head = strcmp(r->method, "HEAD") == 0;

    if (range && strncasecmp(range, FROM_START, strlen(FROM_START)) != 0)
        ask_to_wait(d,
                    "the disk is being compressed for the first time, and until then only the "
                    "whole file can be downloaded");
    else if (send_head(r, d, 200, d->chunked ? CHUNKED : "") && !head)
        send_pieces(r, d);
}

static void answer_file(struct dc_gw_request *r, struct download *d)
{
    const char *since = dc_gw_header(r, "If-Range"), *range = dc_gw_header(r, "Range");
    char headers[64];
    uint64_t first, end;

    bool head = strcmp(r->method, "HEAD") == 0; /* HEAD ignores the Range header. */
    if (head || (since && !dc_gw_etag_listed(since, d->reader.etag)))
        range = NULL;
    d->chunked = !head && strcmp(r->info->http_version, "1.0") != 0;
    if (!d->reader.ready) {
        answer_stream(r, d, range);
        return;
    }
    enum dc_gw_part part = dc_gw_range_parse(range, d->reader.total, &first, &end);
    if (part == DC_GW_RANGE_UNSATISFIABLE) {
        (void)snprintf(headers, sizeof headers, "Content-Range: bytes */%" PRIu64 "\r\n",
                       d->reader.total);
        dc_gw_reply(r, 416, "BadInput", headers, "the file has %" PRIu64 " bytes",
                    d->reader.total);
        return;
    }
    /* Content-Range tells the client where the records end. */
    d->as_extents = d->file.wants_extents && d->reader.has_extents && part == DC_GW_PART;
    if (send_range_head(r, d, part == DC_GW_PART, first, end) && !head)
        send_file(r, d, first, end);
}

static bool has_trailing_slash(const char *path)
{
    return !path[0] || path[strlen(path) - 1] == '/';
}

/* Redirects to the URL with a trailing slash, so that relative links in the listing work. */
static void redirect_to_directory(struct dc_gw_request *r, const struct dc_gw_file *file)
{
    const char *slash = strrchr(file->path, '/');
    dc_autobuf struct dc_buf b = DC_BUF(HEAD_MAX);

    (void)dc_buf_adds(&b, "Location: ./");
    (void)dc_buf_add_escaped(&b, slash ? slash + 1 : file->path, "");
    (void)dc_buf_adds(&b, "/\r\n");
    dc_gw_reply(r, b.failed ? 404 : 301, "Directory", b.failed ? NULL : b.data,
                "it is a directory: add a slash");
}

static void answer_download(struct dc_gw_request *r, struct download *d)
{
    struct dc_err err = {0};
    int status = 500;

    if (dc_gw_export_open(&d->reader, r->gw, &d->file, d->token, &status, &err) != 0)
        dc_gw_export_refuse(r, status, d->reader.scan, &err);
    else if (d->reader.is_listing && !has_trailing_slash(d->file.path))
        redirect_to_directory(r, &d->file);
    else if (d->file.checksum)
        reply_checksum(r, d);
    else if (!check_conditions(r, d))
        answer_file(r, d);
    (void)snprintf(r->location.node, sizeof r->location.node, "%s", d->reader.node);
    dc_gw_export_close(&d->reader);
}

bool dc_gw_handle_download(struct dc_gw_request *r)
{
    struct download d = {.r = r};

    if (!dc_gw_file_parse(r->info->local_uri, &d.file))
        return false;
    r->protocol = DC_GW_EXPORT;
    d.file.wants_extents = dc_is_extents_type(dc_gw_header(r, "Accept"));
    (void)snprintf(r->upload, sizeof r->upload, "%s", d.file.export);
    if (strcmp(r->method, "GET") != 0 && strcmp(r->method, "HEAD") != 0)
        dc_gw_reply(r, 405, "BadInput", "Allow: GET, HEAD\r\n", "expected GET or HEAD");
    else if (dc_gw_export_token(r, d.token))
        answer_download(r, &d);
    explicit_bzero(d.token, sizeof d.token);
    return true;
}
