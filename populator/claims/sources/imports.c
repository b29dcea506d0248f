// SPDX-License-Identifier: Apache-2.0
/* claims/sources/imports.c - the reconciler of Imports. */
#include "claims/sources/imports.h"

#include <stdio.h>
#include <string.h>

#include "claims/apply/apply.h"
#include "claims/sources/probe.h"
#include "claims/sources/probe_pods.h"
#include "claims/sources/secret_changes.h"
#include "claims/sources/shared_listings.h"
#include "decant/log.h"
#include "observe/observe.h"
#include "runtime/frame/health.h"

/* How long a PVC waits for its Import's probe. A healthy server responds within this time. */
#define SHARE_MS 2000u
/* The polling interval while an Import waits for the result of a PVC's probe. */
#define CLAIM_MS 1000u

struct import {
    struct dc_entry entry; /* Must be the first member. */
    /* The result for the status, from the Import's own probe or from a PVC's. */
    struct dc_probe_findings found;
    int64_t generation;      /* The generation of the Import that `found` describes. */
    char claim[DC_UID_SIZE]; /* The last PVC that started its own probe. */
    bool has_new_secrets;    /* The Secrets have changed since the probe failed. */
};

/* Returns how much longer a final probe result may be reused, or 0. */
static uint64_t get_probe_validity_ms(const struct dc_probe_findings *p, uint64_t now_ms)
{
    bool over = p->state == DC_PROBE_OK || (p->state == DC_PROBE_FAILED &&
                                            !dc_failure_is_temporary(p->reason, p->retryable));

    return over ? dc_probe_fresh_ms(p, now_ms) : 0;
}

/* Returns how much longer the cache's PVCs may reuse the last file listing, or 0. */
static uint64_t get_listing_validity_ms(const struct import *i, int64_t generation,
                                        uint64_t now_ms)
{
    return i->found.listing_ms > 0 && i->found.version && i->generation == generation
               ? get_probe_validity_ms(&i->found, now_ms)
               : 0;
}

/* --- Sharing probes with PVCs --- */

/*
 * Gives the last listing to a PVC of the cache. That is safe because it grants nobody access,
 * whereas a user's PVC must check the source itself.
 */
static bool share_with_cache(struct dc_claims *c, const struct import *i,
                             struct dc_entry *claim, uint64_t now_ms)
{
    if (claim->restarts > 0 ||
        get_listing_validity_ms(i, claim->source_generation, now_ms) == 0)
        return false;
    dc_probe_copy(&claim->probe, &i->found);
    dc_wake_claim(c, claim->uid);
    return true;
}

bool dc_import_share_probe(struct dc_claims *c, const struct dc_view *view,
                           struct dc_entry *claim, const struct dc_observation *s,
                           struct dc_outcome *out)
{
    struct import *i = dc_work_state(c->work, &dc_import_reconciler, dc_uid(s->source));

    /* Share only at first. A PVC that probes again needs the current state of the source. */
    if (claim->share_until_ms == 0)
        claim->share_until_ms = view->now_ms + SHARE_MS;
    /* Each PVC chooses its own backup. */
    if (!i || s->observed.source.backup.wanted)
        return false;
    if (s->observed.cache.is_cache_pvc && share_with_cache(c, i, claim, view->now_ms))
        return true;
    const struct dc_entry *own = &i->entry;
    bool may = !s->observed.cache.wanted && view->now_ms < claim->share_until_ms &&
               own->source_generation == claim->source_generation;

    if (may && own->probe.state == DC_PROBE_OK &&
        get_probe_validity_ms(&own->probe, view->now_ms) > 0) {
        dc_probe_copy(&claim->probe, &own->probe);
        claim->share_until_ms = view->now_ms;
        dc_wake_claim(c, claim->uid);
        return true;
    }
    /* The status update after the probe wakes the PVC. */
    if (may && own->probe_turn != DC_TURN_NONE) {
        dc_wake_in(out, claim->share_until_ms - view->now_ms);
        return true;
    }
    memcpy(i->claim, claim->uid, sizeof i->claim);
    return false;
}

static void store_probe_result(struct dc_claims *c, const char *uid, int64_t generation,
                               const struct dc_probe_findings *found)
{
    struct import *i = dc_wake_or_add(c->work, &dc_import_reconciler, uid);

    if (generation < i->generation)
        return;
    dc_probe_copy(&i->found, found);
    i->generation = generation;
}

/* Whether the Import's status has a count of the files in the version that `p` has found. */
static bool has_count_of_version(const json_t *import, const struct dc_probe_findings *p)
{
    return !dc_import_needs_probe(import) && dc_json_at(import, "status.files") &&
           dc_json_text_is(import, "status.validator", dc_text(p->validator));
}

/* A PVC's probe does not count the files in layers, so it keeps a count that is still valid. */
void dc_import_record_probe(struct dc_claims *c, struct dc_view *view,
                            const struct dc_entry *claim)
{
    const struct dc_probe_findings *p = &claim->probe;
    const bool lacks_count =
        p->state == DC_PROBE_OK && p->files == 0 && strcmp(p->format, "files") == 0;

    if (!lacks_count ||
        !has_count_of_version(dc_view_by_uid(view, DC_KUBE_IMPORT, claim->source_uid), p))
        store_probe_result(c, claim->source_uid, claim->source_generation, p);
}

void dc_import_stop_counting(struct dc_claims *c, const json_t *claim)
{
    if (!dc_claim_awaits_import(claim))
        return;
    const struct dc_entry *e;

    TAILQ_FOREACH(e, &c->import_probes.running, probe_link)
    {
        if (e->is_counting_files && strcmp(dc_text(e->ns), dc_namespace(claim)) == 0 &&
            strcmp(dc_text(e->name), dc_claim_source_name(claim)) == 0) {
            dc_interrupt_job(c->work, &dc_import_reconciler, e->uid);
            return;
        }
    }
}

void dc_import_record_fill(struct dc_claims *c, const struct dc_entry *claim,
                           const struct dc_observation *s)
{
    const struct dc_obs_temporary_pvc *temporary_pvc = &s->observed.temporary_pvc;
    struct dc_probe_findings found = {.state = DC_PROBE_OK};

    if (!dc_import_needs_probe(s->source) ||
        strcmp(dc_uid(s->source), temporary_pvc->source_uid) != 0)
        return;
    if (!dc_json_text_is(s->source, "spec.contentType", "archive"))
        found.virtual_bytes = claim->fill.total_bytes;
    found.files = claim->fill.total_files;
    memcpy(found.format, claim->fill.format, sizeof found.format);
    store_probe_result(c, temporary_pvc->source_uid, temporary_pvc->source_generation, &found);
}

/* --- The reconciler --- */

/* Reports why the Import cannot be probed, in the same form as a failed probe. */
static void report_problem(const struct dc_view *view, const json_t *import,
                           struct dc_report *report, struct dc_outcome *out)
{
    struct dc_probe_findings problem = {
        .state = DC_PROBE_FAILED,
        .message = report->message,
        .retryable = report->phase != DC_PHASE_Failed,
        .cause = report->error ? report->cause : (struct dc_cause){0},
    };

    (void)snprintf(problem.reason, sizeof problem.reason, "%s", report->reason);
    dc_set_status(out, dc_import_make_status(import, &problem, view->now));
}

/* Whether the Import will still need a probe after the pending status update. */
static bool still_needs_probe(const json_t *import, const struct dc_outcome *out)
{
    dc_autojson json_t *next = json_copy((json_t *)(uintptr_t)import);

    if (out->status)
        (void)json_object_set(next, "status", out->status);
    return dc_import_needs_probe(next);
}

static void store_own_probe_result(struct import *i)
{
    dc_probe_copy(&i->found, &i->entry.probe);
    i->generation = i->entry.source_generation;
    i->has_new_secrets = false;
    dc_secrets_forget(&i->entry.secrets);
}

static bool awaits_secrets(const json_t *import)
{
    return dc_import_is_refused(import) &&
           dc_secrets_may_fix(import, dc_json_text_or_empty(import, "status.error.reason"));
}

static void poll_secrets(struct dc_action_run *run, struct import *i)
{
    if (!dc_poll_secrets(run))
        return;
    i->has_new_secrets = true;
    dc_probe_forget(&i->found);
    dc_probe_forget(&i->entry.probe);
    dc_plan_again(run);
}

static void probe_import(struct dc_action_run *run, const json_t *import, struct import *i)
{
    const struct dc_entry *claim = dc_find_claim(run->claims, i->claim);
    uint64_t rest_ms = get_probe_validity_ms(&i->entry.probe, run->view->now_ms);
    const bool is_due =
        still_needs_probe(import, run->out) || (i->has_new_secrets && awaits_secrets(import));
    struct dc_action action;

    if (rest_ms > 0) {
        dc_wake_in(run->out, rest_ms);
    } else if (!is_due && !run->view->config->release && awaits_secrets(import)) {
        poll_secrets(run, i);
    } else if (!is_due || run->view->config->release) {
        rest_ms = get_listing_validity_ms(i, i->entry.source_generation, run->view->now_ms);
        run->out->forget = rest_ms == 0;
        dc_wake_in(run->out, rest_ms);
    } else if (run->s->observed.source.single_request && !run->s->observed.source.refusal[0]) {
        const struct dc_probe_findings skipped = {.state = DC_PROBE_OK};

        dc_set_status(run->out, dc_import_make_status(import, &skipped, run->view->now));
    } else if (claim && (claim->probe_turn != DC_TURN_NONE || claim->listing.leader)) {
        dc_wake_in(run->out, CLAIM_MS);
    } else {
        dc_plan_import(&run->s->observed, &action);
        if (action.report.reason)
            report_problem(run->view, import, &action.report, run->out);
        dc_apply_action(run, &action);
        if (run->call_has_failed)
            store_own_probe_result(i);
        if (action.kind != DC_ACT_PROBE || !run->out->job)
            return;
        dc_log(DC_LOG_INFO, "control", "inspecting the source of an Import",
               {"import", dc_name(import)}, {"ns", dc_namespace(import)},
               {"node", i->entry.probe.node});
        (void)snprintf(run->claims->last_probe_node, sizeof run->claims->last_probe_node, "%s",
                       action.node);
    }
}

static void reconcile_import(struct dc_view *view, const json_t *import, void *state,
                             struct dc_outcome *out)
{
    struct import *i = state;
    struct dc_entry *e = &i->entry;
    struct dc_observation s;
    struct dc_action_run run = {view->context, &dc_import_reconciler, view, e, &s, .out = out};

    e->import = true;
    (void)snprintf(e->uid, sizeof e->uid, "%s", view->key);
    if (dc_handle_action_responses(&run))
        store_own_probe_result(i);
    out->forget = !import;
    if (import) {
        dc_observe_import(view, e, run.claims->last_probe_node, &s);
        if (i->found.state != DC_PROBE_NONE && i->generation == e->source_generation)
            dc_set_status(out, dc_import_make_status(import, &i->found, view->now));
        dc_observe_probe_pod(&run, &s.observed.probe_pod);
        probe_import(&run, import, i);
    }
    dc_end_reconcile(&run);
}

static bool select_unprobed_import(const struct dc_runtime_config *config, const json_t *import)
{
    return !config->release && (dc_import_needs_probe(import) || awaits_secrets(import));
}

static void clear_import(void *context, void *state)
{
    struct dc_claims *c = context;
    struct import *i = state;

    dc_listing_end(c, &i->entry, false);
    dc_probes_release_slot(&c->import_probes, &i->entry);
    dc_probe_forget(&i->found);
    dc_entry_done(&i->entry);
}

const struct dc_reconciler dc_import_reconciler = {
    .kind = DC_KUBE_IMPORT,
    .selects = select_unprobed_import,
    .outlives = true,
    .state_size = sizeof(struct import),
    .clear = clear_import,
    .reconcile = reconcile_import,
};

/*
 * Selects Imports whose health fields are outdated and that need no probe. Imports of
 * DataVolumes are skipped, since each blank one would cost an extra write.
 */
static bool needs_health_refresh(const struct dc_runtime_config *config, const json_t *import)
{
    return !config->release && !dc_import_needs_probe(import) &&
           !dc_find_owner(import, "DataVolume") && dc_health_is_stale(DC_KUBE_IMPORT, import);
}

const struct dc_reconciler dc_import_health_reconciler = {
    .kind = DC_KUBE_IMPORT,
    .selects = needs_health_refresh,
    .log_key = "import",
    .reconcile = dc_health_refresh,
};
