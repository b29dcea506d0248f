// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/skipping.h - the steps with which an incremental push avoids reading what
 * has not changed.
 *
 *   load the base's table -> [scan with its hints] -> plan -> [upload] -> finish
 *
 * Whatever goes wrong before the upload only makes the push read everything. If data turns out
 * to differ during the upload, the push fails, and has to start again without skipping. That
 * attempt finds out whether a file has changed without a trace, or only a directory meanwhile.
 */
#pragma once
#include "push/incremental/changed_blocks.h"
#include "push/incremental/unchanged_files.h"
#include "push/push.h"

struct dc_skipping {
    const struct dc_push_spec *spec;
    struct dc_capture capture;
    struct dc_base_table table;
    bool is_comparable; /* The table is loaded, and nothing speaks against trusting it. */
    bool is_forced;     /* Everything is read even so. */
    struct dc_member_hints hints;
    struct dc_known_blocks known;
    struct dc_unchanged_files files;
    struct dc_read_summary summary;
};

/*
 * `earlier` is the summary of an attempt that had to start again, or is zeroed. s must not move
 * afterwards.
 */
void dc_skipping_init(struct dc_skipping *s, const struct dc_push_spec *spec,
                      const struct dc_read_summary *earlier);
void dc_skipping_done(struct dc_skipping *s); /* Accepts a zeroed struct. */

/* `base` is what dc_base_index_read() has returned. Fails only if the push is stopped. */
int dc_skipping_load_table(struct dc_skipping *s, const struct dc_store_prefix *f,
                           const struct dc_chain_index *base, const char *index_sha256,
                           struct dc_err *err);
/* Returns the hints for the scan of a tree, or NULL. */
const struct dc_member_hints *dc_skipping_get_hints(struct dc_skipping *s);
/* Tells the stream and the table what they may skip. Fails only if the push is stopped. */
int dc_skipping_plan(struct dc_skipping *s, struct dc_changed_blocks *changes,
                     struct dc_table_recorder *table, const struct dc_export_cancel_hook *watch,
                     struct dc_err *err);

/* After a failure, returns whether skipping was its cause, and updates the summary. */
bool dc_skipping_has_failed(struct dc_skipping *s, const struct dc_export_disk *disk);
/* Completes the summary and the table's capture, once all files are recorded. */
void dc_skipping_finish(struct dc_skipping *s, struct dc_table_recorder *table);
