// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/controllers.h - starts the controllers that can run, and reports why others
 * cannot.
 */
#pragma once
#include "base/program/opts.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "runtime/frame/controller.h"
#include "runtime/process/runtime.h"

struct dc_controllers;

/* Polling interval for missing roles, and for missing CRDs if those cannot be watched. */
#define DC_CONTROLLERS_POLL_MS 2000

/*
 * Start each enabled controller as soon as its CRDs and roles are available. All arguments are
 * borrowed.
 */
int dc_controllers_start(struct dc_runtime *rt, const struct dc_controller_entry *entries,
                         const struct dc_opt_list *disabled, struct dc_controllers **ret,
                         struct dc_err *err);
void dc_controllers_measure(struct dc_controllers *all);
/*
 * Append a line for each reason why this process is not ready. May be called from any thread.
 */
void dc_controllers_report_unready(const struct dc_controllers *all, struct dc_buf *ret);
/*
 * Stop the controllers after the event loop has ended. Operations in the cluster continue.
 * `all` may be NULL.
 */
void dc_controllers_stop(struct dc_controllers *all);
