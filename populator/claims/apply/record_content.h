// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/record_content.h - passes the annotation that records a volume's source (the
 * content record) from the temporary PVC to the PV, and on to the user's PVC.
 *
 * The record is added to API requests that are sent anyway, and is left out if it is not UTF-8.
 */
#pragma once
#include "claims/apply/apply.h"

/*
 * Adds the content record to a new temporary PVC. `version` is the version that the source must
 * have when it is read, or "".
 */
void dc_record_content_on_temporary_pvc(const struct dc_action_run *run, const char *version,
                                        json_t *temporary_pvc);
/* Adds the content record, with the digest and time, to the JSON Patch that rebinds the PV. */
void dc_record_content_on_volume(const struct dc_action_run *run, json_t *ops);
/*
 * After a success, adds the PV's content record to the JSON Patch that removes our finalizer
 * from the user's PVC.
 */
void dc_record_content_on_claim(const struct dc_action_run *run, json_t *ops);
