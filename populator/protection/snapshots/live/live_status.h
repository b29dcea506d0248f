// SPDX-License-Identifier: Apache-2.0
/* snapshots/live/live_status.h - what the status of a live snapshot records. */
#pragma once
#include "snapshots/plan.h"

/* Appends a PVC to status.volumes. `record` is from dc_ws_record_claim(), and is stolen. */
void dc_ws_add_live_volume(json_t *status, const json_t *claim, json_t *record,
                           const json_t *pods);
/*
 * Adds status.live and the indication LiveFiles to an initial status. Returns false, with a
 * refusal, if one of its volumes cannot be read live.
 */
bool dc_ws_begin_live(json_t *status, const struct dc_ws_findings *f,
                      struct dc_ws_refusal *refusal);
/* Carries out DC_WS_READ_LIVE and DC_WS_END_LIVE. `now` is an RFC 3339 time. */
void dc_ws_record_live_action(json_t *status, enum dc_ws_action action, const char *now);
