// SPDX-License-Identifier: Apache-2.0
/* base/volume/read_summary.h - how much of a volume a backup had to read. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* See ReadSummary in decant.proto for the meaning of these fields. */
struct dc_read_summary {
    uint64_t files_read, files_changed, files_recent, files_skipped;
    uint64_t bytes_skipped;
    char full_read_reason[256];
    bool found_hidden_change;
};
