// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/retention_decision.h - decides which backups may be deleted, for schedules and for
 * "decant backups prune".
 *
 * The decision does no I/O, and must be based on a freshly read catalogue. In case of doubt, a
 * backup is kept.
 */
#pragma once

#include "base/time/retention.h"
#include "catalogue/catalogue.h"

struct dc_names {
    const char *const *item;
    size_t n;
};

/* Always false for an empty name. */
bool dc_names_contain(struct dc_names names, const char *name);

struct dc_prune_policy {
    struct dc_retention rules;
    /* If not NULL, the rules do not apply. Only this backup may be deleted, at any age. */
    const char *selected;
    /* Volumes whose last backup may be deleted, each as VOLUME or BACKUP/VOLUME. */
    struct dc_names volumes_to_forget;
    /*
     * The last backup of a volume is kept beyond the retention rules, until there is a complete
     * backup that is this many seconds newer. 0 keeps it indefinitely.
     */
    int64_t last_copy_ttl_s;
    /*
     * Key or backup names. Matching backups may be deleted even though they cannot be
     * decrypted.
     */
    struct dc_names keys_to_forget;
    struct dc_names in_use; /* backups that are being read or written */
    /*
     * The caller is the backups' owner. It therefore knows that only `in_use` backups are being
     * written. It also keeps chains without gaps, because their length determines when the next
     * full backup is due.
     */
    bool is_owner;
    /*
     * Decide as if the later backups had been verified. This shows what would be deleted, and
     * must not be used to delete it.
     */
    bool assumes_verified;
    int64_t now_s;
};

/*
 * Sets `keep_reason` and `periods` for each backup. All backups with `is_ours` must have been
 * read.
 */
int dc_catalogue_apply_retention(const struct dc_prune_policy *k, struct dc_catalogue *c,
                                 struct dc_err *err);

/*
 * After dc_catalogue_apply_retention(), returns a backup that has to be verified so
 * that a verified copy of each expired backup's volumes remains, or NULL.
 */
struct dc_backup *dc_catalogue_find_backup_to_verify(const struct dc_catalogue *c);

/* Returns whether the backup is owned and has no known problem. */
bool dc_backup_is_owned_and_good(const struct dc_catalogue *c, const struct dc_backup *b);
/*
 * Returns whether `later` is sound enough to replace b. A degraded backup replaces only one
 * that is degraded too, or has a problem.
 */
bool dc_backup_can_replace(const struct dc_catalogue *c, const struct dc_backup *later,
                           const struct dc_backup *b);
/*
 * Returns a new array of the volumes for which b is the last backup, because no healthy, owned
 * backup holds a later state of their data. Returns NULL if out of memory.
 */
json_t *dc_backup_list_last_copies(const struct dc_catalogue *c, const struct dc_backup *b);

/*
 * Returns whether there is a complete, healthy, owned backup that is at least `by_s` seconds
 * newer than b. This shows that backups went on without the volumes whose last copy is in b.
 */
bool dc_backup_is_outlived(const struct dc_catalogue *c, const struct dc_backup *b,
                           int64_t by_s);

#define DC_OUTDATED_NEEDED        "needed by a later one"
#define DC_OUTDATED_LAST_COPY     "last copy of a volume"
#define DC_OUTDATED_LAST_VERIFIED "last verified"
/*
 * Marks the backups that `later` may depend on, unless it is gone. See
 * dc_catalogue_mark_bases().
 */
void dc_catalogue_mark_needed(const struct dc_prune_policy *k, struct dc_catalogue *c,
                              struct dc_backup *later);
