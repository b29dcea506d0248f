// SPDX-License-Identifier: Apache-2.0
/*
 * age/age.h - encrypts and decrypts files in the age format. See "Payload" in c2sp.org/age.
 *
 *     header, nonce | chunk 0, tag | chunk 1, tag | ... | last chunk, tag
 *
 * `key` is always the text of an identity file (see age/keys.h). Reading fails like
 * dc_age_header_open(), or with DC_CORRUPT for a bad chunk.
 */
#pragma once
#include "age/header.h"
#include "base/text/buf.h"

#define DC_AGE_ENDING ".age"
/* Plaintext size of every chunk but the last. */
#define DC_AGE_CHUNK           ((size_t)64 * 1024)
#define DC_AGE_ENCRYPTED_CHUNK (DC_AGE_CHUNK + DC_AGE_TAG)

/* Returns whether head starts with the age magic line. */
bool dc_age_is_encrypted(const void *head, size_t len);
/* Fails with DC_DENIED, reporting that the file is encrypted but no key was given. */
int dc_age_fail_without_key(struct dc_err *err);

/*
 * Convert between plaintext size and encrypted file size, given the offset of the first chunk.
 * dc_age_plain_size() returns 0 for an impossible file size.
 */
uint64_t dc_age_file_size(uint32_t start, uint64_t plain);
uint64_t dc_age_plain_size(uint32_t start, uint64_t file);

/* --- Small files in memory. The caller frees *ret, even after a failure. --- */

int dc_age_seal(const char *key, enum dc_age_kind kind, const void *data, size_t len,
                struct dc_buf *ret, struct dc_err *err);
int dc_age_open(const char *key, enum dc_age_kind kind, const void *data, size_t len,
                struct dc_buf *ret, struct dc_err *err);

/* --- Large files --- */

/*
 * Encrypts one chunk into len + DC_AGE_TAG bytes. The chunk number is the nonce, so never
 * disclose two different chunks with the same payload key and number.
 */
int dc_age_seal_chunk(const struct dc_age_payload *p, uint64_t number, bool is_last,
                      const void *from, size_t len, uint8_t *to, struct dc_err *err);

/*
 * A streaming decryptor. Ciphertext goes in sequentially, and plaintext comes out once its
 * chunk is authenticated.
 *
 * Repeatedly fill the buffer from dc_age_reader_get_buffer(), call dc_age_reader_add(), and
 * drain dc_age_reader_take(). Finally call dc_age_reader_end() and drain it again.
 */
struct dc_age_reader;

/* Creates a reader for a whole file. */
int dc_age_reader_new(const char *key, enum dc_age_kind kind, struct dc_age_reader **ret,
                      struct dc_err *err);

/* The byte range [at, end). */
struct dc_age_range {
    uint64_t at, end;
};
/*
 * Returns the range of the encrypted file that holds a plaintext range, which must be non-empty
 * and within the file.
 */
struct dc_age_range dc_age_ciphertext_range(const struct dc_age_payload *p, uint64_t file_size,
                                            struct dc_age_range plain);
/*
 * Creates a reader that consumes the range returned by dc_age_ciphertext_range() and yields the
 * plaintext range.
 */
int dc_age_reader_new_range(const struct dc_age_payload *p, uint64_t file_size,
                            struct dc_age_range plain, struct dc_age_reader **ret,
                            struct dc_err *err);
void dc_age_reader_free(struct dc_age_reader *r); /* NULL is allowed */

/*
 * Sets *ret to the input buffer and returns its free space, at least one byte. All plaintext
 * must have been taken first.
 */
size_t dc_age_reader_get_buffer(struct dc_age_reader *r, void **ret);
int dc_age_reader_add(struct dc_age_reader *r, size_t len, struct dc_err *err);
/* Signals the end of the input. */
int dc_age_reader_end(struct dc_age_reader *r, struct dc_err *err);
/*
 * Returns up to max bytes of plaintext, or 0 if none is ready. *ret is valid until more input
 * is added or the input ends.
 */
size_t dc_age_reader_take(struct dc_age_reader *r, size_t max, const void **ret);

/*
 * dc_age_reader_feed() decrypts a caller's buffer and passes the plaintext to `take`. A len of
 * 0 signals the end of the input.
 */
typedef int dc_age_take_fn(void *arg, const void *plain, size_t len, struct dc_err *err);
int dc_age_reader_feed(struct dc_age_reader *r, const void *data, size_t len,
                       dc_age_take_fn *take, void *arg, struct dc_err *err);

/*
 * For a whole-file reader, return the size of the header (0 until it has been read) and the
 * index of the identity that decrypted it.
 */
uint32_t dc_age_reader_header_size(const struct dc_age_reader *r);
unsigned dc_age_reader_identity(const struct dc_age_reader *r);
