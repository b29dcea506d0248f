// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/exceptions.h - finds out whether a backup schedule still needs the exceptions
 * of shared/volumes/upgrade_exception.h.
 *
 * Only an agent knows what the bucket's host resolves to. So while a schedule has the exception
 * for its destination, it regularly requests an object to which that does not apply.
 */
#pragma once
#include "exports/export/bucket_calls.h"

/* Adds the exceptions to out->status. `child` may be NULL. */
void dc_ex_report_exceptions(struct dc_view *v, const json_t *export, const json_t *child,
                             struct dc_outcome *out);
