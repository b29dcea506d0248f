// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/groups.h - divides the PVCs of a move or a rolling snapshot by the pods that use
 * them, so that the operation can stop one group of pods at a time (I30).
 *
 * Each entry of status.volumes has the number of its group, and the stop's section of the
 * status (see stop.h) has that of the current one. Both default to 0, so any other operation
 * has a single group. The policies in deploy/rbac/admission-stops.yaml read the same fields.
 */
#pragma once
#include "base/text/json.h"

enum dc_group_turn { DC_GROUP_CURRENT, DC_GROUP_LATER, DC_GROUP_DONE };

int64_t dc_group_get_current(const json_t *status);
int64_t dc_group_count(const json_t *status);
/* `volume` is an entry of status.volumes. */
enum dc_group_turn dc_group_get_turn(const json_t *status, const json_t *volume);

static inline bool dc_group_has_next(const json_t *status)
{
    return dc_group_get_current(status) + 1 < dc_group_count(status);
}

/*
 * Numbers the groups. PVCs that nothing uses come first, and then the replicas from the last to
 * the first, as in a rolling update. `workloads` covers pods that are missing at the moment.
 */
void dc_group_assign(json_t *status, const json_t *workloads, const json_t *pods);
void dc_group_advance(json_t *status);
