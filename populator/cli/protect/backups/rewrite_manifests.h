// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/rewrite_manifests.h - rewrites a backup's manifests for another cluster,
 * and compares them with existing objects.
 */
#pragma once

#include "backup_manifests/volumes.h"
#include "base/text/json.h"
#include "cli/protect/backups/store.h"

/* Parameters of backups_rewrite(). All pointers are borrowed. */
struct backups_recovery {
    /* Location of the backup. Its `version` is filled in for each volume. */
    struct dc_recovery_place place;
    const char *digest; /* SHA-256 of the manifests, which identifies this backup. */
    const struct backups_store *store;
};

/*
 * Rewrite the manifests in place for the new cluster. Returns false if they are incomplete, or
 * if a name or URL is not valid UTF-8.
 */
bool backups_rewrite(const struct backups_recovery *r, const struct backups_manifests *m);

enum backups_existing {
    BACKUPS_SAME,    /* The object was created by an earlier run, or matches the backup. */
    BACKUPS_DIFFERS, /* The object differs from the backup, but --keep-existing may keep it. */
    /* A different PVC or Import exists, so the workload would not get the backup's data. */
    BACKUPS_OTHER_DATA,
    BACKUPS_DELETING,
};
enum backups_existing backups_compare(const json_t *wanted, const json_t *existing);
bool backups_is_claim(const json_t *document);
