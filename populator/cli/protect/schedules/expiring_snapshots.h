// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/expiring_snapshots.h - the snapshots that a lower --keep would delete.
 */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * List the schedule's snapshots that expire if it keeps only `keep`, and call cli_confirm() if
 * there are any.
 */
int cli_confirm_expiring_snapshots(struct cli_session *s, const json_t *schedule, size_t keep,
                                   struct dc_err *err);
