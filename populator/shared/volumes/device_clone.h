// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/device_clone.h - gives a worker pod a CSI clone of a user's Block volume to
 * read.
 *
 * The kubelet identifies a volume by its handle, and stages a device only once, in a directory
 * named after the first PV (v1.36: GenerateMapVolumeFunc, csi_block.go). Suppose that a worker
 * used a second PV for the same device, and the user's pod landed on the same node. That pod
 * would be published from an empty staging directory, and would never start. Nothing can hold
 * the user's pod back, so the duplicate PV is used only as a clone source:
 *
 *     the duplicate PV's PVC is Bound -> create a PVC with that dataSource
 *         -> bind the new PV -> the worker mounts the clone
 *
 * The clone is owned by the duplicate PV's PVC, and is deleted with it. A driver that cannot
 * clone is asked to restore a snapshot. If that fails too, a reader pod serves the volume. The
 * worker mounts the duplicate PV only if no reader pod can run, or if a stop keeps pods away.
 *
 * If the driver forbids a duplicate PV, an export has a placeholder instead of that PV's PVC.
 * The clone is then always restored from a snapshot of the user's volume, in either volume
 * mode.
 *
 * If the StorageClass has a key for each namespace, the clone is provisioned from the user's
 * own PVC, through a proxy PVC in its namespace (claims/upkeep/device_proxies.h).
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "plan/observed_source.h"
#include "runtime/frame/reconciler.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"

#define DC_DEVICE_CLONE_PREFIX    "device-"
#define DC_DEVICE_CLONE_NAME_SIZE (DC_UID_SIZE + 20)
/*
 * An annotation on the clone's PVC: why no volume could be provisioned for it in the user's
 * namespace.
 */
#define DC_ANNOTATION_CLONE_REFUSED DC_PREFIX "clone-refused"

/*
 * Repeated ProvisioningFailed events are the only sign that a driver cannot clone.
 * csi-provisioner makes this many attempts in about 15 seconds.
 */
#define DC_DEVICE_CLONE_FAILURES 5
/* The timeout for a clone, in case the provisioner stays silent or a quota rejects the PVC. */
#define DC_DEVICE_CLONE_TIMEOUT_MS (10 * 60 * 1000)
/*
 * After this many seconds, one failure is enough to try another way. csi-provisioner waits for
 * minutes before it retries after INVALID_ARGUMENT.
 */
#define DC_DEVICE_CLONE_FALLBACK_S 30

/* Describes the Block volume to clone. The struct does not own its pointers. */
struct dc_device_clone_spec {
    struct dc_view *view;
    /* The PVC in the volumes namespace that points to the user's storage. */
    const json_t *claim;
    const json_t *volume; /* The user's PV. */
    int64_t generation;   /* The export's generation, which becomes a label of the clone. */
};

/* Whether a PVC in the volumes namespace is the temporary clone of a Block volume. */
bool dc_is_device_clone(const json_t *claim);

/* Returns why a placeholder's clone cannot be made from this PV, or NULL. */
const char *dc_device_clone_explain_no_snapshot(struct dc_view *view, const json_t *volume);

enum dc_device_clone_step dc_device_clone_next(const struct dc_device_clone_spec *spec);

/* Returns a message that explains DC_DEVICE_CLONE_REFUSED. */
const char *dc_device_clone_problem(const struct dc_device_clone_spec *spec);

/* Queues the API request for the step DC_DEVICE_CLONE_CREATE or DC_DEVICE_CLONE_BIND. */
void dc_device_clone_advance(const struct dc_device_clone_spec *spec, struct dc_outcome *out);

/* Returns the PVC that clones `claim`, whether or not it is bound yet, or NULL. */
const json_t *dc_device_clone_find(struct dc_view *view, const json_t *claim);
/* The snapshot that was taken in place of a clone, or NULL. */
const json_t *dc_device_snapshot_find(struct dc_view *view, const json_t *claim);
/*
 * Returns the name of the PVC that the worker must mount: the clone if it is ready, otherwise
 * `spec->claim`.
 */
const char *dc_device_clone_choose(const struct dc_device_clone_spec *spec,
                                   char name[DC_DEVICE_CLONE_NAME_SIZE]);
