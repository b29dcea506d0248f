// SPDX-License-Identifier: Apache-2.0
/* cli/protect/space_checks.h - checks whether copies fit, while the workload still runs. */
#pragma once
#include "cli/common/cluster_session.h"
#include "restores/sources.h"

/*
 * Fail if the files evidently do not fit into `volume`, an entry of status.volumes. The copy
 * checks this too, but only once the workload has stopped.
 */
int cli_check_fit(struct cli_session *s, const json_t *volume, const struct dc_wr_findings *f,
                  struct dc_err *err);
/* Return the least that the PVC's files take according to a kubelet's statistics, or 0. */
uint64_t cli_estimate_used_bytes(const json_t *summary, const json_t *claim);

/*
 * Fail if a disk that volumes share, as with local-path, evidently has no room for copies of
 * the PVCs of `source`, which is the spec.source of a WorkloadSnapshot.
 */
int cli_check_room_for_copies(struct cli_session *s, const json_t *source, struct dc_err *err);
