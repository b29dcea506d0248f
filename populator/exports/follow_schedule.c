// SPDX-License-Identifier: Apache-2.0
/* exports/follow_schedule.c - see follow_schedule.h. Field names: deploy/crds/volumeexports.yaml. */
#include "exports/follow_schedule.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "exports/apply.h"
#include "exports/login.h"
#include "exports/objects.h"
#include "exports/retry.h"
#include "exports/schedule_plan.h"
#include "exports/stored_snapshots.h"
#include "exports/stored_volumes.h"
#include "kube/resource.h"
#include "kube/status.h"
#include "runtime/condition.h"

/* A list of the snapshots is good for so long. */
#define LISTED_S 25
/* A copy that takes longer may need somebody. */
#define COPY_S (3 * 3600)

static int64_t now_s(void)
{
    return dc_clock_wall_ms() / 1000;
}

bool dc_ex_is_scheduled(const json_t *export, const json_t *snapshot)
{
    return dc_ex_stores_workload(export) &&
           (dc_json_text_is(export, "status.phase", "Scheduled") ||
            dc_json_str(snapshot, "spec.schedule"));
}

/* --- Observe --- */

static const json_t *find_child(const struct dc_ex_entry *e)
{
    const struct dc_kube_cache *exports = e->control->context.exports;

    for (void *it = dc_kube_cache_first(exports); it; it = dc_kube_cache_next(exports, it)) {
        const json_t *child = dc_kube_cache_object(it);

        if (dc_json_find(dc_json_at(child, "metadata.ownerReferences"), "uid", e->uid))
            return child;
    }
    return NULL;
}

static void observe_child(const struct dc_ex_entry *e, const json_t *child,
                          struct dc_ex_scheduled *o)
{
    const json_t *ready = dc_json_find(dc_json_at(child, "status.conditions"), "type", "Ready");

    o->storing = dc_json_text_or_empty(child, "spec.source.name");
    o->deleting = child && dc_json_is_deleting(child);
    o->stored = dc_ex_has_stored(child);
    bool has_copies = !dc_json_text_is(child, "status.phase", "Pending") ||
                      dc_json_text_is(ready, "reason", "Starting");
    bool is_late = o->now_s - dc_ex_time(child, "metadata.creationTimestamp") > COPY_S;
    o->waits = !has_copies && (is_late || !dc_json_text_is(ready, "reason", "Copying"));
    o->source_gone = !has_copies && e->source_gone;
    o->message = dc_json_text_or_empty(ready, "message");
}

static void observe_list(const json_t *list, struct dc_ex_scheduled *o)
{
    const size_t n = json_array_size(list);

    o->first = dc_ex_first_to_remove(list, &o->n_later);
    o->last = n > 0 ? dc_json_text_or_empty(json_array_get(list, n - 1), "name") : "";
}

/* --- Apply --- */

static json_t *make_status(const json_t *export, json_t *list,
                           const struct dc_ex_schedule_plan *plan)
{
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    json_t *condition = dc_condition_make("Ready", plan->is_good, plan->reason, plan->message,
                                          dc_json_at(export, "status.conditions"), now);
    (void)json_object_del(condition, "lastHeartbeatTime"); /* of CDI's kinds alone */
    return json_pack("{ss s[o] sO}", "phase", "Scheduled", "conditions", condition, "snapshots",
                     list);
}

static void send_event(struct dc_ex_entry *e, const json_t *export,
                       const struct dc_ex_schedule_plan *plan)
{
    struct dc_err ignored = {0};

    if (strcmp(e->event, plan->reason) == 0)
        return;
    (void)snprintf(e->event, sizeof e->event, "%s", plan->reason);
    (void)dc_kube_event(e->control->runtime->events, export,
                        plan->is_good ? DC_KUBE_NORMAL : DC_KUBE_WARNING, plan->reason,
                        plan->message, &ignored);
}

static void list_snapshots(struct dc_ex_entry *e, const json_t *export, const char *page);

static void on_list(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;
    const json_t *export = dc_kube_cache_by_uid(e->control->context.exports, e->uid);
    const json_t *child = find_child(e), *item;
    const char *more = dc_json_text_or_empty(reply->body, "metadata.continue");
    size_t i;

    e->call = NULL;
    if (reply->answer != DC_KUBE_DONE || !export) {
        dc_ex_retry_later(e, &reply->err);
        return;
    }
    json_array_foreach (json_object_get(reply->body, "items"), i, item) {
        const char *name = dc_json_text_or_empty(item, "metadata.name");

        if (dc_json_text_is(child, "spec.source.name", name))
            e->source_gone = false;
        if (dc_json_text_is(item, "status.phase", "Succeeded") && !dc_json_is_deleting(item) &&
            strcmp(name, e->newest) > 0)
            (void)snprintf(e->newest, sizeof e->newest, "%s", name);
    }
    if (more[0]) {
        list_snapshots(e, export, more);
        return;
    }
    e->listed_s = now_s();
    dc_queue_progress(&e->control->work.queue, &e->item);
}

/* page: NULL for the first. */
static void list_snapshots(struct dc_ex_entry *e, const json_t *export, const char *page)
{
    char label[DC_LABEL_SIZE], selector[DC_LABEL_SIZE + sizeof DC_LABEL_SCHEDULE + 1];
    const struct dc_kube_request request = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, e->ns, NULL, NULL},
        .label_selector = selector,
        .page = page};

    if (!page) {
        e->newest[0] = '\0';
        e->source_gone = find_child(e) != NULL;
    }
    (void)snprintf(selector, sizeof selector, DC_LABEL_SCHEDULE "=%s",
                   dc_label_value(dc_json_text_or_empty(export, "spec.source.name"), label));
    dc_ex_start_request(e, &request, on_list);
}

static void on_created(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    e->source_gone = false;
    if (reply->answer == DC_KUBE_DONE) {
        dc_ex_forget_failure(dc_ex_memory_of(e));
        dc_work_loop_await(&e->control->work, &e->item);
    } else if (reply->answer == DC_KUBE_DENIED && dc_kube_status_wants_role(reply->body)) {
        dc_ex_fail_step(
            e, "CopyFailed",
            "Decant may not create VolumeExports in this namespace. To allow it: kubectl "
            "create rolebinding decant-exports --clusterrole=decant-exports "
            "--serviceaccount=decant-system:decant-controller");
    } else {
        dc_ex_fail_step(e, reply->answer == DC_KUBE_EXISTS ? "AlreadyExists" : "CopyFailed",
                        reply->err.msg);
    }
}

static void create_child(struct dc_ex_entry *e, const json_t *export)
{
    dc_autojson json_t *body = dc_ex_scheduled_make(export, e->newest);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref = {DC_KUBE_VOLUMEEXPORT, e->ns, NULL, NULL}, .body = body};

    dc_ex_start_request(e, &request, on_created);
}

static void on_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND)
        dc_work_loop_await(&e->control->work, &e->item);
    else
        dc_ex_retry_later(e, &reply->err);
}

static void delete_child(struct dc_ex_entry *e, const json_t *child)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_VOLUMEEXPORT, e->ns, dc_json_str(child, "metadata.name"), NULL},
        .uid = dc_json_str(child, "metadata.uid")};

    dc_ex_start_request(e, &request, on_deleted);
}

/* The status lists it until then, so that another controller deletes the rest of it. */
static void on_removed(struct dc_ex_entry *e)
{
    const json_t *export = dc_kube_cache_by_uid(e->control->context.exports, e->uid);
    size_t later;

    (void)snprintf(e->removed, sizeof e->removed, "%s",
                   dc_ex_first_to_remove(dc_json_at(export, "status.snapshots"), &later));
}

static void remove_first(struct dc_ex_entry *e, const json_t *export, const char *first)
{
    dc_autojson json_t *name = json_sprintf("%s/" DC_EX_MANIFESTS, first);
    dc_autojson json_t *to =
        name ? dc_ex_object_destination(dc_ex_destination(export), json_string_value(name))
             : NULL;

    if (to)
        dc_ex_remove_folder(e, to, on_removed);
    else
        dc_ex_fail_step(e, "OutOfMemory", "VolumeExport");
}

static void act(struct dc_ex_entry *e, const json_t *export, const json_t *child,
                const struct dc_ex_scheduled *o, const struct dc_ex_schedule_plan *plan)
{
    switch (plan->action) {
    case DC_EX_SCHEDULE_LIST:
        list_snapshots(e, export, NULL);
        break;
    case DC_EX_SCHEDULE_STORE:
        create_child(e, export);
        break;
    case DC_EX_SCHEDULE_END:
        delete_child(e, child);
        break;
    case DC_EX_SCHEDULE_LOGIN:
        dc_ex_read_login(e, export);
        break;
    case DC_EX_SCHEDULE_REMOVE:
        remove_first(e, export, o->first);
        break;
    case DC_EX_SCHEDULE_REST:
        dc_queue_done(&e->control->work.queue, &e->item,
                      (uint64_t)DC_MAX(plan->wake_s - o->now_s, 1) * 1000, dc_clock_ms());
        break;
    }
}

void dc_ex_follow_schedule(struct dc_ex_entry *e, const json_t *export)
{
    const struct dc_ex_memory *m = dc_ex_memory_of(e);
    const json_t *child = find_child(e);
    dc_autojson json_t *list = dc_ex_scheduled_list(export, child, e->removed);
    struct dc_ex_scheduled o = {.now_s = now_s(),
                                .newest = e->newest,
                                .keep = (size_t)dc_json_int(export, "spec.snapshotsToKeep"),
                                .has_login = m->has_login,
                                .failure = m->failure,
                                .failure_text = m->failure_text,
                                .retry_s = m->retry_s};
    struct dc_ex_schedule_plan plan;

    o.listed = o.now_s - e->listed_s < LISTED_S;
    observe_child(e, child, &o);
    observe_list(list, &o);
    dc_ex_plan_schedule(&o, &plan);
    send_event(e, export, &plan);
    if (!dc_ex_write_status(e, export, make_status(export, list, &plan)))
        act(e, export, child, &o, &plan);
}
