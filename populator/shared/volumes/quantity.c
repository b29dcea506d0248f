// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/quantity.c - formats the size of a volume. */
#include "shared/volumes/quantity.h"

#include <inttypes.h>

#include "base/num.h"

json_t *dc_format_quantity(uint64_t bytes)
{
    if (bytes % DC_GIB == 0)
        return json_sprintf("%" PRIu64 "Gi", bytes >> 30);
    return bytes % DC_MIB == 0 ? json_sprintf("%" PRIu64 "Mi", bytes >> 20)
                               : json_sprintf("%" PRIu64, bytes);
}
