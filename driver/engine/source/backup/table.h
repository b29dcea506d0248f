// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/table.h - finds and downloads the table of a backup chain (chain/table.h).
 *
 * A backup need not have a table, so the download never fails its source. The caller decides
 * what each state means for it.
 */
#pragma once
#include "chain/table.h"
#include "source/source.h"

enum dc_table_state {
    DC_TABLE_PRESENT,
    DC_TABLE_MISSING,
    DC_TABLE_FOREIGN,     /* It belongs to another index, such as a replaced one. */
    DC_TABLE_NEWER,       /* Its version is unknown. */
    DC_TABLE_UNREADABLE,  /* Its head is damaged, or access to it is denied. */
    DC_TABLE_UNAVAILABLE, /* A request has failed, and may succeed later. */
};

struct dc_backup_table {
    enum dc_table_state state;
    struct dc_table_head head; /* Only for DC_TABLE_PRESENT. */
    struct dc_err problem;     /* Describes any other state. */
    /* The URL selects a version of the index, whose table may have been replaced or deleted. */
    bool is_of_version;
    bool is_listed; /* Without a table: the backup's marker shows that it had one. */
    /* Without a table: the marker of a pushed backup reports that it contains files. */
    bool is_marked_as_files;
};

/*
 * Returns the table of a source whose `table` is set, or NULL if the caller has to wait for the
 * source's waker. Call it after the source has loaded its index or delivered data.
 *
 * If there is no usable table, `asks_marker` costs one or two requests. Without it, a table
 * may count as unreadable although it is missing, and nothing is known from the marker.
 */
const struct dc_backup_table *dc_source_find_table(struct dc_source *src, bool asks_marker);
/*
 * Returns the next stored bytes of a table that is DC_TABLE_PRESENT, beginning with its head.
 * Requires DC_TABLE_USE_WHOLE.
 */
enum dc_pull dc_source_pull_table(struct dc_source *src, struct dc_span *span,
                                  struct dc_err *err);
/*
 * Reads `len` stored bytes at `off` of a table that is DC_TABLE_PRESENT, or fewer at its end.
 * *done counts them, and must be 0 at first. Call it again after DC_PULL_WAIT, until it returns
 * DC_PULL_END. Requires DC_TABLE_USE_HEAD.
 */
enum dc_pull dc_source_read_table(struct dc_source *src, uint64_t off, void *to, size_t len,
                                  size_t *done, struct dc_err *err);

/* --- For the source of a chain --- */

struct chain_access;

/* `access` must outlive the download. */
int table_download_new(const struct chain_access *access, struct dc_table_download **ret,
                       struct dc_err *err);
void table_download_free(struct dc_table_download *d); /* `d` may be NULL. */
/*
 * Advances the download, once the index has listed its objects. Returns true when the head has
 * arrived, although it may belong to another index, or when there is none.
 */
bool table_download_poll(struct dc_table_download *d, bool *ret_has_head);
