// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/record_content.h - passes the content record on to the user's PVC. Each step
 * extends a write that is needed anyway. The record is left out if memory runs out.
 */
#pragma once
#include "claims/apply/apply.h"

/*
 * Adds the record to a new temporary PVC. `version` is the one that the fill must find, or "".
 */
void dc_record_content_on_temporary_pvc(const struct dc_action_run *run, const char *version,
                                        json_t *temporary_pvc);
/* Extends the JSON Patch that rebinds the PV. */
void dc_record_content_on_volume(const struct dc_action_run *run, json_t *ops);
/* Extends the JSON Patch that removes our finalizer from the user's PVC. */
void dc_record_content_on_claim(const struct dc_action_run *run, json_t *ops);
