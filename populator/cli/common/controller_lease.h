// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/controller_lease.h - uses the leader election Lease to see if a controller runs.
 */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * Return the milliseconds since the Lease expired, allowing for clock skew, or a negative value
 * if it is still held. Returns `now_ms` if it has no holder or no valid renewTime.
 */
int64_t cli_lease_stale_ms(const json_t *lease, int64_t now_ms);
/*
 * Find the most recently renewed Lease in any namespace, which all users may read. The caller
 * releases *ret with cli_api_call_done().
 */
void cli_find_controller_lease(struct cli_session *s, struct cli_api_call *ret);
/* Whether the result of cli_find_controller_lease() shows that no controller is running. */
bool cli_is_controller_stopped(const struct cli_api_call *lease, int64_t now_ms);
