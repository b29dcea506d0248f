// SPDX-License-Identifier: Apache-2.0
/* runtime/condition.c - builds a status condition, preserving unchanged timestamps. */
#include "runtime/condition.h"

json_t *dc_condition_make(const char *type, bool is, const char *reason, const char *message,
                          const json_t *before, const char *now)
{
    const char *status = is ? "True" : "False";
    const json_t *condition = dc_json_find(before, "type", type);
    const char *since = now, *heard = now;

    if (condition && dc_json_text_is(condition, "status", status)) {
        since = dc_json_text_or_empty(condition, "lastTransitionTime");
        if (dc_json_text_is(condition, "reason", reason) &&
            dc_json_text_is(condition, "message", message))
            heard = dc_json_text_or_empty(condition, "lastHeartbeatTime");
    }
    return json_pack("{ss ss ss ss ss ss}", "type", type, "status", status, "reason", reason,
                     "message", message, "lastTransitionTime", since, "lastHeartbeatTime",
                     heard);
}
