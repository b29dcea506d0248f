// SPDX-License-Identifier: Apache-2.0
/*
 * cli/commands.h - entry points of the commands that use a cluster, and some of their pure
 * helper functions.
 */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/options.h"
#include "copy/exit_codes.h"
#include "decant/err.h"

enum copy_exit cli_import(const struct cli_settings *s);
enum copy_exit cli_clone(const struct cli_settings *s);
enum copy_exit cli_publish(const struct cli_settings *s);
/* decant publish with --snapshot. */
enum copy_exit cli_publish_snapshot(const struct cli_settings *s);
enum copy_exit cli_catalogue(const struct cli_settings *s);
enum copy_exit cli_retry(const struct cli_settings *s);
enum copy_exit cli_schedule(const struct cli_settings *s);
enum copy_exit cli_status(const struct cli_settings *s);
/* decant status for backup/NAME, workloadrestore/NAME or workloadsnapshot/NAME in s->claim. */
enum copy_exit cli_backup_status(const struct cli_settings *s);
enum copy_exit cli_restore_status(const struct cli_settings *s);
enum copy_exit cli_snapshot_status(const struct cli_settings *s);
enum copy_exit cli_protection(const struct cli_settings *s);
enum copy_exit cli_cache(const struct cli_settings *s);
enum copy_exit cli_doctor(const struct cli_settings *s);
enum copy_exit cli_images(const struct cli_settings *s);
enum copy_exit cli_restore(const struct cli_settings *s);
enum copy_exit cli_undo(const struct cli_settings *s);
enum copy_exit cli_move(const struct cli_settings *s);
enum copy_exit cli_backup_now(const struct cli_settings *s);
enum copy_exit cli_hold(const struct cli_settings *s);
enum copy_exit cli_snapshot(const struct cli_settings *s);
enum copy_exit cli_snapshots(const struct cli_settings *s);
enum copy_exit cli_upload(const struct cli_settings *s);
enum copy_exit cli_download(const struct cli_settings *s);

/* Complete the last argument in argv. The options before it are parsed into s. */
enum copy_exit cli_complete(const struct dc_tool *tool, const struct cli_settings *s, int argc,
                            char **argv);

/* --- decant images --- */

/*
 * JSON key that decant images adds to a DataSource, with the creation time of its PVC or
 * snapshot.
 */
#define CLI_IMAGE_CREATED "created"

/* Return a new array of the DataSources that no DataImportCron manages. */
json_t *cli_find_unmanaged_datasources(const json_t *crons, const json_t *datasources);

/*
 * Format an array of DataImportCrons and DataSources as a table, with the reason below each
 * outdated image.
 */
void cli_images_table(const struct cli_text *how, const json_t *images, int64_t now_ms,
                      struct dc_buf *out);

/* Return the images as a new object {"items": [...]}. */
json_t *cli_images_json(const json_t *images, int64_t now_ms);

/* --- decant snapshots --- */

/*
 * Format an array of WorkloadSnapshots as a table, with problems and warnings below each row.
 * Schedules also show the age of their backups, from the array `exports`, which may be NULL.
 */
void cli_snapshots_table(const struct cli_text *how, const json_t *snapshots,
                         const json_t *exports, int64_t now_ms, struct dc_buf *out);

/* Return the snapshots as a new object {"items": [...]}, or NULL if one has no source. */
json_t *cli_snapshots_json(const json_t *snapshots, const json_t *exports, int64_t now_ms);

/* --- decant snapshot, decant restore --- */

/*
 * Parse a kubectl-style reference, such as "vm/vm1", "sts/db" or "pvc/data", into {"apiGroup",
 * "kind", "name"}. Fails with DC_BAD_INPUT.
 */
int cli_parse_workload(const char *text, json_t **ret, struct dc_err *err);

/*
 * Return a new WorkloadSnapshot manifest, or NULL if a name is not valid UTF-8. `name` defaults
 * to the workload's name plus a timestamp. `source` is borrowed.
 */
json_t *cli_snapshot_make(const char *ns, const char *name, const json_t *source,
                          int64_t now_ms);

/* Return the default restore target of a WorkloadSnapshot, or NULL if it has no source. */
json_t *cli_restore_target(const json_t *snapshot);

struct cli_restore {
    const char *name;          /* NULL to use the snapshot's name plus a timestamp. */
    const char *snapshot;      /* Name of the WorkloadSnapshot. */
    const char *storage_class; /* NULL to keep the snapshot's StorageClass. */
    bool stop_target;          /* Stop the target workload if it is running. */
    enum cli_undo undo;
    /*
     * Optional fields for the spec, including the source. `snapshot` then only provides the
     * name.
     */
    json_t *spec;
};
json_t *cli_restore_make(const char *ns, const struct cli_restore *r, const json_t *target,
                         int64_t now_ms);

/* --- decant backup --- */

/*
 * Return the progress of backing up the schedule's snapshot `name`, and describe it in `text`.
 * `snapshot` is NULL if it does not exist, and `exports` lists the namespace's VolumeExports.
 * Read the schedule, snapshot and exports in that order. *n_exports is the number of the
 * schedule's exports, which is updated. The backup fails if that decreases.
 */
enum cli_progress cli_backup_progress(const json_t *schedule, const char *name,
                                      const json_t *snapshot, const json_t *exports,
                                      size_t *n_exports, struct dc_buf *text);

/* --- decant hold --- */

/*
 * Return a copy of the export's spec.holds with `backup` added, or removed if `release` is set.
 * Returns NULL if `backup` is not valid UTF-8.
 */
json_t *cli_holds_make(const json_t *export, const char *backup, bool release);
