// SPDX-License-Identifier: Apache-2.0
/* restores/control.c - see control.h. */
#include "restores/control.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/num.h"
#include "restores/apply.h"
#include "restores/begin.h"
#include "restores/lock.h"
#include "restores/read_state.h"
#include "restores/status.h"

/* Between two looks at what is being copied or deleted. */
#define POLL_MS 1000
/* Between two stops of a workload that somebody keeps starting, when there is no way back. */
#define STOP_AGAIN_MS 60000

/* --- One restore --- */

static void begin_restore(struct dc_wr_entry *e, const json_t *restore)
{
    const struct dc_wr_findings f = {
        .snapshot = json_object_get(e->found, "snapshot"),
        .workload = json_object_get(e->found, "workload"),
        .claims = json_object_get(e->found, "claims"),
        .pods = json_object_get(e->found, "pods"),
        .missing = json_object_get(e->found, "missing"),
        .restores = json_object_get(e->found, "restores"),
        .data_volumes = json_object_get(e->found, "dataVolumes"),
    };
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

static void continue_restore(struct dc_wr_entry *e, const json_t *restore)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation s;
    struct dc_wr_plan plan;
    char now[DC_RFC3339_SIZE];

    if (dc_json_bool(restore, "status.replacing") &&
        dc_clock_ms() - e->stopped_ms > STOP_AGAIN_MS)
        e->memory.stops = DC_MIN(e->memory.stops, DC_WR_STOPS - 1u);
    dc_wr_observe(restore, e->found, &e->memory, &s);
    dc_wr_plan_next(&s.observed, &plan);
    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    if (dc_wr_apply_status(e, restore, dc_wr_status_make(&s, &plan, now)))
        return;
    if (plan.action != DC_WR_REST) {
        dc_wr_apply_action(e, &s, &plan);
        return;
    }
    /* What the API server said is of no use after a wait. */
    e->memory.verdict = DC_WR_UNTRIED;
    e->memory.refusal[0] = '\0';
    dc_queue_done(&e->control->work.queue, &e->base.item, plan.polls ? POLL_MS : 0,
                  dc_clock_ms());
}

static bool is_new(const json_t *restore)
{
    return restore && !dc_json_at(restore, "status.phase") && !dc_json_is_deleting(restore);
}

static void on_state(struct dc_wr_entry *e)
{
    const json_t *restore = json_object_get(e->found, "restore");

    if (is_new(restore))
        begin_restore(e, restore);
    else if (dc_json_at(restore, "status.phase"))
        continue_restore(e, restore);
    else
        dc_queue_done(&e->control->work.queue, &e->base.item, 0, dc_clock_ms());
}

/* One that has ended has nothing to look at, unless it is still held. */
static void reconcile_restore(struct dc_queue_item *item)
{
    struct dc_wr_entry *e = dc_container_of(item, struct dc_wr_entry, base.item);
    const json_t *restore = dc_kube_cache_by_uid(e->control->restores, e->base.uid);

    if (is_new(restore) || dc_wr_holds_lock(restore) ||
        dc_json_at(restore, "metadata.finalizers")) { /* ours, or it makes no difference */
        dc_wr_read_state(e, restore, on_state);
        return;
    }
    json_decref(e->found);
    e->found = NULL;
    dc_queue_done(&e->control->work.queue, &e->base.item, 0, dc_clock_ms());
}

static void clear_entry(void *entry)
{
    struct dc_wr_entry *e = entry;

    dc_batch_free(e->batch);
    json_decref(e->found);
    json_decref(e->written);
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
