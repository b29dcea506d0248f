// SPDX-License-Identifier: Apache-2.0
/* workloads/fence.c - labels an operation and its namespace, and probes the policy. */
#include "workloads/fence.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "runtime/stop_names.h"
#include "workloads/groups.h"
#include "workloads/stop.h"

/* An API server that has restarted may need 30 s to find the kind of a policy's parameter. */
#define TIMEOUT_MS   90000
#define PROBE_GAP_MS 200
/* A longer wait is reported. */
#define SILENCE_MS 2000
/* A label that cannot be removed does little harm, so it must not keep an operation forever. */
#define REMOVALS_MAX 5

/* The policies deny a request that sets this annotation to the number of a fenced group. */
#define ANNOTATION_PROBE DC_PREFIX "fence-probe"
#define PROBE_DENIAL     "the fence is up"

static bool is_snapshot(const json_t *operation)
{
    return dc_json_at(operation, "spec.source") != NULL;
}

static enum dc_kube_kind get_kind(const json_t *operation)
{
    return is_snapshot(operation) ? DC_KUBE_WORKLOADSNAPSHOT : DC_KUBE_WORKLOADRESTORE;
}

static const char *get_policy_name(const json_t *operation)
{
    return is_snapshot(operation) ? "decant-snapshot-fence" : "decant-move-fence";
}

/* Corresponds to the variable `held` of the policies. */
static bool is_held(const json_t *operation)
{
    if (is_snapshot(operation) && !dc_json_text_is(operation, "status.phase", "InProgress"))
        return false;
    return dc_stop_is_held(operation) &&
           (!dc_json_is_deleting(operation) || dc_json_bool(operation, "status.replacing"));
}

/* --- The labels --- */

static bool needs_labels(const json_t *operation)
{
    return dc_json_bool(operation, "status.stopped") ||
           dc_json_bool(operation, "status.fenced");
}

static void index_if_in_need(const json_t *operation, struct dc_keys *ret)
{
    if (needs_labels(operation))
        dc_keys_add(ret, dc_namespace(operation), "stopping");
}

static json_t *build_label_patch(const char *value, const char *version)
{
    return json_pack("{s{s{ss?} ss*}}", "metadata", "labels", DC_LABEL_STOPPING, value,
                     "resourceVersion", version);
}

/*
 * The label's value is the UID of the last operation that has raised a fence. So each one
 * changes the resourceVersion, and a removal that was decided earlier cannot take effect.
 */
static void release_namespace(struct dc_view *v, const json_t *ns, struct dc_outcome *out)
{
    static const struct dc_index snapshots = {DC_KUBE_WORKLOADSNAPSHOT, index_if_in_need};
    static const struct dc_index restores = {DC_KUBE_WORKLOADRESTORE, index_if_in_need};

    if (dc_json_label(ns, DC_LABEL_STOPPING) &&
        dc_view_count(v, &snapshots, dc_name(ns), "stopping") == 0 &&
        dc_view_count(v, &restores, dc_name(ns), "stopping") == 0)
        dc_merge(out, DC_KUBE_NAMESPACE, ns,
                 build_label_patch(NULL, dc_json_str(ns, "metadata.resourceVersion")));
}

/*
 * The operation keeps its label, and so its finalizer, until the namespace has lost its own.
 * That finalizer keeps the CRD, without which the policies would deny every pod there.
 */
static void remove_labels(struct dc_view *v, const json_t *operation, struct dc_fence *f,
                          struct dc_outcome *out)
{
    if (!dc_json_label(operation, DC_LABEL_STOPPING) || f->removals == REMOVALS_MAX)
        return;
    f->removals++;
    release_namespace(v, dc_view_get(v, DC_KUBE_NAMESPACE, NULL, dc_namespace(operation)), out);
    if (out->n_requests == 0)
        dc_merge(out, get_kind(operation), operation, build_label_patch(NULL, NULL));
}

static bool has_labels(struct dc_view *v, const json_t *operation)
{
    return dc_json_label(operation, DC_LABEL_STOPPING) &&
           dc_json_label(dc_view_get(v, DC_KUBE_NAMESPACE, NULL, dc_namespace(operation)),
                         DC_LABEL_STOPPING);
}

static void add_labels(const json_t *operation, struct dc_outcome *out)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_NAMESPACE, NULL, dc_namespace(operation), NULL}};

    dc_add_request(out, &request, build_label_patch(dc_uid(operation), NULL));
    dc_merge(out, get_kind(operation), operation, build_label_patch("true", NULL));
}

/* --- The probe --- */

static void send_probe(const json_t *operation, struct dc_outcome *out)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                            .ref = dc_ref_of(get_kind(operation), operation),
                                            .dry_run = true};
    const int64_t group = dc_group_get_current(json_object_get(operation, "status"));

    out->tolerates_4xx = true;
    dc_add_request(out, &request,
                   json_pack("{s{s{so}}}", "metadata", "annotations", ANNOTATION_PROBE,
                             json_sprintf("%" PRId64, group)));
}

static void record_responses(const struct dc_view *v, struct dc_fence *f)
{
    const struct dc_answer *a = v->answers;

    if (f->request == DC_FENCE_LABELS) {
        f->has_labelled_namespace = a->answer == DC_KUBE_DONE;
        return;
    }
    /* Not our text: the API server puts the policy's message into its own. */
    const bool is_up = strstr(dc_json_text_or_empty(a->body, "message"), PROBE_DENIAL) != NULL;

    if (f->wanted ? is_up : a->answer == DC_KUBE_DONE)
        f->state = DC_FENCE_CONFIRMED;
    f->next_probe_ms = v->now_ms + PROBE_GAP_MS;
}

static void give_up(struct dc_view *v, const json_t *operation, struct dc_fence *f)
{
    f->state = DC_FENCE_TIMED_OUT;
    if (!f->wanted)
        return;
    if (v->last_error)
        (void)snprintf(f->problem, sizeof f->problem,
                       "new pods cannot be kept away from the PVCs: %.400s",
                       v->last_error->msg);
    else
        (void)snprintf(f->problem, sizeof f->problem,
                       "the admission policy %s is missing or outdated, so new "
                       "pods could use the PVCs. Ask an administrator to apply Decant's "
                       "manifests again",
                       get_policy_name(operation));
}

static void confirm_fence(struct dc_view *v, const json_t *operation, struct dc_fence *f,
                          struct dc_outcome *out)
{
    if (f->deadline_ms == 0)
        f->deadline_ms = v->now_ms + TIMEOUT_MS;
    if (v->now_ms >= f->deadline_ms) {
        give_up(v, operation, f);
        return;
    }
    if (v->now_ms >= f->deadline_ms - TIMEOUT_MS + SILENCE_MS)
        dc_add_event(out, DC_KUBE_NORMAL, "WaitingForFence",
                     "waiting until the admission policy %s %s new pods",
                     get_policy_name(operation), f->wanted ? "denies" : "admits");
    if (f->wanted && !(f->has_labelled_namespace && has_labels(v, operation))) {
        f->request = DC_FENCE_LABELS;
        add_labels(operation, out);
    } else if (v->now_ms < f->next_probe_ms) {
        dc_wake_in(out, f->next_probe_ms - v->now_ms);
    } else {
        f->request = DC_FENCE_PROBE;
        send_probe(operation, out);
    }
}

bool dc_fence_sync(struct dc_view *v, const json_t *operation, struct dc_fence *fence,
                   struct dc_outcome *out)
{
    const int64_t wanted =
        is_held(operation) ? 1 + dc_group_get_current(json_object_get(operation, "status")) : 0;

    if (wanted != fence->wanted ||
        (wanted && fence->state == DC_FENCE_CONFIRMED && !has_labels(v, operation)))
        *fence = (struct dc_fence){.wanted = wanted};
    else if (v->step == DC_FENCE_STEP)
        record_responses(v, fence);
    const bool is_due = needs_labels(operation) && fence->state == DC_FENCE_UNCONFIRMED;

    if (is_due) {
        confirm_fence(v, operation, fence, out);
    } else if (!needs_labels(operation)) {
        fence->request = DC_FENCE_LABELS;
        remove_labels(v, operation, fence, out);
    }
    if (out->n_requests > 0)
        out->step = DC_FENCE_STEP;
    return out->n_requests == 0 && !(is_due && fence->state == DC_FENCE_UNCONFIRMED);
}

/* --- Labels that are left over --- */

static bool is_labelled(const struct dc_runtime_config *config, const json_t *ns)
{
    (void)config;
    return dc_json_label(ns, DC_LABEL_STOPPING) != NULL;
}

static void reconcile_namespace(struct dc_view *v, const json_t *ns, void *state,
                                struct dc_outcome *out)
{
    (void)state;
    release_namespace(v, ns, out);
}

const struct dc_reconciler dc_fence_namespace_reconciler = {
    .kind = DC_KUBE_NAMESPACE,
    .selects = is_labelled,
    .log_key = "namespace",
    .reconcile = reconcile_namespace,
};
