// SPDX-License-Identifier: Apache-2.0
/* fill/fill_spec.h - validates and copies a fill's spec before anything is opened. */
#pragma once
#include "base/crypto/digest.h"
#include "decant/fill.h"
#include "location/spec_fields.h"
#include "location/struct_fields.h"

/* Default for temporary files: on disk, whereas /tmp may be in memory. */
#define FILL_SPILL_DIR "/var/tmp"

/* A validated copy of a fill's spec that owns its strings. */
struct fill_request {
    struct dc_fill_spec spec; /* Points into `packed`. */
    struct dc_packed packed;
    /* The original rate limit. dc_fill_limit() changes the one in `spec`. */
    uint64_t initial_bytes_per_s;
    char id[65];
    char checksum[DC_DIGEST_TEXT];   /* Expected checksum in lower case, or "". */
    char algorithm[16];              /* Digest algorithm, or "" for none. */
    char source_name[DC_SHA256_HEX]; /* Hash that identifies the source in the journal. */
    /* Like `source_name`, but stays the same when a signed URL is renewed. */
    char resource_name[DC_SHA256_HEX];
    /* Replaces `spec.verify` for a directory target, whose sink reads the files back itself. */
    bool verifies_files;
};

/* Validates and copies `spec`. Fails with DC_BAD_INPUT if it is invalid. */
int fill_request_make(const struct dc_fill_spec *spec, struct fill_request *ret,
                      struct dc_err *err);
/*
 * Returns true if both fills read the same source in the same way, so that they can share a
 * download.
 */
bool fill_request_matches(const struct fill_request *a, const struct fill_request *b);
void fill_request_done(struct fill_request *a);
