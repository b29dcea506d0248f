// SPDX-License-Identifier: Apache-2.0
/*
 * store/s3/s3.h - a bucket as a store: all of it at an S3 server, and reading at Google.
 * Source: "Actions" in Amazon's S3 API reference.
 *
 *     actions.c   what each call asks, and what its answer means
 *     lists.c     the same for the calls that list
 *     uploads.c   the same for uploads in parts
 *     request.c   the request of a call, and why it was refused
 *     s3.c        the store, and a call from its start to its end
 */
#pragma once
#include <stdbool.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "bucket/client.h"
#include "bucket/object_url.h"
#include "bucket/refusal.h"
#include "decant/err.h"
#include "net/call.h"
#include "net/http.h"
#include "net/loop.h"
#include "store/object.h"
#include "store/store.h"
#include "xml/xml.h"

extern const struct dc_store_type dc_store_bucket;

enum { S3_HEADERS_MAX = 80, S3_BAD_REQUEST = 400, S3_NOT_IMPLEMENTED = 501 };

struct s3_store {
    struct dc_store base;
    struct dc_bucket bucket;
    struct dc_call_server server;
    bool has_found_bucket; /* base.top is proven */
};

/* The `own` of a call. */
struct s3_call {
    struct dc_call http;
    struct dc_store_call *call;
    struct s3_store *store;
    const struct s3_action *action;
    struct dc_google_login *login; /* that it waits for; NULL: none */
    unsigned login_tries;
    struct dc_loop_timer login_pause;

    /* Of the last try. */
    struct dc_bucket_request request;
    struct dc_buf folder; /* its path, as in struct dc_store */
    struct dc_buf body;   /* that the action has made */
    char body_sha256[DC_SHA256_HEX];
    const char *headers[S3_HEADERS_MAX];
    char checksum[80], lock_mode[48], lock_date[80];
    bool has_sha256; /* it has named that checksum */
    bool wants_token;
    struct dc_refusal refusal;
    struct dc_xml answer;

    /* Where the next page of a list begins; NULL: at its start. */
    char *marker, *version_marker;
    unsigned pages;

    /* While the bucket is looked for in the host's name: what held before. top 0: it is not. */
    struct {
        size_t top;
        struct dc_err err;
        char region[DC_REGION];
    } before_guess;
};

enum {
    S3_OF_BUCKET = 1 << 0, /* else the request is about the object */
    S3_CREATES = 1 << 1,   /* an object, which gets the call's lock */
    S3_CHECKED = 1 << 2,   /* the store is to check and keep the body's checksum */
    S3_SETTING = 1 << 3,   /* the body is no object, and needs Content-MD5 */
    S3_GOOGLE_API = 1 << 4,
};

/* Each function may be NULL. */
struct s3_action {
    const char *method;
    unsigned flags;
    const char *permission;
    const char *document; /* the root of a good answer; NULL: any answer will do */
    const char *enough;   /* an element that, if whole, is all that is needed of it */
    void (*add_query)(const struct s3_call *s, struct dc_buf *query); /* sorted, for signing */
    void (*add_body)(const struct s3_call *s, struct dc_buf *body);
    int (*take)(struct s3_call *s, struct dc_err *err); /* a good answer */
    /* Changes or clears the error of a refusal, or sets another action to follow. */
    void (*excuse)(struct s3_call *s, struct dc_err *err);
};

extern const struct s3_action s3_list, s3_list_google, s3_list_versions, s3_list_uploads;
extern const struct s3_action s3_list_parts, s3_begin, s3_part, s3_complete, s3_abort;
const struct s3_action *s3_choose_action(const struct s3_call *s);

/* --- request.c --- */

/* The functions of struct dc_call_server. */
int s3_address(struct dc_call *http, struct dc_http_spec *ask, struct dc_err *err);
bool s3_explain_refusal(struct dc_call *http, struct dc_err *err);
int s3_check_answer(struct dc_call *http, struct dc_err *err);

/* Nothing is added for the value NULL. */
void s3_add_parameter(struct dc_buf *query, const char *name, const char *value);
/* The key of the call's folder: "" or "A/B/". */
const char *s3_folder_key(const struct s3_call *s);
bool s3_has_code(const struct s3_call *s, const char *code);
/* False, and "": the ID is empty or too long. */
bool s3_escape_version(const char *id, char ret[DC_VERSION_SIZE]);
/* Sets the call's object from the headers of the answer. */
int s3_take_head(struct s3_call *s, struct dc_err *err);
