// SPDX-License-Identifier: Apache-2.0
/*
 * claims/reconcile.c - reconciles a PVC: processes responses, observes, plans, reports and
 * applies the action.
 *
 * An entry is keyed by the PVC's UID, and outlives the PVC. All of our objects carry that UID,
 * so they are cleaned up after a crash even if the PVC is gone.
 */
#include "claims/reconcile.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "claims/apply/apply.h"
#include "claims/apply/fill_status.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/apply/worker_sharing.h"
#include "claims/apply/zeroing.h"
#include "claims/handovers/handovers.h"
#include "claims/sources/imports.h"
#include "claims/sources/probe.h"
#include "claims/sources/probe_pods.h"
#include "claims/sources/secret_changes.h"
#include "claims/sources/shared_listings.h"
#include "claims/sources/uploads.h"
#include "claims/status/population.h"
#include "claims/upkeep/autoscaler_guards.h"
#include "decant/log.h"
#include "observe/observe.h"
#include "observe/placement.h"
#include "observe/snapshot.h"
#include "observe/storage_shortage.h"
#include "observe/workers_and_agents.h"
#include "plan/plan_quota.h"
#include "runtime/read_lock_names.h"
#include "shared/agent_client/job_calls.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/quota.h"

/* How long a populated PVC keeps our finalizer while its Population is being written. */
#define SETTLE_MS 2000
/*
 * While many PVCs are created or deleted at once, adding our finalizer and deleting a temporary
 * PVC are postponed for at most this long. See observe/backlog.h.
 */
#define FINALIZER_DELAY_MS 400
#define CLEANUP_DELAY_MS   60000
/* How long our finalizer waits for the scheduler to select a node for a new PVC. */
#define SCHEDULER_MS 1000

/* --- Reports --- */

/*
 * Observes an API error that blocks the cached volume. Only the cache PVC's own entry has it.
 */
static void observe_cache_refusal(const struct dc_action_run *run, struct dc_observation *s)
{
    if (s->observed.cache.state != DC_CACHED_PENDING || !s->cache.claim)
        return;
    const struct dc_entry *cached = dc_find_claim(run->claims, dc_uid(s->cache.claim));

    dc_view_subscribe(run->view, dc_uid(s->cache.claim));
    s->observed.cache.refusal = cached ? cached->last.refusal : NULL;
}

/*
 * Updates the Population, the Upload and the Import. `planned` is the report without API
 * errors.
 */
static void report_status(const struct dc_action_run *run, const struct dc_action *action,
                          const struct dc_report *planned)
{
    const struct dc_observation *s = run->s;
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;
    const struct dc_entry *e = run->entry;
    const struct dc_status_facts facts = {
        .node = dc_get_writer_node(&s->observed),
        .digest = p->populated[0]
                      ? p->populated
                      : dc_json_annotation_or_empty(s->volume, DC_ANNOTATION_POPULATED),
        .left_out = dc_json_annotation(p->populated[0] ? s->temporary_pvc : s->volume,
                                       DC_ANNOTATION_LEFT_OUT),
        .is_digest_inherited =
            dc_temporary_pvc_inherits_digest(s->temporary_pvc) ||
            (!s->temporary_pvc && dc_json_annotation(s->volume, DC_ANNOTATION_INHERITED)),
        .strategy = p->exists ? p->strategy : action->strategy,
        .why = p->exists ? p->why : action->why,
        .attempt = p->exists ? p->attempt - 1 + DC_MAX(p->generation, 1) : 0,
        .retry = s->observed.claim.retry,
        .secret_versions = e->secret_poll.versions[0] && dc_claim_awaits_secrets(s, action)
                               ? e->secret_poll.versions
                               : NULL,
        .source_generation = s->observed.source.generation,
    };

    if (s->claim)
        dc_population_report(run->claims, run->view, e, s->claim, &action->report, &facts,
                             run->out);
    else /* The Population was deleted with the PVC. */
        dc_population_end(run->claims, e->uid, true);
    dc_upload_report(run->claims, run->view, run->entry, s, planned);
    if (action->kind == DC_ACT_RECORD_DONE && s->observed.fill.state == DC_FILL_SUCCEEDED &&
        !s->cache.clone)
        dc_import_record_fill(run->claims, e, s);
}

static void log_action(const struct dc_entry *e, const struct dc_action *action)
{
    if (action->kind == DC_ACT_REST || action->kind == DC_ACT_FORGET)
        return;
    dc_log(DC_LOG_INFO, "control", dc_action_name(action->kind), {"claim", e->name},
           {"ns", e->ns}, {"uid", e->uid}, {"fill", e->fill_id[0] ? e->fill_id : NULL},
           {"node", action->node[0] ? action->node : NULL}, {"reason", action->report.reason});
}

/* --- Delaying actions --- */

/*
 * Whether to keep the finalizer until success has been reported, for at most SETTLE_MS. A PVC
 * without the finalizer is not reconciled after a crash, so its status would stay outdated.
 */
static bool must_await_status_write(const struct dc_claims *c, struct dc_entry *e,
                                    uint64_t now_ms, const struct dc_action *action)
{
    if (action->kind != DC_ACT_DROP_FINALIZER || action->report.phase != DC_PHASE_Succeeded ||
        dc_population_is_written(c, e->uid))
        return false;
    if (e->settle_ms == 0)
        e->settle_ms = now_ms;
    return now_ms - e->settle_ms < SETTLE_MS;
}

/* Whether the action should wait for a burst of PVCs to end. See observe/backlog.h. */
static bool must_await_burst_end(struct dc_claims *c, struct dc_entry *e,
                                 const struct dc_observed *o, const struct dc_action *action)
{
    bool removes =
        action->kind == DC_ACT_DELETE_TEMPORARY_PVC || action->kind == DC_ACT_RECLAIM_DELETE;
    uint64_t now_ms = o->now_ms;

    /* A spare exists to save this time, and replacing spares must not look like a burst. */
    if (action->kind == DC_ACT_ADD_FINALIZER && !e->awaits_scheduler && !o->cache.spare &&
        !o->cache.is_cache_pvc) {
        if (e->yield_ms == 0)
            dc_burst_add_arrival(&c->creations, now_ms);
        if (dc_burst_must_wait(&c->creations, now_ms, FINALIZER_DELAY_MS, &e->yield_ms))
            return true;
        e->yield_ms = 0;
    }
    if (action->kind == DC_ACT_DROP_FINALIZER && o->claim.deleting)
        dc_burst_add_arrival(&c->deletions, now_ms);
    return removes && !o->claim.exists &&
           dc_burst_must_wait(&c->deletions, now_ms, CLEANUP_DELAY_MS, &e->yield_ms);
}

/*
 * Returns the longest time to postpone a cleanup during a backlog, or 0. See observe/backlog.h.
 */
static uint64_t get_cleanup_delay_ms(struct dc_claims *c, struct dc_entry *e,
                                     const struct dc_observed *o,
                                     const struct dc_action *action)
{
    bool tidies = action->kind == DC_ACT_RELEASE_TEMPORARY_PVC ||
                  action->kind == DC_ACT_DELETE_TEMPORARY_PVC;

    if (!tidies || action->report.phase != DC_PHASE_Succeeded)
        return 0;
    /*
     * The copy source and the snapshot are deleted after the temporary PVC, and may be blocking
     * the source's owner.
     */
    if (o->copy_source.exists || o->shared_snapshot.exists)
        return 0;
    return dc_backlog_defer(&c->backlog, &e->backlog, o->now_ms);
}

/* Returns how long to delay the action, or 0. */
static uint64_t get_action_delay_ms(struct dc_claims *c, struct dc_entry *e,
                                    const struct dc_observed *o, const struct dc_action *action)
{
    if (must_await_status_write(c, e, o->now_ms, action))
        return SETTLE_MS;
    return must_await_burst_end(c, e, o, action) ? FINALIZER_DELAY_MS
                                                 : get_cleanup_delay_ms(c, e, o, action);
}

static void arm_backlog(struct dc_claims *c, uint64_t now_ms)
{
    uint64_t wait_ms = dc_backlog_wait_ms(&c->backlog, now_ms);

    if (wait_ms != UINT64_MAX && !c->backlog_timer.armed)
        dc_loop_timer_arm(dc_work_runtime(c->work)->loop, &c->backlog_timer, wait_ms);
}

void dc_continue_backlog(struct dc_loop_timer *timer)
{
    struct dc_claims *c = dc_container_of(timer, struct dc_claims, backlog_timer);
    uint64_t now_ms = dc_clock_ms();

    for (struct dc_backlog_claim *next; (next = dc_backlog_take(&c->backlog, now_ms));)
        dc_wake_claim(c, dc_container_of(next, struct dc_entry, backlog)->uid);
    arm_backlog(c, now_ms);
}

/* --- The reconciler --- */

static void forget_claim(const struct dc_action_run *run)
{
    bool gone = !run->s->claim || run->s->observed.claim.deleting;

    dc_backlog_forget(&run->claims->backlog, &run->entry->backlog);
    dc_population_end(run->claims, run->entry->uid, gone);
    dc_upload_end(run->claims, run->entry, !gone, run->view->now_ms);
}

/*
 * Returns the API server's error if it rejects this action on a PVC in the volumes namespace.
 */
static const char *find_storage_rejection(const struct dc_last_action *last,
                                          enum dc_action_kind kind)
{
    const bool requests_storage =
        kind == DC_ACT_CREATE_TEMPORARY_PVC || kind == DC_ACT_CREATE_COPY_SOURCE ||
        kind == DC_ACT_CREATE_DUPLICATE_PV || kind == DC_ACT_EXPAND_VOLUME;

    return requests_storage && last->refused == kind ? last->refusal : NULL;
}

/*
 * A PVC is often created with its pod. If our finalizer conflicts with the scheduler's update
 * of the PVC, the scheduler backs off, and the pod starts more than a second later. So a new
 * PVC that only waits for its node is reported at first as if it had the finalizer.
 */
static void postpone_finalizer(const struct dc_action_run *run, struct dc_observed *o)
{
    struct dc_entry *e = run->entry;
    const bool waits = !o->claim.finalizer && o->class.wait_for_consumer &&
                       !o->claim.selected_node[0] && !o->claim.immediate &&
                       !o->claim.deleting && !o->claim.volume_name[0];
    struct dc_action next;

    if (waits != e->awaits_scheduler)
        e->yield_ms = waits ? o->now_ms : 0;
    e->awaits_scheduler = waits;
    if (!waits || o->now_ms - e->yield_ms >= SCHEDULER_MS)
        return;
    o->claim.finalizer = true;
    dc_plan_next(o, &next);
    o->claim.finalizer = next.kind == DC_ACT_REST;
    dc_wake_in(run->out, e->yield_ms + SCHEDULER_MS - o->now_ms);
}

/* Adds the facts that depend on other PVCs. A trial run of the plan shows which are needed. */
static void complete_observation(const struct dc_action_run *run, struct dc_observation *s)
{
    struct dc_action next;

    dc_worker_share_observe(run->claims, run->entry, s);
    observe_cache_refusal(run, s);
    dc_observe_probe_pod(run, &s->observed.probe_pod);
    dc_observe_history(run->claims, run->view, s);
    s->observed.claim.is_reported_pending =
        dc_population_phase(run->claims, run->entry->uid) == DC_PHASE_Pending;
    postpone_finalizer(run, &s->observed);
    dc_plan_next(&s->observed, &next);
    if (dc_plan_needs_quota(&s->observed, &next) &&
        dc_check_front_quota(run->view, s->claim, &s->quota_error) != 0) {
        s->observed.quota_problem = s->quota_error.msg;
        dc_plan_next(&s->observed, &next);
    }
    dc_worker_share_observe_others(run->claims, run->entry, next.kind, s);
    dc_observe_shortage(run->view, find_storage_rejection(&run->entry->last, next.kind), s);
}

static void plan_claim(struct dc_action_run *run, const struct dc_observation *s)
{
    struct dc_claims *c = run->claims;
    struct dc_entry *e = run->entry;
    const struct dc_plan_memory memory = {
        .stall = &e->stall,
        .cache_trouble = &e->cache.trouble,
        .transferred_bytes = e->fill.pulled_bytes + e->fill.verified_bytes,
        .rejected_action = e->last.refused,
        .rejection = e->last.refusal,
    };
    const struct dc_decision decision = dc_plan_claim(&s->observed, &memory);
    const struct dc_action *action = &decision.action;

    dc_backlog_update(&c->backlog, &e->backlog, &decision.progress, run->view->now_ms);
    dc_guards_record_plan(e, &s->observed, action);
    report_status(run, action, &decision.progress);
    dc_report_slow_zeroing(run);

    uint64_t wait_ms = get_action_delay_ms(c, e, &s->observed, action);
    if (wait_ms > 0) {
        dc_wake_in(run->out, wait_ms);
        return;
    }
    if (action->kind == DC_ACT_PROBE && !s->observed.source.backup.wanted &&
        dc_import_share_probe(c, run->view, e, s, run->out))
        return;
    if (action->kind == DC_ACT_FORGET)
        forget_claim(run);
    dc_apply_action(run, action);
    if (run->step == DC_STEP_NONE && run->out->step != DC_STEP_NONE)
        log_action(e, action);
    if (action->kind == DC_ACT_REST && dc_claim_awaits_secrets(s, action))
        dc_retry_on_secret_change(run);
}

static void reconcile_claim(struct dc_view *view, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    struct dc_claims *c = view->context;
    struct dc_entry *e = state;
    struct dc_observation s;
    struct dc_action_run run = {c, &dc_claim_reconciler, view, e, &s, .out = out};

    (void)claim;
    (void)snprintf(e->uid, sizeof e->uid, "%s", view->key);
    dc_claims_metrics_reconciled(c->metrics, view->queued_ms);
    if (!c->placements_loaded)
        dc_placements_load(&c->observer, view);
    c->placements_loaded = true;
    if (dc_handle_action_responses(&run))
        dc_import_record_probe(c, view, e);
    /* No periodic resync is needed, because the plan sets its own timers. */
    out->finished = true;
    dc_observe_claim(&c->observer, view, e, &s);
    complete_observation(&run, &s);
    plan_claim(&run, &s);
    if (e->fill.state == DC_FILL_RUNNING && e->fill.renew_ms > view->now_ms)
        dc_wake_in(out, e->fill.renew_ms - view->now_ms);
    dc_end_reconcile(&run);
}

static void run_after_reconcile(void *context, const json_t *claim, void *state)
{
    (void)claim;
    dc_fill_stream_open(state);
    dc_release_fill(context, state);
    dc_guards_wake_if_needed(context, state);
    arm_backlog(context, dc_clock_ms());
}

static void clear_claim(void *context, void *state)
{
    struct dc_claims *c = context;
    struct dc_entry *e = state;

    dc_backlog_forget(&c->backlog, &e->backlog);
    dc_listing_unfollow(e);
    dc_listing_end(c, e, false);
    dc_probes_release_slot(&c->probes, e);
    dc_fill_stream_leave(e);
    dc_tally_remove(&c->observer.fills, e->uid);
    dc_tally_remove(&c->observer.slots, e->uid);
    dc_worker_share_forget(&c->sharers, e->uid);
    dc_entry_done(e);
}

/* Selects the PVCs to populate. Bound or terminating PVCs without our finalizer are skipped. */
static bool select_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    bool finished = (dc_json_str(claim, "spec.volumeName") || dc_json_is_deleting(claim)) &&
                    !dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER);

    return !finished && !dc_is_temporary_pvc(claim, config->volumes_ns) &&
           (dc_is_our_claim(claim) || dc_dropped_source(claim) != DC_DROPPED_NOTHING);
}

/* Adds a UID from a name or label, unless it is too long to be one. */
static void add_owner(struct dc_keys *ret, const char *uid)
{
    if (uid && uid[0] && strlen(uid) < DC_UID_SIZE)
        dc_keys_add(ret, NULL, uid);
}

static void add_claim_owner(const struct dc_runtime_config *config, const json_t *claim,
                            struct dc_keys *ret)
{
    const char *uid;

    if (dc_copy_source_is_ours(claim, config->volumes_ns, &uid))
        add_owner(ret, uid);
    else if (dc_is_temporary_pvc(claim, config->volumes_ns))
        add_owner(ret, dc_json_label(claim, DC_LABEL_CLAIM_UID));
}

static void add_volume_owner(const struct dc_runtime_config *config, const json_t *volume,
                             struct dc_keys *ret)
{
    const char *reader = dc_json_label(volume, DC_LABEL_READ_BY), *uid;

    if (reader && !dc_get_export_of_job(reader))
        add_owner(ret, reader);
    if (dc_volume_is_returned(volume, config->volumes_ns, &uid) ||
        (dc_duplicate_pv_of(volume)[0] && dc_is_ours(volume, &uid)))
        add_owner(ret, uid);
}

static void add_attachment_owner(const struct dc_runtime_config *config,
                                 const json_t *attachment, struct dc_keys *ret)
{
    const char *uid;

    (void)config;
    if (dc_is_ours(attachment, &uid))
        add_owner(ret, uid);
}

static void add_pod_owners(const struct dc_runtime_config *config, const json_t *pod,
                           struct dc_keys *ret)
{
    const char *uid;

    if (!dc_is_worker(config, pod) || !dc_is_ours(pod, &uid))
        return;
    add_owner(ret, uid);
    dc_add_member_keys(pod, NULL, ret);
}

static void add_snapshot_owners(const struct dc_runtime_config *config, const json_t *object,
                                struct dc_keys *ret)
{
    const char *name;

    if (dc_shared_snapshot_is_ours(object, config->volumes_ns, &name))
        dc_add_member_keys(object, NULL, ret);
}

static const struct dc_owned owned[] = {
    {DC_KUBE_PVC, add_claim_owner},
    {DC_KUBE_PV, add_volume_owner},
    {DC_KUBE_VOLUMEATTACHMENT, add_attachment_owner},
    {DC_KUBE_POD, add_pod_owners},
    {DC_KUBE_SNAPSHOT, add_snapshot_owners},
    {DC_KUBE_SNAPSHOTCONTENT, add_snapshot_owners},
};

const struct dc_reconciler dc_claim_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .outlives = true,
    .owned = owned,
    .n_owned = DC_LEN(owned),
    .state_size = sizeof(struct dc_entry),
    .clear = clear_claim,
    .reconcile = reconcile_claim,
    .act = run_after_reconcile,
};
