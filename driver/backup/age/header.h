// SPDX-License-Identifier: Apache-2.0
/*
 * age/header.h - the header of an age file and the nonce that follows it. See "Header" in
 * c2sp.org/age.
 *
 *   age-encryption.org/v1
 *   -> X25519 SHARE
 *   WRAPPED FILE KEY
 *   -> decant.dev/writer KIND NAME
 *   PROOF
 *   --- MAC
 *
 * NAME is the start of the public key, and PROOF is HMAC(HKDF(identity, "decant.dev/writer"),
 * file key || KIND).
 *
 * Anyone who knows a public key can encrypt a file to it. The second stanza, which other age
 * tools ignore, proves that the writer had the private key. The file key then authenticates the
 * rest.
 */
#pragma once
#include "age/keys.h"

#define DC_AGE_MAGIC              "age-encryption.org/v1\n"
#define DC_AGE_WRITTEN_HEADER_MAX 320 /* Maximum size of a header that Decant writes. */

/*
 * The authenticated purpose of a file. A guest controls its disk's contents, so a volume must
 * never be accepted as an index or as manifests.
 */
enum dc_age_kind {
    DC_AGE_VOLUME,
    DC_AGE_INDEX,
    DC_AGE_TEXT,     /* A backup's manifests and other small objects. */
    DC_AGE_FILES,    /* The table of a backup's files. */
    DC_AGE_ANY_KIND, /* For reading only: accept any kind and any writer. */
};

/* All that is needed to read or write any chunk of one file. */
struct dc_age_payload {
    uint8_t key[DC_AGE_KEY];
    uint32_t start; /* Offset of the first chunk, after the header and nonce. */
};

/* Creates a header with a new random file key and nonce. */
int dc_age_header_make(const struct dc_age_identity *id, enum dc_age_kind kind,
                       uint8_t ret_bytes[DC_AGE_WRITTEN_HEADER_MAX], struct dc_age_payload *ret,
                       struct dc_err *err);

/*
 * Parses and decrypts the header in the first len bytes of a file. Sets ret->start to 0 if more
 * input is needed. *ret_identity is the index of the matching key.
 *
 * Fails with DC_DENIED if no key matches. Fails with DC_CORRUPT if the header is invalid, or
 * was not written as this kind by a holder of the key.
 */
int dc_age_header_open(const struct dc_age_keys *keys, enum dc_age_kind kind, const void *data,
                       size_t len, struct dc_age_payload *ret, unsigned *ret_identity,
                       struct dc_err *err);

/*
 * Extracts the key name from a header, without authenticating it. Writes "" if there is none.
 */
void dc_age_header_key_name(const char *text, char ret[DC_AGE_KEY_NAME]);
