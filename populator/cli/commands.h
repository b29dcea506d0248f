// SPDX-License-Identifier: Apache-2.0
/* cli/commands.h - what decant does with a cluster, one function a command; and the pure parts of the small ones. */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"
#include "cli/options.h"
#include "cli/text.h"
#include "cli/wait.h"
#include "copy/exit_codes.h"
#include "decant/err.h"

enum copy_exit cli_import(const struct cli_settings *s);
enum copy_exit cli_clone(const struct cli_settings *s);
enum copy_exit cli_retry(const struct cli_settings *s);
enum copy_exit cli_schedule(const struct cli_settings *s);
enum copy_exit cli_status(const struct cli_settings *s);
enum copy_exit cli_cache(const struct cli_settings *s);
enum copy_exit cli_doctor(const struct cli_settings *s);
enum copy_exit cli_images(const struct cli_settings *s);
enum copy_exit cli_restore(const struct cli_settings *s);
enum copy_exit cli_undo(const struct cli_settings *s);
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

/* A member of a DataSource, added by whoever lists them: when its claim or snapshot was created. */
#define CLI_IMAGE_CREATED "created"

/* What no DataImportCron manages, of two arrays: a new array; NULL: out of memory. */
json_t *cli_images_by_hand(const json_t *crons, const json_t *datasources);

/* images: an array of DataImportCrons and DataSources. Below each row that is not up to date stands why. */
void cli_images_table(const struct cli_text *how, const json_t *images, int64_t now_ms,
                      struct dc_buf *out);

/* {"items": [...]}, a new reference; NULL: out of memory. */
json_t *cli_images_json(const json_t *images, int64_t now_ms);

/* --- decant snapshots --- */

/*
 * snapshots, exports: arrays; exports may be NULL. Below each row stands what is wrong with it, or what to know of its data;
 * below a schedule also how old its backups are.
 */
void cli_snapshots_table(const struct cli_text *how, const json_t *snapshots,
                         const json_t *exports, int64_t now_ms, struct dc_buf *out);

/* {"items": [...]}, a new reference; NULL: out of memory. */
json_t *cli_snapshots_json(const json_t *snapshots, const json_t *exports, int64_t now_ms);

/* --- decant snapshot, decant restore --- */

/*
 * "vm/vm1", "statefulset/db", "sts/db", "deploy/web", "pod/p", "pvc/data", as kubectl takes them: {"apiGroup", "kind", "name"}.
 * DC_BAD_INPUT.
 */
int cli_parse_workload(const char *text, json_t **ret, struct dc_err *err);

/* name NULL: that of the workload, and the time. NULL: out of memory. source is borrowed. */
json_t *cli_snapshot_make(const char *ns, const char *name, const json_t *source,
                          int64_t now_ms);

/* What a WorkloadSnapshot is restored to by default. NULL: out of memory. */
json_t *cli_restore_target(const json_t *snapshot);

struct cli_restore {
    const char *name;          /* NULL: that of the snapshot, and the time */
    const char *snapshot;      /* its name                                 */
    const char *storage_class; /* NULL: as in the snapshot                 */
    bool stops;                /* the target, if it runs                   */
    enum cli_undo undo;
    uint64_t undo_timeout_s; /* 0: the default */
};
json_t *cli_restore_make(const char *ns, const struct cli_restore *r, const json_t *target,
                         int64_t now_ms);

/* --- decant backup --- */

/*
 * How far the snapshot `name` of schedule is, and in text why. snapshot: NULL if it is not there; exports: those of the
 * namespace. They were read in this order.
 */
enum cli_progress cli_backup_progress(const json_t *schedule, const char *name,
                                      const json_t *snapshot, const json_t *exports,
                                      struct dc_buf *text);

/* --- decant hold --- */

/* What spec.holds of export is to become: a new array; NULL: out of memory. */
json_t *cli_holds_make(const json_t *export, const char *backup, bool release);
