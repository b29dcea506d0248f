// SPDX-License-Identifier: Apache-2.0
/*
 * kube/json_compression.h - compresses JSON text by replacing known strings with codes of one
 * or two bytes.
 *
 * Objects of one kind share their keys and many values, such as finalizers and driver names.
 * Together with an object's own name, UID and version, these make up three quarters of its
 * text.
 */
#pragma once
#include "base/text/json.h"

/* The dictionary, which assigns codes to the first strings that it sees. Zero-initialise it. */
struct dc_kube_text_codes {
    json_t *codes;   /* Maps each string to its code. */
    json_t *strings; /* The strings, indexed by code. */
    size_t n_values; /* How many of the strings are JSON values instead of keys. */
};

/*
 * The object's name, UID and resourceVersion, which the caller stores separately from the text.
 */
struct dc_kube_own_values {
    const char *texts[3];
};

void dc_kube_text_codes_done(struct dc_kube_text_codes *c);
/* Compress `text`, the output of dc_json_text(), in place. */
void dc_kube_text_encode(struct dc_kube_text_codes *c, const struct dc_kube_own_values *own,
                         char *text);
/* Return the decompressed text, which the caller frees. `own` must be as for encoding. */
char *dc_kube_text_decode(const struct dc_kube_text_codes *c,
                          const struct dc_kube_own_values *own, const char *text);
