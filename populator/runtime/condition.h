// SPDX-License-Identifier: Apache-2.0
/* runtime/condition.h - builds status conditions in the format of CDI's kinds. */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/*
 * Return a new condition, or NULL if its text is not valid UTF-8. `before` is the previous
 * array of conditions or NULL, whose timestamps are kept if nothing changed. `now` is an
 * RFC 3339 time.
 */
json_t *dc_condition_make(const char *type, bool is, const char *reason, const char *message,
                          const json_t *before, const char *now);

/*
 * Add or replace a condition in `status`, without CDI's lastHeartbeatTime. `value` is "True",
 * "False" or "Unknown". Returns false if `status` is NULL or the text is not valid UTF-8.
 */
bool dc_condition_put(json_t *status, const char *type, const char *value, const char *reason,
                      const char *message, const char *now);
void dc_condition_remove(json_t *status, const char *type);

/* Returns the condition WorkloadReady if it is Unknown or False, and otherwise NULL. */
const json_t *dc_readiness_find_unmet(const json_t *operation);

/* Whether the observedGeneration of a status or a condition equals the object's generation. */
bool dc_describes_generation(const json_t *report, const json_t *object);
