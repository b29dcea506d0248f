// SPDX-License-Identifier: Apache-2.0
/* files/listing.h - lists a source once, with the lister that matches its URL. */
#pragma once
#include "files/lister.h"

#define FILES_FORMAT "files"

struct listing {
    struct lister *lister; /* NULL if not open. */
    struct file_list list;
    /* Set when the listing is complete. */
    char digest[DC_DIGEST_TEXT]; /* Digest of all entries. */
    /* The version of the source, or "list:HEX" for a bucket. May be "" for a single file. */
    char validator[FILE_VERSION_SIZE];
};

/*
 * Initializes `*ret` with a new HTTP client, which the caller must free even after a failure.
 * `spec` is borrowed.
 */
int listing_connect(struct dc_loop *loop, const struct dc_source_spec *spec,
                    struct dc_waker waker, struct lister_access *ret, struct dc_err *err);
/*
 * Starts a listing. `l` must be zeroed, and must be closed even after a failure. `dir` is as
 * for file_list_init().
 */
int listing_open(struct listing *l, const struct lister_access *access, int dir,
                 struct dc_err *err);
/*
 * Like lister_step(), but also fails with DC_CHANGED if the source does not have the expected
 * version.
 */
enum dc_pull listing_step(struct listing *l, struct dc_err *err);
/* Returns why the listing is waiting, or "". */
const char *listing_get_wait_reason(const struct listing *l);
void listing_close(struct listing *l);
