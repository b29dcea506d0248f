// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/schedule.h - sets up a schedule and its export, for decant schedule and
 * backup.
 */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * Open the session unless it is open, create the objects that the command line describes, and
 * wait for the controller's checks. Without --cron, the schedule runs only on request. With
 * --dry-run, the objects are only printed. Returns 1 if existing objects keep settings that the
 * options lack. After a failure, returns -1, and *ret_code is for cli_finish().
 */
int cli_set_up_schedule(struct cli_session *session, const struct cli_settings *s,
                        enum copy_exit *ret_code, struct dc_err *err);
/* Set *ret to the manifest of the WorkloadSnapshot that the command line describes. */
int cli_make_schedule(const struct cli_settings *s, const char *ns, json_t **ret,
                      struct dc_err *err);
