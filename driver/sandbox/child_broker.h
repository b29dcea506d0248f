// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/child_broker.h - the child's interface to its parent. These functions exit the
 * process if the parent is gone.
 */
#pragma once
#include "base/system/sandbox_broker.h"
#include "sandbox/messages.h"

extern const struct dc_broker confine_broker;

/*
 * Registers a fill, so that requests can be matched to `job` by its paths. `spec` is borrowed.
 * Pass NULL when the fill ends.
 */
void confine_broker_set_fill(unsigned job, const struct dc_fill_spec *spec);
/* Handles CONFINE_WAKE: tells the engine that the push source may have more data. */
void confine_broker_wake_inlet(void);

/* Returns the memory shared with the parent, or NULL if it cannot be mapped. Thread-safe. */
struct confine_window *confine_get_window(void);
/*
 * Sends a request and waits for the response. Returns the attached file descriptor, or -1 with
 * errno set. Thread-safe.
 */
int confine_ask_parent(const struct confine_message *m, struct confine_answer *ret);
/* Sends a message that has no response. Thread-safe. */
void confine_tell_parent(const struct confine_message *m);
/*
 * Reads a whole memfd into a NUL-terminated buffer, which the caller frees. Returns NULL on
 * error.
 */
char *confine_read_memory_file(int fd, size_t *ret_len);
