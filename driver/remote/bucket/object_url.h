// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/object_url.h - parses the URLs of objects in S3 and Google Cloud Storage, and builds
 * request URLs.
 *
 * A source URL has one of these forms:
 *
 *   s3://BUCKET/KEY              AWS
 *   s3+https://HOST/BUCKET/KEY   another S3 store, or a URL from the AWS console
 *   gs://BUCKET/OBJECT           Google
 *   gs+https://HOST/PATH         Google, with another host name or path style
 *
 * http is allowed in place of https. A "#REGION" suffix sets the signing region, which is
 * otherwise learned from the server.
 *
 * A URL refers to exactly one key. Spellings that could mean two keys are refused.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

enum dc_bucket_store { DC_STORE_S3, DC_STORE_GOOGLE };

#define DC_REGION_SIZE     40   /* Buffer size for a region name. */
#define DC_OBJECT_URL_SIZE 4096 /* Buffer size for a user-supplied object URL. */

struct dc_object_url {
    enum dc_bucket_store store;
    /* "https://HOST[:PORT]", or NULL for AWS, whose host follows from the bucket and region. */
    char *origin;
    char *bucket;                /* NULL if the bucket name is part of `origin` or `path`. */
    char *path;                  /* "/KEY" or "/BUCKET/KEY", percent-encoded for signing. */
    char *query;                 /* For example "versionId=...", or NULL. */
    char region[DC_REGION_SIZE]; /* Empty if unknown. */
    bool is_directory;           /* The URL names a prefix, so the key may be empty. */
};

/* Returns whether text starts with one of the S3 or Google URL schemes. */
bool dc_is_object_url(const char *text);
int dc_object_url_parse(const char *text, struct dc_object_url *ret, struct dc_err *err);
void dc_object_url_done(struct dc_object_url *u); /* Accepts a zeroed struct. */

/*
 * Returns the malloc'ed http(s) URL to request in the currently known region, or NULL if out of
 * memory.
 */
char *dc_object_request_url(const struct dc_object_url *u);
/*
 * Returns the malloc'ed source URL of the object `path` under a prefix. `generation` is a
 * Google object generation, or NULL.
 */
char *dc_object_url_join(const struct dc_object_url *directory, const char *path,
                         const char *generation);

/*
 * Switches to the region that a server reported. Returns false if it is invalid or unchanged.
 */
bool dc_object_url_set_region(struct dc_object_url *u, const char *region);

/*
 * Converts a user-supplied object URL to a source URL, and validates it. Accepts
 * s3://BUCKET/KEY, gs://BUCKET/OBJECT, or the object's http(s) URL.
 */
int dc_object_url_normalize(enum dc_bucket_store store, const char *text,
                            char ret[DC_OBJECT_URL_SIZE], struct dc_err *err);

/*
 * Like dc_object_url_parse() and dc_object_url_normalize(), for a prefix or a whole bucket. The
 * parsed path ends with a slash.
 */
int dc_prefix_url_parse(const char *text, struct dc_object_url *ret, struct dc_err *err);
int dc_prefix_url_normalize(enum dc_bucket_store store, const char *text,
                            char ret[DC_OBJECT_URL_SIZE], struct dc_err *err);

/* Reads the region from the host of an https URL of Amazon S3. Returns false if it has none. */
bool dc_object_url_find_region(const char *url, char ret[DC_REGION_SIZE]);

/* --- Ambiguous keys. The checks fail with DC_BAD_INPUT. --- */

/*
 * Returns whether an unescaped key has "." or ".." between its slashes. Such a key cannot be
 * requested, because curl, proxies and some stores resolve those segments.
 */
bool dc_key_has_dot_segment(const char *key);

/* Rejects a user-supplied URL that ends with a space or tab. A final line break is allowed. */
int dc_object_url_check_end(const char *text, struct dc_err *err);

/*
 * Checks the source URL of something new that is to be stored. Keys that end with a slash or
 * contain "//" are refused here, but stay readable.
 */
int dc_object_url_check_destination(const char *text, bool is_prefix, struct dc_err *err);

/*
 * Returns a malloc'ed copy of a URL without dot segments and trailing whitespace, or NULL if
 * out of memory. This is where releases up to 0.6.0 stored the backups of a VolumeExport with
 * such a URL. Use it only to reach those.
 */
char *dc_object_url_resolve(const char *text);
