// SPDX-License-Identifier: Apache-2.0
/* backups/recovery.h - the objects of a backup as another cluster needs them, and whether one that exists there is in the way. */
#pragma once

#include "base/text/json.h"
#include "cli/backups/store.h"
#include "recovery/volumes.h"

/* All is borrowed. */
struct backups_recovery {
    struct dc_recovery_place place; /* without a version */
    const char *digest; /* of the manifests, which tells this backup from all others */
    const struct backups_store *store;
};

/* In place. False: out of memory. */
bool backups_rewrite(const struct backups_recovery *r, const struct backups_manifests *m);

enum backups_existing {
    BACKUPS_SAME,    /* an earlier run has created it, or it has all that the backup says */
    BACKUPS_DIFFERS, /* it can be left as it is */
    BACKUPS_OTHER_DATA, /* a claim or an Import: the workload would not get the data of the backup */
    BACKUPS_DELETING,
};
enum backups_existing backups_compare(const json_t *wanted, const json_t *existing);
bool backups_is_claim(const json_t *document);
