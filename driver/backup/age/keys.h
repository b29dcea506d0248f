// SPDX-License-Identifier: Apache-2.0
/*
 * age/keys.h - the keys of encrypted backups: X25519 identities, as age-keygen writes them.
 *
 * The first one encrypts, and each one opens. Source: "The X25519 recipient type" in c2sp.org/age; BIP 173 for Bech32.
 */
#pragma once
#include "age/primitives.h"

#define DC_AGE_KEYS_MAX  128         /* ten years of a key each month */
#define DC_AGE_KEYS_TEXT (64u << 10) /* bytes, at most */
#define DC_AGE_KEY_NAME  13          /* characters and the NUL */

struct dc_age_identity {
    uint8_t secret[DC_AGE_KEY], recipient[DC_AGE_KEY];
    char name[DC_AGE_KEY_NAME]; /* for people: how its public key begins, "age1zvkyg2lq" */
};

struct dc_age_keys {
    unsigned n; /* at least 1 */
    struct dc_age_identity of[DC_AGE_KEYS_MAX];
};

/* One a line; empty lines and those that begin with '#' are skipped. DC_BAD_INPUT names the line, and shows nothing of it. */
int dc_age_keys_parse(const char *text, struct dc_age_keys *ret, struct dc_err *err);
void dc_age_keys_done(struct dc_age_keys *keys); /* overwrites them */
/* Whether they can be parsed. */
int dc_age_keys_check(const char *text, struct dc_err *err);
/* The checked text of a file or pipe, to be freed with dc_secret_free(). */
int dc_age_keys_read(const char *path, char **ret, struct dc_err *err);

/* --- Checksums that say nothing to somebody without the identity, and for which nobody else finds a collision --- */

struct dc_age_sum_key {
    uint8_t inner[DC_AGE_KEY], outer[DC_AGE_KEY];
};
int dc_age_sum_key_make(const struct dc_age_identity *id, struct dc_age_sum_key *ret,
                        struct dc_err *err);
/* Any thread. */
int dc_age_sum(const struct dc_age_sum_key *key, const void *data, size_t len,
               uint8_t ret[DC_AGE_KEY], struct dc_err *err);
