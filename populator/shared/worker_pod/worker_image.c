// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_image.c - gives a worker pod access to an image that the node's
 * container runtime pulls.
 *
 * If possible, the image is mounted as an image volume. Otherwise it runs as a sidecar that
 * passes its root directory to the worker. The image contains no program for this, so an init
 * container installs driver/node/hand_over_root.c. See ImageVolumeSource and Container in the
 * Kubernetes API reference v1.36.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/json.h"
#include "shared/worker_pod/worker_pod.h"

#define VOLUME     "decant-image"
#define MOUNT_PATH "/run/decant-image"
#define PROGRAM    "hand-over-root"
#define SOCKET     MOUNT_PATH "/socket"

/* --- Image volume or sidecar --- */

static bool is_version_at_least(const char *version, unsigned long major, unsigned long minor)
{
    char *dot;
    unsigned long a = strtoul(version, &dot, 10);

    return *dot == '.' && (a > major || (a == major && strtoul(dot + 1, NULL, 10) >= minor));
}

/*
 * Whether a node supports image volumes. From Kubernetes 1.36 on, the feature cannot be
 * switched off (pkg/features/kube_features.go: ImageVolume). containerd has it since 2.1 and
 * CRI-O since 1.33 (release notes).
 */
static bool mounts_images(const json_t *node)
{
    const char *kubelet = dc_json_text_or_empty(node, "status.nodeInfo.kubeletVersion");
    const char *runtime =
        dc_json_text_or_empty(node, "status.nodeInfo.containerRuntimeVersion");
    static const char containerd[] = "containerd://", crio[] = "cri-o://";

    if (kubelet[0] != 'v' || !is_version_at_least(kubelet + 1, 1, 36))
        return false;
    if (strncmp(runtime, containerd, strlen(containerd)) == 0)
        return is_version_at_least(runtime + strlen(containerd), 2, 1);
    return strncmp(runtime, crio, strlen(crio)) == 0 &&
           is_version_at_least(runtime + strlen(crio), 1, 33);
}

bool dc_worker_mounts_images(struct dc_view *view, const json_t *template)
{
    const char *wish =
        dc_json_annotation(json_object_get(template, "template"), DC_ANNOTATION_IMAGE_VOLUMES);
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE), *node;
    size_t i;

    if (wish && strcmp(wish, "false") == 0)
        return false;
    json_array_foreach (nodes, i, node)
        if (!mounts_images(node))
            return false;
    return true;
}

/* --- Running the image as a sidecar --- */

/*
 * Builds requests and limits, which a ResourceQuota may require. The 64 MiB are for the
 * container runtime, whose memory is charged to the container during startup.
 */
static json_t *make_resources(void)
{
    return json_pack("{s{ss ss} s{ss ss}}", "requests", "cpu", "1m", "memory", "1Mi", "limits",
                     "cpu", "100m", "memory", "64Mi");
}

/* Builds a helper container. Takes ownership of `command`. */
static json_t *make_container(const char *name, const char *image, json_t *command)
{
    json_t *mount = json_pack("{ss ss}", "name", VOLUME, "mountPath", MOUNT_PATH);
    json_t *capabilities = json_pack("{s[s]}", "drop", "ALL");
    json_t *security_context =
        json_pack("{sb sb so}", "allowPrivilegeEscalation", false, "readOnlyRootFilesystem",
                  true, "capabilities", capabilities);

    return json_pack("{ss ss so ss s[o] so so}", "name", name, "image", image, "command",
                     command, "workingDir", "/", "volumeMounts", mount, "resources",
                     make_resources(), "securityContext", security_context);
}

static bool add_containers(json_t *pod, const json_t *worker, const char *image)
{
    json_t *install = make_container(
        "decant-install", dc_json_text_or_empty(worker, "image"),
        json_pack("[sss]", "/usr/lib/decant/" PROGRAM ".static", "install", MOUNT_PATH));
    json_t *policy = json_object_get(worker, "imagePullPolicy");

    if (policy)
        json_object_set(install, "imagePullPolicy", policy);
    dc_json_append(pod, "initContainers", install);
    /* A native sidecar (Kubernetes 1.29) starts before the worker and stops after it. */
    json_t *other = make_container(
        VOLUME, image, json_pack("[ssss]", MOUNT_PATH "/" PROGRAM, "serve", SOCKET, "/"));
    dc_json_put(other, "restartPolicy", json_string("Always"));
    return dc_json_append(pod, "initContainers", other);
}

/* --- The pod --- */

/* Extracts the architecture from a platform such as "arm64" or "linux/arm64/v8". */
static json_t *get_architecture(const char *platform)
{
    const char *slash = strchr(platform, '/');
    const char *name = slash ? slash + 1 : platform;

    return json_stringn(name, strcspn(name, "/"));
}

/*
 * Restricts the pod to nodes of the image's architecture, because a container runtime pulls the
 * variant for its own node.
 */
static bool select_nodes(json_t *pod, const char *platform)
{
    if (!platform || !platform[0])
        return true;
    if (!json_object_get(pod, "nodeSelector"))
        dc_json_put(pod, "nodeSelector", json_object());
    return dc_json_put(json_object_get(pod, "nodeSelector"), "kubernetes.io/arch",
                       get_architecture(platform));
}

bool dc_worker_add_image(json_t *pod, json_t *container, const struct dc_worker_spec *spec)
{
    bool mounts = spec->mounts_image;
    json_t *volume =
        mounts ? json_pack("{ss s{ss}}", "name", VOLUME, "image", "reference", spec->image)
               : json_pack("{ss s{ss}}", "name", VOLUME, "emptyDir", "sizeLimit", "16Mi");

    if (!dc_json_append(pod, "volumes", volume) || !select_nodes(pod, spec->architecture) ||
        (!mounts && !add_containers(pod, container, spec->image)))
        return false;
    dc_json_append(
        container, "volumeMounts",
        json_pack("{ss ss sb}", "name", VOLUME, "mountPath", MOUNT_PATH, "readOnly", 1));
    dc_json_append(
        container, "args",
        json_string(mounts ? "--source-image=" MOUNT_PATH : "--source-image=" SOCKET));
    return true;
}
