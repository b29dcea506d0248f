// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/idle_child.h - a child that is started in advance, because loading its libraries
 * takes longer than a small job.
 */
#pragma once
#include "sandbox/process.h"
#include "sandbox/requests.h"
#include "sandbox/sandbox.h"

/* Like dc_idle_child_fork(), with run() as the child's main function. */
struct dc_idle_child *sandbox_idle_child_fork(char **argv, void (*run)(void));
/*
 * Hands the job of `r` to the waiting child, whose io_uring replaces that of `r`. Returns false
 * and leaves `r` unchanged if `idle_child` is NULL or has no usable child.
 */
bool sandbox_idle_child_take(struct dc_idle_child *idle_child, struct sandbox_requests *r,
                             struct sandbox_process *ret);
/*
 * Starts a waiting child, unless there is one or `idle_child` is NULL. Ignores errors: the next
 * job starts its own child and reports them.
 */
void sandbox_idle_child_renew(struct dc_idle_child *idle_child);
