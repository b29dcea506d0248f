// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/proxy_pvcs.c - moves the volume of a proxy PVC, relays the provisioner's
 * errors, and cleans up.
 *
 * Proxies have their own reconciler, so that one which cannot be deleted holds up no user's
 * PVC.
 */
#include "claims/upkeep/proxy_pvcs.h"

#include <stdio.h>

#include "base/num.h"
#include "claims/context.h"
#include "observe/proxy_pvc.h"
#include "observe/route_record.h"
#include "runtime/storage/destroy.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/new_pv_binding.h"

/* Events in users' namespaces are not watched, but listed at growing intervals. */
#define FIRST_POLL_MS UINT64_C(2000)
#define LAST_POLL_MS  UINT64_C(30000)
#define EVENTS_MAX    20

enum { STEP_LIST_EVENTS = 1 };

struct proxy_state {
    uint64_t next_poll_ms, interval_ms;
};

static void poll_events(struct dc_view *view, const json_t *proxy, struct proxy_state *state,
                        struct dc_outcome *out)
{
    char selector[128];

    if (view->now_ms >= state->next_poll_ms) {
        if (state->interval_ms > 0) {
            (void)snprintf(selector, sizeof selector,
                           "involvedObject.uid=%s,reason=ProvisioningFailed", dc_uid(proxy));
            dc_add_request(out,
                           &(struct dc_kube_request){
                               .verb = DC_KUBE_LIST,
                               .ref = {DC_KUBE_EVENT, dc_namespace(proxy), NULL, NULL},
                               .field_selector = selector,
                               .limit = EVENTS_MAX},
                           NULL);
            out->step = STEP_LIST_EVENTS;
            out->tolerates_4xx = true;
        }
        state->interval_ms = DC_MIN(state->interval_ms + FIRST_POLL_MS, LAST_POLL_MS);
        state->next_poll_ms = view->now_ms + state->interval_ms;
    }
    dc_wake_in(out, state->next_poll_ms - view->now_ms);
}

static void relay_errors(struct dc_claims *c, const json_t *proxy, const json_t *events)
{
    const json_t *event;
    const char *message = "";
    json_int_t count = 0;
    size_t i;

    /* The list is sorted by name, and an event's name ends with the time of its creation. */
    json_array_foreach (events, i, event) {
        count += DC_MAX(dc_json_int(event, "count"), (int64_t)1);
        message = dc_json_text_or_empty(event, "message");
    }
    if (count == 0)
        return;
    dc_json_put(c->observer.proxy_errors, dc_uid(proxy),
                json_pack("{sI ss}", "count", count, "message", message));
    dc_wake_topic(c->work, dc_uid(proxy));
}

/*
 * Points the PV's claimRef at the temporary PVC. If the PV is a shared directory, also sets its
 * reclaim policy to Retain, to protect the data until the PV is bound to the user's PVC.
 */
static void move_volume(struct dc_view *view, const struct dc_proxy_observation *p,
                        struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    const struct dc_observation attempt = {.temporary_pvc = p->requester, .volume = p->volume};

    dc_patch_claim_ref(&patch, p->volume, p->requester);
    if (dc_route_read(view, &attempt).storage == DC_STORAGE_SHARED)
        dc_retain_volume(&patch, p->volume);
    dc_patch(out, DC_KUBE_PV, p->volume, &patch);
}

static void free_volume(const struct dc_proxy_observation *p, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, p->volume, true);
    if (dc_allow_deletion(&patch, p->volume,
                          dc_judge_proxy_volume(&p->facts, dc_uid(p->volume))))
        dc_patch(out, DC_KUBE_PV, p->volume, &patch);
}

static void reconcile_proxy(struct dc_view *view, const json_t *proxy, void *state,
                            struct dc_outcome *out)
{
    struct dc_claims *c = view->context;
    char owner[DC_CLAIM_TEXT_SIZE];

    if (view->step == STEP_LIST_EVENTS)
        relay_errors(c, proxy, json_object_get(view->answers[0].body, "items"));
    const struct dc_proxy_observation p = dc_inspect_proxy(view, &c->observer, proxy);

    switch (dc_plan_proxy(&p.facts)) {
    case DC_PROXY_REST:
        break;
    case DC_PROXY_AWAIT_VOLUME:
        poll_events(view, proxy, state, out);
        break;
    case DC_PROXY_MOVE_VOLUME:
        move_volume(view, &p, out);
        break;
    case DC_PROXY_KEEP_VOLUME:
        dc_keep_volume(out, p.volume,
                       p.facts.may_share_storage ? DC_KEPT_SHARED : DC_KEPT_MAYBE_USED,
                       dc_claim_text(dc_namespace(proxy), dc_name(proxy), owner));
        break;
    case DC_PROXY_DROP_FINALIZER:
        out->finalizer = DC_FINALIZER_REMOVE;
        break;
    case DC_PROXY_FREE_VOLUME:
        free_volume(&p, out);
        break;
    case DC_PROXY_DELETE:
        dc_destroy_claim(out, proxy, p.volume,
                         dc_judge_proxy_volume(&p.facts, dc_uid(p.volume)));
        break;
    }
}

static void forget_errors(void *context, void *state)
{
    const struct dc_claims *c = context;

    (void)json_object_del(c->observer.proxy_errors, dc_work_key(state));
}

static bool select_proxy(const struct dc_runtime_config *config, const json_t *claim)
{
    (void)config;
    return dc_is_proxy_pvc(claim);
}

const struct dc_reconciler dc_proxy_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_proxy,
    .finalizer = DC_CLAIM_FINALIZER,
    .state_size = sizeof(struct proxy_state),
    .clear = forget_errors,
    .reconcile = reconcile_proxy,
};
