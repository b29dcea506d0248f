// SPDX-License-Identifier: Apache-2.0
/* base/crypto/digest.h - checksums over a stream of bytes, written "sha256:HEX". */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_DIGEST_TEXT 160 /* "sha512:" and 128 hex digits and the NUL, rounded up */

struct dc_digest;

/* algorithm: "md5", "sha1", "sha256" or "sha512"; anything else is DC_BAD_INPUT. */
int dc_digest_new(const char *algorithm, struct dc_digest **ret, struct dc_err *err);
int dc_digest_add(struct dc_digest *d, const void *data, size_t len, struct dc_err *err);
/* Write "algorithm:hex" of all bytes added so far. */
int dc_digest_finish(const struct dc_digest *d, char ret[DC_DIGEST_TEXT], struct dc_err *err);
void dc_digest_free(struct dc_digest *d); /* NULL is allowed */

struct dc_digest_part {
    struct dc_digest *digest;
    const uint8_t *data;
    size_t len;
};
/* Add each part to its own digest, which is an MD5. n: DC_MD5_LANES at most. */
void dc_digest_add_md5s(const struct dc_digest_part *parts, unsigned n);

uint64_t dc_digest_bytes(const struct dc_digest *d); /* added so far */
/* Both of one algorithm. Cheap: 250 bytes. */
void dc_digest_copy(struct dc_digest *to, const struct dc_digest *from);

#define DC_DIGEST_STATE 256 /* bytes, at most */
/* What it knows so far, so that another process of the same build can go on. How many bytes. */
size_t dc_digest_save(const struct dc_digest *d, uint8_t ret[DC_DIGEST_STATE]);
/* Into one that is new; then dc_digest_bytes() says where to go on. DC_CORRUPT: it is none. */
int dc_digest_load(struct dc_digest *d, const void *state, size_t len, struct dc_err *err);

#define DC_SHA256_HEX 65 /* digits and the NUL */
/* SHA-256 of a short text, for a name that must fit into a path. */
int dc_sha256_hex(const void *data, size_t len, char ret[DC_SHA256_HEX], struct dc_err *err);

/* "sha256:HEX" of the 32 bytes in base64, as HTTP has them. False: they are none. */
bool dc_sha256_from_base64(const char *text, char ret[DC_DIGEST_TEXT]);
#define DC_SHA256_BYTES  32
#define DC_SHA256_BASE64 45 /* characters and the NUL */
/* The bytes of a digest "sha256:HEX" that was made here, and those as text. */
void dc_sha256_bytes(const char *digest, uint8_t ret[DC_SHA256_BYTES]);
void dc_sha256_to_hex(const uint8_t bytes[DC_SHA256_BYTES], char ret[DC_SHA256_HEX]);
void dc_sha256_to_base64(const uint8_t bytes[DC_SHA256_BYTES], char ret[DC_SHA256_BASE64]);
/* Of a digest with sha256: the checksum of what was added. Then it is as new. */
int dc_sha256_take(struct dc_digest *d, uint8_t ret[DC_SHA256_BYTES], struct dc_err *err);

/*
 * A checksum as people have it, as "ALG:HEX" in lower case: that, the digits alone, whose number says
 * which algorithm it is, or a line of sha256sum and its like, with --tag or without; blanks, quotes and a
 * line break around it do not matter. DC_BAD_INPUT says which part is wrong and what was expected.
 */
int dc_checksum_parse(const char *text, char ret[DC_DIGEST_TEXT], struct dc_err *err);
/* The same, or the name of an algorithm alone, which stays one. */
int dc_checksum_take(const char *text, char ret[DC_DIGEST_TEXT], struct dc_err *err);
