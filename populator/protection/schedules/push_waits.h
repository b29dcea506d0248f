// SPDX-License-Identifier: Apache-2.0
/* schedules/push_waits.h - the reasons for which a VolumeExport's running push waits. */
#pragma once
#include "base/text/json.h"

#define DC_EX_QUEUED_REASON           "Queued"
#define DC_EX_QUEUE_STALLED           "QueueStalled"
#define DC_EX_WAITING_FOR_MEMORY      "WaitingForMemory"
#define DC_EX_WAITING_FOR_DESTINATION "WaitingForDestination"
#define DC_EX_WAITING_FOR_QUOTA       "WaitingForQuota"

/* Returns why the export's push waits, as a static string, or NULL. `export` may be NULL. */
const char *dc_get_push_wait(const json_t *export);
