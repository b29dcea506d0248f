// SPDX-License-Identifier: Apache-2.0
/*
 * agents/errors.h - errors of agents as fields: in memory, on a hidden claim, and in a status.
 *
 * What an agent or a controller of version 0.1 has said in sentences alone gets its fields here.
 */
#pragma once
#include "base/text/json.h"
#include "plan/plan.h"

/* An agent or a pod refuses a call: may it accept the same one later? */
bool dc_call_passes(enum dc_err_kind kind);
/* What *err says beside its kind and its text. */
struct dc_cause dc_cause_of(const struct dc_err *err);

/* status.error of a Population or an Import; a new reference, NULL: out of memory. */
json_t *dc_error_make(const char *reason, const char *message, struct dc_cause cause);
struct dc_cause dc_error_cause(const json_t *error);
/* The same of the error that a report tells of; NULL too: it tells of none. */
json_t *dc_error_of_report(const struct dc_report *report);

/*
 * The annotation "failed" of a hidden claim, {reason, message, error}, a new reference. `error` is as above, or empty.
 * Where it is read, "passes" is true if what was wrong may have passed. NULL: there is none, or it cannot be read.
 */
json_t *dc_failure_make(const struct dc_report *report);
json_t *dc_failure_read(const json_t *hidden);
