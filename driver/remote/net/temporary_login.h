// SPDX-License-Identifier: Apache-2.0
/*
 * net/temporary_login.h - a login that is replaced while a transfer uses it. Any thread.
 *
 * Each request takes what it holds when the request starts. A server checks a login only then, so no request is disturbed.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* With the NUL. Google's tokens have 12,288 bytes at most, Amazon's usually below 4,096. */
#define DC_LOGIN_KEY_SIZE    256
#define DC_LOGIN_HEADER_SIZE 16384

/* Never logged. A text that is NULL: there is none. */
struct dc_login {
    const char *user, *password;
    const char *header; /* a whole line, with the session token or the bearer token */
    int64_t expires_s;  /* since 1970 */
};
/* Of one whose texts are from malloc: overwrites and frees them. A zeroed one is allowed. */
void dc_login_done(struct dc_login *login);

struct dc_temporary_login;

/* It holds nothing, and requests keep the login that they have. NULL: out of memory. */
struct dc_temporary_login *dc_temporary_login_new(void);
void dc_temporary_login_free(struct dc_temporary_login *t); /* NULL is allowed */

/* Copies login, which has a header. DC_BAD_INPUT: a text is too long. */
int dc_temporary_login_set(struct dc_temporary_login *t, const struct dc_login *login,
                           struct dc_err *err);
/* A copy, which ends in dc_login_done(). Its header is NULL if t holds nothing, or is NULL. */
int dc_temporary_login_get(struct dc_temporary_login *t, struct dc_login *ret,
                           struct dc_err *err);
/* How often it has got another login; 0 for NULL. */
unsigned dc_temporary_login_version(struct dc_temporary_login *t);
/* Overwrite what it holds, and ignore all later logins. NULL is allowed. */
void dc_temporary_login_close(struct dc_temporary_login *t);

/*
 * Only Amazon's store has a code for keys that have expired. So if a server has denied access, and the time of the login is over,
 * *err becomes an error that passes. NULL is allowed.
 */
void dc_temporary_login_explain(struct dc_temporary_login *t, struct dc_err *err);
/* The same for a copy that ends then; 0: it is not temporary. */
void dc_login_explain(int64_t expires_s, struct dc_err *err);
