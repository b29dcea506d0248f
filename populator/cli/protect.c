// SPDX-License-Identifier: Apache-2.0
/* cli/protect.c - decant snapshot and decant restore: create the object, and wait for it if that is wanted. */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "cli/cluster_session.h"
#include "cli/object_name.h"
#include "cli/text.h"
#include "copy/report.h"
#include "kube/resource.h"

/* --- The objects --- */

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

/* "db-20260131-120000": in the order of time, also by name. */
static const char *name_by_time(const char *from, int64_t now_ms, char ret[NAME_SIZE])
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

    return make_object(DC_KUBE_WORKLOADSNAPSHOT, ns,
                       name ? name
                            : name_by_time(dc_json_text_or_empty(source, "name"), now_ms, text),
                       json_pack("{sO}", "source", source));
}

/* A Pod is not restored itself: others create it. */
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
    json_t *undo =
        r->undo == CLI_UNDO_IF_POSSIBLE
            ? NULL
            : json_pack("{ss}", "policy", r->undo == CLI_UNDO_NEVER ? "Never" : "Required");
    char text[NAME_SIZE];

    return make_object(DC_KUBE_WORKLOADRESTORE, ns,
                       r->name ? r->name : name_by_time(r->snapshot, now_ms, text),
                       json_pack("{so* sO ss ss ss*}", "undo", undo, "target", target,
                                 "snapshotName", r->snapshot, "targetReadinessPolicy",
                                 r->stops ? "StopTarget" : "FailImmediate", "storageClassName",
                                 r->storage_class));
}

/* --- The commands --- */

#define POLL_MS 1000

/* What is created, and which of its conditions says that it has gone well. */
struct protection {
    struct cli_session session;
    const struct cli_settings *settings;
    enum dc_kube_kind kind;
    const char *condition;
    char name[254];
};

static const char *ns_of(const struct protection *p)
{
    return p->settings->ns ? p->settings->ns : p->session.config.ns;
}

/* --- What it says --- */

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
            json_pack("{ss ss ss ss ss ss}", "kind", kind, "namespace", ns_of(p), "name",
                      p->name, "phase", dc_json_text_or_empty(object, "status.phase"), "reason",
                      dc_json_text_or_empty(condition, "reason"), "message", message);
        line = cli_format_json(all);
    } else {
        line = condition ? dc_asprintf("%s %s: %s\n", kind, p->name, message)
                         : dc_asprintf("%s %s created\n", kind, p->name);
    }
    return line ? cli_print(line, err) : dc_fail(err, DC_NO_MEMORY, 0, "%s", p->name);
}

/* *ret_failed: it has ended, and not well. */
static int await_end(struct protection *p, bool *ret_failed, struct dc_err *err)
{
    const struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                        .ref = {p->kind, ns_of(p), p->name, NULL}};
    bool ended = false;

    while (!ended) {
        dc_autojson json_t *object = NULL;

        if (cli_pause(&p->session, POLL_MS, err) != 0 ||
            cli_ask_one(&p->session, &get, &object, err) != DC_KUBE_DONE)
            return -1;
        *ret_failed = dc_json_text_is(object, "status.phase", "Failed");
        ended = *ret_failed || dc_json_has_condition(object, p->condition);
        if (ended && print_object(p, object, err) != 0)
            return -1;
    }
    return 0;
}

/* body is taken. */
static int create_object(struct protection *p, json_t *body, bool *ret_failed,
                         struct dc_err *err)
{
    dc_autojson json_t *owned = body, *object = NULL;
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref = {p->kind, ns_of(p), NULL, NULL}, .body = owned};

    if (!owned)
        return dc_fail(err, DC_NO_MEMORY, 0, "%s", dc_kube_resource(p->kind)->kind);
    if (cli_ask_one(&p->session, &create, &object, err) != DC_KUBE_DONE)
        return -1;
    (void)snprintf(p->name, sizeof p->name, "%s",
                   dc_json_text_or_empty(object, "metadata.name"));
    return p->settings->watch ? await_end(p, ret_failed, err) : print_object(p, object, err);
}

static enum copy_exit end_command(struct protection *p, const char *command, bool failed,
                                  const struct dc_err *err)
{
    cli_session_close(&p->session);
    if (err->kind == DC_OK)
        return failed ? COPY_EXIT_WRONG : COPY_EXIT_OK;
    fprintf(stderr, "decant %s: %s\n", command, err->msg);
    return cli_exit_of(err);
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
            &p, cli_snapshot_make(ns_of(&p), settings->name, source, dc_clock_wall_ms()),
            &failed, &err);
    return end_command(&p, "snapshot", failed, &err);
}

/* Without --to, what the snapshot was taken of. */
static json_t *find_target(struct protection *p, struct dc_err *err)
{
    const struct dc_kube_request get = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, ns_of(p), p->settings->object, NULL}};
    dc_autojson json_t *snapshot = NULL;
    json_t *target = NULL;

    if (p->settings->target)
        return cli_parse_workload(p->settings->target, &target, err) == 0 ? target : NULL;
    if (cli_ask_one(&p->session, &get, &snapshot, err) != DC_KUBE_DONE)
        return NULL;
    return cli_restore_target(snapshot);
}

enum copy_exit cli_restore(const struct cli_settings *settings)
{
    const struct cli_restore r = {settings->name, settings->object, settings->storage_class,
                                  settings->stop, settings->undo};
    struct protection p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADRESTORE, .condition = "Complete"};
    dc_autojson json_t *target = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (cli_session_open(&p.session, settings, &err) == 0)
        target = find_target(&p, &err);
    if (target)
        (void)create_object(&p, cli_restore_make(ns_of(&p), &r, target, dc_clock_wall_ms()),
                            &failed, &err);
    return end_command(&p, "restore", failed, &err);
}

/* The WorkloadSnapshot that the restore has taken. NULL: see err. */
static json_t *find_undo(struct protection *p, struct dc_err *err)
{
    const char *name = p->settings->object;
    struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                  .ref = {DC_KUBE_WORKLOADRESTORE, ns_of(p), name, NULL}};
    dc_autojson json_t *restore = NULL;
    json_t *snapshot = NULL;

    if (cli_ask_one(&p->session, &get, &restore, err) != DC_KUBE_DONE)
        return NULL;
    if (!dc_json_text_is(restore, "status.undo.phase", "Ready")) {
        const char *why = dc_json_str(restore, "status.undo.message");

        (void)dc_fail(err, DC_NOT_FOUND, 0, "WorkloadRestore %s cannot be undone: %s", name,
                      why ? why : "it has replaced no data, or its undo.policy is Never");
        return NULL;
    }
    if (dc_json_str(restore, "status.undo.message"))
        copy_line(stderr, "decant undo: %s", dc_json_str(restore, "status.undo.message"));
    get.ref.kind = DC_KUBE_WORKLOADSNAPSHOT;
    get.ref.name = dc_json_text_or_empty(restore, "status.undo.snapshotName");
    if (cli_ask_one(&p->session, &get, &snapshot, err) == DC_KUBE_NOT_FOUND) {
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
        snapshot = find_undo(&p, &err);
    if (snapshot) {
        const struct cli_restore r = {.name = settings->name,
                                      .snapshot =
                                          dc_json_text_or_empty(snapshot, "metadata.name"),
                                      .stops = settings->stop};
        dc_autojson json_t *target = cli_restore_target(snapshot);

        (void)create_object(&p, cli_restore_make(ns_of(&p), &r, target, dc_clock_wall_ms()),
                            &failed, &err);
    }
    return end_command(&p, "undo", failed, &err);
}
