// SPDX-License-Identifier: Apache-2.0
/* exports/retry.h - start a step of an export, and try again later when it fails. */
#pragma once
#include "exports/control.h"

/* done gets e. A request that lacks the body which its verb needs counts as a lack of memory. */
void dc_ex_start_request(struct dc_ex_entry *e, const struct dc_kube_request *request,
                         dc_kube_done_fn *done);
/* For trouble that only the log needs to tell of. */
void dc_ex_retry_later(struct dc_ex_entry *e, const struct dc_err *err);
/* The status tells of it, and the plan waits before it tries again, longer each time. */
void dc_ex_note_failure(struct dc_ex_memory *m, const char *reason, const char *text);
/* The same for the volume whose turn it is; this ends the step. */
void dc_ex_fail_step(struct dc_ex_entry *e, const char *reason, const char *text);
