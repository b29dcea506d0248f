// SPDX-License-Identifier: Apache-2.0
/*
 * age/age.h - write and read files in the age format. Source: "Payload" in c2sp.org/age.
 *
 *     header, nonce | chunk 0, tag | chunk 1, tag | ... | last chunk, tag
 *
 * `key` is always the text of age/keys.h. Failures of reading are those of dc_age_header_open(), and DC_CORRUPT for a chunk.
 */
#pragma once
#include "age/header.h"
#include "base/text/buf.h"

#define DC_AGE_ENDING ".age"
#define DC_AGE_CHUNK  ((size_t)64 * 1024) /* plain bytes of each but the last */
#define DC_AGE_SEALED (DC_AGE_CHUNK + DC_AGE_TAG)

/* Whether a file that begins so is an age file. */
bool dc_age_is_encrypted(const void *head, size_t len);
/* For one that is, when there is no key. DC_DENIED. */
int dc_age_fail_without_key(struct dc_err *err);

/* Bytes of the file with so many plain ones; and the other way, where 0 is also: no file has this size. */
uint64_t dc_age_file_size(uint32_t start, uint64_t plain);
uint64_t dc_age_plain_size(uint32_t start, uint64_t file);

/* --- Small files, in memory. *ret is the caller's to free, also after a failure --- */

int dc_age_seal(const char *key, enum dc_age_kind kind, const void *data, size_t len,
                struct dc_buf *ret, struct dc_err *err);
int dc_age_open(const char *key, enum dc_age_kind kind, const void *data, size_t len,
                struct dc_buf *ret, struct dc_err *err);

/* --- Large files --- */

/* `to` gets len + DC_AGE_TAG bytes. Two different chunks of one payload and number must never both be shown. */
int dc_age_seal_chunk(const struct dc_age_payload *p, uint64_t number, bool is_last,
                      const void *from, size_t len, uint8_t *to, struct dc_err *err);

/*
 * Bytes of a file go in, in their order, and plain ones come out once their chunk is authenticated.
 *
 *     new -> (room, add, take until 0)... -> end, take until 0
 */
struct dc_age_reader;

/* Of a whole file. */
int dc_age_reader_new(const char *key, enum dc_age_kind kind, struct dc_age_reader **ret,
                      struct dc_err *err);

/* Bytes from `at` up to `end`. */
struct dc_age_range {
    uint64_t at, end;
};
/* Which bytes of a file of this size hold these plain ones, which are inside it and at least one. */
struct dc_age_range dc_age_locate(const struct dc_age_payload *p, uint64_t file_size,
                                  struct dc_age_range plain);
/* It takes those, and gives these. */
int dc_age_reader_new_range(const struct dc_age_payload *p, uint64_t file_size,
                            struct dc_age_range plain, struct dc_age_reader **ret,
                            struct dc_err *err);
void dc_age_reader_free(struct dc_age_reader *r); /* NULL is allowed */

/* Where the next bytes of the file go, and how many fit: at least one. All plain ones were taken. */
size_t dc_age_reader_room(struct dc_age_reader *r, void **ret);
int dc_age_reader_add(struct dc_age_reader *r, size_t len, struct dc_err *err);
/* Nothing more comes. */
int dc_age_reader_end(struct dc_age_reader *r, struct dc_err *err);
/* At most max plain bytes, valid until the next add or end. 0: there are none. */
size_t dc_age_reader_take(struct dc_age_reader *r, size_t max, const void **ret);

/* All of the above for bytes that the caller has. len 0: the end. */
typedef int dc_age_take_fn(void *arg, const void *plain, size_t len, struct dc_err *err);
int dc_age_reader_feed(struct dc_age_reader *r, const void *data, size_t len,
                       dc_age_take_fn *take, void *arg, struct dc_err *err);

/* Of a whole file: the bytes of its header, 0 until that is read; and which identity, from 0, has opened it. */
uint32_t dc_age_reader_start(const struct dc_age_reader *r);
unsigned dc_age_reader_identity(const struct dc_age_reader *r);
