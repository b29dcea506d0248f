// SPDX-License-Identifier: Apache-2.0
/* fill/probe_tables.h - whether the file of an image goes on to all that its tables name. */
#pragma once
#include "fill/pipeline.h"
#include "format/image_load.h"

/* Zero-initialise. */
struct probe_tables {
    struct dc_image_load *load;
    uint64_t bytes, last_off; /* of the tables so far, and of the one that was counted last */
    uint64_t most;
};

/*
 * Read the first tables of p->head's image, if the source can seek and its length is known. SPAN: nothing is wrong
 * as far as they tell. Call it again after WAIT.
 */
enum dc_pull probe_tables_check(struct probe_tables *t, struct pipeline *p, uint64_t file_bytes,
                                struct dc_err *err);
void probe_tables_done(struct probe_tables *t);
