// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/autoscaler_guards.c - creates and deletes the idle pods that keep autoscalers
 * from removing busy nodes.
 */
#include "claims/upkeep/autoscaler_guards.h"

#include <string.h>

#include "base/num.h"
#include "decant/log.h"
#include "runtime/guard_names.h"
#include "runtime/sidecars.h"
#include "shared/worker_pod/worker_pod.h"

#define PREFIX      "guard-"
#define ZONE_PREFIX PREFIX "zone-"
/*
 * The interval between checks. It also gives a new controller time to find the running fills.
 */
#define CHECK_INTERVAL_MS 10000u
/*
 * The most guard pods to create or delete at once, so that requests for PVCs are not delayed.
 */
#define BATCH 16

struct guards {
    uint64_t next_check_ms; /* When the next check is due, or 0 if no PVC may need a guard. */
};

/* --- The pod --- */

/* By default a guard requests nothing, so that it fits on a full node. */
static json_t *make_resources(const json_t *template)
{
    const char *text = dc_json_annotation(json_object_get(template, "template"),
                                          DC_ANNOTATION_GUARD_RESOURCES);
    dc_autojson json_t *configured = text ? json_loads(text, 0, NULL) : NULL;

    if (json_is_object(configured))
        return dc_steal(configured);
    if (text)
        dc_log(DC_LOG_WARN, "control", "ignoring an annotation that is not a JSON object",
               {"annotation", DC_ANNOTATION_GUARD_RESOURCES});
    return json_pack("{s{ss ss} s{ss ss}}", "requests", "cpu", "0", "memory", "0", "limits",
                     "cpu", "100m", "memory", "32Mi");
}

static json_t *make_container(const json_t *template)
{
    const json_t *worker = dc_find_worker_container(dc_json_at(template, "template.spec"));
    json_t *capabilities = json_pack("{s[s]}", "drop", "ALL");
    json_t *security_context =
        json_pack("{sb sb so}", "allowPrivilegeEscalation", false, "readOnlyRootFilesystem",
                  true, "capabilities", capabilities);

    return json_pack(
        "{ss ss* ss* s[ss] so so}", "name", "guard", "image", dc_json_str(worker, "image"),
        "imagePullPolicy", dc_json_str(worker, "imagePullPolicy"), "command", DC_WITNESS,
        "wait", "resources", make_resources(template), "securityContext", security_context);
}

static json_t *make_spec(const json_t *template, const char *node)
{
    const json_t *worker = dc_json_at(template, "template.spec");
    json_t *tolerate_all = json_pack("[{ss}]", "operator", "Exists");
    json_t *security_context =
        json_pack("{sb si s{ss}}", "runAsNonRoot", true, "runAsUser", DC_WORKER_UID,
                  "seccompProfile", "type", "RuntimeDefault");

    return json_pack("{ss s[o] sO* ss* so sb sb si so}", "nodeName", node, "containers",
                     make_container(template), "imagePullSecrets",
                     dc_json_at(worker, "imagePullSecrets"), "serviceAccountName",
                     dc_json_str(worker, "serviceAccountName"), "tolerations", tolerate_all,
                     "automountServiceAccountToken", false, "enableServiceLinks", false,
                     "terminationGracePeriodSeconds", 0, "securityContext", security_context);
}

/*
 * Builds a guard pod. The Namespace is set as its controller, because `kubectl drain` refuses
 * pods without one unless --force is given.
 */
static json_t *build_guard_pod(const json_t *template, const json_t *home, const json_t *node)
{
    json_t *annotations = json_pack("{ss ss}", "cluster-autoscaler.kubernetes.io/safe-to-evict",
                                    "false", "karpenter.sh/do-not-disrupt", "true");
    json_t *metadata = json_pack("{ss+ ss s{ss} so s[o]}", "name", PREFIX, dc_uid(node),
                                 "namespace", dc_name(home), "labels", "app.kubernetes.io/name",
                                 "decant-guard", "annotations", annotations, "ownerReferences",
                                 dc_owner_ref(DC_KUBE_NAMESPACE, home, false));

    dc_opt_out_of_meshes(metadata);
    /* A cluster's policies may demand the labels that worker pods have. */
    (void)json_object_update_missing(json_object_get(metadata, "labels"),
                                     dc_json_at(template, "template.metadata.labels"));
    return dc_assemble_object(DC_KUBE_POD, metadata, make_spec(template, dc_name(node)));
}

/* Builds a guard pod that is scheduled like a worker pod for this PV. */
static json_t *make_zone_guard(const json_t *template, const json_t *home, const json_t *volume)
{
    dc_autojson json_t *pod = build_guard_pod(template, home, volume);
    json_t *spec = json_object_get(pod, "spec");

    (void)json_object_del(spec, "nodeName");
    (void)json_object_del(spec, "tolerations");
    dc_json_put(json_object_get(pod, "metadata"), "name",
                json_sprintf(ZONE_PREFIX "%s", dc_uid(volume)));
    if (json_object_update_new(
            spec, json_pack("{sO* sO* s{s{sO}}}", "tolerations",
                            dc_json_at(template, "template.spec.tolerations"), "nodeSelector",
                            dc_json_at(template, "template.spec.nodeSelector"), "affinity",
                            "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution",
                            dc_json_at(volume, "spec.nodeAffinity.required"))) != 0)
        return NULL;
    return dc_steal(pod);
}

/* --- Finding the nodes that need a guard pod --- */

/* An upload that has not started does not count, because it could hold its node forever. */
static bool is_writing(const struct dc_entry *e)
{
    return e->fill.state == DC_FILL_RUNNING && e->fill.use == DC_USE_WRITES &&
           !(e->fill.upload_ready && e->fill.upload_empty);
}

static bool may_need_guard(const struct dc_entry *e)
{
    return is_writing(e) || e->holds_node_ms > 0 || e->awaits_zone;
}

/* Karpenter removes an empty node after 15 seconds, so its nodes cannot wait for guard_s. */
static void add_busy_node(const struct dc_claims *c, struct dc_view *view, const char *name,
                          int64_t age_s, json_t *places)
{
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, name);

    if (node && (age_s >= (int64_t)c->settings->guard_s ||
                 dc_json_label(node, "karpenter.sh/nodepool")))
        (void)json_object_set_new(places, name, json_null());
}

static void add_guard_targets(const struct dc_claims *c, struct dc_view *view,
                              const struct dc_entry *e, json_t *places)
{
    const json_t *temporary_pvc = dc_view_by_uid(view, DC_KUBE_PVC, e->fill_id);
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(temporary_pvc, "spec.volumeName"));
    /*
     * Use the age of the temporary PVC, so that the guard pods survive a restart of the
     * controller.
     */
    const int64_t age_s =
        view->wall_ms / 1000 - dc_time_s(temporary_pvc, "metadata.creationTimestamp");

    if (is_writing(e) && !e->worker.exists) {
        add_busy_node(c, view, dc_json_annotation(temporary_pvc, DC_ANNOTATION_NODE), age_s,
                      places);
        add_busy_node(c, view, dc_json_annotation(temporary_pvc, DC_ANNOTATION_FROM), age_s,
                      places);
    }
    if (e->holds_node_ms > 0)
        add_busy_node(c, view,
                      dc_json_annotation(dc_view_by_uid(view, DC_KUBE_PVC, e->uid),
                                         DC_ANNOTATION_SELECTED_NODE),
                      (int64_t)(view->now_ms - e->holds_node_ms) / 1000, places);
    if (e->awaits_zone && volume)
        (void)json_object_set_new(places, dc_uid(volume), json_string(dc_name(volume)));
}

/*
 * Adds the nodes (name: null) and PVs (UID: name) that need a guard pod to `places`. Returns
 * false if no PVC needs one now or may need one soon.
 */
static bool find_guard_targets(const struct dc_claims *c, struct dc_view *view, json_t *places)
{
    bool any = false;

    for (const struct dc_entry *e = NULL; (e = dc_work_next(c->work, c->reconciler, e));) {
        if (!may_need_guard(e))
            continue;
        any = true;
        add_guard_targets(c, view, e, places);
    }
    return any;
}

static const char *get_guard_target(const json_t *guard)
{
    if (strncmp(dc_name(guard), ZONE_PREFIX, strlen(ZONE_PREFIX)) == 0)
        return dc_name(guard) + strlen(ZONE_PREFIX);
    return dc_json_text_or_empty(guard, "spec.nodeName");
}

static void create_guards(struct dc_view *view, json_t *places, struct dc_outcome *out)
{
    const json_t *home = dc_view_get(view, DC_KUBE_NAMESPACE, NULL, view->config->volumes_ns);
    const json_t *template = dc_worker_template_for(view, NULL);
    const char *name;
    json_t *volume_name;

    if (!home || !template)
        return;
    json_object_foreach (places, name, volume_name) {
        const json_t *volume =
            dc_view_get(view, DC_KUBE_PV, NULL, json_string_value(volume_name));
        const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, name);

        if (volume && out->n_requests < BATCH)
            dc_create(out, DC_KUBE_POD, make_zone_guard(template, home, volume));
        /* Do not recreate the guard pod on a node that is being drained. */
        if (node && !dc_json_bool(node, "spec.unschedulable") && out->n_requests < BATCH)
            dc_create(out, DC_KUBE_POD, build_guard_pod(template, home, node));
    }
}

static void add_guard_key(const json_t *pod, struct dc_keys *ret)
{
    if (strncmp(dc_name(pod), PREFIX, strlen(PREFIX)) == 0)
        dc_keys_add(ret, dc_namespace(pod), "");
}

static void reconcile_guards(struct dc_view *view, const json_t *object, void *state,
                             struct dc_outcome *out)
{
    static const struct dc_index all = {DC_KUBE_POD, add_guard_key};
    const json_t *guards = dc_view_find(view, &all, view->config->volumes_ns, ""), *guard;
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_open_untracked_view(view);
    const struct dc_claims *c = view->context;
    const bool is_on = c->settings->guard_s > 0 && !view->config->release;
    struct guards *g = state;
    size_t i;

    (void)object;
    out->finished = true;
    if (is_on && g->next_check_ms == 0)
        g->next_check_ms = view->now_ms + CHECK_INTERVAL_MS;
    if (is_on && dc_wait_until(out, view, g->next_check_ms))
        return;
    dc_autojson json_t *places = json_object();
    const bool any = is_on && find_guard_targets(c, &quiet, places);

    json_array_foreach (guards, i, guard)
        if (json_object_del(places, get_guard_target(guard)) != 0 &&
            !dc_json_is_deleting(guard) && out->n_requests < BATCH)
            dc_delete(out, DC_KUBE_POD, guard);
    create_guards(&quiet, places, out);
    if (out->n_requests == BATCH)
        return;
    g->next_check_ms = any ? view->now_ms + CHECK_INTERVAL_MS : 0;
    dc_wake_in(out, any ? CHECK_INTERVAL_MS : 0);
}

/* A PVC that waits for a user, or keeps failing, must not hold a node forever. */
void dc_guards_record_plan(struct dc_entry *e, const struct dc_observed *o,
                           const struct dc_action *a)
{
    const bool progresses = a->report.event != DC_EVENT_WARNING && !o->fill.awaits_upload &&
                            a->report.phase >= DC_PHASE_Resolving &&
                            a->report.phase <= DC_PHASE_Rebinding;

    if (!progresses || !o->claim.selected_node[0] || e->worker.exists)
        e->holds_node_ms = 0;
    else if (e->holds_node_ms == 0)
        e->holds_node_ms = o->now_ms;
    e->awaits_zone = strcmp(a->report.reason, "WaitingForNode") == 0;
}

void dc_guards_wake_if_needed(struct dc_claims *c, const struct dc_entry *e)
{
    const struct guards *g = dc_work_state(c->work, &dc_guard_reconciler, "");

    if (c->settings->guard_s > 0 && may_need_guard(e) && g && g->next_check_ms == 0)
        dc_wake(c->work, &dc_guard_reconciler, "");
}

const struct dc_reconciler dc_guard_reconciler = {
    .single = true,
    .state_size = sizeof(struct guards),
    .reconcile = reconcile_guards,
};
