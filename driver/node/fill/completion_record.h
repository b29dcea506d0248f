// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/completion_record.h - records that all files were written to a volume that is still
 * attached.
 *
 * The journal of a file import is inside the volume and must be removed before detaching, which
 * can take long if the CSI driver is down. Without this record, a restarted agent would
 * download every file again. It is removed with the fill's progress: see node/state/journal.h.
 */
#pragma once
#include <stdbool.h>

#include "decant/fill.h"

struct dc_filled_record {
    const char *state_dir, *fill_id;
    const char *content; /* Hash of all inputs that determine the volume's content. */
    int volume;          /* File descriptor of the volume's root directory. */
};

/*
 * Saves the record. Call once the last change to the volume is durable. Errors are only logged.
 */
void dc_filled_record_save(const struct dc_filled_record *r, const struct dc_fill_progress *p);
/*
 * Loads the record. Returns false if there is none for this content, or if an attempt on
 * another node has since modified the volume.
 */
bool dc_filled_record_load(const struct dc_filled_record *r, struct dc_fill_progress *ret);
