// SPDX-License-Identifier: Apache-2.0
/* datavolumes/control.c - see control.h. */
#include "datavolumes/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "datavolumes/apply.h"

/* Calls of the API server that are under way or wait: with so many nothing new is begun. */
#define BUSY 256

/* --- One DataVolume --- */

/* Each reason once, as long as no other one comes; and nothing that an earlier controller has said. */
static void send_event(struct dc_dv_control *c, struct dc_dv_entry *e,
                       const struct dc_dv_observation *s, const struct dc_dv_plan *plan)
{
    const char *const reasons[] = {plan->event, plan->cdi_events[0], plan->cdi_events[1]};
    struct dc_err ignored = {0};

    if (!plan->event || strcmp(e->event, plan->event) == 0)
        return;
    (void)snprintf(e->event, sizeof e->event, "%s", plan->event);
    if (!e->reported)
        return;
    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (reasons[i])
            (void)dc_kube_event(c->runtime->events, s->dv,
                                plan->warning ? DC_KUBE_WARNING : DC_KUBE_NORMAL, reasons[i],
                                plan->event_message, &ignored);
}

/* A new controller begins with a whole pause. */
static void note_failure(struct dc_dv_entry *e, struct dc_dv_observed *o)
{
    if (o->population.phase != DC_PHASE_Failed)
        e->failed_since_ms = 0;
    else if (e->failed_since_ms == 0)
        e->failed_since_ms = dc_clock_ms();
    else
        o->failed_ms = dc_clock_ms() - e->failed_since_ms;
}

static void reconcile_datavolume(struct dc_queue_item *item)
{
    struct dc_dv_entry *e = dc_container_of(item, struct dc_dv_entry, item);
    struct dc_dv_control *c = e->control;
    struct dc_dv_observation s;
    struct dc_dv_plan plan;

    dc_dv_observe(&c->caches, e, &s);
    if (!s.dv || s.observed.deleting) { /* Kubernetes deletes what it owns */
        dc_queue_done(&c->work.queue, &e->item, 0, dc_clock_ms());
        return;
    }
    note_failure(e, &s.observed);
    dc_dv_plan_next(&s.observed, &plan);
    if (dc_dv_apply_status(c, e, &s, &plan))
        return;
    e->before = plan.step;
    send_event(c, e, &s, &plan);
    if (plan.action == DC_DV_REST || plan.action == DC_DV_LOOK_AGAIN)
        dc_queue_done(&c->work.queue, &e->item, plan.wait_ms, dc_clock_ms());
    else
        dc_dv_apply_action(c, e, &s, &plan);
}

/* --- Watches --- */

static void on_datavolume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *uid = dc_json_text_or_empty(now ? now : old, "metadata.uid");
    struct dc_dv_control *c = arg;
    struct dc_dv_entry *e = change == DC_KUBE_DELETED ? dc_dv_entry_find(&c->entries, uid)
                                                      : dc_dv_entry_get(&c->entries, uid);

    if (!e)
        return;
    e->control = c;
    if (change == DC_KUBE_DELETED) {
        dc_queue_remove(&c->work.queue, &e->item);
        dc_dv_entry_free(&c->entries, e);
    } else {
        dc_queue_add(&c->work.queue, &e->item);
    }
}

/* A source: the DataVolume's UID is in its name. */
static struct dc_dv_entry *find_by_source(struct dc_dv_control *c, const char *name)
{
    const size_t prefix = strlen(DC_DV_SOURCE_PREFIX);

    return strncmp(name, DC_DV_SOURCE_PREFIX, prefix) == 0
               ? dc_dv_entry_find(&c->entries, name + prefix)
               : NULL;
}

/* A claim, a Population or a source: the DataVolume has its name, or it has the DataVolume's UID in its own. */
static void on_object(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *object = now ? now : old;
    const char *name = dc_json_text_or_empty(object, "metadata.name");
    struct dc_dv_control *c = arg;
    const json_t *dv = dc_kube_cache_get(
        c->caches.datavolumes, dc_json_text_or_empty(object, "metadata.namespace"), name);
    struct dc_dv_entry *e = find_by_source(c, name);

    (void)change;
    if (e)
        dc_queue_add(&c->work.queue, &e->item);
    e = dv ? dc_dv_entry_find(&c->entries, dc_json_text_or_empty(dv, "metadata.uid")) : NULL;
    if (e)
        dc_queue_add(&c->work.queue, &e->item);
}

/* A PersistentVolume tells whether the claim that it names was filled. */
static void on_volume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *claim = dc_json_at(now ? now : old, "spec.claimRef");
    struct dc_dv_control *c = arg;
    const json_t *dv =
        dc_kube_cache_get(c->caches.datavolumes, dc_json_text_or_empty(claim, "namespace"),
                          dc_json_text_or_empty(claim, "name"));
    struct dc_dv_entry *e =
        dv ? dc_dv_entry_find(&c->entries, dc_json_text_or_empty(dv, "metadata.uid")) : NULL;

    (void)change;
    if (e)
        dc_queue_add(&c->work.queue, &e->item);
}

static int start_work(struct dc_dv_control *c, struct dc_err *err)
{
    struct dc_dv_caches *all = &c->caches;
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_DATAVOLUME, .optional = true, .packed = DC_WATCH_WARM},
         on_datavolume,
         &all->datavolumes},
        {{.kind = DC_KUBE_PVC, .packed = DC_WATCH_WARM, .trim = dc_claim_trim},
         on_object,
         &all->claims},
        {{.kind = DC_KUBE_PV, .packed = DC_WATCH_WARM}, on_volume, &all->volumes},
        {{.kind = DC_KUBE_POPULATION, .packed = DC_WATCH_WARM}, on_object, &all->populations},
        {{.kind = DC_KUBE_IMPORT, .packed = DC_WATCH_WARM},
         on_object,
         &all->sources[DC_DV_IMPORT]},
        {{.kind = DC_KUBE_CLONE, .packed = DC_WATCH_WARM},
         on_object,
         &all->sources[DC_DV_CLONE]},
        {{.kind = DC_KUBE_UPLOAD, .packed = DC_WATCH_WARM},
         on_object,
         &all->sources[DC_DV_UPLOAD]},
        {{.kind = DC_KUBE_STORAGECLASS, .packed = DC_WATCH_WARM}, NULL, &all->of_class.classes},
        {{.kind = DC_KUBE_STORAGEPROFILE, .packed = DC_WATCH_WARM},
         NULL,
         &all->of_class.profiles},
        {{.kind = DC_KUBE_CDICONFIG, .packed = DC_WATCH_WARM}, NULL, &all->of_class.configs},
        {{.kind = DC_KUBE_SNAPSHOT, .optional = true, .packed = DC_WATCH_WARM},
         NULL,
         &all->snapshots},
        {{.kind = DC_KUBE_DATASOURCE, .optional = true, .packed = DC_WATCH_WARM},
         NULL,
         &all->datasources},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Started and stopped --- */

int dc_dv_control_new(struct dc_runtime *runtime, struct dc_dv_control **ret,
                      struct dc_err *err)
{
    struct dc_dv_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->work.reconcile = reconcile_datavolume;
    c->work.watches.controller = "datavolumes";
    c->work.watches.arg = c;
    c->work.calls_max = BUSY;
    if (start_work(c, err) != 0) {
        dc_dv_control_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_dv_control_free(struct dc_dv_control *c)
{
    if (!c)
        return;
    while (c->entries.first) {
        struct dc_dv_entry *e = dc_container_of(c->entries.first, struct dc_dv_entry, in_list);

        dc_queue_remove(&c->work.queue, &e->item);
        dc_dv_entry_free(&c->entries, e);
    }
    dc_work_loop_stop(&c->work);
    free(c);
}
