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
 * The clone belongs to that claim, and goes with it. Where the driver makes none, the pod has the second volume.
 */
#pragma once
#include <stdint.h>
#include "agents/names.h"

#include "agents/cluster.h"
#include "base/json.h"
#include "kube/client.h"
#include "plan/observed_source.h"
#include "runtime/names.h"

#define DC_DEVICE_CLONE_NAME_SIZE (DC_UID_SIZE + 8)

/* Borrowed. */
struct dc_device_clone_spec {
    const struct dc_caches *caches;
    const struct dc_kube_cache *problems; /* Events of the hidden namespace        */
    const json_t *claim;                  /* of the second PersistentVolume        */
    const json_t *volume;                 /* the user's PersistentVolume           */
    int64_t now_ms;                       /* wall clock                            */
    int64_t generation;                   /* of an export, for the clone's label   */
};

enum dc_device_clone_step dc_device_clone_next(const struct dc_device_clone_spec *spec);

/* The request for CREATE or BIND. It borrows from spec, name and *ret_body, which is a new reference. */
int dc_device_clone_request(const struct dc_device_clone_spec *spec,
                            char name[DC_DEVICE_CLONE_NAME_SIZE], json_t **ret_body,
                            struct dc_kube_request *ret, struct dc_err *err);

/* The clone of this claim, however far it is; NULL: there is none. Borrowed from the cache. */
json_t *dc_device_clone_find(const struct dc_caches *caches, const json_t *claim);
/* The name of the claim that the pod has to mount. */
const char *dc_device_clone_choose(const struct dc_device_clone_spec *spec,
                                   char name[DC_DEVICE_CLONE_NAME_SIZE]);
