// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/call_pod.c - the life cycle of a call pod.
 *
 * It creates the pod, creates the pod's certificate, and calls the pod until it responds. The
 * pod comes first because it owns the certificate's Secret, which the controller may not
 * delete. Each pod has a new name, so one that is stuck on a lost node blocks nothing.
 */
#include "shared/worker_pod/call_pod.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "plan/plan.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/process/runtime.h"
#include "shared/agent_client/job_calls.h"
#include "shared/volumes/node_selection.h"
#include "shared/worker_pod/worker_launch.h"

/* Long enough for one pod to serve a poll, the DataVolume that follows, and its PVC. */
#define IDLE_MS 15000u
/* The interval at which the reconciler checks whether the calls have ended. */
#define POLL_MS 1000u
/* A new pod may miss its Secret, or not listen yet. That is not reported for this long. */
#define GRACE_MS 10000u
/* A pod that has not responded is replaced after this time, preferably on another node. */
#define START_MS 600000u
/*
 * A pod's certificate is not renewed. The pod is replaced between calls when it is older than
 * the first limit, and in any case at the second, which leaves an hour for a listing.
 */
#define RENEWAL_AGE_MS 1800000
#define MAX_AGE_MS     7200000

enum { STEP_NONE, STEP_CREATE_POD, STEP_READ_CA, STEP_CREATE_SECRET, STEP_CALL };

static void report_problem(const struct dc_view *view, struct dc_call_pod *p,
                           const char *reason, const char *message)
{
    if (p->reason == reason && strncmp(p->message, message, sizeof p->message - 1) == 0)
        return;
    p->reason = reason;
    (void)snprintf(p->message, sizeof p->message, "%.511s", message);
    dc_wake_topic(p->user.work, view->key);
}

static void set_stage(const struct dc_view *view, struct dc_call_pod *p,
                      enum dc_call_pod_stage stage)
{
    p->stage = stage;
    p->stage_ms = view->now_ms;
    p->failed_calls = 0;
    if (stage != DC_CALL_POD_READY)
        return;
    p->failed_pods = 0;
    p->reason = NULL;
    dc_wake_topic(p->user.work, view->key);
}

/* --- Starting a pod --- */

static void create_pod(struct dc_view *view, const struct dc_call_pod *p,
                       const json_t *template, struct dc_outcome *out)
{
    dc_autojson json_t *failed_nodes = json_pack("{ss*}", "last", p->failed_node);
    dc_autojson json_t *pod = NULL;
    char name[DC_UID_SIZE];
    const struct dc_probe_pod_spec spec = {
        .template = template,
        .name = name,
        .volumes_ns = view->config->volumes_ns,
        .source_ns = view->key,
        .owner = dc_view_get(view, DC_KUBE_NAMESPACE, NULL, view->config->volumes_ns)};

    (void)snprintf(name, sizeof name, "%s%016" PRIx64 "-%" PRIx32, p->user.prefix,
                   dc_hash_text(view->key), (uint32_t)view->wall_ms);
    if (dc_worker_make_probe_pod(&spec, &pod, &out->failure) != 0)
        return;
    dc_worker_avoid_failed_nodes(pod, failed_nodes);
    dc_worker_create(view, dc_steal(pod), out);
    out->step = STEP_CREATE_POD;
}

static void create_certificate(struct dc_view *view, const json_t *pod, struct dc_outcome *out)
{
    char name[DC_WORKER_NAME_SIZE];
    const struct dc_pod_secret_spec spec = {pod, dc_name(pod),
                                            dc_worker_name(dc_name(pod), name)};

    out->step = dc_worker_create_pod_secret(view, &spec, view->step == STEP_READ_CA, out)
                    ? STEP_CREATE_SECRET
                    : STEP_READ_CA;
}

static void handle_call_result(struct dc_view *view, struct dc_call_pod *p)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);

    if (answer && answer->reply) {
        set_stage(view, p, DC_CALL_POD_READY);
        return;
    }
    p->retry_ms = view->now_ms + dc_plan_backoff_ms(++p->failed_calls, view->jitter) / 4;
    if (answer && p->failed_calls > 2 && view->now_ms - p->stage_ms >= GRACE_MS)
        report_problem(view, p, "WorkerUnreachable", answer->err.msg);
}

static void handle_response(struct dc_view *view, struct dc_call_pod *p)
{
    const struct dc_answer *a = view->answers;

    if (view->step == STEP_CALL) {
        handle_call_result(view, p);
    } else if (view->step != STEP_CREATE_POD && view->step != STEP_CREATE_SECRET) {
        return;
    } else if (a->answer != DC_KUBE_DONE && a->answer != DC_KUBE_EXISTS) {
        if (a->answer == DC_KUBE_NOT_FOUND || dc_is_refusal(view, a))
            report_problem(view, p, "WorkerRefused", a->err.msg);
    } else if (view->step == STEP_CREATE_SECRET) {
        set_stage(view, p, DC_CALL_POD_STARTING);
    }
}

static void await_pod(struct dc_view *view, struct dc_call_pod *p, const json_t *pod,
                      const struct dc_worker_report *report, struct dc_outcome *out)
{
    const uint64_t waited_ms = view->now_ms - p->stage_ms;
    struct dc_agent_pod callee;

    if (dc_worker_pod_runs(pod, &callee)) {
        if (dc_wait_until(out, view, p->retry_ms))
            return;
        dc_call_list_jobs((struct dc_job_call){p->user.agents, &callee, out});
        out->step = STEP_CALL;
    } else if (waited_ms < GRACE_MS && strcmp(report->reason, "WorkerNotStarted") == 0) {
        dc_wake_in(out, GRACE_MS - waited_ms);
    } else if (report->reason[0]) {
        report_problem(view, p, report->reason, report->message);
    }
}

/* --- Replacing a pod --- */

void dc_call_pod_avoid_node(struct dc_call_pod *p, const char *node)
{
    free(p->failed_node);
    p->failed_node = node ? dc_xstrdup(node) : NULL;
}

static void delete_pod(struct dc_call_pod *p, const json_t *pod, struct dc_outcome *out)
{
    /* Send no further calls to it while the request is in flight. */
    if (strcmp(p->uid, dc_uid(pod)) == 0)
        p->uid[0] = '\0';
    dc_delete(out, DC_KUBE_POD, pod);
}

static bool is_due_for_renewal(struct dc_view *view, const struct dc_call_pod *p,
                               const json_t *pod, const json_t *template)
{
    const int64_t age_ms = view->wall_ms - dc_time_s(pod, "metadata.creationTimestamp") * 1000;

    if (p->stage == DC_CALL_POD_READY && p->user.is_in_use)
        return age_ms > MAX_AGE_MS;
    return age_ms > RENEWAL_AGE_MS || dc_worker_is_outdated(pod, template);
}

/* Returns true if the pod will not work, and reports why. */
static bool detect_failure(struct dc_view *view, struct dc_call_pod *p, const json_t *pod,
                           const struct dc_worker_report *report)
{
    const char *node = dc_json_str(pod, "spec.nodeName");

    if (report->state == DC_WORKER_ENDED)
        report_problem(view, p, report->reason, report->message);
    else if (node && dc_node_is_down(dc_view_get(view, DC_KUBE_NODE, NULL, node)))
        report_problem(view, p, "WorkerUnreachable", "its node is not ready");
    else if (p->stage == DC_CALL_POD_READY || view->now_ms - p->stage_ms < START_MS)
        return false;
    else if (!p->reason)
        report_problem(view, p, "WorkerNotStarted", "it has not started in time");
    return true;
}

static void maintain_pod(struct dc_view *view, struct dc_call_pod *p, const json_t *pod,
                         const json_t *template, struct dc_outcome *out)
{
    struct dc_worker_report report;

    dc_inspect_worker(view, pod, template, &report);
    if (strcmp(p->uid, dc_uid(pod)) != 0) {
        (void)snprintf(p->uid, sizeof p->uid, "%s", dc_uid(pod));
        set_stage(view, p, DC_CALL_POD_LACKS_CERTIFICATE);
    }
    if (p->stage == DC_CALL_POD_READY && report.state != DC_WORKER_RUNS)
        set_stage(view, p, DC_CALL_POD_STARTING);

    if (detect_failure(view, p, pod, &report)) {
        dc_call_pod_avoid_node(p, dc_json_str(pod, "spec.nodeName"));
        p->retry_ms = view->now_ms + dc_plan_backoff_ms(++p->failed_pods, view->jitter);
        delete_pod(p, pod, out);
    } else if (is_due_for_renewal(view, p, pod, template)) {
        delete_pod(p, pod, out);
    } else if (p->stage == DC_CALL_POD_LACKS_CERTIFICATE) {
        create_certificate(view, pod, out);
    } else if (p->stage == DC_CALL_POD_STARTING) {
        await_pod(view, p, pod, &report, out);
    }
}

/* --- The reconciler --- */

static void add_namespace_key(const json_t *pod, struct dc_keys *ret)
{
    if (!dc_json_is_deleting(pod) && !dc_json_label(pod, DC_LABEL_CLAIM_UID))
        dc_keys_add(ret, dc_namespace(pod), dc_json_label(pod, DC_LABEL_CLAIM_NS));
}

/* Returns the live pod with this index among those of the user and the namespace, or NULL. */
static const json_t *find_pod(struct dc_view *view, const char *prefix, size_t index)
{
    static const struct dc_index by_namespace = {DC_KUBE_POD, add_namespace_key};
    const json_t *pods = dc_view_find(view, &by_namespace, view->config->volumes_ns, view->key),
                 *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_starts_with(dc_name(pod), prefix) && index-- == 0)
            return pod;
    return NULL;
}

void dc_call_pod_reconcile(struct dc_view *view, struct dc_call_pod *p,
                           struct dc_call_pod_user user, struct dc_outcome *out)
{
    const json_t *pod = find_pod(view, user.prefix, 0),
                 *second = find_pod(view, user.prefix, 1);
    const json_t *template = dc_worker_template_for(view, NULL);

    p->user = user;
    handle_response(view, p);
    if (p->used_ms == 0 || p->user.is_in_use)
        p->used_ms = view->now_ms;
    if (!template || view->config->release || view->now_ms - p->used_ms >= IDLE_MS) {
        if (pod)
            delete_pod(p, pod, out);
        out->forget = !pod;
        return;
    }
    dc_wake_in(out, POLL_MS);
    if (second) /* The response to a creation was lost. */
        delete_pod(p, second, out);
    else if (pod)
        maintain_pod(view, p, pod, template, out);
    else if (p->user.is_in_use && !dc_wait_until(out, view, p->retry_ms))
        create_pod(view, p, template, out);
    if (out->failure.kind != DC_OK)
        report_problem(view, p, "WorkerRefused", out->failure.msg);
}

bool dc_call_pod_acquire(struct dc_view *view, struct dc_call_pod *p, struct dc_agent_pod *ret)
{
    p->used_ms = view->now_ms;
    return p->stage == DC_CALL_POD_READY &&
           dc_worker_pod_runs(dc_view_by_uid(view, DC_KUBE_POD, p->uid), ret);
}

void dc_call_pod_add_owner(const struct dc_runtime_config *config, const json_t *pod,
                           const char *prefix, struct dc_keys *ret)
{
    if (dc_is_worker(config, pod) && dc_starts_with(dc_name(pod), prefix) &&
        !dc_json_is_deleting(pod))
        dc_keys_add(ret, NULL, dc_json_label(pod, DC_LABEL_CLAIM_NS));
}

bool dc_call_pod_select_nothing(const struct dc_runtime_config *config, const json_t *pod)
{
    (void)config;
    (void)pod;
    return false;
}

void dc_call_pod_clear(void *context, void *state)
{
    (void)context;
    free(((struct dc_call_pod *)state)->failed_node);
}
