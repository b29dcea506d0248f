// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/live_objects.h - confirms that the watch caches are current for a few objects.
 */
#pragma once
#include "claims/apply/apply.h"
#include "claims/apply/rebind_check.h"

/*
 * Returns true if the live objects are as expected, and false while they are being read or if
 * they differ.
 */
bool dc_verify_live_objects(struct dc_action_run *run, const struct dc_rebind_check *checks,
                            size_t n);
