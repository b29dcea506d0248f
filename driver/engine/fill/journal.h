// SPDX-License-Identifier: Apache-2.0
/*
 * fill/journal.h - records a fill's progress in a file, so that the fill can resume.
 *
 * The file has the line "decant-journal 1 SHA256", followed by the JSON that the digest covers.
 * It is replaced at each checkpoint after the target has been flushed, so everything it lists
 * is durable. It stores only a hash of the URL, and thus no credentials.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "archive/untar_sink.h"
#include "base/crypto/digest.h"
#include "decant/err.h"
#include "decant/source.h"
#include "fill/target_samples.h"
#include "sink/content_checksum.h"
#include "source/http/file_version.h"

struct journal {
    char source[DC_SHA256_HEX]; /* Hash of the URL or path. */
    /* Like `source`, but unchanged when a signed URL is renewed. "" in older journals. */
    char resource[DC_SHA256_HEX];
    char target[256]; /* Identity of the target, independent of its path. */
    /* Hash of the path of a file target. "" for other targets, and in older journals. */
    char target_path[DC_SHA256_HEX];
    char validator[256];              /* Version of the source. */
    char validators[DC_VERSION_TEXT]; /* The source's ETag and date. "" in older journals. */
    char format[16];                  /* Format of the source. */
    uint64_t served;                  /* Size of the source, or 0 if unknown. */
    uint64_t volume;                  /* Size of the area that `durable` describes. */
    char sum[DC_SUM_TEXT]; /* Content checksum of the durable data, or "" if not computed. */
    char *durable;         /* Output of written_format_ranges(). Owned. */
    /* Output of written_format_bitmap(), which overrides `durable`, or NULL. Owned. */
    char *bits;
    char digest[16];    /* Digest algorithm, or "" for none. */
    uint64_t digest_at; /* Source bytes covered by `digest_state`. */
    char *digest_state; /* Hexadecimal, or NULL. Owned. */
    /* Hashes of some durable sectors. Empty in journals from version 0.2.0. */
    struct samples samples;
    uint64_t length; /* Minimum length of a file target, or 0 if unknown. */
    /* For fill/chain_resume.h: the hash of the chain's index, or "" if no block is recorded. */
    char chain_index[DC_SHA256_HEX];
    struct dc_stream_position chain;
    /* The rest of the position if the target is a directory. Its `stream` is not stored. */
    struct dc_archive_position unpacked;
};

/*
 * Loads a journal, or sets `*ret_found` to false if the file does not exist. Fails with
 * DC_CORRUPT if the file is not a valid journal, in which case it must not be overwritten. I/O
 * errors give DC_DEVICE.
 */
int journal_load(const char *path, struct journal *ret, bool *ret_found, struct dc_err *err);
int journal_save(const char *path, const struct journal *j, struct dc_err *err);
/*
 * Returns true if `name` in `dir` has the name and the first line of the journal at `path`, or
 * is its temporary file. In a sandbox, the paths themselves cannot be compared.
 */
bool journal_is_at(const char *path, int dir, const char *name);
/* Removes the journal. A missing file is not an error. */
int journal_remove(const char *path, struct dc_err *err);
void journal_done(struct journal *j); /* Accepts a zeroed struct. */

/*
 * File access without parsing, for the parent of a sandboxed process. The caller frees `*ret`,
 * which is NULL if the file does not exist.
 */
#define JOURNAL_TEXT_MAX (4u << 20)
int journal_read_text(const char *path, char **ret, struct dc_err *err);
int journal_write_text(const char *path, const char *text, struct dc_err *err);

/* Returns hexadecimal text that the caller frees, or NULL if out of memory. */
char *journal_encode_hex(const void *bytes, size_t len);
/*
 * Decodes j->digest_state. Returns its length, or 0 if it is missing, invalid or too long, or
 * if FIPS mode prevents its use.
 */
size_t journal_decode_digest(const struct journal *j, uint8_t *ret, size_t max);

/* Convert a journal to and from text, without file access. */
char *journal_print(const struct journal *j, struct dc_err *err);
int journal_parse(const char *text, struct journal *ret, struct dc_err *err);
