// SPDX-License-Identifier: Apache-2.0
/* cli/protect/space_checks.h - checks whether copies fit, while the workload still runs. */
#pragma once
#include "cli/common/cluster_session.h"
#include "restores/sources.h"

/*
 * Measure the files of `volumes`, the planned status.volumes of `move`. Fail if a path is too
 * long, or if they evidently do not fit into the size that the user chose. Without such a size,
 * annotate `move` with the results, so that the controller can choose one before the stop.
 */
int cli_check_fit(struct cli_session *s, json_t *move, const json_t *volumes,
                  const struct dc_wr_findings *f, struct dc_err *err);
/* Return the least that the PVC's files take according to a kubelet's statistics, or 0. */
uint64_t cli_estimate_used_bytes(const json_t *summary, const json_t *claim);

/*
 * Fail if a WorkloadSnapshot with this spec evidently cannot copy its PVCs: a path is too long,
 * or a disk that volumes share, as with local-path, has no room.
 */
int cli_check_files_of_snapshot(struct cli_session *s, const json_t *spec, struct dc_err *err);
