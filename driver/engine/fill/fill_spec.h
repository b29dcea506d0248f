// SPDX-License-Identifier: Apache-2.0
/* fill/fill_spec.h - what a fill is asked for: checked and copied before anything is opened. */
#pragma once
#include "base/crypto/digest.h"
#include "decant/fill.h"
#include "location/fields.h"
#include "location/specs.h"

#define FILL_SPILL_DIR "/var/tmp" /* unless another is named: local disk, not memory */

/* With strings of its own. */
struct fill_request {
    struct dc_fill_spec spec; /* points into packed              */
    struct dc_packed packed;
    uint64_t asked_bytes_per_s; /* that of the spec follows dc_fill_limit() */
    char id[65];
    char checksum[DC_DIGEST_TEXT];   /* to compare, in lower case; "": none */
    char algorithm[16];              /* of the digest; "": none             */
    char source_name[DC_SHA256_HEX]; /* for the journal                     */
    bool verifies_files; /* of a directory, in place of spec.verify: its sink reads them back */
};

/* DC_BAD_INPUT says what cannot be asked. */
int fill_request_make(const struct dc_fill_spec *spec, struct fill_request *ret,
                      struct dc_err *err);
/* Do both ask the same of the same source, so that one download is enough? */
bool fill_request_matches(const struct fill_request *a, const struct fill_request *b);
void fill_request_done(struct fill_request *a);
