// SPDX-License-Identifier: Apache-2.0
/*
 * age/keys.h - the keys of encrypted backups: X25519 identities in age-keygen's format.
 *
 * The first identity is used to encrypt, and all are tried to decrypt. See "The X25519
 * recipient type" in c2sp.org/age, and BIP 173 for Bech32.
 */
#pragma once
#include "age/primitives.h"

#define DC_AGE_KEYS_MAX  128         /* Enough for ten years of monthly key rotation. */
#define DC_AGE_KEYS_TEXT (64u << 10) /* Maximum size of a key file. */
#define DC_AGE_KEY_NAME  13          /* 12 characters and the NUL. */

struct dc_age_identity {
    uint8_t secret[DC_AGE_KEY], recipient[DC_AGE_KEY];
    /* The start of the public key, such as "age1zvkyg2lq", for display. */
    char name[DC_AGE_KEY_NAME];
};

struct dc_age_keys {
    unsigned n; /* at least 1 */
    struct dc_age_identity identities[DC_AGE_KEYS_MAX];
};

/*
 * Parses one identity per line, skipping empty lines and '#' comments. Fails with DC_BAD_INPUT,
 * giving the line number but none of its contents.
 */
int dc_age_keys_parse(const char *text, struct dc_age_keys *ret, struct dc_err *err);
void dc_age_keys_done(struct dc_age_keys *keys); /* Wipes the keys. */
/* Checks that text is a valid key file. */
int dc_age_keys_check(const char *text, struct dc_err *err);
/* Reads and validates a key file, which may be a pipe. Free *ret with dc_secret_free(). */
int dc_age_keys_read(const char *path, char **ret, struct dc_err *err);

/* --- Keyed checksums. Without the key, they reveal nothing and resist collisions. --- */

struct dc_age_sum_key {
    uint8_t inner[DC_AGE_KEY], outer[DC_AGE_KEY];
};
int dc_age_sum_key_make(const struct dc_age_identity *id, struct dc_age_sum_key *ret,
                        struct dc_err *err);
/* Computes the keyed checksum of data. Thread-safe. */
int dc_age_keyed_checksum(const struct dc_age_sum_key *key, const void *data, size_t len,
                          uint8_t ret[DC_AGE_KEY], struct dc_err *err);
