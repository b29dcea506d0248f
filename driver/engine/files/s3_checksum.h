// SPDX-License-Identifier: Apache-2.0
/*
 * files/s3_checksum.h - asks an S3 store for the checksum that it keeps of an object and does not list.
 *
 * It comes with the bytes of an object that is read in one request; for others it takes a HEAD.
 * A composite one needs the sizes of the parts, each of which is a request. Uploaders make all but the last alike, so only the first is
 * asked for, and the others if the checksum then differs. "HeadObject" and "Checksum" in Amazon's S3 API reference.
 */
#pragma once
#include "files/file_digest.h"
#include "files/lister.h"

/* Begins as zeros. Its owner sets ASKING: before the object is read, and again for the real sizes of guessed parts. */
struct s3_checksum {
    enum { CHECKSUM_UNASKED, CHECKSUM_ASKING, CHECKSUM_REFUSED, CHECKSUM_ANSWERED } state;
    char digest[DC_DIGEST_TEXT]; /* as in struct file_entry */
    struct file_parts parts;

    struct dc_source *request; /* NULL: none runs */
    bool is_multipart;
    bool is_second_try;
    unsigned sized;     /* parts that the store has told of */
    int64_t part_bytes; /* by the last answer; -1: not told */
};

/* Whether to ask before e is read. */
bool s3_checksum_is_useful(const struct file_entry *e);
/* The head of an answer with bytes of e, before any is used. It may have the checksum, or show that it is worth asking for. */
void s3_checksum_take_head(struct s3_checksum *s, const struct file_entry *e,
                           const struct dc_http_head *head);
/* While it is asking. WAIT: the lister's waker runs when there is more to do. END: e can be read, perhaps with no digest. FAIL. */
enum dc_pull s3_checksum_step(struct s3_checksum *s, struct lister *l,
                              const struct file_entry *e, struct dc_err *err);
/* Cancel its request. */
void s3_checksum_stop(struct s3_checksum *s);
/* Then it is as new. */
void s3_checksum_done(struct s3_checksum *s);
