// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/kept_settings.h - what a repeated setup leaves as it is. */
#pragma once
#include "cli/common/cluster_session.h"

/* The objects of a schedule, as they were found. Either may be NULL. */
struct cli_stored_schedule {
    const json_t *schedule, *export;
};

/*
 * Tells the user about each setting of the stored objects that new ones would not have.
 * `wanted_export` is the VolumeExport that the options describe, or NULL. Returns how many
 * there are.
 */
size_t cli_report_kept_settings(const struct cli_session *s, struct cli_stored_schedule stored,
                                const json_t *wanted_export);
