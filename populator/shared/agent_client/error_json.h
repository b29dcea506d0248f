// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/error_json.h - converts agents' errors to and from the JSON in
 * annotations and statuses.
 *
 * Version 0.1 stored only a message. The structured fields of such errors are recovered from
 * their text.
 */
#pragma once
#include "base/text/json.h"
#include "plan/plan.h"

/*
 * Returns whether an agent or worker that rejected a call with this error may accept it later.
 */
bool dc_call_error_is_transient(enum dc_err_kind kind);
/* Returns the structured details of an error, such as its remedy and HTTP status. */
struct dc_cause dc_get_error_details(const struct dc_err *err);

/*
 * Builds status.error for a Population or an Import. Returns a new reference, or NULL if
 * `reason` is not valid UTF-8.
 */
json_t *dc_error_make(const char *reason, const char *message, struct dc_cause cause);
struct dc_cause dc_error_cause(const json_t *error);
/* Builds status.error from a report. Returns NULL if the report has no error. */
json_t *dc_error_of_report(const struct dc_report *report);

/*
 * These functions build and parse the temporary PVC's "failed" annotation, {reason, message,
 * error}. `error` has the form of status.error, or is empty. Parsing adds "passes": true if the
 * failure may have been transient. Both return a new reference, or NULL if there is no valid
 * value.
 */
json_t *dc_failure_make(const struct dc_report *report);
json_t *dc_failure_read(const json_t *temporary_pvc);
