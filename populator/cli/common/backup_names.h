// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/backup_names.h - resolves the arguments that refer to backups, so that all
 * commands accept the same ones:
 *
 *     NAME, backup/NAME, snapshot/NAME    a VolumeExport, a schedule, or one of its backups
 *     volumeexport/NAME, schedule/NAME
 *     KIND/NAME, namespace/NAME           the workload or PVCs that are backed up
 */
#pragma once
#include "cli/common/cluster_session.h"

/* Return a bucket's URL as a VolumeExport has it, without the "s3+" that `import` needs. */
const char *cli_strip_bucket_scheme(const char *url);
/* Whether the argument has one of the forms above, as opposed to a URL or a path. */
bool cli_is_backup_reference(const char *argument);

/* Whether the VolumeExport stores the snapshots of the named schedule in a bucket. */
bool cli_is_export_of_schedule(const json_t *export, const char *schedule);

/*
 * Return a new array of {"export", "schedule", "backup"} with the best matches. "export" is a
 * VolumeExport, and is absent for a schedule without one. The others are names; "backup" is set
 * only if the argument is one. A NULL argument matches every export.
 */
json_t *cli_match_backups(const char *argument, const json_t *snapshots, const json_t *exports);
/* Call cli_match_backups() with the objects in the session's namespace. */
int cli_resolve_backups(struct cli_session *s, const char *argument, json_t **ret,
                        struct dc_err *err);
/* Fail, listing the choices, unless all matches have the same name at `path`. */
int cli_require_one_match(const json_t *matches, const char *path, const char *kind,
                          struct dc_err *err);
