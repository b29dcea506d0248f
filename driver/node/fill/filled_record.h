// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/filled_record.h - that a volume has all of its files, for the time until it is detached.
 *
 * Their journal is in the volume and has to go before that, and a detach may take as long as a driver is away. Without this record, the
 * next agent would read them all again. It goes with the fill's progress: node/state/journal.h.
 */
#pragma once
#include <stdbool.h>

#include "decant/fill.h"

struct dc_filled_record {
    const char *state_dir, *fill_id;
    const char *content; /* a hash of all that decides what the volume holds */
    int volume;          /* its top directory */
};

/* After the last change to the volume is durable. A failure is only logged. */
void dc_filled_save(const struct dc_filled_record *r, const struct dc_fill_progress *p);
/* False: there is none for this content, or a try on another node has changed the volume since. */
bool dc_filled_load(const struct dc_filled_record *r, struct dc_fill_progress *ret);
