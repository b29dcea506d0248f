// SPDX-License-Identifier: Apache-2.0
/* base/program/struct_size.h - rejects public API structs of another version of libdecant. */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/* Fails with DC_UNSUPPORTED unless the caller's struct has the same size as the library's. */
static inline int dc_check_struct_size(const char *name, size_t given, size_t expected,
                                       struct dc_err *err)
{
    if (given == expected)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the program's struct %s has %zu bytes, but %zu in this libdecant: rebuild "
                   "the program for its version",
                   name, given, expected);
}
