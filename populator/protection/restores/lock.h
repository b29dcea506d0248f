// SPDX-License-Identifier: Apache-2.0
/*
 * restores/lock.h - one restore at a time for each claim and each workload. Pure.
 *
 * The lock is the status of a restore that is at work, which only the controller writes. Each restore writes its status first,
 * and lists the others from the API server before every action. So of two that begin at once, under whichever controllers,
 * at least one sees the other; and none acts while it sees one, unless it is replacing and the first of them.
 */
#pragma once
#include "base/json.h"

/* Whether it has claims or a workload to itself. */
bool dc_wr_holds_lock(const json_t *restore);

/*
 * Of restores, which are those of the namespace, the first other one that holds a claim of status.volumes or the target of
 * restore. NULL: none. Borrowed.
 */
const json_t *dc_wr_find_rival(const json_t *restore, const json_t *status,
                               const json_t *restores);
/* Whether a goes on, and b gives way. */
bool dc_wr_comes_first(const json_t *a, const json_t *b);
