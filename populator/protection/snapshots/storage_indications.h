// SPDX-License-Identifier: Apache-2.0
/* snapshots/storage_indications.h - states what a snapshot lacks because of its storage. */
#pragma once
#include "snapshots/initial_status.h"

/* Adds to status.sourceIndications for status.volumes. */
void dc_ws_add_storage_indications(json_t *status, const struct dc_ws_findings *f,
                                   bool is_stopped);

/* Returns the message of the most serious of those indications, or NULL. */
const char *dc_ws_find_storage_warning(const json_t *status);

/* Returns a clause about the state of volumes that were captured while in use. */
const char *dc_ws_describe_consistency(const json_t *status);
