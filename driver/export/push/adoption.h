// SPDX-License-Identifier: Apache-2.0
/*
 * push/adoption.h - a new owner takes over the backups of a schedule: the mark of each folder gets its name.
 *
 * The earlier owner, should it come back, then deletes none of them, and so breaks no chain that the new one has continued.
 */
#pragma once
#include "base/text/json.h"
#include "push/object.h"

/* In place of an owner: folders without a mark, as version 0.1.0 has stored them. */
#define DC_OWNER_UNMARKED "unmarked"

/* Strings are borrowed, and not NULL. */
struct dc_adoption {
    const char *owner, *owner_name;
    const char *schedule; /* only folders that are named as its snapshots are */
    const char *const *from;
    size_t n_from;
    const char *const *listed; /* folders that are the owner's even without a mark */
    size_t n_listed;
};

/*
 * o: any object beside the folders. May be repeated after any failure. One that a backup of somebody else needs is left alone.
 *
 * *ret: a new array of all that the owner has afterwards, the oldest first, as {"name", "manifests", "bytes", "stored", "continues",
 * "missing", "last_copy_of"}. manifests: that object, if it has one.
 * continues: it or a later one needs an earlier one. missing: of a damaged one, all its volumes.
 */
int dc_push_adopt_backups(const struct dc_push_object *o, const struct dc_adoption *wanted,
                          json_t **ret, struct dc_err *err);
