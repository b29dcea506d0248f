// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/pod_checks.c - decides whether the pods of a recovered workload can
 * start.
 */
#include "cli/protect/backups/pod_checks.h"

#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "kube/object.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

/* A new namespace gets its ServiceAccount, and a workload its pods, within this time. */
#define CREATION_S 10
/* A container that cannot use its data or configuration crashes within this time. */
#define STABLE_S 5
/* A pod may be waiting for a new node, or crashing until its database is up. */
#define FAILING_S 60

/* Takes ownership of `text`. */
static void add_problem(struct backups_pod_checks *c, json_t *text)
{
    (void)json_array_append_new(c->problems, text);
}

static bool is_kind(const json_t *workload, const char *kind)
{
    return dc_json_text_is(workload, "kind", kind);
}

static json_t *get_pod_spec(const json_t *workload)
{
    return dc_json_at(workload, is_kind(workload, "Pod") ? "spec" : "spec.template.spec");
}

static size_t count_wanted_pods(const json_t *workload)
{
    if (is_kind(workload, "Pod") || is_kind(workload, "DaemonSet"))
        return 1;
    return workload && dc_workload_is_running(workload)
               ? (size_t)DC_MAX(dc_workload_count_replicas(workload), 1)
               : 0;
}

/* --- Referenced objects --- */

static void check_key(struct backups_pod_checks *c, const json_t *object,
                      const json_t *selector)
{
    const char *key = dc_json_str(selector, "key");

    if (key && !json_object_get(json_object_get(object, "data"), key) &&
        !json_object_get(json_object_get(object, "binaryData"), key))
        add_problem(c,
                    json_sprintf("%s %s lacks the key %s",
                                 dc_json_text_or_empty(object, "kind"), dc_name(object), key));
}

/*
 * Checks the keys of a Secret or ConfigMap that the environment and volumes in `part` select.
 */
static void check_keys(struct backups_pod_checks *c, const json_t *object, json_t *part)
{
    const char *prefix = is_kind(object, "Secret") ? "secret" : "configMap", *member;
    json_t *value, *item;
    size_t i;

    json_array_foreach (part, i, value)
        check_keys(c, object, value);
    json_object_foreach (part, member, value) {
        if (strncmp(member, prefix, strlen(prefix)) != 0) {
            check_keys(c, object, value);
        } else if (!dc_json_bool(value, "optional") &&
                   (dc_json_text_is(value, "name", dc_name(object)) ||
                    dc_json_text_is(value, "secretName", dc_name(object)))) {
            check_key(c, object, value);
            json_array_foreach (json_object_get(value, "items"), i, item)
                check_key(c, object, item);
        }
    }
}

static int check_object(struct backups_pod_checks *c, enum dc_kube_kind kind, const char *name,
                        struct dc_err *err)
{
    dc_autojson json_t *object = NULL;

    if (!name || !name[0])
        return 0;
    const enum dc_kube_answer answer = cli_get(c->session, kind, name, &object, err);

    if (answer == DC_KUBE_UNKNOWN)
        return -1;
    dc_err_clear(err);
    if (answer == DC_KUBE_NOT_FOUND)
        add_problem(c,
                    json_sprintf("%s %s does not exist", dc_kube_resource(kind)->kind, name));
    if (object && (kind == DC_KUBE_SECRET || kind == DC_KUBE_CONFIGMAP))
        check_keys(c, object, get_pod_spec(c->workload));
    return 0;
}

/* Checks what no pod can start without, which excludes its imagePullSecrets. */
static int check_references(struct backups_pod_checks *c, struct dc_err *err)
{
    dc_autojson json_t *workload = json_deep_copy(c->workload);
    const json_t *each;
    size_t i;

    (void)json_object_del(get_pod_spec(workload), "imagePullSecrets");
    dc_autojson json_t *references = dc_workload_find_references(workload);

    json_array_foreach (references, i, each)
        if (check_object(c,
                         is_kind(each, "Secret")      ? DC_KUBE_SECRET
                         : is_kind(each, "ConfigMap") ? DC_KUBE_CONFIGMAP
                                                      : DC_KUBE_SERVICEACCOUNT,
                         dc_json_str(each, "name"), err) != 0)
            return -1;
    json_array_foreach (json_object_get(get_pod_spec(workload), "volumes"), i, each)
        if (check_object(c, DC_KUBE_PVC, dc_json_str(each, "persistentVolumeClaim.claimName"),
                         err) != 0)
            return -1;
    return 0;
}

static int check_pull_secrets(struct backups_pod_checks *c, struct dc_err *err)
{
    const json_t *each;
    size_t i;

    json_array_foreach (json_object_get(get_pod_spec(c->workload), "imagePullSecrets"), i, each)
        if (check_object(c, DC_KUBE_SECRET, dc_json_str(each, "name"), err) != 0)
            return -1;
    return 0;
}

/* --- Admission --- */

/* Builds a pod as the workload's controller would. */
static json_t *build_pod(const json_t *workload)
{
    dc_autojson json_t *spec = json_deep_copy(get_pod_spec(workload));
    const json_t *template;
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, template)
        if (!dc_json_find(json_object_get(spec, "volumes"), "name", dc_name(template)))
            (void)dc_json_append(spec, "volumes",
                                 json_pack("{ss s{ss}}", "name", dc_name(template),
                                           "persistentVolumeClaim", "claimName",
                                           dc_name(template)));
    return json_pack("{ss ss s{ss sO* sO* s[{ss ss ss ss sb}]} sO}", "apiVersion", "v1", "kind",
                     "Pod", "metadata", "generateName", dc_name(workload), "labels",
                     dc_json_at(workload, "spec.template.metadata.labels"), "annotations",
                     dc_json_at(workload, "spec.template.metadata.annotations"),
                     "ownerReferences", "apiVersion",
                     dc_json_text_or_empty(workload, "apiVersion"), "kind",
                     dc_json_text_or_empty(workload, "kind"), "name", dc_name(workload), "uid",
                     dc_uid(workload), "controller", true, "spec", spec);
}

/* The workload's events would not do: they outlast the fix of their cause. */
static int check_admission(struct backups_pod_checks *c, struct dc_err *err)
{
    dc_autojson json_t *pod = build_pod(c->workload);
    DC_AUTO(cli_api_call_done)
    struct cli_api_call q = {.request = {.verb = DC_KUBE_CREATE,
                                         .ref = {.kind = DC_KUBE_POD, .ns = c->session->ns},
                                         .body = pod,
                                         .dry_run = true}};

    cli_send_requests(c->session, &q, 1);
    const char *message = dc_json_text_or_empty(q.body, "message");

    if (q.answer == DC_KUBE_UNKNOWN) {
        *err = q.err;
        return -1;
    }
    /* Not our text: RBAC and admission deny a request with the same status code. */
    if (q.answer != DC_KUBE_DONE && !strstr(message, "is forbidden: User "))
        add_problem(c, json_sprintf("the API server rejects the pods: %s", message));
    return 0;
}

/* --- Existing pods --- */

static int list_pods(struct backups_pod_checks *c, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_POD, .ns = c->session->ns}};
    dc_autojson json_t *all = NULL;
    json_t *pod;
    size_t i;

    json_decref(dc_steal(c->pods));
    if (cli_list(c->session, &list, &all, err) == DC_KUBE_UNKNOWN)
        return -1;
    dc_err_clear(err);
    c->pods = all ? json_array() : NULL;
    json_array_foreach (all, i, pod)
        if (dc_json_is_same_object(pod, c->workload) ||
            dc_workload_pod_is_replica(pod, c->workload))
            (void)json_array_append(c->pods, pod);
    return 0;
}

static void check_containers(struct backups_pod_checks *c, const json_t *pod, const char *path)
{
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, path), i, container) {
        const char *reason = dc_workload_find_container_problem(container);
        const char *message = dc_json_str(container, "state.waiting.message");

        if (reason)
            add_problem(c, json_sprintf("pod %s does not start (%s): %s", dc_name(pod), reason,
                                        message ? message : "check its logs"));
    }
}

static void check_pod(struct backups_pod_checks *c, const json_t *pod)
{
    const char *why = dc_json_str(dc_json_condition(pod, "PodScheduled"), "message");

    if (!dc_json_str(pod, "spec.nodeName"))
        add_problem(c, json_sprintf("pod %s is not scheduled: %s", dc_name(pod),
                                    why ? why : "check its events"));
    if (dc_json_text_is(pod, "status.phase", "Failed"))
        add_problem(c, json_sprintf("pod %s has failed", dc_name(pod)));
    check_containers(c, pod, "status.initContainerStatuses");
    check_containers(c, pod, "status.containerStatuses");
}

/* A pod is also Running between the crashes of its containers. */
static bool has_started(const json_t *pod)
{
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "status.containerStatuses"), i, container)
        if (!dc_json_at(container, "state.running") &&
            !dc_json_text_is(container, "state.terminated.reason", "Completed"))
            return false;
    return dc_json_text_is(pod, "status.phase", "Running") ||
           dc_json_text_is(pod, "status.phase", "Succeeded");
}

/* --- The verdict --- */

/* Whether a state has lasted for `seconds`, or for a shorter --patience. */
static bool has_lasted(const struct backups_pod_checks *c, uint64_t *since_ns, uint64_t seconds)
{
    if (*since_ns == 0)
        *since_ns = dc_clock_ns();
    return dc_clock_ns() - *since_ns >=
           DC_MIN(seconds, c->session->settings->stall_timeout_s) * DC_NS_PER_S;
}

/*
 * A public image needs no pull Secret, so those count only if the pods are not seen to start.
 */
static enum cli_progress conclude_without_start(struct backups_pod_checks *c,
                                                struct dc_err *err)
{
    return check_pull_secrets(c, err) == 0 && json_array_size(c->problems) == 0 ? CLI_DONE
                                                                                : CLI_FAILED;
}

static enum cli_progress await_start(struct backups_pod_checks *c, struct dc_buf *state,
                                     struct dc_err *err)
{
    const size_t wanted = count_wanted_pods(c->workload);
    const json_t *pod;
    size_t i, started = 0;

    json_array_foreach (c->pods, i, pod) {
        started += has_started(pod);
        /* A kubelet is working on it, for example to pull an image. */
        if (!has_started(pod) && dc_json_at(pod, "status.containerStatuses")) {
            (void)dc_buf_addf(state, "waiting for pod %s to start", dc_name(pod));
            c->quiet_ns = 0;
            return CLI_WAITS;
        }
    }
    if (wanted > 0 && c->pods &&
        !has_lasted(c, &c->quiet_ns, started >= wanted ? STABLE_S : CREATION_S)) {
        cli_describe_step(state, "waiting for the pods");
        return CLI_WAITS;
    }
    return started > 0 ? CLI_DONE : conclude_without_start(c, err);
}

enum cli_progress backups_check_pods(struct backups_pod_checks *c, struct dc_buf *state,
                                     struct dc_err *err)
{
    const json_t *pod;
    size_t i;

    json_decref(c->problems);
    c->problems = json_array();
    if (!c->workload)
        return CLI_DONE;
    if (list_pods(c, err) != 0 || check_references(c, err) != 0)
        return CLI_FAILED;
    if (json_array_size(c->problems) > 0)
        return conclude_without_start(c, err);
    /* Once all pods exist, a quota may rightly reject another. KubeVirt builds a VM's pod. */
    if (c->pods && json_array_size(c->pods) < DC_MAX(count_wanted_pods(c->workload), 1u) &&
        dc_json_at(c->workload, "spec.template.spec.containers") &&
        check_admission(c, err) != 0)
        return CLI_FAILED;
    const bool is_rejected = json_array_size(c->problems) > 0;

    json_array_foreach (c->pods, i, pod)
        check_pod(c, pod);
    if (json_array_size(c->problems) == 0) {
        c->troubled_ns = 0;
        return await_start(c, state, err);
    }
    c->quiet_ns = 0;
    if (has_lasted(c, &c->troubled_ns, is_rejected ? CREATION_S : FAILING_S))
        return conclude_without_start(c, err);
    cli_describe_step(state, "waiting for the pods, which cannot start yet");
    return CLI_WAITS;
}

bool backups_expects_consumer(const struct backups_pod_checks *c, const char *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (c->pods, i, pod)
        if (dc_workload_pod_uses_pvc(pod, claim))
            return true;
    return json_array_size(c->pods) < count_wanted_pods(c->workload);
}

void backups_pod_checks_done(struct backups_pod_checks *c)
{
    json_decref(dc_steal(c->pods));
    json_decref(dc_steal(c->problems));
}
