// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/read_reports.h - reports how much a backup had to read, and the changes that
 * were found in data that seemed unchanged. Field names are defined in
 * deploy/crds/volumeexports.yaml.
 */
#pragma once
#include "proto/decant.pb-c.h"
#include "runtime/frame/reconciler.h"

/*
 * Builds `reads` for a stored volume, or returns NULL if the agent has sent no summary.
 * `driver` is that of its snapshot, and `obstacle` is why that gave no changes. Both may be "".
 */
json_t *dc_ex_describe_reads(const Decant__V1alpha1__ExportStatus *status, const char *driver,
                             const char *obstacle);
/* Builds status.push.reads from status.push.volumes, or returns NULL if none has `reads`. */
json_t *dc_ex_sum_reads(const json_t *volumes);

/*
 * Sets out->status.hiddenChanges to the export's earlier ones and those in `push`, which is the
 * status.push of `backup` or NULL, unless the user has acknowledged them. Warns of new ones.
 */
void dc_ex_report_hidden_changes(const json_t *export, const char *backup, const json_t *push,
                                 struct dc_outcome *out);
/* Adds lastReads and hiddenChanges to a scheduled export's status. `child` may be NULL. */
void dc_ex_report_child_reads(const json_t *export, const json_t *child,
                              struct dc_outcome *out);
