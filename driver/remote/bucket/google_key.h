// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/google_key.h - makes the request for a token from the key of a service account, a JSON file from Google's
 * console. Pure. Source: "Using OAuth 2.0 for Server to Server Applications" in Google's identity documentation,
 * and RFC 7523.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"

/* Never logged; all malloc'ed, to be freed by dc_google_ask_done(). */
struct dc_google_ask {
    char *url;  /* of the service that gives out tokens */
    char *form; /* body of the request                  */
};

/* now_s: seconds since 1970. DC_BAD_INPUT says what of the key is missing, and never shows it. */
int dc_google_ask_make(const char *key_file, int64_t now_s, struct dc_google_ask *ret,
                       struct dc_err *err);
void dc_google_ask_done(struct dc_google_ask *ask); /* a zeroed one is allowed */

/* Parse the response: the token, to be freed by dc_secret_free(), and its lifetime. */
int dc_google_answer_parse(int status, const char *body, char **ret_token,
                           unsigned *ret_seconds, struct dc_err *err);
