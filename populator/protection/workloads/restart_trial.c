// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/restart_trial.c - builds pods as their controllers would, and judges the responses.
 * See Kubernetes v1.36: pkg/controller/statefulset and the admission plugin ResourceQuota.
 */
#include "workloads/restart_trial.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "runtime/stop_names.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

#define QUANTITY_SIZE 32

/* --- The pods --- */

/* Returns the template of the pod's revision or, for an operator, the whole pod. */
static const json_t *find_template(const struct dc_stop *stop, const json_t *pod)
{
    const json_t *workload = dc_stop_find_owner(stop, pod);
    const json_t *set = dc_find_owner(pod, "ReplicaSet");
    const char *revision = dc_json_label(pod, DC_LABEL_REVISION);

    if (set)
        return dc_json_at(
            dc_stop_find_related(stop, DC_KUBE_REPLICASET, dc_json_text_or_empty(set, "name")),
            "spec.template");
    if (dc_stop_is_foreign(workload))
        return dc_stop_find_related(stop, DC_KUBE_POD, dc_name(pod));
    if (revision && !dc_json_text_is(workload, "status.updateRevision", revision))
        return dc_json_at(dc_stop_find_related(stop, DC_KUBE_REVISION, revision),
                          "data.spec.template");
    return dc_json_at(workload, "spec.template");
}

/* A volumeClaimTemplate replaces a volume of the same name. */
static void add_claim_volumes(json_t *spec, const json_t *workload, const json_t *pod)
{
    const json_t *claims = dc_json_at(workload, "spec.volumeClaimTemplates");
    dc_autojson json_t *volumes = json_array();
    json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        if (dc_json_find(claims, "metadata.name", dc_json_text_or_empty(volume, "name")))
            (void)json_array_append(volumes, volume);
    json_array_foreach (json_object_get(spec, "volumes"), i, volume)
        if (!dc_json_find(claims, "metadata.name", dc_json_text_or_empty(volume, "name")))
            (void)json_array_append(volumes, volume);
    (void)dc_json_put(spec, "volumes", dc_steal(volumes));
}

/* Policies may require an owner. blockOwnerDeletion would need a further permission. */
static json_t *copy_owners(const json_t *pod)
{
    json_t *owners = json_deep_copy(dc_json_at(pod, "metadata.ownerReferences")), *owner;
    size_t i;

    json_array_foreach (owners, i, owner)
        (void)json_object_del(owner, "blockOwnerDeletion"); /* May be absent. */
    return owners;
}

/* The pod keeps its name. The API server reports AlreadyExists only after admission. */
static json_t *build_pod(const struct dc_stop *stop, const json_t *pod, const json_t *template)
{
    static const char *const added_later[] = {"nodeName", "ephemeralContainers", "priority",
                                              "preemptionPolicy", "overhead"};
    const bool is_pod = dc_json_text_is(template, "kind", "Pod");
    dc_autojson json_t *spec = json_deep_copy(json_object_get(template, "spec"));

    for (size_t i = 0; is_pod && i < DC_LEN(added_later); i++)
        (void)json_object_del(spec, added_later[i]); /* May be absent. */
    add_claim_volumes(spec, dc_stop_find_owner(stop, pod), pod);
    json_t *metadata = json_pack(
        "{ss ss sO* sO* so}", "name", dc_name(pod), "namespace", dc_namespace(pod), "labels",
        dc_json_at(template, "metadata.labels"), "annotations",
        dc_json_at(template, "metadata.annotations"), "ownerReferences", copy_owners(pod));

    return dc_assemble_object(DC_KUBE_POD, metadata, dc_steal(spec));
}

/* The kubelet only warns of a missing pull secret, and admission checks the ServiceAccount. */
static void read_references(const json_t *pod, struct dc_outcome *out)
{
    dc_autojson json_t *spec = json_deep_copy(json_object_get(pod, "spec"));
    const json_t *reference;
    size_t i;

    (void)json_object_del(spec, "imagePullSecrets"); /* These may be absent. */
    (void)json_object_del(spec, "serviceAccountName");
    dc_autojson json_t *reduced = json_pack("{sO}", "spec", spec);
    dc_autojson json_t *references = dc_workload_find_references(reduced);

    json_array_foreach (references, i, reference) {
        const struct dc_kube_request request = {
            .verb = DC_KUBE_GET,
            .ref = {dc_json_text_is(reference, "kind", "Secret") ? DC_KUBE_SECRET
                                                                 : DC_KUBE_CONFIGMAP,
                    dc_namespace(pod), dc_json_text_or_empty(reference, "name"), NULL},
            .metadata_only = true};

        dc_add_request(out, &request, NULL);
    }
}

static bool contains_pointer(const json_t *array, const json_t *value)
{
    const json_t *each;
    size_t i;

    json_array_foreach (array, i, each)
        if (each == value)
            return true;
    return false;
}

static void add_requests(const struct dc_stop *stop, struct dc_outcome *out)
{
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE,
        .ref = {DC_KUBE_POD, dc_namespace(stop->operation), NULL, NULL},
        .dry_run = true};
    dc_autojson json_t *tried = json_array();
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!dc_workload_pod_is_active(pod) || !dc_stop_will_end_pod(stop, pod) ||
            dc_workload_is_vm(dc_stop_find_owner(stop, pod)))
            continue;
        const json_t *template = find_template(stop, pod);

        if (!template || contains_pointer(tried, template))
            continue;
        json_t *next = build_pod(stop, pod, template);

        (void)json_array_append_new(tried, json_pack("O", template));
        /* A pod that is not Ready may be waiting for such an object already. */
        if (dc_stop_count_ready_pods(stop, dc_stop_find_owner(stop, pod)) > 0)
            read_references(next, out);
        dc_add_request(out, &create, next);
    }
}

bool dc_restart_trial_permits(const struct dc_stop *stop, bool begins_stop,
                              struct dc_restart_trial *trial, struct dc_outcome *out)
{
    const bool has_passed = trial->has_passed;

    trial->has_passed = false;
    if (!begins_stop || has_passed || dc_stop_replaces_data(stop->operation))
        return true;
    add_requests(stop, out);
    if (out->n_requests == 0)
        return true;
    out->step = DC_RESTART_TRIAL_STEP;
    out->tolerates_4xx = true;
    return false;
}

/* --- The responses --- */

/* Parses the value of the next "resource=quantity" at *list, and advances it. */
static double parse_next_quantity(const char **list)
{
    const char *value = *list + strcspn(*list, "=");
    char text[QUANTITY_SIZE];
    uint64_t whole = 0;

    value += *value == '=';
    *list = value + strcspn(value, ",");
    (void)snprintf(text, sizeof text, "%.*s", (int)(*list - value), value);
    /* dc_parse_quantity() would round a fraction of a CPU up. */
    if (dc_ends_with(text, "m"))
        return strtod(text, NULL) / 1000;
    (void)dc_parse_quantity(text, &whole);
    return (double)whole;
}

/*
 * A quota that is merely full admits the new pod once the old one has freed its share. One that
 * was lowered below the usage does not. Not our text: "exceeded quota: NAME, requested: pods=1,
 * used: pods=3, limited: pods=3", with the same resources in each list.
 */
static bool is_quota_merely_full(const char *message)
{
    const char *used = strstr(message, ", used: "), *limits = strstr(message, ", limited: ");

    if (!strstr(message, "exceeded quota") || !used || !limits)
        return false;
    while (*limits)
        if (parse_next_quantity(&used) > parse_next_quantity(&limits))
            return false;
    return true;
}

static void judge_response(const struct dc_answer *a, struct dc_restart_trial *trial)
{
    const char *message = dc_json_text_or_empty(a->body, "message");

    if (a->answer == DC_KUBE_NOT_FOUND)
        (void)snprintf(trial->refusal, sizeof trial->refusal,
                       "the pods would not come back, because %.400s. Create that object first",
                       message);
    else if (a->answer == DC_KUBE_INVALID ||
             (a->answer == DC_KUBE_DENIED && !is_quota_merely_full(message)))
        (void)snprintf(trial->refusal, sizeof trial->refusal,
                       "the pods would not come back, because the API server rejects new ones: "
                       "%.480s",
                       message);
    else if (a->answer == DC_KUBE_UNKNOWN || a->answer == DC_KUBE_CONFLICT)
        trial->has_passed = false;
}

void dc_restart_trial_record(const struct dc_view *v, struct dc_restart_trial *trial)
{
    if (v->step != DC_RESTART_TRIAL_STEP)
        return;
    trial->has_passed = true;
    for (size_t i = 0; i < v->n_answers; i++)
        judge_response(&v->answers[i], trial);
}

void dc_restart_trial_judge(const struct dc_restart_trial *trial, struct dc_stop_verdict *ret)
{
    if (!trial->refusal[0])
        return;
    ret->result = DC_STOP_REFUSE;
    ret->reason = "PodsRejected";
    memcpy(ret->message, trial->refusal, sizeof ret->message);
}
