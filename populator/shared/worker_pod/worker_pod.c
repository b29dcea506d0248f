// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_pod.c - builds worker pods and their Secrets (Kubernetes API
 * reference v1.36).
 *
 * The administrator's PodTemplate provides the image, resources, priority and placement. This
 * file adds the PVC, the certificate and the security context. Pods meet the "restricted" Pod
 * Security level unless they need root: block devices belong to root unless the container
 * runtime changes their owner, and only root can set the owners of files.
 */
#include "shared/worker_pod/worker_pod.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/crypto/signed_token.h"
#include "base/num.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "plan/shared_worker.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/certs/certs.h"
#include "runtime/process/runtime.h"
#include "runtime/sidecars.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/worker_pod/mount_paths.h"

#define BLOCK_PATH  "/dev/decant-volume"
#define VOLUME_PATH "/volume"
/* A worker for several PVCs has its volumes here, each named by its temporary PVC's UID. */
#define BLOCKS_PATH  "/dev/decant-volumes"
#define VOLUMES_PATH "/volumes"

const char *dc_worker_secret_name(const char *temporary_pvc_uid, int64_t generation,
                                  char ret[DC_WORKER_SECRET_SIZE])
{
    (void)snprintf(ret, DC_WORKER_SECRET_SIZE, "worker-%.*s-%" PRId64, DC_UID_SIZE - 1,
                   temporary_pvc_uid, generation);
    return ret;
}

const char *dc_source_pod_name(const char *uid, char ret[DC_SOURCE_POD_NAME_SIZE])
{
    (void)snprintf(ret, DC_SOURCE_POD_NAME_SIZE, "lend-%.*s", DC_UID_SIZE - 1, uid);
    return ret;
}

const json_t *dc_worker_template(struct dc_view *view)
{
    return dc_view_get(view, DC_KUBE_PODTEMPLATE, view->config->ns, DC_WORKER_TEMPLATE);
}

void dc_worker_hash_template(const json_t *template, char ret[DC_WORKER_HASH_SIZE])
{
    dc_autofree char *text = dc_json_text(json_object_get(template, "template"));
    char hex[DC_SHA256_HEX];
    struct dc_err ignored = {0};

    ret[0] = '\0';
    if (text && dc_sha256_hex(text, strlen(text), hex, &ignored) == 0)
        (void)snprintf(ret, DC_WORKER_HASH_SIZE, "%.16s", hex);
}

/* --- JSON helpers --- */

/* Sets a key unless the PodTemplate has set it. Takes ownership of `value`. */
static void set_default(json_t *object, const char *key, json_t *value)
{
    if (json_object_get(object, key))
        json_decref(value);
    else
        dc_json_put(object, key, value);
}

/*
 * Gets the host name by which decant-gateway finds and authenticates an Upload's worker.
 * Returns false for other sources.
 */
static bool get_upload_host(const json_t *temporary_pvc, char ret[DC_UPLOAD_HOST_SIZE])
{
    dc_autojson json_t *used = NULL;
    struct dc_err ignored = {0};
    char upload[512];

    if (dc_temporary_pvc_source(temporary_pvc, &used, &ignored) != 0 ||
        !dc_json_text_is(used, "kind", "Upload"))
        return false;
    const char *ns = dc_json_label(temporary_pvc, DC_LABEL_CLAIM_NS);
    (void)snprintf(upload, sizeof upload, "%s/%s", ns ? ns : "",
                   dc_json_text_or_empty(used, "name"));
    return dc_upload_host(upload, ret, &ignored) == 0;
}

/* --- The security context --- */

/*
 * Returns whether the template requires a non-root user. The container runtime is then assumed
 * to make block devices accessible to that user.
 */
static bool forbids_root(const json_t *context)
{
    return dc_json_bool(context, "runAsNonRoot") || dc_json_int(context, "runAsUser") > 0;
}

static bool runs_as_root(const struct dc_worker_spec *spec, const json_t *pod)
{
    return !forbids_root(json_object_get(pod, "securityContext")) &&
           (spec->block || spec->archive || spec->source_pv);
}

bool dc_worker_has_fs_group(const json_t *template)
{
    const json_t *context = dc_json_at(template, "template.spec.securityContext");

    return forbids_root(context) || json_object_get(context, "fsGroup");
}

static bool is_block(const json_t *volume)
{
    return dc_json_text_is(volume, "spec.volumeMode", "Block");
}

/*
 * Returns whether to mount the source writable for journal replay. An fsGroup prevents this,
 * except in a pod that only serves the source and so can drop its fsGroup.
 */
static bool has_writable_source(const struct dc_worker_spec *spec)
{
    return spec->replays_journal && !is_block(spec->source_pv) &&
           (spec->serves_source || !dc_worker_has_fs_group(spec->template));
}

/*
 * Turns the fsGroup into a supplemental group, so that the kubelet does not change file
 * ownership.
 */
static void drop_fs_group(json_t *pod)
{
    json_t *context = json_object_get(pod, "securityContext");
    json_t *group = json_object_get(context, "fsGroup");

    if (group)
        dc_json_append(context, "supplementalGroups", json_incref(group));
    (void)json_object_del(context, "fsGroup");
}

static void secure_pod(json_t *pod, bool root)
{
    json_t *context = dc_json_object_at(pod, "securityContext");
    json_int_t uid = root ? 0 : DC_WORKER_UID;

    set_default(context, "seccompProfile", json_pack("{ss}", "type", "RuntimeDefault"));
    set_default(context, "runAsUser", json_integer(uid));
    set_default(context, "runAsGroup", json_integer(uid));
    /* The template may ask for root too. The kubelet would refuse that with runAsNonRoot. */
    if (dc_json_int(context, "runAsUser") == 0)
        return;
    dc_json_put(context, "runAsNonRoot", json_true());
    set_default(context, "fsGroup", json_integer(DC_WORKER_UID));
    set_default(context, "fsGroupChangePolicy", json_string("OnRootMismatch"));
}

/*
 * Returns the last value of an option in the container's arguments, or `usual` if it is absent.
 */
static const char *get_option(const json_t *container, const char *option, const char *usual)
{
    const json_t *args = json_object_get(container, "args"), *item;
    const char *value = usual;
    size_t i;

    json_array_foreach (args, i, item) {
        const char *arg = json_is_string(item) ? json_string_value(item) : "";
        const char *next = json_string_value(json_array_get(args, i + 1));

        if (strncmp(arg, option, strlen(option)) != 0)
            continue;
        arg += strlen(option);
        if (arg[0] == '=')
            value = arg + 1;
        else if (arg[0] == '\0' && next)
            value = next;
    }
    return value;
}

/*
 * Returns the minimal capabilities, all within the "baseline" Pod Security level. They let the
 * worker access other users' files and set owners, modes and attributes, and let the sandbox
 * chroot into the volume.
 */
static json_t *make_capabilities(const json_t *container, const struct dc_worker_spec *spec,
                                 bool root)
{
    const bool uses_sandbox =
        strcmp(get_option(container, "--confinement", "auto"), "off") != 0;

    if (root && spec->image[0]) /* Disks in container images belong to QEMU's user. */
        return json_pack("{s[s] s[s]}", "drop", "ALL", "add", "DAC_OVERRIDE");
    if (!root || !(spec->archive || spec->source_pv))
        return json_pack("{s[s]}", "drop", "ALL");
    return json_pack("{s[s] s[ssssss*s*]}", "drop", "ALL", "add", "CHOWN", "DAC_OVERRIDE",
                     "FOWNER", "FSETID", "SETFCAP",
                     spec->source_pv || spec->device_nodes ? "MKNOD" : NULL,
                     uses_sandbox ? "SYS_CHROOT" : NULL);
}

/*
 * Returns whether the state directory, which holds the journal and temporary qcow2 data, is on
 * a mounted volume.
 */
static bool has_state_volume(const json_t *container)
{
    const char *dir = get_option(container, "--state-dir", "/var/lib/decant");
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(container, "volumeMounts"), i, item) {
        const char *mount = dc_json_text_or_empty(item, "mountPath");

        if (dc_path_is_under(dir, mount, strlen(mount)))
            return true;
    }
    return false;
}

static void secure_container(json_t *container, const struct dc_worker_spec *spec, bool root)
{
    json_t *context = dc_json_object_at(container, "securityContext");

    set_default(context, "allowPrivilegeEscalation", json_false());
    set_default(context, "readOnlyRootFilesystem", json_boolean(has_state_volume(container)));
    set_default(context, "capabilities", make_capabilities(container, spec, root));
}

/* --- The pod --- */

/*
 * Adds a PVC to the pod as the block device `device` or, if that is NULL, mounted at `path`.
 * `read_only` applies to the pod's volume, and so reaches the CSI driver.
 */
static void add_claim(json_t *pod, json_t *container, const char *volume, const char *claim,
                      const char *device, const char *path, bool read_only)
{
    json_t *use = device
                      ? json_pack("{ss ss}", "name", volume, "devicePath", device)
                      : json_pack("{ss ss so*}", "name", volume, "mountPath", path, "readOnly",
                                  strcmp(path, DC_POD_SOURCE_PATH) == 0 ? json_true() : NULL);

    dc_json_append(container, device ? "volumeDevices" : "volumeMounts", use);
    dc_json_append(pod, "volumes",
                   json_pack("{ss s{ss sb}}", "name", volume, "persistentVolumeClaim",
                             "claimName", claim, "readOnly", read_only));
}

static const char *get_claim_uid(const struct dc_worker_spec *spec)
{
    const char *of = dc_json_label(spec->temporary_pvc, DC_LABEL_CLAIM_UID);

    return of ? of : "";
}

static const char *get_temporary_pvc_name(const struct dc_worker_spec *spec)
{
    return dc_json_text_or_empty(spec->temporary_pvc, "metadata.name");
}

/* Adds the volume with index `i` to a worker that populates several PVCs. */
static void add_shared_volume(json_t *pod, json_t *container, const struct dc_worker_spec *spec,
                              const json_t *temporary_pvc, size_t i)
{
    const char *uid = dc_json_text_or_empty(temporary_pvc, "metadata.uid");
    char path[sizeof BLOCKS_PATH + DC_UID_SIZE + 1], name[32];

    (void)snprintf(name, sizeof name, "decant-volume-%zu", i);
    (void)snprintf(path, sizeof path, "%s/%s", spec->block ? BLOCKS_PATH : VOLUMES_PATH, uid);
    add_claim(pod, container, name, dc_json_text_or_empty(temporary_pvc, "metadata.name"),
              spec->block ? path : NULL, path, false);
}

static void add_shared_volumes(json_t *pod, json_t *container,
                               const struct dc_worker_spec *spec)
{
    const json_t *temporary_pvc;
    size_t i;

    add_shared_volume(pod, container, spec, spec->temporary_pvc, 0);
    json_array_foreach (spec->additional_pvcs, i, temporary_pvc)
        add_shared_volume(pod, container, spec, temporary_pvc, i + 1);
}

/* Adds the target volume if this pod writes it, and the source volume if this pod reads it. */
static void add_volumes(json_t *pod, json_t *container, const struct dc_worker_spec *spec)
{
    bool reads = spec->source_pv && (spec->serves_source || !spec->two_pods);
    const char *device = reads && is_block(spec->source_pv) ? DC_POD_SOURCE_BLOCK : NULL;
    char source[DC_SHARED_SNAPSHOT_NAME_SIZE];
    const char *claim = spec->source_claim;

    if (!claim)
        claim = spec->serves_volume_export ? get_temporary_pvc_name(spec)
                                           : dc_copy_source_name(get_claim_uid(spec), source);
    if (spec->additional_pvcs) {
        add_shared_volumes(pod, container, spec);
        return;
    }
    if (!spec->serves_source)
        add_claim(pod, container, "decant-volume", get_temporary_pvc_name(spec),
                  spec->block ? BLOCK_PATH : NULL, VOLUME_PATH, false);
    if (!reads)
        return;
    dc_json_append(container, "args",
                   json_sprintf("--%s=%s", spec->serves_source ? "volume" : "source-volume",
                                device ? device : DC_POD_SOURCE_PATH));
    add_claim(pod, container, DC_WORKER_SOURCE_VOLUME, claim, device, DC_POD_SOURCE_PATH,
              !device && !has_writable_source(spec));
}

static void add_tls(json_t *pod, json_t *container, const char *secret)
{
    /* The files of a Secret volume belong to root and to the fsGroup. */
    bool is_readable = dc_json_at(pod, "securityContext.fsGroup") ||
                       dc_json_int(pod, "securityContext.runAsUser") == 0;

    dc_json_append(container, "volumeMounts",
                   json_pack("{ss ss sb}", "name", "decant-tls", "mountPath", DC_POD_TLS_DIR,
                             "readOnly", 1));
    dc_json_append(pod, "volumes",
                   json_pack("{ss s{ss si}}", "name", "decant-tls", "secret", "secretName",
                             secret, "defaultMode", is_readable ? 0400 : 0444));
}

static void add_shared_args(json_t *container, const char *volumes_option)
{
    dc_json_append(container, "args", json_string("--worker"));
    dc_json_append(container, "args", json_string(volumes_option));
    dc_json_append(container, "args", json_string("--tls-dir=" DC_POD_TLS_DIR));
}

static void add_args(json_t *container, const struct dc_worker_spec *spec)
{
    const char *id = spec->serves_volume_export
                         ? get_temporary_pvc_name(spec)
                         : dc_json_text_or_empty(spec->temporary_pvc, "metadata.uid");
    const char *volume = spec->block ? "--volume=" BLOCK_PATH : "--volume=" VOLUME_PATH;

    if (spec->additional_pvcs) {
        add_shared_args(container,
                        spec->block ? "--volumes=" BLOCKS_PATH : "--volumes=" VOLUMES_PATH);
        return;
    }
    dc_json_append(container, "args", json_string("--worker"));
    if (!spec->serves_volume_export || spec->source_pv)
        dc_json_append(container, "args", json_string(spec->serves_source ? "--lend" : volume));
    dc_json_append(container, "args", json_sprintf("--fill=%s", id));
    dc_json_append(container, "args", json_string("--tls-dir=" DC_POD_TLS_DIR));
}

/*
 * Makes the temporary PVC the owner, so that the pod is garbage-collected even if Decant is
 * down. It is a controller reference because an evicted worker is replaced, and kubectl drain
 * needs --force for unmanaged pods (kubectl v0.36, pkg/drain).
 */
static json_t *make_owners(const json_t *temporary_pvc)
{
    return json_pack("[o]", dc_owner_ref(DC_KUBE_PVC, temporary_pvc, false));
}

/*
 * Makes all of the pod's temporary PVCs its owners, so that it is deleted with the last of
 * them.
 */
static json_t *make_all_owners(const struct dc_worker_spec *spec)
{
    json_t *owners = make_owners(spec->temporary_pvc);
    const json_t *temporary_pvc;
    size_t i;

    /* Only one owner can be the controller. */
    json_array_foreach (spec->additional_pvcs, i, temporary_pvc)
        json_array_append_new(owners, dc_plain_owner_ref(DC_KUBE_PVC, temporary_pvc));
    return owners;
}

/* Annotates a shared worker with the space-separated UIDs of the PVCs that it populates. */
static bool annotate_shared_pvcs(json_t *annotations, const struct dc_worker_spec *spec)
{
    char all[DC_SHARED_WORKER_MAX * DC_UID_SIZE];
    const json_t *temporary_pvc;
    size_t i, used;

    if (!spec->additional_pvcs)
        return true;
    used = (size_t)snprintf(all, sizeof all, "%s", get_claim_uid(spec));
    json_array_foreach (spec->additional_pvcs, i, temporary_pvc) {
        const char *uid = dc_json_label(temporary_pvc, DC_LABEL_CLAIM_UID);

        if (used < sizeof all)
            used += (size_t)snprintf(all + used, sizeof all - used, " %s", uid ? uid : "");
    }
    return used < sizeof all && dc_json_put(annotations, DC_ANNOTATION_FOR, json_string(all));
}

static void add_labels(json_t *labels, const struct dc_worker_spec *spec)
{
    const json_t *from = dc_json_at(spec->temporary_pvc, "metadata.labels");

    dc_copy_member(labels, from, DC_LABEL_CLAIM_NS);
    dc_copy_member(labels, from, DC_LABEL_CLAIM_NAME);
    dc_copy_member(labels, from, DC_LABEL_CLAIM_UID);
    dc_copy_member(labels, from, DC_LABEL_EXPORT_UID);
    dc_json_put(labels, DC_LABEL_TEMPORARY_PVC_UID, json_string(dc_uid(spec->temporary_pvc)));
    dc_json_put(labels, DC_LABEL_GENERATION, json_sprintf("%" PRId64, spec->generation));
}

/* Builds the metadata that all worker pods have, or returns NULL if the template's is bad. */
static json_t *make_common_metadata(const json_t *template, const char *ns, const char *name)
{
    const json_t *from = dc_json_at(template, "template.metadata");
    dc_autojson json_t *meta =
        json_pack("{ss ss s{} s{}}", "name", name, "namespace", ns, "labels", "annotations");
    char hash[DC_WORKER_HASH_SIZE];

    dc_worker_hash_template(template, hash);
    dc_copy_member(meta, from, "labels");
    dc_copy_member(meta, from, "annotations");
    json_t *labels = json_object_get(meta, "labels");
    json_t *annotations = json_object_get(meta, "annotations");

    if (!json_is_object(labels) || !json_is_object(annotations))
        return NULL;
    set_default(labels, "app.kubernetes.io/name", json_string(DC_WORKER_TEMPLATE));
    dc_json_put(labels, DC_LABEL_MANAGED_BY, json_string(DC_CONTROLLER));
    dc_json_put(labels, DC_LABEL_NO_BACKUP, json_string("true"));
    dc_json_put(annotations, DC_ANNOTATION_TEMPLATE, json_string(hash));
    dc_opt_out_of_meshes(meta);
    return dc_steal(meta);
}

/* Builds the part of a Pod that all workers have. Returns NULL on failure. */
static json_t *instantiate_template(const json_t *template, const char *ns, const char *name,
                                    struct dc_err *err)
{
    dc_autojson json_t *pod = json_deep_copy(dc_json_at(template, "template.spec"));

    if (!json_is_object(dc_find_worker_container(pod))) {
        (void)dc_fail(
            err, DC_BAD_INPUT, 0,
            "PodTemplate " DC_WORKER_TEMPLATE
            " has no container; apply deploy/worker, or upgrade the chart, to restore it");
        return NULL;
    }
    /* With OnFailure, the kubelet restarts a killed container in the same pod. */
    dc_json_put(pod, "restartPolicy", json_string("OnFailure"));
    dc_json_put(pod, "automountServiceAccountToken", json_false());
    set_default(pod, "enableServiceLinks", json_false());
    json_t *made = json_pack("{ss ss so sO}", "apiVersion", "v1", "kind", "Pod", "metadata",
                             make_common_metadata(template, ns, name), "spec", pod);
    if (!made)
        (void)dc_fail(err, DC_BAD_INPUT, 0,
                      "the labels or annotations of PodTemplate " DC_WORKER_TEMPLATE
                      " are not a map");
    return made;
}

static void add_metadata(json_t *meta, const struct dc_worker_spec *spec)
{
    dc_json_put(meta, "ownerReferences", make_all_owners(spec));
    add_labels(json_object_get(meta, "labels"), spec);
    dc_json_put(
        json_object_get(meta, "annotations"), DC_ANNOTATION_CLAIM,
        json_string(dc_json_annotation_or_empty(spec->temporary_pvc, DC_ANNOTATION_CLAIM)));
}

static void add_upload_hostname(json_t *pod, const struct dc_worker_spec *spec)
{
    char host[DC_UPLOAD_HOST_SIZE];

    if (!get_upload_host(spec->temporary_pvc, host))
        return;
    dc_json_put(pod, "hostname", json_string(host));
    dc_json_put(pod, "subdomain", json_string(DC_WORKER_SERVICE));
}

static int add_spec(json_t *pod, const struct dc_worker_spec *spec, struct dc_err *err)
{
    json_t *container = dc_find_worker_container(pod);
    bool root = runs_as_root(spec, pod);
    char secret[DC_WORKER_SECRET_SIZE];

    dc_worker_secret_name(dc_uid(spec->temporary_pvc), spec->generation, secret);
    secure_pod(pod, root);
    if (spec->serves_source && has_writable_source(spec))
        drop_fs_group(pod);
    secure_container(container, spec, root);
    add_args(container, spec);
    add_upload_hostname(pod, spec);
    add_volumes(pod, container, spec);
    if (spec->image[0] && !dc_worker_add_image(pod, container, spec))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the image's name is not valid UTF-8, or the nodeSelector of "
                       "PodTemplate " DC_WORKER_TEMPLATE " is not a map");
    add_tls(pod, container, secret);
    return 0;
}

int dc_worker_make_pod(const struct dc_worker_spec *spec, json_t **ret, struct dc_err *err)
{
    char source_pod[DC_SOURCE_POD_NAME_SIZE];
    const char *name = spec->serves_source && !spec->serves_volume_export
                           ? dc_source_pod_name(get_claim_uid(spec), source_pod)
                           : get_temporary_pvc_name(spec);
    dc_autojson json_t *pod =
        instantiate_template(spec->template, dc_namespace(spec->temporary_pvc), name, err);

    if (!pod)
        return -1;
    add_metadata(json_object_get(pod, "metadata"), spec);
    if (!annotate_shared_pvcs(dc_json_at(pod, "metadata.annotations"), spec))
        return dc_fail(err, DC_INTERNAL, 0, "too many PVCs share worker pod %s", name);
    if (add_spec(json_object_get(pod, "spec"), spec, err) != 0)
        return -1;
    *ret = dc_steal(pod);
    return 0;
}

/* --- Probe pods --- */

/*
 * A probe pod is a worker whose directory of volumes is empty, so it rejects every fill. Unlike
 * an emptyDir, an empty downwardAPI volume does not block kubectl drain.
 */
static void add_probe_spec(json_t *pod, const char *secret)
{
    json_t *container = dc_find_worker_container(pod);

    secure_pod(pod, false);
    secure_container(container, &(struct dc_worker_spec){0}, false);
    add_shared_args(container, "--volumes=" VOLUMES_PATH);
    dc_json_append(container, "volumeMounts",
                   json_pack("{ss ss}", "name", "decant-empty", "mountPath", VOLUMES_PATH));
    dc_json_append(pod, "volumes",
                   json_pack("{ss s{}}", "name", "decant-empty", "downwardAPI"));
    add_tls(pod, container, secret);
}

int dc_worker_make_probe_pod(const struct dc_probe_pod_spec *spec, json_t **ret,
                             struct dc_err *err)
{
    dc_autojson json_t *pod =
        instantiate_template(spec->template, spec->volumes_ns, spec->name, err);
    json_t *labels = dc_json_at(pod, "metadata.labels");

    if (!pod)
        return -1;
    dc_json_put(labels, DC_LABEL_CLAIM_NS, json_string(spec->source_ns));
    dc_json_put(labels, DC_LABEL_TEMPORARY_PVC_UID, json_string(spec->name));
    if (spec->owner)
        dc_json_append(json_object_get(pod, "metadata"), "ownerReferences",
                       dc_owner_ref(DC_KUBE_NAMESPACE, spec->owner, false));
    add_probe_spec(json_object_get(pod, "spec"), spec->name);
    *ret = dc_steal(pod);
    return 0;
}

/* --- Certificates --- */

struct secret_spec {
    const char *ns, *name;
    json_t *owners;
    struct dc_leaf_spec leaf;
};

static int make_secret(const struct secret_spec *spec, const struct dc_rotation *ca,
                       int64_t now_s, json_t **ret, struct dc_err *err)
{
    dc_autofree char *bundle = dc_rotation_bundle(ca);
    DC_AUTO(dc_key_pair_done) struct dc_key_pair pair = {0};

    if (!ca->ca.now.crt || !ca->ca.now.key ||
        dc_ca_issue(&ca->ca.now, &spec->leaf, now_s, &pair, err) != 0) {
        dc_err_clear(err);
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "cannot issue a certificate for a worker pod: Secret " DC_CA_SECRET
                       " has no valid CA certificate and key in tls.crt and tls.key");
    }
    json_t *labels =
        json_pack("{ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true");
    json_t *metadata = json_pack("{ss ss so sO}", "name", spec->name, "namespace", spec->ns,
                                 "labels", labels, "ownerReferences", spec->owners);
    json_t *data = json_pack("{ss ss ss}", "ca.crt", bundle ? bundle : "", "tls.crt", pair.crt,
                             "tls.key", pair.key);
    /* The Secret is immutable, so that the kubelet does not have to watch it (KEP-1412). */
    json_t *made = json_pack("{ss ss ss sb so so}", "apiVersion", "v1", "kind", "Secret",
                             "type", "kubernetes.io/tls", "immutable", true, "metadata",
                             metadata, "stringData", data);

    if (!bundle || !made) {
        json_decref(made);
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "cannot build the Secret of a worker pod: it has no name, or the CA "
                       "certificates in Secret " DC_CA_SECRET " are too large or not text");
    }
    *ret = made;
    return 0;
}

int dc_worker_make_secret(const struct dc_worker_spec *spec, const struct dc_rotation *ca,
                          uint64_t life_s, int64_t now_s, json_t **ret, struct dc_err *err)
{
    const char *uid = dc_uid(spec->temporary_pvc);
    dc_autojson json_t *owners = make_all_owners(spec);
    char name[DC_WORKER_NAME_SIZE], secret_name[DC_WORKER_SECRET_SIZE],
        host[DC_UPLOAD_HOST_SIZE];
    char names[DC_WORKER_NAME_SIZE + DC_UPLOAD_HOST_SIZE + 16];
    bool upload = get_upload_host(spec->temporary_pvc, host);
    const struct secret_spec secret = {
        .ns = dc_namespace(spec->temporary_pvc),
        .name = dc_worker_secret_name(uid, spec->generation, secret_name),
        .owners = owners,
        .leaf = {dc_worker_name(uid, name), true, life_s, upload ? names : NULL}};

    if (upload)
        (void)snprintf(names, sizeof names, "DNS:%s,DNS:%s", name, host);
    return make_secret(&secret, ca, now_s, ret, err);
}

bool dc_worker_create_pod_secret(struct dc_view *view, const struct dc_pod_secret_spec *spec,
                                 bool has_read_ca, struct dc_outcome *out)
{
    DC_AUTO(dc_rotation_done) struct dc_rotation ca = {0};
    dc_autojson json_t *owners = json_pack("[o]", dc_owner_ref(DC_KUBE_POD, spec->pod, false));
    const struct secret_spec secret = {
        .ns = dc_namespace(spec->pod),
        .name = spec->name,
        .owners = owners,
        .leaf = {spec->peer_name, true, view->config->lifetimes.leaf_s, NULL}};
    json_t *made = NULL;

    if (!has_read_ca || view->answers->answer == DC_KUBE_UNKNOWN) {
        dc_read(out, DC_KUBE_SECRET, view->config->ns, DC_CA_SECRET);
        return false;
    }
    if (view->answers->answer == DC_KUBE_DONE)
        dc_secret_read_ca(&ca, view->answers->body);
    if (make_secret(&secret, &ca, view->wall_ms / 1000, &made, &out->failure) == 0)
        dc_create(out, DC_KUBE_SECRET, made);
    return true;
}

int dc_temporary_pvc_source(const json_t *temporary_pvc, json_t **ret, struct dc_err *err)
{
    const char *text = dc_json_annotation(temporary_pvc, DC_ANNOTATION_SOURCE);

    if (!text)
        return dc_fail(err, DC_CORRUPT, 0,
                       "temporary PVC %s has no annotation " DC_ANNOTATION_SOURCE,
                       dc_json_text_or_empty(temporary_pvc, "metadata.name"));
    if (dc_json_parse(text, strlen(text), ret, err) != 0)
        return dc_wrap(err, "annotation " DC_ANNOTATION_SOURCE " of temporary PVC %s",
                       dc_json_text_or_empty(temporary_pvc, "metadata.name"));
    return 0;
}
