// SPDX-License-Identifier: Apache-2.0
/*
 * push/replacement.h - lets a push replace a backup so that, at any moment, either the old or
 * the new one is complete:
 *
 *   list the new objects in the marker -> store the data under the stem that is not in use
 *   -> add the next marker and ETag list -> write the index -> drop the old marker and ETag
 *   list -> delete the old objects
 *
 * Writing the index is the only step that changes what a reader sees (see pending_record.h).
 * Only "decant push" replaces backups. Exports use a new directory for each.
 */
#pragma once

#include "push/store_prefix.h"

/*
 * The backup at the store's URL when the push began. A zeroed struct means that there is none.
 */
struct dc_replaced_backup {
    bool exists;
    struct dc_object index;
    char data[DC_CHAIN_NAME + 1]; /* The name of its own data object, or "" if unknown. */
    char *etags;                  /* Its ETag list, or NULL. */
};

/* Call dc_replaced_backup_done() even after a failure. */
int dc_replaced_backup_find(const struct dc_store_prefix *f, struct dc_replaced_backup *ret,
                            struct dc_err *err);
void dc_replaced_backup_done(struct dc_replaced_backup *old);

/*
 * Returns the malloc'ed name for the new data object, which has this extension. It depends only
 * on the old backup, so a repeated push finds its upload again.
 */
char *dc_replacement_name_data(const struct dc_store_prefix *f,
                               const struct dc_replaced_backup *old, const char *ending,
                               struct dc_err *err);

/*
 * Fails with DC_EXISTS if the index was written or deleted since dc_replaced_backup_find(),
 * because the stem may then be in use. `exists` is whether there is an index now.
 */
int dc_replacement_check_index(const struct dc_store_prefix *f,
                               const struct dc_replaced_backup *old, bool exists,
                               struct dc_err *err);

/*
 * Deletes the data objects, tables and unfinished uploads that `marker` lists, except for
 * `data` and its table. Deletes nothing once the stored index is no longer the one with
 * `index_id`. In a versioned bucket, this only adds delete markers, so that earlier versions of
 * the index can still be restored.
 */
int dc_replacement_remove_unused(const struct dc_store_prefix *f, const char *marker,
                                 const char *data, const char *index_id, struct dc_err *err);
