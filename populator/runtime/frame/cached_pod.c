// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/cached_pod.c - extracts the cached fields of a pod (Pod v1, Kubernetes v1.36).
 *
 * Pods are read from their JSON text, because one that a user has filled with small entries
 * takes 100 MiB as a tree.
 */
#include "runtime/frame/cached_pod.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "kube/parse_object.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "runtime/reader_names.h"
#include "runtime/storage/bundle.h"

/*
 * Budget for one pod's PVC names: 256 of up to 64 characters, which is more disks than a node
 * can attach.
 */
#define NAMES_MAX (16 * DC_KIB)
#define NAME_COST 64u /* Minimum cost of a name, since each also needs an index row. */
/* Reader pods are a few KiB. Users can annotate them, but not make them much larger. */
#define READER_MAX (32 * DC_KIB)

struct pod_parser {
    struct dc_json_span metadata, spec, status;
    bool failed; /* A value was missing or invalid. */
};

static void put_value(struct pod_parser *r, json_t *to, const char *key, json_t *value)
{
    r->failed |= !dc_json_put(to, key, value);
}

static void copy_member(struct pod_parser *r, json_t *to, struct dc_json_span from,
                        const char *key)
{
    const struct dc_json_span value = dc_span_member(from, key);

    if (value.at)
        put_value(r, to, key, dc_span_parse(value));
}

/* --- The pod's PVCs --- */

/* Return the name of the volume's PVC, or NULL for another type of volume. */
static json_t *read_claim_name(struct pod_parser *r, struct dc_json_span volume)
{
    const struct dc_json_span claim = dc_span_member(volume, "persistentVolumeClaim");
    json_t *name;

    if (claim.at) {
        name = dc_span_parse(dc_span_member(claim, "claimName"));
    } else if (dc_span_member(volume, "ephemeral").at) {
        dc_autojson json_t *pod = dc_span_parse(dc_span_member(r->metadata, "name"));
        dc_autojson json_t *own = dc_span_parse(dc_span_member(volume, "name"));

        name = json_is_string(pod) && json_is_string(own)
                   ? json_sprintf("%s-%s", json_string_value(pod), json_string_value(own))
                   : NULL;
    } else {
        return NULL;
    }
    r->failed |= !json_is_string(name);
    return name;
}

/*
 * Map the raw JSON name of each PVC volume to {"claim", "readOnly"}. Returns NULL if there are
 * too many.
 */
static json_t *read_volumes(struct pod_parser *r)
{
    const struct dc_json_span all = dc_span_member(r->spec, "volumes");
    dc_autojson json_t *volumes = json_object();
    size_t cost = 0;

    for (struct dc_json_span volume = {0}; cost <= NAMES_MAX && dc_span_next(all, &volume);) {
        json_t *claim = read_claim_name(r, volume);

        if (!claim)
            continue;
        const struct dc_json_span name = dc_span_member(volume, "name");
        const struct dc_json_span read_only =
            dc_span_member(dc_span_member(volume, "persistentVolumeClaim"), "readOnly");

        cost += DC_MAX(json_string_length(claim), (size_t)NAME_COST);
        r->failed |= json_object_setn_new(volumes, name.at ? name.at : "", name.len,
                                          json_pack("{so sb}", "claim", claim, "readOnly",
                                                    dc_span_is_true(read_only))) != 0;
    }
    return cost <= NAMES_MAX ? dc_steal(volumes) : NULL;
}

/*
 * Set "reads" or "writes" on each volume in a list of volumeMounts or volumeDevices. Devices
 * have no readOnly field, so they count as written.
 */
static void record_volume_access(struct pod_parser *r, json_t *volumes,
                                 struct dc_json_span uses)
{
    for (struct dc_json_span use = {0}; dc_span_next(uses, &use);) {
        const struct dc_json_span name = dc_span_member(use, "name");
        json_t *volume = name.at ? json_object_getn(volumes, name.at, name.len) : NULL;

        if (volume)
            put_value(r, volume,
                      dc_span_is_true(dc_span_member(use, "readOnly")) ? "reads" : "writes",
                      json_true());
    }
}

static void record_container_access(struct pod_parser *r, json_t *volumes)
{
    static const char *const lists[] = {"containers", "initContainers", "ephemeralContainers"};

    for (size_t i = 0; i < DC_LEN(lists); i++) {
        const struct dc_json_span all = dc_span_member(r->spec, lists[i]);

        for (struct dc_json_span container = {0}; dc_span_next(all, &container);) {
            record_volume_access(r, volumes, dc_span_member(container, "volumeMounts"));
            record_volume_access(r, volumes, dc_span_member(container, "volumeDevices"));
        }
    }
}

/*
 * Whether the volume is declared read-only, or all its mounts are. See makeMounts() and
 * makeBlockVolumes() in pkg/kubelet/kubelet_pods.go. Neither the access modes nor the PV's own
 * readOnly field make the kubelet mount a volume read-only.
 */
static bool is_read_only(const json_t *volume)
{
    return dc_json_bool(volume, "readOnly") ||
           (dc_json_bool(volume, "reads") && !dc_json_bool(volume, "writes"));
}

static void put_claims(struct pod_parser *r, json_t *spec, json_t *volumes)
{
    json_t *claims = volumes ? json_array() : json_pack("[s]", DC_ANY_CLAIM);
    json_t *written = json_copy(claims), *volume;
    const char *name;

    if (json_object_size(volumes) > 0)
        record_container_access(r, volumes);
    json_object_foreach (volumes, name, volume) {
        json_t *claim = json_object_get(volume, "claim");

        json_array_append(claims, claim);
        if (!is_read_only(volume))
            json_array_append(written, claim);
    }
    put_value(r, spec, "claims", claims);
    put_value(r, spec, "written", written);
}

json_t *dc_list_read_only_claims(struct dc_json_span pod)
{
    struct pod_parser r = {.metadata = dc_span_member(pod, "metadata"),
                           .spec = dc_span_member(pod, "spec")};
    dc_autojson json_t *volumes = read_volumes(&r), *spec = json_object();
    json_t *names = json_array(), *claim;
    size_t i;

    put_claims(&r, spec, volumes);
    json_array_foreach (r.failed ? NULL : json_object_get(spec, "claims"), i, claim)
        if (!dc_json_strings_contain(json_object_get(spec, "written"),
                                     json_string_value(claim)))
            json_array_append(names, claim);
    return names;
}

static void add_claim_keys(const json_t *pod, struct dc_keys *ret)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.claims"), i, claim)
        ret->add(ret, dc_namespace(pod), json_string_value(claim));
}

const struct dc_index dc_pods_by_claim = {DC_KUBE_POD, add_claim_keys};

/* --- Other fields --- */

static json_t *read_basic_fields(struct pod_parser *r)
{
    static const char *const keys[] = {"name", "namespace", "uid", "resourceVersion",
                                       "deletionTimestamp"};
    json_t *pod = json_pack("{s{} s{} s{}}", "metadata", "spec", "status");

    for (size_t i = 0; i < DC_LEN(keys); i++)
        copy_member(r, json_object_get(pod, "metadata"), r->metadata, keys[i]);
    copy_member(r, json_object_get(pod, "spec"), r->spec, "nodeName");
    copy_member(r, json_object_get(pod, "status"), r->status, "phase");
    return pod;
}

/*
 * Copy the fields that the controller needs of an agent pod. Keep them few, since each node has
 * one.
 */
static void add_agent(struct pod_parser *r, json_t *pod)
{
    const struct dc_json_span conditions = dc_span_member(r->status, "conditions");
    json_t *status = json_object_get(pod, "status");

    copy_member(r, json_object_get(pod, "metadata"), r->metadata, "creationTimestamp");
    copy_member(r, json_object_get(pod, "spec"), r->spec, "serviceAccountName");
    copy_member(r, status, r->status, "podIP");
    for (struct dc_json_span each = {0}; dc_span_next(conditions, &each);)
        if (dc_span_is(dc_span_member(each, "type"), "Ready") &&
            dc_span_is(dc_span_member(each, "status"), "True"))
            put_value(r, status, "conditions",
                      json_pack("[{ss ss}]", "type", "Ready", "status", "True"));
}

static void copy_label_or_annotation(struct pod_parser *r, json_t *pod, const char *list,
                                     const char *key)
{
    copy_member(r, dc_json_object_at(json_object_get(pod, "metadata"), list),
                dc_span_member(r->metadata, list), key);
}

static void add_server_fields(struct pod_parser *r, json_t *pod)
{
    const struct dc_json_span containers = dc_span_member(r->spec, "containers");

    add_agent(r, pod);
    copy_label_or_annotation(r, pod, "labels", "app.kubernetes.io/name");
    for (struct dc_json_span each = {0}; dc_span_next(containers, &each);) {
        json_t *container = json_object();

        copy_member(r, container, each, "ports");
        dc_json_append(json_object_get(pod, "spec"), "containers", container);
    }
}

static bool mounts_bundle_secret(struct dc_json_span volumes)
{
    static const char prefix[] = "\"" DC_BUNDLE_SECRET_PREFIX;

    for (struct dc_json_span volume = {0}; dc_span_next(volumes, &volume);) {
        const struct dc_json_span name =
            dc_span_member(dc_span_member(volume, "secret"), "secretName");

        if (name.len > strlen(prefix) && memcmp(name.at, prefix, strlen(prefix)) == 0)
            return true;
    }
    return false;
}

static void add_bundled_agent(struct pod_parser *r, json_t *pod)
{
    const struct dc_json_span annotations = dc_span_member(r->metadata, "annotations");
    const struct dc_json_span volumes = dc_span_member(r->spec, "volumes");

    add_agent(r, pod);
    copy_label_or_annotation(r, pod, "labels", DC_LABEL_BUNDLE);
    if (mounts_bundle_secret(volumes))
        (void)dc_json_put(json_object_get(pod, "spec"), "mountsBundleSecret", json_true());
    if (dc_span_member(annotations, DC_ANNOTATION_AGENT_PORT).len < sizeof "\"65535\"")
        copy_label_or_annotation(r, pod, "annotations", DC_ANNOTATION_AGENT_PORT);
}

/*
 * Whether the pod may contain an agent bundled with a CSI driver. Such a pod needs a hostPath
 * for kubelet's directory, which Pod Security denies to tenants.
 */
static bool may_be_bundled(const struct pod_parser *r)
{
    if (!dc_span_member(dc_span_member(r->metadata, "labels"), DC_LABEL_BUNDLE).at)
        return false;
    const struct dc_json_span volumes = dc_span_member(r->spec, "volumes");

    for (struct dc_json_span volume = {0}; dc_span_next(volumes, &volume);)
        if (dc_span_member(volume, "hostPath").at)
            return true;
    return false;
}

/* --- Reader pods --- */

static bool may_be_reader(const struct pod_parser *r)
{
    const struct dc_json_span name = dc_span_member(r->metadata, "name");
    const size_t length = strlen("\"" DC_READER_PREFIX);

    return name.len > length && memcmp(name.at, "\"" DC_READER_PREFIX, length) == 0 &&
           dc_span_is(
               dc_span_member(dc_span_member(r->metadata, "labels"), "app.kubernetes.io/name"),
               DC_READER_APP) &&
           r->spec.len <= READER_MAX;
}

static void add_reader_fields(struct pod_parser *r, json_t *pod)
{
    static const char *const keys[] = {"containers", "volumes", "securityContext",
                                       "imagePullSecrets"};

    copy_member(r, json_object_get(pod, "metadata"), r->metadata, "creationTimestamp");
    copy_label_or_annotation(r, pod, "annotations", DC_ANNOTATION_READER_REQUEST);
    copy_label_or_annotation(r, pod, "annotations", DC_ANNOTATION_TEMPLATE);
    for (size_t i = 0; i < DC_LEN(keys); i++)
        copy_member(r, json_object_get(pod, "spec"), r->spec, keys[i]);
    if (r->status.at && r->status.len <= READER_MAX)
        put_value(r, pod, "status", dc_span_parse(r->status));
    put_value(r, json_object_get(pod, "spec"), "isReader", json_true());
}

const char *dc_get_reader_anchor(const json_t *pod)
{
    return dc_json_bool(pod, "spec.isReader") &&
                   json_array_size(dc_json_at(pod, "spec.written")) == 0
               ? dc_name(pod) + strlen(DC_READER_PREFIX)
               : NULL;
}

/* --- Any pod --- */

bool dc_is_whole_pod(const json_t *pod)
{
    const char *manager = dc_json_label(pod, DC_LABEL_MANAGED_BY);

    return (manager && strcmp(manager, DC_CONTROLLER) == 0) ||
           dc_json_label(pod, DC_LABEL_EXPORT_UID);
}

static bool is_worker(struct dc_json_span labels)
{
    return dc_span_is(dc_span_member(labels, DC_LABEL_MANAGED_BY), DC_CONTROLLER) ||
           dc_span_member(labels, DC_LABEL_EXPORT_UID).at;
}

static bool is_agent_or_gateway(struct dc_json_span labels)
{
    const struct dc_json_span name = dc_span_member(labels, "app.kubernetes.io/name");

    return dc_span_is(name, "decant-node") || dc_span_is(name, "decant-gateway");
}

int dc_read_pod(const void *arg, struct dc_json_span text, json_t **ret, struct dc_err *err)
{
    const struct dc_runtime_config *config = arg;
    struct pod_parser r = {.metadata = dc_span_member(text, "metadata"),
                           .spec = dc_span_member(text, "spec")};
    const struct dc_json_span ns = dc_span_member(r.metadata, "namespace");
    const bool is_ours =
        !config || dc_span_is(ns, config->ns) || dc_span_is(ns, config->volumes_ns);
    /* Trust labels only in Decant's namespaces, since any user can set them. */
    const struct dc_json_span labels =
        is_ours ? dc_span_member(r.metadata, "labels") : (struct dc_json_span){0};
    const bool is_bundled = may_be_bundled(&r), is_reader = may_be_reader(&r);
    dc_autojson json_t *volumes = read_volumes(&r), *pod = NULL;

    if (is_worker(labels)) {
        if (dc_kube_parse(text.at, text.len, &pod, err) != 0)
            return -1;
        if (!r.spec.at)
            put_value(&r, pod, "spec", json_object());
    } else if (is_ours || is_bundled || is_reader || !volumes ||
               json_object_size(volumes) > 0) {
        r.status = dc_span_member(text, "status");
        pod = read_basic_fields(&r);
        if (is_agent_or_gateway(labels))
            add_server_fields(&r, pod);
        if (is_bundled)
            add_bundled_agent(&r, pod);
        if (is_reader)
            add_reader_fields(&r, pod);
    }
    if (pod)
        put_claims(&r, json_object_get(pod, "spec"), volumes);
    if (r.failed || !r.metadata.at)
        return dc_fail(err, DC_UNAVAILABLE, 0, "cannot parse a pod");
    *ret = dc_steal(pod);
    return 0;
}
