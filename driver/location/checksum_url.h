// SPDX-License-Identifier: Apache-2.0
/* location/checksum_url.h - locates a checksum file relative to its image. No I/O. */
#pragma once
#include "decant/err.h"

struct dc_checksum_url {
    char *url;
    /*
     * `url` with the query string of the image's URL, which may hold an access token for the
     * whole directory. NULL if there is no query to add.
     */
    char *url_with_query;
    char *image_path; /* The image's path relative to the checksum file, or else its name. */
};

/*
 * Resolves `reference` against the image's web or bucket URL (RFC 3986, section 5.2). Fails
 * with DC_BAD_INPUT if it leads to another server, since it is read with the image's
 * credentials. `ret` must be zeroed, and must be released even after a failure.
 */
int dc_checksum_url_resolve(const char *image, const char *reference,
                            struct dc_checksum_url *ret, struct dc_err *err);
void dc_checksum_url_done(struct dc_checksum_url *u);
