// SPDX-License-Identifier: Apache-2.0
/* confine/child_broker.h - how a child speaks to its parent. Without one it exits. */
#pragma once
#include "base/system/broker.h"
#include "confine/messages.h"

extern const struct dc_broker confine_broker;

/* The broker finds the job by the paths of spec, which is borrowed; NULL: it has ended. */
void confine_broker_set_fill(unsigned job, const struct dc_fill_spec *spec);
/* The parent has ordered WAKE. */
void confine_broker_wake_inlet(void);

/* The memory that both have; NULL: there is none. Any thread. */
struct confine_window *confine_get_window(void);
/* The descriptor that has come with the answer, or -1 with errno. Any thread. */
int confine_ask_parent(const struct confine_message *m, struct confine_answer *ret);
/* A message that is not answered. Any thread. */
void confine_tell_parent(const struct confine_message *m);
/* All of a file in memory, with a NUL behind it; from malloc. */
char *confine_read_memory_file(int fd, size_t *ret_len);
