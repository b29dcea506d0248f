// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/restores/restore.c - decant restore and undo: create a WorkloadRestore, and wait
 * for it.
 */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "cli/common/confirm.h"
#include "cli/common/object_name.h"
#include "cli/common/preflight.h"
#include "cli/protect/new_object.h"
#include "cli/protect/operation.h"
#include "cli/protect/restores/move_in_parts.h"
#include "copy/report.h"
#include "kube/object.h"
#include "kube/resource.h"
#include "restores/sources.h"
#include "schedules/scheduled_snapshot.h"

/* --- Building the manifest --- */

json_t *cli_restore_make(const char *ns, const struct cli_restore *r, const json_t *target,
                         int64_t now_ms)
{
    static const char *const policies[] = {
        [CLI_UNDO_REQUIRED] = "Required", [CLI_UNDO_NEVER] = "Never"};
    json_t *undo = policies[r->undo] ? json_pack("{ss}", "policy", policies[r->undo]) : NULL;
    char text[CLI_NEW_NAME_SIZE];

    dc_autojson json_t *spec = json_pack(
        "{so* sO* ss* ss ss*}", "undo", undo, "target", target, "snapshotName",
        r->spec ? NULL : r->snapshot, "targetReadinessPolicy",
        r->stop_target ? "StopTarget" : "FailImmediate", "storageClassName", r->storage_class);

    if (r->spec && json_object_update(spec, r->spec) != 0)
        return NULL;
    return cli_make_object(DC_KUBE_WORKLOADRESTORE, ns,
                           r->name ? r->name
                                   : cli_make_timestamped_name(r->snapshot, now_ms, text),
                           dc_steal(spec));
}

/* --- The commands --- */

/* With --dry-run, the user would not see that the controller rejects the StorageClass. */
static void warn_of_block_volumes(struct cli_session *s, const json_t *snapshot,
                                  const json_t *spec)
{
    dc_autojson json_t *classes = cli_try_list(s, DC_KUBE_STORAGECLASS);
    const json_t *volumes = dc_json_at(snapshot, "status.volumes"), *volume;
    const json_t *chosen = json_object_get(spec, "claimNames");
    const json_t *only =
        dc_json_text_is(spec, "target.kind", "PersistentVolumeClaim")
            ? dc_json_find(volumes, "claimName", dc_json_text_or_empty(spec, "target.name"))
            : NULL;
    struct dc_ws_refusal refusal = {0};
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const bool is_restored =
            chosen ? dc_json_strings_contain(chosen, dc_json_text_or_empty(volume, "claimName"))
                   : !only || volume == only;

        if (is_restored &&
            !dc_wr_check_volume_mode(volume, s->settings->storage_class, classes, &refusal))
            cli_notify(s, "warning: this restore will fail: %s", refusal.message);
    }
}

/*
 * Return the source and target for decant restore, as part of a WorkloadRestore's spec. A
 * scheduled backup has the name of its snapshot, which is preferred because it restores faster.
 */
static json_t *find_source(struct cli_operation *p, const char *name, bool is_backup,
                           struct dc_err *err)
{
    dc_autojson json_t *snapshot = NULL, *target = NULL, *spec = NULL;
    struct cli_session *s = &p->session;

    if (cli_split_workload(name, &(enum dc_kube_kind){0})) {
        (void)dc_fail(err, DC_BAD_INPUT, 0,
                      "specify a snapshot or backup of %s, not the workload or PVC itself. To "
                      "list them, run: kubectl decant snapshots %s",
                      name, s->kubectl_options);
        return NULL;
    }
    if (p->settings->target && cli_parse_workload(p->settings->target, &target, err) != 0)
        return NULL;
    if (!is_backup &&
        cli_get_optional(s, DC_KUBE_WORKLOADSNAPSHOT, name, &snapshot, err) != 0 && !target)
        return NULL;
    dc_err_clear(err);
    if ((!dc_json_bool(snapshot, "status.readyToUse") || dc_json_is_deleting(snapshot)) &&
        cli_find_backup(s, name, target, &spec, err) != 0)
        return NULL;
    if (spec)
        return dc_steal(spec);
    if (is_backup || (!snapshot && !target)) {
        (void)dc_fail(
            err, DC_NOT_FOUND, 0,
            "%s %s does not exist in namespace %s%s. To list them, run: kubectl decant %s %s",
            is_backup ? "backup" : "WorkloadSnapshot or backup", name, s->ns,
            dc_advise_on_removed_schedule(name), is_backup ? "backups list" : "snapshots",
            s->kubectl_options);
        return NULL;
    }
    if (dc_json_str(snapshot, "spec.schedule") && p->settings->dry_run)
        cli_notify(s,
                   "%s is a schedule, so this restore will fail. Choose one of its snapshots "
                   "from: kubectl decant snapshots %s",
                   name, s->kubectl_options);
    spec = cli_make_snapshot_restore_spec(s, name, snapshot, target);
    if (p->settings->dry_run && p->settings->storage_class)
        warn_of_block_volumes(s, snapshot, spec);
    if (spec)
        return dc_steal(spec);
    (void)cli_fail_invalid_text(err, "an argument");
    return NULL;
}

enum copy_exit cli_restore(const struct cli_settings *settings)
{
    const char *source = cli_strip_backup_prefix(settings->object);
    const bool is_backup = source != settings->object;
    struct cli_operation p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADRESTORE, .condition = "Complete"};
    dc_autojson json_t *spec = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_session_open(&p.session, settings, &err) == 0 &&
        !cli_operation_join(&p, &failed, &err))
        spec = find_source(&p, source, is_backup, &err);
    const struct cli_restore r = {.name = settings->name,
                                  .snapshot = source,
                                  .storage_class = settings->storage_class,
                                  .stop_target = settings->stop,
                                  .undo = settings->undo,
                                  .spec = spec};

    if (spec && cli_check_restore(&p, json_object_get(spec, "target"), &err) == 0)
        (void)cli_operation_create(
            &p, cli_restore_make(p.session.ns, &r, NULL, dc_clock_wall_ms()), &failed, &err);
    return cli_operation_end(&p, failed, &err);
}

/*
 * An undo snapshot outlives its restore, whose name may have been used again. Append `intro`
 * and the command for the latest such snapshot to `err`. Returns false if there is none.
 */
static bool advise_on_earlier_undo(struct cli_session *s, const char *name, const char *intro,
                                   struct dc_err *err)
{
    dc_autojson json_t *snapshots = cli_try_list(s, DC_KUBE_WORKLOADSNAPSHOT);
    const json_t *snapshot, *latest = NULL;
    size_t i;

    json_array_foreach (snapshots, i, snapshot)
        if (dc_json_text_is(snapshot, "spec.undo.restoreName", name) &&
            !dc_json_is_deleting(snapshot) &&
            strcmp(dc_json_text_or_empty(snapshot, "status.creationTime"),
                   dc_json_text_or_empty(latest, "status.creationTime")) > 0)
            latest = snapshot;
    if (latest)
        dc_err_append(
            err, "%s. To go back to the old volumes, run: kubectl decant restore %s --stop %s",
            intro, dc_name(latest), s->kubectl_options);
    return latest != NULL;
}

/*
 * Print how to undo the earlier parts of a move. If the move has replaced nothing itself, and
 * has taken the name of such a part, return that part's undo snapshot instead.
 */
static json_t *choose_earlier_part(struct cli_session *s, const json_t *restore)
{
    dc_autojson json_t *parts = cli_find_earlier_parts(s, restore);
    json_t *chosen = NULL;

    for (size_t i = json_array_size(parts); i-- > 0 && !chosen;) {
        if (dc_json_at(restore, "status.undo") ||
            !dc_json_text_is(restore, "status.phase", "Failed") ||
            !dc_json_text_is(json_array_get(parts, i), "spec.undo.restoreName",
                             dc_name(restore)))
            continue;
        chosen = json_incref(json_array_get(parts, i));
        (void)json_array_remove(parts, i);
    }
    cli_advise_on_earlier_parts(s, parts);
    return chosen;
}

/*
 * Return the WorkloadSnapshot that a restore took of the data it replaced, or NULL with `err`
 * set.
 */
static json_t *find_undo_snapshot(struct cli_operation *p, struct dc_err *err)
{
    const char *name = p->settings->object;
    struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                  .ref = {DC_KUBE_WORKLOADRESTORE, p->session.ns, name, NULL}};
    dc_autojson json_t *restore = NULL;
    json_t *snapshot = NULL;

    if (cli_send_request(&p->session, &get, &restore, err) == DC_KUBE_NOT_FOUND &&
        !advise_on_earlier_undo(&p->session, name, ", but its undo snapshot does", err))
        dc_err_append(err, ". To list the restores, run: kubectl get workloadrestores %s",
                      p->session.kubectl_options);
    if (!restore)
        return NULL;
    if (dc_json_at(restore, "spec.move") &&
        dc_json_text_is(restore, "status.phase", "InProgress")) {
        (void)dc_fail(
            err, DC_PRECONDITION, 0,
            "WorkloadRestore %s is still moving PVCs. To cancel it first, run: kubectl "
            "delete workloadrestore %s %s",
            name, name, p->session.kubectl_options);
        return NULL;
    }
    snapshot = choose_earlier_part(&p->session, restore);
    if (snapshot)
        return snapshot;
    if (!dc_json_text_is(restore, "status.undo.phase", "Ready")) {
        const char *why = dc_json_str(restore, "status.undo.message");

        (void)dc_fail(err, DC_NOT_FOUND, 0, "WorkloadRestore %s cannot be undone: %s", name,
                      why ? why : "it has replaced no data, or its undo.policy is Never");
        (void)advise_on_earlier_undo(&p->session, name, ". An earlier one of this name can",
                                     err);
        return NULL;
    }
    if (dc_json_str(restore, "status.undo.message"))
        copy_print_line(stderr, "decant undo: %s", dc_json_str(restore, "status.undo.message"));
    get.ref.kind = DC_KUBE_WORKLOADSNAPSHOT;
    get.ref.name = dc_json_text_or_empty(restore, "status.undo.snapshotName");
    if (cli_send_request(&p->session, &get, &snapshot, err) == DC_KUBE_NOT_FOUND) {
        dc_err_clear(err);
        (void)dc_fail(err, DC_NOT_FOUND, 0,
                      "WorkloadRestore %s cannot be undone: its snapshot %s has expired, or "
                      "was deleted or used by an earlier undo",
                      name, get.ref.name);
    }
    return snapshot;
}

/*
 * Shorten the undo snapshot's name "RESTORE-undo-ID" to "WORKLOAD-undo-ID". Otherwise each undo
 * of an undo would get a longer name.
 */
static const char *shorten_undo_name(const json_t *snapshot, char ret[CLI_NEW_NAME_SIZE])
{
    const char *workload = dc_json_str(snapshot, "spec.source.name");
    const char *id = strrchr(dc_name(snapshot), '-');

    (void)snprintf(ret, CLI_NEW_NAME_SIZE, "%.180s-undo%.9s", workload ? workload : "pvcs",
                   id ? id : "");
    return ret;
}

enum copy_exit cli_undo(const struct cli_settings *settings)
{
    struct cli_operation p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADRESTORE, .condition = "Complete"};
    dc_autojson json_t *snapshot = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_session_open(&p.session, settings, &err) == 0 &&
        !cli_operation_join(&p, &failed, &err))
        snapshot = find_undo_snapshot(&p, &err);
    dc_autojson json_t *spec =
        snapshot ? cli_make_snapshot_restore_spec(
                       &p.session, dc_json_str(snapshot, "metadata.name"), snapshot, NULL)
                 : NULL;
    if (snapshot && !spec)
        (void)dc_fail(&err, DC_CORRUPT, 0, "WorkloadSnapshot %s is incomplete",
                      dc_name(snapshot));
    if (spec && cli_check_restore(&p, json_object_get(spec, "target"), &err) == 0) {
        char stem[CLI_NEW_NAME_SIZE];
        const struct cli_restore r = {.name = settings->name,
                                      .snapshot = shorten_undo_name(snapshot, stem),
                                      .stop_target = settings->stop,
                                      .spec = spec};

        (void)cli_operation_create(
            &p, cli_restore_make(p.session.ns, &r, NULL, dc_clock_wall_ms()), &failed, &err);
    }
    return cli_operation_end(&p, failed, &err);
}
