// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/struct_compat.c - extends older API structs with zeros, which is the default of
 * every member.
 */
#include "base/program/struct_compat.h"

#include <string.h>

int dc_widen_struct(const char *name, const void *given, size_t given_size, size_t size,
                    void *ret, struct dc_err *err)
{
    if (given_size > size)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the program's struct %s is from a later version than libdecant %s: "
                       "install the version that the program was built for",
                       name, DECANT_VERSION);
    memcpy(ret, given, given_size);
    memset((char *)ret + given_size, 0, size - given_size);
    return 0;
}
