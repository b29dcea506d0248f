// SPDX-License-Identifier: Apache-2.0
/*
 * push/sandboxed_push.h - runs a push in a sandboxed child that can access only the disk and
 * the server.
 */
#pragma once
#include "decant/err.h"
#include "push/push.h"
#include "sandbox/sandbox.h"
#include "sandbox/task.h"

extern const struct dc_task dc_push_task;

/* Runs dc_push_to_bucket() or dc_push_to_registry(), depending on the kind of spec->to. */
int dc_push(const struct dc_sandbox_options *options, const struct dc_push_spec *spec,
            struct dc_push_result *ret, struct dc_err *err);
