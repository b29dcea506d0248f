// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/refusal.h - the error responses of object stores. Pure.
 *
 * Source: "Error responses" in Amazon's S3 API reference; Google's XML API has the same.
 */
#pragma once
#include <stdbool.h>

#include "bucket/object_url.h"
#include "decant/err.h"

#define DC_REFUSAL_MAX 8192 /* longest error response that is read */

struct dc_refusal {
    char code[64];          /* "NoSuchKey"; "": the body is no such document       */
    char message[200];      /* cut when longer                                     */
    char region[DC_REGION]; /* where the bucket is; "": not told                   */
    char time[32];          /* the server's clock, if ours differs too much; else "" */
};

/* body ends with a NUL. */
void dc_refusal_parse(const char *body, struct dc_refusal *ret);

/*
 * Set *err to the reason and what to do. Without a code, *err stays as it was made from the
 * HTTP status. name: of the object, for the text; login: credentials were sent.
 */
void dc_refusal_explain(const struct dc_refusal *r, const char *name, bool login,
                        struct dc_err *err);
