// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/paused_copy.h - an exact Clone that is prepared while its source's workload runs.
 *
 * While its PVC has DC_ANNOTATION_COPY_PAUSED, the populator provisions the volume and sends
 * the worker pod as a dry run, but copies nothing. In these functions, `population` is the
 * Population of that PVC, or NULL.
 */
#pragma once
#include "runtime/frame/reconciler.h"

bool dc_copy_is_paused(const json_t *claim);
/* Call only while the stop is held. */
void dc_copy_resume(const json_t *claim, struct dc_outcome *out);

/* Whether the copy waits only for its source. */
bool dc_copy_is_prepared(const json_t *population);
/* Whether the API server would reject the objects that read the source. */
bool dc_copy_is_rejected(const json_t *population);
/*
 * Whether the copy's errors are to be ignored. A driver that needs many minutes for a volume
 * reports errors until it is done, and waiting for it is harmless while the workload runs.
 */
bool dc_copy_awaits_driver(const json_t *operation, const json_t *population);
/* Returns for how long the copy may keep failing before the operation gives it up. */
int64_t dc_copy_get_failure_limit_ms(const json_t *operation, const json_t *population);
