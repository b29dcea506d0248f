// SPDX-License-Identifier: Apache-2.0
/* restores/control.c - see control.h. */
#include "restores/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "restores/apply.h"
#include "restores/begin.h"
#include "restores/objects.h"
#include "restores/read_state.h"

/* Between two looks at what is being copied or deleted. */
#define POLL_MS 1000

static const json_t *find_restore(const struct dc_wr_entry *e)
{
    return dc_kube_cache_by_uid(e->control->restores, e->base.uid);
}

/* --- One restore --- */

/* The name of another one that is at work on the same target; "": there is none. */
static const char *find_other(const struct dc_wr_control *c, const json_t *restore)
{
    for (void *it = dc_kube_cache_first(c->restores); it;
         it = dc_kube_cache_next(c->restores, it)) {
        const json_t *other = dc_kube_cache_object(it);

        if (!dc_json_is_same_object(other, restore) &&
            dc_json_text_is(other, "status.phase", "InProgress") &&
            dc_json_text_is(other, "metadata.namespace",
                            dc_json_text_or_empty(restore, "metadata.namespace")) &&
            json_equal(dc_json_at(other, "spec.target"), dc_json_at(restore, "spec.target")))
            return dc_json_text_or_empty(other, "metadata.name");
    }
    return "";
}

static void begin_restore(struct dc_wr_entry *e)
{
    const json_t *restore = find_restore(e);
    const struct dc_wr_findings f = {
        json_object_get(e->found, "snapshot"), json_object_get(e->found, "workload"),
        json_object_get(e->found, "claims"),   json_object_get(e->found, "pods"),
        json_object_get(e->found, "missing"),  find_other(e->control, restore)};
    struct dc_ws_refusal refusal = {0};
    char now[DC_RFC3339_SIZE];
    struct dc_err err = {0};

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    json_t *status = dc_wr_begin(restore, &f, now, &refusal);
    if (!status && !refusal.reason) {
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "WorkloadRestore %s", e->base.uid);
        dc_wr_retry_later(e, &err);
        return;
    }
    (void)dc_wr_apply_status(e, restore, dc_wr_first_status_make(status, &refusal, now));
}

static void continue_restore(struct dc_wr_entry *e)
{
    const json_t *restore = find_restore(e);
    struct dc_wr_observation s;
    struct dc_wr_plan plan;
    char now[DC_RFC3339_SIZE];

    dc_wr_observe(restore, e->found, e->refusal, &s);
    if (e->updated && s.observed.workload == DC_WR_DIFFERENT)
        s.observed.workload = DC_WR_RESTORED; /* what the API server has made of it */
    dc_wr_plan_next(&s.observed, &plan);
    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    if (dc_wr_apply_status(e, restore, dc_wr_status_make(restore, s.noted, &plan, now)))
        return;
    if (plan.action == DC_WR_REST)
        dc_queue_done(&e->control->work.queue, &e->base.item, plan.polls ? POLL_MS : 0,
                      dc_clock_ms());
    else
        dc_wr_apply_action(e, &s, &plan);
}

/* One that has ended has nothing to look at, unless it is still held. */
static void reconcile_restore(struct dc_queue_item *item)
{
    struct dc_wr_entry *e = dc_container_of(item, struct dc_wr_entry, base.item);
    const json_t *restore = find_restore(e);
    enum dc_wr_phase phase = dc_wr_phase_of(dc_json_text_or_empty(restore, "status.phase"));

    if (phase == DC_WR_NEW && restore && !dc_json_is_deleting(restore))
        dc_wr_read_state(e, restore, begin_restore);
    else if (phase == DC_WR_IN_PROGRESS ||
             dc_json_at(restore, "metadata.finalizers")) /* ours, or it makes no difference */
        dc_wr_read_state(e, restore, continue_restore);
    else
        dc_queue_done(&e->control->work.queue, &e->base.item, 0, dc_clock_ms());
}

static void clear_entry(void *entry)
{
    struct dc_wr_entry *e = entry;

    dc_batch_free(e->batch);
    json_decref(e->found);
}

/* --- The watch --- */

static void on_restore(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_wr_control *c = arg;
    struct dc_wr_entry *e = dc_work_loop_follow(&c->work, change, now ? now : old);

    if (e)
        e->control = c;
}

static int start_work(struct dc_wr_control *c, struct dc_err *err)
{
    const struct dc_watched watched = {
        {.kind = DC_KUBE_WORKLOADRESTORE}, on_restore, &c->restores};

    return dc_work_loop_start(&c->work, c->runtime, &watched, 1, err);
}

/* --- Started and stopped --- */

static const struct dc_metric finished = {
    .name = "decant_controller_restores_total",
    .help = "Restores of workloads that were completed, or were refused or failed.",
    .kind = DC_METRIC_COUNTER,
    .labels = {"result"},
};

int dc_wr_control_new(struct dc_runtime *runtime, struct dc_wr_control **ret,
                      struct dc_err *err)
{
    struct dc_wr_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->work.reconcile = reconcile_restore;
    c->work.entry_size = sizeof(struct dc_wr_entry);
    c->work.clear_entry = clear_entry;
    c->work.watches.controller = "restores";
    c->work.watches.arg = c;
    if (dc_metrics_add(runtime->metrics->all, &finished, &c->finished, err) != 0 ||
        start_work(c, err) != 0) {
        dc_wr_control_free(c);
        return -1;
    }
    (void)dc_series_of(c->finished, "succeeded"); /* there as 0 */
    (void)dc_series_of(c->finished, "failed");
    *ret = c;
    return 0;
}

void dc_wr_control_free(struct dc_wr_control *c)
{
    if (!c)
        return;
    dc_work_loop_stop(&c->work);
    free(c);
}
