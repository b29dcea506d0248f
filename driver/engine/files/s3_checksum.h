// SPDX-License-Identifier: Apache-2.0
/*
 * files/s3_checksum.h - queries an S3 object's stored checksum, which listings omit.
 *
 * The checksum comes with the data if the object is read in one request, and otherwise takes a
 * HEAD request. A composite checksum needs the part sizes, at one request each. Uploaders
 * normally use one size for all parts but the last, so the others are queried only if assuming
 * the first part's size gives a mismatch. See "HeadObject" and "Checksum" in the Amazon S3 API
 * reference.
 */
#pragma once
#include "files/file_digest.h"
#include "files/lister.h"

/*
 * Initialize to zero. Set the state to CHECKSUM_QUERYING before reading the object, and again
 * to replace guessed part sizes.
 */
struct s3_checksum {
    enum { CHECKSUM_NOT_QUERIED, CHECKSUM_QUERYING, CHECKSUM_REFUSED, CHECKSUM_DONE } state;
    char digest[DC_DIGEST_TEXT]; /* "ALGORITHM:HEX", or "". */
    struct file_parts parts;

    struct dc_source *request; /* The request in progress, or NULL. */
    bool is_multipart;
    bool is_second_try;
    unsigned sized;     /* Number of parts whose size the store has reported. */
    int64_t part_bytes; /* Part size from the last response, or -1 if missing. */
};

/* Returns true if the checksum is worth querying before `e` is read. */
bool s3_checksum_is_useful(const struct file_entry *e);
/*
 * Inspects the headers of a GET for `e`, before its data is used. They may contain the
 * checksum, or show that a query is worthwhile.
 */
void s3_checksum_inspect_headers(struct s3_checksum *s, const struct file_entry *e,
                                 const struct dc_http_head *head);
/*
 * Advances the query in CHECKSUM_QUERYING. Returns DC_PULL_END when `e` can be read, with or
 * without a checksum. After DC_PULL_WAIT, call again when the lister's waker runs.
 */
enum dc_pull s3_checksum_step(struct s3_checksum *s, struct lister *l,
                              const struct file_entry *e, struct dc_err *err);
/* Cancels the request in progress, if any. */
void s3_checksum_stop(struct s3_checksum *s);
/* Frees and resets the state. */
void s3_checksum_done(struct s3_checksum *s);
