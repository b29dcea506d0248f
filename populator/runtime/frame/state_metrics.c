// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/state_metrics.c - indexes objects by state, so that a scrape parses only those
 * that fail.
 */
#include "runtime/frame/state_metrics.h"

#include "runtime/frame/work_queue.h"
#include "runtime/process/runtime.h"

#define FAILING "failing"

static void add_state_key(const json_t *object, struct dc_keys *ret)
{
    const struct dc_activity a = dc_activity_of(object);

    if (a.state != DC_STATE_DONE)
        dc_keys_add(ret, NULL, a.failing_ms > 0 ? FAILING : dc_state_name(a.state));
}

static void count_states(const struct dc_work *work, enum dc_kube_kind kind,
                         size_t ret[DC_STATES])
{
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(work);
    const struct dc_index by_state = {kind, add_state_key};
    const json_t *failing = dc_view_find(&view, &by_state, NULL, FAILING);
    struct dc_family *stuck = work->runtime->metrics->family[DC_RUNTIME_STUCK_BY_NAMESPACE];

    for (enum dc_state state = DC_STATE_PROGRESSING; state < DC_STATE_STUCK; state++)
        ret[state] = dc_view_count(&view, &by_state, NULL, dc_state_name(state));
    for (size_t i = 0; i < json_array_size(failing); i++) {
        const json_t *object = json_array_get(failing, i);
        const struct dc_activity a = dc_activity_of(object);
        const enum dc_state state = dc_state_at(&a, view.wall_ms, DC_STUCK_MS);

        ret[state]++;
        if (state == DC_STATE_STUCK)
            dc_series_add(
                dc_series_of(stuck, dc_namespace(object), dc_kube_resource(kind)->kind), 1);
    }
}

static bool reconciles_kind(const struct dc_controller *c, enum dc_kube_kind kind)
{
    for (size_t i = 0; i < c->n_reconcilers; i++)
        if (!c->reconcilers[i]->single && c->reconcilers[i]->kind == kind)
            return true;
    return false;
}

void dc_set_state_gauges(const struct dc_work *work, enum dc_kube_kind kind,
                         const size_t counts[DC_STATES])
{
    struct dc_family *family = work->runtime->metrics->family[DC_RUNTIME_OBJECTS];

    for (enum dc_state state = DC_STATE_PROGRESSING; state < DC_STATES; state++)
        dc_series_set(dc_series_of(family, dc_kube_resource(kind)->kind, dc_state_name(state)),
                      counts[state]);
}

void dc_measure_states(const struct dc_work *work)
{
    for (size_t i = 0; i < DC_ACTIVE_KINDS; i++) {
        size_t counts[DC_STATES] = {0};

        if (!reconciles_kind(work->controller, dc_active_kinds[i]))
            continue;
        if (dc_work_is_active(work))
            count_states(work, dc_active_kinds[i], counts);
        dc_set_state_gauges(work, dc_active_kinds[i], counts);
    }
}
