// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/member_reader.h - reads selected members of a volume's tar archive, which
 * it finds in the backup's table of files. All calls block.
 *
 * A table that is missing, foreign or damaged is not an error. The function that notices it
 * sets `table` to NULL and succeeds, and the caller then reads the whole archive.
 */
#pragma once
#include "archive/tar_entries.h"
#include "chain/index.h"
#include "chain/table_lookup.h"
#include "cli/protect/backups/volume_reader.h"

/* Must not be moved while it is open. */
struct backups_members {
    struct dc_table_lookup *table;
    struct backups_volume chain;
    const struct dc_chain_index *index;
    uint64_t *block_ends; /* The offset in the archive at which each block ends. */
    /* The checksum in the manifests is not that of the index. */
    bool has_unverified_index;
};

typedef int backups_entry_fn(void *arg, struct dc_tar_entries *tar,
                             const struct dc_tar_entry *e, struct dc_err *err);

struct backups_visitor {
    backups_entry_fn *each;
    void *arg;
};

/* Reads the index and the table's head. *ret must be closed even after a failure. */
int backups_members_open(struct backups_store *store, const struct dc_backup *b,
                         const json_t *volume, struct backups_members *ret, struct dc_err *err);
void backups_members_close(struct backups_members *m); /* Accepts a zeroed struct. */

/* The functions below require `table`. Paths are relative to the root, which is "". */

/*
 * Visits all entries as the table describes them, without a tar reader or a header. Some may
 * have been visited when the table turns out to be damaged.
 */
int backups_members_list(struct backups_members *m, struct backups_visitor v,
                         struct dc_err *err);
/*
 * Visits the entry at `path`, if there is one, with a header that has its mode and access ACL.
 * Reads a block only if it has an ACL.
 */
int backups_members_read_permissions(struct backups_members *m, const char *path,
                                     struct backups_visitor v, struct dc_err *err);
/*
 * Visits the entries at `paths`, which it sorts, and perhaps some between them. Visits none if
 * the table is damaged. Fails with DC_CORRUPT if a block is damaged, or if a header or the
 * contents that the visitor reads differ from the table.
 */
int backups_members_read(struct backups_members *m, const char **paths, size_t n,
                         enum dc_table_scope scope, struct backups_visitor v,
                         struct dc_err *err);
