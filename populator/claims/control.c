// SPDX-License-Identifier: Apache-2.0
/* claims/control.c - see control.h. */
#include "claims/control.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/num.h"
#include "base/signed_token.h"
#include "claims/apply.h"
#include "claims/fill_stream.h"
#include "claims/import_probe.h"
#include "claims/orphan_fills.h"
#include "claims/orphan_uploads.h"
#include "claims/upload.h"
#include "claims/upload_status.h"
#include "decant/log.h"

/* Looked at in one go before answers are read again. */
#define BATCH 256
/* Calls of the API server that are under way or wait: with so many nothing new is begun. */
#define BUSY 256
/* How long the finalizer of a filled claim waits for its Population. */
#define SETTLE_MS 2000
/* How long a claim at most waits for others: to be marked, and for what it leaves behind to be deleted. */
#define MARK_MS    400
#define REMAINS_MS 60000

/* ending: U is gone or going, and its Population with it. */
static void forget_claim(struct dc_control *c, struct dc_entry *e, bool ending)
{
    dc_queue_remove(&c->queue, &e->item);
    dc_backlog_forget(&c->backlog, &e->backlog);
    dc_fill_stream_leave(e);
    dc_status_end(e, ending);
    dc_upload_status_end(c->upload_statuses, e, !ending);
    dc_tally_remove(&c->placements.fills, e->uid);
    dc_worker_share_forget(&c->shares, e->uid);
    dc_entry_free(&c->entries, e);
}

static void report_status(struct dc_control *c, struct dc_entry *e,
                          const struct dc_observation *s, const struct dc_action *action)
{
    if (!s->claim) { /* with it, its Population has gone */
        dc_status_end(e, true);
        return;
    }
    const struct dc_obs_hidden_claim *p = &s->observed.hidden;
    const char *digest = dc_json_annotation(s->volume, DC_NOTE_POPULATED);
    const struct dc_status_facts facts = {
        .node = p->worker ? s->observed.worker.node : p->node,
        .digest = p->populated[0] ? p->populated
                  : digest        ? digest
                                  : "",
        .way = p->exists ? p->way : action->way,
        .why = p->exists ? p->why : action->why,
        .attempt = p->exists ? p->attempt - 1 + DC_MAX(p->generation, 1) : 0,
    };

    dc_status_report(c->statuses, e, s->claim, &action->report, &facts);
}

/*
 * Also while V is attached for who sends, or a pod made; or the other way round: the agent that has waited has
 * the same upload until then.
 */
static bool takes_upload(const struct dc_fill_findings *f, const struct dc_observed *o)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;
    bool known = f->upload_ready && strcmp(f->hidden_uid, p->uid) == 0;
    bool runs = f->state == DC_FILL_RUNNING;

    if (p->worker && p->sends && o->export.agent && !o->export.over)
        return true;
    return known && (f->use == DC_USE_WRITES ? runs && f->generation == p->generation
                                             : runs || f->state == DC_FILL_FAILED);
}

/* The Upload's owner is told beside the claim's. */
static void report_upload(struct dc_control *c, struct dc_entry *e,
                          const struct dc_observation *s, const struct dc_action *action)
{
    const struct dc_obs_hidden_claim *p = &s->observed.hidden;
    struct dc_upload_facts facts = {
        .ready = takes_upload(&e->fill, &s->observed),
        .fill_id = p->uid,
        .reason = action->report.reason ? action->report.reason : "",
        .message = action->report.message,
    };

    if (p->populated[0] || s->observed.volume.populated || !s->observed.claim.exists) {
        dc_upload_status_end(c->upload_statuses, e,
                             p->populated[0] || s->observed.volume.populated);
        return;
    }
    if (!s->source || !dc_upload_is(s) || action->report.phase == DC_PHASE_NONE ||
        s->observed.source.refusal[0])
        return;
    if (s->observed.claim.deleting) {
        dc_upload_status_withdraw(c->upload_statuses, e, s->source);
        return;
    }
    dc_upload_target(&c->caches, s, &facts.target);
    dc_upload_status_report(c->upload_statuses, e, s->source, &facts);
}

static void log_action(const struct dc_entry *e, const struct dc_action *action)
{
    if (action->kind == DC_ACT_REST || action->kind == DC_ACT_FORGET)
        return;
    dc_log(DC_LOG_INFO, "control", dc_action_name(action->kind), {"claim", e->name},
           {"ns", e->ns}, {"uid", e->uid}, {"fill", e->fill_id[0] ? e->fill_id : NULL},
           {"node", action->node[0] ? action->node : NULL}, {"reason", action->report.reason});
}

/*
 * Success is shown before U's finalizer goes: nobody comes back to a claim without one, so what
 * a crash left unwritten then would stay so. Not waited for when the API does not take it.
 */
static bool must_settle(struct dc_entry *e, const struct dc_action *action)
{
    uint64_t now_ms = dc_clock_ms();

    if (action->kind != DC_ACT_DROP_FINALIZER || action->report.phase != DC_PHASE_Succeeded ||
        dc_status_settled(e))
        return false;
    if (e->settle_ms == 0)
        e->settle_ms = now_ms;
    return now_ms - e->settle_ms < SETTLE_MS;
}

/* Of many claims at once: see burst.h. */
static bool must_yield(struct dc_control *c, struct dc_entry *e, const struct dc_observed *o,
                       const struct dc_action *action)
{
    bool removes = action->kind == DC_ACT_DELETE_PRIME || action->kind == DC_ACT_RECLAIM_DELETE;
    uint64_t now_ms = dc_clock_ms();

    if (action->kind == DC_ACT_ADD_FINALIZER) {
        if (e->yield_ms == 0)
            dc_burst_note(&c->beginnings, now_ms);
        if (dc_burst_must_wait(&c->beginnings, now_ms, MARK_MS, &e->yield_ms))
            return true;
        e->yield_ms = 0;
    }
    if (action->kind == DC_ACT_DROP_FINALIZER && o->claim.deleting)
        dc_burst_note(&c->deletions, now_ms);
    return removes && !o->claim.exists &&
           dc_burst_must_wait(&c->deletions, now_ms, REMAINS_MS, &e->yield_ms);
}

/* How long the action at most waits, as other claims are not bound yet: see backlog.h. 0: it does not. */
static uint64_t defer_ms(struct dc_control *c, struct dc_entry *e, const struct dc_observed *o,
                         const struct dc_action *action)
{
    bool tidies = action->kind == DC_ACT_RELEASE_PRIME || action->kind == DC_ACT_DELETE_PRIME;

    if (!tidies || action->report.phase != DC_PHASE_Succeeded)
        return 0;
    /* These go after P, and the owner of what was cloned may wait for that. */
    if (o->copy_source.exists || o->shared_snapshot.exists)
        return 0;
    return dc_backlog_defer(&c->backlog, &e->backlog, dc_clock_ms());
}

/* How long to wait before the action; 0: not at all. */
static uint64_t hold_ms(struct dc_control *c, struct dc_entry *e, const struct dc_observed *o,
                        const struct dc_action *action)
{
    if (must_settle(e, action))
        return SETTLE_MS;
    return must_yield(c, e, o, action) ? MARK_MS : defer_ms(c, e, o, action);
}

/* What was delayed has waited since it was due. */
static void note_wait(struct dc_control *c, struct dc_queue_item *item)
{
    uint64_t now_ms = dc_clock_ms();
    uint64_t since_ms = item->since_ms ? item->since_ms : item->due_ms;

    item->since_ms = 0;
    dc_control_metrics_reconciled(c->metrics, now_ms - DC_MIN(now_ms, since_ms));
}

static void reconcile_claim(struct dc_control *c, struct dc_entry *e)
{
    const struct dc_observe_config config = {c->config->volumes_ns, &c->settings->agents,
                                             &c->refusals};
    DC_AUTO(dc_observation_done) struct dc_observation observation = {0};
    struct dc_field fields[DC_ENTRY_FIELDS];
    struct dc_action action;
    struct dc_err err = {0};

    note_wait(c, &e->item);
    c->caches.snapshots_known = dc_kube_watch_known(c->watch[DC_WATCH_SNAPSHOTS]);
    c->caches.grants_known = dc_kube_watch_known(c->watch[DC_WATCH_GRANTS]);
    if (dc_observe_claim(&config, &c->caches, e, dc_clock_ms(), dc_control_jitter(c),
                         &observation, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "control", "claim not looked at", &err,
                   dc_entry_fields(e, fields));
        dc_control_failed(c, e);
        return;
    }
    if (observation.observed.hidden.uid[0])
        (void)snprintf(e->fill_id, sizeof e->fill_id, "%s", observation.observed.hidden.uid);
    e->crowded = observation.observed.agents.full_node[0];
    observation.observed.releasing = c->config->release;
    dc_worker_share_observe(c, e, &observation);
    dc_plan_next(&observation.observed, &action);
    dc_worker_share_adjust(c, e, &observation, &action);
    dc_stall_check(&e->stall, &observation.observed, e->fill.pulled_bytes, &action);
    dc_backlog_note(&c->backlog, &e->backlog, &action.report, dc_clock_ms());
    report_status(c, e, &observation, &action);
    report_upload(c, e, &observation, &action);
    uint64_t wait_ms = hold_ms(c, e, &observation.observed, &action);
    if (wait_ms > 0) {
        dc_control_rest(c, e, wait_ms);
        return;
    }
    log_action(e, &action);
    if (action.kind == DC_ACT_FORGET)
        forget_claim(c, e, !observation.claim || observation.observed.claim.deleting);
    else if (action.kind == DC_ACT_REST)
        dc_control_rest(c, e, action.wait_ms);
    else
        dc_apply_action(c, e, &observation, &action);
}

static bool is_busy(const struct dc_control *c)
{
    struct dc_kube_stats stats;

    dc_kube_stats(c->kube, &stats);
    return stats.running >= BUSY;
}

/* The next claim, or an Import once no claim is ready. False: none is due. */
static bool run_next(struct dc_control *c, uint64_t now_ms)
{
    struct dc_queue_item *item = dc_queue_take(&c->queue, now_ms);

    if (item) {
        reconcile_claim(c, dc_container_of(item, struct dc_entry, item));
        return true;
    }
    item = dc_queue_take(&c->import_queue, now_ms);
    if (item)
        dc_import_probe_next(c, dc_container_of(item, struct dc_entry, item));
    return item;
}

static void run_queue(struct dc_control *c)
{
    uint64_t now_ms = dc_clock_ms(), wait_ms;

    if (!dc_control_knows(c) || (c->certs && !dc_certs_settled(c->certs)))
        return;
    if (!c->works) {
        dc_orphan_uploads_find(&c->caches, c->upload_statuses);
        dc_placements_load(&c->caches, c->config->volumes_ns);
    }
    c->works = true;
    for (struct dc_backlog_claim *next; (next = dc_backlog_take(&c->backlog, now_ms));)
        dc_control_enqueue(c, dc_container_of(next, struct dc_entry, backlog));
    for (int i = 0; i < BATCH && !is_busy(c) && run_next(c, now_ms);)
        i++;
    /* An answer wakes the loop. */
    wait_ms = is_busy(c) ? UINT64_MAX
                         : DC_MIN(dc_queue_wait_ms(&c->queue, now_ms),
                                  dc_queue_wait_ms(&c->import_queue, now_ms));
    wait_ms = DC_MIN(wait_ms, dc_backlog_wait_ms(&c->backlog, now_ms));
    if (wait_ms == UINT64_MAX)
        dc_loop_timer_disarm(c->loop, &c->timer);
    else
        dc_loop_timer_arm(c->loop, &c->timer, wait_ms);
}

static void before_sleep(struct dc_loop_hook *h)
{
    struct dc_control *c = dc_container_of(h, struct dc_control, hook);

    run_queue(c);
    if (c->config->release)
        dc_release_check(c);
}

/* The work itself is done before the loop sleeps again. */
static void on_time(struct dc_loop_timer *t)
{
    (void)t;
}

static void on_settled(void *arg, const char *uid)
{
    struct dc_control *c = arg;
    struct dc_entry *e = dc_entry_find(&c->entries, uid);

    if (e && e->settle_ms)
        dc_control_enqueue(c, e);
}

static int start_agents(struct dc_control *c, struct dc_err *err)
{
    const struct dc_rpc_tls tls = dc_runtime_tls(c->runtime);

    return dc_agents_new(c->loop, &tls, &c->agents, err);
}

static int start_statuses(struct dc_control *c, struct dc_err *err)
{
    const struct dc_statuses_spec spec = {
        .loop = c->loop,
        .kube = c->kube,
        .events = c->events,
        .backlog = &c->backlog,
        .settled = on_settled,
        .arg = c,
    };

    return dc_statuses_new(&spec, &c->statuses, err);
}

/* With the certificate by which the agents know this controller. */
static int sign_token(void *arg, const char *text, char **ret, struct dc_err *err)
{
    const struct dc_control *c = arg;
    const char *crt, *key;

    if (c->config->tls_dir)
        return dc_pass_make_from(c->config->tls_dir, text, ret, err);
    if (!dc_certs_own(c->certs, &crt, &key))
        return dc_fail(err, DC_UNAVAILABLE, 0, "this controller has no certificate yet");
    return dc_pass_make(crt, key, text, ret, err);
}

static const char *gateway_ca(void *arg)
{
    const struct dc_control *c = arg;

    return c->certs ? dc_certs_edge_ca(c->certs) : NULL;
}

static int start_upload_statuses(struct dc_control *c, struct dc_err *err)
{
    const struct dc_upload_statuses_spec spec = {
        .loop = c->loop,
        .kube = c->kube,
        .url = c->config->upload_url,
        .token_s = c->settings->token_s,
        .sign = sign_token,
        .ca = gateway_ca,
        .arg = c,
    };

    return dc_upload_statuses_new(&spec, &c->upload_statuses, err);
}

static int start_components(struct dc_control *c, struct dc_err *err)
{
    if (dc_control_metrics_new(c->runtime->metrics, &c->metrics, err) != 0 ||
        start_agents(c, err) != 0 || start_statuses(c, err) != 0 ||
        start_upload_statuses(c, err) != 0 || dc_loop_hook_add(c->loop, &c->hook, err) != 0)
        return -1;
    return dc_control_watch(c, err);
}

int dc_control_new(struct dc_runtime *runtime, const struct dc_claims_settings *settings,
                   struct dc_control **ret, struct dc_err *err)
{
    struct dc_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    *c = (struct dc_control){
        .runtime = runtime,
        .config = runtime->config,
        .loop = runtime->loop,
        .kube = runtime->kube,
        .events = runtime->events,
        .certs = runtime->certs,
        .settings = settings,
        .hook.before_sleep = before_sleep,
        .timer.fire = on_time,
        .probes = {.max = DC_PROBES_MAX, .begin = dc_run_probe, .timer.fire = dc_probes_next},
        .import_probes = {.max = DC_IMPORT_PROBES_MAX,
                          .begin = dc_run_probe,
                          .timer.fire = dc_probes_next},
        .random = dc_clock_ns() | 1,
        .release.begun_ms = dc_clock_ms(),
    };
    if (start_components(c, err) != 0) {
        dc_control_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_control_free(struct dc_control *c)
{
    if (!c)
        return;
    dc_control_unwatch(c);
    dc_orphan_fills_abandon(c);
    dc_release_abandon(c);
    for (struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e)) {
        dc_apply_abandon(e);
        dc_fill_stream_leave(e);
    }
    dc_import_probes_abandon(c);
    dc_fill_streams_free(c);
    dc_agents_free(c->agents);
    dc_statuses_free(c->statuses);
    dc_upload_statuses_free(c->upload_statuses);
    for (struct dc_entry *e; (e = dc_entry_first(&c->entries));) {
        e->status = NULL; /* freed with all statuses */
        dc_queue_remove(&c->queue, &e->item);
        dc_worker_share_forget(&c->shares, e->uid);
        dc_entry_free(&c->entries, e);
    }
    dc_loop_timer_disarm(c->loop, &c->timer);
    dc_loop_timer_disarm(c->loop, &c->probes.timer);
    dc_loop_timer_disarm(c->loop, &c->import_probes.timer);
    dc_loop_hook_remove(c->loop, &c->hook);
    dc_placements_done(&c->placements);
    dc_control_metrics_free(c->metrics);
    free(c);
}
