// SPDX-License-Identifier: Apache-2.0
/*
 * restores/kept_limit.h - checks that a namespace has room for the PVs that a restore keeps.
 *
 * Kubernetes charges quota only for PVCs, so this adds the kept PVs. Without a quota or a limit
 * on their size, a PVC may have DC_WR_KEPT_PER_PVC of them. The policy decant-kept-volumes
 * applies the same quota to the PVCs that are created later.
 */
#pragma once
#include "restores/restores.h"

#define DC_WR_KEPT_PER_PVC 5

/*
 * Sets s->observed.limit_problem if the old PVs do not fit. An undo that only binds existing
 * PVs always fits. It needs s->view, which it marks as incomplete if another restore's status
 * lacks the manifest of a PVC.
 */
void dc_wr_check_kept_limit(struct dc_wr_observation *s);
