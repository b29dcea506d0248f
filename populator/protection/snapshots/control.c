// SPDX-License-Identifier: Apache-2.0
/* snapshots/control.c - see control.h. */
#include "snapshots/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "snapshots/apply.h"
#include "snapshots/apply_freeze.h"
#include "snapshots/apply_group.h"
#include "snapshots/begin.h"
#include "snapshots/follow_schedule.h"
#include "snapshots/objects.h"
#include "snapshots/plan.h"
#include "snapshots/read_source.h"

/* The clock may be set: nothing is waited for longer than that. */
#define WAIT_MAX_S 600

/* --- One snapshot --- */

/* Of one that is being deleted, only what the next controller needs to thaw. True: a request was started. */
static bool write_status(struct dc_ws_entry *e, const struct dc_ws_observation *s,
                         const struct dc_ws_plan *plan)
{
    const int64_t wall_ms = dc_clock_wall_ms();
    char now[DC_RFC3339_SIZE];
    struct dc_err ignored = {0};

    dc_clock_rfc3339(wall_ms, false, now);
    json_t *status = dc_json_is_deleting(s->snapshot)
                         ? json_deep_copy(json_object_get(s->snapshot, "status"))
                         : dc_ws_status_make(s->snapshot, s->volume_snapshots, plan, now);
    if (status &&
        (!dc_ws_status_mark(status, plan, wall_ms) || !dc_ws_runs_report(e->runs, status))) {
        json_decref(status);
        status = NULL;
    }
    if (plan->group_reason)
        (void)dc_kube_event(e->control->runtime->events, s->snapshot, DC_KUBE_WARNING,
                            plan->group_reason, plan->group_text, &ignored);
    if (plan->indication && strcmp(plan->indication, "PostHookFailed") == 0)
        (void)dc_kube_event(e->control->runtime->events, s->snapshot, DC_KUBE_WARNING,
                            plan->indication, plan->indication_text, &ignored);
    if (plan->mark == DC_WS_MARK_FROZEN)
        e->memory.marked = true;
    return dc_ws_apply_status(e, s->snapshot, status);
}

/* Until the plan wants to look again, or its time to live is over. */
static void rest_or_expire(struct dc_ws_entry *e, const json_t *snapshot, int64_t wait_s)
{
    int64_t left_s;

    if (!dc_ws_delete_expired(e, snapshot, &left_s))
        dc_ws_wait(e, DC_MIN(left_s > 0 ? left_s : wait_s, WAIT_MAX_S));
}

static void apply_plan(struct dc_ws_entry *e, const struct dc_ws_observation *s,
                       const struct dc_ws_plan *plan)
{
    switch (plan->action) {
    case DC_WS_REST:
        rest_or_expire(e, s->snapshot, plan->wait_s);
        break;
    case DC_WS_BEGIN:
        dc_ws_read_source(e, s->snapshot);
        break;
    case DC_WS_REFUSE:
        dc_ws_refuse(e, plan->reason, plan->message);
        break;
    case DC_WS_CREATE:
    case DC_WS_DELETE:
        dc_ws_apply_action(e, s, plan->action);
        break;
    case DC_WS_HOLD:
    case DC_WS_FREEZE:
    case DC_WS_THAW:
    case DC_WS_RELEASE:
        dc_ws_apply_freeze(e, s->snapshot, plan);
        break;
    case DC_WS_GROUP_LABEL:
    case DC_WS_GROUP_CREATE:
    case DC_WS_GROUP_DELETE:
    case DC_WS_GROUP_CLEAN:
    case DC_WS_GROUP_NAME:
        dc_ws_apply_group(e, s, plan->action);
        break;
    }
}

/* Also when its status is written and not seen yet, and while it repeats a thaw. */
static bool is_holding(const struct dc_ws_entry *e, const json_t *snapshot)
{
    const json_t *status = json_object_get(snapshot, "status");

    return json_object_get(status, "frozenSince") || dc_ws_runs_are_thawing(e->runs) ||
           (e->memory.marked && !json_object_get(status, "frozenSeconds") &&
            !dc_json_is_deleting(snapshot) &&
            dc_json_text_is(status, "phase", dc_ws_phase_name(DC_WS_IN_PROGRESS)));
}

/* Who holds the same workload, and how many hold others. */
static void find_holders(struct dc_ws_entry *e, const json_t *snapshot)
{
    const char *ns = dc_json_text_or_empty(snapshot, "metadata.namespace");
    const json_t *status = json_object_get(snapshot, "status");
    const struct dc_ws_control *c = e->control;

    e->memory.holder[0] = '\0';
    e->memory.others = 0;
    if (!dc_json_text_is(status, "phase", dc_ws_phase_name(DC_WS_IN_PROGRESS)))
        return;
    for (struct dc_ws_entry *o = NULL; (o = dc_work_loop_next(&c->work, o));) {
        const json_t *other =
            o == e ? NULL : dc_kube_cache_by_uid(c->caches.snapshots, o->base.uid);
        const json_t *others = json_object_get(other, "status");

        if (!other || !is_holding(o, other) ||
            !dc_json_text_is(other, "metadata.namespace", ns))
            continue;
        e->memory.others++;
        if (dc_ws_share_hooks(status, others))
            (void)snprintf(e->memory.holder, sizeof e->memory.holder, "%s",
                           dc_json_text_or_empty(other, "metadata.name"));
    }
}

static void reconcile_snapshot(struct dc_queue_item *item)
{
    struct dc_ws_entry *e = dc_container_of(item, struct dc_ws_entry, base.item);
    struct dc_ws_control *c = e->control;
    const json_t *snapshot = dc_kube_cache_by_uid(c->caches.snapshots, e->base.uid);
    struct dc_ws_observation s;
    struct dc_ws_plan plan;
    struct dc_err err = {0};

    if (!snapshot) {
        dc_queue_done(&c->work.queue, &e->base.item, 0, dc_clock_ms());
        return;
    }
    if (dc_json_str(snapshot, "spec.schedule") && !dc_json_is_deleting(snapshot)) {
        dc_ws_follow_schedule(e, snapshot);
        return;
    }
    find_holders(e, snapshot);
    dc_ws_observe(&c->caches, snapshot, dc_clock_wall_ms(), &e->memory, &s);
    if (dc_ws_follow_hooks(e, &s, &err) != 0) {
        dc_ws_retry_later(e, &err);
        return;
    }
    if (dc_json_is_deleting(snapshot)) /* Kubernetes deletes what it owns */
        dc_ws_plan_deleted(&s.observed, &plan);
    else
        dc_ws_plan_next(&s.observed, &plan);
    if (plan.action == DC_WS_THAW) /* whether or not the status can be written */
        dc_ws_runs_thaw(e->runs, !plan.cut);
    if (s.observed.phase == DC_WS_NEW || !write_status(e, &s, &plan))
        apply_plan(e, &s, &plan);
}

static void clear_entry(void *entry)
{
    struct dc_ws_entry *e = entry;

    dc_batch_free(e->batch);
    dc_ws_runs_abandon(e->runs);
    json_decref(e->source);
    json_decref(e->written);
}

/* --- Watches --- */

/* The schedules in the namespace of an object that has changed, and the snapshots that wait there to be deleted. */
static void queue_retention(struct dc_ws_control *c, const json_t *object)
{
    for (struct dc_ws_entry *e = NULL; (e = dc_work_loop_next(&c->work, e));) {
        const json_t *other = dc_kube_cache_by_uid(c->caches.snapshots, e->base.uid);

        if ((e->is_spared || dc_json_str(other, "spec.schedule")) &&
            dc_json_text_is(other, "metadata.namespace",
                            dc_json_text_or_empty(object, "metadata.namespace")))
            dc_queue_add(&c->work.queue, &e->base.item);
    }
}

/* A WorkloadRestore or a VolumeExport. */
static void on_reader(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    if (change == DC_KUBE_DELETED ||
        (old &&
         !dc_json_text_is(old, "status.phase", dc_json_text_or_empty(now, "status.phase"))))
        queue_retention(arg, old);
}

/* What tells which snapshot it reads, and whether it has ended. */
static void trim_reader(json_t *reader)
{
    json_t *status = json_object_get(reader, "status"), *value;
    const char *key;
    void *next;

    json_object_foreach_safe (status, next, key, value)
        if (strcmp(key, "phase") != 0)
            (void)json_object_del(status, key);
}

static void on_snapshot(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ws_control *c = arg;
    struct dc_ws_entry *e = dc_work_loop_follow(&c->work, change, now ? now : old);

    if (e)
        e->control = c;
    if (dc_json_label(old, DC_WS_LABEL_SCHEDULE) || dc_json_label(now, DC_WS_LABEL_SCHEDULE))
        queue_retention(c, now ? now : old);
}

/* Also a VolumeGroupSnapshot. */
static void on_volume_snapshot(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ws_control *c = arg;

    (void)change;
    dc_work_loop_wake(&c->work, dc_json_label(now ? now : old, DC_WS_LABEL_UID));
}

static void on_hooks(void *arg, const char *uid)
{
    struct dc_ws_control *c = arg;

    dc_work_loop_wake(&c->work, uid);
}

static int start_work(struct dc_ws_control *c, struct dc_err *err)
{
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_WORKLOADSNAPSHOT}, on_snapshot, &c->caches.snapshots},
        {{.kind = DC_KUBE_SNAPSHOT, .optional = true, .label_selector = DC_WS_LABEL_UID},
         on_volume_snapshot,
         &c->caches.volume_snapshots},
        {{.kind = DC_KUBE_GROUPSNAPSHOT, .optional = true, .label_selector = DC_WS_LABEL_UID},
         on_volume_snapshot,
         &c->caches.group_snapshots},
        {{.kind = DC_KUBE_WORKLOADRESTORE, .optional = true, .trim = trim_reader},
         on_reader,
         &c->caches.restores},
        {{.kind = DC_KUBE_VOLUMEEXPORT, .optional = true, .trim = trim_reader},
         on_reader,
         &c->caches.exports},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Started and stopped --- */

static const struct dc_metric finished = {
    .name = "decant_controller_snapshots_total",
    .help = "Snapshots of workloads that were completed, or were refused or failed.",
    .kind = DC_METRIC_COUNTER,
    .labels = {"result"},
};

int dc_ws_control_new(struct dc_runtime *runtime, struct dc_ws_control **ret,
                      struct dc_err *err)
{
    struct dc_ws_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->runner = (struct dc_ws_runner){
        .loop = runtime->loop, .kube = runtime->kube, .changed = on_hooks, .arg = c};
    c->work.reconcile = reconcile_snapshot;
    c->work.entry_size = sizeof(struct dc_ws_entry);
    c->work.clear_entry = clear_entry;
    c->work.watches.controller = "snapshots";
    c->work.watches.arg = c;
    if (dc_metrics_add(runtime->metrics->all, &finished, &c->finished, err) != 0 ||
        dc_metrics_add_all(runtime->metrics->all, dc_ws_schedule_metrics,
                           DC_WS_SCHEDULE_METRICS, c->schedules, err) != 0 ||
        start_work(c, err) != 0) {
        dc_ws_control_free(c);
        return -1;
    }
    (void)dc_series_of(c->finished, "succeeded"); /* there as 0 */
    (void)dc_series_of(c->finished, "failed");
    *ret = c;
    return 0;
}

void dc_ws_control_free(struct dc_ws_control *c)
{
    if (!c)
        return;
    dc_work_loop_stop(&c->work);
    dc_ws_runner_done(&c->runner);
    free(c);
}
