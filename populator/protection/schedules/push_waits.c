// SPDX-License-Identifier: Apache-2.0
/* schedules/push_waits.c - reads from a VolumeExport why its push waits. */
#include "schedules/push_waits.h"

#include "base/num.h"

const char *dc_get_push_wait(const json_t *export)
{
    static const char *const reasons[] = {DC_EX_QUEUED_REASON, DC_EX_WAITING_FOR_MEMORY,
                                          DC_EX_QUEUE_STALLED, DC_EX_WAITING_FOR_DESTINATION,
                                          DC_EX_WAITING_FOR_QUOTA};
    const json_t *ready = dc_json_condition(export, "Ready");

    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (dc_json_text_is(ready, "reason", reasons[i]))
            return reasons[i];
    return NULL;
}
