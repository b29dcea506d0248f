// SPDX-License-Identifier: Apache-2.0
/*
 * csi/parameters.h - the parameters of a storage class. Each gives its volumes a limit that those of other drivers have, so
 * that clients can be tried against it. Pure.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "proto/csi.pb-c.h"

#define DC_POOL_SIZE 64

/* What takes time with network disks. */
enum dc_delay {
    DC_DELAY_ATTACH,
    DC_DELAY_DETACH,
    DC_DELAY_DEVICE,   /* from the end of attaching until the volume can be staged */
    DC_DELAY_SNAPSHOT, /* until a snapshot is ready to use */
    DC_DELAY_RESTORE,  /* from CreateVolume until a restored volume can be attached */
    DC_DELAYS,
};

/* Their names as parameters, and in a volume's record. */
extern const char *const dc_delay_names[DC_DELAYS];

/* Zeros: there are none. */
struct dc_parameters {
    /* sizeStep. EBS, Azure and Ceph round up to GiB; OpenEBS ZFS above 1 GiB: pkg/driver/controller.go, getRoundedCapacity. */
    uint64_t size_step;
    /* pool: only a source of the same one is restored or cloned. OpenEBS ZFS, CreateSnapClone and CreateVolClone. */
    char pool[DC_POOL_SIZE];
    /* restoreSize: exact. The same functions; vSphere, pkg/csi/service/vanilla/controller.go. */
    bool exact_restore;
    /* snapshots: "false". Thick volumes of TopoLVM, internal/lvmd/lvservice.go. */
    bool no_snapshots;
    /*
     * readOnlyMount: second-try. TopoLVM changes the mode of the root after mounting, which fails where that is read-only; the next
     * call finds the mount. internal/driver/node.go, nodePublishFilesystemVolume.
     */
    bool fails_read_only;
    /* oldData: a new Block volume is not all zeros, as one of thick LVM. */
    bool old_data;
    /*
     * directory: all Filesystem volumes with this name are one, as with the NFS driver's
     * subDir.
     */
    char directory[DC_POOL_SIZE];
    /* restores: lossy. A writable copy lacks ACLs and attributes, as a clone of CephFS. */
    bool lossy;
    /*
     * snapshotLimit, of each volume. As in RBD, a deleted one counts while its restore lives.
     */
    uint64_t snapshot_limit;
    char parent[DC_POOL_SIZE]; /* for that count: the volume from whose snapshot this one is */
    uint64_t delay_ms[DC_DELAYS];
    /* accessModes: single-node. EBS refuses the others when it creates or attaches a volume. */
    bool single_node;
    /* snapshotLifetime: volume. Longhorn keeps snapshots inside their volume. */
    bool owns_snapshots;
};

/* entries: a map<string, string>. Keys of the sidecars are ignored. DC_BAD_INPUT names what is not known. */
int dc_parameters_parse(size_t n, const void *entries, struct dc_parameters *ret,
                        struct dc_err *err);

/* range with required_bytes rounded up to the step. Numbers that no volume can have stay, for others to refuse. */
Csi__V1__CapacityRange dc_parameters_round(const struct dc_parameters *p,
                                           const Csi__V1__CapacityRange *range);

/* Whether a volume of `bytes` may be made from a source of this pool and size. DC_BAD_INPUT says why not. */
int dc_parameters_check_source(const struct dc_parameters *p, uint64_t bytes,
                               const char *source_pool, uint64_t source_bytes,
                               struct dc_err *err);
