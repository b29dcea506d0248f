// SPDX-License-Identifier: Apache-2.0
/* importcrons/control.c - see control.h. */
#include "importcrons/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "importcrons/apply.h"

/* For the watch to show a poll that was begun. */
#define POLL_SEEN_MS 2000
/* The clock may be set: nothing is waited for longer than that. */
#define WAIT_MAX_S 600

/* --- One cron --- */

/* Each reason once, until all is well again. */
static void send_warning(struct dc_ic_entry *e, const json_t *cron,
                         const struct dc_ic_plan *plan)
{
    const char *reason = plan->warning ? plan->warning : "";
    struct dc_err ignored = {0};

    if (strcmp(e->warning, reason) == 0)
        return;
    (void)snprintf(e->warning, sizeof e->warning, "%s", reason);
    if (reason[0])
        (void)dc_kube_event(e->control->runtime->events, cron, DC_KUBE_WARNING, reason,
                            plan->event, &ignored);
}

/* At least a moment: what is due now is so by the seconds that have passed. */
static uint64_t wait_ms(const struct dc_ic_plan *plan, int64_t now_s)
{
    if (plan->wake_s == DC_SCHEDULE_NEVER)
        return 0;
    return (uint64_t)DC_MIN(DC_MAX(plan->wake_s - now_s, 1), WAIT_MAX_S) * 1000;
}

/* Another cron has just begun to read the same source, which the watch of polls does not show yet. */
static bool is_read_by_other(const struct dc_ic_entry *e)
{
    for (const struct dc_ic_entry *other = dc_ic_entry_of(e->control->entries.first); other;
         other = dc_ic_entry_of(other->in_list.next))
        if (other != e && other->polled_ms && dc_clock_ms() - other->polled_ms < POLL_SEEN_MS &&
            strcmp(other->memory.source, e->memory.source) == 0)
            return true;
    return false;
}

static void act_on_cron(struct dc_ic_entry *e, const struct dc_ic_observation *s,
                        const struct dc_ic_plan *plan)
{
    struct dc_work_loop *work = &e->control->work;

    if (plan->action == DC_IC_REST) {
        dc_queue_done(&work->queue, &e->item, wait_ms(plan, s->observed.now_s), dc_clock_ms());
        return;
    }
    if (plan->action == DC_IC_START_POLL) {
        if (is_read_by_other(e)) {
            dc_queue_done(&work->queue, &e->item, POLL_SEEN_MS, dc_clock_ms());
            return;
        }
        e->polled_ms = dc_clock_ms();
    }
    dc_ic_apply_action(e, s, plan);
}

static void reconcile_cron(struct dc_queue_item *item)
{
    struct dc_ic_entry *e = dc_container_of(item, struct dc_ic_entry, item);
    struct dc_ic_control *c = e->control;
    const json_t *cron = dc_kube_cache_by_uid(c->caches.crons, e->uid);
    const int64_t now_s = dc_clock_wall_ms() / 1000;
    struct dc_ic_observation s;
    struct dc_ic_plan plan;

    if (!cron || dc_json_is_deleting(cron)) { /* Kubernetes deletes what it owns */
        dc_queue_done(&c->work.queue, &e->item, 0, dc_clock_ms());
        return;
    }
    dc_ic_observe(&c->caches, cron, now_s, &e->memory, &s);
    dc_ic_plan_next(&s.observed, &plan);
    e->outdated = !plan.up_to_date.is;
    send_warning(e, cron, &plan);
    if (!dc_ic_apply_status(e, &s, &plan))
        act_on_cron(e, &s, &plan);
}

/* --- Entries --- */

struct dc_ic_entry *dc_ic_entry_of(struct dc_key_item *in_list)
{
    return in_list ? dc_container_of(in_list, struct dc_ic_entry, in_list) : NULL;
}

/* NULL: out of memory, until it changes again. The spec of a cron never does. */
static struct dc_ic_entry *add_entry(struct dc_ic_control *c, const json_t *cron)
{
    dc_autojson json_t *poll = dc_ic_poll_make(cron);
    struct dc_ic_entry *e = calloc(1, sizeof *e);

    if (!e)
        return NULL;
    e->control = c;
    (void)snprintf(e->uid, sizeof e->uid, "%s", dc_json_text_or_empty(cron, "metadata.uid"));
    (void)snprintf(e->ns, sizeof e->ns, "%s",
                   dc_json_text_or_empty(cron, "metadata.namespace"));
    (void)snprintf(e->name, sizeof e->name, "%s", dc_json_text_or_empty(cron, "metadata.name"));
    (void)snprintf(e->datasource, sizeof e->datasource, "%s",
                   dc_json_text_or_empty(cron, "spec.managedDataSource"));
    dc_ic_poll_key(poll, e->memory.source);
    (void)snprintf(e->follows, sizeof e->follows, "%s",
                   dc_json_text_or_empty(cron, "spec.template.spec.source.pvc.name"));
    if (dc_key_list_add(&c->entries, &e->in_list, e->uid))
        return e;
    free(e);
    return NULL;
}

static void remove_entry(struct dc_ic_control *c, struct dc_ic_entry *e)
{
    dc_key_list_remove(&c->entries, &e->in_list);
    dc_queue_remove(&c->work.queue, &e->item);
    dc_kube_cancel(e->call);
    free(e);
}

/* --- Watches --- */

/* By its label, or by the name of an image that has that of an earlier cron. */
static bool is_of_entry(const struct dc_ic_entry *e, const json_t *object)
{
    const char *label = dc_json_label(object, DC_DS_LABEL_CRON);
    const char *name = dc_json_text_or_empty(object, "metadata.name");
    size_t length = strlen(e->datasource);

    return (label && strcmp(label, e->name) == 0) ||
           (strncmp(name, e->datasource, length) == 0 && name[length] == '-');
}

static void on_object(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *ns = dc_json_text_or_empty(now ? now : old, "metadata.namespace");
    struct dc_ic_control *c = arg;

    (void)change;
    for (struct dc_ic_entry *e = dc_ic_entry_of(c->entries.first); e;
         e = dc_ic_entry_of(e->in_list.next))
        if (strcmp(e->ns, ns) == 0 && (is_of_entry(e, now) || is_of_entry(e, old)))
            dc_queue_add(&c->work.queue, &e->item);
}

static void queue_managers(struct dc_ic_control *c, const char *ns, const char *datasource)
{
    for (struct dc_ic_entry *e = dc_ic_entry_of(c->entries.first); e;
         e = dc_ic_entry_of(e->in_list.next))
        if (strcmp(e->ns, ns) == 0 && strcmp(e->datasource, datasource) == 0)
            dc_queue_add(&c->work.queue, &e->item);
}

static void on_datasource(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *datasource = now ? now : old;

    (void)change;
    queue_managers(arg, dc_json_text_or_empty(datasource, "metadata.namespace"),
                   dc_json_text_or_empty(datasource, "metadata.name"));
}

/* For all crons that read the same. */
static void on_poll(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ic_control *c = arg;
    char key[DC_DIGEST_TEXT];

    dc_ic_poll_key(now ? now : old, key);
    for (struct dc_ic_entry *e = dc_ic_entry_of(c->entries.first); e;
         e = dc_ic_entry_of(e->in_list.next))
        if (strcmp(e->memory.source, key) == 0)
            dc_queue_add(&c->work.queue, &e->item);
    on_object(arg, change, old, now);
}

static void on_cron(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *cron = now ? now : old;
    struct dc_ic_control *c = arg;
    struct dc_ic_entry *e = dc_ic_entry_of(
        dc_key_list_find(&c->entries, dc_json_text_or_empty(cron, "metadata.uid")));

    if (change == DC_KUBE_DELETED) {
        dc_series_set(dc_series_of(c->outdated,
                                   dc_json_text_or_empty(cron, "metadata.namespace"),
                                   dc_json_text_or_empty(cron, "metadata.name"), "false"),
                      0);
        if (e)
            remove_entry(c, e);
        /* Another one may manage the DataSource from now on. */
        queue_managers(c, dc_json_text_or_empty(cron, "metadata.namespace"),
                       dc_json_text_or_empty(cron, "spec.managedDataSource"));
        return;
    }
    if (!e)
        e = add_entry(c, cron);
    if (e)
        dc_queue_add(&c->work.queue, &e->item);
}

/* Of all claims those that crons follow, and those with the names of images. */
static void on_claim(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *name = dc_json_text_or_empty(now ? now : old, "metadata.name");
    struct dc_ic_control *c = arg;

    on_object(arg, change, old, now);
    for (struct dc_ic_entry *e = dc_ic_entry_of(c->entries.first); e;
         e = dc_ic_entry_of(e->in_list.next))
        if (strcmp(e->follows, name) == 0)
            dc_queue_add(&c->work.queue, &e->item);
}

/* A PersistentVolume tells whether the claim that it names was filled. */
static void on_volume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *ref = dc_json_at(now ? now : old, "spec.claimRef");
    const struct dc_ic_control *c = arg;
    json_t *claim =
        dc_kube_cache_get(c->caches.labelled, dc_json_text_or_empty(ref, "namespace"),
                          dc_json_text_or_empty(ref, "name"));

    if (claim)
        on_object(arg, change, NULL, claim);
}

/* Classes and profiles change seldom, and may concern any cron. */
static void on_class(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ic_control *c = arg;

    (void)change, (void)old, (void)now;
    for (struct dc_ic_entry *e = dc_ic_entry_of(c->entries.first); e;
         e = dc_ic_entry_of(e->in_list.next))
        dc_queue_add(&c->work.queue, &e->item);
}

static int start_work(struct dc_ic_control *c, struct dc_err *err)
{
    static const char *const of_crons = DC_DS_LABEL_CRON;
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_IMPORTCRON}, on_cron, &c->caches.crons},
        {{.kind = DC_KUBE_DATASOURCE}, on_datasource, &c->caches.datasources},
        {{.kind = DC_KUBE_DATAVOLUME, .label_selector = of_crons},
         on_object,
         &c->caches.images},
        {{.kind = DC_KUBE_IMPORT, .label_selector = of_crons}, on_poll, &c->caches.polls},
        {{.kind = DC_KUBE_PVC, .packed = DC_WATCH_WARM, .trim = dc_claim_trim},
         on_claim,
         &c->caches.claims},
        {{.kind = DC_KUBE_CLONE}, NULL, &c->caches.clones},
        {{.kind = DC_KUBE_SNAPSHOT, .optional = true, .label_selector = of_crons},
         on_object,
         &c->caches.snapshots},
        {{.kind = DC_KUBE_PVC, .label_selector = of_crons}, on_object, &c->caches.labelled},
        {{.kind = DC_KUBE_STORAGECLASS}, on_class, &c->caches.of_class.classes},
        {{.kind = DC_KUBE_STORAGEPROFILE, .optional = true},
         on_class,
         &c->caches.of_class.profiles},
        {{.kind = DC_KUBE_DATAVOLUME, .optional = true, .packed = DC_WATCH_WARM},
         NULL,
         &c->caches.datavolumes},
        {{.kind = DC_KUBE_PV, .packed = DC_WATCH_WARM}, on_volume, &c->caches.volumes},
        {{.kind = DC_KUBE_CDICONFIG, .optional = true}, NULL, &c->caches.of_class.configs},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Started and stopped --- */

/* As CDI has it, for its alerts and dashboards (pkg/monitoring/metrics/cdi-controller/dataimportcron.go). */
static const struct dc_metric outdated = {
    .name = "kubevirt_cdi_dataimportcron_outdated",
    .help = "Whether a DataImportCron lacks the latest version of its source.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"ns", "cron_name", "pending"},
    .series_max = 1024,
};

int dc_ic_control_new(struct dc_runtime *runtime, struct dc_ic_control **ret,
                      struct dc_err *err)
{
    struct dc_ic_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->work.reconcile = reconcile_cron;
    c->work.watches.controller = "importcrons";
    c->work.watches.arg = c;
    if (dc_metrics_add(runtime->metrics->all, &outdated, &c->outdated, err) != 0 ||
        start_work(c, err) != 0) {
        dc_ic_control_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_ic_control_free(struct dc_ic_control *c)
{
    if (!c)
        return;
    while (c->entries.first)
        remove_entry(c, dc_ic_entry_of(c->entries.first));
    dc_work_loop_stop(&c->work);
    free(c);
}
