// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_pod.h - worker pods, which populate or serve volumes whose CSI
 * driver the agents may not call.
 *
 * A worker is built from the PodTemplate decant-worker, and is named after the temporary PVC. A
 * Secret holds its certificate, which is valid only for that PVC. If a clone's source is not
 * reachable from the target's node, a second worker, the "source pod", serves the source from
 * its own node.
 *
 * Problems appear in the pod's status or, for attach and mount failures, only in events. Decant
 * passes their messages on under a few reasons of its own.
 */
#pragma once
#include "base/text/json.h"
#include "plan/observed.h"
#include "registry/reference.h"
#include "runtime/certs/cert_rotation.h"
#include "runtime/frame/reconciler.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"

/* The name of the pod's volume that a clone or an export reads. */
#define DC_WORKER_SOURCE_VOLUME "decant-source"

/* The UID of QEMU in KubeVirt's images, which must own disk.img. */
#define DC_WORKER_UID 107

#define DC_WORKER_TEMPLATE "decant-worker"
/*
 * The headless Service in deploy/gateway that gives DNS names to workers that receive uploads.
 */
#define DC_WORKER_SERVICE "decant-workers"

/*
 * The buffer size for the name of a worker's Secret, "worker-<temporary PVC UID>-<generation>".
 */
#define DC_WORKER_SECRET_SIZE (DC_UID_SIZE + 32)
const char *dc_worker_secret_name(const char *temporary_pvc_uid, int64_t generation,
                                  char ret[DC_WORKER_SECRET_SIZE]);

/* The buffer size for "lend-<PVC UID>", the name of the pod that serves a clone's source. */
#define DC_SOURCE_POD_NAME_SIZE DC_TEMPORARY_PVC_NAME_SIZE
const char *dc_source_pod_name(const char *uid, char ret[DC_SOURCE_POD_NAME_SIZE]);

/* Returns the PodTemplate for worker pods, or NULL if it does not exist. */
const json_t *dc_worker_template(struct dc_view *view);

/*
 * Returns the PodTemplate merged with the CDIConfig's node placement, resources and pull
 * Secrets, and with the PVC's priority class. The view owns the result, and must watch
 * CDIConfigs. Returns NULL if there is no template, or if the settings do not fit it.
 */
const json_t *dc_worker_template_for(struct dc_view *view, const json_t *claim);
/*
 * Returns the priority class that the PVC's annotation requests, or NULL if it is absent or not
 * allowed.
 */
const char *dc_worker_priority_class(const json_t *claim);

/*
 * Returns whether clone workers have an fsGroup, which makes the kubelet change the group of
 * all files on writable volumes.
 */
bool dc_worker_has_fs_group(const json_t *template);

struct dc_worker_spec {
    const json_t *template; /* The PodTemplate decant-worker. */
    const json_t *temporary_pvc;
    bool block;        /* The volume is a block device. */
    bool archive;      /* The worker unpacks files and sets their owners. */
    bool device_nodes; /* The unpacked files may include device nodes. */
    /* The fencing generation with which the pod first writes or serves the volume. */
    int64_t generation;
    const json_t *source_pv; /* The source PV of a clone, or NULL. */
    /* The PVC through which the pod mounts the source, or NULL for the default name. */
    const char *source_claim;
    /*
     * Mount the source writable so that its journal can be replayed, unless the kubelet would
     * then change file ownership.
     */
    bool replays_journal;
    bool two_pods;      /* Another worker pod, or a reader pod, mounts the source. */
    bool serves_source; /* This pod serves the source instead of writing the target. */
    /*
     * The pod serves a VolumeExport, and reads the temporary PVC instead of writing it. Without
     * `source_pv`, it has no volume and reads from a reader pod.
     */
    bool serves_volume_export;
    /*
     * The image to import through the node's container runtime, as "HOST/NAME@DIGEST", or "".
     */
    char image[DC_REFERENCE_TEXT];
    const char *architecture; /* The CPU architecture of `image`, or NULL for any. */
    /* Mount `image` as an image volume instead of running it as a sidecar. */
    bool mounts_image;
    /* An array of additional temporary PVCs that the pod populates, or NULL. */
    const json_t *additional_pvcs;
    json_t *failed_nodes; /* An object whose values are nodes to avoid, or NULL. */
};
/* Builds the worker's Pod object. Fails with DC_BAD_INPUT if the template has no container. */
int dc_worker_make_pod(const struct dc_worker_spec *spec, json_t **ret, struct dc_err *err);
/* Asks the scheduler to prefer nodes other than the values of the object `failed_nodes`. */
void dc_worker_avoid_failed_nodes(json_t *pod, json_t *failed_nodes);
/*
 * Restricts the pod to nodes that can mount its volumes. Returns false if its affinity or a
 * node's taint is malformed.
 */
bool dc_worker_place(const struct dc_view *view, json_t *pod);
/* Places the pod, and queues its creation. Takes ownership of `pod`. */
void dc_worker_create(const struct dc_view *view, json_t *pod, struct dc_outcome *out);
/*
 * Builds the worker's TLS Secret, signed by `ca` from the Secret decant-ca. The result contains
 * a private key, so release it with dc_secret_wipe(). Fails with DC_BAD_INPUT if the CA cannot
 * sign.
 */
int dc_worker_make_secret(const struct dc_worker_spec *spec, const struct dc_rotation *ca,
                          uint64_t life_s, int64_t now_s, json_t **ret, struct dc_err *err);

/* dc_worker_hash_template() writes a hash of the PodTemplate as 16 hex digits, or "". */
#define DC_WORKER_HASH_SIZE 17
void dc_worker_hash_template(const json_t *template, char ret[DC_WORKER_HASH_SIZE]);

/*
 * Parses the temporary PVC's "source" annotation. Fails if it is missing (DC_CORRUPT) or
 * invalid.
 */
int dc_temporary_pvc_source(const json_t *temporary_pvc, json_t **ret, struct dc_err *err);

/* --- A worker without a volume, which only probes sources --- */

struct dc_probe_pod_spec {
    const json_t *template;
    const char *name; /* Shorter than DC_UID_SIZE. It also identifies the pod's certificate. */
    const char *volumes_ns, *source_ns;
    /* The volumes Namespace, or NULL. kubectl drain needs --force for unowned pods. */
    const json_t *owner;
};
/* Like dc_worker_make_pod(). */
int dc_worker_make_probe_pod(const struct dc_probe_pod_spec *spec, json_t **ret,
                             struct dc_err *err);

/* The TLS Secret of a probe or reader pod that exists. The pod owns it. */
struct dc_pod_secret_spec {
    const json_t *pod;
    const char *name, *peer_name;
};
/*
 * Queues the read of the CA or, if `has_read_ca`, the creation of the Secret from that
 * response. Returns true in the second case.
 */
bool dc_worker_create_pod_secret(struct dc_view *view, const struct dc_pod_secret_spec *spec,
                                 bool has_read_ca, struct dc_outcome *out);

/* --- A container image that the node pulls --- */

/*
 * Whether all nodes support image volumes, because the pod may run on any of them, and the
 * PodTemplate allows it.
 */
bool dc_worker_mounts_images(struct dc_view *view, const json_t *template);
/*
 * Adds `spec->image`, which must be set, to the pod. Returns false if that is not valid UTF-8,
 * or if the pod's nodeSelector is not an object.
 */
bool dc_worker_add_image(json_t *pod, json_t *container, const struct dc_worker_spec *spec);

/* --- The state of a worker pod --- */

struct dc_worker_report {
    enum dc_worker_state state;
    /* The pod has not started, and the PodTemplate has changed since its creation. */
    bool outdated;
    const char *reason; /* A static event reason, or "" if nothing is wrong. */
    char message[512];
};

/*
 * Reports a worker's state, and why it is not running. `problem` is the message of the latest
 * event about the pod. Both `template` and `problem` may be NULL.
 */
void dc_worker_report(const json_t *pod, const json_t *template, const char *problem,
                      struct dc_worker_report *ret);
enum dc_worker_state dc_worker_state_of(const json_t *pod);
/* Returns whether the PodTemplate has changed since the pod was created. */
bool dc_worker_is_outdated(const json_t *pod, const json_t *template);
/* Returns whether the worker's container has ever started. */
bool dc_worker_has_started(const json_t *pod);
/* Returns the fencing generation in the pod's label, or 0 if there is none. */
int64_t dc_worker_generation(const json_t *pod);
