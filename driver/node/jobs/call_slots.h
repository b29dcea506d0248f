// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/call_slots.h - shares the agent's capacity for calls to buckets between namespaces.
 *
 * A call to a server that does not respond holds a child process, a thread and one of the
 * streams of the controller's connection until it times out.
 */
#pragma once
#include "node/jobs/table.h"

/* Half of a connection's streams. One namespace may use half of these. */
#define DC_CALL_SLOTS 64

struct dc_call_slot {
    const char *tenant; /* Set by the caller. "" if it is unknown. */
    LIST_ENTRY(dc_call_slot) link;
};

/* Waits up to `timeout_ms` for a slot, and then fails with DC_BUSY. */
int dc_call_slot_acquire(struct dc_table *t, struct dc_call_slot *slot, uint32_t timeout_ms,
                         struct dc_err *err);
void dc_call_slot_release(struct dc_table *t, struct dc_call_slot *slot);
