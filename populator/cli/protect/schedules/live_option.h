// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/live_option.h - the checks of --live, before anything is changed. */
#pragma once
#include "cli/common/cluster_session.h"

/* Fails with DC_BAD_INPUT if the command's argument, such as "vm/NAME", is a VM. */
int cli_check_live_source(const char *argument, struct dc_err *err);
/* Fails with DC_UNSUPPORTED if an existing PVC of this spec.source cannot be read live. */
int cli_check_live_pvcs(struct cli_session *s, const json_t *source, struct dc_err *err);
/* Checks that an existing schedule can change to live backups. */
int cli_check_live_schedule(struct cli_session *s, const json_t *schedule, bool has_bucket,
                            struct dc_err *err);
/* Returns spec.copy for a merge patch, which also removes the settings of --stop. */
json_t *cli_make_live_patch(void);
