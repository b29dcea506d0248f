// SPDX-License-Identifier: Apache-2.0
/* exports/control.c - see control.h. */
#include "exports/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/pods.h"
#include "agents/worker.h"
#include "base/clock.h"
#include "base/num.h"
#include "exports/apply.h"
#include "exports/follow_schedule.h"
#include "exports/orphan_exports.h"
#include "exports/retry.h"
#include "exports/serve.h"
#include "exports/stored_snapshots.h"
#include "exports/stored_volumes.h"
#include "exports/worker.h"

/* The clock may be set: nothing is waited for longer than that. */
#define WAIT_MAX_S     600
#define AGENT_SELECTOR "app.kubernetes.io/name=decant-node"

/* --- Entries --- */

struct dc_ex_entry *dc_ex_entry_of(struct dc_key_item *in_list)
{
    return in_list ? dc_container_of(in_list, struct dc_ex_entry, in_list) : NULL;
}

/* Also for an export that is gone, while it has a worker pod. Out of memory: nothing, until something changes again. */
static void enqueue_uid(struct dc_ex_control *c, const char *uid)
{
    struct dc_ex_entry *e = dc_ex_entry_of(dc_key_list_find(&c->entries, uid));

    if (!e) {
        e = calloc(1, sizeof *e);
        if (!e)
            return;
        e->control = c;
        (void)snprintf(e->uid, sizeof e->uid, "%s", uid);
        if (!dc_key_list_add(&c->entries, &e->in_list, e->uid)) {
            free(e);
            return;
        }
    }
    dc_queue_add(&c->work.queue, &e->item);
}

static void remove_entry(struct dc_ex_control *c, struct dc_ex_entry *e)
{
    dc_key_list_remove(&c->entries, &e->in_list);
    dc_queue_remove(&c->work.queue, &e->item);
    dc_kube_cancel(e->call);
    if (e->agent_call)
        (void)dc_agent_cancel(e->agent_call);
    json_decref(e->snapshot);
    json_decref(e->copy);
    dc_ex_listed_done(&e->schedule.listed);
    dc_ex_listed_done(&e->schedule.listing);
    free(e->volumes.all);
    dc_credentials_done(&e->login);
    free(e);
}

/* --- One export --- */

/* Each reason once, until there is another. */
static void send_event(struct dc_ex_entry *e, const json_t *export,
                       const struct dc_ex_plan *plan)
{
    bool usual = plan->phase != DC_EX_PENDING || strcmp(plan->reason, "Starting") == 0 ||
                 strcmp(plan->reason, "Copying") == 0;
    struct dc_err ignored = {0};

    if (strcmp(e->event, plan->reason) == 0)
        return;
    (void)snprintf(e->event, sizeof e->event, "%s", plan->reason);
    (void)dc_kube_event(e->control->runtime->events, export,
                        usual ? DC_KUBE_NORMAL : DC_KUBE_WARNING, plan->reason, plan->message,
                        &ignored);
}

static uint64_t wait_ms(int64_t wake_s, int64_t now_s)
{
    if (wake_s == DC_EX_NEVER)
        return 0;
    return (uint64_t)DC_MIN(DC_MAX(wake_s - now_s, 1), WAIT_MAX_S) * 1000;
}

/* An export that cannot copy all its volumes leaves nothing in the bucket. */
static void defer_folder(struct dc_ex_state *all, unsigned n)
{
    bool copies = false;

    for (unsigned i = 0; i < n; i++)
        copies = copies || (!all[i].seen.observed.bound && all[i].seen.observed.pushed_s == 0);
    for (unsigned i = 0; copies && i < n; i++)
        if (all[i].plan.action == DC_EX_RESERVE_FOLDER)
            all[i].plan.action = DC_EX_REST;
}

/* The status first, then the next action. */
static void act_on(struct dc_ex_entry *e, struct dc_ex_state *all, int64_t now_s)
{
    const unsigned n = e->volumes.n;

    defer_folder(all, n);
    if (!dc_ex_is_unknown(all, n)) {
        send_event(e, all->seen.export, &dc_ex_speaker(all, n)->plan);
        if (dc_ex_apply_status(e, all))
            return;
    }
    e->wake_s = dc_ex_wake(all, n);
    e->turn = dc_ex_next_turn(all, n, e->turn);
    if (e->turn == n &&
        e->wake_s == DC_EX_NEVER) /* nothing would bring the first ones their turn */
        e->turn = dc_ex_next_turn(all, n, 0);
    if (e->turn < n) {
        dc_ex_apply_action(e, &all[e->turn].seen, &all[e->turn].plan);
        return;
    }
    e->turn = 0;
    dc_queue_done(&e->control->work.queue, &e->item, wait_ms(e->wake_s, now_s), dc_clock_ms());
}

static void retry_for_memory(struct dc_ex_entry *e)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_NO_MEMORY, 0, "VolumeExport %s", e->uid);
    dc_ex_retry_later(e, &err);
}

static void reconcile_export(struct dc_queue_item *item)
{
    struct dc_ex_entry *e = dc_container_of(item, struct dc_ex_entry, item);
    struct dc_ex_control *c = e->control;
    const json_t *export = dc_kube_cache_by_uid(c->context.exports, e->uid);
    const int64_t now_s = dc_clock_wall_ms() / 1000;

    if (!export || dc_json_is_deleting(export)) {
        if (!dc_ex_remove_leftover(e))
            remove_entry(c, e);
        return;
    }
    (void)snprintf(e->ns, sizeof e->ns, "%s",
                   dc_json_text_or_empty(export, "metadata.namespace"));
    if (!dc_ex_volumes_update(&e->volumes, export, e->snapshot)) {
        retry_for_memory(e);
        return;
    }
    if (dc_ex_is_scheduled(export, e->snapshot)) {
        dc_ex_follow_schedule(e, export);
        return;
    }
    const struct dc_ex_subject subject = {export, e->snapshot, &e->secret, e->volumes.all};
    struct dc_ex_state *all = dc_ex_states_make(&c->context, &subject, e->volumes.n, now_s);

    if (all)
        act_on(e, all, now_s);
    else
        retry_for_memory(e);
    dc_ex_states_free(all, e->volumes.n);
}

/* --- Watches --- */

static void drop_servers(struct dc_ex_control *c, const json_t *export)
{
    const json_t *server;
    char id[DC_EX_ID_SIZE];
    size_t i;

    json_array_foreach (dc_json_at(export, "status.servers"), i, server)
        if (!dc_json_str(server, "worker"))
            dc_ex_drop(c, dc_json_text_or_empty(server, "node"),
                       dc_ex_volume_id(export, (unsigned)i, id),
                       dc_json_int(server, "generation"));
}

/* One of a schedule stores a snapshot for another export. The reference only says whom to wake, and proves nothing. */
static void enqueue_owner(struct dc_ex_control *c, const json_t *export)
{
    const json_t *owner = json_array_get(dc_json_at(export, "metadata.ownerReferences"), 0);
    struct dc_ex_entry *e =
        dc_ex_entry_of(dc_key_list_find(&c->entries, dc_json_text_or_empty(owner, "uid")));

    if (e)
        dc_queue_add(&c->work.queue, &e->item);
}

static void on_export(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *export = now ? now : old;
    struct dc_ex_control *c = arg;
    struct dc_ex_entry *e = dc_ex_entry_of(
        dc_key_list_find(&c->entries, dc_json_text_or_empty(export, "metadata.uid")));

    enqueue_owner(c, export);
    if (change == DC_KUBE_DELETED) {
        if (e)
            remove_entry(c, e);
        if (dc_runtime_leads(c->runtime))
            drop_servers(c, export);
    }
    enqueue_uid(c, dc_json_text_or_empty(export, "metadata.uid"));
}

/* A worker pod, its claim or its PersistentVolume. */
static void on_worker(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *uid = dc_json_label(now ? now : old, DC_LABEL_EXPORT_UID);
    struct dc_ex_control *c = arg;

    (void)change;
    dc_agents_sweep(c->agents, c->context.caches.pods, c->context.caches.workers);
    if (uid)
        enqueue_uid(c, uid);
}

static void on_problem(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const struct dc_ex_control *c = arg;
    json_t *pod = dc_kube_cache_by_uid(c->context.caches.workers,
                                       dc_json_text_or_empty(now, "involvedObject.uid"));

    (void)old;
    if (pod)
        on_worker(arg, change, NULL, pod);
}

static struct dc_ex_volume *find_volume(const struct dc_ex_entry *e, const char *claim)
{
    for (unsigned i = 0; i < e->volumes.n; i++)
        if (strcmp(e->volumes.all[i].claim, claim) == 0)
            return &e->volumes.all[i];
    return NULL;
}

/* Exports of a claim; used: a pod may have written it. */
static void enqueue_exports(struct dc_ex_control *c, const char *ns, const char *claim,
                            bool used)
{
    for (struct dc_ex_entry *e = dc_ex_entry_of(c->entries.first); e;
         e = dc_ex_entry_of(e->in_list.next)) {
        struct dc_ex_volume *volume = strcmp(e->ns, ns) == 0 ? find_volume(e, claim) : NULL;

        if (!volume)
            continue;
        if (used)
            volume->memory.used = volume->memory.generation;
        dc_queue_add(&c->work.queue, &e->item);
    }
}

static void on_claim(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *claim = now ? now : old;

    (void)change;
    enqueue_exports(arg, dc_json_text_or_empty(claim, "metadata.namespace"),
                    dc_json_text_or_empty(claim, "metadata.name"), false);
}

static void on_volume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *ref = dc_json_at(now ? now : old, "spec.claimRef");

    (void)change;
    enqueue_exports(arg, dc_json_text_or_empty(ref, "namespace"),
                    dc_json_text_or_empty(ref, "name"), false);
}

static void on_user(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *pod = now ? now : old;
    const char *claim;
    size_t at = 0;

    if (change == DC_KUBE_MODIFIED && dc_pod_runs(old) == dc_pod_runs(now))
        return;
    while ((claim = dc_pod_claim(pod, &at)) != NULL)
        enqueue_exports(arg, dc_json_text_or_empty(pod, "metadata.namespace"), claim,
                        dc_pod_runs(old) || dc_pod_runs(now));
}

static void on_anything(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ex_control *c = arg;

    (void)change, (void)old, (void)now;
    for (struct dc_ex_entry *e = dc_ex_entry_of(c->entries.first); e;
         e = dc_ex_entry_of(e->in_list.next))
        dc_queue_add(&c->work.queue, &e->item);
}

static void on_agent(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_ex_control *c = arg;
    struct dc_agent_pod agent, before;

    dc_agents_sweep(c->agents, c->context.caches.pods, c->context.caches.workers);
    if (dc_watches_synced(&c->work.watches) && dc_runtime_leads(c->runtime) &&
        dc_agent_pod_ready(now, &agent) && !dc_agent_pod_ready(old, &before))
        dc_ex_orphans_find(c, &agent);
    on_anything(arg, change, old, now);
}

/* Agents were ready before: what was deleted meanwhile is found now. */
static void find_all_orphans(void *arg)
{
    struct dc_ex_control *c = arg;
    const struct dc_kube_cache *pods = c->context.caches.pods;
    struct dc_agent_pod agent;

    if (!dc_runtime_leads(c->runtime))
        return;
    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it))
        if (dc_agent_pod_ready(dc_kube_cache_object(it), &agent))
            dc_ex_orphans_find(c, &agent);
}

static int start_work(struct dc_ex_control *c, struct dc_err *err)
{
    const char *hidden = c->runtime->config->volumes_ns;
    struct dc_caches *all = &c->context.caches;
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_VOLUMEEXPORT}, on_export, &c->context.exports},
        {{.kind = DC_KUBE_PVC, .packed = DC_WATCH_WARM, .trim = dc_claim_trim},
         on_claim,
         &all->claims},
        {{.kind = DC_KUBE_PV, .packed = DC_WATCH_WARM}, on_volume, &all->volumes},
        {{.kind = DC_KUBE_STORAGECLASS}, NULL, &all->classes},
        {{.kind = DC_KUBE_CSIDRIVER}, on_anything, &all->drivers},
        {{.kind = DC_KUBE_NODE, .trim = dc_node_trim}, NULL, &all->nodes},
        {{.kind = DC_KUBE_CSINODE}, on_anything, &all->csinodes},
        {{.kind = DC_KUBE_POD, .ns = c->runtime->config->ns, .label_selector = AGENT_SELECTOR},
         on_agent,
         &all->pods},
        {{.kind = DC_KUBE_POD, .packed = DC_WATCH_WARM, .trim = dc_pod_trim},
         on_user,
         &all->users},
        {{.kind = DC_KUBE_PODTEMPLATE,
          .ns = c->runtime->config->ns,
          .field_selector = "metadata.name=" DC_WORKER_TEMPLATE},
         on_anything,
         &all->templates},
        {{.kind = DC_KUBE_POD, .ns = hidden, .label_selector = DC_LABEL_EXPORT_UID},
         on_worker,
         &all->workers},
        {{.kind = DC_KUBE_PVC, .ns = hidden, .label_selector = DC_LABEL_EXPORT_UID},
         on_worker,
         &c->context.worker_claims},
        {{.kind = DC_KUBE_PV, .label_selector = DC_LABEL_EXPORT_UID},
         on_worker,
         &c->context.worker_volumes},
        {{.kind = DC_KUBE_EVENT,
          .ns = hidden,
          .field_selector = "type=Warning,involvedObject.kind=Pod",
          .trim = dc_problem_trim},
         on_problem,
         &c->context.problems},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Metrics --- */

static const struct dc_metric schedules = {
    .name = "decant_controller_export_schedules",
    .help = "Exports of scheduled snapshots, by whether the latest snapshot can be stored.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"state"},
};

/* As many as there can be exports of schedules in a large cluster. */
#define SCHEDULES_MAX 10000

static const struct dc_metric last_backups = {
    .name = "decant_backup_last_success_timestamp_seconds",
    .help = "When a VolumeExport of a schedule last stored a complete backup; 0: never.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric deadlines = {
    .name = "decant_backup_deadline_timestamp_seconds",
    .help = "When the next complete backup of a VolumeExport of a schedule is overdue.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static void measure_backups(const struct dc_ex_control *c, const json_t *export)
{
    const char *ns = dc_json_text_or_empty(export, "metadata.namespace");
    const char *name = dc_json_text_or_empty(export, "metadata.name");

    dc_series_set(dc_series_of(c->last_backups, ns, name),
                  (uint64_t)dc_ex_last_backup(export, dc_json_at(export, "status.snapshots")));
    dc_series_set(dc_series_of(c->deadlines, ns, name), (uint64_t)dc_ex_known_deadline(export));
}

void dc_ex_control_measure(void *control)
{
    const struct dc_ex_control *c = control;
    uint64_t good = 0, failing = 0;

    dc_family_clear(c->last_backups);
    dc_family_clear(c->deadlines);
    for (const struct dc_ex_entry *e = dc_ex_entry_of(c->entries.first); e;
         e = dc_ex_entry_of(e->in_list.next)) {
        const json_t *export = dc_kube_cache_by_uid(c->context.exports, e->uid);
        const json_t *ready =
            dc_json_find(dc_json_at(export, "status.conditions"), "type", "Ready");

        if (dc_ex_expects_schedule(export))
            measure_backups(c, export);
        if (!dc_ex_is_scheduled(export, NULL))
            continue;
        if (dc_json_text_is(ready, "reason", DC_EX_ON_SCHEDULE))
            good++;
        else
            failing++;
    }
    dc_series_set(dc_series_of(c->schedules, "good"), good);
    dc_series_set(dc_series_of(c->schedules, "failing"), failing);
}

/* --- Started and stopped --- */

int dc_ex_control_new(struct dc_runtime *runtime, const struct dc_agent_settings *settings,
                      struct dc_ex_control **ret, struct dc_err *err)
{
    const struct dc_rpc_tls tls = dc_runtime_tls(runtime);
    struct dc_ex_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->context.config.volumes_ns = runtime->config->volumes_ns;
    c->context.config.agents = settings;
    c->plain_registries = settings->plain_registries;
    c->context.url = runtime->config->upload_url;
    c->context.ns = runtime->config->ns;
    c->context.certificate_s = runtime->config->lifetimes.leaf_s;
    c->work.reconcile = reconcile_export;
    c->work.watches.controller = "exports";
    c->work.watches.arg = c;
    c->work.watches.synced = find_all_orphans;
    if (dc_metrics_add(runtime->metrics->all, &schedules, &c->schedules, err) != 0 ||
        dc_metrics_add(runtime->metrics->all, &last_backups, &c->last_backups, err) != 0 ||
        dc_metrics_add(runtime->metrics->all, &deadlines, &c->deadlines, err) != 0 ||
        dc_agents_new(runtime->loop, &tls, &c->agents, err) != 0 || start_work(c, err) != 0) {
        dc_ex_control_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_ex_control_free(struct dc_ex_control *c)
{
    if (!c)
        return;
    dc_ex_orphans_abandon(c);
    while (c->entries.first)
        remove_entry(c, dc_ex_entry_of(c->entries.first));
    dc_work_loop_stop(&c->work);
    dc_agents_free(c->agents);
    free(c);
}
