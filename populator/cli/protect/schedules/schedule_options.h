// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/schedule_options.h - the name, --cron and --include of a schedule. */
#pragma once
#include "cli/common/cluster_session.h"

struct cli_schedule_traits {
    bool has_bucket, is_encrypted;
    bool has_only_claims; /* Its source is one or more PVCs, rather than a workload. */
};

/* Returns the name for the scheduled WorkloadSnapshot and its VolumeExport. */
const char *cli_get_schedule_name(const struct cli_settings *s);
int cli_check_cron(const struct cli_settings *s, struct dc_err *err);
/* Lists the existing PVCs that a snapshot with this spec.source does not exclude. */
int cli_list_included_pvcs(struct cli_session *s, const json_t *source, json_t **ret,
                           struct dc_err *err);
/* Returns the traits of the new schedule that the command line describes. */
struct cli_schedule_traits cli_get_schedule_traits(const struct cli_settings *s);
/* Checks that --include and --exclude are valid for such a schedule. */
int cli_check_related_kinds(const struct cli_settings *s, const struct cli_schedule_traits *t,
                            struct dc_err *err);
/* Whether the VolumeExport already includes every kind of --include, and none of --exclude. */
bool cli_has_related_kinds(const struct cli_settings *s, const json_t *export);
/*
 * Sets spec.include of a new VolumeExport to all that the pods need and its backups may
 * contain, as modified by the options.
 */
void cli_init_related_kinds(const struct cli_settings *s, json_t *export);
/*
 * Sets spec.include in a merge patch for the VolumeExport `stored`, if the options change it.
 */
void cli_change_related_kinds(const struct cli_settings *s, const json_t *stored,
                              json_t *patch);
