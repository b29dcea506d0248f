// SPDX-License-Identifier: Apache-2.0
/*
 * source/http_object.h - what an http source does differently for an object in a bucket: signed requests,
 * tokens, regions, and the errors of object stores.
 */
#pragma once
#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "bucket/object_url.h"
#include "bucket/versions.h"
#include "decant/source.h"
#include "net/http.h"

#define SOURCE_ASK_CHECKSUM "x-amz-checksum-mode: ENABLED"

struct source_object {
    struct dc_object_url url;
    struct dc_http *http; /* shared with other connections, which reuse region and token */
    char *request_url;
    const char *encoding; /* header to get the object exactly as stored; "": not needed */
    bool login;
    bool has_bearer;       /* among the headers that were given */
    struct dc_buf refusal; /* body of an error response */
    char said_region[DC_REGION];
    unsigned moves;
    uint64_t token_ms; /* when the token of the last request was received */
    int status;        /* HTTP status of the error response */
    struct dc_http_req
        *look; /* request for the checksum or for versions; NULL: none is running */
    struct source_oldest *oldest; /* the search for its oldest version; NULL: none is needed */
    void (*look_done)(void *arg);
    void *look_arg;
    bool looked;
    enum { GET_PLAIN, GET_WITH_CHECKSUM, GET_AGAIN_PLAIN } get; /* its last request */
    char digest[DC_DIGEST_TEXT]; /* checksum of the object from the store; "": unknown */
};

/* *ret NULL: spec is a file on a web server, not an object. http must outlive *ret. */
int source_object_open(const struct dc_source_spec *spec, struct dc_http *http,
                       struct source_object **ret, struct dc_err *err);
void source_object_free(struct source_object *o); /* NULL is allowed */

/* Its requests are for this part of the upload, from 1. Its url has no query. */
int source_object_choose_part(struct source_object *o, unsigned number, struct dc_err *err);
/* Cancel the request for the checksum, or for versions. */
void source_object_stop(struct source_object *o);
/* The store has accepted the token: if it refuses it later, it has expired. */
void source_object_served(const struct source_object *o);
/* Whether a token is needed first: see dc_google_login_start(). */
bool source_object_needs_login(const struct source_object *o);
/* Whether the next GET is to have SOURCE_ASK_CHECKSUM. Before each request. is_wanted: it is for all bytes, and somebody reads its head. */
bool source_object_asks_checksum(struct source_object *o, bool is_wanted);
/* Add to ask what the store needs: URL, signature or token. Before each request. */
int source_object_ask(struct source_object *o, struct dc_http_spec *ask, struct dc_err *err);
/* Whether this is an error response, whose body is read for the reason. */
bool source_object_refused(struct source_object *o, const struct dc_http_head *head);
enum dc_http_take source_object_read_refusal(struct source_object *o, const void *data,
                                             size_t len);
/* Whether the error response has named another region, where the next request goes. */
bool source_object_moved(struct source_object *o);
/*
 * Once the error response is complete. True: send the request again at once, because the bucket is in another region,
 * the token has expired, or the store may not know checksums. False: *err has the reason.
 */
bool source_object_explain(struct source_object *o, const char *name, struct dc_err *err);

/*
 * Asks an S3 store for the SHA-256 of an object, when an image is inspected. A HEAD request
 * returns it; responses with a range of the object do not have it (x-amz-checksum-mode of GetObject and HeadObject in
 * Amazon's S3 API reference).
 */

/* Whether the store has not been asked yet. */
bool source_checksum_is_due(const struct source_object *o);
/* ask: the request for the object. done runs later, also after a failure. source_object_stop() cancels it. */
int source_checksum_ask(struct source_object *o, const struct dc_http_spec *ask,
                        void (*done)(void *arg), void *arg, struct dc_err *err);

/* --- A url with DC_VERSION_OLDEST: the list of versions says which one that is --- */

/* One page of the list, while o->oldest is set. As above; DC_REMOTE and DC_TIMEOUT may be tried again. */
int source_oldest_ask(struct source_object *o, const struct dc_http_spec *ask,
                      void (*done)(void *arg, const struct dc_err *err), void *arg,
                      struct dc_err *err);
