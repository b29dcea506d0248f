// SPDX-License-Identifier: Apache-2.0
/* files/file_digest.h - the checksum of one file, computed in the way of its source. For one thread. */
#pragma once
#include "base/crypto/crc.h"
#include "files/file_list.h"
#include "files/single_file.h"

/* Of an object whose checksum is that of the checksums of its parts. */
struct file_parts {
    uint64_t *ends; /* bytes, in rising order; the last is its size */
    unsigned n;     /* 0: it is of the bytes */
    bool are_guessed;
};

struct running_sum {
    struct dc_digest *hash; /* NULL: it is a CRC */
    uint64_t crc;
};

struct file_digest {
    const struct file_entry *entry;
    const struct file_frame *frame;
    const struct file_parts *parts;
    char algorithm[16];
    struct dc_crc crc;
    struct running_sum of_bytes, of_parts;
    unsigned part; /* that of_bytes is of */
};

/*
 * e has a digest. frame: that it covers too; NULL: none. All three are borrowed. d is zeroed or done, and ends in
 * file_digest_done() also after a failure.
 */
int file_digest_init(struct file_digest *d, const struct file_entry *e,
                     const struct file_frame *frame, const struct file_parts *parts,
                     struct dc_err *err);
void file_digest_done(struct file_digest *d); /* twice is allowed */
/* False: each piece has to follow the one before. */
bool file_digest_takes_any_order(const struct file_digest *d);
int file_digest_add(struct file_digest *d, uint64_t off, const char *data, size_t len,
                    struct dc_err *err);
/* Each byte was added once. DC_CORRUPT: the entry has another checksum. */
int file_digest_compare(struct file_digest *d, struct dc_err *err);

/* "ALGORITHM:HEX" of a checksum in base64. False: it is none, or NULL, or of an algorithm that is not computed here. */
bool file_digest_from_base64(const char *algorithm, const char *coded,
                             char ret[DC_DIGEST_TEXT]);
