// SPDX-License-Identifier: Apache-2.0
/*
 * chain/backup_names.h - what stands beside the chains in the folder of a backup.
 *
 *     .decant-owner        first: who may write and delete here, and which objects
 *     disk.decant-etags    which versions of its objects the index disk.decant-chain was made with
 *     manifests.yaml       last: the backup is complete, and is never written again
 *     manifests.yaml.age   the same of an encrypted backup
 *     .decant-hold         later, with any content: neither the backup nor what it needs is deleted
 *     .decant-drill        later: what drills have found
 *
 * "decant push" writes neither .decant-owner nor manifests, but a marker for each volume:
 *
 *     disk.decant-push     first: which objects are the volume's. Its index completes it
 */
#pragma once
#include <stdbool.h>
#include <string.h>

#define DC_BACKUP_OWNER         ".decant-owner"
#define DC_BACKUP_ETAGS         ".decant-etags"
#define DC_BACKUP_HOLD          ".decant-hold"
#define DC_BACKUP_VERDICT       ".decant-drill"
#define DC_BACKUP_MANIFESTS     "manifests.yaml"
#define DC_BACKUP_MANIFESTS_AGE "manifests.yaml.age"
#define DC_BACKUP_PUSH          ".decant-push"

/* The owner in each DC_BACKUP_PUSH marker. */
#define DC_PUSH_OWNER "push"

static inline bool dc_backup_is_manifests(const char *name)
{
    return strcmp(name, DC_BACKUP_MANIFESTS) == 0 || strcmp(name, DC_BACKUP_MANIFESTS_AGE) == 0;
}
