// SPDX-License-Identifier: Apache-2.0
/* net/header.h - header lines that people add to requests. Pure. */
#pragma once
#include "decant/err.h"

/*
 * "Name: value", of a name that is not ours to send. DC_BAD_INPUT says what is wrong and what to do
 * instead; it names the header and never shows its value.
 */
int dc_header_check(const char *line, struct dc_err *err);
