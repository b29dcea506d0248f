// SPDX-License-Identifier: Apache-2.0
/* snapshots/follow_schedule.c - see follow_schedule.h. */
#include "snapshots/follow_schedule.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/num.h"
#include "runtime/condition.h"
#include "snapshots/apply.h"
#include "snapshots/observe_schedule.h"

/* The clock may be set: nothing is waited for longer than that. */
#define WAIT_MAX_S 600

static const char *ns_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.namespace");
}

static const char *name_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.name");
}

static const json_t *find_beside(const struct dc_ws_entry *e, const json_t *schedule,
                                 const char *name)
{
    return dc_kube_cache_get(e->control->caches.snapshots, ns_of(schedule), name);
}

/* --- The snapshot that is starting --- */

/* The CRD of an earlier release drops the name from the status, as it does adoptedUntil: then memory has it. */
static enum dc_ws_starting observe_starting(struct dc_ws_entry *e, const json_t *schedule,
                                            int64_t last_s)
{
    if (dc_json_str(schedule, "status.adoptedUntil") || e->due_s != last_s)
        (void)snprintf(e->starting, sizeof e->starting, "%s",
                       dc_json_text_or_empty(schedule, "status.startingSnapshot"));
    if (!e->starting[0])
        return DC_WS_STARTING_NONE;
    const json_t *snapshot = find_beside(e, schedule, e->starting);
    if (!snapshot)
        return DC_WS_STARTING_ABSENT;
    return dc_scheduled_is_alike(schedule, snapshot) &&
                   !dc_json_at(snapshot, "status.schedule") &&
                   !dc_scheduled_is_member(schedule, snapshot)
               ? DC_WS_STARTING_UNMARKED
               : DC_WS_STARTING_NONE;
}

/* A name that somebody has taken gives way to the next second. */
static void choose_name(struct dc_ws_entry *e, const json_t *schedule, int64_t due_s)
{
    e->due_s = due_s;
    while (find_beside(e, schedule, dc_scheduled_name(name_of(schedule), due_s, e->starting)))
        due_s++;
}

json_t *dc_ws_scheduled_make(const json_t *schedule, const char *name)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_WORKLOADSNAPSHOT);
    dc_autojson json_t *spec = json_deep_copy(json_object_get(schedule, "spec"));
    char label[DC_LABEL_SIZE];

    (void)json_object_del(spec, "schedule");
    (void)json_object_del(spec, "suspend"); /* may be absent */
    (void)json_object_del(spec, "snapshotsToKeep");
    return json_pack("{ss ss s{ss ss s{ss}} sO}", "apiVersion", r->api_version, "kind", r->kind,
                     "metadata", "name", name, "namespace", ns_of(schedule), "labels",
                     DC_WS_LABEL_SCHEDULE, dc_label_value(name_of(schedule), label), "spec",
                     spec);
}

/* A merge patch for the status of snapshot. The UID makes it fail on another object of that name. */
static json_t *make_mark(const json_t *schedule, const json_t *snapshot, int64_t number)
{
    return json_pack("{s{sO} s{s{sO sI}}}", "metadata", "uid",
                     dc_json_at(snapshot, "metadata.uid"), "status", "schedule", "uid",
                     dc_json_at(schedule, "metadata.uid"), "number", (json_int_t)number);
}

/* --- Apply --- */

/* NULL for 0. */
static json_t *make_time(int64_t time_s)
{
    char text[DC_RFC3339_SIZE];

    dc_clock_rfc3339(time_s * 1000, false, text);
    return time_s > 0 ? json_string(text) : NULL;
}

static json_t *make_status(const struct dc_ws_entry *e, const json_t *schedule,
                           const struct dc_ws_scheduled *o,
                           const struct dc_ws_schedule_plan *plan)
{
    char now[DC_RFC3339_SIZE];
    json_t *condition;

    dc_clock_rfc3339(o->now_s * 1000, false, now);
    condition = dc_condition_make("Scheduled", plan->is_good, plan->reason, plan->message,
                                  dc_json_at(schedule, "status.conditions"), now);
    (void)json_object_del(condition, "lastHeartbeatTime"); /* of CDI's kinds alone */
    return json_pack("{ss sb so* ss* so* so so s[o]}", "phase", "Scheduled", "readyToUse",
                     false, "lastScheduleTime",
                     plan->action == DC_WS_SCHEDULE_TAKE
                         ? make_time(plan->due_s)
                         : json_incref(dc_json_at(schedule, "status.lastScheduleTime")),
                     "startingSnapshot", e->starting[0] ? e->starting : NULL,
                     "lastSuccessfulTime", make_time(plan->success_s), "overdueTime",
                     make_time(plan->overdue_s), "adoptedUntil", make_time(o->adopted_until_s),
                     "conditions", condition);
}

static void on_started(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    e->memory.refusal[0] = '\0';
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS ||
        reply->answer == DC_KUBE_CONFLICT) {
        dc_ws_await_watch(e);
        return;
    }
    (void)snprintf(e->memory.refusal, sizeof e->memory.refusal, "%s", reply->err.msg);
    dc_ws_retry_later(e, &reply->err);
}

static void on_removed(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND) {
        dc_ws_await_watch(e);
        return;
    }
    e->memory.refusal[0] = '\0'; /* so that a snapshot that was refused is tried next */
    dc_ws_retry_later(e, &reply->err);
}

/* CREATE, MARK, REMOVE. */
static void start_request(struct dc_ws_entry *e, const json_t *schedule,
                          const struct dc_ws_scheduled *o,
                          const struct dc_ws_schedule_plan *plan)
{
    struct dc_kube_request request = {
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, ns_of(schedule), NULL, NULL}};
    dc_autojson json_t *body = NULL;
    struct dc_err err = {0};

    if (plan->action == DC_WS_SCHEDULE_CREATE) {
        request.verb = DC_KUBE_CREATE;
        body = dc_ws_scheduled_make(schedule, e->starting);
    } else if (plan->action == DC_WS_SCHEDULE_MARK) {
        request.verb = DC_KUBE_MERGE_PATCH;
        request.ref.name = e->starting;
        request.ref.subresource = "status";
        body = make_mark(schedule, find_beside(e, schedule, e->starting), o->last_number + 1);
    } else {
        request.verb = DC_KUBE_DELETE;
        request.ref.name = plan->victim->name;
        request.uid = plan->victim->uid;
    }
    request.body = body;
    if (dc_kube_start(e->control->runtime->kube, &request,
                      plan->victim ? on_removed : on_started, e, &e->base.call, &err) != 0)
        dc_ws_retry_later(e, &err);
}

void dc_ws_follow_schedule(struct dc_ws_entry *e, const json_t *schedule)
{
    dc_autofree struct dc_ws_taken *taken = NULL;
    struct dc_ws_schedule_plan plan;
    struct dc_ws_scheduled o;
    struct dc_err err = {0};

    if (!dc_ws_observe_schedule(&e->control->caches, schedule, dc_clock_wall_ms() / 1000, &o,
                                &taken)) {
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "snapshots of a schedule");
        dc_ws_retry_later(e, &err);
        return;
    }
    if (dc_schedule_parse(dc_json_text_or_empty(schedule, "spec.schedule"), &o.schedule,
                          &err) != 0)
        (void)dc_wrap(&err, "spec.schedule");
    o.problem = err.msg;
    o.starting = observe_starting(e, schedule, o.last_s);
    if (o.starting == DC_WS_STARTING_NONE)
        e->memory.refusal[0] = '\0';
    o.refusal = e->memory.refusal;
    dc_ws_plan_schedule(&o, &plan);
    if (plan.action == DC_WS_SCHEDULE_TAKE)
        choose_name(e, schedule, plan.due_s);
    else if (!plan.is_starting)
        e->starting[0] = '\0';
    if (dc_ws_apply_status(e, schedule, make_status(e, schedule, &o, &plan)))
        return;
    if (plan.action == DC_WS_SCHEDULE_REST || plan.action == DC_WS_SCHEDULE_TAKE)
        dc_ws_wait(e, DC_MIN(DC_MAX(plan.wake_s - o.now_s, 1), WAIT_MAX_S));
    else
        start_request(e, schedule, &o, &plan);
}

/* --- Metrics --- */

enum { LAST_SUCCESS, DEADLINE, SUSPENDED };

/* Schedules of one cluster, beyond which they share a series. */
#define SERIES_MAX 10000

const struct dc_metric dc_ws_schedule_metrics[DC_WS_SCHEDULE_METRICS] = {
    [LAST_SUCCESS] = {.name = "decant_snapshot_schedule_last_success_timestamp_seconds",
                      .help = "When the latest complete snapshot of a schedule was taken; 0 "
                              "if there is none.",
                      .kind = DC_METRIC_GAUGE,
                      .labels = {"namespace", "name"},
                      .series_max = SERIES_MAX},
    [DEADLINE] = {.name = "decant_snapshot_schedule_deadline_timestamp_seconds",
                  .help = "From when on the next complete snapshot of a schedule is overdue.",
                  .kind = DC_METRIC_GAUGE,
                  .labels = {"namespace", "name"},
                  .series_max = SERIES_MAX},
    [SUSPENDED] = {.name = "decant_snapshot_schedule_suspended",
                   .help = "1 if a schedule of snapshots is suspended, else 0.",
                   .kind = DC_METRIC_GAUGE,
                   .labels = {"namespace", "name"},
                   .series_max = SERIES_MAX},
};

static uint64_t get_seconds(const json_t *schedule, const char *path)
{
    int64_t ms = 0;

    (void)dc_clock_parse(dc_json_text_or_empty(schedule, path), &ms);
    return (uint64_t)DC_MAX(ms, 0) / 1000;
}

/* From the status, so that a controller on standby says the same. One that has none is overdue. */
void dc_ws_measure_schedules(const struct dc_ws_control *c)
{
    const struct dc_kube_cache *cache = c->caches.snapshots;

    for (size_t i = 0; i < DC_WS_SCHEDULE_METRICS; i++)
        dc_family_clear(c->schedules[i]);
    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it)) {
        const json_t *schedule = dc_kube_cache_object(it);

        if (!dc_json_str(schedule, "spec.schedule"))
            continue;
        const uint64_t values[DC_WS_SCHEDULE_METRICS] = {
            [LAST_SUCCESS] = get_seconds(schedule, "status.lastSuccessfulTime"),
            [DEADLINE] = get_seconds(schedule, "status.overdueTime"),
            [SUSPENDED] = dc_json_bool(schedule, "spec.suspend")};
        for (size_t i = 0; i < DC_WS_SCHEDULE_METRICS; i++)
            dc_series_set(dc_series_of(c->schedules[i], ns_of(schedule), name_of(schedule)),
                          values[i]);
    }
}
