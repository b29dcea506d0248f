// SPDX-License-Identifier: Apache-2.0
/* datasources/control.c - see control.h. */
#include "datasources/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "datasources/apply.h"

/* --- One DataSource --- */

static void reconcile_datasource(struct dc_queue_item *item)
{
    struct dc_ds_entry *e = dc_container_of(item, struct dc_ds_entry, base.item);
    struct dc_ds_control *c = e->control;
    const json_t *datasource = dc_kube_cache_by_uid(c->caches.datasources, e->base.uid);
    struct dc_ds_observation s;
    struct dc_ds_plan plan;

    if (!datasource || dc_json_is_deleting(datasource)) {
        dc_queue_done(&c->work.queue, &e->base.item, 0, dc_clock_ms());
        return;
    }
    dc_ds_observe(&c->caches, datasource, &s);
    dc_ds_plan_next(&s.observed, &plan);
    (void)snprintf(e->named, sizeof e->named, "%s", s.observed.named.name);
    (void)snprintf(e->origin, sizeof e->origin, "%s", plan.origin.name);
    if (!dc_ds_apply(e, datasource, &s, &plan))
        dc_queue_done(&c->work.queue, &e->base.item, 0, dc_clock_ms());
}

/* --- Watches --- */

/* By name alone: one that leads to its namesake elsewhere is looked at in vain. */
static void queue_leading_to(struct dc_ds_control *c, const char *name)
{
    for (struct dc_ds_entry *e = NULL; (e = dc_work_loop_next(&c->work, e));)
        if (strcmp(e->origin, name) == 0 || strcmp(e->named, name) == 0)
            dc_queue_add(&c->work.queue, &e->base.item);
}

static void on_origin(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)change;
    queue_leading_to(arg, dc_json_text_or_empty(now ? now : old, "metadata.name"));
}

static void on_volume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *claim = dc_json_str(now ? now : old, "spec.claimRef.name");

    (void)change;
    if (claim)
        queue_leading_to(arg, claim);
}

static void on_datasource(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ds_control *c = arg;
    struct dc_ds_entry *e = dc_work_loop_follow(&c->work, change, now ? now : old);

    if (e)
        e->control = c;
    on_origin(arg, change, old, now); /* those that name it */
}

static int start_work(struct dc_ds_control *c, struct dc_err *err)
{
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_DATASOURCE}, on_datasource, &c->caches.datasources},
        {{.kind = DC_KUBE_PVC, .packed = DC_WATCH_WARM, .trim = dc_claim_trim},
         on_origin,
         &c->caches.claims},
        {{.kind = DC_KUBE_PV, .packed = DC_WATCH_WARM}, on_volume, &c->caches.volumes},
        {{.kind = DC_KUBE_SNAPSHOT, .optional = true, .packed = DC_WATCH_WARM},
         on_origin,
         &c->caches.snapshots},
        {{.kind = DC_KUBE_DATAVOLUME, .optional = true, .packed = DC_WATCH_WARM},
         on_origin,
         &c->caches.datavolumes},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Started and stopped --- */

int dc_ds_control_new(struct dc_runtime *runtime, struct dc_ds_control **ret,
                      struct dc_err *err)
{
    struct dc_ds_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->work.reconcile = reconcile_datasource;
    c->work.entry_size = sizeof(struct dc_ds_entry);
    c->work.watches.controller = "datasources";
    c->work.watches.arg = c;
    if (start_work(c, err) != 0) {
        dc_ds_control_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_ds_control_free(struct dc_ds_control *c)
{
    if (!c)
        return;
    dc_work_loop_stop(&c->work);
    free(c);
}
