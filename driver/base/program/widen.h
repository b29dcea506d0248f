// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/widen.h - a struct of the C API, from a program that was compiled when it had
 * fewer members.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/*
 * Copy the given_size bytes at `given` to ret, which has `size`; the members that the program does
 * not know become zero. DC_UNSUPPORTED: it knows more than this library. name is for that error.
 */
int dc_widen_struct(const char *name, const void *given, size_t given_size, size_t size,
                    void *ret, struct dc_err *err);
