// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/support/bundle.h - decant doctor --support-bundle: one archive to attach to a bug
 * report.
 */
#pragma once
#include "cli/doctor/check.h"

/*
 * Writes the file that the session's settings specify. Whatever cannot be read from the cluster
 * is listed in the archive, and is not an error.
 */
int cli_write_support_bundle(struct cli_session *session, const char *ns,
                             const char *volumes_ns, const struct cli_findings *findings,
                             struct dc_err *err);
