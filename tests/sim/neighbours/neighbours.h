// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/neighbours.h - the controllers of Kubernetes, CSI and KubeVirt that many scenarios need. */
#pragma once
#include "sim/neighbours/storage.h"
#include "sim/sim.h"

#define SIM_DRIVER "csi.example.org"
/* The annotations of its CSIDriver. Agents call it only if the controller's options list it. */
#define SIM_DRIVER_TRAITS                                               \
    "annotations: {" DC_PREFIX "safe-duplicate-pvs: 'true', " DC_PREFIX \
    "safe-direct-mode: 'false'}"
/* A class with allowedTopologies creates volumes for the first zone that it lists. */
#define SIM_ZONE "topology.kubernetes.io/zone"
/* An annotation of the StorageClass "fast". Decant knows nothing else about the driver. */
#define SIM_SNAPSHOTS_OUTLIVE "populator.cdi.kubevirt.io/snapshots-outlive-volume"
/*
 * For the metadata of a class: nothing else tells Decant that this driver's volumes are
 * private.
 */
#define SIM_PRIVATE "annotations: {populator.cdi.kubevirt.io/private-storage: 'true'}"

/* Binds PVCs and PVs. Their protection controllers run in every scenario. */
extern const struct sim_neighbour sim_binder;
/*
 * Creates, clones, restores and deletes the volumes of all StorageClasses, but ignores PVCs
 * with a populator's dataSourceRef. It installs the CSIDriver SIM_DRIVER and the StorageClasses
 * "fast" (Immediate, the default) and "late" (WaitForFirstConsumer).
 *
 * It supports the parameters sizeStep, pool, restoreSize and snapshots of csi/parameters.h. A
 * volume is local to its PVC's selected node, or else to the parameter defaultNode.
 */
extern const struct sim_neighbour sim_provisioner;
/*
 * Creating and deleting a volume take this long for the rest of the run. An operation that has
 * begun completes, whatever happens to its PVC or PV.
 */
void sim_delay_provisioner(uint64_t create_ms, uint64_t delete_ms);
/* Expands volumes. The expansion on the node is never completed. */
extern const struct sim_neighbour sim_resizer;
/* Binds, protects and deletes VolumeSnapshots and their contents. */
extern const struct sim_neighbour sim_snapshot_controller;
/* Takes and deletes snapshots. It installs the default VolumeSnapshotClass "snapshots". */
extern const struct sim_neighbour sim_snapshotter;
/* Marks snapshots as ready after they are taken. */
extern const struct sim_neighbour sim_snapshot_uploader;
/*
 * Takes VolumeGroupSnapshots, and installs their class "groups". Add
 * neighbours/group_snapshots.c to SOURCES.
 */
extern const struct sim_neighbour sim_group_snapshotter;
/* Whether the volume with this handle has as many snapshots as its snapshotLimit allows. */
bool sim_is_at_snapshot_limit(const char *volume);
/*
 * Creates the pods of Deployments (through ReplicaSets), and the pods and PVCs of StatefulSets.
 * It rolls out changed templates, backs off while a pod is denied, and computes the status of
 * PodDisruptionBudgets.
 */
extern const struct sim_neighbour sim_workloads;
/* Returns NULL if the namespace is terminating, or an admission policy denies the object. */
const json_t *sim_try_create(const json_t *object);
/* Returns false if an admission policy denies the deletion. */
bool sim_try_delete(const json_t *object);
/*
 * Chooses nodes for pods and their WaitForFirstConsumer PVCs. It creates the nodes "node-1" and
 * "node-2" with their CSINodes.
 */
extern const struct sim_neighbour sim_scheduler;
/* Starts scheduled pods whose PVCs are bound, and terminates deleted pods. */
extern const struct sim_neighbour sim_kubelet;
/*
 * A pod is in CrashLoopBackOff while this function returns true for it, which is checked after
 * every change. NULL lets all pods recover.
 */
void sim_crash_pods(bool (*crashes)(const json_t *pod));
/* For the rest of the run, the pods of this namespace take this long to start and terminate. */
void sim_delay_pods(const char *ns, uint64_t start_ms, uint64_t stop_ms);
/* The annotation of a Node on which no container starts. */
#define SIM_BROKEN_RUNTIME "sim/broken-runtime"
/*
 * Creates a VM's DataVolumes, and recreates deleted ones. Creates its VMI and pod while it
 * should run.
 */
extern const struct sim_neighbour sim_virt_controller;

#define SIM_STORAGE   &sim_binder, &sim_provisioner
#define SIM_SNAPSHOTS &sim_snapshot_controller, &sim_snapshotter, &sim_snapshot_uploader
#define SIM_PODS      &sim_workloads, &sim_scheduler, &sim_kubelet

/*
 * The content of a volume or snapshot is one word, which clones, snapshots and restores copy.
 * It is "" for a new volume, and NULL if the storage does not exist. `object` is a PVC, PV,
 * VolumeSnapshot or VolumeSnapshotContent.
 */
const char *sim_content(const json_t *object);
void sim_set_content(const json_t *object, const char *content);
/*
 * Like sim_content(), but by handle. For drivers and agents, whose writes can lose data.
 * Setting NULL deletes the storage.
 */
const char *sim_content_at(const char *handle);
void sim_set_content_at(const char *handle, const char *content);
/*
 * Returns the class parameters and "bytes" of a volume or snapshot, or NULL if the driver did
 * not create it.
 */
const json_t *sim_traits_at(const char *handle);
void sim_set_traits_at(const char *handle, const json_t *parameters, uint64_t bytes);
/* Whether a pending PVC references the VolumeSnapshot. */
bool sim_is_being_restored(const json_t *snapshot);
/* Counts the volumes and snapshots with this content. */
size_t sim_copies(const char *content);

/*
 * Creates a PVC of 1Gi with this content in the StorageClass "fast", and waits until it is
 * bound.
 */
const json_t *sim_create_filled_claim(const char *ns, const char *name, const char *content);
