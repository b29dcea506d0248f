// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_schedule.c - a cron expression, and the times that it matches. */
#include "fuzz/fuzz.h"
#include "runtime/schedule/schedule.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\n');
    const int64_t after_s = 1800000000 + (int64_t)fuzz_choice(&data, &size) * 999983;
    struct dc_schedule s;
    struct dc_err err = {0};

    if (dc_schedule_parse(text, &s, &err) != 0) {
        assert(err.kind == DC_BAD_INPUT);
        return 0;
    }
    const int64_t next_s = dc_schedule_next(&s, after_s);
    assert(next_s > after_s && dc_schedule_overdue(&s, after_s, 0) >= next_s);
    if (next_s != DC_SCHEDULE_NEVER && s.every_s == 0)
        assert(next_s % 60 == 0 && dc_schedule_next(&s, next_s - 1) == next_s);
    return 0;
}
