// SPDX-License-Identifier: Apache-2.0
/*
 * kube/text_codes.h - JSON text with a byte or two in the place of each string that is known anyway.
 *
 * Objects of one kind have the same keys, and many values in common, such as finalizers and the names of drivers. With the
 * object's own names, these are three quarters of its text.
 */
#pragma once
#include "base/text/json.h"

/* The strings that have a code: those that came first. Zero-initialise. */
struct dc_kube_text_codes {
    json_t *codes;   /* by string */
    json_t *strings; /* by code */
    size_t n_values; /* of them; the others are keys */
};

/* Values that whoever keeps a text has beside it: the object's name, UID and version. */
struct dc_kube_own_values {
    const char *texts[3];
};

void dc_kube_text_codes_done(struct dc_kube_text_codes *c);
/* text: as dc_json_text() makes it; shortened in place. Without memory, it stays longer. */
void dc_kube_text_encode(struct dc_kube_text_codes *c, const struct dc_kube_own_values *own,
                         char *text);
/* The text as it was, from malloc; NULL: out of memory. own: as it was for encoding. */
char *dc_kube_text_decode(const struct dc_kube_text_codes *c,
                          const struct dc_kube_own_values *own, const char *text);
