// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/session.h - region and token of a bucket, shared by all connections of one dc_http; and how Google gives tokens.
 */
#pragma once
#include <stdint.h>

#include "bucket/object_url.h"
#include "decant/err.h"
#include "decant/source.h"
#include "net/http.h"

struct dc_bucket_session {
    char region[DC_REGION]; /* of the bucket, as a server has reported it; "": unknown */
    char *token;            /* bearer token; NULL: none                                   */
    uint64_t since_ms;      /* when the token was received; identifies it */
    uint64_t until_ms;
    bool served;            /* the store has accepted the token at least once */
    bool refuses_checksums; /* it serves an object only if its checksum is not asked for */
};

/* NULL: out of memory. */
struct dc_bucket_session *dc_bucket_session(struct dc_http *http);
/* Takes ownership of token. */
void dc_bucket_session_log_in(struct dc_bucket_session *s, char *token, unsigned seconds);
/* NULL: there is none, or it is about to expire. */
const char *dc_bucket_session_token(const struct dc_bucket_session *s);
void dc_bucket_session_log_out(struct dc_bucket_session *s);

/*
 * Makes the request for a token from the key of a service account, a JSON file from Google's
 * console. Pure. Source: "Using OAuth 2.0 for Server to Server Applications" in Google's identity documentation,
 * and RFC 7523.
 */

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

/* --- One request for a token, which goes into the session of its dc_http --- */

struct dc_google_login;

/*
 * With spec->password, the file of a service account's key; trust is that of spec, too. done: once, later, unless
 * cancelled, and the login is gone then. DC_DENIED, DC_REMOTE, DC_TIMEOUT.
 */
int dc_google_login_start(struct dc_http *http, const struct dc_source_spec *spec,
                          void (*done)(void *arg, const struct dc_err *err), void *arg,
                          struct dc_google_login **ret, struct dc_err *err);
void dc_google_login_cancel(struct dc_google_login *login); /* NULL is allowed */
