// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/error_response.h - parses and explains the error responses of object stores. Does no
 * I/O.
 *
 * See "Error responses" in the Amazon S3 API reference. Google's XML API uses the same format.
 */
#pragma once
#include <stdbool.h>

#include "bucket/object_url.h"
#include "decant/err.h"

#define DC_BUCKET_ERROR_MAX 8192 /* longest error response that is read */

struct dc_bucket_error {
    char code[64]; /* For example "NoSuchKey". Empty if the body is not an error document. */
    char message[200];           /* Possibly truncated. */
    char region[DC_REGION_SIZE]; /* The bucket's region, or "" if not reported. */
    char time[32];               /* The server's time in a clock skew error, otherwise "". */
};

/* Parses the NUL-terminated body of an error response. */
void dc_bucket_error_parse(const char *body, struct dc_bucket_error *ret);

/*
 * Replaces *err, which was derived from the HTTP status, with a specific cause and remedy.
 * Leaves it unchanged if the response has no error code. `name` is the object's name for the
 * message, and `credentials` is whether credentials were sent.
 */
void dc_bucket_error_explain(const struct dc_bucket_error *r, const char *name,
                             bool credentials, struct dc_err *err);
