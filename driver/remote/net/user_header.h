// SPDX-License-Identifier: Apache-2.0
/* net/user_header.h - validates user-supplied HTTP headers. */
#pragma once
#include "decant/err.h"

/*
 * Checks that line has the form "Name: value" and is not a header that Decant controls. Fails
 * with DC_BAD_INPUT. The message never includes the value.
 */
int dc_header_check(const char *line, struct dc_err *err);
