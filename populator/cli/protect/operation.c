// SPDX-License-Identifier: Apache-2.0
/* cli/protect/operation.c - creates a WorkloadSnapshot or WorkloadRestore, and follows it. */
#include "cli/protect/operation.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "cli/commands.h"
#include "cli/common/confirm.h"
#include "cli/common/manifests.h"
#include "cli/common/object_name.h"
#include "cli/common/preflight.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/protect/restores/move_in_parts.h"
#include "kube/object.h"
#include "runtime/move_names.h"
#include "runtime/progress_state.h"
#include "schedules/live_backup.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"
#include "workloads/groups.h"
#include "workloads/readiness.h"
#include "workloads/stop.h"
#include "workloads/workload.h"

#define NAME_TRIES 9

/* The command that has created the object. Only the same command joins it. */
#define ANNOTATION_COMMAND "protection.decant.dev/command"

enum cli_progress cli_get_restart_progress(const json_t *operation, const char **ret_message)
{
    const json_t *condition = dc_readiness_find_unmet(operation);

    *ret_message =
        condition ? dc_json_text_or_empty(condition, "message") : "starting the workload";
    if (dc_json_text_is(condition, "status", "False"))
        return CLI_FAILED;
    return condition || dc_json_bool(operation, "status.stopped") ? CLI_WAITS : CLI_DONE;
}

void cli_warn_once(const struct cli_session *s, const json_t *operation, const char *path,
                   bool *printed)
{
    if (*printed || !dc_json_str(operation, path))
        return;
    cli_notify(s, "warning: %s", dc_json_str(operation, path));
    *printed = true;
}

static void announce_group(const struct cli_session *s, const json_t *operation,
                           int64_t *announced)
{
    const json_t *status = json_object_get(operation, "status"), *volume;
    const int64_t number = dc_group_get_current(status) + 1, count = dc_group_count(status);
    dc_autobuf struct dc_buf names = DC_BUF(1000);
    size_t i;

    if (count == 1 || number <= *announced || !dc_json_text_is(status, "phase", "InProgress"))
        return;
    *announced = number;
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_group_get_turn(status, volume) == DC_GROUP_CURRENT)
            (void)dc_buf_addf(&names, "%s%s", names.len > 0 ? ", " : "",
                              dc_json_text_or_empty(volume, "claimName"));
    cli_notify(s, "group %lld of %lld: PVC %s", (long long)number, (long long)count,
               names.data ? names.data : "");
}

void cli_announce_stop(const struct cli_session *s, const json_t *operation,
                       struct cli_stop_notices *printed)
{
    announce_group(s, operation, &printed->groups);
    if (printed->budget ||
        !dc_json_bool(dc_stop_get_section(json_object_get(operation, "status")), "deletesPods"))
        return;
    cli_notify(
        s, "a PodDisruptionBudget can never allow this eviction, so --stop deletes the pods");
    printed->budget = true;
}

static int print_object(const struct cli_operation *p, const json_t *object,
                        const json_t *condition, struct dc_err *err)
{
    const char *kind = dc_kube_resource(p->kind)->kind;
    const char *message = dc_json_text_or_empty(condition, "message");

    if (p->settings->output == CLI_OUTPUT_JSON)
        return cli_print_json(
            json_pack("{ss ss ss ss ss ss}", "kind", kind, "namespace", p->session.ns, "name",
                      p->name, "phase", dc_json_text_or_empty(object, "status.phase"), "reason",
                      dc_json_text_or_empty(condition, "reason"), "message", message),
            err);
    dc_autofree char *line = condition ? dc_xasprintf("%s %s: %s\n", kind, p->name, message)
                                       : dc_xasprintf("%s %s created\n", kind, p->name);
    return cli_print(line, err);
}

/* Tell the user how to undo a finished restore, and how long the old volumes take up space. */
static void describe_undo(const struct cli_operation *p, const json_t *restore)
{
    const char *options = p->session.kubectl_options;

    if (!dc_json_text_is(restore, "status.undo.phase", "Ready"))
        return;
    cli_notify(&p->session,
               "to go back to the old volumes, run: kubectl decant undo %s --stop %s", p->name,
               options);
    cli_notify(&p->session, "%s, run: kubectl delete workloadsnapshot %s %s",
               dc_json_text_is(restore, "status.operation", "Move") ||
                       dc_json_at(restore, "status.notPreserved")
                   ? "they do not expire; to free them"
                   : "to free them before they expire",
               dc_json_text_or_empty(restore, "status.undo.snapshotName"), options);
}

static void describe_moved_claims(const struct cli_operation *p, const json_t *restore)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const char *fields =
            dc_json_annotation(json_object_get(volume, "claim"), DC_WR_ANNOTATION_MOVED);

        if (fields && fields[0])
            cli_notify(&p->session,
                       "deleting PVC %s is denied, also to Helm and GitOps tools, until you "
                       "apply a manifest that matches its %s",
                       dc_json_text_or_empty(volume, "claimName"), fields);
    }
}

unsigned cli_get_snapshot_losses(const json_t *snapshot)
{
    return dc_snapshot_losses(snapshot) |
           dc_losses_from_json(dc_json_at(snapshot, "status.losses"));
}

void cli_report_losses(const struct cli_session *s, const char *name, const json_t *snapshot,
                       unsigned losses)
{
    const char *schedule = dc_json_str(snapshot, "spec.schedule")
                               ? dc_name(snapshot)
                               : dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    const char *source = dc_json_str(snapshot, "spec.source.name");
    char names[DC_LOSSES_TEXT];

    cli_notify(s, "%s is stored, but it is Degraded (%s), so it does not count as protection",
               name, dc_losses_format(losses, names));
    if (losses & ~DC_LOSSES_ACCEPTABLE)
        return;
    if (schedule)
        cli_notify(
            s,
            "to accept that from now on, run: kubectl decant schedule %s --accept-loss %s %s",
            schedule, names, s->kubectl_options);
    else
        cli_notify(
            s,
            "to take a snapshot that accepts that, run: kubectl decant snapshot %s/%s%s%s "
            "--accept-loss %s %s",
            source ? dc_json_text_or_empty(snapshot, "spec.source.kind") : "namespace",
            source ? source : s->ns, dc_snapshot_stops_pods(snapshot) ? " --stop" : "",
            dc_json_bool(snapshot, "spec.copy.rolling") ? " --rolling" : "",
            dc_losses_format(
                losses | dc_losses_from_json(dc_json_at(snapshot, "spec.acceptedLosses")),
                names),
            s->kubectl_options);
}

/* Reports a snapshot that has succeeded, but lacks some of what was asked for. */
static bool report_if_deficient(const struct cli_operation *p, const json_t *snapshot)
{
    const unsigned losses = cli_get_snapshot_losses(snapshot);
    const char *missing = dc_snapshot_missing_claim(snapshot);

    if (missing)
        cli_notify(&p->session,
                   "%s is stored, but it lacks PVC %s; see its status.excludedVolumes", p->name,
                   missing);
    if (losses != 0)
        cli_report_losses(&p->session, p->name, snapshot, losses);
    return missing || losses != 0;
}

/* Whether a temporary PVC is held up by an error, or by something that a user must provide. */
static bool is_copy_held_up(const struct dc_activity *copy)
{
    /* These two end as the restore stops the workload, or creates the PVC's source. */
    const bool awaits_restore = strcmp(copy->reason, "CloneSourceInUse") == 0 ||
                                strcmp(copy->reason, "SourceObjectNotFound") == 0;

    return copy->failing_ms > 0 || (copy->state == DC_STATE_WAITING && !awaits_restore);
}

/*
 * Shows the progress of the copies of a restore's current group, if any has begun. An error
 * gets a line of its own, because a progress line is cut to the width of the terminal.
 */
static void describe_restore(struct cli_session *s, const json_t *restore,
                             const json_t *condition, struct dc_buf *state)
{
    dc_autojson json_t *populations = dc_json_text_is(condition, "reason", "Copying")
                                          ? cli_try_list(s, DC_KUBE_POPULATION)
                                          : NULL;
    int64_t done = 0, total = 0;
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const json_t *population = dc_json_find(populations, "metadata.name",
                                                dc_json_text_or_empty(volume, "copyName"));

        if (dc_group_get_turn(json_object_get(restore, "status"), volume) != DC_GROUP_CURRENT)
            continue;
        const struct dc_activity copy = dc_activity_of(population);

        if (is_copy_held_up(&copy)) {
            (void)dc_buf_addf(state, "PVC %s: %s", dc_json_text_or_empty(volume, "claimName"),
                              copy.message);
            return;
        }
        done += dc_json_int(population, "status.bytesDone");
        total += dc_json_int(population, "status.bytesTotal");
    }
    if (done > 0 && done < total)
        cli_describe_transfer(s, (uint64_t)done, (uint64_t)total, state);
    else
        cli_describe_step(state, dc_json_text_or_empty(condition, "message"));
}

/* Prints the ways forward and back after a restore or move. */
static void advise_on_restore(struct cli_operation *p, const json_t *restore,
                              enum cli_progress restart)
{
    if (p->settings->output != CLI_OUTPUT_TEXT)
        return;
    dc_autojson json_t *earlier = cli_find_earlier_parts(&p->session, restore);

    if (!p->has_succeeded)
        cli_report_partial_move(&p->session, restore);
    else if (restart == CLI_DONE)
        describe_undo(p, restore);
    cli_advise_on_earlier_parts(&p->session, earlier);
    if (p->has_succeeded && restart == CLI_DONE)
        describe_moved_claims(p, restore);
}

/* Follows the workload of an operation that has ended with the condition `result`. */
static enum cli_progress follow_workload(struct cli_operation *p, const json_t *object,
                                         const json_t *result, struct dc_buf *state,
                                         struct dc_err *err)
{
    const char *summary = dc_json_text_or_empty(result, "message"), *message;
    const enum cli_progress progress = cli_get_restart_progress(object, &message);

    /* A snapshot whose copies were deleted once its backup was stored is not Ready. */
    p->has_succeeded = dc_json_text_is(result, "status", "True") ||
                       dc_json_text_is(result, "reason", "Stored");
    if (progress == CLI_WAITS) {
        cli_set_interrupt_message(&p->session,
                                  "%s has %s.\nTo see whether its workload has started:\n  "
                                  "kubectl decant status %s\n",
                                  p->name, p->has_succeeded ? "succeeded" : "failed",
                                  p->session.kubectl_options);
        if (p->has_succeeded)
            cli_describe_step(state, message);
        else
            (void)dc_buf_addf(state, "%s after a failure: %s", message, summary);
        return CLI_WAITS;
    }
    if (progress == CLI_FAILED) {
        cli_notify(&p->session, "%s", summary);
        result = dc_readiness_find_unmet(object);
    }
    if (p->kind == DC_KUBE_WORKLOADRESTORE)
        advise_on_restore(p, object, progress);
    if (print_object(p, object, result, err) != 0 || !p->has_succeeded)
        return CLI_FAILED;
    return p->kind == DC_KUBE_WORKLOADSNAPSHOT && report_if_deficient(p, object) ? CLI_FAILED
                                                                                 : progress;
}

static void announce_changes(struct cli_operation *p, const json_t *object)
{
    if (!p->has_printed_changes &&
        (dc_json_at(object, "status.dataTime") || dc_json_at(object, "status.unchanged")) &&
        !dc_json_text_is(object, "status.phase", "Failed")) {
        cli_print_restore_changes(&p->session, object);
        p->has_printed_changes = true;
    }
    cli_announce_stop(&p->session, object, &p->notices);
    cli_warn_once(&p->session, object, "status.startWarning", &p->has_printed_start_warning);
}

/* A snapshot that loses its data later remains Succeeded, but is not Ready. */
static bool has_ended(const json_t *operation)
{
    return dc_json_text_is(operation, "status.phase", "Failed") ||
           dc_json_text_is(operation, "status.phase", "Succeeded");
}

/* Reports an operation that has been Stalled for too long. */
static bool report_if_blocked(struct cli_operation *p, const json_t *object)
{
    const struct dc_activity activity = dc_activity_of(object);
    const enum cli_obstacle obstacle =
        activity.state == DC_STATE_WAITING ? CLI_NEEDS_PERSON : CLI_RETRIED_ERROR;

    if (!cli_should_give_up(
            &p->session, dc_json_has_condition(object, "Stalled") ? obstacle : CLI_NO_OBSTACLE))
        return false;
    cli_notify(&p->session, "%s %s is blocked: %s", dc_kube_resource(p->kind)->kind, p->name,
               activity.message);
    fputs(p->session.interrupt_message, stderr);
    return true;
}

static const char *get_status_kind(const struct cli_operation *p)
{
    return p->kind == DC_KUBE_WORKLOADRESTORE ? "workloadrestore" : "workloadsnapshot";
}

static bool replaces_any_pvc(const json_t *restore)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume)
        if (dc_json_at(volume, "replacedUID"))
            return true;
    return false;
}

static void set_interrupt_message(struct cli_operation *p, const json_t *object)
{
    const struct dc_kube_resource *r = dc_kube_resource(p->kind);
    const char *options = p->session.kubectl_options;
    const bool is_restore = p->kind == DC_KUBE_WORKLOADRESTORE;
    const bool replaces = is_restore && replaces_any_pvc(object);

    cli_set_interrupt_message(
        &p->session,
        "%s %s continues in the cluster%s.\n"
        "To wait for it, run: kubectl decant status %s/%s -w %s\n"
        "%s:\n  kubectl delete %s %s %s\n",
        r->kind, p->name, replaces ? ", and will replace the target's volumes" : "",
        get_status_kind(p), p->name, options,
        p->is_move   ? "To cancel it, which does not undo the PVCs that it has moved"
        : replaces   ? "Until it starts to replace the volumes, you can cancel it with"
        : is_restore ? "Until it has copied the data, you can cancel it with"
                     : "To cancel it",
        r->plural, p->name, options);
}

static enum cli_progress check_object(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_operation *p = arg;
    dc_autojson json_t *object = NULL;

    if (cli_get_optional(&p->session, p->kind, p->name, &object, err) != 0)
        return CLI_FAILED;
    if (!object) {
        (void)dc_fail(err, DC_NOT_FOUND, 0, "%s %s was deleted%s",
                      dc_kube_resource(p->kind)->kind, p->name,
                      p->is_move ? ", which cancels it. PVCs that it has moved stay there. To "
                                   "move the others, repeat the command"
                      : p->kind == DC_KUBE_WORKLOADRESTORE
                          ? ", which cancels it unless it had begun to replace the volumes"
                          : "");
        return CLI_FAILED;
    }
    const json_t *condition = dc_json_condition(object, p->condition);

    set_interrupt_message(p, object);
    announce_changes(p, object);
    if (has_ended(object) || dc_json_has_condition(object, p->condition))
        return follow_workload(p, object, condition, state, err);
    if (report_if_blocked(p, object))
        return CLI_FAILED;
    /* The result includes the warning too. A move keeps its old volumes, so that is in time. */
    if (!dc_json_at(object, "spec.move"))
        cli_warn_once(&p->session, object, "status.warning", &p->has_printed_warning);
    if (p->kind == DC_KUBE_WORKLOADRESTORE && condition &&
        !dc_json_has_condition(object, "Stalled"))
        describe_restore(&p->session, object, condition, state);
    else
        cli_describe_condition(condition, state);
    return CLI_WAITS;
}

/* Waits for the operation, which the command has created or joined. */
static int await_operation(struct cli_operation *p, const json_t *object, bool *ret_failed,
                           struct dc_err *err)
{
    if (p->settings->no_wait) {
        if (print_object(p, object, dc_json_condition(object, p->condition), err) != 0)
            return -1;
        cli_notify(&p->session, CLI_UNFINISHED "kubectl decant status %s/%s -w %s",
                   get_status_kind(p), p->name, p->session.kubectl_options);
        return 0;
    }
    set_interrupt_message(p, object);
    *ret_failed = cli_wait(&p->session, check_object, p, 0, err) == CLI_FAILED;
    return err->kind == DC_OK ? 0 : -1;
}

/*
 * Describes what the command asks for, whatever its spelling. The spec cannot serve for this,
 * because parts of it depend on PVCs that the operation replaces. Returns a string that the
 * caller frees, or NULL if an argument is not valid UTF-8.
 */
static char *describe_command(const struct cli_settings *o)
{
    const char *const words[] = {o->object, o->target};
    dc_autojson json_t *claims = json_object(), *arguments = json_array(),
                       *accepted = json_object();
    bool ok = true;

    cli_set_accepted_losses(o, NULL, accepted);
    for (size_t i = 0; i < DC_LEN(words) && words[i]; i++) {
        enum dc_kube_kind kind;
        const char *name = cli_split_workload(words[i], &kind);

        ok &= json_array_append_new(
                  arguments, name ? json_sprintf("%s/%s", dc_kube_resource(kind)->plural, name)
                                  : json_string(cli_get_namespace_argument(words[i])
                                                    ? "namespace"
                                                    : cli_strip_backup_prefix(words[i]))) == 0;
    }
    for (size_t i = 0; i < o->claims.n; i++)
        ok &= dc_json_put(claims, o->claims.item[i], json_true());
    dc_autojson json_t *command = json_pack(
        "{ss sO sO sO* sb so* sb ss* ss* sI si si}", "command", o->command, "arguments",
        arguments, "pvc", claims, "acceptLoss", json_object_get(accepted, "acceptedLosses"),
        "stop", o->stop, "rolling", o->rolling == CLI_ROLLING_ON ? json_true() : NULL,
        "allowMixed", o->allow_mixed, "storageClass", o->storage_class, "node", o->node, "size",
        (json_int_t)o->size, "accessMode", (int)o->new_access_mode, "undo", (int)o->undo);

    return ok && command ? json_dumps(command, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
}

/* After a success, the command still waits for the workload. --again then asks for more. */
static bool is_unfinished(const struct cli_operation *p, const json_t *operation)
{
    if (dc_json_is_deleting(operation) || dc_json_text_is(operation, "status.phase", "Failed"))
        return false;
    if (!has_ended(operation) && !dc_json_has_condition(operation, p->condition))
        return true;
    return !p->settings->again &&
           cli_get_restart_progress(operation, &(const char *){0}) == CLI_WAITS;
}

bool cli_operation_join(struct cli_operation *p, bool *ret_failed, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = p->kind, .ns = p->session.ns}};
    const struct cli_settings *o = p->settings;
    dc_autofree char *command = describe_command(o);
    dc_autojson json_t *operations = NULL;
    json_t *operation;
    size_t i;

    if (o->dry_run || !command)
        return false;
    /* A user who may not list operations can still create one. */
    if (cli_list(&p->session, &list, &operations, err) != DC_KUBE_UNKNOWN)
        dc_err_clear(err);
    json_array_foreach (operations, i, operation) {
        const char *origin = dc_json_annotation(operation, ANNOTATION_COMMAND);

        if (!origin || strcmp(origin, command) != 0 || !is_unfinished(p, operation) ||
            (o->name && strcmp(o->name, dc_name(operation)) != 0))
            continue;
        p->joined = json_incref(operation);
        (void)snprintf(p->name, sizeof p->name, "%s", dc_name(operation));
        cli_notify(&p->session, "joining %s %s, which the same command began at %s%s",
                   dc_kube_resource(p->kind)->kind, p->name,
                   dc_json_text_or_empty(operation, "metadata.creationTimestamp"),
                   p->kind == DC_KUBE_WORKLOADSNAPSHOT && !o->name
                       ? ". For a new one, add --name"
                       : "");
        (void)await_operation(p, operation, ret_failed, err);
        return true;
    }
    return err->kind != DC_OK;
}

/*
 * A generated name has a resolution of one second, so a command that follows a quick refusal
 * appends a number to it.
 */
static enum dc_kube_answer send_create(struct cli_operation *p,
                                       const struct dc_kube_request *create, json_t *object,
                                       json_t **ret, struct dc_err *err)
{
    enum dc_kube_answer answer = cli_send_request(&p->session, create, ret, err);

    for (unsigned n = 2; answer == DC_KUBE_EXISTS && !p->settings->name && n <= NAME_TRIES;
         n++) {
        json_decref(dc_steal(*ret));
        dc_err_clear(err);
        (void)dc_json_put(json_object_get(object, "metadata"), "name",
                          json_sprintf("%s-%u", p->name, n));
        answer = cli_send_request(&p->session, create, ret, err);
    }
    if (answer == DC_KUBE_EXISTS) {
        dc_err_clear(err);
        (void)dc_fail(err, DC_EXISTS, 0, "%s %s already exists. Choose another --name",
                      dc_kube_resource(create->ref.kind)->kind, p->name);
    }
    return answer;
}

/* An outdated CRD would drop claimNames, and the restore would then replace every PVC. */
static int check_claim_names(struct cli_operation *p, struct dc_kube_request create,
                             json_t *object, struct dc_err *err)
{
    dc_autojson json_t *stored = NULL;

    create.dry_run = true;
    if (send_create(p, &create, object, &stored, err) != DC_KUBE_DONE)
        return -1;
    return dc_json_at(stored, "spec.claimNames")
               ? 0
               : dc_fail(err, DC_UNSUPPORTED, 0,
                         "--pvc needs a newer WorkloadRestore CRD; ask an administrator to "
                         "upgrade Decant");
}

int cli_operation_create(struct cli_operation *p, json_t *body, bool *ret_failed,
                         struct dc_err *err)
{
    dc_autojson json_t *owned = body, *object = NULL;
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref = {p->kind, p->session.ns, NULL, NULL}, .body = owned};

    if (!owned)
        return cli_fail_invalid_text(err, "an argument");
    if (p->session.unanswered_list.kind != DC_OK) {
        *err = p->session.unanswered_list;
        return -1;
    }
    (void)snprintf(p->name, sizeof p->name, "%s",
                   dc_json_text_or_empty(owned, "metadata.name"));
    if (p->settings->dry_run)
        return cli_print_manifests(&p->session, &(struct cli_manifest){p->kind, owned}, 1, err);
    if (p->session.interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    dc_autofree char *command = describe_command(p->settings);

    if (!dc_json_put(dc_json_object_at(json_object_get(owned, "metadata"), "annotations"),
                     ANNOTATION_COMMAND, json_string(command)))
        return cli_fail_invalid_text(err, "an argument");
    if (p->settings->claims.n > 0 && check_claim_names(p, create, owned, err) != 0)
        return -1;
    const enum dc_kube_answer answer = send_create(p, &create, owned, &object, err);
    (void)snprintf(p->name, sizeof p->name, "%s", dc_name(owned));
    if (answer == DC_KUBE_UNKNOWN)
        cli_set_interrupt_message(
            &p->session,
            "The request may have reached the cluster. To check:\n  kubectl get %s %s %s\n",
            dc_kube_resource(p->kind)->plural, p->name, p->session.kubectl_options);
    if (answer != DC_KUBE_DONE)
        return -1;
    if (!p->settings->no_wait)
        cli_notify(&p->session, "%s %s created", dc_kube_resource(p->kind)->kind, p->name);
    return await_operation(p, object, ret_failed, err);
}

/* Returns whether the operation has failed. Sets `err` if that cannot be determined. */
static bool report_existing(struct cli_operation *p, const char *name, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    dc_autojson json_t *object = NULL;

    if (cli_get_optional(s, p->kind, name, &object, err) != 0)
        return true;
    if (!object)
        return dc_fail(err, DC_NOT_FOUND, 0, "%s %s does not exist in namespace %s",
                       dc_kube_resource(p->kind)->kind, name, s->ns) != 0;
    if (dc_json_str(object, "spec.schedule"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is a schedule. To list its snapshots, run: kubectl decant "
                       "snapshots %s",
                       name, s->kubectl_options) != 0;
    (void)snprintf(p->name, sizeof p->name, "%s", name);
    p->is_move = dc_json_at(object, "spec.move") != NULL;
    set_interrupt_message(p, object);
    return cli_report_progress(s, check_object, p, name, err) == CLI_FAILED;
}

static enum copy_exit show_operation(const struct cli_settings *settings,
                                     enum dc_kube_kind kind)
{
    const char *name = cli_strip_kind(settings->claim, kind);
    struct cli_operation p = {.settings = settings,
                              .kind = kind,
                              .condition =
                                  kind == DC_KUBE_WORKLOADRESTORE ? "Complete" : "Ready",
                              .has_printed_changes = true};
    struct dc_err err = {0};
    const bool failed =
        cli_session_open(&p.session, settings, &err) != 0 || report_existing(&p, name, &err);

    return cli_operation_end(&p, failed, &err);
}

enum copy_exit cli_restore_status(const struct cli_settings *settings)
{
    return show_operation(settings, DC_KUBE_WORKLOADRESTORE);
}

enum copy_exit cli_snapshot_status(const struct cli_settings *settings)
{
    return show_operation(settings, DC_KUBE_WORKLOADSNAPSHOT);
}

enum copy_exit cli_operation_end(struct cli_operation *p, bool failed, const struct dc_err *err)
{
    json_decref(dc_steal(p->joined));
    /* Without an operation, the outcome rests on what the command has listed. */
    if (!p->name[0] && p->session.unanswered_list.kind != DC_OK)
        err = &p->session.unanswered_list;
    return cli_finish(&p->session,
                      failed && err->kind == DC_OK ? COPY_EXIT_WRONG : COPY_EXIT_OK, err);
}

/*
 * Check several permissions of the role decant-restores, because other roles grant some of them
 * too. deploy/rbac/admission-classes.yaml ties deleting PVCs to the permission to patch
 * StatefulSets.
 */
int cli_require_restore_role(struct cli_session *s, const json_t *target, struct dc_err *err)
{
    static const enum dc_kube_kind workloads[] = {DC_KUBE_STATEFULSET, DC_KUBE_DEPLOYMENT,
                                                  DC_KUBE_VIRTUALMACHINE};
    static const char role[] = "decant-restores";

    for (size_t i = 0; i < DC_LEN(workloads); i++)
        if (dc_json_text_is(target, "kind", dc_kube_resource(workloads[i])->kind) &&
            cli_require_role(s, role, "patch", workloads[i], err) != 0)
            return -1;
    if (cli_require_role(s, role, "create", DC_KUBE_CLONE, err) != 0)
        return -1;
    return cli_require_role(s, role, "patch", DC_KUBE_STATEFULSET, err);
}

/* With --dry-run, the user would not see that the controller rejects the restore. */
static void warn_if_running(struct cli_session *s, const json_t *target)
{
    const char *name = dc_json_str(target, "name");
    dc_autojson json_t *workload = NULL;
    enum dc_kube_kind kind;

    if (name && dc_workload_parse_source_kind(target, &kind) && kind != DC_KUBE_PVC &&
        cli_get(s, kind, name, &workload, &(struct dc_err){0}) == DC_KUBE_DONE &&
        (dc_json_int(workload, "spec.replicas") > 0 || dc_json_bool(workload, "status.ready")))
        cli_notify(s, "warning: %s %s is running, so this restore will fail. Add --stop",
                   dc_kube_resource(kind)->kind, name);
}

int cli_check_restore(struct cli_operation *p, const json_t *target, struct dc_err *err)
{
    const char *class = p->settings->storage_class;
    struct cli_session *s = &p->session;
    struct dc_err found = {0};

    if (!p->settings->stop && p->settings->dry_run)
        warn_if_running(s, target);
    if (p->settings->dry_run)
        return 0;
    if (class)
        (void)cli_require_class(s, class, err);
    (void)cli_require_restore_role(s, target, &found);
    return cli_collect_failure(s, &found, err);
}
