// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/observe_stuck_objects.h - reads what cli_check_stuck_objects() needs. */
#pragma once
#include "cli/doctor/check.h"

/*
 * Read the objects, events and gateway errors for cli_check_stuck_objects(). Call after the
 * pods have been listed.
 */
void cli_observe_stuck(struct cli_session *session, struct cli_observation *s);
void cli_observed_stuck_done(struct cli_observation *s);
