// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/struct_compat.h - accepts public API structs from programs compiled against an
 * older, smaller definition.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/*
 * Copies the caller's struct of given_size bytes into the current struct of `size` bytes, and
 * zeroes the newer members. Fails with DC_UNSUPPORTED if the caller's struct is larger. `name`
 * is used in that error.
 */
int dc_widen_struct(const char *name, const void *given, size_t given_size, size_t size,
                    void *ret, struct dc_err *err);
