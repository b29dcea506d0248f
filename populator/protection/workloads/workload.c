// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/workload.c - finds the PVCs, pods and other objects that belong to a workload.
 *
 * PVC names and PodSpec fields follow Kubernetes v1.36. VM fields, labels and annotations
 * follow kubevirt.io/api v1.9, core/v1/types.go and schema.go.
 */
#include "workloads/workload.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/names.h"
#include "runtime/storage/storage_class.h"
#include "schedules/pvc_outcome.h"
#include "workloads/template_claims.h"

bool dc_workload_parse_source_kind(const json_t *source, enum dc_kube_kind *ret)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_PVC, DC_KUBE_POD, DC_KUBE_DEPLOYMENT,
                                              DC_KUBE_STATEFULSET, DC_KUBE_VIRTUALMACHINE};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (dc_json_text_is(source, "kind", dc_kube_resource(kinds[i])->kind)) {
            *ret = kinds[i];
            return true;
        }
    return false;
}

const char *dc_workload_source_text(const json_t *source, char ret[DC_WORKLOAD_SOURCE_SIZE])
{
    const char *name = dc_json_text_or_empty(source, "name");

    if (name[0])
        (void)snprintf(ret, DC_WORKLOAD_SOURCE_SIZE, "%s %s",
                       dc_json_text_or_empty(source, "kind"), name);
    else
        (void)snprintf(ret, DC_WORKLOAD_SOURCE_SIZE, "%s",
                       json_object_get(source, "names") ? "the list of PVCs" : "the selector");
    return ret;
}

/* --- Selectors --- */

static void add_values(struct dc_buf *b, const json_t *expression)
{
    const json_t *value;
    size_t i;

    json_array_foreach (json_object_get(expression, "values"), i, value)
        dc_buf_addf(b, "%s%s", i > 0 ? "," : "", json_string_value(value));
}

static void add_expression(struct dc_buf *b, const json_t *expression)
{
    const char *key = dc_json_text_or_empty(expression, "key");
    const char *op = dc_json_text_or_empty(expression, "operator");

    if (strcmp(op, "Exists") == 0 || strcmp(op, "DoesNotExist") == 0) {
        dc_buf_addf(b, "%s%s", op[0] == 'D' ? "!" : "", key);
        return;
    }
    dc_buf_addf(b, "%s %s (", key, strcmp(op, "In") == 0 ? "in" : "notin");
    add_values(b, expression);
    dc_buf_adds(b, ")");
}

bool dc_is_generation_observed(const json_t *object)
{
    return dc_json_int(object, "status.observedGeneration") >=
           dc_json_int(object, "metadata.generation");
}

bool dc_workload_selector_text(const json_t *selector, struct dc_buf *ret)
{
    const json_t *expression;
    json_t *value;
    const char *key;
    size_t i;

    json_object_foreach (json_object_get(selector, "matchLabels"), key, value)
        dc_buf_addf(ret, "%s%s=%s", ret->len > 0 ? "," : "", key, json_string_value(value));
    json_array_foreach (json_object_get(selector, "matchExpressions"), i, expression) {
        if (ret->len > 0)
            dc_buf_adds(ret, ",");
        add_expression(ret, expression);
    }
    return !ret->failed;
}

/* --- A workload's PVCs --- */

/*
 * Adds a unique PVC name. The list stops at one over the limit, which is enough to refuse the
 * snapshot.
 */
static void add_claim(struct dc_workload_volumes *v, const char *name)
{
    if (json_array_size(v->claims) <= DC_WORKLOAD_VOLUMES &&
        !dc_json_strings_contain(v->claims, name))
        (void)json_array_append_new(v->claims, json_string(name));
}

void dc_workload_exclude_volume(struct dc_workload_volumes *v, const char *name,
                                const char *reason, const char *message)
{
    (void)json_array_append_new(v->excluded, json_pack("{ss ss ss}", "name", name, "reason",
                                                       reason, "message", message));
}

/* Returns true if this type of pod or VM volume has no persistent data of its own. */
static bool is_without_data(const json_t *volume)
{
    static const char *const types[] = {"configMap",        "secret",
                                        "emptyDir",         "downwardAPI",
                                        "projected",        "image",
                                        "emptyDisk",        "containerDisk",
                                        "cloudInitNoCloud", "cloudInitConfigDrive",
                                        "sysprep",          "serviceAccount",
                                        "downwardMetrics",  "containerPath"};

    for (size_t i = 0; i < DC_LEN(types); i++)
        if (json_object_get(volume, types[i]))
            return true;
    return false;
}

/* Returns the volume's type, such as "hostPath": its only key other than "name". */
static const char *get_volume_type(const json_t *volume)
{
    const char *key;
    json_t *value;

    json_object_foreach ((json_t *)volume, key, value)
        if (strcmp(key, "name") != 0)
            return key;
    return "unknown";
}

/*
 * A DataVolume's PVC has the same name, and a VM's `ephemeral` volume is an overlay on a
 * persistent PVC.
 */
const char *dc_workload_get_claim_name(const json_t *volume)
{
    static const char *const paths[] = {"persistentVolumeClaim.claimName", "dataVolume.name",
                                        "memoryDump.claimName",
                                        "ephemeral.persistentVolumeClaim.claimName"};
    const char *name = NULL;

    for (size_t i = 0; !name && i < DC_LEN(paths); i++)
        name = dc_json_str(volume, paths[i]);
    return name;
}

#define VOLUME_TEXT_SIZE 512

/*
 * Like dc_workload_get_claim_name(), but includes the PVC of a pod's ephemeral volume. `pod` is
 * the pod's name, or NULL if the volume comes from a pod template.
 */
static const char *get_pod_claim_name(const json_t *volume, const char *pod,
                                      char buffer[VOLUME_TEXT_SIZE])
{
    const char *claim = dc_workload_get_claim_name(volume);

    if (claim || !pod || !json_object_get(volume, "ephemeral"))
        return claim;
    (void)snprintf(buffer, VOLUME_TEXT_SIZE, "%s-%s", pod,
                   dc_json_text_or_empty(volume, "name"));
    return buffer;
}

static void add_volume(struct dc_workload_volumes *v, const json_t *volume, const char *pod)
{
    const char *name = dc_json_text_or_empty(volume, "name");
    char text[VOLUME_TEXT_SIZE];
    const char *claim = get_pod_claim_name(volume, pod, text);

    if (claim) {
        add_claim(v, claim);
    } else if (json_object_get(volume, "ephemeral")) {
        dc_workload_exclude_volume(v, name, DC_PVC_EPHEMERAL,
                                   "it is an ephemeral volume, which is deleted with its pod");
    } else if (!is_without_data(volume)) {
        (void)snprintf(text, sizeof text, "a volume of type %s is not a PersistentVolumeClaim",
                       get_volume_type(volume));
        dc_workload_exclude_volume(v, name, DC_PVC_NOT_A_CLAIM, text);
    }
}

static void add_pod_volumes(struct dc_workload_volumes *v, const json_t *volumes,
                            const char *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        add_volume(v, volume, pod);
}

/*
 * Returns true if the name has the form "TEMPLATE-SET-ORDINAL". This includes PVCs left over
 * from scaling down.
 */
static bool is_statefulset_pvc(const char *name, const char *template, const char *set)
{
    char prefix[512];
    size_t len;

    (void)snprintf(prefix, sizeof prefix, "%s-%s-", template, set);
    len = strlen(prefix);
    return strncmp(name, prefix, len) == 0 && name[len] &&
           name[len + strspn(name + len, "0123456789")] == '\0';
}

static void add_template_claims(struct dc_workload_volumes *v, const json_t *set,
                                const char *template, const json_t *claims)
{
    const char *name = dc_name(set);
    int64_t first = dc_json_int(set, "spec.ordinals.start");
    int64_t replicas = dc_json_int(set, "spec.replicas");
    const json_t *claim;
    size_t i;

    for (int64_t n = first; n < first + replicas && n - first <= DC_WORKLOAD_VOLUMES; n++) {
        dc_autofree char *text = dc_xasprintf("%s-%s-%lld", template, name, (long long)n);

        add_claim(v, text);
    }
    json_array_foreach (claims, i, claim)
        if (is_statefulset_pvc(dc_name(claim), template, name))
            add_claim(v, dc_name(claim));
}

json_t *dc_workload_list_template_claims(const json_t *set, const json_t *template,
                                         const json_t *claims)
{
    DC_AUTO(dc_workload_volumes_done)
    struct dc_workload_volumes v = {json_array(), json_array()};

    add_template_claims(&v, set, dc_name(template), claims);
    return json_incref(v.claims);
}

static void add_set_claims(struct dc_workload_volumes *v, const json_t *set,
                           const json_t *claims)
{
    const json_t *template;
    size_t i;

    json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template)
        add_template_claims(v, set, dc_name(template), claims);
}

/*
 * Adds the PVCs in which KubeVirt stores the VM's TPM and UEFI state
 * (pkg/storage/backend-storage).
 */
static void add_vm_state_pvcs(struct dc_workload_volumes *v, const json_t *vm,
                              const json_t *claims)
{
    const char *name = dc_name(vm), *legacy = NULL;
    const json_t *claim;
    bool is_found = false;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (dc_is_legacy_vm_state_pvc(claim, name))
            legacy = dc_name(claim);
        if (!dc_is_vm_state_pvc(claim, name))
            continue;
        add_claim(v, dc_name(claim));
        is_found = true;
    }
    if (!is_found && legacy)
        add_claim(v, legacy);
}

/* How many excluded PVCs are listed for each reason. A namespace may have thousands of jobs. */
#define LISTED_MAX 200

static size_t count_excluded(const struct dc_workload_volumes *v, const char *reason)
{
    const json_t *item;
    size_t i, n = 0;

    json_array_foreach (v->excluded, i, item)
        n += dc_json_text_is(item, "reason", reason);
    return n;
}

/* Excluded PVCs are sorted out here, so that they do not count towards the limit. */
static void add_all_pvcs(struct dc_workload_volumes *v, const json_t *claims)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        const struct dc_pvc_verdict verdict =
            dc_judge_pvc(&(struct dc_pvc_facts){.claim = claim, .request = DC_PVC_BY_SELECTOR});

        if (verdict.outcome != DC_PVC_EXCLUDED)
            add_claim(v, dc_name(claim));
        else if (strcmp(verdict.reason, DC_PVC_TEMPORARY) != 0 &&
                 count_excluded(v, verdict.reason) < LISTED_MAX)
            dc_workload_exclude_volume(v, dc_name(claim), verdict.reason, verdict.message);
    }
}

static void add_named_pvcs(struct dc_workload_volumes *v, const json_t *names)
{
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name)
        add_claim(v, json_string_value(name));
}

static void add_volumes(struct dc_workload_volumes *v, const json_t *source,
                        const json_t *workload, const json_t *claims)
{
    enum dc_kube_kind kind;

    add_named_pvcs(v, json_object_get(source, "names"));
    if (json_object_get(source, "names") && !workload)
        return;
    if (json_object_get(source, "selector") || !dc_workload_parse_source_kind(source, &kind)) {
        add_all_pvcs(v, claims);
    } else if (kind == DC_KUBE_PVC) {
        add_claim(v, dc_json_text_or_empty(source, "name"));
    } else if (kind == DC_KUBE_POD) {
        add_pod_volumes(v, dc_json_at(workload, "spec.volumes"), dc_name(workload));
    } else {
        if (kind == DC_KUBE_STATEFULSET)
            add_set_claims(v, workload, claims);
        if (kind == DC_KUBE_VIRTUALMACHINE)
            add_vm_state_pvcs(v, workload, claims);
        add_pod_volumes(v, dc_json_at(workload, "spec.template.spec.volumes"), NULL);
    }
}

void dc_workload_find_volumes(const json_t *source, const json_t *workload,
                              const json_t *claims, struct dc_workload_volumes *ret)
{
    *ret = (struct dc_workload_volumes){json_array(), json_array()};
    add_volumes(ret, source, workload, claims);
}

void dc_workload_volumes_done(struct dc_workload_volumes *v)
{
    json_decref(v->claims);
    json_decref(v->excluded);
    *v = (struct dc_workload_volumes){0};
}

json_t *dc_workload_declared_source(const json_t *claim)
{
    if (dc_find_owner(claim, "DataVolume"))
        return NULL;
    return dc_json_at(claim, "spec.dataSourceRef");
}

/* --- Pods --- */

bool dc_workload_pod_uses_pvc(const json_t *pod, const char *claim)
{
    char buffer[VOLUME_TEXT_SIZE];
    const json_t *volume;
    size_t i;

    if (dc_workload_pod_has_finished(pod) || dc_get_reader_anchor(pod))
        return false;
    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume) {
        const char *name = get_pod_claim_name(volume, dc_name(pod), buffer);

        if (name && strcmp(name, claim) == 0)
            return true;
    }
    return false;
}

#define LABEL_APP    "kubevirt.io"
#define HOTPLUG_PODS "hotplug-disk" /* Pods that attach volumes to a running VM. */

bool dc_workload_is_launcher_pod(const json_t *pod, const json_t *vm)
{
    return vm && dc_annotation_equals(pod, DC_WORKLOAD_ANNOTATION_DOMAIN, dc_name(vm));
}

/* See RenderHotplugAttachmentPodTemplate() in pkg/virt-controller/services/template.go. */
const json_t *dc_workload_resolve_hotplug_pod(const json_t *pod, const json_t *pods)
{
    const char *app = dc_json_label(pod, LABEL_APP);

    if (!app || strcmp(app, HOTPLUG_PODS) != 0)
        return pod;
    const json_t *launcher = dc_json_find(
        pods, "metadata.uid", dc_json_text_or_empty(dc_find_owner(pod, "Pod"), "uid"));

    return launcher ? launcher : pod;
}

json_t *dc_workload_exclude_vm_pods(const json_t *pods, const json_t *vm)
{
    dc_autojson json_t *others = json_array();
    json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (!dc_workload_is_launcher_pod(dc_workload_resolve_hotplug_pod(pod, pods), vm) &&
            json_array_append(others, pod) != 0)
            return NULL;
    return dc_steal(others);
}

/* --- Secrets, ConfigMaps and ServiceAccounts --- */

#define DEPTH_MAX 16 /* No reference is nested deeper than this. */

/*
 * Spec fields that reference an object, at any depth. The columns are the field, the referenced
 * kind, and the subfield with the name.
 */
static const struct {
    const char *member, *kind, *name;
} members[] = {
    {"secret", "Secret", "secretName"}, /* A Secret volume. */
    {"secret", "Secret", "name"},       /* A projected volume. */
    {"secretRef", "Secret", "name"},
    {"secretKeyRef", "Secret", "name"},
    {"networkDataSecretRef", "Secret", "name"},
    {"nodePublishSecretRef", "Secret", "name"},
    {"imagePullSecrets", "Secret", "name"}, /* An array of references. */
    {"azureFile", "Secret", "secretName"},
    {"containerDisk", "Secret", "imagePullSecret"},
    {"container", "Secret", "imagePullSecret"}, /* A VM's kernelBoot. */
    {"configMap", "ConfigMap", "name"},
    {"configMapRef", "ConfigMap", "name"},
    {"configMapKeyRef", "ConfigMap", "name"},
    {"serviceAccount", "ServiceAccount", "serviceAccountName"}, /* A VM's volume. */
};

/* Kubernetes creates this ConfigMap in every namespace and mounts it in every pod. */
#define ROOT_CA "kube-root-ca.crt"

static json_t *find_reference(const json_t *references, const char *kind, const char *name)
{
    json_t *each;
    size_t i;

    json_array_foreach (references, i, each)
        if (dc_json_text_is(each, "kind", kind) && dc_json_text_is(each, "name", name))
            return each;
    return NULL;
}

static void add_reference(json_t *references, const char *kind, const char *name, bool optional)
{
    json_t *known = name ? find_reference(references, kind, name) : NULL;

    if (known && !optional)
        (void)json_object_del(known, "optional"); /* May be absent. */
    if (!name || known || strcmp(name, ROOT_CA) == 0 ||
        json_array_size(references) >= DC_WORKLOAD_REFERENCES)
        return;
    (void)json_array_append_new(references,
                                json_pack("{ss ss so*}", "kind", kind, "name", name, "optional",
                                          optional ? json_true() : NULL));
}

/* Adds the references in one field. Optional ones are included only if `all` is set. */
static void add_field_references(json_t *references, bool all, const char *member,
                                 const json_t *value)
{
    const bool optional = dc_json_bool(value, "optional");

    for (size_t i = 0; i < DC_LEN(members); i++) {
        const json_t *each;
        size_t j;

        if (strcmp(members[i].member, member) != 0 || (optional && !all))
            continue;
        add_reference(references, members[i].kind, dc_json_str(value, members[i].name),
                      optional);
        json_array_foreach (value, j, each)
            add_reference(references, members[i].kind, dc_json_str(each, members[i].name),
                          false);
    }
}

static void add_references_of_fields(json_t *references, bool all, const json_t *value,
                                     int depth)
{
    const char *key;
    json_t *each;
    size_t i;

    if (depth > DEPTH_MAX)
        return;
    json_array_foreach (value, i, each)
        add_references_of_fields(references, all, each, depth + 1);
    json_object_foreach ((json_t *)(uintptr_t)value, key, each) {
        add_field_references(references, all, key, each);
        add_references_of_fields(references, all, each, depth + 1);
    }
}

static json_t *find_references(const json_t *workload, bool all)
{
    const json_t *template = dc_json_at(workload, "spec.template.spec");
    const json_t *pod = template ? template : json_object_get(workload, "spec");
    const char *account = dc_json_str(pod, "serviceAccountName");
    json_t *references = json_array();

    /* Every namespace has the ServiceAccount "default". */
    if (account && strcmp(account, "default") != 0)
        add_reference(references, "ServiceAccount", account, false);
    add_references_of_fields(references, all, pod, 0);
    return references;
}

json_t *dc_workload_find_references(const json_t *workload)
{
    return find_references(workload, false);
}

json_t *dc_workload_find_all_references(const json_t *workload)
{
    return find_references(workload, true);
}

void dc_workload_add_pull_secrets(json_t *references, const json_t *account)
{
    add_field_references(references, true, "imagePullSecrets",
                         json_object_get(account, "imagePullSecrets"));
}

/* --- Instance type and preference --- */

#define GROUP "instancetype.kubevirt.io/"

const char *dc_workload_matcher(size_t i)
{
    static const char *const matchers[DC_WORKLOAD_MATCHERS] = {"instancetype", "preference"};

    assert(i < DC_WORKLOAD_MATCHERS);
    return matchers[i];
}

/*
 * Up to 1.4, KubeVirt stores the revision's name in the spec. Later versions use the status,
 * unless the spec pins a revision.
 */
const char *dc_workload_revision_name(const json_t *vm, const char *matcher)
{
    const json_t *wanted = json_object_get(json_object_get(vm, "spec"), matcher);
    const char *name = dc_json_text_or_empty(wanted, "revisionName");
    char path[64];

    (void)snprintf(path, sizeof path, "status.%sRef.controllerRevisionRef.name", matcher);
    if (!name[0])
        name = dc_json_text_or_empty(vm, path);
    return wanted && name[0] ? name : NULL;
}

/*
 * A VM can reference any ControllerRevision. Record only KubeVirt's, so that a snapshot cannot
 * expose, say, a DaemonSet's spec.
 */
static bool is_kubevirt_revision(const json_t *revision)
{
    return strncmp(dc_json_text_or_empty(revision, "data.apiVersion"), GROUP, strlen(GROUP)) ==
           0;
}

static void add_revision(json_t *status, const char *matcher, const json_t *revision)
{
    (void)dc_json_append(status, "revisions",
                         json_pack("{ss sO sO* sO}", "of", matcher, "name",
                                   dc_json_at(revision, "metadata.name"), "labels",
                                   dc_json_at(revision, "metadata.labels"), "data",
                                   json_object_get(revision, "data")));
}

void dc_workload_add_revisions(json_t *status, const json_t *vm, const json_t *found)
{
    const char *missing = NULL;

    for (size_t i = 0; i < DC_WORKLOAD_MATCHERS; i++) {
        const char *matcher = dc_workload_matcher(i),
                   *name = dc_workload_revision_name(vm, matcher);
        const json_t *revision = name ? json_object_get(found, name) : NULL;

        if (!json_object_get(json_object_get(vm, "spec"), matcher))
            continue;
        if (!is_kubevirt_revision(revision))
            missing = missing ? "instancetype and the preference" : matcher;
        else
            add_revision(status, matcher, revision);
    }
    if (missing)
        (void)dc_json_append(
            status, "sourceIndications",
            json_pack(
                "{ss so}", "indication", "InstanceTypeNotIncluded", "message",
                json_sprintf("KubeVirt has no ControllerRevision with the %s of the VM: a "
                             "restored VM uses whichever object has that name at the time",
                             missing)));
}
