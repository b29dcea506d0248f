// SPDX-License-Identifier: Apache-2.0
/*
 * age/header.h - the header of an age file, and the nonce behind it. Source: "Header" in c2sp.org/age.
 *
 *     age-encryption.org/v1
 *     -> X25519 SHARE
 *     WRAPPED FILE KEY
 *     -> decant.dev/writer KIND NAME     NAME: how the public key begins
 *     PROOF                              HMAC(HKDF(identity, "decant.dev/writer"), file key || KIND)
 *     --- MAC
 *
 * Everybody who knows a public key can make an age file for it. The second stanza, which other programs skip, proves that the
 * writer had the identity; the file key then vouches for all that follows.
 */
#pragma once
#include "age/keys.h"

#define DC_AGE_MAGIC       "age-encryption.org/v1\n"
#define DC_AGE_HEADER_MADE 320 /* bytes of one that is made here, at most */

/* What a file is. A guest decides what is on its disk, so that must not pass for one of the others. */
enum dc_age_kind {
    DC_AGE_VOLUME,
    DC_AGE_INDEX,
    DC_AGE_TEXT,    /* the definitions of a backup, and other small objects */
    DC_AGE_FOREIGN, /* for reading only: whatever it is, and whoever wrote it */
};

/* All that is needed to read or write any chunk of one file. */
struct dc_age_payload {
    uint8_t key[DC_AGE_KEY];
    uint32_t start; /* of the first chunk in the file: the bytes of header and nonce */
};

/* With a new file key and nonce. */
int dc_age_header_make(const struct dc_age_identity *id, enum dc_age_kind kind,
                       uint8_t ret_bytes[DC_AGE_HEADER_MADE], struct dc_age_payload *ret,
                       struct dc_err *err);

/*
 * Of the first len bytes of a file. ret->start 0: more are needed. *ret_identity: the one that has opened it.
 * DC_DENIED: it is for another key. DC_CORRUPT: it is no age file, damaged, or not written as this kind with that identity.
 */
int dc_age_header_open(const struct dc_age_keys *keys, enum dc_age_kind kind, const void *data,
                       size_t len, struct dc_age_payload *ret, unsigned *ret_identity,
                       struct dc_err *err);

/* The NAME that a file which begins with this text claims, without any proof; "": none. */
void dc_age_header_name(const char *text, char ret[DC_AGE_KEY_NAME]);
