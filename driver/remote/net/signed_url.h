// SPDX-License-Identifier: Apache-2.0
/*
 * net/signed_url.h - recognizes the signatures in the URLs of S3, Google Cloud Storage, Azure,
 * CloudFront and Swift. No I/O.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct dc_url_expiry {
    int64_t at_s; /* When the URL's signature expires, as Unix time, or 0 if unknown. */
    /*
     * The URL may expire at an unknown time: it has a query or a token in its path but no
     * recognised expiry, or was signed with temporary credentials.
     */
    bool is_uncertain;
};

struct dc_url_expiry dc_url_get_expiry(const char *url);

/*
 * Returns a copy of `url` without the query parameters that change when its signature is
 * renewed, or NULL if out of memory. Unknown parameters are kept, since they may select the
 * file.
 */
char *dc_url_remove_signature(const char *url);

/* Returns true if the query has this parameter. Ignores case. */
bool dc_url_has_parameter(const char *url, const char *name);
