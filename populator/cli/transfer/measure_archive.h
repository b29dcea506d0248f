// SPDX-License-Identifier: Apache-2.0
/* cli/transfer/measure_archive.h - measures the contents of a local archive, in a sandbox. */
#pragma once
#include "cli/common/cluster_session.h"
#include "sandbox/task.h"

struct cli_survey {
    uint64_t bytes, entries, disks;
};

extern const struct dc_task cli_survey_task;

/*
 * Count the bytes, entries and disk images in the archive at `path`. With `stops_at_disk`, stop
 * at the first entry that is named like a disk image.
 */
int cli_survey_archive(struct cli_session *s, const char *path, bool stops_at_disk,
                       struct cli_survey *ret, struct dc_err *err);
