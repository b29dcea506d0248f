// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/neighbours.h - the controllers of Kubernetes, CSI and KubeVirt that many scenarios need. */
#pragma once
#include "sim/neighbours/storage.h"
#include "sim/sim.h"

#define SIM_DRIVER "csi.example.org"
/* A class with allowedTopologies creates volumes for the first zone that it lists. */
#define SIM_ZONE "topology.kubernetes.io/zone"
/* An annotation of the StorageClass "fast". Decant knows nothing else about the driver. */
#define SIM_SNAPSHOTS_OUTLIVE "populator.cdi.kubevirt.io/snapshots-outlive-volume"
/*
 * For the metadata of a class: nothing else tells Decant that this driver's volumes are
 * private.
 */
#define SIM_PRIVATE "annotations: {populator.cdi.kubevirt.io/private-storage: 'true'}"

/* Binds claims and volumes. Their protection is in every cluster. */
extern const struct sim_neighbour sim_binder;
/*
 * Makes, clones, restores and deletes the volumes of every class, and leaves claims with a foreign dataSourceRef
 * alone. It brings the CSIDriver SIM_DRIVER, and its StorageClasses "fast" (Immediate, the default) and "late"
 * (WaitForFirstConsumer). Classes may have the parameters sizeStep, pool, restoreSize and snapshots of csi/parameters.h.
 * A volume is local to the node that its claim names, or else to the class's parameter defaultNode.
 */
extern const struct sim_neighbour sim_provisioner;
/*
 * Creating and deleting a volume take this long for the rest of the run. An operation that has
 * begun completes, whatever happens to its PVC or PV.
 */
void sim_delay_provisioner(uint64_t create_ms, uint64_t delete_ms);
/* Expands volumes, and leaves the rest to a node, which never does it. */
extern const struct sim_neighbour sim_resizer;
/* Binds, protects and deletes VolumeSnapshots and their contents. */
extern const struct sim_neighbour sim_snapshot_controller;
/* Cuts and deletes snapshots. It brings the default VolumeSnapshotClass "snapshots". */
extern const struct sim_neighbour sim_snapshotter;
/* Makes ready what is cut. */
extern const struct sim_neighbour sim_snapshot_uploader;
/* Takes VolumeGroupSnapshots, and brings their class "groups". Add neighbours/group_snapshots.c to the SOURCES. */
extern const struct sim_neighbour sim_group_snapshotter;
/* Whether the volume with this handle has as many snapshots as its snapshotLimit allows. */
bool sim_is_at_snapshot_limit(const char *volume);
/* Pods of Deployments (through ReplicaSets), and pods and claims of StatefulSets. */
extern const struct sim_neighbour sim_workloads;
/* Returns NULL if the namespace is terminating, or an admission policy denies the object. */
const json_t *sim_try_create(const json_t *object);
/* Chooses nodes for pods and their late claims. It brings the nodes "node-1" and "node-2" with their CSINodes. */
extern const struct sim_neighbour sim_scheduler;
/* Runs the pods that have a node and bound claims, and ends those that are deleted. */
extern const struct sim_neighbour sim_kubelet;
/* The annotation of a Node on which no container starts. */
#define SIM_BROKEN_RUNTIME "sim/broken-runtime"
/* Makes a VirtualMachine's DataVolumes, again when they are deleted, and its instance and pod while it is to run. */
extern const struct sim_neighbour sim_virt_controller;

#define SIM_STORAGE   &sim_binder, &sim_provisioner
#define SIM_SNAPSHOTS &sim_snapshot_controller, &sim_snapshotter, &sim_snapshot_uploader
#define SIM_PODS      &sim_workloads, &sim_scheduler, &sim_kubelet

/*
 * What is on a volume or in a snapshot is one word, which clones, snapshots and restores copy. It is "" for a new
 * volume, and NULL where the storage has none (yet, or any more). Of a claim, a volume, a VolumeSnapshot or its content.
 */
const char *sim_content(const json_t *object);
void sim_set_content(const json_t *object, const char *content);
/* The same by handle, for drivers and agents, whose writes can lose data. NULL deletes. */
const char *sim_content_at(const char *handle);
void sim_set_content_at(const char *handle, const char *content);
/* What the driver remembers of a volume or snapshot: the parameters of its class, and "bytes". NULL: it has not made it. */
const json_t *sim_traits_at(const char *handle);
void sim_set_traits_at(const char *handle, const json_t *parameters, uint64_t bytes);
/* Whether a pending claim names the VolumeSnapshot. */
bool sim_is_being_restored(const json_t *snapshot);
/* How many volumes and snapshots hold it. */
size_t sim_copies(const char *content);

/* A claim of 1Gi in the class "fast" that is bound and holds this; time passes until it is so. */
const json_t *sim_create_filled_claim(const char *ns, const char *name, const char *content);
