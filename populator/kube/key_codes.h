// SPDX-License-Identifier: Apache-2.0
/*
 * kube/key_codes.h - JSON text with two bytes in the place of each key.
 *
 * Objects of one kind have the same keys, which are half of their text. Values stay as they are, so that strstr() finds them.
 */
#pragma once
#include "base/json.h"

/* The keys that have a code: those that came first. Zero-initialise. */
struct dc_kube_key_codes {
    json_t *codes; /* by key */
    json_t *keys;  /* by code */
};

void dc_kube_key_codes_done(struct dc_kube_key_codes *c);
/* text: as dc_json_text() makes it; shortened in place. Without memory, it stays longer. */
void dc_kube_keys_encode(struct dc_kube_key_codes *c, char *text);
/* The text as it was, from malloc; NULL: out of memory. */
char *dc_kube_keys_decode(const struct dc_kube_key_codes *c, const char *text);
