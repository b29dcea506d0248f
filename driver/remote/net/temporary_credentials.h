// SPDX-License-Identifier: Apache-2.0
/*
 * net/temporary_credentials.h - thread-safe credentials that can be renewed during a transfer.
 *
 * Each request copies the credentials when it starts. Servers only check them at that point, so
 * a renewal does not affect running requests.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/*
 * Buffer sizes, including the NUL. Google tokens have at most 12,288 bytes, and AWS tokens
 * usually under 4,096.
 */
#define DC_CREDENTIALS_KEY_SIZE    256
#define DC_CREDENTIALS_HEADER_SIZE 16384

/* A set of credentials, which must never be logged. Unused strings are NULL. */
struct dc_session_credentials {
    const char *user, *password;
    const char *header; /* A complete header line with the session or bearer token. */
    int64_t expires_s;  /* Unix time. */
};
/* Wipes and frees the strings, which must be malloc'ed. Accepts a zeroed struct. */
void dc_session_credentials_done(struct dc_session_credentials *credentials);

struct dc_temporary_login;

/*
 * Creates an empty holder. Until it is set, requests use their own credentials. Returns NULL if
 * out of memory.
 */
struct dc_temporary_login *dc_temporary_credentials_new(void);
void dc_temporary_credentials_free(struct dc_temporary_login *t); /* NULL is allowed */

/*
 * Stores a copy of the credentials, which must include a header. Fails with DC_BAD_INPUT if a
 * string is too long.
 */
int dc_temporary_credentials_set(struct dc_temporary_login *t,
                                 const struct dc_session_credentials *credentials,
                                 struct dc_err *err);
/*
 * Copies the current credentials. Free *ret with dc_session_credentials_done(). Its header is
 * NULL if t is NULL or empty.
 */
int dc_temporary_credentials_get(struct dc_temporary_login *t,
                                 struct dc_session_credentials *ret, struct dc_err *err);
/* Returns how many times the credentials have been set, or 0 if t is NULL. */
unsigned dc_temporary_credentials_version(struct dc_temporary_login *t);
/* Wipes the credentials and ignores all later updates. Accepts NULL. */
void dc_temporary_credentials_close(struct dc_temporary_login *t);

/*
 * Turns an access-denied error into a retryable one if the credentials have expired. Only AWS
 * has a specific error code for that. t may be NULL.
 */
void dc_temporary_credentials_explain(struct dc_temporary_login *t, struct dc_err *err);
/*
 * Like dc_temporary_credentials_explain(), for credentials that expire at expires_s. 0 means
 * never.
 */
void dc_credentials_explain(int64_t expires_s, struct dc_err *err);
