// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/create_objects.h - creates the objects of a backup in a cluster, and
 * waits for its PVCs and pods.
 *
 * The steps are: check for conflicting objects, create the namespace, submit each object as a
 * dry run, and create the objects in order. Existing objects are never replaced or deleted, so
 * the same command can continue after any interruption.
 */
#pragma once
#include "base/text/json.h"
#include "cli/protect/backups/options.h"

struct backups_objects {
    const char *backup;
    json_t *documents; /* The manifests, after backups_rewrite(). */
    /*
     * The Secrets and ConfigMaps that the Imports reference. An entry without `data` must
     * already exist in the cluster.
     */
    json_t *credential_objects;
    const char *key; /* Name of the backup's encryption key, or "" if it is not encrypted. */
    unsigned losses; /* What degrades the backup; see chain/losses.h. */
    json_t *lost_volumes;    /* Names of the PVCs whose data cannot be salvaged. */
    json_t *missing_volumes; /* Names of the PVCs that a partial backup lacks. Borrowed. */
    json_t
        *unbound_claims; /* The PVCs among `documents` that had no volume, and get no data. */
};

/*
 * Connect to the cluster, create the objects and print the result. Returns the exit code. The
 * caller prints the message in `err`.
 */
enum copy_exit backups_create(const struct backups_settings *s,
                              const struct backups_objects *objects, struct dc_err *err);
