// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/summary.h - what one reading of a catalogue saves the next from fetching again.
 *
 * It never replaces the listing (I19). An entry applies only while a new listing shows the same
 * ETag, size and date for each object that it was read from or depends on. The controller keeps
 * it in memory, so nobody who can write to the bucket can forge it.
 */
#pragma once

#include "catalogue/catalogue.h"

/* To a catalogue that has just been listed. One that is empty or not understood saves nothing. */
void dc_summary_apply(struct dc_catalogue *c, const void *data, size_t len);

/* Of what was read since then; from malloc. NULL: it is too large, or memory is short. */
void *dc_summary_make(const struct dc_catalogue *c, size_t *ret_len);
