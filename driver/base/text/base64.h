// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/base64.h - base64, as used in Secrets, kubeconfigs and registry credential files.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/*
 * Decodes standard base64 (RFC 4648 section 4), skipping whitespace. *ret is malloc'ed and
 * NUL-terminated. Fails with DC_BAD_INPUT without quoting the text, which is often secret. If
 * ret_len is NULL, an embedded NUL is also an error.
 */
int dc_base64_decode(const char *text, char **ret, size_t *ret_len, struct dc_err *err);

/* Encodes data without line breaks. Returns a malloc'ed string, or NULL if out of memory. */
char *dc_base64_encode(const void *data, size_t len);
