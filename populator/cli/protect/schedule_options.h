// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedule_options.h - the name, --cron and --include of a schedule. */
#pragma once
#include "cli/common/cluster_session.h"

struct cli_schedule_traits {
    bool has_bucket, is_encrypted;
    bool has_only_claims; /* Its source is one or more PVCs, rather than a workload. */
};

/* Returns the name for the scheduled WorkloadSnapshot and its VolumeExport. */
const char *cli_get_schedule_name(const struct cli_settings *s);
int cli_check_cron(const struct cli_settings *s, struct dc_err *err);
/* Checks that --include and --exclude are valid for such a schedule. */
int cli_check_related_kinds(const struct cli_settings *s, const struct cli_schedule_traits *t,
                            struct dc_err *err);
/* Whether the VolumeExport already includes every kind of --include. */
bool cli_includes_related_kinds(const struct cli_settings *s, const json_t *export);
/*
 * Sets spec.include in `export`, which is a new VolumeExport if `stored` is NULL, and otherwise
 * a merge patch for `stored`. Kinds that the options do not mention stay. Returns false if out
 * of memory.
 */
bool cli_set_related_kinds(const struct cli_settings *s, const json_t *stored, json_t *export);
