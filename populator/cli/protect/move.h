// SPDX-License-Identifier: Apache-2.0
/* cli/protect/move.h - the parts of decant move. `status` is the move's initial status. */
#pragma once
#include <stdio.h>

#include "cli/common/cluster_session.h"
#include "restores/sources.h"

/* --- move_fit.c --- */

/*
 * Fail if the files evidently do not fit into `volume`, an entry of status.volumes. The copy
 * checks this too, but only once the workload has stopped.
 */
int cli_check_fit(struct cli_session *s, const json_t *volume, const struct dc_wr_findings *f,
                  struct dc_err *err);
/* Return the least that the PVC's files take according to a kubelet's statistics, or 0. */
uint64_t cli_estimate_used_bytes(const json_t *summary, const json_t *claim);

/* --- move_edits.c --- */

/* Print the edits that the target's manifests need after this move and all earlier ones. */
void cli_print_move_edits(FILE *out, const json_t *move, const json_t *status,
                          const struct dc_wr_findings *f, const char *kubectl_options);
