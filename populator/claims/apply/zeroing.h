// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/zeroing.h - decides which parts of a Block volume need not be zeroed when it is
 * populated, and reports slow zeroing.
 */
#pragma once
#include "claims/apply/apply.h"

struct dc_zeroing {
    bool reads_as_zeros; /* No zeros need to be written. */
    bool tail_is_exempt; /* The space beyond the image need not be zeroed. */
};

/*
 * Returns which parts of the volume need not be zeroed. Call it once for each StartFill with a
 * volume, because the volume may count as written afterwards.
 */
struct dc_zeroing dc_choose_zeroing(const struct dc_action_run *run);

/* Adds one event for each attempt in which zeroing beyond the image takes over a minute. */
void dc_report_slow_zeroing(const struct dc_action_run *run);

/*
 * Turns `req` into a request to zero the part of a CSI clone beyond its source's size. `req`
 * then points to `space`.
 */
void dc_request_added_space(const struct dc_observation *s, Decant__V1alpha1__AddedSpace *space,
                            Decant__V1alpha1__StartFillRequest *req);
