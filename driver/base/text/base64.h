// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/base64.h - binary data as text: in Secrets, kubeconfigs and the logins of container
 * tools.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/*
 * Decode standard base64 (RFC 4648 section 4); white space is skipped. *ret is from malloc
 * and has a NUL behind its *ret_len bytes. DC_BAD_INPUT: not base64; the text itself is not
 * told, since it often is a secret. ret_len may be NULL: then a NUL inside is DC_BAD_INPUT
 * too.
 */
int dc_base64_decode(const char *text, char **ret, size_t *ret_len, struct dc_err *err);

/* The other way, in one line. From malloc; NULL: out of memory. */
char *dc_base64_encode(const void *data, size_t len);
