// SPDX-License-Identifier: Apache-2.0
/* fill/verify.h - reading back what was written. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "sink/readback.h"

struct verification {
    struct dc_readback *readback; /* NULL: none is under way */
    bool done;
    uint64_t bytes;    /* to be read          */
    uint64_t verified; /* of these, at the end */
};
