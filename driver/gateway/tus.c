// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/tus.c - the tus resumable upload protocol 1.0.0
 * (https://tus.io/protocols/resumable-upload), with the creation, checksum and termination
 * extensions.
 *
 * A PVC accepts one upload, so POST returns its own path as the Location, and a second POST
 * discards earlier data. The final PATCH returns once the PVC is populated, and may be
 * repeated. Metadata is kept in the URL, because the gateway is stateless.
 *
 * A chunk with Upload-Checksum is buffered in memory until it is verified, so its size is
 * limited.
 */
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/hex.h"
#include "decant/cleanup.h"
#include "gateway/request.h"

#define VERSION        "1.0.0"
#define CHUNK_TYPE     "application/offset+octet-stream"
#define CHECKED_MAX    (16 * DC_MIB)
#define METADATA_MAX   2048 /* Limit for Upload-Metadata. Percent-encoding can triple it. */
#define ALGORITHMS_MAX 64   /* Bytes of Tus-Checksum-Algorithm. */
enum { PRECONDITION_FAILED = 412, CHECKSUM_MISMATCH = 460 };

/* Lists the checksum algorithms that work here. FIPS mode rules out some. */
static void list_algorithms(struct dc_buf *ret)
{
    static const char *const names[] = {"sha1", "sha256", "sha512", "md5"};

    for (size_t i = 0; i < DC_LEN(names); i++) {
        struct dc_digest *d = NULL;

        if (dc_digest_new(names[i], &d, &(struct dc_err){0}) == 0)
            (void)dc_buf_addf(ret, "%s%s", ret->len > 0 ? "," : "", names[i]);
        dc_digest_free(d);
    }
}

void dc_gw_tus_options(struct dc_gw_request *r)
{
    dc_autobuf struct dc_buf algorithms = DC_BUF(ALGORITHMS_MAX);

    list_algorithms(&algorithms);
    dc_autofree char *headers =
        dc_xasprintf("Tus-Version: " VERSION "\r\n"
                     "Tus-Extension: creation,checksum,termination\r\n"
                     "Tus-Checksum-Algorithm: %s\r\n"
                     "Access-Control-Allow-Methods: OPTIONS, POST, HEAD, PATCH, DELETE, PUT\r\n"
                     "Access-Control-Allow-Headers: Authorization, Content-Type, "
                     "Content-Range, Tus-Resumable, Upload-Checksum, Upload-Length, "
                     "Upload-Metadata, Upload-Offset, X-HTTP-Method-Override\r\n",
                     algorithms.len > 0 ? algorithms.data : "");

    dc_gw_reply_empty(r, 204, headers);
}

static const char *get_effective_method(const struct dc_gw_request *r)
{
    const char *other = dc_gw_header(r, "X-HTTP-Method-Override");

    return other ? other : r->method;
}

/* --- Creating --- */

/*
 * Responds with 201. Upload-Metadata of up to METADATA_MAX bytes goes into the Location as
 * "?metadata=".
 */
static void reply_created(struct dc_gw_request *r)
{
    const char *metadata = dc_gw_header(r, "Upload-Metadata");
    char headers[DC_GW_NAME_MAX + 3 * METADATA_MAX + 96], coded[3 * METADATA_MAX + 1] = "";

    if (metadata && strlen(metadata) <= METADATA_MAX)
        (void)mg_url_encode(metadata, coded, sizeof coded);
    /* Use a relative Location, because a proxy in front of us may have another host name. */
    (void)snprintf(headers, sizeof headers, "Location: %s%s%s\r\nUpload-Offset: 0\r\n",
                   r->info->local_uri_raw, coded[0] ? "?metadata=" : "", coded);
    dc_gw_reply_empty(r, 201, headers);
}

static void create_upload(struct dc_gw_request *r, struct dc_gw_sender *s)
{
    struct dc_err err = {0};
    uint64_t total;
    bool wrong;

    if (!dc_gw_parse_number_header(r, "Upload-Length", &total, &wrong)) {
        dc_gw_reply(r, 400, "InvalidUpload", NULL,
                    "Upload-Length: expected the size of the whole image in bytes; a deferred "
                    "length is not supported");
        return;
    }
    if (s->done) {
        dc_gw_reply(r, 409, "Filled", NULL, "PVC %s is already populated", s->state->claim);
        return;
    }
    if (dc_gw_sender_is_too_large(s, total))
        dc_gw_reply(r, 413, "VolumeTooSmall", NULL,
                    "Upload-Length is %" PRIu64 ", but the volume of PVC %s has %" PRIu64
                    " bytes: create a larger PVC",
                    total, s->state->claim, s->locator.location.capacity);
    else if (dc_gw_sender_begin(s, true, 0, total, &err) != 0)
        dc_gw_reply_error(r, s, &err);
    else
        reply_created(r);
}

/* --- Chunks --- */

/* Compares an Upload-Checksum value ("sha1 BASE64") with a computed digest ("sha1:HEX"). */
static bool checksum_matches(const char *wanted, const char *is)
{
    unsigned char raw[128];
    char hex[2 * sizeof raw + 1];
    const char *space = strchr(wanted, ' ');
    size_t name = space ? (size_t)(space - wanted) : 0;
    const char *coded = space ? space + 1 + strspn(space + 1, " ") : "";
    size_t len = strlen(coded);

    if (!space || len == 0 || len % 4 != 0 || len > 120 || strncmp(wanted, is, name) != 0 ||
        is[name] != ':')
        return false;
    int bytes = EVP_DecodeBlock(raw, (const unsigned char *)coded, (int)len);
    bytes -= (len > 0 && coded[len - 1] == '=') + (len > 1 && coded[len - 2] == '=');
    return bytes > 0 && strcmp(dc_hex_encode(raw, (size_t)bytes, hex), is + name + 1) == 0;
}

static int read_chunk(struct dc_gw_request *r, char *to, size_t len, struct dc_err *err)
{
    size_t have = 0;

    while (have < len) {
        int n = dc_gw_read_body(r, to + have, len - have);

        if (n <= 0)
            return dc_fail(err, DC_CANCELLED, 0, "the client disconnected");
        have += (size_t)n;
    }
    return 0;
}

static int forward_chunk(struct dc_gw_sender *s, const char *data, size_t len,
                         struct dc_err *err)
{
    for (size_t done = 0; done < len;) {
        size_t cap;
        char *to = dc_gw_sender_get_buffer(s, &cap);
        size_t n = DC_MIN(cap, len - done);

        memcpy(to, data + done, n);
        if (dc_gw_sender_commit_buffer(s, n, false, err) != 0)
            return -1;
        done += n;
    }
    return dc_gw_sender_flush(s, err);
}

static void digest_free_at(struct dc_digest **d)
{
    dc_digest_free(*d);
}

enum checksum_result { CHECKED_OK, CHECKED_WRONG, CHECKED_FAILED };

static enum checksum_result verify_and_forward_chunk(struct dc_gw_request *r,
                                                     struct dc_gw_sender *s, const char *wanted,
                                                     struct dc_err *err)
{
    DC_AUTO(digest_free_at) struct dc_digest *d = NULL;
    char algorithm[16], is[DC_DIGEST_TEXT];
    long long length = r->info->content_length;

    (void)snprintf(algorithm, sizeof algorithm, "%.*s", (int)strcspn(wanted, " "), wanted);
    if (length < 0 || (uint64_t)length > CHECKED_MAX) {
        (void)dc_fail(err, DC_NO_SPACE, 0,
                      "a chunk with Upload-Checksum is limited to %llu bytes: send smaller "
                      "chunks, or set the checksum in the Upload instead (spec.checksum)",
                      (unsigned long long)CHECKED_MAX);
        return CHECKED_FAILED;
    }
    dc_autofree char *data = dc_xmalloc((size_t)length);
    if (dc_digest_new(algorithm, &d, err) != 0 ||
        read_chunk(r, data, (size_t)length, err) != 0 ||
        dc_digest_add(d, data, (size_t)length, err) != 0 || dc_digest_finish(d, is, err) != 0)
        return CHECKED_FAILED;
    if (!checksum_matches(wanted, is))
        return CHECKED_WRONG;
    return forward_chunk(s, data, (size_t)length, err) == 0 ? CHECKED_OK : CHECKED_FAILED;
}

static void reply_chunk_accepted(struct dc_gw_request *r, const struct dc_gw_sender *s)
{
    char headers[64];

    (void)snprintf(headers, sizeof headers, "Upload-Offset: %" PRIu64 "\r\n",
                   s->done ? s->client_offset : s->agent_offset);
    dc_gw_reply_empty(r, 204, headers);
}

static void receive_chunk(struct dc_gw_request *r, struct dc_gw_sender *s)
{
    const char *checksum = dc_gw_header(r, "Upload-Checksum");
    enum checksum_result got = CHECKED_OK;
    struct dc_err err = {0};

    if (checksum)
        got = verify_and_forward_chunk(r, s, checksum, &err);
    else if (dc_gw_forward_body(r, s, s->total > 0 ? s->total - s->client_offset : UINT64_MAX,
                                &err) != 0)
        got = CHECKED_FAILED;
    if (got == CHECKED_WRONG) {
        dc_gw_reply(
            r, CHECKSUM_MISMATCH, "ChecksumMismatch", NULL,
            "the chunk does not match Upload-Checksum and was discarded; send it again");
        return;
    }
    if (got == CHECKED_OK && (s->total == 0 || s->client_offset < s->total || s->done)) {
        reply_chunk_accepted(r, s);
        return;
    }
    if (got == CHECKED_OK && dc_gw_sender_end(s, true, &err) == 0)
        reply_chunk_accepted(r, s);
    else if (err.kind != DC_CANCELLED)
        dc_gw_reply_error(r, s, &err);
}

/* Returns true if the client is resending the final chunk after losing its response. */
static bool is_repeated_last_chunk(const struct dc_gw_request *r, const struct dc_gw_sender *s,
                                   uint64_t offset)
{
    uint64_t total = s->state->total, length = (uint64_t)DC_MAX(r->info->content_length, 0);

    return total > 0 && s->agent_offset == total && offset < total && length == total - offset;
}

static void patch_upload(struct dc_gw_request *r, struct dc_gw_sender *s)
{
    const char *type = dc_gw_header(r, "Content-Type");
    struct dc_err err = {0};
    uint64_t offset;
    bool wrong;

    if (!type || strcmp(type, CHUNK_TYPE) != 0) {
        dc_gw_reply(r, 415, "InvalidUpload", NULL, "Content-Type: expected " CHUNK_TYPE);
        return;
    }
    if (!dc_gw_parse_number_header(r, "Upload-Offset", &offset, &wrong)) {
        dc_gw_reply(r, 400, "InvalidUpload", NULL, "Upload-Offset: expected a number of bytes");
        return;
    }
    if (is_repeated_last_chunk(r, s, offset))
        offset = s->agent_offset;
    if (s->done && offset == s->agent_offset) {
        s->client_offset = s->agent_offset;
        reply_chunk_accepted(r, s);
        return;
    }
    if (s->state->total == 0 && !s->done) {
        dc_gw_reply(r, 404, "NotCreated", NULL,
                    "no upload has been created here, or the agent was restarted before it "
                    "began: POST with Upload-Length first");
        return;
    }
    if (s->done || dc_gw_sender_begin(s, false, offset, s->state->total, &err) != 0) {
        if (s->done)
            dc_fail(&err, DC_PRECONDITION, 0, "the PVC is already populated");
        dc_gw_reply_error(r, s, &err);
        return;
    }
    if (offset < s->state->total) {
        receive_chunk(r, s);
        return;
    }
    if (dc_gw_sender_end(s, true, &err) == 0)
        reply_chunk_accepted(r, s);
    else
        dc_gw_reply_error(r, s, &err);
}

/* --- HEAD, DELETE and dispatch --- */

/*
 * Gets the metadata that reply_created() put in the URL. Yields "" unless it is printable
 * ASCII, to prevent header injection.
 */
static void read_metadata(const struct dc_gw_request *r, char *ret, size_t size)
{
    const char *query = r->info->query_string;

    if (!query || mg_get_var(query, strlen(query), "metadata", ret, size) <= 0)
        ret[0] = '\0';
    for (const char *c = ret; *c; c++)
        if (*c < ' ' || *c > '~')
            ret[0] = '\0';
}

static void reply_offset(struct dc_gw_request *r, const struct dc_gw_sender *s)
{
    char headers[METADATA_MAX + 160], metadata[METADATA_MAX + 1];

    if (s->state->total == 0) {
        dc_gw_reply(r, 404, "NotCreated", NULL, "no upload has been created here");
        return;
    }
    read_metadata(r, metadata, sizeof metadata);
    (void)snprintf(headers, sizeof headers,
                   "Upload-Offset: %" PRIu64 "\r\nUpload-Length: %" PRIu64 "\r\n%s%s%s",
                   s->agent_offset, s->state->total, metadata[0] ? "Upload-Metadata: " : "",
                   metadata, metadata[0] ? "\r\n" : "");
    dc_gw_reply_empty(r, 200, headers);
}

static void terminate_upload(struct dc_gw_request *r, struct dc_gw_sender *s)
{
    struct dc_err err = {0};

    if (s->done)
        dc_gw_reply(r, 409, "Filled", NULL, "PVC %s is already populated", s->state->claim);
    else if (dc_gw_sender_discard(s, &err) != 0)
        dc_gw_reply_error(r, s, &err);
    else
        dc_gw_reply_empty(r, 204, NULL);
}

void dc_gw_handle_tus(struct dc_gw_request *r)
{
    const char *version = dc_gw_header(r, "Tus-Resumable"), *method = get_effective_method(r);
    struct dc_gw_sender s;
    struct dc_err err = {0};

    if (!version || strcmp(version, VERSION) != 0) {
        dc_gw_reply(r, PRECONDITION_FAILED, "Unsupported", "Tus-Version: " VERSION "\r\n",
                    "Tus-Resumable: expected " VERSION);
        return;
    }
    if (dc_gw_open_upload(r, &s, &err) != 0)
        dc_gw_reply_error(r, &s, &err);
    else if (strcmp(method, "POST") == 0)
        create_upload(r, &s);
    else if (strcmp(method, "PATCH") == 0)
        patch_upload(r, &s);
    else if (strcmp(method, "HEAD") == 0)
        reply_offset(r, &s);
    else if (strcmp(method, "DELETE") == 0)
        terminate_upload(r, &s);
    else
        dc_gw_reply(r, 405, "MethodNotAllowed", "Allow: OPTIONS, POST, HEAD, PATCH, DELETE\r\n",
                    "%s is not a tus method", method);
    dc_gw_sender_close(&s);
}
