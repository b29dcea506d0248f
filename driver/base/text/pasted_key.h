// SPDX-License-Identifier: Apache-2.0
/* base/text/pasted_key.h - explains rejected credentials that look badly pasted. */
#pragma once
#include "decant/err.h"

/*
 * Prepends a hint to an HTTP 400, 401 or 403 error if `user` or `password` looks badly pasted,
 * with quotes, a comment or odd spaces. Such values can be valid, so they are not rejected in
 * advance. Neither value appears in the message. Either may be NULL, and there is no hint
 * without a `user`.
 */
void dc_explain_pasted_key(const char *user, const char *password, struct dc_err *err);
