// SPDX-License-Identifier: Apache-2.0
/* base/text/pasted_key.h - explains rejected credentials that look badly pasted. */
#pragma once
#include "decant/err.h"

/*
 * If *err is an HTTP 400, 401 or 403, and user or password contains quotes, a comment or odd
 * spaces, put that in front of the message. Such values can be valid, so they are always tried
 * first. Either may be NULL, and neither is shown.
 */
void dc_explain_pasted_key(const char *user, const char *password, struct dc_err *err);
