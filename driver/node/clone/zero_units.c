// SPDX-License-Identifier: Apache-2.0
/* node/clone/zero_units.c - leaves the zeros out of a ReadVolumeResponse's data. */
#include "node/clone/zero_units.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "export/volume_call.h"
#include "node/clone/clone.h"

#define UNITS 64
#define UNIT  ((size_t)8 * 1024)

_Static_assert(DC_READ_VOLUME_MAX == UNITS * UNIT, "zero_units has a bit for each unit");

void dc_zero_units_remove(Decant__V1alpha1__ReadVolumeResponse *r)
{
    uint8_t *data = r->data.data;
    size_t kept = 0;

    for (size_t at = 0; at < r->data.len; at += UNIT) {
        const size_t len = DC_MIN(r->data.len - at, UNIT);

        if (len == UNIT && dc_all_zero(data + at, len)) {
            r->zero_units |= UINT64_C(1) << at / UNIT;
            continue;
        }
        if (kept < at)
            memcpy(data + kept, data + at, len);
        kept += len;
    }
    r->data.len = kept;
}

int dc_zero_units_restore(Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    const size_t total = r->data.len + (size_t)__builtin_popcountll(r->zero_units) * UNIT;

    if (total > DC_READ_VOLUME_MAX ||
        (total < DC_READ_VOLUME_MAX && r->zero_units >> total / UNIT != 0))
        return dc_fail_invalid_reply("amount of data", err);
    if (r->zero_units == 0)
        return 0;
    uint8_t *data = malloc(total);
    if (!data)
        return dc_fail(err, DC_NO_MEMORY, 0, "data of the volume");
    for (size_t at = 0, taken = 0; at < total; at += UNIT) {
        const size_t len = DC_MIN(total - at, UNIT);

        if (r->zero_units >> at / UNIT & 1) {
            memset(data + at, 0, len);
        } else {
            memcpy(data + at, r->data.data + taken, len);
            taken += len;
        }
    }
    free(r->data.data);
    r->data = (ProtobufCBinaryData){.len = total, .data = data};
    r->zero_units = 0;
    return 0;
}
