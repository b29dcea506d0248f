// SPDX-License-Identifier: Apache-2.0
/* backups/recovery.h - the objects of a backup as another cluster needs them, and whether one that exists there is in the way. Pure. */
#pragma once
#include "base/text/json.h"

/* Strings are borrowed. */
struct backups_recovery {
    const char *backup; /* its folder */
    const char
        *mark; /* tells this backup from all others: the value of DC_NOTE_RECOVERED_FROM */
    const char *url;           /* of the folder with all backups, as an Import has it */
    const char *storage_class; /* NULL: the cluster's default */
    const char *secret, *ca_config_map, *key_secret; /* NULL: none */
};

/* In place. documents: from backups_documents(). False: out of memory. */
bool backups_rewrite(const struct backups_recovery *r, json_t *documents);
/* Version 0.1.0 left it to an Import to guess what a volume is. In place; false: out of memory. */
bool backups_make_exact(json_t *import, const char *compression);

enum backups_existing {
    BACKUPS_SAME,    /* an earlier run has created it, or it has all that the backup says */
    BACKUPS_DIFFERS, /* it can be left as it is */
    BACKUPS_OTHER_DATA, /* a claim or an Import: the workload would not get the data of the backup */
    BACKUPS_DELETING,
};
enum backups_existing backups_compare(const json_t *wanted, const json_t *existing);
bool backups_is_claim(const json_t *document);
