// SPDX-License-Identifier: Apache-2.0
/* cli/common/stale_failure.h - recognizes a failure that predates the user's correction. */
#pragma once
#include "cli/common/wait.h"

#define CLI_AWAITS_ATTEMPT "waiting for the new attempt"

/*
 * Whether the retry annotation, the source or its Secrets differ from status.failedWith of the
 * Population. Objects that the user may not read count as unchanged.
 */
bool cli_failure_is_stale(struct cli_session *s, const json_t *claim, const json_t *population);
/*
 * Wait while the PVC's status shows a failure from before the user's correction. Returns true
 * if the status may have changed.
 */
bool cli_skip_stale_failure(struct cli_session *s, struct dc_err *err);
