// SPDX-License-Identifier: Apache-2.0
/* net/s3_signature.h - signs S3 requests with AWS Signature Version 4. */
#pragma once
#include <curl/curl.h>
#include <stdint.h>

#include "decant/err.h"

/* The inputs of a signature that a redirect does not change. All strings are owned. */
struct dc_s3_signer {
    char *method;
    char *region;
    char *access_key;
    char *secret_key;
    char *body_sha256; /* In hex. */
};

void dc_s3_signer_done(struct dc_s3_signer *signer); /* Accepts a zeroed struct. */

/*
 * Sets *ret to all headers of a request to `url`: the "Name: value" lines in `headers`, and
 * Host, x-amz-date, x-amz-content-sha256 and Authorization. Free it with curl_slist_free_all().
 */
int dc_s3_sign_request(const struct dc_s3_signer *signer, const char *url,
                       const struct curl_slist *headers, int64_t wall_ms,
                       struct curl_slist **ret, struct dc_err *err);
