// SPDX-License-Identifier: Apache-2.0
/* cli/protect/operation.h - shared by decant snapshot, restore, undo and move. */
#pragma once
#include "cli/common/cluster_session.h"
#include "cli/common/wait.h"

/* What cli_announce_stop() has printed. */
struct cli_stop_notices {
    int64_t groups;
    bool budget;
};

/* The object that the command creates, and the type of the condition that signals success. */
struct cli_operation {
    struct cli_session session;
    const struct cli_settings *settings;
    enum dc_kube_kind kind;
    const char *condition;
    char name[254];
    bool has_printed_changes, has_printed_warning, has_printed_start_warning;
    /* The operation that cli_operation_join() has joined, as it was then, or NULL. */
    json_t *joined;
    /* The operation itself has succeeded, even if its workload does not start. */
    bool has_succeeded;
    bool is_move;
    struct cli_stop_notices notices;
};

/*
 * Whether the workloads that a snapshot or restore has stopped run again. Unless the result is
 * CLI_DONE, *ret_message is set to a borrowed explanation.
 */
enum cli_progress cli_get_restart_progress(const json_t *operation, const char **ret_message);
/* Print the text at `path` as a warning, unless it is absent or *printed is already set. */
void cli_warn_once(const struct cli_session *s, const json_t *operation, const char *path,
                   bool *printed);

/*
 * Print which group of PVCs a move or snapshot is at, if it has several, and whether it
 * overrides a PodDisruptionBudget.
 */
void cli_announce_stop(const struct cli_session *s, const json_t *operation,
                       struct cli_stop_notices *printed);

/* An earlier controller records no losses, and a later one may know more than this program. */
unsigned cli_get_snapshot_losses(const json_t *snapshot);
/*
 * Warn that the snapshot or backup `name` is Degraded, and print the command that accepts its
 * `losses`. `snapshot` is the WorkloadSnapshot or its schedule.
 */
void cli_report_losses(const struct cli_session *s, const char *name, const json_t *snapshot,
                       unsigned losses);

/*
 * If the same command has begun an operation that is unfinished, wait for that one, and return
 * true. Also returns true if `err` is set. Call this before any check of the cluster, which a
 * running operation changes.
 */
bool cli_operation_join(struct cli_operation *p, bool *ret_failed, struct dc_err *err);
/*
 * Create the object, taking ownership of `body`, and wait for the result unless --no-wait is
 * set.
 */
int cli_operation_create(struct cli_operation *p, json_t *body, bool *ret_failed,
                         struct dc_err *err);
enum copy_exit cli_operation_end(struct cli_operation *p, bool failed,
                                 const struct dc_err *err);
/* Fail if the controller lacks the role decant-restores in the namespace. */
int cli_require_restore_role(struct cli_session *s, const json_t *target, struct dc_err *err);
/* Check for a missing StorageClass or RoleBinding, which would block the restore. */
int cli_check_restore(struct cli_operation *p, const json_t *target, struct dc_err *err);

/* --- restore_changes.c --- */

/* Print what a restore that has begun replaces and creates, and how old its data is. */
void cli_print_restore_changes(const struct cli_session *s, const json_t *restore);

/* --- restore_spec.c --- */

/*
 * Return a new array of the objects of a kind, or NULL if they cannot be listed. Unless that is
 * because of the user's permissions or a missing CRD, the command then begins no operation.
 */
json_t *cli_try_list(struct cli_session *s, enum dc_kube_kind kind);
/* Sets *ret to the PVCs that match the selector of a snapshot's spec.source, or else to all. */
int cli_list_selected_claims(struct cli_session *s, const json_t *source, json_t **ret,
                             struct dc_err *err);
/* Add the values of --pvc to the WorkloadRestore's spec. Returns false for invalid UTF-8. */
bool cli_select_claims(json_t *spec, const struct dc_opt_list *names);
/*
 * If the spec targets PVCs that a single workload uses, target that workload and select the
 * PVCs. Otherwise, --stop sets spec.stopWorkloads if any workload or operator uses them.
 */
void cli_target_workload(struct cli_session *s, json_t *spec);
/*
 * Return a new WorkloadRestore spec with the source and target for a snapshot, or NULL if an
 * argument is invalid or the snapshot is incomplete. `target` is the value of --to, or NULL.
 */
json_t *cli_make_snapshot_restore_spec(struct cli_session *s, const char *name,
                                       const json_t *snapshot, const json_t *target);
/*
 * Find the VolumeExport or Import that leads to a backup, and set *ret to a new WorkloadRestore
 * spec with its source and target. `target` is the value of --to, or NULL. Leaves *ret
 * unchanged if there is no such backup.
 */
int cli_find_backup(struct cli_session *s, const char *name, const json_t *target, json_t **ret,
                    struct dc_err *err);
