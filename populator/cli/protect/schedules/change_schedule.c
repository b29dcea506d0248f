// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/change_schedule.c - decant schedule NAME: changes, suspends, resumes or
 * removes an existing schedule.
 */
#include "cli/protect/schedules/change_schedule.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/time/clock.h"
#include "cli/common/backup_names.h"
#include "cli/common/confirm.h"
#include "cli/common/confirm_retention.h"
#include "cli/common/manifests.h"
#include "cli/common/preflight.h"
#include "cli/common/storage_warnings.h"
#include "cli/protect/schedules/expiring_snapshots.h"
#include "cli/protect/schedules/live_option.h"
#include "cli/protect/schedules/schedule_options.h"
#include "cli/protect/snapshots/snapshot_spec.h"
#include "kube/object.h"
#include "runtime/schedule/schedule.h"
#include "schedules/live_backup.h"
#include "schedules/scheduled_snapshot.h"
#include "workloads/workload.h"

#define SET_UP_HINT \
    "To set one up, specify a workload such as statefulset/NAME, deployment/NAME or pvc/NAME"

struct change {
    struct cli_session *session;
    const struct cli_settings *options;
    const char *name;
    json_t *schedule; /* As it was before the change. */
    json_t *changed;  /* As it was last read after the change. */
    json_t *exports;  /* The VolumeExports that store its backups. */
    enum copy_exit code;
};

static bool changes_related_kinds(const struct cli_settings *o)
{
    return o->include.n > 0 || o->exclude.n > 0;
}

static bool changes_settings(const struct cli_settings *o)
{
    return o->cron || o->time_zone || o->keep > 0 || changes_related_kinds(o) ||
           cli_sets_copy(o) || o->no_stop || o->live || o->no_live || o->accepted_losses.n > 0;
}

bool cli_is_schedule_change(const struct cli_settings *o)
{
    return o->suspend || o->resume || o->remove || !strchr(o->object, '/');
}

static int check_options(const struct cli_settings *o, struct dc_err *err)
{
    if (o->suspend + o->resume + o->remove > 1 || (o->remove && changes_settings(o)))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s",
                       o->remove ? "--remove cannot be combined with another change"
                                 : "--suspend contradicts --resume");
    if (o->url || o->secret || o->key_secret || o->ca_config_map)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the bucket, credentials and encryption key of a schedule cannot be "
            "changed. Remove the schedule with --remove, and set up a new one. " SET_UP_HINT);
    if (o->dry_run)
        return dc_fail(err, DC_BAD_INPUT, 0, "--dry-run applies only to a new schedule");
    if ((!cli_sets_copy(o) || o->no_stop || o->live) && cli_check_copy_options(o, err) != 0)
        return -1;
    if (!o->suspend && !o->resume && !o->remove && !changes_settings(o))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "specify a change to the schedule, such as --cron, --keep or "
                       "--suspend. " SET_UP_HINT);
    return cli_check_cron(o, err);
}

/* Fails if the argument is a workload, and suggests the command with the schedule's name. */
static int require_schedule_name(struct change *c, struct dc_err *err)
{
    const struct cli_settings *o = c->options;

    if (!strchr(o->object, '/') && !o->name)
        return 0;
    c->code = COPY_EXIT_USAGE;
    if (changes_settings(o))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "to change a schedule, specify only its name, without a kind or "
                       "--name. " SET_UP_HINT);
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "to change a schedule, specify only its name, as in: kubectl decant "
                   "schedule %s --%s %s",
                   cli_get_schedule_name(o),
                   o->remove   ? "remove"
                   : o->resume ? "resume"
                               : "suspend",
                   c->session->kubectl_options);
}

int cli_find_schedule_exports(struct cli_session *s, const char *schedule, json_t **ret,
                              struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = s->ns}};
    dc_autojson json_t *all = NULL, *found = json_array();
    json_t *export;
    size_t i;

    if (cli_list(s, &list, &all, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (all, i, export)
        if (cli_is_export_of_schedule(export, schedule))
            (void)json_array_append(found, export);
    *ret = dc_steal(found);
    return 0;
}

static int find_objects(struct change *c, struct dc_err *err)
{
    struct cli_session *s = c->session;

    if (cli_get_optional(s, DC_KUBE_WORKLOADSNAPSHOT, c->name, &c->schedule, err) != 0)
        return -1;
    if (!dc_json_at(c->schedule, "spec.schedule")) {
        /* With --cron, the user may have meant a workload, and left out its kind. */
        c->code = c->options->cron ? COPY_EXIT_USAGE : COPY_EXIT_OK;
        return dc_fail(err, DC_NOT_FOUND, 0, "namespace %s has no schedule %s%s", s->ns,
                       c->name, c->options->cron ? ". " SET_UP_HINT : "");
    }
    return cli_find_schedule_exports(s, c->name, &c->exports, err);
}

/* --- Removing --- */

static enum cli_progress check_removed(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct change *c = arg;

    for (size_t i = 0; i <= json_array_size(c->exports); i++) {
        const json_t *export = json_array_get(c->exports, i);
        const json_t *deleted = export ? export : c->schedule;
        dc_autojson json_t *found = NULL;

        if (cli_get_optional(c->session,
                             export ? DC_KUBE_VOLUMEEXPORT : DC_KUBE_WORKLOADSNAPSHOT,
                             dc_name(deleted), &found, err) != 0)
            return CLI_FAILED;
        if (found && strcmp(dc_uid(found), dc_uid(deleted)) == 0) {
            cli_describe_step(state, "waiting for the controller to clean up");
            return CLI_WAITS;
        }
    }
    return CLI_DONE;
}

/* The schedule goes last, so that the same command can finish an interrupted removal. */
static int remove_schedule(struct change *c, struct dc_err *err)
{
    for (size_t i = 0; i < json_array_size(c->exports); i++)
        if (cli_delete_object(c->session, DC_KUBE_VOLUMEEXPORT, json_array_get(c->exports, i),
                              err) != 0)
            return -1;
    if (cli_delete_object(c->session, DC_KUBE_WORKLOADSNAPSHOT, c->schedule, err) != 0)
        return -1;
    cli_set_interrupt_message(c->session, "The removal continues in the cluster.\n");
    return c->options->no_wait || cli_wait(c->session, check_removed, c, 0, err) == CLI_DONE
               ? 0
               : -1;
}

/* --- Changing --- */

static bool returns_to_snapshots(const struct change *c)
{
    const struct cli_settings *o = c->options;

    return (o->no_stop && !o->live && dc_snapshot_stops_pods(c->schedule)) ||
           (o->no_live && !o->stop && dc_snapshot_is_live(c->schedule));
}

/* Without --stop, such a PVC would be missing from every later backup. */
static int require_snapshots(struct change *c, struct dc_err *err)
{
    struct cli_session *s = c->session;
    dc_autojson json_t *claims = NULL;
    const json_t *claim;
    size_t i;

    if (cli_lacks_snapshot_classes(s))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the cluster has no VolumeSnapshotClass, so schedule %s needs --stop",
                       c->name);
    if (cli_list_included_pvcs(s, dc_json_at(c->schedule, "spec.source"), &claims, err) != 0)
        return -1;
    json_array_foreach (claims, i, claim) {
        if (cli_claim_lacks_csi(s, claim))
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the StorageClass of PVC %s has no CSI driver, so schedule %s needs "
                           "--stop. Move the PVC first, with kubectl decant move",
                           dc_name(claim), c->name);
        cli_warn_about_storage(s, claim);
    }
    return 0;
}

static int check_cluster(struct change *c, struct dc_err *err)
{
    const struct cli_settings *o = c->options;
    const json_t *export = json_array_get(c->exports, 0);
    const struct cli_schedule_traits traits = {
        .has_bucket = export != NULL,
        .is_encrypted = dc_json_at(export, "spec.destination.encryption") != NULL,
        .has_only_claims =
            dc_json_text_is(c->schedule, "spec.source.kind", "PersistentVolumeClaim")};

    if ((o->keep > 0 || changes_related_kinds(o)) && json_array_size(c->exports) > 1)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "schedule %s is stored in several buckets, so this change is "
            "ambiguous. Edit one of its VolumeExports: kubectl edit volumeexport %s %s",
            c->name, dc_name(export), c->session->kubectl_options);
    if (cli_check_related_kinds(o, &traits, err) != 0 ||
        (cli_sets_copy(o) && !dc_snapshot_stops_pods(c->schedule) &&
         cli_check_copy_options(o, err) != 0)) {
        c->code = COPY_EXIT_USAGE;
        return -1;
    }
    if (o->live && cli_check_live_schedule(c->session, c->schedule, export != NULL, err) != 0)
        return -1;
    if (returns_to_snapshots(c) && require_snapshots(c, err) != 0)
        return -1;
    if (o->resume && export &&
        cli_require_role(c->session, "decant-exports", "create", DC_KUBE_VOLUMEEXPORT, err) !=
            0)
        return -1;
    return cli_sets_copy(o)
               ? cli_check_stop(c->session, json_object_get(c->schedule, "spec"), err)
               : 0;
}

/* Waits until the controller has seen the change. */
static enum cli_progress check_observed(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct change *c = arg;

    json_decref(dc_steal(c->changed));
    if (cli_get(c->session, DC_KUBE_WORKLOADSNAPSHOT, c->name, &c->changed, err) !=
        DC_KUBE_DONE)
        return CLI_FAILED;
    if (dc_is_generation_observed(c->changed))
        return CLI_DONE;
    cli_describe_step(state, "waiting for the controller");
    return CLI_WAITS;
}

static enum cli_progress check_accepted(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct change *c = arg;
    const enum cli_progress progress = check_observed(c, state, err);
    const json_t *scheduled = dc_json_condition(c->changed, "Scheduled");

    if (progress != CLI_DONE || !dc_json_text_is(scheduled, "reason", "InvalidSchedule"))
        return progress;
    c->code = COPY_EXIT_WRONG;
    (void)dc_fail(err, DC_PRECONDITION, 0, "%s", dc_json_text_or_empty(scheduled, "message"));
    return CLI_FAILED;
}

static json_t *make_keep(const struct cli_settings *o)
{
    return o->keep > 0 ? json_integer((json_int_t)o->keep) : NULL;
}

/* Only the controller knows the time zones. A mistyped one must not end the backups. */
static void restore_times(struct change *c, struct dc_err *err)
{
    json_t *before =
        json_pack("{s{sO sO?}}", "spec", "schedule", dc_json_at(c->schedule, "spec.schedule"),
                  "timeZone", dc_json_at(c->schedule, "spec.timeZone"));

    if (cli_patch_object(c->session, DC_KUBE_WORKLOADSNAPSHOT, c->name, before,
                         &(struct dc_err){0}) == 0)
        dc_err_append(err, ". The schedule keeps its previous times");
}

static int change_times(struct change *c, struct dc_err *err)
{
    const struct cli_settings *o = c->options;

    if (!o->cron && !o->time_zone)
        return 0;
    if (cli_patch_object(
            c->session, DC_KUBE_WORKLOADSNAPSHOT, c->name,
            json_pack("{s{ss* ss*}}", "spec", "schedule", o->cron, "timeZone", o->time_zone),
            err) != 0)
        return -1;
    if (cli_await_validation(c->session, check_accepted, c, err) == 0)
        return 0;
    if (c->code == COPY_EXIT_WRONG)
        restore_times(c, err);
    return -1;
}

/* Returns a merge patch for each of the schedule's VolumeExports. */
static json_t *make_export_patches(const struct change *c)
{
    const struct cli_settings *o = c->options;
    json_t *patches = json_array();
    const json_t *export;
    size_t i;

    json_array_foreach (c->exports, i, export) {
        json_t *patch = json_pack("{s{so*}}", "spec", "snapshotsToKeep", make_keep(o));

        (void)json_array_append_new(patches, patch);
        cli_change_related_kinds(o, export, patch);
        /* Backups inherit what their schedule accepts, but "none" must withdraw both lists. */
        if (dc_json_at(export, "spec.acceptedLosses"))
            cli_set_accepted_losses(o, json_object_get(export, "spec"),
                                    json_object_get(patch, "spec"));
    }
    return patches;
}

/*
 * Whether --time-zone changes which snapshots or backups represent a day, week, month or year.
 */
static bool moves_periods(const struct change *c)
{
    const char *before = dc_json_str(c->schedule, "spec.timeZone");
    bool has_periods = dc_json_at(c->schedule, "spec.retention") != NULL;
    const json_t *export;
    size_t i;

    json_array_foreach (c->exports, i, export)
        has_periods |= dc_json_at(export, "spec.retention") != NULL;
    return has_periods && c->options->time_zone &&
           strcmp(c->options->time_zone, before ? before : "UTC") != 0;
}

/* Adds the backup that decant backup is about to take. It has the volumes of the latest one. */
static void add_next_backup(const struct change *c, json_t *export)
{
    json_t *backups = dc_json_at(export, "status.snapshots");
    char name[DC_SCHEDULED_NAME_SIZE];

    (void)json_object_del(json_array_get(backups, json_array_size(backups) - 1), "lastCopyOf");
    (void)dc_scheduled_name(c->name, dc_clock_wall_ms() / 1000, name);
    if (backups)
        (void)json_array_append_new(backups, json_pack("{ss}", "name", name));
}

static int confirm_expiring_backups(const struct change *c, json_t *patch, struct dc_err *err)
{
    dc_autojson json_t *export = json_deep_copy(json_array_get(c->exports, 0));
    const bool takes_backup = c->options->url && !c->options->cron;

    if (takes_backup)
        add_next_backup(c, export);
    return cli_confirm_retention(c->options, export, patch, err);
}

static int confirm_deletions(struct change *c, json_t *export_patches, struct dc_err *err)
{
    const struct cli_settings *o = c->options;

    if (moves_periods(c) &&
        cli_confirm(o,
                    "another time zone moves the periods of spec.retention, which may delete "
                    "older snapshots and backups",
                    err) != 0)
        return -1;
    if (o->keep == 0)
        return 0;
    return json_array_size(c->exports) > 0
               ? confirm_expiring_backups(c, json_array_get(export_patches, 0), err)
               : cli_confirm_expiring_snapshots(c->session, c->schedule, o->keep, err);
}

/*
 * The --keep of a single backup must not limit the schedule that --cron turns it into. With
 * spec.retention, which no command sets, removing the field would delete backups.
 */
static int drop_limits_of_single_backups(struct change *c, struct dc_err *err)
{
    const struct cli_settings *o = c->options;
    const json_t *export;
    size_t i;

    if (!dc_json_text_is(c->schedule, "spec.schedule", DC_SCHEDULE_MANUAL) || !o->cron ||
        strcmp(o->cron, DC_SCHEDULE_MANUAL) == 0 || o->keep > 0)
        return 0;
    json_array_foreach (c->exports, i, export) {
        if (!dc_json_at(export, "spec.snapshotsToKeep") || dc_json_at(export, "spec.retention"))
            continue;
        if (cli_patch_object(c->session, DC_KUBE_VOLUMEEXPORT, dc_name(export),
                             json_pack("{s{sn}}", "spec", "snapshotsToKeep"), err) != 0)
            return -1;
        cli_notify(c->session,
                   "the --keep %" PRId64
                   " of earlier single backups does not apply to the schedule, which keeps all "
                   "backups until you set --keep",
                   dc_json_int(export, "spec.snapshotsToKeep"));
    }
    return 0;
}

static int patch_if_changed(struct change *c, enum dc_kube_kind kind, const char *name,
                            json_t *patch, struct dc_err *err)
{
    return json_object_size(json_object_get(patch, "spec")) == 0
               ? 0
               : cli_patch_object(c->session, kind, name, json_incref(patch), err);
}

/* The times come early, so that nothing is deleted if the controller rejects them. */
static int change_schedule(struct change *c, struct dc_err *err)
{
    const struct cli_settings *o = c->options;
    dc_autojson json_t *patch =
        json_pack("{s{so* so* so*}}", "spec", "snapshotsToKeep",
                  json_array_size(c->exports) > 0 ? NULL : make_keep(o), "copy",
                  cli_sets_copy(o) ? cli_make_copy(o) : NULL, "suspend",
                  o->suspend || o->resume ? json_boolean(o->suspend) : NULL);

    if (cli_sets_copy(o) && !dc_json_at(patch, "spec.copy"))
        return cli_fail_invalid_text(err, "--storage-class");
    if (check_cluster(c, err) != 0)
        return -1;
    if (o->live)
        (void)dc_json_put(json_object_get(patch, "spec"), "copy", cli_make_live_patch());
    if (returns_to_snapshots(c))
        (void)dc_json_put(json_object_get(patch, "spec"), "copy", json_null());
    cli_set_accepted_losses(o, json_object_get(c->schedule, "spec"),
                            json_object_get(patch, "spec"));
    dc_autojson json_t *export_patches = make_export_patches(c);

    if (confirm_deletions(c, export_patches, err) != 0) {
        c->code = err->kind == DC_BAD_INPUT ? COPY_EXIT_USAGE : COPY_EXIT_OK;
        return -1;
    }
    cli_set_interrupt_message(
        c->session, "The change may be incomplete. Run the same command to continue.\n");
    if (drop_limits_of_single_backups(c, err) != 0 || change_times(c, err) != 0)
        return -1;
    for (size_t i = 0; i < json_array_size(c->exports); i++)
        if (patch_if_changed(c, DC_KUBE_VOLUMEEXPORT, dc_name(json_array_get(c->exports, i)),
                             json_array_get(export_patches, i), err) != 0)
            return -1;
    if (patch_if_changed(c, DC_KUBE_WORKLOADSNAPSHOT, c->name, patch, err) != 0)
        return -1;
    /* A schedule can be suspended even if its earlier times are invalid. */
    return o->no_wait || cli_wait(c->session, o->suspend ? check_observed : check_accepted, c,
                                  0, err) == CLI_DONE
               ? 0
               : -1;
}

static void free_objects(struct change *c)
{
    json_decref(c->schedule);
    json_decref(c->changed);
    json_decref(c->exports);
}

int cli_update_schedule(struct cli_session *s, const char *name,
                        const struct cli_settings *changes, enum copy_exit *ret_code,
                        struct dc_err *err)
{
    DC_AUTO(free_objects) struct change c = {.session = s, .options = changes, .name = name};

    if (!changes_settings(changes) ||
        (find_objects(&c, err) == 0 && change_schedule(&c, err) == 0))
        return 0;
    *ret_code = c.code;
    return -1;
}

static const char *describe_result(const struct change *c)
{
    const struct cli_settings *o = c->options;

    if (o->remove)
        return "is removed. Its snapshots and backups are kept";
    if (o->suspend || o->resume)
        return o->suspend ? "is suspended" : "is resumed";
    return dc_json_bool(c->schedule, "spec.suspend") ? "is changed, and remains suspended"
                                                     : "is changed";
}

enum copy_exit cli_change_schedule(const struct cli_settings *o)
{
    struct cli_session session = {.settings = o};
    struct change c = {.session = &session, .options = o, .name = o->object};
    struct dc_err err = {0};
    char result[512];

    if (check_options(o, &err) != 0) {
        c.code = COPY_EXIT_USAGE;
    } else if (cli_session_open(&session, o, &err) == 0 &&
               require_schedule_name(&c, &err) == 0 && find_objects(&c, &err) == 0 &&
               (o->remove ? remove_schedule(&c, &err) : change_schedule(&c, &err)) == 0) {
        (void)snprintf(result, sizeof result, "Schedule %s %s", c.name, describe_result(&c));
        (void)cli_print_result(o->output, c.name, result, &err);
    }
    free_objects(&c);
    return cli_finish(&session, c.code, &err);
}
