// SPDX-License-Identifier: Apache-2.0
/* snapshots/follow_schedule.c - see follow_schedule.h. */
#include "snapshots/follow_schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/num.h"
#include "runtime/condition.h"
#include "snapshots/apply.h"
#include "snapshots/schedule_plan.h"

/* The clock may be set: nothing is waited for longer than that. */
#define WAIT_MAX_S 600
#define NAME_SIZE  254

static const char *ns_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.namespace");
}

static const char *name_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.name");
}

/* --- Observe --- */

static bool is_of_schedule(const json_t *object, const json_t *schedule, const char *label)
{
    const char *of = dc_json_label(object, DC_WS_LABEL_SCHEDULE);

    return of && strcmp(of, label) == 0 && strcmp(ns_of(object), ns_of(schedule)) == 0;
}

/* From malloc; NULL: there is none, or no memory. */
static struct dc_ws_taken *find_taken(const struct dc_kube_cache *snapshots,
                                      const json_t *schedule, size_t *ret_n)
{
    struct dc_ws_taken *all = calloc(dc_kube_cache_count(snapshots) + 1, sizeof *all);
    char label[DC_LABEL_SIZE];
    size_t n = 0;

    (void)dc_label_value(name_of(schedule), label);
    for (void *it = dc_kube_cache_first(snapshots); all && it;
         it = dc_kube_cache_next(snapshots, it)) {
        const json_t *object = dc_kube_cache_object(it);
        const char *phase = dc_json_text_or_empty(object, "status.phase");

        if (is_of_schedule(object, schedule, label))
            all[n++] = (struct dc_ws_taken){.name = name_of(object),
                                            .ended = strcmp(phase, "Succeeded") == 0 ||
                                                     strcmp(phase, "Failed") == 0,
                                            .good = strcmp(phase, "Succeeded") == 0,
                                            .deleting = dc_json_is_deleting(object)};
    }
    *ret_n = n;
    return all;
}

static int64_t find_last_time(const json_t *schedule)
{
    const char *last = dc_json_str(schedule, "status.lastScheduleTime");
    int64_t ms = 0;

    (void)dc_clock_parse(
        last ? last : dc_json_text_or_empty(schedule, "metadata.creationTimestamp"), &ms);
    return ms / 1000;
}

/* --- Apply --- */

json_t *dc_ws_scheduled_make(const json_t *schedule, int64_t due_s)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_WORKLOADSNAPSHOT);
    dc_autojson json_t *spec = json_deep_copy(json_object_get(schedule, "spec"));
    const time_t due = (time_t)due_s;
    char label[DC_LABEL_SIZE], name[NAME_SIZE], text[32] = "";
    struct tm tm;

    (void)json_object_del(spec, "schedule");
    (void)json_object_del(spec, "suspend"); /* may be absent */
    (void)json_object_del(spec, "snapshotsToKeep");
    if (gmtime_r(&due, &tm))
        (void)strftime(text, sizeof text, "%Y%m%d-%H%M%S", &tm);
    (void)snprintf(name, sizeof name, "%.200s-%s", name_of(schedule), text);
    return json_pack("{ss ss s{ss ss s{ss}} sO}", "apiVersion", r->api_version, "kind", r->kind,
                     "metadata", "name", name, "namespace", ns_of(schedule), "labels",
                     DC_WS_LABEL_SCHEDULE, dc_label_value(name_of(schedule), label), "spec",
                     spec);
}

static json_t *make_status(const json_t *schedule, const struct dc_ws_schedule_plan *plan)
{
    char now[DC_RFC3339_SIZE];
    json_t *condition;

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    condition = dc_condition_make("Scheduled", plan->is_good, plan->reason, plan->message,
                                  dc_json_at(schedule, "status.conditions"), now);
    (void)json_object_del(condition, "lastHeartbeatTime"); /* of CDI's kinds alone */
    return json_pack("{ss sb sO* s[o]}", "phase", "Scheduled", "readyToUse", false,
                     "lastScheduleTime", dc_json_at(schedule, "status.lastScheduleTime"),
                     "conditions", condition);
}

/* The time is noted when the snapshot is there; until then the same one is created. */
static void note_time(struct dc_ws_entry *e)
{
    const json_t *schedule = dc_kube_cache_by_uid(e->control->snapshots, e->base.uid);
    json_t *status = json_deep_copy(json_object_get(schedule, "status"));
    char last[DC_RFC3339_SIZE];

    dc_clock_rfc3339(e->due_s * 1000, false, last);
    if (status)
        (void)json_object_set_new(status, "lastScheduleTime", json_string(last));
    if (!dc_ws_apply_status(e, schedule, status))
        dc_ws_await_watch(e);
}

static void on_taken(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    e->memory.refusal[0] = '\0';
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS) {
        note_time(e);
        return;
    }
    (void)snprintf(e->memory.refusal, sizeof e->memory.refusal, "%s", reply->err.msg);
    dc_ws_retry_later(e, &reply->err);
}

static void on_removed(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND)
        dc_ws_await_watch(e);
    else
        dc_ws_retry_later(e, &reply->err);
}

static void apply_plan(struct dc_ws_entry *e, const json_t *schedule,
                       const struct dc_ws_schedule_plan *plan)
{
    bool takes = plan->action == DC_WS_SCHEDULE_TAKE;
    dc_autojson json_t *body = takes ? dc_ws_scheduled_make(schedule, plan->due_s) : NULL;
    const struct dc_kube_request request = {
        .verb = takes ? DC_KUBE_CREATE : DC_KUBE_DELETE,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, ns_of(schedule), takes ? NULL : plan->victim, NULL},
        .body = body};
    struct dc_err err = {0};

    e->due_s = plan->due_s;
    if (dc_kube_start(e->control->runtime->kube, &request, takes ? on_taken : on_removed, e,
                      &e->base.call, &err) != 0)
        dc_ws_retry_later(e, &err);
}

void dc_ws_follow_schedule(struct dc_ws_entry *e, const json_t *snapshot)
{
    const char *text = dc_json_text_or_empty(snapshot, "spec.schedule");
    struct dc_ws_scheduled o = {.now_s = dc_clock_wall_ms() / 1000,
                                .last_s = find_last_time(snapshot),
                                .suspended = dc_json_bool(snapshot, "spec.suspend"),
                                .keep = (size_t)dc_json_int(snapshot, "spec.snapshotsToKeep"),
                                .refusal = e->memory.refusal};
    struct dc_ws_schedule_plan plan;
    struct dc_err err = {0};

    if (dc_schedule_parse(text, &o.schedule, &err) != 0)
        (void)dc_wrap(&err, "spec.schedule");
    o.problem = err.msg;
    dc_autofree struct dc_ws_taken *taken =
        find_taken(e->control->snapshots, snapshot, &o.n_taken);
    o.taken = taken;
    dc_ws_plan_schedule(&o, &plan);
    if (dc_ws_apply_status(e, snapshot, make_status(snapshot, &plan)))
        return;
    if (plan.action != DC_WS_SCHEDULE_REST)
        apply_plan(e, snapshot, &plan);
    else
        dc_ws_wait(e, plan.wake_s == DC_SCHEDULE_NEVER
                          ? 0
                          : DC_MIN(DC_MAX(plan.wake_s - o.now_s, 1), WAIT_MAX_S));
}
