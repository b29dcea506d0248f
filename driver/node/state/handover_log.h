// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/handover_log.h - records outside etcd which volumes were handed over to users.
 *
 * handovers.log in the state directory has one JSON object per line, with "version": 1 and the
 * fields of the Handover message. When full, it is rotated to handovers.log.1. These functions
 * are thread-safe.
 */
#pragma once
#include "base/text/json.h"

/* About 60,000 handovers. */
#define DC_HANDOVER_LOG_BYTES (16 << 20)

/* Appends `handover`, an object with a "key" member. The entry is durable on success. */
int dc_handover_log_add(const char *state_dir, const json_t *handover, struct dc_err *err);

/* Sets each member of `wanted` to the latest handover with that key, if there is one. */
int dc_handover_log_find(const char *state_dir, json_t *wanted, struct dc_err *err);
