// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/controller.c - reconciles a DataVolume: observes, plans, writes the status, and
 * sends at most one request.
 */
#include "datavolumes/controller.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "datavolumes/observe.h"
#include "datavolumes/static_volume.h"
#include "runtime/frame/health.h"
#include "runtime/storage/cache_annotations.h"
#include "runtime/storage/new_claim.h"

/*
 * Remember why the API server rejected the last request, so that the status shows it until one
 * is accepted.
 */
static void record_response(const struct dc_view *v, struct dc_dv_state *state)
{
    const struct dc_answer *a = v->answers;

    if (a->answer != DC_KUBE_UNKNOWN)
        state->refusal = DC_DV_ACCEPTED;
    if (!dc_is_refusal(v, a))
        return;
    /*
     * Not our text: the API server's quota plugin (plugin/resourcequota) has no reason code, so
     * match its message.
     */
    bool quota = strstr(dc_json_text_or_empty(a->body, "message"), "exceeded quota") != NULL;
    state->refusal = quota ? DC_DV_QUOTA : DC_DV_INVALID;
    (void)snprintf(state->refused, sizeof state->refused, "%s", a->err.msg);
}

/*
 * Record an Event only when its reason changes, and not for a status that an earlier process
 * has already reported.
 */
static void add_events(const struct dc_dv_plan *plan, struct dc_dv_state *state,
                       struct dc_outcome *out)
{
    const char *const reasons[] = {plan->event, plan->cdi_events[0], plan->cdi_events[1]};

    if (!plan->event || strcmp(state->event, plan->event) == 0)
        return;
    (void)snprintf(state->event, sizeof state->event, "%s", plan->event);
    for (size_t i = 0; state->reported && i < DC_LEN(reasons); i++)
        if (reasons[i])
            dc_add_event(out, plan->warning ? DC_KUBE_WARNING : DC_KUBE_NORMAL, reasons[i],
                         "%s", plan->event_message);
}

static void create_source(const struct dc_dv_observation *s, struct dc_outcome *out)
{
    json_t *source = dc_dv_source_make(s->dv, &s->origin, &s->defaults);

    (void)dc_json_put(json_object_get(source, "spec"), "cache",
                      dc_make_cache_spec(s->cache_of));
    dc_create(out, dc_dv_source_kind(s->observed.source), source);
}

/*
 * Create the PVC. Warn about ignored settings, but not again on each retry of a rejected PVC.
 */
static void create_claim(struct dc_view *v, const struct dc_dv_observation *s,
                         struct dc_outcome *out)
{
    struct dc_ignored ignored = {0};

    if (s->static_volume) {
        dc_create_claim(v, s->dv, dc_dv_static_claim_make(s->dv, s->static_volume), out);
        return;
    }
    dc_create_claim(v, s->dv, dc_dv_claim_make(s->dv, &s->defaults), out);
    if (s->observed.refusal.kind != DC_DV_ACCEPTED)
        return;
    dc_dv_list_ignored(s->dv, &s->defaults, &ignored);
    dc_list_ignored_spares(s->cache_of, &ignored);
    if (ignored.text[0])
        dc_add_event(out, DC_KUBE_WARNING, DC_IGNORED, "%s", ignored.text);
    if (dc_dv_guesses_modes(s->dv, &s->defaults))
        dc_add_event(out, DC_KUBE_WARNING, "ModesAssumed",
                     "StorageProfile %s has no claimPropertySet for this PVC, so it defaults "
                     "to ReadWriteOnce, and to Filesystem unless Block is required; for other "
                     "modes, set spec.claimPropertySets there and create the DataVolume again",
                     dc_name(s->defaults.storage.class));
}

static void adopt_claim(const struct dc_dv_observation *s, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    json_t *owner = dc_owner_ref(DC_KUBE_DATAVOLUME, s->dv, false);

    dc_kube_patch_test_identity(&p, s->claim, true);
    if (dc_json_at(s->claim, "metadata.ownerReferences"))
        dc_kube_patch_add(&p, owner, "metadata", "ownerReferences", "-");
    else
        dc_kube_patch_add(&p, json_pack("[o]", owner), "metadata", "ownerReferences");
    dc_patch(out, DC_KUBE_PVC, s->claim, &p);
}

/*
 * Request a retry through the PVC's annotation. Without a PVC only the probe has failed, so
 * delete the Import to have a new one probed.
 */
static void retry_source(const struct dc_dv_observation *s, const struct dc_dv_plan *plan,
                         struct dc_dv_state *state, struct dc_outcome *out)
{
    state->retries = plan->restarts + 1;
    state->failed_since_ms = 0;
    if (s->claim)
        dc_merge(out, DC_KUBE_PVC, s->claim, dc_dv_make_retry_patch(state->retries));
    else
        dc_delete(out, DC_KUBE_IMPORT, s->source);
}

static void add_action(struct dc_view *v, const struct dc_dv_observation *s,
                       const struct dc_dv_plan *plan, struct dc_dv_state *state,
                       struct dc_outcome *out)
{
    switch (plan->action) {
    case DC_DV_REST:
        out->finished = true;
        break;
    case DC_DV_PAUSE:
        dc_wake_in(out, plan->wait_ms);
        break;
    case DC_DV_CREATE_SOURCE:
        create_source(s, out);
        break;
    case DC_DV_CREATE_CLAIM:
        create_claim(v, s, out);
        break;
    case DC_DV_ADD_FINALIZER:
        dc_merge(out, DC_KUBE_DATAVOLUME, s->dv, dc_dv_make_finalizer_patch(s->dv));
        break;
    case DC_DV_ADOPT_CLAIM:
        adopt_claim(s, out);
        break;
    case DC_DV_UNMARK_CLAIM:
        dc_merge(out, DC_KUBE_PVC, s->claim, dc_dv_make_untrack_patch(s->claim));
        break;
    case DC_DV_RETRY:
        retry_source(s, plan, state, out);
        break;
    case DC_DV_ANNOTATE:
        dc_merge(out, DC_KUBE_DATAVOLUME, s->dv,
                 json_pack("{s{so}}", "metadata", "annotations",
                           dc_dv_annotations_make(s->dv, s->claim, s->clone_type)));
        break;
    case DC_DV_LABEL:
        dc_merge(out, DC_KUBE_DATAVOLUME, s->dv,
                 json_pack("{s{so}}", "metadata", "labels",
                           dc_dv_labels_make(s->dv, s->claim, s->cloned)));
        break;
    case DC_DV_DELETE_SOURCE:
        /* Holds no data: this deletes only the Import, Clone or Upload object. */
        dc_delete(out, dc_dv_source_kind(s->observed.source), s->source);
        break;
    }
}

static void reconcile_datavolume(struct dc_view *v, const json_t *dv, void *memory,
                                 struct dc_outcome *out)
{
    const json_t *stored = json_object_get(dv, "status");
    struct dc_dv_state *state = memory;
    struct dc_dv_observation s;
    struct dc_dv_plan plan;

    if (dc_json_is_deleting(dv)) /* The garbage collector deletes the objects that it owns. */
        return;
    if (v->n_answers > 0)
        record_response(v, state);
    dc_dv_observe(v, dv, state, &s);
    dc_dv_plan_next(&s.observed, &plan);
    state->before = plan.step;
    dc_set_status(out, dc_dv_status_make(&s.observed, &plan, stored, v->now));
    /*
     * Record Events only once the status is stored, so that a failed write loses none. The
     * write triggers another reconcile.
     */
    if (dc_status_is_stored(dv, out->status))
        add_events(&plan, state, out);
    else
        state->reported = true;
    add_action(v, &s, &plan, state, out);
}

static const struct dc_reconciler datavolumes = {
    .kind = DC_KUBE_DATAVOLUME,
    .log_key = "datavolume",
    .state_size = sizeof(struct dc_dv_state),
    .reconcile = reconcile_datavolume,
};

static const struct dc_reconciler *const reconcilers[] = {&datavolumes};

static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_PVC},          {.kind = DC_KUBE_PV},
    {.kind = DC_KUBE_POPULATION},   {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_CLONE},        {.kind = DC_KUBE_UPLOAD},
    {.kind = DC_KUBE_STORAGECLASS}, {.kind = DC_KUBE_STORAGEPROFILE},
    {.kind = DC_KUBE_CDICONFIG},    {.kind = DC_KUBE_SNAPSHOT},
    {.kind = DC_KUBE_DATASOURCE},   {.kind = DC_KUBE_CSIDRIVER},
    {.kind = DC_KUBE_IMPORTCRON},   {.kind = DC_KUBE_SNAPSHOTCONTENT},
};

static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME,     DC_KUBE_IMPORT,
                                          DC_KUBE_CLONE,          DC_KUBE_UPLOAD,
                                          DC_KUBE_STORAGEPROFILE, DC_KUBE_CDICONFIG};

const struct dc_controller dc_datavolumes_controller = {
    .name = "datavolumes",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_IMPORTSOURCE,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
};
