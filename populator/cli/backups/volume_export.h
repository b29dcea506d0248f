// SPDX-License-Identifier: Apache-2.0
/*
 * backups/volume_export.h - reads the bucket's URL, credentials, CA and key from a
 * VolumeExport.
 */
#pragma once
#include "cli/backups/options.h"
#include "shared/source_spec/credentials.h"

struct backups_export {
    json_t *object;
    const char *url;
    const char *schedule; /* Name of the schedule, or NULL if a single snapshot is exported. */
    const char *backup;   /* Name of the backup if the argument is one, or NULL. */
    /* Omits any credentials that a command-line option overrides. */
    struct dc_credentials credentials;
};

/* *ret must be zeroed, and needs backups_export_done() even after a failure. */
enum copy_exit backups_export_read(const struct backups_settings *s, struct backups_export *ret,
                                   struct dc_err *err);
void backups_export_done(struct backups_export *e);
