// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/turns.h - lets one operation at a time copy the volumes of a node's stopped pods.
 * Simultaneous copies would share the disk, and each workload would be down for all of them.
 *
 * If another operation involves the same node, a prepared operation first stores the condition
 * Queued. It proceeds when none is copying or was queued earlier. Turns only shorten the
 * downtime; lock.h protects the data. The controller must watch both kinds of operations.
 */
#pragma once
#include "runtime/frame/view.h"

/* After this long in the queue, an operation proceeds without its turn. */
#define DC_TURN_WAIT_MAX_S 21600

bool dc_turn_must_wait(struct dc_view *v, const json_t *operation);
bool dc_turn_is_queued(const json_t *operation);
/* Returns the Unix time at which the operation last joined or left the queue, or 0. */
int64_t dc_turn_get_time(const json_t *operation);
/* Joins or leaves the queue. */
void dc_turn_set_queued(json_t *status, bool is_queued, int64_t wall_ms);
