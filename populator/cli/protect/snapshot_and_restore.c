// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/snapshot_and_restore.c - decant snapshot, restore and undo: create a
 * WorkloadSnapshot or WorkloadRestore, and optionally wait for it.
 */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "cli/common/cluster_session.h"
#include "cli/common/manifests.h"
#include "cli/common/object_name.h"
#include "cli/common/preflight.h"
#include "cli/common/text_output.h"
#include "copy/report.h"
#include "kube/resource.h"

/* --- Building the manifests --- */

#define NAME_SIZE 254

int cli_parse_workload(const char *text, json_t **ret, struct dc_err *err)
{
    enum dc_kube_kind kind;
    const char *name = cli_split_workload(text, &kind);

    if (name && name[0]) {
        const struct dc_kube_resource *r = dc_kube_resource(kind);

        *ret = json_pack("{ss ss ss}", "apiGroup", r->group, "kind", r->kind, "name", name);
        return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "workload");
    }
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "\"%s\" cannot be used; expected vm/NAME, statefulset/NAME, deployment/NAME, pod/NAME "
        "or pvc/NAME",
        text);
}

/* Append a UTC timestamp, as in "db-20260131-120000", so that names sort chronologically. */
static const char *make_timestamped_name(const char *from, int64_t now_ms, char ret[NAME_SIZE])
{
    const time_t now = (time_t)(now_ms / 1000);
    char text[32] = "";
    struct tm tm;

    if (gmtime_r(&now, &tm))
        (void)strftime(text, sizeof text, "%Y%m%d-%H%M%S", &tm);
    (void)snprintf(ret, NAME_SIZE, "%.200s-%s", from, text);
    return ret;
}

static json_t *make_object(enum dc_kube_kind kind, const char *ns, const char *name,
                           json_t *spec)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss s{ss ss} so}", "apiVersion", r->api_version, "kind", r->kind,
                     "metadata", "name", name, "namespace", ns, "spec", spec);
}

json_t *cli_snapshot_make(const char *ns, const char *name, const json_t *source,
                          int64_t now_ms)
{
    char text[NAME_SIZE];

    return make_object(
        DC_KUBE_WORKLOADSNAPSHOT, ns,
        name ? name
             : make_timestamped_name(dc_json_text_or_empty(source, "name"), now_ms, text),
        json_pack("{sO}", "source", source));
}

/* For a snapshot of a Pod, restore only its PVCs. Something else creates the Pod. */
json_t *cli_restore_target(const json_t *snapshot)
{
    json_t *target = json_deep_copy(dc_json_at(snapshot, "spec.source"));

    (void)json_object_del(target, "selector");
    (void)json_object_del(target, "names");
    if (dc_json_text_is(target, "kind", dc_kube_resource(DC_KUBE_POD)->kind)) {
        (void)json_object_del(target, "name");
        (void)dc_json_put(target, "kind", json_string(dc_kube_resource(DC_KUBE_PVC)->kind));
    }
    return target;
}

json_t *cli_restore_make(const char *ns, const struct cli_restore *r, const json_t *target,
                         int64_t now_ms)
{
    static const char *const policies[] = {
        [CLI_UNDO_REQUIRED] = "Required", [CLI_UNDO_NEVER] = "Never"};
    json_t *timeout =
        r->undo_timeout_s > 0 ? json_integer((json_int_t)r->undo_timeout_s) : NULL;
    json_t *undo =
        policies[r->undo] || timeout
            ? json_pack("{ss* so*}", "policy", policies[r->undo], "timeoutSeconds", timeout)
            : NULL;
    char text[NAME_SIZE];

    return make_object(DC_KUBE_WORKLOADRESTORE, ns,
                       r->name ? r->name : make_timestamped_name(r->snapshot, now_ms, text),
                       json_pack("{so* sO ss ss ss*}", "undo", undo, "target", target,
                                 "snapshotName", r->snapshot, "targetReadinessPolicy",
                                 r->stop_target ? "StopTarget" : "FailImmediate",
                                 "storageClassName", r->storage_class));
}

/* --- State of a command --- */

/* The object that the command creates, and the type of the condition that signals success. */
struct protection {
    struct cli_session session;
    const struct cli_settings *settings;
    enum dc_kube_kind kind;
    const char *condition;
    char name[254];
};

static const char *get_namespace(const struct protection *p)
{
    return p->settings->ns ? p->settings->ns : p->session.config.ns;
}

/* --- Creating the object and reporting its status --- */

static int print_object(const struct protection *p, const json_t *object, struct dc_err *err)
{
    const json_t *condition =
        dc_json_find(dc_json_at(object, "status.conditions"), "type", p->condition);
    const char *kind = dc_json_text_or_empty(object, "kind");
    const char *message = dc_json_text_or_empty(condition, "message");
    dc_autojson json_t *all = NULL;
    dc_autofree char *line = NULL;

    if (p->settings->output == CLI_OUTPUT_JSON) {
        all =
            json_pack("{ss ss ss ss ss ss}", "kind", kind, "namespace", get_namespace(p),
                      "name", p->name, "phase", dc_json_text_or_empty(object, "status.phase"),
                      "reason", dc_json_text_or_empty(condition, "reason"), "message", message);
        line = cli_format_json(all);
    } else {
        line = condition ? dc_asprintf("%s %s: %s\n", kind, p->name, message)
                         : dc_asprintf("%s %s created\n", kind, p->name);
    }
    return line ? cli_print(line, err) : dc_fail(err, DC_NO_MEMORY, 0, "%s", p->name);
}

static enum cli_progress check_object(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct protection *p = arg;
    dc_autojson json_t *object = NULL;

    if (cli_get(&p->session, p->kind, p->name, &object, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    const bool failed = dc_json_text_is(object, "status.phase", "Failed");
    if (failed || dc_json_has_condition(object, p->condition))
        return print_object(p, object, err) != 0 || failed ? CLI_FAILED : CLI_DONE;
    cli_describe_condition(cli_get_condition(object, p->condition), state);
    return CLI_WAITS;
}

static void set_interrupt_message(struct protection *p, const char *name)
{
    const struct dc_kube_resource *r = dc_kube_resource(p->kind);

    cli_set_interrupt_message(
        &p->session, "%s %s continues in the cluster%s:\n  kubectl delete %s %s %s\n", r->kind,
        name,
        p->kind == DC_KUBE_WORKLOADRESTORE ? ", and will replace the target's volumes.\nUntil "
                                             "it starts to replace them, you can cancel it with"
                                           : ". To cancel it",
        r->plural, name, p->session.kubectl_options);
}

/* Create the object, taking ownership of `body`. With --watch, wait for the result. */
static int create_object(struct protection *p, json_t *body, bool *ret_failed,
                         struct dc_err *err)
{
    dc_autojson json_t *owned = body, *object = NULL;
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref = {p->kind, get_namespace(p), NULL, NULL}, .body = owned};

    if (!owned)
        return dc_fail(err, DC_NO_MEMORY, 0, "%s", dc_kube_resource(p->kind)->kind);
    (void)snprintf(p->name, sizeof p->name, "%s",
                   dc_json_text_or_empty(owned, "metadata.name"));
    if (p->settings->dry_run)
        return cli_print_manifests(&p->session, &(struct cli_manifest){p->kind, owned}, 1, err);
    if (p->session.interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    const enum dc_kube_answer answer = cli_send_request(&p->session, &create, &object, err);
    if (answer == DC_KUBE_UNKNOWN)
        cli_set_interrupt_message(
            &p->session,
            "The request may have reached the cluster. To check:\n  kubectl get %s %s %s\n",
            dc_kube_resource(p->kind)->plural, p->name, p->session.kubectl_options);
    if (answer != DC_KUBE_DONE)
        return -1;
    if (!p->settings->watch)
        return print_object(p, object, err);
    set_interrupt_message(p, p->name);
    cli_notify(&p->session, "%s %s created", dc_kube_resource(p->kind)->kind, p->name);
    *ret_failed = cli_wait(&p->session, check_object, p, 0, err) == CLI_FAILED;
    return err->kind == DC_OK ? 0 : -1;
}

static enum copy_exit end_command(struct protection *p, bool failed, const struct dc_err *err)
{
    return cli_finish(&p->session,
                      failed && err->kind == DC_OK ? COPY_EXIT_WRONG : COPY_EXIT_OK, err);
}

/*
 * Check several permissions of the role decant-restores, because other roles grant some of them
 * too. deploy/rbac/admission-classes.yaml ties deleting PVCs to the permission to patch
 * StatefulSets.
 */
static int require_restore_role(struct cli_session *s, const json_t *target, struct dc_err *err)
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

/*
 * Check for a missing StorageClass or RoleBinding, which would block the restore. Without
 * --watch only warn, because a script may create them next.
 */
static int check_restore(struct protection *p, const json_t *target, struct dc_err *err)
{
    const char *class = p->settings->storage_class;
    struct cli_session *s = &p->session;

    if (p->settings->dry_run)
        return 0;
    if ((!class || cli_require_class(s, class, err) == 0) &&
        require_restore_role(s, target, err) == 0)
        return 0;
    if (p->settings->watch || s->interrupted)
        return -1;
    cli_notify(
        s, "warning: the restore is blocked, and continues by itself once this is fixed: %s",
        err->msg);
    dc_err_clear(err);
    return 0;
}

/* --- The commands --- */

enum copy_exit cli_snapshot(const struct cli_settings *settings)
{
    struct protection p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADSNAPSHOT, .condition = "Ready"};
    dc_autojson json_t *source = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_parse_workload(settings->object, &source, &err) != 0) {
        fprintf(stderr, "decant snapshot: %s\n", err.msg);
        return COPY_EXIT_USAGE;
    }
    if (cli_session_open(&p.session, settings, &err) == 0)
        (void)create_object(
            &p,
            cli_snapshot_make(get_namespace(&p), settings->name, source, dc_clock_wall_ms()),
            &failed, &err);
    return end_command(&p, failed, &err);
}

/* Return the restore target: the value of --to, or else the source of the snapshot. */
static json_t *find_target(struct protection *p, struct dc_err *err)
{
    const struct dc_kube_request get = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, get_namespace(p), p->settings->object, NULL}};
    dc_autojson json_t *snapshot = NULL;
    json_t *target = NULL;

    if (p->settings->target)
        return cli_parse_workload(p->settings->target, &target, err) == 0 ? target : NULL;
    if (cli_send_request(&p->session, &get, &snapshot, err) != DC_KUBE_DONE)
        return NULL;
    if (dc_json_str(snapshot, "spec.schedule") && !p->settings->watch)
        cli_notify(&p->session,
                   "%s is a schedule, so this restore will fail. Choose one of its snapshots "
                   "from: kubectl decant snapshots %s",
                   p->settings->object, p->session.kubectl_options);
    return cli_restore_target(snapshot);
}

enum copy_exit cli_restore(const struct cli_settings *settings)
{
    const struct cli_restore r = {settings->name, settings->object, settings->storage_class,
                                  settings->stop, settings->undo,   settings->undo_timeout_s};
    struct protection p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADRESTORE, .condition = "Complete"};
    dc_autojson json_t *target = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_session_open(&p.session, settings, &err) == 0)
        target = find_target(&p, &err);
    if (target && check_restore(&p, target, &err) == 0)
        (void)create_object(&p,
                            cli_restore_make(get_namespace(&p), &r, target, dc_clock_wall_ms()),
                            &failed, &err);
    return end_command(&p, failed, &err);
}

/*
 * Return the WorkloadSnapshot that a restore took of the data it replaced, or NULL with `err`
 * set.
 */
static json_t *find_undo_snapshot(struct protection *p, struct dc_err *err)
{
    const char *name = p->settings->object;
    struct dc_kube_request get = {
        .verb = DC_KUBE_GET, .ref = {DC_KUBE_WORKLOADRESTORE, get_namespace(p), name, NULL}};
    dc_autojson json_t *restore = NULL;
    json_t *snapshot = NULL;

    if (cli_send_request(&p->session, &get, &restore, err) == DC_KUBE_NOT_FOUND)
        dc_err_append(err, ". To list the restores, run: kubectl get workloadrestores %s",
                      p->session.kubectl_options);
    if (!restore)
        return NULL;
    if (!dc_json_text_is(restore, "status.undo.phase", "Ready")) {
        const char *why = dc_json_str(restore, "status.undo.message");

        (void)dc_fail(err, DC_NOT_FOUND, 0, "WorkloadRestore %s cannot be undone: %s", name,
                      why ? why : "it has replaced no data, or its undo.policy is Never");
        return NULL;
    }
    if (dc_json_str(restore, "status.undo.message"))
        copy_print_line(stderr, "decant undo: %s", dc_json_str(restore, "status.undo.message"));
    get.ref.kind = DC_KUBE_WORKLOADSNAPSHOT;
    get.ref.name = dc_json_text_or_empty(restore, "status.undo.snapshotName");
    if (cli_send_request(&p->session, &get, &snapshot, err) == DC_KUBE_NOT_FOUND) {
        dc_err_clear(err);
        (void)dc_fail(
            err, DC_NOT_FOUND, 0,
            "WorkloadRestore %s cannot be undone: its snapshot %s has expired, or was deleted",
            name, get.ref.name);
    }
    return snapshot;
}

enum copy_exit cli_undo(const struct cli_settings *settings)
{
    struct protection p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADRESTORE, .condition = "Complete"};
    dc_autojson json_t *snapshot = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_session_open(&p.session, settings, &err) == 0)
        snapshot = find_undo_snapshot(&p, &err);
    dc_autojson json_t *target = snapshot ? cli_restore_target(snapshot) : NULL;
    if (snapshot && check_restore(&p, target, &err) == 0) {
        const struct cli_restore r = {.name = settings->name,
                                      .snapshot =
                                          dc_json_text_or_empty(snapshot, "metadata.name"),
                                      .stop_target = settings->stop};

        (void)create_object(&p,
                            cli_restore_make(get_namespace(&p), &r, target, dc_clock_wall_ms()),
                            &failed, &err);
    }
    return end_command(&p, failed, &err);
}
