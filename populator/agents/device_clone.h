// SPDX-License-Identifier: Apache-2.0
/*
 * agents/device_clone.h - a worker pod reads a user's Block volume from a clone that the driver makes.
 *
 * kubelet knows a volume by its handle, and stages a device once, in a directory that is named after the first
 * PersistentVolume (v1.36: GenerateMapVolumeFunc, csi_block.go). Had a pod of ours the second PersistentVolume, and the
 * user's pod came to the same node, that pod would be published from a directory where nothing is staged, and never start.
 * Nothing holds the user's pod back, so no node gets the second PersistentVolume: its claim is only cloned from.
 *
 *     the second volume's claim is Bound -> CREATE a claim with it as dataSource -> BIND its volume -> the pod has that
 *
 * The clone belongs to that claim, and goes with it. A driver that cannot clone is asked to restore
 * a snapshot instead. If it can do neither, the pod has the second volume.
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

/* Borrowed. */
struct dc_device_clone_spec {
    struct dc_view *view;
    const json_t *claim;  /* of the second PersistentVolume */
    const json_t *volume; /* the user's PersistentVolume */
    int64_t generation;   /* of an export, for the clone's label */
};

enum dc_device_clone_step dc_device_clone_next(const struct dc_device_clone_spec *spec);

/* Why the step is REFUSED, for people. */
const char *dc_device_clone_problem(const struct dc_device_clone_spec *spec);

/* Add the request for CREATE or BIND. */
void dc_device_clone_advance(const struct dc_device_clone_spec *spec, struct dc_outcome *out);

/* The clone of this claim, however far it is; NULL: there is none. */
const json_t *dc_device_clone_find(struct dc_view *view, const json_t *claim);
/* The snapshot that was taken in place of a clone, or NULL. */
const json_t *dc_device_snapshot_find(struct dc_view *view, const json_t *claim);
/* The name of the claim that the pod has to mount. */
const char *dc_device_clone_choose(const struct dc_device_clone_spec *spec,
                                   char name[DC_DEVICE_CLONE_NAME_SIZE]);
