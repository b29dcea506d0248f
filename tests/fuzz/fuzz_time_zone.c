// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_time_zone.c - the file of a time zone. */
#include "base/time/time_zone.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dc_zone zone;

    if (!dc_zone_parse(data, size, &zone))
        return 0;
    for (int64_t t = 0; t < 5000000000; t += 99999999) {
        const struct dc_zone_span span = dc_zone_span_at(&zone, t);

        assert(span.from_s <= t && t < span.until_s);
        assert(abs(span.offset_s) < 26 * 3600);
    }
    return 0;
}
