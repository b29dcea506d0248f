// SPDX-License-Identifier: Apache-2.0
/* runtime/condition.c - builds a status condition, preserving unchanged timestamps. */
#include "runtime/condition.h"

#include "runtime/stop_names.h"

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

bool dc_condition_put(json_t *status, const char *type, const char *value, const char *reason,
                      const char *message, const char *now)
{
    json_t *old = dc_json_status_condition(status, type);
    json_t *condition = json_pack("{ss ss ss ss ss}", "type", type, "status", value, "reason",
                                  reason, "message", message, "lastTransitionTime",
                                  dc_json_text_is(old, "status", value)
                                      ? dc_json_text_or_empty(old, "lastTransitionTime")
                                      : now);

    return old ? json_object_update_new(old, condition) == 0
               : dc_json_append(status, "conditions", condition);
}

void dc_condition_remove(json_t *status, const char *type)
{
    json_t *all = json_object_get(status, "conditions");

    for (size_t i = 0; i < json_array_size(all); i++)
        if (dc_json_text_is(json_array_get(all, i), "type", type))
            (void)json_array_remove(all, i);
}

const json_t *dc_readiness_find_unmet(const json_t *operation)
{
    const json_t *condition = dc_json_condition(operation, DC_WORKLOAD_READY);

    return dc_json_text_is(condition, "status", "True") ? NULL : condition;
}

bool dc_describes_generation(const json_t *report, const json_t *object)
{
    return dc_json_int(report, "observedGeneration") ==
           dc_json_int(object, "metadata.generation");
}
