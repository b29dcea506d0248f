// SPDX-License-Identifier: Apache-2.0
/*
 * csi/parameters.h - StorageClass parameters. Each one emulates a limitation of another CSI
 * driver, for testing clients. These functions do no I/O.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "proto/csi.pb-c.h"

#define DC_POOL_SIZE 64

/* Simulated delays of network disks. */
enum dc_delay {
    DC_DELAY_ATTACH,
    DC_DELAY_DETACH,
    DC_DELAY_DEVICE,   /* From the end of attaching until the volume can be staged. */
    DC_DELAY_SNAPSHOT, /* Until a snapshot is ready to use. */
    DC_DELAY_RESTORE,  /* From CreateVolume until a restored volume can be attached. */
    DC_DELAYS,
};

/* The names of the delays, both as parameters and in meta.json. */
extern const char *const dc_delay_names[DC_DELAYS];

/* The values of the parameter "restores". */
enum dc_restores {
    DC_RESTORES_EXACT,
    /* A writable copy loses ACLs, extended attributes and hard links, like a CephFS clone. */
    DC_RESTORES_LOSSY,
    /*
     * Any restore of a snapshot also loses owners and directory modes, while a clone is exact,
     * as in csi-driver-nfs (TarUnpack in pkg/nfs/tar.go).
     */
    DC_RESTORES_ARCHIVE,
    /*
     * Snapshots become ready but cannot be restored, like those of OpenEBS LVM's thick volumes.
     */
    DC_RESTORES_REFUSED,
};

/* The values of the parameter "changedBlocks", which affects only GetMetadataDelta. */
enum dc_changed_blocks {
    DC_CHANGES_EXACT,
    DC_CHANGES_DISABLED,       /* The call fails with FAILED_PRECONDITION. */
    DC_CHANGES_OMITS_FIRST,    /* The first changed range is missing. */
    DC_CHANGES_OMITS_DISCARDS, /* Ranges that have become holes are missing. */
    DC_CHANGES_ENDS_EARLY,     /* The stream ends successfully after the first range. */
    DC_CHANGES_FAILS,          /* The stream ends with INTERNAL after the first range. */
};

const char *dc_changed_blocks_name(enum dc_changed_blocks value);
/* Returns false for an unknown name. */
bool dc_changed_blocks_parse(const char *name, enum dc_changed_blocks *ret);

/* A zeroed struct has the default behaviour. */
struct dc_parameters {
    /*
     * sizeStep: round sizes up. EBS, Azure and Ceph round to GiB, as does OpenEBS ZFS above 1
     * GiB (getRoundedCapacity in pkg/driver/controller.go).
     */
    uint64_t size_step;
    /*
     * pool: restore and clone only within one pool, like OpenEBS ZFS (CreateSnapClone and
     * CreateVolClone).
     */
    char pool[DC_POOL_SIZE];
    /*
     * restoreSize=exact: a copy must have the size of its source, as in OpenEBS ZFS
     * (CreateSnapClone and CreateVolClone) and vSphere (pkg/csi/service/vanilla/controller.go).
     */
    bool exact_restore;
    /*
     * snapshots=false: reject snapshots, like TopoLVM's thick volumes
     * (internal/lvmd/lvservice.go).
     */
    bool no_snapshots;
    /*
     * readOnlyMount=second-try: the first read-only publish fails after mounting, and the
     * second succeeds. TopoLVM does this because it tries to chmod the mount
     * (nodePublishFilesystemVolume in internal/driver/node.go).
     */
    bool fails_read_only;
    /* oldData: a new Block volume contains leftover data, as with thick LVM. */
    bool old_data;
    /*
     * directory: all Filesystem volumes with this value share one directory, as with the NFS
     * driver's subDir.
     */
    char directory[DC_POOL_SIZE];
    /*
     * restores: which file metadata a restore or clone loses. A new volume's record keeps this
     * value until that metadata has been removed from its files.
     */
    enum dc_restores restores;
    /*
     * readOnlyRestores=view: a ReadOnlyMany restore is only a "view" of the snapshot, like a
     * snapshot-backed volume of ceph-csi 3.12. It cannot be snapshotted, and shows unrelated
     * files once the snapshot's source volume is deleted.
     */
    bool creates_views;
    /* If this volume is a view of a snapshot, the ID of the snapshot's source volume. */
    char view_of[DC_POOL_SIZE];
    /* snapshotSize=used: report the size of a snapshot's data, like csi-driver-nfs. */
    bool reports_used_size;
    /*
     * snapshotLimit: maximum snapshots per volume. As in RBD, a deleted snapshot still counts
     * while a volume restored from it exists.
     */
    uint64_t snapshot_limit;
    /* The volume whose snapshot this one was restored from. Used for `snapshot_limit`. */
    char parent[DC_POOL_SIZE];
    uint64_t delay_ms[DC_DELAYS];
    /* accessModes=single-node: reject multi-node modes when creating or attaching, like EBS. */
    bool single_node;
    /* snapshotLifetime=volume: delete snapshots with their volume, like Longhorn. */
    bool owns_snapshots;
    enum dc_changed_blocks changed_blocks;
};

/*
 * Parses a protobuf map of `n` parameters, ignoring the CSI sidecars' keys. Fails with
 * DC_BAD_INPUT for an unknown key or value.
 */
int dc_parameters_parse(size_t n, const void *entries, struct dc_parameters *ret,
                        struct dc_err *err);

struct dc_parameter_list {
    /* Separated by commas. Empty if there are none. */
    char names[128];
};

/* Lists the parameters whose values can damage or expose a volume's data. */
struct dc_parameter_list dc_parameters_list_harmful(const struct dc_parameters *p);

/*
 * Returns `range` with required_bytes rounded up to sizeStep. Invalid sizes are left for later
 * checks to reject.
 */
Csi__V1__CapacityRange dc_parameters_round(const struct dc_parameters *p,
                                           const Csi__V1__CapacityRange *range);

/*
 * Checks that a volume of size `bytes` may be created from a source with this pool and size.
 * Fails with DC_BAD_INPUT.
 */
int dc_parameters_check_source(const struct dc_parameters *p, uint64_t bytes,
                               const char *source_pool, uint64_t source_bytes,
                               struct dc_err *err);
