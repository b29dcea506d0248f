// SPDX-License-Identifier: Apache-2.0
/*
 * push/encrypted_stream.h - encrypts a compressed stream with age.
 *
 * Every push uses a new file key, so it cannot resume an earlier upload. An unbuffered part is
 * encrypted again for each attempt, with the same key and nonces. To prevent nonce reuse on
 * different data, a chunk is sent only if its tag matches the one recorded on the first pass.
 */
#pragma once
#include "age/age.h"
#include "push/disk_file.h"

struct dc_part_tags;

struct dc_encrypted_stream {
    struct dc_age_payload payload;
    uint8_t header[DC_AGE_WRITTEN_HEADER_MAX];

    /* --- Owned by the reader thread --- */
    struct dc_part_file plain;
    uint64_t at;     /* Bytes returned so far. */
    uint64_t chunks; /* Chunks encrypted so far. */
    /* Chunk tags of the current unbuffered part, or NULL if it is buffered. */
    struct dc_part_tags *notes;
    /*
     * The current encrypted chunk and the next plaintext chunk. Reading ahead is the only way
     * to know that a chunk is the last.
     */
    uint8_t *sealed, *ahead, *spare;
    size_t sealed_len, sealed_used, ahead_len;
    struct dc_file_position sealed_place, ahead_place;
};

int dc_encrypted_stream_init(struct dc_encrypted_stream *s, const struct dc_age_identity *id,
                             struct dc_err *err);
/*
 * Takes the header and key of an existing file from its first len bytes, to compute the
 * checksums that it should have. The stream must then never be sent, since its data may differ.
 */
int dc_encrypted_stream_copy_header(struct dc_encrypted_stream *s,
                                    const struct dc_age_keys *keys, const void *head,
                                    size_t len, struct dc_err *err);
/* Returns a stream that yields the encrypted form of `plain`. */
struct dc_part_file dc_encrypted_stream_wrap(struct dc_encrypted_stream *s,
                                             const struct dc_part_file *plain,
                                             size_t part_bytes);
void dc_encrypted_stream_done(struct dc_encrypted_stream *s); /* Accepts a zeroed struct. */

/* --- Re-encrypting an unbuffered part on another thread --- */

struct dc_part_reencryptor {
    const struct dc_encrypted_stream *file;
    struct dc_part_rereader *plain;

    /* --- Private --- */
    uint8_t *buffer; /* One encrypted chunk, followed by its plaintext. */
    uint64_t next;   /* Number of the next chunk to encrypt. */
};

/*
 * Like dc_part_rereader_read(), but fails with DC_CHANGED before returning any byte of a
 * changed chunk.
 */
int dc_part_reencryptor_read(struct dc_part_reencryptor *r, const struct dc_part *part,
                             uint64_t at, void *to, size_t cap, size_t *ret,
                             struct dc_err *err);
void dc_part_reencryptor_done(struct dc_part_reencryptor *r); /* Accepts a zeroed struct. */
