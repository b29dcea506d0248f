// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/object_url.h - where an object of a bucket is, and how it is asked for.
 *
 * A source's url is one of:
 *
 *   s3://BUCKET/KEY              at Amazon
 *   s3+https://HOST/BUCKET/KEY   at another S3 store, or in the form that Amazon's console shows
 *   gs://BUCKET/OBJECT           at Google
 *   gs+https://HOST/PATH         the same, in another form or by another name
 *
 * Those with https also with http. "#REGION" behind it is the region to sign for; without it the server says which.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

enum dc_bucket_store { DC_STORE_S3, DC_STORE_GOOGLE };

#define DC_REGION     40   /* bytes of a region's name, with the NUL */
#define DC_OBJECT_URL 4096 /* the same of a url that people write     */

struct dc_object_url {
    enum dc_bucket_store store;
    char *origin;           /* "https://HOST[:PORT]"; NULL: Amazon's, by bucket and region */
    char *bucket;           /* NULL: it is in origin or path                   */
    char *path;             /* "/KEY" or "/BUCKET/KEY", escaped as it is signed */
    char *query;            /* "versionId=..."; NULL: none                      */
    char region[DC_REGION]; /* "": not known                                    */
    bool is_folder;         /* the key may be empty                             */
};

/* Whether dc_object_url_parse() takes it; else it is of a web server, or none at all. */
bool dc_object_url_is(const char *text);
int dc_object_url_parse(const char *text, struct dc_object_url *ret, struct dc_err *err);
void dc_object_url_done(struct dc_object_url *u); /* a zeroed one is allowed */

/* The http:// or https:// url to ask, for the region that is known by now; malloc'ed. NULL: out of memory. */
char *dc_object_request_url(const struct dc_object_url *u);
/* The source's url of an object below a folder; from malloc. generation: Google's, or NULL. */
char *dc_object_url_below(const struct dc_object_url *folder, const char *path,
                          const char *generation);

/* What a server says that its region is. False: that is no region, or the one that is known already. */
bool dc_object_url_move(struct dc_object_url *u, const char *region);

/*
 * A source's url of what people write as the url of an object: s3://BUCKET/KEY or gs://BUCKET/OBJECT, or the http(s)
 * url of the object at its endpoint. Checked by dc_object_url_parse().
 */
int dc_object_url_of(enum dc_bucket_store store, const char *text, char ret[DC_OBJECT_URL],
                     struct dc_err *err);

/* The same two of a folder, which may be the whole bucket. Its path ends with a slash. */
int dc_folder_url_parse(const char *text, struct dc_object_url *ret, struct dc_err *err);
int dc_folder_url_of(enum dc_bucket_store store, const char *text, char ret[DC_OBJECT_URL],
                     struct dc_err *err);
