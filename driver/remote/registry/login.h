// SPDX-License-Identifier: Apache-2.0
/*
 * registry/login.h - what a registry asks for before it serves an image, and the tokens that it then takes.
 * Pure. RFC 9110 section 11.6.1, RFC 6750 section 3; the token request is that of the Distribution project's
 * "Token Authentication Specification", which all registries speak.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "decant/err.h"

struct dc_challenge {
    bool bearer; /* a token of realm; else basic authentication */
    char realm[1024], service[256], scope[512];
};

/* The value of WWW-Authenticate. DC_UNSUPPORTED: a way to log in that is not known here. */
int dc_challenge_parse(const char *value, struct dc_challenge *ret, struct dc_err *err);
/*
 * Where to get a token for reading the repository `name`; from malloc. plain_http: the registry is
 * read without TLS; else a realm without it is DC_DENIED, for the password would go there.
 */
int dc_challenge_token_url(const struct dc_challenge *c, const char *name, bool plain_http,
                           char **ret, struct dc_err *err);

#define DC_TOKEN_MAX (64u * 1024)
/* "Authorization: Bearer TOKEN", to be freed by dc_secret_free(), and for how long it holds. */
int dc_token_parse(const json_t *answer, char **ret, unsigned *ret_seconds, struct dc_err *err);
