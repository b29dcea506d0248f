// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/volume_export.h - reads the bucket's URL, credentials, CA and key from a
 * VolumeExport.
 */
#pragma once
#include "cli/common/cluster_session.h"
#include "cli/protect/backups/options.h"
#include "shared/source_spec/credentials.h"

struct backups_export {
    json_t *object;      /* The VolumeExport, or NULL if the argument is a URL. */
    json_t *destination; /* Its spec.destination, with the Secrets that options specify. */
    bool was_searched;   /* The argument was compared with all backups of the namespace. */
    const char *url;
    const char *schedule;  /* Name of the schedule, or NULL if a single snapshot is exported. */
    const char *backup;    /* Name of the backup if the argument is one, or NULL. */
    char *kubectl_options; /* For suggested commands, as in struct cli_session. */
    /* Omits any credentials that a command-line option overrides. */
    struct dc_credentials credentials;
};

/* *ret must be zeroed, and needs backups_export_done() even after a failure. */
enum copy_exit backups_export_read(const struct backups_settings *s, struct backups_export *ret,
                                   struct dc_err *err);
/* The first part of backups_export_read(), which sets only `object` and `backup`. */
int backups_find_export(struct cli_session *session, const char *argument,
                        struct backups_export *e, struct dc_err *err);
/* Whether --secret, --key-secret or --ca-config-map apply to reading the bucket. */
bool backups_uses_secrets(const struct backups_settings *s);
/* Like backups_export_read() for a URL, where only those options provide credentials. */
enum copy_exit backups_read_secrets(const struct backups_settings *s,
                                    struct backups_export *ret, struct dc_err *err);
void backups_export_done(struct backups_export *e);
