// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/related_manifests.c - finds a workload's Services, and builds manifests
 * without cluster-assigned fields.
 *
 * Fields and labels follow Kubernetes v1.36 (core/v1/types.go, apps/v1/types.go) and
 * kubevirt.io/api v1.6 (core/v1/types.go).
 */
#include "exports/manifests/related_manifests.h"

#include <string.h>

#include "base/num.h"
#include "exports/manifests/manifests.h"
#include "runtime/names.h"

/*
 * If a VM's name is too long for a label, KubeVirt keeps this many characters and appends a
 * hash.
 */
#define VM_ID_PREFIX_LENGTH 54

/* --- Services --- */

static bool is_number(const char *text)
{
    return text[0] && text[strspn(text, "0123456789")] == '\0';
}

/*
 * Returns true if the workload's controller adds this label to a pod. *ret_own says whether the
 * label is unique to this workload.
 */
static bool is_label_added_by_controller(const json_t *workload, const char *key,
                                         const char *value, bool *ret_own)
{
    const char *name = dc_name(workload);
    const size_t len = strlen(name);

    *ret_own = true;
    if (dc_json_text_is(workload, "kind", "StatefulSet")) {
        if (strcmp(key, "statefulset.kubernetes.io/pod-name") == 0)
            return strncmp(value, name, len) == 0 && value[len] == '-' &&
                   is_number(value + len + 1);
        *ret_own = false;
        return strcmp(key, "apps.kubernetes.io/pod-index") == 0 && is_number(value);
    }
    if (!dc_json_text_is(workload, "kind", "VirtualMachine"))
        return false;
    if (strcmp(key, "vmi.kubevirt.io/id") == 0)
        return len < DC_LABEL_SIZE ? strcmp(value, name) == 0
                                   : strncmp(value, name, VM_ID_PREFIX_LENGTH) == 0;
    if (strcmp(key, "vm.kubevirt.io/name") == 0)
        return strcmp(value, name) == 0 ||
               (value[0] && dc_json_text_is(workload, "spec.template.spec.hostname", value));
    *ret_own = false;
    return strcmp(key, "kubevirt.io") == 0 && strcmp(value, "virt-launcher") == 0;
}

/*
 * Counts the labels in a Service's selector that the workload's pods match, lack, or have with
 * another value.
 */
struct label_match_counts {
    size_t own, absent, different;
};

static struct label_match_counts match_labels(const json_t *service, const json_t *workload)
{
    const json_t *pod = dc_json_text_is(workload, "kind", "Pod")
                            ? workload
                            : dc_json_at(workload, "spec.template");
    struct label_match_counts m = {0};
    const char *key;
    json_t *value;

    json_object_foreach (dc_json_at(service, "spec.selector"), key, value) {
        const json_t *has = json_object_get(dc_json_at(pod, "metadata.labels"), key);
        bool is_own = true;

        if (json_equal(value, has) ||
            (json_is_string(value) &&
             is_label_added_by_controller(workload, key, json_string_value(value), &is_own)))
            m.own += is_own;
        else
            *(has ? &m.different : &m.absent) += 1;
    }
    return m;
}

/*
 * Returns true if the Service's selector includes the workload's matchLabels, so that it can
 * select only this workload's pods.
 */
static bool narrows_selector(const json_t *service, const json_t *workload)
{
    json_t *labels = dc_json_at(workload, "spec.selector.matchLabels"), *value;
    const char *key;

    json_object_foreach (labels, key, value)
        if (!json_equal(value, json_object_get(dc_json_at(service, "spec.selector"), key)))
            return false;
    return json_object_size(labels) > 0;
}

bool dc_ex_is_service_of(const json_t *service, const json_t *workload)
{
    const struct label_match_counts m = match_labels(service, workload);

    return dc_json_text_is(workload, "spec.serviceName", dc_name(service)) ||
           (m.own > 0 && m.different == 0 &&
            (m.absent == 0 || narrows_selector(service, workload)));
}

bool dc_ex_may_be_service_of(const json_t *service, const json_t *workload)
{
    const struct label_match_counts m = match_labels(service, workload);

    return m.own > 0 && m.different == 0;
}

/*
 * Removes assigned IPs and all node ports. Even a node port that the user chose may be taken in
 * another cluster.
 */
static json_t *define_service_spec(const json_t *service)
{
    static const char *const assigned[] = {"clusterIPs", "ipFamilies", "healthCheckNodePort"};
    json_t *spec = json_deep_copy(json_object_get(service, "spec")), *port;
    size_t i;

    if (!dc_json_text_is(spec, "clusterIP", "None"))
        (void)json_object_del(spec, "clusterIP");
    for (i = 0; i < DC_LEN(assigned); i++)
        (void)json_object_del(spec, assigned[i]);
    json_array_foreach (json_object_get(spec, "ports"), i, port)
        (void)json_object_del(port, "nodePort");
    return spec;
}

/* --- All kinds --- */

/*
 * Builds a manifest with the object's name, labels and annotations, but no namespace or owners.
 */
static json_t *begin_definition(enum dc_kube_kind kind, const json_t *object)
{
    json_t *made = dc_object_new(kind, NULL, dc_name(object), json_object());
    json_t *metadata = json_object_get(made, "metadata");

    dc_ex_copy_portable_metadata(metadata, "labels", dc_json_at(object, "metadata.labels"));
    dc_ex_copy_portable_metadata(metadata, "annotations",
                                 dc_json_at(object, "metadata.annotations"));
    return made;
}

json_t *dc_ex_build_object_manifest(enum dc_kube_kind kind, const json_t *object)
{
    /* A ServiceAccount's `secrets` field is omitted, because it lists its tokens. */
    static const char *const members[] = {
        "type",       "immutable",        "data",
        "binaryData", "imagePullSecrets", "automountServiceAccountToken"};
    json_t *made = begin_definition(kind, object);

    if (kind == DC_KUBE_SERVICE) {
        (void)dc_json_put(made, "spec", define_service_spec(object));
        return made;
    }
    for (size_t i = 0; i < DC_LEN(members); i++) {
        json_t *value = json_object_get(object, members[i]);

        if (value)
            (void)json_object_set(made, members[i], value);
    }
    return made;
}

bool dc_ex_is_account_token(const json_t *secret)
{
    return dc_json_text_is(secret, "type", "kubernetes.io/service-account-token") ||
           dc_json_annotation(secret, "kubernetes.io/service-account.name");
}

/* --- The schedule --- */

json_t *dc_ex_build_schedule_manifest(const json_t *schedule, const char *backup)
{
    json_t *made = begin_definition(DC_KUBE_WORKLOADSNAPSHOT, schedule);
    dc_autojson json_t *spec = json_deep_copy(json_object_get(schedule, "spec"));
    json_t *annotations = dc_json_object_at(json_object_get(made, "metadata"), "annotations");

    (void)json_object_del(spec, "backupRequest");
    (void)dc_json_put(annotations, DC_ANNOTATION_RECOVERED_FROM, json_string(backup));
    (void)dc_json_put(spec, "suspend", json_true());
    (void)json_object_set(made, "spec", spec);
    return made;
}

/*
 * Omits the fields that refer to existing backups, because adopting those is the user's
 * decision.
 */
json_t *dc_ex_build_export_manifest(const json_t *export)
{
    json_t *made = begin_definition(DC_KUBE_VOLUMEEXPORT, export);
    json_t *spec = json_deep_copy(json_object_get(export, "spec"));

    (void)json_object_del(spec, "adoptFrom");
    (void)json_object_del(spec, "holds");
    (void)json_object_del(json_object_get(spec, "drill"), "acknowledgedDamage");
    (void)json_object_del(json_object_get(spec, "drill"), "request");
    (void)dc_json_put(made, "spec", spec);
    return made;
}
