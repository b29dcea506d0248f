// SPDX-License-Identifier: Apache-2.0
/*
 * push/table_upload.c - generates a backup's table as a request body.
 *
 * The body is generated once for its checksums, and again for each attempt. Its plaintext never
 * changes, so encrypting a chunk again is safe.
 */
#include "push/table_upload.h"

#include <stdlib.h>
#include <string.h>

#include "age/age.h"
#include "decant/cleanup.h"

struct table_body {
    struct dc_call_stream stream;
    /* The plaintext consists of these three. */
    struct dc_buf head, tail;
    const struct spool *pages;
    uint64_t pages_len, plain_len;
    /* payload.start is 0 without encryption. */
    struct dc_age_payload payload;
    uint8_t age_header[DC_AGE_WRITTEN_HEADER_MAX];
    /* The bytes of the body from `chunk_at`. */
    uint64_t chunk_at;
    size_t chunk_len;
    uint8_t chunk[DC_AGE_ENCRYPTED_CHUNK];
    uint8_t plain[DC_AGE_CHUNK];
};

static void free_body(struct table_body **b)
{
    if (!*b)
        return;
    dc_buf_free(&(*b)->head);
    dc_buf_free(&(*b)->tail);
    explicit_bzero(&(*b)->payload, sizeof(*b)->payload);
    free(*b);
}

static int read_plain(const struct table_body *b, uint64_t at, uint8_t *to, size_t len,
                      struct dc_err *err)
{
    const uint64_t tail_at = b->head.len + b->pages_len;

    for (size_t n; len > 0; at += n, to += n, len -= n) {
        if (at < b->head.len) {
            n = (size_t)DC_MIN(len, b->head.len - at);
            memcpy(to, b->head.data + at, n);
        } else if (at < tail_at) {
            n = (size_t)DC_MIN(len, tail_at - at);
            if (spool_read(b->pages, at - b->head.len, to, n, err) != 0)
                return -1;
        } else {
            n = len;
            memcpy(to, b->tail.data + (at - tail_at), n);
        }
    }
    return 0;
}

/* Generates the age header or the chunk that contains offset `at` of the body. */
static int load_chunk(struct table_body *b, uint64_t at, struct dc_err *err)
{
    const uint32_t start = b->payload.start;

    if (at < start) {
        b->chunk_at = 0;
        b->chunk_len = start;
        memcpy(b->chunk, b->age_header, start);
        return 0;
    }
    const size_t tag = start > 0 ? DC_AGE_TAG : 0;
    const uint64_t number = (at - start) / (DC_AGE_CHUNK + tag), from = number * DC_AGE_CHUNK;
    const size_t len = (size_t)DC_MIN(DC_AGE_CHUNK, b->plain_len - from);

    if (read_plain(b, from, start > 0 ? b->plain : b->chunk, len, err) != 0 ||
        (start > 0 && dc_age_seal_chunk(&b->payload, number, from + len == b->plain_len,
                                        b->plain, len, b->chunk, err) != 0))
        return -1;
    b->chunk_at = start + number * (DC_AGE_CHUNK + tag);
    b->chunk_len = len + tag;
    return 0;
}

static int read_body(struct dc_call_stream *s, uint64_t at, void *to, size_t cap, size_t *ret,
                     struct dc_err *err)
{
    struct table_body *b = dc_container_of(s, struct table_body, stream);

    if ((at < b->chunk_at || at >= b->chunk_at + b->chunk_len) && load_chunk(b, at, err) != 0)
        return -1;
    *ret = (size_t)DC_MIN(cap, b->chunk_at + b->chunk_len - at);
    memcpy(to, b->chunk + (at - b->chunk_at), *ret);
    return 0;
}

static int compute_checksum(struct table_body *b, size_t len, const char *algorithm,
                            char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    struct dc_digest *digest = NULL;
    int rc = dc_digest_new_for_store(algorithm, &digest, err);

    for (uint64_t at = 0; rc == 0 && at < len; at += b->chunk_len)
        if (load_chunk(b, at, err) != 0 ||
            dc_digest_add(digest, b->chunk, b->chunk_len, err) != 0)
            rc = -1;
    if (rc == 0)
        rc = dc_digest_finish(digest, ret, err);
    dc_digest_free(digest);
    return rc;
}

static int finish_plaintext(struct table_body *b, struct dc_table_recorder *r,
                            const struct dc_buf *index, struct dc_err *err)
{
    struct dc_table_head head = {.record = r->record, .capture = r->capture};

    b->head = DC_BUF(DC_TABLE_HEAD_MAX);
    b->tail = DC_BUF(2 * DC_TABLE_PAGES_MAX);
    if (dc_sha256_hex(index->data, index->len, head.index_sha256, err) != 0 ||
        dc_table_writer_finish(r->writer, &head, &b->tail, err) != 0 ||
        dc_table_head_write(&head, &b->head, err) != 0)
        return -1;
    b->pages = &r->pages;
    b->pages_len = head.sections[DC_TABLE_FILES].len;
    b->plain_len = b->head.len + b->pages_len + b->tail.len;
    return 0;
}

static int begin_encryption(struct table_body *b, const char *key, struct dc_err *err)
{
    DC_AUTO(dc_age_keys_done) struct dc_age_keys keys = {0};

    if (dc_age_keys_parse(key, &keys, err) != 0)
        return -1;
    return dc_age_header_make(&keys.identities[0], DC_AGE_FILES, b->age_header, &b->payload,
                              err);
}

int dc_put_table(const struct dc_store_prefix *f, struct dc_table_recorder *r,
                 const struct dc_buf *index, struct dc_written_object *w, struct dc_err *err)
{
    DC_AUTO(free_body) struct table_body *b = calloc(1, sizeof *b);
    char md5[DC_DIGEST_TEXT] = "";

    if (!b)
        return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    b->stream.read = read_body;
    if (finish_plaintext(b, r, index, err) != 0 ||
        (f->key && begin_encryption(b, f->key, err) != 0))
        return -1;
    const size_t len =
        (size_t)(f->key ? dc_age_file_size(b->payload.start, b->plain_len) : b->plain_len);
    if (compute_checksum(b, len, "sha256", w->digest, err) != 0 ||
        (f->store->wants_md5 && compute_checksum(b, len, "md5", md5, err) != 0))
        return -1;
    return dc_put_body(f,
                       &(struct dc_store_body){
                           .stream = &b->stream, .len = len, .sha256 = w->digest, .md5 = md5},
                       w, err);
}
