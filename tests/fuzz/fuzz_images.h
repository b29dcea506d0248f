// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_images.h - shared by the fuzzers of image formats: selects how an image is read. */
#pragma once
#include "base/num.h"
#include "fuzz/fuzz.h"
#include "lib/image_read.h"

/* Memory use grows with the volume, and larger volumes run no other code. */
#define VOLUME_MAX DC_MIB

static inline void ways_choose(unsigned choice, struct t_image_ways *ret)
{
    static const size_t fragments[] = {0, 7, 511, 4096};

    *ret = (struct t_image_ways){
        .fragment = fragments[choice % 4],
        .wait_every = choice & 4 ? 3 : 0,
        .keep = choice & 8,
        .keeps = choice & 8 ? 2 : 0,
        .block = choice & 16 ? 4096 : 512,
        .whole = (choice & 64) && !(choice & 32),
        .memory = choice & 128 ? 65536 : 0,
        .cap = 16384,
        .threads = 1,
    };
}
