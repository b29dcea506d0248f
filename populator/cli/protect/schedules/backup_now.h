// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/backup_now.h - requests a snapshot from an existing schedule. */
#pragma once
#include "cli/common/cluster_session.h"
#include "schedules/scheduled_snapshot.h"

/*
 * Request a snapshot that contains everything written so far, and wait until it is complete.
 * `ret_name` receives the name of its WorkloadSnapshot. Fails with DC_PRECONDITION if the
 * snapshot fails or is degraded.
 */
int cli_take_requested_snapshot(struct cli_session *s, const char *schedule,
                                char ret_name[DC_SCHEDULED_NAME_SIZE], struct dc_err *err);
