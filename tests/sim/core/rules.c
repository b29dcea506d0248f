// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/rules.c - defaults, admission and validation of metadata and of the built-in kinds. After Kubernetes 1.36:
 * apimachinery/pkg/api/validation, pkg/apis/{core,apps}/validation, pkg/registry and plugin/pkg/admission/storage.
 */
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "sim/core/core.h"

#define LOWER           "abcdefghijklmnopqrstuvwxyz0123456789"
#define LETTERS         LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ANNOTATIONS_MAX (256 * 1024)
#define STRATEGY        "spec.updateStrategy"
#define STORAGE         "spec.resources.requests.storage"

static bool is_workload(int kind)
{
    return kind == DC_KUBE_DEPLOYMENT || kind == DC_KUBE_STATEFULSET ||
           kind == DC_KUBE_DAEMONSET || kind == DC_KUBE_REPLICASET;
}

bool sim_has_status(int kind)
{
    if (sim_crd(kind))
        return dc_json_at(json_array_get(dc_json_at(sim_crd(kind), "spec.versions"), 0),
                          "subresources.status");
    return is_workload(kind) || kind == DC_KUBE_PVC || kind == DC_KUBE_PV ||
           kind == DC_KUBE_POD || kind == DC_KUBE_NODE || kind == DC_KUBE_NAMESPACE ||
           kind == DC_KUBE_VOLUMEATTACHMENT || kind == DC_KUBE_BUDGET;
}

bool sim_has_generation(int kind)
{
    return kind == DC_KUBE_ADMISSIONPOLICY || kind == DC_KUBE_ADMISSIONBINDING ||
           sim_is_custom(kind) || is_workload(kind) || kind == DC_KUBE_POD ||
           kind == DC_KUBE_BUDGET;
}

/* --- Defaults --- */

static void set_default(json_t *object, const char *path, json_t *value)
{
    if (dc_json_at(object, path))
        json_decref(value);
    else
        sim_put(object, path, value);
}

/* Like Go's omitempty. */
static void drop_empty(json_t *object, const char *path)
{
    const json_t *value = dc_json_at(object, path);

    if (value && !json_object_size(value) && !json_array_size(value) &&
        !json_string_length(value))
        sim_put(object, path, NULL);
}

static void drop_nulls(json_t *value)
{
    const char *key;
    json_t *member;
    void *next;
    size_t i;

    json_array_foreach (value, i, member)
        drop_nulls(member);
    json_object_foreach_safe (value, next, key, member) {
        if (json_is_null(member))
            json_object_del(value, key);
        else
            drop_nulls(member);
    }
}

/* Rewrites a quantity in canonical form, with the largest suffix that leaves a whole number. */
static void rewrite_quantity(json_t *object, const char *path)
{
    const json_t *value = dc_json_at(object, path);
    const char *text = json_is_integer(value) ? sim_dump(value) : json_string_value(value);
    unsigned power = 0;
    uint64_t n;

    if (!text || !dc_parse_quantity(text, &n) || n == 0)
        return;
    bool binary = strchr(text, 'i');
    for (uint64_t base = binary ? 1024 : 1000; n % base == 0; n /= base)
        power++;
    sim_put(object, path,
            json_sprintf("%" PRIu64 "%.*s%s", n, power > 0,
                         &(binary ? " KMGTPE" : " kMGTPE")[power],
                         binary && power > 0 ? "i" : ""));
}

static void add_finalizer(json_t *object, const char *finalizer)
{
    if (!sim_has_finalizer(object, finalizer))
        dc_json_append(json_object_get(object, "metadata"), "finalizers",
                       json_string(finalizer));
}

const json_t *sim_default_class(void)
{
    const json_t *newest = NULL;

    sim_each (class, DC_KUBE_STORAGECLASS, NULL) {
        const char *mark =
            dc_json_annotation(class, "storageclass.kubernetes.io/is-default-class");

        if (mark && strcmp(mark, "true") == 0 &&
            strcmp(dc_json_str(class, "metadata.creationTimestamp"),
                   dc_json_text_or_empty(newest, "metadata.creationTimestamp")) > 0)
            newest = class;
    }
    return newest;
}

/* pkg/api/persistentvolumeclaim/util.go, without the gate CrossNamespaceVolumeDataSource. */
static void align_data_sources(json_t *spec)
{
    if (dc_json_text_or_empty(spec, "dataSourceRef.namespace")[0])
        json_object_del(spec, "dataSourceRef");
    const json_t *ref = json_object_get(spec, "dataSourceRef");
    if (!ref && !dc_json_text_is(spec, "dataSource.kind", "PersistentVolumeClaim") &&
        !dc_json_text_is(spec, "dataSource.apiGroup", DC_SNAPSHOT_GROUP))
        json_object_del(spec, "dataSource");
    if (ref)
        set_default(spec, "dataSource", json_deep_copy(ref));
    else
        sim_put(spec, "dataSourceRef", json_deep_copy(json_object_get(spec, "dataSource")));
}

static void default_claim(json_t *claim, const json_t *old)
{
    set_default(claim, "spec.volumeMode", json_string("Filesystem"));
    set_default(claim, "status.phase", json_string("Pending"));
    drop_empty(claim, "spec.volumeName");
    rewrite_quantity(claim, STORAGE);
    if (old)
        return;
    align_data_sources(json_object_get(claim, "spec"));
    add_finalizer(claim, "kubernetes.io/pvc-protection");
    if (sim_default_class() &&
        !dc_json_annotation(claim, "volume.beta.kubernetes.io/storage-class"))
        set_default(claim, "spec.storageClassName", json_string(sim_name(sim_default_class())));
}

static void default_volume(json_t *volume, const json_t *old)
{
    set_default(volume, "spec.volumeMode", json_string("Filesystem"));
    set_default(volume, "spec.persistentVolumeReclaimPolicy", json_string("Retain"));
    set_default(volume, "status.phase", json_string("Pending"));
    drop_empty(volume, "spec.storageClassName");
    drop_empty(volume, "spec.claimRef.uid");
    drop_empty(volume, "spec.claimRef.resourceVersion");
    rewrite_quantity(volume, "spec.capacity.storage");
    if (!old)
        add_finalizer(volume, "kubernetes.io/pv-protection");
}

static void default_secret(json_t *secret)
{
    const char *key;
    json_t *value;

    set_default(secret, "type", json_string("Opaque"));
    set_default(secret, "data", json_object());
    json_object_foreach (json_object_get(secret, "stringData"), key, value) {
        dc_autofree char *coded =
            dc_base64_encode(json_string_value(value), json_string_length(value));

        json_object_set_new(json_object_get(secret, "data"), key, json_string(coded));
    }
    json_object_del(secret, "stringData");
    drop_empty(secret, "data");
}

static void default_pod(json_t *pod)
{
    json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container)
        set_default(container, "terminationMessagePath", json_string("/dev/termination-log"));
    set_default(pod, "spec.restartPolicy", json_string("Always"));
    set_default(pod, "spec.terminationGracePeriodSeconds", json_integer(30));
    set_default(pod, "spec.serviceAccountName", json_string("default"));
    set_default(pod, "status.phase", json_string("Pending"));
}

static void default_workload(int kind, json_t *workload)
{
    if (kind != DC_KUBE_DAEMONSET)
        set_default(workload, "spec.replicas", json_integer(1));
    set_default(workload, "status", json_object());
    if (kind != DC_KUBE_STATEFULSET)
        return;
    set_default(workload, "spec.podManagementPolicy", json_string("OrderedReady"));
    if (!dc_json_at(workload, STRATEGY ".type")) {
        sim_put(workload, STRATEGY ".type", json_string("RollingUpdate"));
        set_default(workload, STRATEGY ".rollingUpdate", json_object());
    }
    if (dc_json_at(workload, STRATEGY ".rollingUpdate"))
        set_default(workload, STRATEGY ".rollingUpdate.partition", json_integer(0));
    set_default(workload, "spec.persistentVolumeClaimRetentionPolicy.whenDeleted",
                json_string("Retain"));
    set_default(workload, "spec.persistentVolumeClaimRetentionPolicy.whenScaled",
                json_string("Retain"));
}

void sim_set_defaults(int kind, json_t *object, const json_t *old)
{
    drop_nulls(sim_is_custom(kind) ? json_object_get(object, "metadata") : object);
    drop_empty(object, "metadata.labels");
    drop_empty(object, "metadata.annotations");
    drop_empty(object, "metadata.finalizers");
    drop_empty(object, "metadata.ownerReferences");
    if (kind == DC_KUBE_PVC) {
        default_claim(object, old);
    } else if (kind == DC_KUBE_PV) {
        default_volume(object, old);
    } else if (kind == DC_KUBE_SECRET) {
        default_secret(object);
    } else if (kind == DC_KUBE_POD) {
        default_pod(object);
    } else if (is_workload(kind)) {
        default_workload(kind, object);
    } else if (kind == DC_KUBE_STORAGECLASS) {
        set_default(object, "reclaimPolicy", json_string("Delete"));
        set_default(object, "volumeBindingMode", json_string("Immediate"));
    } else if (kind == DC_KUBE_CSIDRIVER) {
        set_default(object, "spec.attachRequired", json_true());
        set_default(object, "spec.podInfoOnMount", json_false());
        set_default(object, "spec.fsGroupPolicy", json_string("ReadWriteOnceWithFSType"));
        set_default(object, "spec.volumeLifecycleModes", json_pack("[s]", "Persistent"));
    } else if (kind == DC_KUBE_NAMESPACE && !old) {
        sim_put(object, "spec.finalizers", json_pack("[s]", "kubernetes"));
        sim_put(object, "status.phase", json_string("Active"));
    }
}

/* --- Metadata --- */

/* Whether the text consists of `all`, and starts and ends with a character of `ends`. */
static bool is_word(const char *text, size_t len, const char *ends, const char *all)
{
    return len > 0 && strspn(text, all) >= len && strchr(ends, text[0]) &&
           strchr(ends, text[len - 1]);
}

static bool is_subdomain(const char *text, size_t len)
{
    for (size_t at = 0, part; at <= len; at += part + 1) {
        part = DC_MIN(strcspn(text + at, "."), len - at);
        if (!is_word(text + at, part, LOWER, LOWER "-"))
            return false;
    }
    return len <= 253;
}

static bool is_label_value(const char *text)
{
    return text && strlen(text) <= 63 &&
           (!text[0] || is_word(text, strlen(text), LETTERS, LETTERS "-_."));
}

static bool is_qualified_name(const char *text)
{
    const char *slash = strchr(text, '/'), *name = slash ? slash + 1 : text;

    return name[0] && is_label_value(name) &&
           (!slash || is_subdomain(text, (size_t)(slash - text)));
}

static bool is_good_name(int kind, const char *name)
{
    if (kind == DC_KUBE_EVENT || (kind >= SIM_ROLE && kind <= SIM_CLUSTERROLEBINDING))
        return dc_kube_is_name(name);
    if (kind == DC_KUBE_NAMESPACE || kind == DC_KUBE_STATEFULSET || kind == DC_KUBE_SERVICE)
        return strlen(name) <= 63 && is_word(name, strlen(name), LOWER, LOWER "-");
    return is_subdomain(name, strlen(name));
}

static const char *check_owners(const json_t *owners)
{
    size_t i, controllers = 0;
    json_t *owner;

    json_array_foreach (owners, i, owner) {
        if (!dc_json_str(owner, "apiVersion") || !dc_json_str(owner, "kind") ||
            !dc_json_str(owner, "name") || !dc_json_text_or_empty(owner, "uid")[0])
            return "metadata.ownerReferences: apiVersion, kind, name and uid must not be empty";
        controllers += dc_json_bool(owner, "controller");
    }
    return controllers > 1 ? "metadata.ownerReferences: only one can be the controller" : NULL;
}

static const char *check_metadata(int kind, const json_t *object, const json_t *old)
{
    size_t i, bytes = 0;
    const char *key;
    json_t *value;

    if (!is_good_name(kind, dc_json_text_or_empty(object, "metadata.name")))
        return "metadata.name: invalid value";
    if (old && !sim_equal(object, old, "metadata.uid"))
        return "metadata.uid: field is immutable";
    if (old && !sim_equal(object, old, "metadata.deletionTimestamp"))
        return "metadata.deletionTimestamp: field is immutable";
    json_object_foreach (dc_json_at(object, "metadata.labels"), key, value)
        if (!is_qualified_name(key) || !is_label_value(json_string_value(value)))
            return sim_text("metadata.labels: invalid value %s=%s", key, sim_dump(value));
    json_object_foreach (dc_json_at(object, "metadata.annotations"), key, value) {
        if (!is_qualified_name(key) || !json_is_string(value))
            return sim_text("metadata.annotations: invalid value %s=%s", key, sim_dump(value));
        bytes += strlen(key) + json_string_length(value);
    }
    if (bytes > ANNOTATIONS_MAX)
        return "metadata.annotations: too long";
    json_array_foreach (dc_json_at(object, "metadata.finalizers"), i, value) {
        if (!json_is_string(value) || !is_qualified_name(json_string_value(value)))
            return "metadata.finalizers: invalid value";
        if (dc_json_is_deleting(old) && !sim_has_finalizer(old, json_string_value(value)))
            return "metadata.finalizers: none can be added while the object is being deleted";
    }
    return check_owners(dc_json_at(object, "metadata.ownerReferences"));
}

/* --- Kinds --- */

/* `paths` ends with NULL. */
static const char *check_unchanged(const json_t *object, const json_t *old,
                                   const char *const *paths)
{
    for (; old && *paths; paths++)
        if (!sim_equal(object, old, *paths))
            return sim_text("%s: field is immutable", *paths);
    return NULL;
}
#define UNCHANGED(object, old, ...) \
    check_unchanged(object, old, (const char *const[]){__VA_ARGS__, NULL})

static const char *check_resize(const json_t *claim, const json_t *old)
{
    const json_t *class =
        sim_get(DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName"));
    uint64_t size = dc_json_quantity(claim, STORAGE), was = dc_json_quantity(old, STORAGE);

    if (size == was)
        return NULL;
    if (!dc_json_text_is(old, "status.phase", "Bound"))
        return "spec: is immutable but for the size of a bound claim";
    if (size < was && size <= dc_json_quantity(old, "status.capacity.storage"))
        return STORAGE ": cannot be less than status.capacity";
    return size < was || dc_json_bool(class, "allowVolumeExpansion") ? NULL
                                                                     : STORAGE
               ": the class does not allow volumes to grow";
}

static const char *check_claim(const json_t *claim, const json_t *old)
{
    const json_t *spec = json_object_get(claim, "spec");
    const char *wrong = UNCHANGED(claim, old, "spec.accessModes", "spec.volumeMode",
                                  "spec.selector", "spec.dataSource", "spec.dataSourceRef");

    if (json_array_size(json_object_get(spec, "accessModes")) == 0)
        return "spec.accessModes: at least 1 access mode is required";
    if (dc_json_quantity(claim, STORAGE) == 0)
        return STORAGE ": must be greater than zero";
    if (!sim_equal(dc_json_at(spec, "dataSource"), dc_json_at(spec, "dataSourceRef"), "name") ||
        !sim_equal(dc_json_at(spec, "dataSource"), dc_json_at(spec, "dataSourceRef"), "kind"))
        return "spec.dataSource: must match dataSourceRef";
    if (dc_json_at(spec, "dataSourceRef") &&
        dc_json_text_is(spec, "dataSourceRef.apiGroup", "") &&
        !dc_json_text_is(spec, "dataSourceRef.kind", "PersistentVolumeClaim"))
        return "spec.dataSourceRef: must be a PersistentVolumeClaim in the default apiGroup";
    if (!wrong && dc_json_at(old, "spec.volumeName"))
        wrong = UNCHANGED(claim, old, "spec.volumeName");
    if (!wrong && dc_json_at(old, "spec.storageClassName"))
        wrong = UNCHANGED(claim, old, "spec.storageClassName");
    return wrong || !old ? wrong : check_resize(claim, old);
}

static const char *check_volume(const json_t *volume, const json_t *old)
{
    if (json_array_size(dc_json_at(volume, "spec.accessModes")) == 0)
        return "spec.accessModes: required value";
    if (dc_json_quantity(volume, "spec.capacity.storage") == 0)
        return "spec.capacity: required value";
    if (dc_json_at(old, "spec.nodeAffinity") && !sim_equal(volume, old, "spec.nodeAffinity"))
        return "spec.nodeAffinity: field is immutable";
    return UNCHANGED(volume, old, "spec.csi", "spec.hostPath", "spec.local", "spec.nfs",
                     "spec.volumeMode");
}

static const char *check_pod(const json_t *pod, const json_t *old)
{
    if (json_array_size(dc_json_at(pod, "spec.containers")) == 0)
        return "spec.containers: required value";
    return UNCHANGED(pod, old, "spec.volumes", "spec.nodeName", "spec.nodeSelector",
                     "spec.affinity", "spec.restartPolicy", "spec.serviceAccountName");
}

static const char *check_workload(const json_t *workload, const json_t *old)
{
    const json_t *selector = dc_json_at(workload, "spec.selector");

    if (json_object_size(selector) == 0)
        return "spec.selector: required value";
    if (!sim_matches(selector, dc_json_at(workload, "spec.template")))
        return "spec.template.metadata.labels: the selector does not match them";
    if (dc_json_int(workload, "spec.replicas") < 0)
        return "spec.replicas: must be greater than or equal to 0";
    if (dc_json_text_is(workload, "kind", "StatefulSet") &&
        dc_json_text_is(workload, STRATEGY ".type", "OnDelete") &&
        dc_json_at(workload, STRATEGY ".rollingUpdate"))
        return STRATEGY ".rollingUpdate: only allowed for updateStrategy 'RollingUpdate'";
    return UNCHANGED(workload, old, "spec.selector", "spec.serviceName",
                     "spec.volumeClaimTemplates", "spec.podManagementPolicy");
}

static const char *check_event(const json_t *event)
{
    const char *ns = dc_json_text_or_empty(event, "involvedObject.namespace");

    return dc_json_text_is(event, "metadata.namespace", ns[0] ? ns : "default")
               ? NULL
               : "involvedObject.namespace: does not match event.namespace";
}

const char *sim_validate(int kind, const json_t *object, const json_t *old)
{
    const char *wrong = check_metadata(kind, object, old);

    if (wrong)
        return wrong;
    if (sim_crd(kind))
        return sim_check_schema(sim_crd(kind), object, old);
    if (is_workload(kind))
        return check_workload(object, old);
    switch (kind) {
    case DC_KUBE_PVC:
        return check_claim(object, old);
    case DC_KUBE_PV:
        return check_volume(object, old);
    case DC_KUBE_POD:
        return check_pod(object, old);
    case DC_KUBE_EVENT:
        return check_event(object);
    case DC_KUBE_SECRET:
    case DC_KUBE_CONFIGMAP:
        return dc_json_bool(old, "immutable")
                   ? UNCHANGED(object, old, "type", "data", "immutable")
                   : UNCHANGED(object, old, "type");
    case DC_KUBE_STORAGECLASS:
        return UNCHANGED(object, old, "provisioner", "parameters", "reclaimPolicy",
                         "volumeBindingMode");
    case DC_KUBE_VOLUMEATTACHMENT:
        return UNCHANGED(object, old, "spec");
    default:
        return NULL;
    }
}
