// SPDX-License-Identifier: Apache-2.0
/* push/encrypted_stream.c - encrypts a compressed stream with age. */
#include "push/encrypted_stream.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

/* The tags of all chunks that overlap a part. */
struct dc_part_tags {
    uint64_t at; /* The part's offset in the encrypted file. */
    size_t n;
    struct chunk_tag {
        uint8_t tag[DC_AGE_TAG];
        uint32_t len; /* Plaintext length. */
        bool is_last;
    } of[];
};

/* Returns the number of the chunk at a file offset, or 0 within the header. */
static uint64_t find_chunk(const struct dc_encrypted_stream *s, uint64_t at)
{
    return at < s->payload.start ? 0 : (at - s->payload.start) / DC_AGE_ENCRYPTED_CHUNK;
}

static size_t copy_header(const struct dc_encrypted_stream *s, uint64_t at, void *to,
                          size_t cap)
{
    const size_t len = DC_MIN(cap, (size_t)(s->payload.start - at));

    memcpy(to, s->header + at, len);
    return len;
}

int dc_encrypted_stream_init(struct dc_encrypted_stream *s, const struct dc_age_identity *id,
                             struct dc_err *err)
{
    *s = (struct dc_encrypted_stream){.sealed = malloc(DC_AGE_ENCRYPTED_CHUNK),
                                      .ahead = malloc(DC_AGE_CHUNK),
                                      .spare = malloc(DC_AGE_CHUNK)};
    if (!s->sealed || !s->ahead || !s->spare)
        return dc_fail(err, DC_NO_MEMORY, 0, "encryption");
    return dc_age_header_make(id, DC_AGE_VOLUME, s->header, &s->payload, err);
}

int dc_encrypted_stream_copy_header(struct dc_encrypted_stream *s,
                                    const struct dc_age_keys *keys, const void *head,
                                    size_t len, struct dc_err *err)
{
    struct dc_age_payload payload;
    unsigned identity;

    if (dc_age_header_open(keys, DC_AGE_VOLUME, head, DC_MIN(len, sizeof s->header), &payload,
                           &identity, err) != 0)
        return -1;
    if (payload.start == 0 || identity > 0)
        (void)dc_fail(err, DC_CHANGED, 0, "the file is not encrypted with the current key");
    if (err->kind == DC_OK) {
        s->payload = payload;
        memcpy(s->header, head, payload.start);
    }
    explicit_bzero(&payload, sizeof payload);
    return err->kind == DC_OK ? 0 : -1;
}

void dc_encrypted_stream_done(struct dc_encrypted_stream *s)
{
    free(s->sealed);
    free(s->ahead);
    free(s->spare);
    explicit_bzero(s, sizeof *s);
}

static int read_ahead(struct dc_encrypted_stream *s, const struct dc_export_cancel_hook *watch,
                      struct dc_err *err)
{
    size_t got = 1;

    s->ahead_place = s->plain.get_position(s->plain.arg);
    for (s->ahead_len = 0; s->ahead_len < DC_AGE_CHUNK && got > 0; s->ahead_len += got) {
        if (dc_export_check_cancelled(watch, err) != 0 ||
            s->plain.read(s->plain.arg, watch, s->ahead + s->ahead_len,
                          DC_AGE_CHUNK - s->ahead_len, &got, err) != 0)
            return -1;
    }
    return 0;
}

static void record_chunk_tag(struct dc_encrypted_stream *s)
{
    struct chunk_tag *note = &s->notes->of[s->notes->n++];

    note->len = (uint32_t)(s->sealed_len - DC_AGE_TAG);
    note->is_last = s->ahead_len == 0;
    memcpy(note->tag, s->sealed + note->len, DC_AGE_TAG);
}

/* Encrypts the next chunk. Does nothing after the last one. */
static int seal_next_chunk(struct dc_encrypted_stream *s,
                           const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    if (s->chunks == 0 && read_ahead(s, watch, err) != 0)
        return -1;
    if (s->chunks > 0 && s->ahead_len == 0)
        return 0;
    uint8_t *plain = s->ahead;
    const size_t len = s->ahead_len;

    s->sealed_place = s->ahead_place;
    s->ahead = s->spare;
    s->spare = plain;
    s->ahead_len = 0;
    if ((len == DC_AGE_CHUNK && read_ahead(s, watch, err) != 0) ||
        dc_age_seal_chunk(&s->payload, s->chunks++, s->ahead_len == 0, plain, len, s->sealed,
                          err) != 0)
        return -1;
    s->sealed_len = len + DC_AGE_TAG;
    s->sealed_used = 0;
    if (s->notes)
        record_chunk_tag(s);
    return 0;
}

static int read_sealed(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                       size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_encrypted_stream *s = arg;

    if (s->at < s->payload.start) {
        *ret = copy_header(s, s->at, to, cap);
    } else {
        if (s->sealed_used == s->sealed_len && seal_next_chunk(s, watch, err) != 0)
            return -1;
        *ret = DC_MIN(cap, s->sealed_len - s->sealed_used);
        memcpy(to, s->sealed + s->sealed_used, *ret);
        s->sealed_used += *ret;
    }
    s->at += *ret;
    return 0;
}

static uint64_t get_disk_progress(const void *arg)
{
    const struct dc_encrypted_stream *s = arg;

    return s->plain.get_progress(s->plain.arg);
}

/* Returns the plaintext position of the start of the chunk that contains the next byte. */
static struct dc_file_position get_chunk_position(const void *arg)
{
    const struct dc_encrypted_stream *s = arg;

    return s->sealed_used < s->sealed_len ? s->sealed_place : s->ahead_place;
}

static void begin_part_tags(void *arg, void *notes)
{
    struct dc_encrypted_stream *s = arg;

    s->notes = notes;
    if (!notes)
        return;
    *s->notes = (struct dc_part_tags){.at = s->at};
    if (s->sealed_used < s->sealed_len)
        record_chunk_tag(s);
}

struct dc_part_file dc_encrypted_stream_wrap(struct dc_encrypted_stream *s,
                                             const struct dc_part_file *plain,
                                             size_t part_bytes)
{
    s->plain = *plain;
    return (struct dc_part_file){.read = read_sealed,
                                 .get_progress = get_disk_progress,
                                 .arg = s,
                                 .get_position = get_chunk_position,
                                 .begin_metadata = begin_part_tags,
                                 .metadata_bytes = sizeof(struct dc_part_tags) +
                                                   (part_bytes / DC_AGE_ENCRYPTED_CHUNK + 2) *
                                                       sizeof(struct chunk_tag)};
}

/* --- Re-encrypting a part --- */

static int reencrypt_chunk(struct dc_part_reencryptor *r, const struct chunk_tag *note,
                           struct dc_err *err)
{
    uint8_t *plain = r->buffer + DC_AGE_ENCRYPTED_CHUNK;

    for (size_t len = 0, got; len < note->len; len += got)
        if (dc_part_rereader_next(r->plain, plain + len, note->len - len, &got, err) != 0)
            return -1;
    if (dc_age_seal_chunk(&r->file->payload, r->next, note->is_last, plain, note->len,
                          r->buffer, err) != 0)
        return -1;
    if (!dc_age_is_equal(r->buffer + note->len, note->tag, DC_AGE_TAG))
        return dc_fail_disk_changed(err);
    r->next++;
    return 0;
}

int dc_part_reencryptor_read(struct dc_part_reencryptor *r, const struct dc_part *part,
                             uint64_t at, void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    const struct dc_part_tags *notes = (const void *)part->data;
    const struct dc_encrypted_stream *s = r->file;
    const uint64_t in_file = notes->at + at, first = find_chunk(s, notes->at);
    const uint64_t chunk = find_chunk(s, in_file);

    if (!r->buffer)
        r->buffer = malloc(DC_AGE_ENCRYPTED_CHUNK + DC_AGE_CHUNK);
    if (!r->buffer)
        return dc_fail(err, DC_NO_MEMORY, 0, "encryption");
    if (at == 0 && dc_part_rereader_begin(r->plain, part, err) != 0)
        return -1;
    if (at == 0)
        r->next = first;
    if (in_file < s->payload.start) {
        *ret = copy_header(s, in_file, to, cap);
        return 0;
    }
    assert(chunk - first < notes->n);
    const struct chunk_tag *note = &notes->of[chunk - first];
    const size_t used = (size_t)((in_file - s->payload.start) % DC_AGE_ENCRYPTED_CHUNK);
    if (chunk == r->next && reencrypt_chunk(r, note, err) != 0)
        return -1;
    *ret = DC_MIN(cap, note->len + DC_AGE_TAG - used);
    memcpy(to, r->buffer + used, *ret);
    return 0;
}

void dc_part_reencryptor_done(struct dc_part_reencryptor *r)
{
    free(r->buffer);
    *r = (struct dc_part_reencryptor){0};
}
