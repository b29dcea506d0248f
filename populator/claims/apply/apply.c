// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/apply.c - processes the responses to the last action, and starts the next one.
 * It also implements the actions that need only one API write.
 */
#include "claims/apply/apply.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "claims/apply/record_content.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/apply/worker_sharing.h"
#include "claims/handovers/handover_queries.h"
#include "claims/handovers/handovers.h"
#include "claims/sources/probe.h"
#include "claims/sources/shared_listings.h"
#include "observe/clone.h"
#include "observe/clone_fallback.h"
#include "observe/proxy_pvc.h"
#include "observe/writer.h"
#include "runtime/storage/destroy.h"
#include "shared/agent_client/remote_source.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"

/* The back-off for new volumes is reset if no volume has been discarded for this long. */
#define BACKOFF_RESET_MS 600000u

/* --- Responses --- */

/* Counts a failed action. A persistent error is also saved, to be reported on the PVC. */
static void record_action_failure(struct dc_action_run *run, const struct dc_err *err,
                                  bool lasts)
{
    struct dc_last_action *last = &run->entry->last;
    bool creates =
        last->kind == DC_ACT_CREATE_TEMPORARY_PVC || last->kind == DC_ACT_CREATE_WORKER;
    bool no_namespace = creates && err->kind == DC_NOT_FOUND;
    char text[DC_TEXT_SIZE];

    dc_claims_metrics_action(run->claims->metrics, last->kind, false);
    dc_claims_metrics_retry(run->claims->metrics, DC_CLAIMS_RETRY_ACTION);
    if (!lasts && err->kind != DC_DENIED && err->kind != DC_BAD_INPUT && !no_namespace)
        return;
    (void)snprintf(
        text, sizeof text, "%s%s: %.500s",
        last->kind == DC_ACT_DRY_RUN_WORKER ? "a dry run has failed" : "retrying automatically",
        no_namespace ? "; an administrator has to create the volumes namespace again" : "",
        err->msg);
    last->refused = last->kind;
    dc_text_set(&last->refusal, text);
    /* Wake the PVCs that are waiting for this cached volume. */
    if (strcmp(dc_text(run->entry->ns), run->view->config->volumes_ns) == 0)
        dc_wake_topic(run->claims->work, run->entry->uid);
}

/*
 * These actions can run between two tries of a rejected action, and do not clear its saved
 * error.
 */
static bool preserves_rejection(enum dc_action_kind kind)
{
    return kind == DC_ACT_PROBE || kind == DC_ACT_READ_SECRETS || kind == DC_ACT_GIVE_UP_CACHE;
}

/*
 * Returns the first failed response, or NULL. "Already exists" and "already deleted" count as
 * success.
 */
static const struct dc_answer *find_failure(const struct dc_view *view,
                                            enum dc_action_kind kind)
{
    bool creates = view->step != DC_STEP_READ_CA &&
                   (kind == DC_ACT_CREATE_TEMPORARY_PVC || kind == DC_ACT_CREATE_WORKER);

    for (const struct dc_answer *a = view->answers; a < view->answers + view->n_answers; a++)
        if (a->answer != DC_KUBE_DONE && a->answer != DC_KUBE_EXISTS &&
            (a->answer != DC_KUBE_NOT_FOUND || creates))
            return a;
    return NULL;
}

/* Updates the retry state after a temporary PVC has been deleted. */
static void update_retry_state(struct dc_action_run *run)
{
    struct dc_entry *e = run->entry;
    uint64_t now_ms = run->view->now_ms;

    dc_probe_forget(&e->probe); /* The next attempt must probe the source again. */
    e->needs_worker_pod = e->needs_worker_pod || e->last.by_pod;
    if (e->last.refused_by) /* Spare other PVCs of this StorageClass the same failure. */
        dc_refusals_add(&run->claims->observer.refusals, e->last.refused_by, now_ms);
    if (e->last.rejected)
        dc_entry_reject_node(e, e->last.rejected, now_ms);
    if (!e->last.discards)
        return;
    dc_claims_metrics_retry(run->claims->metrics, DC_CLAIMS_RETRY_VOLUME);
    if (now_ms - e->discarded_ms > BACKOFF_RESET_MS && e->restarts < DC_PLAN_RESTARTS_MAX)
        e->restarts = 0;
    e->restarts++;
    e->discarded_ms = now_ms;
}

static void finish_action(struct dc_action_run *run)
{
    const struct dc_view *view = run->view;
    struct dc_entry *e = run->entry;
    bool written = view->n_answers > 0 && view->answers[0].answer == DC_KUBE_DONE;

    dc_claims_metrics_action(run->claims->metrics, e->last.kind, true);
    if (e->last.kind == e->last.refused)
        free(dc_steal(e->last.refusal));
    json_decref(dc_steal(e->last.pod_sharers));
    e->worker.has_passed_dry_run |= e->last.kind == DC_ACT_DRY_RUN_WORKER;
    if (written && e->last.kind == DC_ACT_CREATE_TEMPORARY_PVC) {
        (void)snprintf(e->unwritten, sizeof e->unwritten, "%s", dc_uid(view->answers[0].body));
        dc_trust_new_attempt(run, view->answers[0].body);
    }
    if (written && e->last.kind == DC_ACT_DELETE_TEMPORARY_PVC)
        update_retry_state(run);
    if (written && e->last.kind == DC_ACT_DROP_FINALIZER && e->last.phase == DC_PHASE_Succeeded)
        dc_claims_metrics_claim(run->claims->metrics, view->answers[0].body,
                                dc_backlog_deferred_ms(&e->backlog, view->now_ms));
}

bool dc_handle_action_responses(struct dc_action_run *run)
{
    enum dc_step step =
        run->view->step == DC_STEP_POLL_SECRETS ? DC_STEP_NONE : (enum dc_step)run->view->step;
    const struct dc_agent_answer *answer = dc_agent_answer(run->view);
    /* These steps handle failed requests themselves. */
    bool tolerant =
        step == DC_STEP_SECRETS || step == DC_STEP_CERTIFICATE || step == DC_STEP_LABELS;
    const struct dc_answer *failure =
        step && !tolerant ? find_failure(run->view, run->entry->last.kind) : NULL;
    bool has_probed = false;

    run->entry->fill.starting = false;
    if (failure) {
        record_action_failure(run, &failure->err, dc_is_refusal(run->view, failure));
    } else if (step == DC_STEP_LAST) {
        finish_action(run);
        if (answer)
            dc_handle_agent_response(run, answer);
        /* A PVC's choice of a backup says nothing about its Import. */
        has_probed = answer && run->entry->last.kind == DC_ACT_PROBE &&
                     (run->entry->import || !run->entry->probe.is_of_backup);
    } else {
        run->step = step;
    }
    dc_listing_end(run->claims, run->entry, has_probed);
    return has_probed;
}

/* --- Actions that need one API write --- */

/*
 * Returns the content checksum to record, or "". Cached volumes and exact copies need one, to
 * verify copies of them. A volume that the driver has cloned inherits its source's checksum.
 */
static const char *find_content_sum_to_record(const struct dc_action_run *run)
{
    const struct dc_obs_cache *c = &run->s->observed.cache;
    const char *own = run->entry->fill.content_sum;

    if (dc_observation_is_exact_copy(run->s))
        return dc_text(own);
    if (!c->is_cache_pvc || c->is_spare)
        return "";
    return own ? own : dc_observation_content_sum(run->s);
}

static int make_fill_patch(const struct dc_action_run *run, json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch empty = dc_kube_patch();

    if (dc_temporary_pvc_record_fill(run->s->temporary_pvc, run->action, run->s->bundle,
                                     run->entry->fill.starts_over, ret, err) != 0)
        return -1;
    if (run->s->observed.writer.nothing_stored)
        dc_kube_patch_add(&empty, json_sprintf("%" PRId64, run->action->generation), "metadata",
                          "annotations", DC_ANNOTATION_EMPTY_BEFORE);
    (void)json_array_extend(*ret, empty.ops);
    return 0;
}

static int make_temporary_pvc_patch(const struct dc_action_run *run, json_t **ret,
                                    struct dc_err *err)
{
    const struct dc_action *a = run->action;
    const json_t *temporary_pvc = run->s->temporary_pvc;
    struct dc_fill_findings *f = &run->entry->fill;

    if (a->kind == DC_ACT_RECORD_FILL)
        return make_fill_patch(run, ret, err);
    if (a->kind == DC_ACT_RECORD_WRITER)
        return dc_temporary_pvc_record_writer(temporary_pvc, a->node, ret, err);
    if (a->kind == DC_ACT_RECORD_DONE) {
        dc_autojson json_t *labels = dc_probe_parse_labels(dc_text(f->labels));
        const char *digest = run->s->cache.clone ? dc_json_annotation(run->s->origin_volume,
                                                                      DC_ANNOTATION_POPULATED)
                                                 : f->digest;
        if (run->s->handover)
            digest = run->s->handover->digest;
        const char *left_out = f->state == DC_FILL_SUCCEEDED ? dc_text(f->message) : "";
        const struct dc_fill_result result = {dc_text(digest), find_content_sum_to_record(run),
                                              labels, left_out};

        return dc_temporary_pvc_record_done(temporary_pvc, &result, a->removes_finalizer, ret,
                                            err);
    }
    if (a->kind == DC_ACT_RECORD_FAILED)
        return dc_temporary_pvc_record_failed(temporary_pvc, &a->report, ret, err);
    f->unsaved = false;
    f->saved_ms = run->view->now_ms;
    return dc_temporary_pvc_record_checkpoint(temporary_pvc, dc_text(f->checkpoint), ret, err);
}

static void record_on_temporary_pvc(struct dc_action_run *run)
{
    json_t *ops = NULL;

    /* Drop the credentials. The next StartFill reads them again. */
    dc_secrets_forget(&run->entry->secrets);
    if (make_temporary_pvc_patch(run, &ops, &run->out->failure) == 0)
        dc_add_patch(run->out, DC_KUBE_PVC, run->s->temporary_pvc, ops);
}

static void request_deferred_volume(struct dc_action_run *run)
{
    dc_secrets_forget(&run->entry->secrets);
    dc_request_provisioning(run->s->temporary_pvc, run->action->provisioner, run->out);
}

static void expand_volume(struct dc_action_run *run)
{
    json_t *ops = NULL;

    if (dc_temporary_pvc_expand(run->s->temporary_pvc, run->s->claim, &ops,
                                &run->out->failure) == 0)
        dc_add_patch(run->out, DC_KUBE_PVC, run->s->temporary_pvc, ops);
}

static void patch_claim(struct dc_action_run *run)
{
    const json_t *claim = run->s->claim;
    enum dc_action_kind kind = run->action->kind;
    struct dc_err *err = &run->out->failure;
    json_t *ops = NULL;
    int rc = kind == DC_ACT_ADD_FINALIZER ? dc_claim_add_finalizer(claim, &ops, err)
             : kind == DC_ACT_DROP_FINALIZER
                 ? dc_claim_release(claim, run->action->unused, &ops, err)
                 : dc_claim_clear_selected_node(claim, run->s->observed.claim.selected_node,
                                                &ops, err);

    if (rc != 0)
        return;
    if (kind == DC_ACT_DROP_FINALIZER)
        dc_record_content_on_claim(run, ops);
    dc_add_patch(run->out, DC_KUBE_PVC, claim, ops);
}

static void keep_volume(struct dc_action_run *run)
{
    const char *owner = run->s->handover ? run->s->handover->claim
                                         : dc_json_annotation_or_empty(run->s->temporary_pvc,
                                                                       DC_ANNOTATION_CLAIM);

    dc_keep_volume(run->out, run->s->volume, run->action->permit.keep_reason, owner);
}

static void allow_volume_deletion(struct dc_action_run *run)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test(&patch, json_string(dc_uid(run->s->temporary_pvc)), "spec", "claimRef",
                       "uid");
    dc_save_reclaim_policy(&patch, run->s->volume);
    if (dc_allow_deletion(&patch, run->s->volume, run->action->permit))
        dc_patch(run->out, DC_KUBE_PV, run->s->volume, &patch);
    else
        keep_volume(run);
}

static void reuse_volume(struct dc_action_run *run)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_patch_claim_ref(&patch, run->s->volume, run->s->temporary_pvc);
    dc_patch(run->out, DC_KUBE_PV, run->s->volume, &patch);
}

static void release_temporary_pvc(struct dc_action_run *run)
{
    json_t *ops = NULL;

    dc_release_fill_later(run);
    if (dc_temporary_pvc_release(run->s->temporary_pvc, run->action->unused, &ops,
                                 &run->out->failure) == 0)
        dc_add_patch(run->out, DC_KUBE_PVC, run->s->temporary_pvc, ops);
}

static void delete_temporary_pvc(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const struct dc_action *a = run->action;
    struct dc_entry *e = run->entry;
    const char *driver = e->fill.refused_by;
    const json_t *refused = !driver || dc_json_text_is(s->volume, "spec.csi.driver", driver)
                                ? s->volume
                                : s->copied;
    const bool was_refused =
        a->needs_worker_pod && (driver || e->secrets.state == DC_SECRETS_MISSING);

    e->last.discards = a->discards;
    e->last.by_pod = a->needs_worker_pod;
    dc_text_set(&e->last.refused_by,
                was_refused ? dc_json_text_or_empty(refused, "spec.storageClassName") : "");
    dc_text_set(&e->last.rejected, a->rejects_node ? s->observed.temporary_pvc.node : "");
    if (a->rejects_node)
        dc_text_set(&e->provisioning_error, s->observed.temporary_pvc.problem);
    /*
     * The agent is normally told to forget the fill when our finalizer is removed, so do that
     * now if there is none.
     */
    if (!s->observed.temporary_pvc.finalizer)
        dc_release_fill_later(run);
    dc_destroy_claim(run->out, s->temporary_pvc, s->volume, a->permit);
}

static void attach_volume(struct dc_action_run *run)
{
    json_t *attachment = NULL;

    if (dc_attachment_make(run->s->temporary_pvc, run->s->volume, run->action->node,
                           &attachment, &run->out->failure) == 0)
        dc_create(run->out, DC_KUBE_VOLUMEATTACHMENT, attachment);
}

static void detach_volume(struct dc_action_run *run)
{
    dc_delete(run->out, DC_KUBE_VOLUMEATTACHMENT, run->s->attachment);
}

static void hand_over_attachment(struct dc_action_run *run)
{
    dc_attachment_hand_over(run->s->attachment, run->out);
}

static void lock_source(struct dc_action_run *run)
{
    const struct dc_read_lock_request request = dc_describe_source_lock(run->s);

    dc_read_lock_acquire(&request, DC_KUBE_PVC, run->s->claim, run->out);
}

static void unlock_source(struct dc_action_run *run)
{
    dc_read_lock_release(run->view, run->entry->uid, run->out);
}

static void set_access_mode(struct dc_action_run *run)
{
    dc_merge(run->out, DC_KUBE_PV, run->s->volume,
             json_pack("{s{sO}}", "spec", "accessModes",
                       dc_json_at(run->s->claim, "spec.accessModes")));
}

static void record_access_mode(struct dc_action_run *run)
{
    dc_merge(
        run->out, DC_KUBE_PVC, run->s->temporary_pvc,
        json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_MODE_TESTED, "true"));
}

static void clone_device(struct dc_action_run *run)
{
    const struct dc_device_clone_spec spec = dc_device_clone_of_copy(run->view, run->s);

    dc_device_clone_advance(&spec, run->out);
}

static void create_proxy(struct dc_action_run *run)
{
    dc_create_proxy(run->view, run->s, run->out);
}

static void request_reader(struct dc_action_run *run)
{
    const struct dc_observed *o = &run->s->observed;
    const enum dc_reader_use use = run->action->reader;
    const struct dc_reader_request request = {.ns = o->origin.ns,
                                              .claim = o->origin.name,
                                              .claim_uid = o->temporary_pvc.origin,
                                              .transfer_id = o->temporary_pvc.uid,
                                              .is_trial = use == DC_READS_TRIAL,
                                              .needs_root = use != DC_READS_VOLUME,
                                              .replays_journal =
                                                  o->temporary_pvc.replays_journal};

    dc_reader_set_request(run->out, run->s->temporary_pvc,
                          use == DC_READS_NOTHING ? NULL : &request);
}

static void delete_worker(struct dc_action_run *run)
{
    if (run->s->worker)
        dc_delete(run->out, DC_KUBE_POD, run->s->worker);
    if (run->s->source_pod)
        dc_delete(run->out, DC_KUBE_POD, run->s->source_pod);
}

/*
 * Deletes the PVC that a copy reads from. If it has a duplicate PV, that is deleted first so
 * that it cannot be bound again; Kubernetes keeps the PV until the PVC is gone.
 */
static void delete_copy_source(struct dc_action_run *run)
{
    if (run->s->duplicate_pv && !dc_json_is_deleting(run->s->duplicate_pv))
        dc_duplicate_pv_remove(run->view, run->s->duplicate_pv,
                               dc_working_copy(run->view, run->entry->uid), run->out);
    else
        dc_destroy(run->out, DC_KUBE_PVC, run->s->copy_source, dc_managed_copy(run->view));
}

static void delete_snapshot(struct dc_action_run *run)
{
    if (run->s->snapshot)
        dc_destroy(run->out, DC_KUBE_SNAPSHOT, run->s->snapshot, dc_managed_copy(run->view));
    else
        dc_destroy(run->out, DC_KUBE_SNAPSHOTCONTENT, run->s->content,
                   dc_managed_copy(run->view));
}

static void request_cached_volume(struct dc_action_run *run)
{
    struct dc_view *view = run->view;
    const struct dc_observation *s = run->s;
    struct dc_cache_pvc_spec wish = {
        .claim = s->claim,
        .source = s->source,
        .bytes = s->cache.bytes,
        .request_bytes = s->observed.claim.request_bytes,
        .wanted_ms = view->wall_ms,
        .key = &s->cache.key,
        .copied = &run->claims->observer.copied,
        .node = s->observed.class.wait_for_consumer ? run->action->node : "",
        .seen_ms = view->wall_ms,
    };

    if (!s->observed.cache.of_clone)
        wish.seen_ms -= (int64_t)(view->now_ms - run->entry->probe.at_ms);
    if (s->observed.cache.local) {
        wish.copy_of = s->cache.first;
        wish.copy_name = s->cache.copy_name;
        wish.node = s->cache.node;
    }
    run->entry->cache.requests++;
    dc_cache_create_pvc(view, &wish, run->out);
}

/*
 * Returns the cache PVC to mark as unusable. If a spare or a local copy finds that the cached
 * volume is corrupt, the cached volume is at fault.
 */
static const json_t *find_unusable_cache_pvc(const struct dc_observation *s,
                                             const struct dc_action *a)
{
    const bool is_damaged =
        s->cache.clone && strcmp(a->report.reason, dc_err_reason(DC_CORRUPT)) == 0;

    if (a->evicts_other)
        return s->cache.eviction_candidate;
    return s->observed.cache.is_cache_pvc && !is_damaged ? s->claim : s->cache.claim;
}

static void give_up_cache(struct dc_action_run *run)
{
    const struct dc_action *a = run->action;
    const json_t *claim = find_unusable_cache_pvc(run->s, a);
    const char *reason = a->evicts_other ? DC_PLAN_NO_ROOM : a->report.reason;
    const bool lacks_room = strcmp(reason, DC_PLAN_NO_ROOM) == 0;
    const bool serves_others = !run->s->observed.cache.is_cache_pvc &&
                               dc_cache_is_published(claim, run->view->config->volumes_ns);

    /* One team's request or quota must not make the cache unusable for the other teams. */
    if (serves_others && !lacks_room && strcmp(reason, dc_err_reason(DC_CORRUPT)) != 0) {
        run->entry->cache.is_bypassed = true;
        dc_plan_again(run);
        return;
    }
    if (lacks_room && dc_cache_role_of(claim, run->view->config->volumes_ns) == DC_CACHE_VOLUME)
        dc_refusals_add(&run->claims->observer.classes_without_room,
                        dc_json_text_or_empty(claim, "spec.storageClassName"),
                        run->view->now_ms);
    /*
     * The evicted PVC may belong to another tenant, so the message reveals nothing about this
     * PVC.
     */
    dc_cache_mark_unusable(
        run->view, claim, reason,
        a->evicts_other || (serves_others && lacks_room)
            ? "another PVC needs the quota or storage capacity that this volume uses"
            : a->report.message,
        run->out);
}

/* --- Dispatch --- */

static void (*const actions[DC_ACT_COUNT])(struct dc_action_run *run) = {
    [DC_ACT_ADD_FINALIZER] = patch_claim,
    [DC_ACT_READ_SECRETS] = dc_run_read_secrets,
    [DC_ACT_PROBE] = dc_run_probe,
    [DC_ACT_SHARE_SNAPSHOT] = dc_run_share_snapshot,
    [DC_ACT_CREATE_COPY_SOURCE] = dc_run_create_copy_source,
    [DC_ACT_CREATE_DUPLICATE_PV] = dc_run_create_duplicate_pv,
    [DC_ACT_CLONE_DEVICE] = clone_device,
    [DC_ACT_CREATE_TEMPORARY_PVC] = dc_run_create_temporary_pvc,
    [DC_ACT_ASK_VOLUME] = request_deferred_volume,
    [DC_ACT_CREATE_PROXY] = create_proxy,
    [DC_ACT_REUSE_VOLUME] = reuse_volume,
    [DC_ACT_BIND_TEMPORARY_PVC] = dc_run_patch_binding,
    [DC_ACT_EXPAND_VOLUME] = expand_volume,
    [DC_ACT_RETURN_VOLUME] = dc_run_patch_binding,
    [DC_ACT_FREE_VOLUME] = dc_run_patch_binding,
    [DC_ACT_STRIP_NODE] = patch_claim,
    [DC_ACT_RECORD_FILL] = record_on_temporary_pvc,
    [DC_ACT_ATTACH] = attach_volume,
    [DC_ACT_LOCK_SOURCE] = lock_source,
    [DC_ACT_UNLOCK_SOURCE] = unlock_source,
    [DC_ACT_DRY_RUN_WORKER] = dc_run_dry_run_worker,
    [DC_ACT_CREATE_WORKER] = dc_run_create_worker,
    [DC_ACT_REQUEST_READER] = request_reader,
    [DC_ACT_RECORD_WRITER] = record_on_temporary_pvc,
    [DC_ACT_START_FILL] = dc_run_start_fill,
    [DC_ACT_RECORD_CHECKPOINT] = record_on_temporary_pvc,
    [DC_ACT_RECORD_DONE] = record_on_temporary_pvc,
    [DC_ACT_RECORD_FAILED] = record_on_temporary_pvc,
    [DC_ACT_REBIND] = dc_run_rebind,
    [DC_ACT_END_SECOND_AGENT] = dc_run_cancel_fill,
    [DC_ACT_CANCEL_FILL] = dc_run_cancel_fill,
    [DC_ACT_DELETE_WORKER] = delete_worker,
    [DC_ACT_DETACH] = detach_volume,
    [DC_ACT_HAND_OVER_ATTACHMENT] = hand_over_attachment,
    [DC_ACT_SET_ACCESS_MODE] = set_access_mode,
    [DC_ACT_RECORD_ACCESS_MODE] = record_access_mode,
    [DC_ACT_RECLAIM_DELETE] = allow_volume_deletion,
    [DC_ACT_RECLAIM_RETAIN] = keep_volume,
    [DC_ACT_DELETE_TEMPORARY_PVC] = delete_temporary_pvc,
    [DC_ACT_RELEASE_TEMPORARY_PVC] = release_temporary_pvc,
    [DC_ACT_DELETE_COPY_SOURCE] = delete_copy_source,
    [DC_ACT_DELETE_SNAPSHOT] = delete_snapshot,
    [DC_ACT_DROP_FINALIZER] = patch_claim,
    [DC_ACT_ASK_CACHE] = request_cached_volume,
    [DC_ACT_GIVE_UP_CACHE] = give_up_cache,
};

/*
 * Hashes everything that determines an action's requests, to detect a change between its steps.
 */
static uint64_t hash_action_inputs(const struct dc_observation *s, const struct dc_action *a)
{
    const json_t *const objects[] = {s->source, s->temporary_pvc, s->volume,
                                     s->copied, s->origin,        s->grant};
    const struct dc_observed *o = &s->observed;
    char text[96];

    (void)snprintf(text, sizeof text, "%d %" PRId64 " %" PRId64 " %d", (int)a->kind,
                   o->temporary_pvc.generation, dc_json_int(s->source, "metadata.generation"),
                   o->attachment.needed);
    uint64_t hash = dc_hash_text(text);
    for (size_t i = 0; i < DC_LEN(objects); i++)
        hash = dc_hash_add_field(hash, dc_uid(objects[i]));
    return hash;
}

static void reset_action_steps(struct dc_action_run *run)
{
    struct dc_last_action *last = &run->entry->last;

    dc_worker_share_failed(run->claims, last->pod_sharers);
    json_decref(dc_steal(last->pod_sharers));
    dc_copy_certificate_free(dc_steal(last->certificate));
}

/*
 * Annotates an abandoned attempt before it is discarded, because discarding takes several
 * actions and another controller may have to finish it. Returns true if it has added a request.
 */
static bool record_abandoned_attempt(struct dc_action_run *run, const struct dc_action *a)
{
    if (!a->gives_up || run->s->observed.writer.given_up ||
        a->kind == DC_ACT_DELETE_TEMPORARY_PVC)
        return false;
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, run->s->temporary_pvc, false);
    dc_kube_patch_add(&patch, json_string("true"), "metadata", "annotations",
                      DC_ANNOTATION_GIVEN_UP);
    dc_patch(run->out, DC_KUBE_PVC, run->s->temporary_pvc, &patch);
    return true;
}

void dc_apply_action(struct dc_action_run *run, const struct dc_action *a)
{
    struct dc_last_action *last = &run->entry->last;
    struct dc_outcome *out = run->out;

    out->forget = a->kind == DC_ACT_FORGET;
    if (a->failed_node)
        dc_entry_record_replacement(run->entry, run->s->observed.temporary_pvc.uid,
                                    a->failed_node);
    if (a->growth.count > run->entry->growth.count)
        run->entry->growth = a->growth;
    const bool falls_back = dc_record_fallback(run->entry, run->s, a);

    if (record_abandoned_attempt(run, a))
        return;
    if (falls_back && !actions[a->kind])
        dc_plan_again(run);
    if (!actions[a->kind]) {
        dc_wake_in(out, a->wait_ms);
        return;
    }
    uint64_t basis = hash_action_inputs(run->s, a);
    if (basis != last->input_hash)
        run->step = DC_STEP_NONE;
    if (run->step == DC_STEP_NONE)
        reset_action_steps(run);
    if (a->kind != last->refused && !preserves_rejection(a->kind))
        free(dc_steal(last->refusal));
    last->kind = a->kind;
    last->phase = a->report.phase;
    last->input_hash = basis;

    run->action = a;
    actions[a->kind](run);
    run->action = NULL;
    if (out->failure.kind != DC_OK)
        record_action_failure(run, &out->failure, false);
    else if (!out->step && (out->n_requests > 0 || out->job))
        out->step = DC_STEP_LAST;
}

void dc_end_reconcile(struct dc_action_run *run)
{
    struct dc_probes *probes =
        run->entry->import ? &run->claims->import_probes : &run->claims->probes;
    bool frees = !run->needs_probe_slot && run->entry->probe_turn == DC_TURN_GIVEN;
    const struct dc_entry *next;

    if (!run->out->step)
        reset_action_steps(run);
    if (!run->awaits_shared_listing)
        dc_listing_unfollow(run->entry);
    if (!run->needs_probe_slot)
        dc_probes_release_slot(probes, run->entry);
    while (frees && (next = dc_probes_next(probes)))
        dc_wake(run->claims->work, run->reconciler, next->uid);
}
