// SPDX-License-Identifier: Apache-2.0
/* push/table_upload.h - stores a backup's table, without holding it in memory. */
#pragma once
#include "push/table_recorder.h"
#include "push/write_and_verify.h"

/*
 * Finishes the table that r has recorded, and writes it like dc_put_text(). `index` is the text
 * that will be stored as the index. With f->key, the table is encrypted under a new file key.
 */
int dc_put_table(const struct dc_store_prefix *f, struct dc_table_recorder *r,
                 const struct dc_buf *index, struct dc_written_object *w, struct dc_err *err);
