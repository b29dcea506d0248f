// SPDX-License-Identifier: Apache-2.0
/*
 * chain/backup_names.h - the metadata objects in a backup's prefix, in the order they are
 * written.
 *
 *   .decant-owner        the ownership marker: who may write and delete which objects
 *   disk.decant-etags    the object versions that the index disk.decant-chain was made with
 *   manifests.yaml       completes the backup, which is never rewritten afterwards
 *   manifests.yaml.age   replaces manifests.yaml in an encrypted backup
 *   .decant-hold         optional, any content: protects the backup and its bases
 *   .decant-drill        optional: the result of restore tests
 *
 * "decant push" writes neither .decant-owner nor manifests. It first writes a marker for each
 * volume, and the volume's index completes the backup:
 *
 *   disk.decant-push     lists the volume's objects
 */
#pragma once
#include <stdbool.h>
#include <string.h>

#define DC_BACKUP_OWNER         ".decant-owner"
#define DC_BACKUP_ETAGS         ".decant-etags"
#define DC_BACKUP_HOLD          ".decant-hold"
#define DC_BACKUP_DRILL_FILE    ".decant-drill"
#define DC_BACKUP_MANIFESTS     "manifests.yaml"
#define DC_BACKUP_MANIFESTS_AGE "manifests.yaml.age"
#define DC_BACKUP_PUSH          ".decant-push"

/* The owner in each DC_BACKUP_PUSH marker. */
#define DC_PUSH_OWNER "push"

static inline bool dc_backup_is_manifests(const char *name)
{
    return strcmp(name, DC_BACKUP_MANIFESTS) == 0 || strcmp(name, DC_BACKUP_MANIFESTS_AGE) == 0;
}
