// SPDX-License-Identifier: Apache-2.0
/*
 * backups/create.h - create the objects of a recovery in a cluster, and wait for its volumes.
 *
 *     nothing is in the way -> the namespace exists -> the API server would take each object -> they are created, in their order
 *
 * No object is ever changed or deleted, so that the same command goes on after any interruption.
 */
#pragma once
#include "base/text/json.h"
#include "cli/backups/options.h"

struct backups_objects {
    const char *backup;
    json_t *documents; /* as backups_rewrite() has left them */
    /* The Secrets and ConfigMaps that its Imports name. One without data has to exist. */
    json_t *logins;
    const char *key; /* the name of the backup's; "": it has none */
    json_t *lost;    /* names of the claims whose volumes cannot be salvaged */
};

/* The whole session, with what is printed; but not the message of a failure. */
enum copy_exit backups_create(const struct backups_settings *s,
                              const struct backups_objects *objects, struct dc_err *err);
