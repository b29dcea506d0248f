// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/unchanged_claims.h - the PVCs that a recovery leaves alone. */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * Removes the PVCs that a restore would leave unchanged from a backup's manifests, together
 * with their Imports, and tells the user. It never removes all of them.
 */
void backups_drop_unchanged_claims(struct cli_session *s, json_t *documents);
