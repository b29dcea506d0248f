// SPDX-License-Identifier: Apache-2.0
/*
 * push/encrypted_stream.c - encrypts a compressed stream with age, on the thread that
 * compresses it.
 */
#include "push/encrypted_stream.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

/* The tags of all chunks that overlap a part. */
struct dc_sealed_notes {
    uint64_t at; /* The part's offset in the encrypted file. */
    size_t n;
    struct chunk_note {
        uint8_t tag[DC_AGE_TAG];
        uint32_t len; /* Plaintext length. */
        bool is_last;
    } of[];
};

/* Returns the number of the chunk at a file offset, or 0 within the header. */
static uint64_t find_chunk(const struct dc_sealed_file *s, uint64_t at)
{
    return at < s->payload.start ? 0 : (at - s->payload.start) / DC_AGE_SEALED;
}

static size_t copy_header(const struct dc_sealed_file *s, uint64_t at, void *to, size_t cap)
{
    const size_t len = DC_MIN(cap, (size_t)(s->payload.start - at));

    memcpy(to, s->header + at, len);
    return len;
}

int dc_sealed_file_init(struct dc_sealed_file *s, const struct dc_age_identity *id,
                        struct dc_err *err)
{
    *s = (struct dc_sealed_file){.sealed = malloc(DC_AGE_SEALED),
                                 .ahead = malloc(DC_AGE_CHUNK),
                                 .spare = malloc(DC_AGE_CHUNK)};
    if (!s->sealed || !s->ahead || !s->spare)
        return dc_fail(err, DC_NO_MEMORY, 0, "encryption");
    return dc_age_header_make(id, DC_AGE_VOLUME, s->header, &s->payload, err);
}

void dc_sealed_file_done(struct dc_sealed_file *s)
{
    free(s->sealed);
    free(s->ahead);
    free(s->spare);
    explicit_bzero(s, sizeof *s);
}

static int read_ahead(struct dc_sealed_file *s, const struct dc_export_watch *watch,
                      struct dc_err *err)
{
    size_t got = 1;

    s->ahead_place = s->plain.place(s->plain.arg);
    for (s->ahead_len = 0; s->ahead_len < DC_AGE_CHUNK && got > 0; s->ahead_len += got) {
        if (dc_export_watch_check(watch, err) != 0 ||
            s->plain.read(s->plain.arg, watch, s->ahead + s->ahead_len,
                          DC_AGE_CHUNK - s->ahead_len, &got, err) != 0)
            return -1;
    }
    return 0;
}

static void note_chunk(struct dc_sealed_file *s)
{
    struct chunk_note *note = &s->notes->of[s->notes->n++];

    note->len = (uint32_t)(s->sealed_len - DC_AGE_TAG);
    note->is_last = s->ahead_len == 0;
    memcpy(note->tag, s->sealed + note->len, DC_AGE_TAG);
}

/* Encrypts the next chunk. Does nothing after the last one. */
static int seal_next_chunk(struct dc_sealed_file *s, const struct dc_export_watch *watch,
                           struct dc_err *err)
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
        note_chunk(s);
    return 0;
}

static int read_sealed(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                       size_t *ret, struct dc_err *err)
{
    struct dc_sealed_file *s = arg;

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

static uint64_t count_disk(const void *arg)
{
    const struct dc_sealed_file *s = arg;

    return s->plain.disk(s->plain.arg);
}

/* Returns the plaintext position of the start of the chunk that contains the next byte. */
static struct dc_file_place find_place(const void *arg)
{
    const struct dc_sealed_file *s = arg;

    return s->sealed_used < s->sealed_len ? s->sealed_place : s->ahead_place;
}

static void begin_notes(void *arg, void *notes)
{
    struct dc_sealed_file *s = arg;

    s->notes = notes;
    if (!notes)
        return;
    *s->notes = (struct dc_sealed_notes){.at = s->at};
    if (s->sealed_used < s->sealed_len)
        note_chunk(s);
}

struct dc_part_file dc_sealed_file_wrap(struct dc_sealed_file *s,
                                        const struct dc_part_file *plain, size_t part_bytes)
{
    s->plain = *plain;
    return (struct dc_part_file){.read = read_sealed,
                                 .disk = count_disk,
                                 .arg = s,
                                 .place = find_place,
                                 .begin_notes = begin_notes,
                                 .notes_bytes = sizeof(struct dc_sealed_notes) +
                                                (part_bytes / DC_AGE_SEALED + 2) *
                                                    sizeof(struct chunk_note)};
}

/* --- Re-encrypting a part --- */

static int seal_again(struct dc_resealing *r, const struct chunk_note *note, struct dc_err *err)
{
    uint8_t *plain = r->buffer + DC_AGE_SEALED;

    for (size_t len = 0, got; len < note->len; len += got)
        if (dc_rereading_next(r->plain, plain + len, note->len - len, &got, err) != 0)
            return -1;
    if (dc_age_seal_chunk(&r->file->payload, r->next, note->is_last, plain, note->len,
                          r->buffer, err) != 0)
        return -1;
    if (!dc_age_is_equal(r->buffer + note->len, note->tag, DC_AGE_TAG))
        return dc_rereading_fail_changed(err);
    r->next++;
    return 0;
}

int dc_resealing_read(struct dc_resealing *r, const struct dc_part *part, uint64_t at, void *to,
                      size_t cap, size_t *ret, struct dc_err *err)
{
    const struct dc_sealed_notes *notes = (const void *)part->data;
    const struct dc_sealed_file *s = r->file;
    const uint64_t in_file = notes->at + at, first = find_chunk(s, notes->at);
    const uint64_t chunk = find_chunk(s, in_file);

    if (!r->buffer)
        r->buffer = malloc(DC_AGE_SEALED + DC_AGE_CHUNK);
    if (!r->buffer)
        return dc_fail(err, DC_NO_MEMORY, 0, "encryption");
    if (at == 0 && dc_rereading_begin(r->plain, part, err) != 0)
        return -1;
    if (at == 0)
        r->next = first;
    if (in_file < s->payload.start) {
        *ret = copy_header(s, in_file, to, cap);
        return 0;
    }
    assert(chunk - first < notes->n);
    const struct chunk_note *note = &notes->of[chunk - first];
    const size_t used = (size_t)((in_file - s->payload.start) % DC_AGE_SEALED);
    if (chunk == r->next && seal_again(r, note, err) != 0)
        return -1;
    *ret = DC_MIN(cap, note->len + DC_AGE_TAG - used);
    memcpy(to, r->buffer + used, *ret);
    return 0;
}

void dc_resealing_done(struct dc_resealing *r)
{
    free(r->buffer);
    *r = (struct dc_resealing){0};
}
