// SPDX-License-Identifier: Apache-2.0
/* base/crypto/digest.h - checksums over a stream of bytes, written "sha256:HEX". */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_DIGEST_TEXT 160 /* Room for "sha512:", 128 hex digits and the NUL. */

struct dc_digest;

/*
 * Returns true if OpenSSL's default properties require fips=yes. Digests then use OpenSSL's
 * provider, and their state cannot be saved or loaded.
 */
bool dc_is_fips_mode(void);

/*
 * Creates a digest for "md5", "sha1", "sha256" or "sha512". Other names fail with DC_BAD_INPUT,
 * as do those that FIPS mode does not allow.
 */
int dc_digest_new(const char *algorithm, struct dc_digest **ret, struct dc_err *err);
/*
 * Like dc_digest_new(), for a checksum that an object store's protocol prescribes. MD5 works in
 * FIPS mode too, because ETags and Content-MD5 only detect accidental damage.
 */
int dc_digest_new_for_store(const char *algorithm, struct dc_digest **ret, struct dc_err *err);
/* Discards all bytes added so far. */
int dc_digest_reset(struct dc_digest *d, struct dc_err *err);
int dc_digest_add(struct dc_digest *d, const void *data, size_t len, struct dc_err *err);
/* Write "algorithm:hex" of all bytes added so far. */
int dc_digest_finish(const struct dc_digest *d, char ret[DC_DIGEST_TEXT], struct dc_err *err);
void dc_digest_free(struct dc_digest *d); /* NULL is allowed */

struct dc_digest_part {
    struct dc_digest *digest;
    const uint8_t *data;
    size_t len;
};
/*
 * Adds each part to its own MD5 digest from dc_digest_new_for_store(), in parallel. n must not
 * exceed DC_MD5_LANES.
 */
void dc_digest_add_md5s(const struct dc_digest_part *parts, unsigned n);

/* Returns the number of bytes hashed so far. */
uint64_t dc_digest_bytes(const struct dc_digest *d);
/*
 * Copies the state (about 250 bytes) between two digests of the same algorithm. In FIPS mode
 * this can run out of memory, and then adding to `to` or finishing it fails.
 */
void dc_digest_copy(struct dc_digest *to, const struct dc_digest *from);

#define DC_DIGEST_STATE 256 /* Maximum size of a saved state, in bytes. */
/*
 * Serialises the state so that another process of the same build can resume hashing. Returns
 * the number of bytes written, which is 0 in FIPS mode.
 */
size_t dc_digest_save(const struct dc_digest *d, uint8_t ret[DC_DIGEST_STATE]);
/*
 * Loads a saved state into a new digest. dc_digest_bytes() then returns the offset to resume
 * from. Fails with DC_CORRUPT if the state is invalid, and with DC_UNSUPPORTED in FIPS mode.
 */
int dc_digest_load(struct dc_digest *d, const void *state, size_t len, struct dc_err *err);

#define DC_SHA256_HEX 65 /* 64 hex digits and the NUL. */
/* Writes the SHA-256 of data in hex. Useful for deriving a name that fits into a path. */
int dc_sha256_hex(const void *data, size_t len, char ret[DC_SHA256_HEX], struct dc_err *err);

/*
 * Converts a base64 SHA-256, as sent in HTTP headers, to "sha256:HEX". Returns false if text is
 * invalid.
 */
bool dc_sha256_from_base64(const char *text, char ret[DC_DIGEST_TEXT]);
#define DC_SHA256_BYTES  32
#define DC_SHA256_BASE64 45 /* 44 characters and the NUL. */
/*
 * Convert a SHA-256 from "sha256:HEX", which must be well-formed, to bytes, and from bytes to
 * hex or base64.
 */
void dc_sha256_bytes(const char *digest, uint8_t ret[DC_SHA256_BYTES]);
void dc_sha256_to_hex(const uint8_t bytes[DC_SHA256_BYTES], char ret[DC_SHA256_HEX]);
void dc_sha256_to_base64(const uint8_t bytes[DC_SHA256_BYTES], char ret[DC_SHA256_BASE64]);
/* Writes the result of a SHA-256 digest and resets the digest for reuse. */
int dc_sha256_finish_and_reset(struct dc_digest *d, uint8_t ret[DC_SHA256_BYTES],
                               struct dc_err *err);

/*
 * Normalises a user-supplied checksum to lower-case "ALG:HEX". Accepts "ALG:HEX", bare hex
 * digits (whose length selects the algorithm), or a line of sha256sum or a similar tool, with
 * or without --tag. Surrounding whitespace and quotes are ignored. Fails with DC_BAD_INPUT.
 */
int dc_checksum_parse(const char *text, char ret[DC_DIGEST_TEXT], struct dc_err *err);
/* Like dc_checksum_parse(), but also accepts a bare algorithm name and copies it to ret. */
int dc_checksum_parse_or_algorithm(const char *text, char ret[DC_DIGEST_TEXT],
                                   struct dc_err *err);
