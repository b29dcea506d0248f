// SPDX-License-Identifier: Apache-2.0
/* exports/follow_schedule.c - see follow_schedule.h. Field names: deploy/crds/volumeexports.yaml. */
#include "exports/follow_schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "exports/apply.h"
#include "exports/folder.h"
#include "exports/login.h"
#include "exports/retry.h"
#include "exports/schedule_plan.h"
#include "exports/stored_snapshots.h"
#include "exports/stored_volumes.h"
#include "kube/resource.h"
#include "kube/status.h"
#include "runtime/condition.h"
#include "runtime/scheduled_snapshot.h"

/* A list of the snapshots is good for so long. */
#define LISTED_S 25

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

bool dc_ex_expects_schedule(const json_t *export)
{
    const bool has_fields =
        dc_json_at(export, "spec.snapshotsToKeep") || dc_json_at(export, "spec.fullEvery");

    return dc_ex_is_scheduled(export, NULL) ||
           (has_fields && !dc_json_str(export, "status.sourceUID"));
}

static const json_t *export_of(const struct dc_ex_entry *e)
{
    return dc_kube_cache_by_uid(e->control->context.exports, e->uid);
}

/* NULL: there is none, or it is being deleted and has stored nothing that the status lacks. */
static const json_t *find_child(const struct dc_ex_entry *e, const json_t *export)
{
    const struct dc_kube_cache *exports = e->control->context.exports;

    for (void *it = dc_kube_cache_first(exports); it; it = dc_kube_cache_next(exports, it)) {
        const json_t *child = dc_kube_cache_object(it);

        if (dc_ex_is_child(export, child) &&
            (!dc_json_is_deleting(child) ||
             (dc_ex_has_stored(child) &&
              !dc_json_find(dc_json_at(export, "status.snapshots"), "name",
                            dc_json_text_or_empty(child, "spec.source.name")))))
            return child;
    }
    return NULL;
}

/* --- The schedule and its snapshots --- */

void dc_ex_listed_done(struct dc_ex_listed *l)
{
    json_decref(l->schedule);
    json_decref(l->newest);
    *l = (struct dc_ex_listed){0};
}

/* problem: why there is no schedule to follow; NULL: there is. */
static void end_listing(struct dc_ex_entry *e, const char *problem)
{
    struct dc_ex_schedule_memory *s = &e->schedule;

    if (problem) {
        dc_ex_listed_done(&s->listing);
        (void)snprintf(s->listing.problem, sizeof s->listing.problem, "%s", problem);
    }
    dc_ex_listed_done(&s->listed);
    s->listed = s->listing;
    s->listing = (struct dc_ex_listed){0};
    s->listed_s = now_s();
    dc_queue_progress(&e->control->work.queue, &e->item);
}

static void list_snapshots(struct dc_ex_entry *e, const char *page);

static void on_list(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;
    struct dc_ex_listed *l = &e->schedule.listing;
    const char *storing = dc_json_text_or_empty(export_of(e), "status.storing.name");
    const char *more = dc_json_text_or_empty(reply->body, "metadata.continue");
    json_t *item;
    size_t i;

    e->call = NULL;
    if (reply->answer != DC_KUBE_DONE) {
        end_listing(e, reply->err.msg);
        return;
    }
    json_array_foreach (json_object_get(reply->body, "items"), i, item) {
        if (dc_json_text_is(item, "metadata.name", storing))
            l->source_gone = false;
        if (dc_scheduled_is_member(l->schedule, item) &&
            dc_json_text_is(item, "status.phase", "Succeeded") &&
            dc_json_bool(item, "status.readyToUse") && !dc_json_is_deleting(item) &&
            (!l->newest || dc_scheduled_compare(item, l->newest) > 0)) {
            json_decref(l->newest);
            l->newest = json_incref(item);
        }
    }
    if (more[0])
        list_snapshots(e, more);
    else
        end_listing(e, NULL);
}

/* page: NULL for the first. */
static void list_snapshots(struct dc_ex_entry *e, const char *page)
{
    const char *name = dc_json_text_or_empty(e->schedule.listing.schedule, "metadata.name");
    char label[DC_LABEL_SIZE], selector[DC_LABEL_SIZE + sizeof DC_LABEL_SCHEDULE + 1];
    const struct dc_kube_request request = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, e->ns, NULL, NULL},
        .label_selector = selector,
        .page = page};

    (void)snprintf(selector, sizeof selector, DC_LABEL_SCHEDULE "=%s",
                   dc_label_value(name, label));
    dc_ex_start_request(e, &request, on_list);
}

static void on_schedule(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_NOT_FOUND) {
        end_listing(e, "it does not exist; create it again, or delete this export");
    } else if (reply->answer != DC_KUBE_DONE) {
        end_listing(e, reply->err.msg);
    } else if (!dc_json_str(reply->body, "spec.schedule")) {
        end_listing(e, "it has no spec.schedule; create it again with one");
    } else {
        e->schedule.listing.schedule = json_incref(reply->body);
        e->schedule.listing.source_gone = dc_json_at(export_of(e), "status.storing") != NULL;
        list_snapshots(e, NULL);
    }
}

static void read_schedule(struct dc_ex_entry *e, const json_t *export)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {DC_KUBE_WORKLOADSNAPSHOT, e->ns,
                                                    dc_json_str(export, "spec.source.name"),
                                                    NULL}};

    dc_ex_listed_done(&e->schedule.listing);
    dc_ex_start_request(e, &request, on_schedule);
}

/* --- Observe --- */

/* text: room for the message. */
static void observe_schedule(const struct dc_ex_listed *l, const json_t *export,
                             char text[DC_EX_SCHEDULE_TEXT], struct dc_ex_scheduled *o)
{
    const char *name = dc_json_text_or_empty(export, "spec.source.name");
    const json_t *is =
        dc_json_find(dc_json_at(l->schedule, "status.conditions"), "type", "Scheduled");

    o->problem = "";
    o->problem_text = text;
    if (!l->schedule) {
        o->problem = "SourceNotFound";
        (void)snprintf(text, DC_EX_SCHEDULE_TEXT, "waiting for WorkloadSnapshot %.253s: %s",
                       name, l->problem);
    } else if (dc_json_text_is(is, "status", "False")) {
        o->problem = "SourceNotReady";
        (void)snprintf(text, DC_EX_SCHEDULE_TEXT,
                       "WorkloadSnapshot %.253s takes no complete snapshots (%.60s): %.500s",
                       name, dc_json_text_or_empty(is, "reason"),
                       dc_json_text_or_empty(is, "message"));
    }
}

static enum dc_ex_child classify_child(const json_t *child, const json_t *ready,
                                       bool source_gone)
{
    if (!child)
        return DC_EX_CHILD_NONE;
    if (dc_ex_has_stored(child))
        return DC_EX_CHILD_DONE;
    if (!dc_json_text_is(child, "status.phase", "Pending") ||
        dc_json_text_is(ready, "reason", "Starting"))
        return DC_EX_CHILD_WORKS;
    if (dc_json_text_is(ready, "reason", DC_EX_FOLDER_TAKEN))
        return DC_EX_CHILD_REFUSED;
    if (source_gone)
        return DC_EX_CHILD_ORPHANED;
    return dc_json_text_is(ready, "reason", "Copying") ? DC_EX_CHILD_WORKS : DC_EX_CHILD_FAILS;
}

/* A push that begins again and again comes no further. */
static void note_progress(struct dc_ex_schedule_memory *s, const json_t *child, int64_t time_s)
{
    const int64_t progress =
        dc_json_int(child, "status.push.storedBytes") +
        strtol(dc_json_text_or_empty(child, "status.push.progress"), NULL, 10);

    if (child && s->progress_s > 0 && progress <= s->progress)
        return;
    s->progress = progress;
    s->progress_s = time_s;
}

static void observe_child(struct dc_ex_entry *e, const json_t *export, const json_t *child,
                          struct dc_ex_scheduled *o)
{
    const json_t *ready = dc_json_find(dc_json_at(child, "status.conditions"), "type", "Ready");

    note_progress(&e->schedule, child, o->now_s);
    o->storing = child ? dc_json_text_or_empty(child, "spec.source.name")
                       : dc_json_text_or_empty(export, "status.storing.name");
    o->child = classify_child(child, ready, e->schedule.listed.source_gone);
    o->progress_s = e->schedule.progress_s;
    o->message = dc_json_text_or_empty(ready, "message");
}

static void observe_list(const struct dc_ex_schedule_memory *s, const json_t *export,
                         const json_t *list, struct dc_ex_scheduled *o)
{
    const json_t *last = json_array_get(list, json_array_size(list) - 1);
    const char *missing =
        json_string_value(json_array_get(dc_json_at(last, "missingVolumes"), 0));
    const char *unfinished =
        json_string_value(json_array_get(dc_json_at(export, "status.unfinished"), 0));

    o->next = dc_ex_is_later(list, s->listed.newest)
                  ? dc_json_text_or_empty(s->listed.newest, "metadata.name")
                  : "";
    o->last = dc_json_text_or_empty(last, "name");
    o->missing = missing ? missing : "";
    o->victim = dc_ex_first_to_remove(export, list);
    if (!o->victim[0] && unfinished && dc_json_at(export, "spec.snapshotsToKeep"))
        o->victim = unfinished;
    o->has_backup = dc_ex_last_backup(export, list) > 0;
    o->deadline_s = dc_ex_deadline(export, list, s->listed.schedule);
}

/* --- Apply --- */

/* NULL for 0. */
static json_t *make_time(int64_t time_s)
{
    char text[DC_RFC3339_SIZE];

    dc_clock_rfc3339(time_s * 1000, false, text);
    return time_s > 0 ? json_string(text) : NULL;
}

/* NULL for "". */
static json_t *make_storing(const json_t *export, const json_t *newest, const char *name)
{
    if (!name[0])
        return NULL;
    if (dc_json_text_is(export, "status.storing.name", name))
        return json_incref(dc_json_at(export, "status.storing"));
    const json_t *snapshot = dc_json_text_is(newest, "metadata.name", name) ? newest : NULL;
    json_t *uid = dc_json_at(snapshot, "status.schedule.uid");
    return json_pack(
        "{ss so*}", "name", name, "schedule",
        uid ? json_pack("{sO sI}", "uid", uid, "number",
                        (json_int_t)dc_json_int(snapshot, "status.schedule.number"))
            : NULL);
}

static json_t *make_status(const struct dc_ex_entry *e, json_t *list,
                           const struct dc_ex_scheduled *o,
                           const struct dc_ex_schedule_plan *plan)
{
    const struct dc_ex_schedule_memory *s = &e->schedule;
    const json_t *export = export_of(e);
    dc_autojson json_t *unfinished =
        dc_ex_unfinished_list(export, list, plan->storing, s->removed);
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    json_t *condition = dc_condition_make("Ready", plan->is_good, plan->reason, plan->message,
                                          dc_json_at(export, "status.conditions"), now);
    (void)json_object_del(condition, "lastHeartbeatTime"); /* of CDI's kinds alone */
    return json_pack(
        "{ss s[o] sO so* so so* sO* ss*}", "phase", "Scheduled", "conditions", condition,
        "snapshots", list, "lastBackupTime", make_time(dc_ex_last_backup(export, list)),
        "backupDeadline", make_time(o->deadline_s), "storing",
        make_storing(export, s->listed.newest, plan->storing), "unfinished",
        json_array_size(unfinished) > 0 ? unfinished : NULL, "replacedOwner",
        s->replaced[0] ? s->replaced : dc_json_str(export, "status.replacedOwner"));
}

static void send_event(struct dc_ex_entry *e, const json_t *export,
                       const struct dc_ex_schedule_plan *plan)
{
    const bool usual = strcmp(plan->reason, DC_EX_ON_SCHEDULE) == 0;
    struct dc_err ignored = {0};

    if (strcmp(e->event, plan->reason) == 0)
        return;
    (void)snprintf(e->event, sizeof e->event, "%s", plan->reason);
    (void)dc_kube_event(e->control->runtime->events, export,
                        usual ? DC_KUBE_NORMAL : DC_KUBE_WARNING, plan->reason, plan->message,
                        &ignored);
}

static void on_created(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    e->schedule.listed.source_gone = false;
    e->schedule.removed[0] = '\0';
    if (reply->answer == DC_KUBE_DONE) {
        e->schedule.url = DC_EX_URL_STALE;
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

static void create_child(struct dc_ex_entry *e, const json_t *export, const char *snapshot)
{
    dc_autojson json_t *body = dc_ex_scheduled_make(export, snapshot);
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

static void act(struct dc_ex_entry *e, const json_t *export, const json_t *child,
                const struct dc_ex_scheduled *o, const struct dc_ex_schedule_plan *plan)
{
    switch (plan->action) {
    case DC_EX_SCHEDULE_LIST:
        read_schedule(e, export);
        break;
    case DC_EX_SCHEDULE_RESERVE:
        dc_ex_reserve_url(e, export);
        break;
    case DC_EX_SCHEDULE_STORE:
        create_child(e, export, plan->storing);
        break;
    case DC_EX_SCHEDULE_END:
        delete_child(e, child);
        break;
    case DC_EX_SCHEDULE_LOGIN:
        dc_ex_read_login(e, export);
        break;
    case DC_EX_SCHEDULE_REMOVE:
        dc_ex_remove_backup(e, export, o->victim);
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
    const struct dc_ex_schedule_memory *s = &e->schedule;
    const json_t *child = find_child(e, export);
    dc_autojson json_t *list = dc_ex_scheduled_list(export, child, s->removed);
    struct dc_ex_scheduled o = {.now_s = now_s(),
                                .has_login = m->has_login,
                                .url = s->url,
                                .failure = m->failure,
                                .failure_text = m->failure_text,
                                .retry_s = m->retry_s};
    struct dc_ex_schedule_plan plan;
    char problem[DC_EX_SCHEDULE_TEXT] = "";

    if (s->listed_s == 0) { /* the status stays as it is until then */
        read_schedule(e, export);
        return;
    }
    o.listed = o.now_s >= s->listed_s && o.now_s - s->listed_s < LISTED_S;
    observe_schedule(&s->listed, export, problem, &o);
    observe_child(e, export, child, &o);
    observe_list(s, export, list, &o);
    dc_ex_plan_schedule(&o, &plan);
    send_event(e, export, &plan);
    if (!dc_ex_write_status(e, export, make_status(e, list, &o, &plan)))
        act(e, export, child, &o, &plan);
}
