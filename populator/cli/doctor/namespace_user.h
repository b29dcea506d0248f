// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/namespace_user.h - decant doctor for users who may not inspect Decant itself. */
#pragma once
#include "cli/doctor/check.h"

/* Whether the user can neither search the cluster for Decant, nor see it in --namespace. */
bool cli_is_namespace_user(struct cli_session *session);
/*
 * Check that Decant works for the session's namespace. `s` receives the objects that were read.
 */
void cli_check_user_namespace(struct cli_session *session, struct cli_observation *s,
                              struct cli_findings *f);
