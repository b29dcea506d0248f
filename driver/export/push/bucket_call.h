// SPDX-License-Identifier: Apache-2.0
/*
 * push/bucket_call.h - requests to an S3 store about one object. Sources: "Actions" in Amazon's S3 API reference, and "Authenticating
 * Requests (AWS Signature Version 4)" there.
 */
#pragma once
#include "base/crypto/digest.h"
#include "bucket/object_url.h"
#include "bucket/versions.h"
#include "decant/source.h"
#include "net/call.h"
#include "push/object_lock.h"

/* The object, and who writes it. */
struct dc_bucket {
    struct dc_call_server server;
    struct dc_object_url url;
    const struct dc_source_spec *login; /* borrowed */
    char name[128];                     /* for people */
    unsigned moves;                     /* to another region */
    bool in_host;   /* the url has turned out to be https://BUCKET.ENDPOINT/KEY */
    bool no_sha256; /* the store has refused x-amz-checksum-sha256, and gets Content-MD5 */
    struct dc_object_lock lock; /* of the objects that are created: push/lock.h */
    /* The url has DC_VERSION_OLDEST: push/folder.h reads and lists the oldest version of each object, and nothing is written. */
    bool sees_oldest;
    char version[DC_VERSION_SIZE];  /* of the object, that is read; "": the current one */
    char answered[DC_VERSION_SIZE]; /* that the last good answer was about; "": none is named */
};

/* server: all but its functions is set. */
int dc_bucket_open(const struct dc_source_spec *to, const struct dc_call_server *server,
                   struct dc_bucket *ret, struct dc_err *err);
void dc_bucket_close(struct dc_bucket *b); /* a zeroed one is allowed */
/* DC_PRECONDITION: it sees the oldest versions. */
int dc_bucket_check_writable(const struct dc_bucket *b, struct dc_err *err);
/* Further calls are about this object of the same store. */
int dc_bucket_turn_to(struct dc_bucket *b, const char *url, struct dc_err *err);
/* ... or about this one of the same folder, whose name needs no escaping. */
int dc_bucket_turn_beside(struct dc_bucket *b, const char *name, struct dc_err *err);
/* At a named server the bucket is the first part of the path, unless it is in the name. */
bool dc_bucket_is_in_path(const struct dc_bucket *b);
/* The object's key as it is, for comparing and for asking; from malloc. NULL: out of memory. */
char *dc_bucket_key(const struct dc_bucket *b);
/* The same up to its last '/': "" or "A/B/". */
char *dc_bucket_folder(const struct dc_bucket *b);

#define DC_BUCKET_HEADERS 18

struct dc_bucket_call {
    struct dc_call call;
    char *query;                 /* sorted, as it is signed; from malloc     */
    bool about_bucket;           /* else about the object                    */
    char digest[DC_DIGEST_TEXT]; /* of the body; "": it has none   */
    const char *header;          /* one more; NULL: none           */
    bool checked;           /* the store is told to check, and to keep, the body's checksum */
    const char *md5;        /* with checked: "md5:HEX" of a stream; NULL or "": not known */
    bool begins_parts;      /* the store is told which checksum they will have */
    bool creates;           /* an object, which gets the lock */
    bool is_setting;        /* the body is no object, and needs Content-MD5 */
    const char *permission; /* that it needs, if that is not the usual one of the method */
    /* The root element that a good answer has; NULL: any will do. With another, or a cut one, it is asked again. */
    const char *document;
    const char
        *enough; /* an element that, if it is whole, is all that is needed of it; NULL: none */
    /*
     * With about_bucket, NULL or in place of query. If the store takes the bucket for a key, the bucket is in the host: keys
     * are others then, so the query is made again, and the call repeated.
     */
    char *(*make_query)(void *arg);
    void *arg;

    /* --- Its own --- */
    const char *headers[DC_BUCKET_HEADERS];
    char checksum[80], lock_mode[48], lock_date[80], *url;
    bool has_sha256; /* the last try has named that checksum */
    char code[64];   /* of the last refusal; "": none */
};

/* As dc_call_run(), with what stands above "Its own" set, too; query NULL is DC_NO_MEMORY. */
int dc_bucket_call_run(struct dc_bucket_call *c, struct dc_err *err);
void dc_bucket_call_end(struct dc_bucket_call *c); /* a zeroed one is allowed */

/* Read a range of the object that b is about. */
int dc_bucket_read(struct dc_bucket *b, struct dc_call_range *range, struct dc_err *err);
/* Of a large object in one call: each has its own tries, so that the whole may meet many broken connections. */
#define DC_BUCKET_READ_BYTES (UINT64_C(256) << 20)
