// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/controllers.h - the controllers of a process: which of them run, and why
 * others do not.
 */
#pragma once
#include "base/program/opts.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "runtime/frame/controller.h"
#include "runtime/process/runtime.h"

struct dc_controllers;

/* How soon new roles are noticed, and a new kind where CRDs may not be watched. */
#define DC_CONTROLLERS_LOOK_MS 2000

/*
 * Start each that is not disabled and can run; look again and again at the kinds of the others. All is
 * borrowed.
 */
int dc_controllers_start(struct dc_runtime *rt, const struct dc_controller_entry *entries,
                         const struct dc_opt_list *disabled, struct dc_controllers **ret,
                         struct dc_err *err);
void dc_controllers_measure(struct dc_controllers *all);
/* Append a line for each reason why this process could not lead yet. On any thread. */
void dc_controllers_report_unready(const struct dc_controllers *all, struct dc_buf *ret);
/* The loop must not run any more. What is under way goes on in the cluster; NULL is allowed. */
void dc_controllers_stop(struct dc_controllers *all);
