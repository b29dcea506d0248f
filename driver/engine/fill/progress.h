// SPDX-License-Identifier: Apache-2.0
/* fill/progress.h - what a fill reports of itself. */
#pragma once
#include "fill/state.h"

/* shown: the state that users see. What has not changed since the last report stays. */
void progress_read(const struct dc_fill *f, enum dc_fill_state shown,
                   struct dc_fill_progress *p);
/* Is there nothing that is worth a report? */
bool progress_is_same(const struct dc_fill_progress *a, const struct dc_fill_progress *b);
