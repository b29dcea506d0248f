// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/snapshots/snapshot_spec.h - what decant snapshot, schedule and backup have in
 * common.
 */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * Build a WorkloadSnapshot's spec.source and spec.copy from the command line. Fails with
 * DC_BAD_INPUT.
 */
int cli_make_snapshot_spec(const struct cli_settings *s, json_t **ret, struct dc_err *err);
/* Check that there is storage for the copies that --stop takes, and that --rolling is known. */
int cli_check_copies(struct cli_session *s, const json_t *spec, struct dc_err *err);
/* Check that Decant may stop workloads in the namespace. */
int cli_require_stop_role(struct cli_session *s, struct dc_err *err);
/* If the options set spec.copy, run both of these checks. */
int cli_check_stop(struct cli_session *s, const json_t *spec, struct dc_err *err);

/* --rolling alone changes a schedule that already has spec.copy. */
static inline bool cli_sets_copy(const struct cli_settings *s)
{
    return s->stop || s->rolling != CLI_ROLLING_UNCHANGED;
}

/* Fail if an option is given that requires --stop. */
int cli_check_copy_options(const struct cli_settings *s, struct dc_err *err);
/* Return spec.copy for --stop and its options. */
json_t *cli_make_copy(const struct cli_settings *s);
