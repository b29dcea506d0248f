// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/session.h - caches a bucket's region and token for all connections of a dc_http, and
 * fetches Google access tokens.
 */
#pragma once
#include <stdint.h>

#include "bucket/object_url.h"
#include "decant/err.h"
#include "decant/source.h"
#include "net/http.h"

struct dc_bucket_session {
    char region[DC_REGION_SIZE]; /* The bucket's region as reported by the server, or "". */
    char *token;                 /* Bearer token, or NULL. */
    uint64_t since_ms; /* When the token was received. Also used to tell tokens apart. */
    uint64_t until_ms;
    bool token_was_accepted; /* the store has accepted the token at least once */
    bool refuses_checksums; /* The store rejects requests that ask for the object's checksum. */
    /* The store has listed versions as Google's generations, and selects them by that name. */
    bool has_generations;
};

/* Returns the session of http, creating it on first use, or NULL if out of memory. */
struct dc_bucket_session *dc_bucket_session(struct dc_http *http);
/* Takes ownership of token. */
void dc_bucket_session_set_token(struct dc_bucket_session *s, char *token, unsigned seconds);
/* Returns the token, or NULL if there is none or it is about to expire. */
const char *dc_bucket_session_token(const struct dc_bucket_session *s);
void dc_bucket_session_clear_token(struct dc_bucket_session *s);

/*
 * The next functions build a token request from a Google service account's JSON key file, and
 * parse the response. They do no I/O. See Google's "Using OAuth 2.0 for Server to Server
 * Applications" and RFC 7523.
 */

/* A token request. Never log it. Free it with dc_google_token_request_done(). */
struct dc_google_token_request {
    char *url;  /* The token endpoint. */
    char *form; /* body of the request */
};

/*
 * Builds a token request from the contents of a key file. now_s is Unix time. Fails with
 * DC_BAD_INPUT if the key is invalid, without revealing the key.
 */
int dc_google_token_request_build(const char *key_file, int64_t now_s,
                                  struct dc_google_token_request *ret, struct dc_err *err);
/* Accepts a zeroed struct. */
void dc_google_token_request_done(struct dc_google_token_request *ask);

/* Extracts the token and its lifetime from a response. Free the token with dc_secret_free(). */
int dc_google_token_response_parse(int status, const char *body, char **ret_token,
                                   unsigned *ret_seconds, struct dc_err *err);

/* --- Fetching a token and storing it in the session --- */

struct dc_google_token_fetch;

/*
 * Starts fetching a token, using the key file contents in spec->password and the TLS settings
 * of spec. Unless cancelled, `done` is called once from the loop, after *ret has been freed. It
 * may report DC_DENIED, DC_REMOTE or DC_TIMEOUT.
 */
int dc_google_token_fetch_start(struct dc_http *http, const struct dc_source_spec *spec,
                                void (*done)(void *arg, const struct dc_err *err), void *arg,
                                struct dc_google_token_fetch **ret, struct dc_err *err);
/* NULL is allowed */
void dc_google_token_fetch_cancel(struct dc_google_token_fetch *fetch);
