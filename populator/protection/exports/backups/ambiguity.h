// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/ambiguity.h - the Unambiguous condition, which reports in advance whether
 * restoring a lost PVC would select this export's latest backup.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Sets the condition, and emits an event when a problem appears. `in_bucket` is the problem
 * that the last sync found, "" for none, or NULL if this process has not read the bucket.
 */
void dc_ex_report_ambiguity(struct dc_view *v, const json_t *export, const char *in_bucket,
                            struct dc_outcome *out);
