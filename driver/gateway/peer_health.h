// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/peer_health.h - how long this process has failed to reach the API server and the
 * agents.
 *
 * HTTP status codes do not show this, because 503 also tells a client that its volume is not
 * ready yet. Any thread may call these functions.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum dc_gw_peer { DC_GW_API_SERVER, DC_GW_AGENTS };

void dc_gw_record_call(enum dc_gw_peer peer, bool responded);
/*
 * Returns the seconds between the first and last failure since the last success, or 0 if there
 * is no recent failure.
 */
uint64_t dc_gw_get_failing_s(enum dc_gw_peer peer);
