// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/client.h - where a request to a bucket goes, and how it logs in.
 *
 * The calls of store/store.h and the streams of the engine are both addressed here. All that
 * share a dc_http also share what is learnt: the region, and Google's token.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "bucket/object_url.h"
#include "bucket/refusal.h"
#include "bucket/session.h"
#include "decant/err.h"
#include "decant/source.h"
#include "net/http.h"
#include "net/request.h"

#define DC_BUCKET_ASK_CHECKSUM "x-amz-checksum-mode: ENABLED"

struct dc_bucket {
    struct dc_object_url url;
    const struct dc_source_spec *login; /* borrowed */
    struct dc_bucket_session *session;
};

/* One request, over all its tries. Begins as zeros. */
struct dc_bucket_request {
    char *url;
    char region[DC_REGION]; /* that the last try was signed for */
    uint64_t token_ms;      /* when its token was received */
    unsigned moves;         /* to another region */
};

/* spec and http outlive *ret, which is closed whatever comes of it. */
int dc_bucket_open(const struct dc_source_spec *spec, bool is_folder, struct dc_http *http,
                   struct dc_bucket *ret, struct dc_err *err);
void dc_bucket_close(struct dc_bucket *b); /* a zeroed one is allowed */

/* Whether requests carry credentials of any kind. */
bool dc_bucket_has_login(const struct dc_bucket *b);

/* Whether dc_google_login_start() has to come before the next request. */
bool dc_bucket_needs_token(const struct dc_bucket *b);

/* Sets the url and the login of *ask, before each try. to: b->url, with any path and query. */
int dc_bucket_address(const struct dc_bucket *b, struct dc_object_url to,
                      struct dc_bucket_request *r, struct dc_http_spec *ask,
                      struct dc_err *err);

/*
 * Whether a refused request is worth repeating at once: the bucket is in another region, or the
 * token has expired. region: of the answer's header; "": it has none.
 */
bool dc_bucket_asks_again(struct dc_bucket *b, struct dc_bucket_request *r, int status,
                          const char *region, const struct dc_refusal *why);

void dc_bucket_request_done(struct dc_bucket_request *r);
