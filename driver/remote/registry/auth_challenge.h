// SPDX-License-Identifier: Apache-2.0
/*
 * registry/auth_challenge.h - parses registry authentication challenges and tokens. Does no
 * I/O. See RFC 9110 section 11.6.1, RFC 6750 section 3, and the Distribution project's "Token
 * Authentication Specification".
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "decant/err.h"

struct dc_challenge {
    bool bearer; /* Fetch a token from `realm`. If false, use basic authentication. */
    char realm[1024], service[256], scope[512];
};

/* Parses a WWW-Authenticate value. Fails with DC_UNSUPPORTED for an unknown scheme. */
int dc_challenge_parse(const char *value, struct dc_challenge *ret, struct dc_err *err);
/*
 * Builds the malloc'ed URL for requesting a pull token for the repository `name`. Unless the
 * registry itself uses plain_http, a realm without TLS fails with DC_DENIED, because the
 * password would be sent there.
 */
int dc_challenge_token_url(const struct dc_challenge *c, const char *name, bool plain_http,
                           char **ret, struct dc_err *err);

#define DC_TOKEN_MAX (64u * 1024)
/*
 * Parses a token response into an "Authorization: Bearer TOKEN" line and its lifetime. Free the
 * line with dc_secret_free().
 */
int dc_token_parse(const json_t *answer, char **ret, unsigned *ret_seconds, struct dc_err *err);
