// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_state.c - derives a worker's state, and the cause of any problem,
 * from the pod's status.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/sidecars.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/worker_pod/worker_pod.h"

/* A worker in CrashLoopBackOff counts as failed after this many restarts. */
#define RESTARTS_MAX 5

static bool is_one_of(const char *s, const char *const *all, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(s, all[i]) == 0)
            return true;
    return false;
}

static void set_reason(struct dc_worker_report *r, const char *reason, const char *what,
                       const char *message)
{
    (void)snprintf(r->message, sizeof r->message, "%s%s%s", what,
                   what[0] && message[0] ? ": " : "", message);
    r->reason = reason;
}

/* Returns whether a container's waiting reason is one of the kubelet's image pull errors. */
static bool is_image_pull_error(const char *reason)
{
    static const char *const reasons[] = {
        "ErrImagePull",
        "ImagePullBackOff",
        "InvalidImageName",
        "ErrImageNeverPull",
        "ImageInspectError",
        "RegistryUnavailable",
        "SignatureValidationFailed",
    };

    return is_one_of(reason, reasons, DC_LEN(reasons));
}

static bool is_starting(const char *reason)
{
    static const char *const good[] = {"", "ContainerCreating", "PodInitializing"};

    return is_one_of(reason, good, DC_LEN(good));
}

static void report_waiting(struct dc_worker_report *r, const char *problem, const json_t *pod,
                           const json_t *status)
{
    const json_t *scheduled = dc_json_condition(pod, "PodScheduled");
    const json_t *waiting = dc_json_at(status, "state.waiting");
    const char *reason = dc_json_text_or_empty(waiting, "reason");
    const char *message = dc_json_text_or_empty(waiting, "message");

    if (scheduled && dc_json_text_is(scheduled, "status", "False"))
        set_reason(r, "WorkerUnschedulable", dc_json_text_or_empty(scheduled, "reason"),
                   dc_json_text_or_empty(scheduled, "message"));
    else if (is_image_pull_error(reason))
        set_reason(r, "WorkerImageNotPulled", reason, message);
    else if (!is_starting(reason))
        set_reason(r, "WorkerNotStarted", reason, message);
    else if (problem && problem[0])
        set_reason(r, "WorkerNotStarted", "", problem);
}

static void report_end(struct dc_worker_report *r, const json_t *pod, const json_t *status)
{
    const json_t *target = dc_json_condition(pod, "DisruptionTarget");
    const json_t *ended = dc_json_at(status, "state.terminated");
    const char *reason = dc_json_text_or_empty(pod, "status.reason");
    const char *words = dc_json_text_or_empty(pod, "status.message");
    char how[128];

    if (!ended)
        ended = dc_json_at(status, "lastState.terminated");
    if (reason[0] || target) {
        set_reason(r, "WorkerEvicted",
                   reason[0] ? reason : dc_json_text_or_empty(target, "reason"),
                   words[0] ? words : dc_json_text_or_empty(target, "message"));
        return;
    }
    (void)snprintf(how, sizeof how, "its container ended with code %d (%.64s)",
                   (int)dc_json_int(ended, "exitCode"), dc_json_text_or_empty(ended, "reason"));
    set_reason(r, "WorkerCrashed", how, dc_json_text_or_empty(ended, "message"));
}

/*
 * Returns the status of an init container that cannot start, or else that of the worker's
 * container.
 */
static const json_t *find_waiting_container(const json_t *pod)
{
    const json_t *status;
    size_t i;

    json_array_foreach (dc_json_at(pod, "status.initContainerStatuses"), i, status) {
        if (!is_starting(dc_json_text_or_empty(status, "state.waiting.reason")))
            return status;
    }
    return dc_find_worker_status(pod);
}

enum dc_worker_state dc_worker_state_of(const json_t *pod)
{
    const json_t *status = dc_find_worker_status(pod);
    const char *phase = dc_json_text_or_empty(pod, "status.phase");
    const char *waiting = dc_json_text_or_empty(status, "state.waiting.reason");
    struct dc_agent_pod found;

    if (strcmp(phase, "Succeeded") == 0 || strcmp(phase, "Failed") == 0)
        return DC_WORKER_ENDED;
    if (strcmp(waiting, "CrashLoopBackOff") == 0 &&
        dc_json_int(status, "restartCount") >= RESTARTS_MAX)
        return DC_WORKER_ENDED;
    return dc_worker_pod_runs(pod, &found) ? DC_WORKER_RUNS : DC_WORKER_WAITS;
}

bool dc_worker_is_outdated(const json_t *pod, const json_t *template)
{
    const char *made = dc_json_annotation(pod, DC_ANNOTATION_TEMPLATE);
    char hash[DC_WORKER_HASH_SIZE];

    if (!template || !made)
        return false;
    dc_worker_hash_template(template, hash);
    return hash[0] && strcmp(hash, made) != 0;
}

void dc_worker_report(const json_t *pod, const json_t *template, const char *problem,
                      struct dc_worker_report *ret)
{
    *ret = (struct dc_worker_report){.state = dc_worker_state_of(pod), .reason = ""};
    ret->outdated = ret->state == DC_WORKER_WAITS && dc_worker_is_outdated(pod, template);
    if (ret->state == DC_WORKER_WAITS)
        report_waiting(ret, problem, pod, find_waiting_container(pod));
    else if (ret->state == DC_WORKER_ENDED)
        report_end(ret, pod, dc_find_worker_status(pod));
}

bool dc_worker_has_started(const json_t *pod)
{
    const json_t *status = dc_find_worker_status(pod);

    return dc_json_at(status, "state.running") || dc_json_at(status, "state.terminated") ||
           dc_json_at(status, "lastState.terminated");
}

int64_t dc_worker_generation(const json_t *pod)
{
    const char *label = dc_json_label(pod, DC_LABEL_GENERATION);
    uint64_t n = 0;

    return label && dc_parse_u64(label, &n) && n <= INT32_MAX ? (int64_t)n : 0;
}
