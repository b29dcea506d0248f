// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/reader_pods.c - keeps one reader pod for each anchor with a request.
 *
 *     check NetworkPolicies -> create the pod and its Secret -> wait -> call it -> READY
 *
 * The call also finds the restrictions that a network plugin has in kinds of its own. Whatever
 * stops the pod is recorded on the anchor as BLOCKED, until it is ready.
 */
#include "claims/upkeep/reader_pods.h"

#include <stdio.h>
#include <string.h>

#include "claims/context.h"
#include "decant/cleanup.h"
#include "proto/health.pb-c.h"
#include "runtime/cdi_names.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/process/runtime.h"
#include "shared/network/network.h"
#include "shared/reader_pod/reader_network.h"
#include "shared/reader_pod/reader_problems.h"
#include "shared/reader_pod/reader_spec.h"
#include "shared/worker_pod/worker_pod.h"

#define CALL_MS 3000u
/* A new pod needs a moment to listen, and its network a moment to be set up. */
#define CALL_RETRY_MS  100u
#define UNREACHABLE_MS 15000u
#define POLICY_POLL_MS 3000u
/* When a pod that has not started is mentioned, and when it counts as blocked. */
#define SLOW_MS          30000u
#define UNSCHEDULABLE_MS 120000u
#define STUCK_MS         600000u
/* A pod gets the pull Secrets of its ServiceAccount only when it is created. */
#define PULL_RETRY_MS 30000u
/* After so many pods in a row have ended by themselves, the reader counts as blocked. */
#define CRASHES_MAX 3
/* A quota counts a deleted pod and its Secret for a moment longer. */
#define QUOTA_TRIES 4

enum step { STEP_OTHER, STEP_CREATE_POD, STEP_READ_CA, STEP_CREATE_SECRET, STEP_CALL };

struct reader {
    char pod_uid[DC_UID_SIZE]; /* The pod that the next four fields describe. */
    enum { LACKS_SECRET, STARTING, ANSWERS } stage;
    uint64_t seen_ms, first_call_ms;
    unsigned failed_calls;

    unsigned refusals, crashes;
    uint64_t retry_ms; /* No pod, Secret or call before this time. */
    bool root_is_denied, needs_limits;
};

/* What one reconcile works with. */
struct run {
    struct dc_view *view;
    struct dc_outcome *out;
    struct reader *reader;
    const json_t *anchor, *claim, *template, *pod;
    struct dc_reader_request request;
    char message[DC_READER_MESSAGE_SIZE];
};

/* The PVC's owner has to act, and cannot see a clone in another namespace. */
static void record_blocked(const struct run *r)
{
    if (dc_reader_record_state(r->out, r->anchor, DC_READER_BLOCKED, NULL, r->message))
        dc_add_warning_about(r->out, r->claim, "ReaderBlocked", r->message);
}

static void back_off(const struct run *r, unsigned failures)
{
    r->reader->retry_ms = r->view->now_ms + dc_plan_backoff_ms(failures, r->view->jitter);
    (void)dc_wait_until(r->out, r->view, r->reader->retry_ms);
}

/* --- Creating the pod and its Secret --- */

/* KubeVirt's user can read a disk image. If the guess is wrong, the request changes. */
static bool reads_as_root(const struct run *r)
{
    const char *content = dc_json_annotation(r->claim, DC_ANNOTATION_CDI_CONTENT);
    const bool has_image = content && strcmp(content, "kubevirt") == 0 &&
                           !dc_json_text_is(r->claim, "spec.volumeMode", "Block");

    return r->request.needs_root || (!has_image && !r->reader->root_is_denied);
}

/* If the policies cannot be read, the call to the pod has to do. */
static bool await_network_policies(struct run *r)
{
    const struct dc_claims *c = r->view->context;
    struct dc_network *network = dc_work_runtime(c->work)->network;
    struct dc_err ignored = {0};
    const enum dc_network_state state = dc_network_prepare(network, &ignored);

    if (state == DC_NETWORK_LOADING) {
        dc_wake_in(r->out, CALL_RETRY_MS);
        return true;
    }
    if (state != DC_NETWORK_RESTRICTED ||
        dc_reader_is_reachable(dc_network_get(network), r->view->config, r->template,
                               r->request.ns))
        return false;
    dc_reader_explain_silence(r->view->config, r->request.ns, r->message);
    record_blocked(r);
    dc_wake_in(r->out, POLICY_POLL_MS);
    return true;
}

static void create_pod(const struct run *r)
{
    const struct dc_reader_spec spec = {.template = r->template,
                                        .anchor = r->anchor,
                                        .claim = r->claim,
                                        .request = &r->request,
                                        .is_root = reads_as_root(r),
                                        .needs_limits = r->reader->needs_limits};

    dc_create(r->out, DC_KUBE_POD, dc_reader_make_pod(r->view, &spec));
    r->out->step = STEP_CREATE_POD;
    r->out->tolerates_4xx = true;
}

static void create_secret(const struct run *r)
{
    const struct dc_pod_secret_spec spec = {r->pod, dc_reader_get_secret_name(r->pod),
                                            dc_name(r->pod)};
    const bool creates =
        dc_worker_create_pod_secret(r->view, &spec, r->view->step == STEP_READ_CA, r->out);

    r->out->step = creates ? STEP_CREATE_SECRET : STEP_READ_CA;
    r->out->tolerates_4xx = creates;
}

/* Returns true if another spec may be admitted. */
static bool adapt_to_refusal(const struct run *r, enum dc_reader_refusal refusal)
{
    if (refusal == DC_READER_POD_SECURITY && reads_as_root(r) && !r->request.needs_root) {
        r->reader->root_is_denied = true;
        return true;
    }
    if (refusal == DC_READER_LACKS_LIMITS && !r->reader->needs_limits) {
        r->reader->needs_limits = true;
        return true;
    }
    return false;
}

static void add_namespace_key(const json_t *pod, struct dc_keys *ret)
{
    if (dc_get_reader_anchor(pod))
        dc_keys_add(ret, dc_namespace(pod), "");
}

static bool has_other_readers(const struct run *r)
{
    static const struct dc_index by_namespace = {DC_KUBE_POD, add_namespace_key};

    return !r->pod && dc_view_count(r->view, &by_namespace, r->request.ns, "") > 0;
}

/* Handles the response to a creation. Returns true if this reconcile has nothing else to do. */
static bool handle_creation(struct run *r)
{
    const struct dc_answer *a = r->view->answers;
    const bool is_secret = r->view->step == STEP_CREATE_SECRET;

    if (!is_secret && r->view->step != STEP_CREATE_POD)
        return false;
    if (a->answer == DC_KUBE_DONE || (is_secret && a->answer == DC_KUBE_EXISTS)) {
        if (is_secret)
            r->reader->stage = STARTING;
        r->reader->refusals = 0;
        return false;
    }
    /* The response to an earlier attempt was lost, and the cache has caught up. */
    if (!is_secret && r->pod)
        return false;
    const enum dc_reader_refusal refusal = dc_reader_classify_refusal(a->err.msg);

    if (adapt_to_refusal(r, refusal))
        return false;
    if (refusal == DC_READER_OVER_QUOTA && has_other_readers(r)) {
        r->reader->refusals = 0;
        back_off(r, QUOTA_TRIES);
        (void)dc_reader_record_state(
            r->out, r->anchor, DC_READER_STARTING, NULL,
            "the namespace's quota has no room until another reader pod has finished");
        return true;
    }
    back_off(r, ++r->reader->refusals);
    if (refusal == DC_READER_OVER_QUOTA && r->reader->refusals < QUOTA_TRIES)
        return true;
    if (a->answer == DC_KUBE_NOT_FOUND || dc_is_refusal(r->view, a)) {
        dc_reader_explain_refusal(r->request.ns, refusal, a->err.msg, r->message);
        record_blocked(r);
    }
    return true;
}

/* --- Waiting for the pod --- */

static void await_start(struct run *r, const struct dc_worker_report *report)
{
    const uint64_t waited_ms = r->view->now_ms - r->reader->seen_ms;
    const bool lacks_image = strcmp(report->reason, "WorkerImageNotPulled") == 0;
    const uint64_t limit_ms =
        strcmp(report->reason, "WorkerUnschedulable") == 0 ? UNSCHEDULABLE_MS : STUCK_MS;

    if (lacks_image && waited_ms >= PULL_RETRY_MS &&
        dc_reader_observe(r->view, r->anchor).state == DC_READER_BLOCKED) {
        dc_delete(r->out, DC_KUBE_POD, r->pod);
        return;
    }
    dc_wake_in(r->out, SLOW_MS - waited_ms % SLOW_MS);
    if (lacks_image) {
        dc_reader_explain_pull_error(r->pod, r->message);
        record_blocked(r);
    } else if (waited_ms >= SLOW_MS) {
        dc_reader_explain_wait(r->pod, report->message, r->message);
        if (waited_ms < limit_ms)
            (void)dc_reader_record_state(r->out, r->anchor, DC_READER_STARTING, NULL,
                                         r->message);
        else
            record_blocked(r);
    }
}

static void handle_call(struct run *r)
{
    const struct dc_agent_answer *answer = dc_agent_answer(r->view);
    struct reader *reader = r->reader;

    if (answer && answer->reply) {
        reader->stage = ANSWERS;
        reader->retry_ms = 0;
    } else if (r->view->now_ms - reader->first_call_ms < UNREACHABLE_MS) {
        reader->retry_ms = r->view->now_ms + CALL_RETRY_MS;
    } else {
        back_off(r, ++reader->failed_calls);
        dc_reader_explain_silence(r->view->config, r->request.ns, r->message);
        record_blocked(r);
    }
}

static void call_pod(const struct run *r)
{
    const Grpc__Health__V1__HealthCheckRequest request =
        GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    const struct dc_claims *c = r->view->context;
    struct dc_agent_pod endpoint;

    if (!dc_worker_pod_runs(r->pod, &endpoint))
        return;
    if (r->reader->first_call_ms == 0)
        r->reader->first_call_ms = r->view->now_ms;
    dc_call_agent(r->out, c->agents, &endpoint, "Check", &request.base, CALL_MS);
    r->out->step = STEP_CALL;
}

static void replace_ended_pod(struct run *r, const struct dc_worker_report *report)
{
    /* Evictions and pods that have served for a while are ordinary losses. */
    r->reader->crashes = r->reader->stage == ANSWERS ? 1 : r->reader->crashes + 1;
    back_off(r, r->reader->crashes);
    dc_delete(r->out, DC_KUBE_POD, r->pod);
    if (r->reader->crashes >= CRASHES_MAX) {
        dc_reader_explain_wait(r->pod, report->message, r->message);
        record_blocked(r);
    }
}

static void maintain_pod(struct run *r)
{
    struct reader *reader = r->reader;
    struct dc_worker_report report;

    if (strcmp(reader->pod_uid, dc_uid(r->pod)) != 0) {
        (void)snprintf(reader->pod_uid, sizeof reader->pod_uid, "%s", dc_uid(r->pod));
        reader->stage = LACKS_SECRET;
        reader->seen_ms = r->view->now_ms;
        reader->first_call_ms = reader->retry_ms = reader->failed_calls = 0;
    } else if (r->view->step == STEP_CALL) {
        handle_call(r);
    }
    dc_worker_report(r->pod, r->template, NULL, &report);
    if (report.state == DC_WORKER_ENDED)
        replace_ended_pod(r, &report);
    else if (report.outdated)
        dc_delete(r->out, DC_KUBE_POD, r->pod);
    else if (dc_wait_until(r->out, r->view, r->reader->retry_ms))
        return;
    else if (report.state == DC_WORKER_WAITS && reader->stage == LACKS_SECRET)
        create_secret(r);
    else if (report.state == DC_WORKER_WAITS)
        await_start(r, &report);
    else if (reader->stage != ANSWERS)
        call_pod(r);
    else
        (void)dc_reader_record_state(r->out, r->anchor,
                                     r->request.is_trial ? DC_READER_PASSED : DC_READER_READY,
                                     r->pod, "");
}

/* --- The reconciler --- */

/* A pod would keep a deleted PVC from going away. The clone or export reports the deletion. */
static bool is_pod_wanted(struct run *r)
{
    if (!dc_reader_get_request(r->view, r->anchor, &r->request) ||
        dc_json_is_deleting(r->anchor) || r->view->config->release)
        return false;
    r->claim = dc_view_get(r->view, DC_KUBE_PVC, r->request.ns, r->request.claim);
    return r->claim && strcmp(dc_uid(r->claim), r->request.claim_uid) == 0 &&
           !dc_json_is_deleting(r->claim) && !dc_reader_has_passed(r->view, r->anchor);
}

static void reconcile_reader(struct dc_view *view, const json_t *object, void *state,
                             struct dc_outcome *out)
{
    struct run r = {.view = view,
                    .out = out,
                    .reader = state,
                    .anchor = object,
                    .template = dc_worker_template_for(view, NULL),
                    .pod = dc_reader_find_pod(view, view->key)};
    const bool is_wanted = is_pod_wanted(&r);

    if (dc_json_is_deleting(r.pod))
        return;
    if (r.pod && (!is_wanted || !dc_reader_is_requested(r.pod, &r.request) ||
                  dc_reader_holds_volume_back(view, r.pod, r.claim))) {
        dc_delete(out, DC_KUBE_POD, r.pod);
    } else if (!is_wanted) {
        out->forget = !object;
    } else if (handle_creation(&r)) {
        return;
    } else if (r.pod) {
        maintain_pod(&r);
    } else if (!r.template) {
        (void)snprintf(
            r.message, sizeof r.message,
            "a reader pod needs the PodTemplate decant-worker, which does not exist. "
            "Apply deploy/worker (Helm: set worker.enabled=true)");
        record_blocked(&r);
    } else if (!dc_wait_until(out, view, r.reader->retry_ms) && !await_network_policies(&r)) {
        create_pod(&r);
    }
}

static bool is_anchor(const struct dc_runtime_config *config, const json_t *claim)
{
    return dc_json_annotation(claim, DC_ANNOTATION_READER_REQUEST) &&
           strcmp(dc_namespace(claim), config->volumes_ns) == 0;
}

static void add_anchor(const struct dc_runtime_config *config, const json_t *pod,
                       struct dc_keys *ret)
{
    (void)config;
    dc_keys_add(ret, NULL, dc_get_reader_anchor(pod));
}

static const struct dc_owned owned[] = {{DC_KUBE_POD, add_anchor}};

const struct dc_reconciler dc_reader_pod_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = is_anchor,
    .outlives = true,
    .owned = owned,
    .n_owned = DC_LEN(owned),
    .log_key = "anchor",
    .state_size = sizeof(struct reader),
    .reconcile = reconcile_reader,
};
