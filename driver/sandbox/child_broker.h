// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/child_broker.h - the child's interface to its parent. These functions exit the
 * process if the parent is gone.
 */
#pragma once
#include "base/system/sandbox_broker.h"
#include "sandbox/messages.h"

extern const struct dc_broker sandbox_broker;

/*
 * Registers a fill, so that requests can be matched to `job` by its paths. `spec` is borrowed.
 * Pass NULL when the fill ends.
 */
void sandbox_broker_set_fill(unsigned job, const struct dc_fill_spec *spec);
/* Handles SANDBOX_WAKE: tells the engine that the fed source may have more data. */
void sandbox_broker_wake_fed_source(void);

/* Returns the memory shared with the parent, or NULL if it cannot be mapped. Thread-safe. */
struct sandbox_shared_buffer *sandbox_get_shared_buffer(void);
/*
 * Sends a request and waits for the response. Returns the attached file descriptor, or -1 with
 * errno set. Thread-safe.
 */
int sandbox_ask_parent(const struct sandbox_message *m, struct sandbox_response *ret);
/* Sends a message that has no response. Thread-safe. */
void sandbox_notify_parent(const struct sandbox_message *m);
/*
 * Reads a whole memfd into a NUL-terminated buffer, which the caller frees. Returns NULL on
 * error.
 */
char *sandbox_read_memory_file(int fd, size_t *ret_len);
