// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_spec.c - the Pod object of a reader (Kubernetes API reference
 * v1.36).
 *
 * As user 107, it meets the "restricted" Pod Security level. As root it meets "baseline", which
 * allows DAC_OVERRIDE but not DAC_READ_SEARCH. It has no fsGroup, with which the kubelet would
 * change the group of the user's files.
 */
#include "shared/reader_pod/reader_spec.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/sidecars.h"
#include "shared/worker_pod/mount_paths.h"
#include "shared/worker_pod/worker_pod.h"

#define TLS_VOLUME "decant-tls"
#define REQUIRED   "requiredDuringSchedulingIgnoredDuringExecution"

static bool is_block(const json_t *claim)
{
    return dc_json_text_is(claim, "spec.volumeMode", "Block");
}

/* --- The container --- */

static void add_missing_limits(json_t *container)
{
    dc_autojson json_t *usual = json_pack("{ss ss}", "cpu", "2", "memory", "256Mi");
    json_t *limits = dc_json_object_at(dc_json_object_at(container, "resources"), "limits");

    json_object_update_missing(limits, usual);
}

static json_t *make_container(const struct dc_reader_spec *spec)
{
    const json_t *worker =
        dc_find_worker_container(dc_json_at(spec->template, "template.spec"));
    const bool reads_files = spec->is_root && !is_block(spec->claim);
    json_t *container = json_pack(
        "{ss s[s] s[sos+o] s[{ss si}] s[{ss ss sb} {ss ss}] s{sb sb s{s[s] so*}}}", "name",
        DC_READER_APP, "command", "decant-node", "args", "--reader",
        json_sprintf("--listen=0.0.0.0:%d", DC_READER_PORT), "--tls-dir=", DC_POD_TLS_DIR,
        json_sprintf("--fill=%s", spec->request->transfer_id), "ports", "name", "fills",
        "containerPort", DC_READER_PORT, "volumeMounts", "name", TLS_VOLUME, "mountPath",
        DC_POD_TLS_DIR, "readOnly", true, "name", "decant-tmp", "mountPath", "/tmp",
        "securityContext", "allowPrivilegeEscalation", false, "readOnlyRootFilesystem", true,
        "capabilities", "drop", "ALL", "add",
        reads_files ? json_pack("[s]", "DAC_OVERRIDE") : NULL);

    dc_copy_member(container, worker, "image");
    dc_copy_member(container, worker, "imagePullPolicy");
    dc_copy_member(container, worker, "resources");
    if (spec->needs_limits)
        add_missing_limits(container);
    return container;
}

static void mount_source(json_t *container, const json_t *claim)
{
    if (is_block(claim)) {
        dc_json_append(container, "args", json_string("--volume=" DC_POD_SOURCE_BLOCK));
        dc_json_append(container, "volumeDevices",
                       json_pack("{ss ss}", "name", DC_WORKER_SOURCE_VOLUME, "devicePath",
                                 DC_POD_SOURCE_BLOCK));
    } else {
        dc_json_append(container, "args", json_string("--volume=" DC_POD_SOURCE_PATH));
        dc_json_append(container, "volumeMounts",
                       json_pack("{ss ss sb}", "name", DC_WORKER_SOURCE_VOLUME, "mountPath",
                                 DC_POD_SOURCE_PATH, "readOnly", true));
    }
}

/* --- The pod --- */

/* The Secret of an earlier pod may still await garbage collection, so each has its own name. */
static json_t *make_volumes(const struct dc_view *view, const struct dc_reader_spec *spec)
{
    return json_pack("[{ss s{so}} {ss s{}} {ss s{ss sb}}]", "name", TLS_VOLUME, "secret",
                     "secretName",
                     json_sprintf(DC_READER_PREFIX "%s-%" PRIx32, dc_uid(spec->anchor),
                                  (uint32_t)view->wall_ms),
                     "name", "decant-tmp", "emptyDir", "name", DC_WORKER_SOURCE_VOLUME,
                     "persistentVolumeClaim", "claimName", dc_name(spec->claim), "readOnly",
                     is_block(spec->claim) || !spec->request->replays_journal);
}

const char *dc_reader_get_secret_name(const json_t *pod)
{
    return dc_json_text_or_empty(
        dc_json_find(dc_json_at(pod, "spec.volumes"), "name", TLS_VOLUME), "secret.secretName");
}

static json_t *make_spec(const struct dc_view *view, const struct dc_reader_spec *spec)
{
    static const char *const placement[] = {"nodeSelector", "affinity", "tolerations",
                                            "priorityClassName", "imagePullSecrets"};
    const int user = spec->is_root ? 0 : DC_WORKER_UID;
    json_t *pod = json_pack(
        "{s[o] so ss sb sb si s{si si sb s{ss}}}", "containers", make_container(spec),
        "volumes", make_volumes(view, spec), "restartPolicy", "Never",
        "automountServiceAccountToken", false, "enableServiceLinks", false,
        "terminationGracePeriodSeconds", 5, "securityContext", "runAsUser", user, "runAsGroup",
        user, "runAsNonRoot", !spec->is_root, "seccompProfile", "type", "RuntimeDefault");

    if (spec->request->selinux_level)
        (void)dc_json_put(json_object_get(pod, "securityContext"), "seLinuxOptions",
                          json_pack("{ss}", "level", spec->request->selinux_level));
    for (size_t i = 0; i < DC_LEN(placement); i++)
        dc_copy_member(pod, dc_json_at(spec->template, "template.spec"), placement[i]);
    return pod;
}

/* The PVC is the owner, because kubectl drain needs --force for a pod without one. */
static json_t *make_metadata(const struct dc_reader_spec *spec)
{
    const json_t *theirs = dc_json_at(spec->template, "template.metadata");
    json_t *meta = json_pack("{so ss s[o]}", "name",
                             json_sprintf(DC_READER_PREFIX "%s", dc_uid(spec->anchor)),
                             "namespace", dc_namespace(spec->claim), "ownerReferences",
                             dc_owner_ref(DC_KUBE_PVC, spec->claim, false));
    char hash[DC_WORKER_HASH_SIZE];

    dc_copy_member(meta, theirs, "labels");
    dc_copy_member(meta, theirs, "annotations");
    json_t *labels = dc_json_object_at(meta, "labels");
    json_t *annotations = dc_json_object_at(meta, "annotations");

    dc_worker_hash_template(spec->template, hash);
    dc_json_put(labels, "app.kubernetes.io/name", json_string(DC_READER_APP));
    dc_json_put(labels, DC_LABEL_NO_BACKUP, json_string("true"));
    dc_json_put(annotations, DC_ANNOTATION_TEMPLATE, json_string(hash));
    dc_copy_member(annotations, dc_json_at(spec->anchor, "metadata.annotations"),
                   DC_ANNOTATION_READER_REQUEST);
    dc_opt_out_of_meshes(meta);
    return meta;
}

/* --- Placement --- */

/* Returns a node selector term that demands what both do, or NULL if `a` is not an object. */
static json_t *join_terms(const json_t *a, const json_t *b)
{
    dc_autojson json_t *joined = a ? json_deep_copy(a) : json_object();
    const char *key;
    json_t *requirements, *each;
    size_t i;

    json_object_foreach ((json_t *)(uintptr_t)b, key, requirements)
        json_array_foreach (requirements, i, each)
            if (!dc_json_append(joined, key, json_deep_copy(each)))
                return NULL;
    return dc_steal(joined);
}

/* Narrows the pod's node affinity to nodes that also match one of `terms`. */
static bool require_one_of(json_t *pod, const json_t *terms)
{
    json_t *affinity = dc_json_object_at(json_object_get(pod, "spec"), "affinity");
    json_t *required = dc_json_object_at(dc_json_object_at(affinity, "nodeAffinity"), REQUIRED);
    const json_t *ours = json_object_get(required, "nodeSelectorTerms"), *term;
    dc_autojson json_t *all = json_array();
    size_t i;

    for (size_t k = 0; k < DC_MAX(json_array_size(ours), (size_t)1); k++)
        json_array_foreach (terms, i, term)
            if (json_array_append_new(all, join_terms(json_array_get(ours, k), term)) != 0)
                return false;
    return dc_json_put(required, "nodeSelectorTerms", dc_steal(all));
}

static bool is_multi_node(const json_t *claim)
{
    const json_t *mode;
    size_t i;

    json_array_foreach (dc_json_at(claim, "spec.accessModes"), i, mode)
        if (strstr(json_string_value(mode), "Many"))
            return true;
    return false;
}

/*
 * Returns a scheduled user of the PVC that is not terminating, preferably on `node`, or NULL.
 */
static const json_t *find_staying_user(struct dc_view *view, const json_t *claim,
                                       const char *node)
{
    const json_t *pods =
        dc_view_find(view, &dc_pods_by_claim, dc_namespace(claim), dc_name(claim));
    const json_t *pod, *found = NULL;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_pod_runs(pod) && !dc_json_is_deleting(pod) && !dc_get_reader_anchor(pod) &&
            (!found || dc_json_text_is(pod, "spec.nodeName", node)))
            found = pod;
    return found;
}

bool dc_reader_holds_volume_back(struct dc_view *view, const json_t *pod, const json_t *claim)
{
    const char *node = dc_json_text_or_empty(pod, "spec.nodeName");
    const json_t *user = find_staying_user(view, claim, node);

    return node[0] && json_array_size(dc_json_at(pod, "spec.claims")) > 0 && user &&
           !dc_json_text_is(user, "spec.nodeName", node) && !is_multi_node(claim);
}

/* The scheduler does not know that a ReadWriteOnce volume is attached to one node only. */
static bool join_other_pods(struct dc_view *view, json_t *pod, const json_t *claim)
{
    const json_t *other = find_staying_user(view, claim, "");

    if (!other)
        other = dc_find_pod_mounting_claim(view, dc_namespace(claim), dc_name(claim));
    if (!other || is_multi_node(claim))
        return true;
    dc_autojson json_t *terms =
        json_pack("[{s[{ss ss s[s]}]}]", "matchFields", "key", "metadata.name", "operator",
                  "In", "values", dc_json_str(other, "spec.nodeName"));

    return terms && require_one_of(pod, terms);
}

/* A trial runs where the reader would, since nodes differ in the images that they can pull. */
static bool replace_volume_with_affinity(struct dc_view *view, json_t *pod, const json_t *claim)
{
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const json_t *terms = dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms");
    json_t *volumes = dc_json_at(pod, "spec.volumes");

    return json_array_remove(volumes, json_array_size(volumes) - 1) == 0 &&
           (!terms || require_one_of(pod, terms));
}

json_t *dc_reader_make_pod(struct dc_view *view, const struct dc_reader_spec *spec)
{
    dc_autojson json_t *pod =
        json_pack("{ss ss so so}", "apiVersion", "v1", "kind", "Pod", "metadata",
                  make_metadata(spec), "spec", make_spec(view, spec));

    if (!pod || !dc_worker_place(view, pod))
        return NULL;
    if (spec->request->is_trial)
        return replace_volume_with_affinity(view, pod, spec->claim) ? dc_steal(pod) : NULL;
    mount_source(dc_find_worker_container(json_object_get(pod, "spec")), spec->claim);
    return join_other_pods(view, pod, spec->claim) ? dc_steal(pod) : NULL;
}
