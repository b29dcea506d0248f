// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_digest.h - computes a file's checksum in the same way as its source. Not
 * thread-safe.
 */
#pragma once
#include "base/crypto/crc.h"
#include "files/file_list.h"
#include "files/single_file_tar.h"

/* The parts of a multipart object, whose checksum is computed from the parts' checksums. */
struct file_parts {
    uint64_t *ends; /* End offset of each part, ascending. The last is the object's size. */
    unsigned n;     /* 0 if the checksum covers the content directly. */
    bool are_guessed;
};

struct running_sum {
    struct dc_digest *hash; /* NULL for a CRC. */
    uint64_t crc;
};

struct file_digest {
    const struct file_entry *entry;
    const struct file_frame *frame;
    const struct file_parts *parts;
    char algorithm[16];
    struct dc_crc crc;
    struct running_sum content_sum, composite_sum;
    unsigned part; /* Index of the part being hashed. */
};

/*
 * Starts the checksum of `e`, which must have a digest. `frame` is surrounding data that the
 * checksum also covers, or NULL. `e`, `frame` and `parts` are borrowed. `d` must not be in use.
 * Call file_digest_done() even after a failure.
 */
int file_digest_init(struct file_digest *d, const struct file_entry *e,
                     const struct file_frame *frame, const struct file_parts *parts,
                     struct dc_err *err);
void file_digest_done(struct file_digest *d); /* May be called twice. */
/* Adds the data at `off`, which must follow the data of the previous call. */
int file_digest_add(struct file_digest *d, uint64_t off, const char *data, size_t len,
                    struct dc_err *err);
/*
 * Call after adding every byte exactly once. Fails with DC_CORRUPT if the checksum differs from
 * the listed one.
 */
int file_digest_compare(struct file_digest *d, struct dc_err *err);

/*
 * Converts a base64 checksum to "ALGORITHM:HEX". Returns false if `coded` is NULL or invalid,
 * or if the algorithm is unsupported.
 */
bool file_digest_from_base64(const char *algorithm, const char *coded,
                             char ret[DC_DIGEST_TEXT]);
