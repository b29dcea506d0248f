// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/drivers.c - the table of storage traits.
 *
 * deploy/docs/reference/storage-drivers.md is generated from this table. After a change, run
 * `build/tests/test_driver_table --write`.
 *
 * Profiles agree with CDI v1.66 (pkg/storagecapabilities/storagecapabilities.go), so that a
 * cluster gets the same volumes from both.
 *
 * Agents call a driver only after a test or a declaration. It is expected to pass the test
 * (serves_agents) if its source code and manifests show all of the following:
 *
 *   - It mounts KUBELET/plugins/kubernetes.io/csi with Bidirectional propagation, so that an
 *     agent sees the volumes that it stages and publishes there.
 *   - It needs only the request: paths, capability, Secrets and publish context.
 *   - It does not look for a pod that uses the volume.
 *   - After unpublish, unstage and detach, the volume can be staged again on any node.
 *   - No StorageClass can make two volumes share storage (see private_storage.h).
 *
 * These drivers do not qualify, so worker pods populate their volumes:
 *
 *   - driver.longhorn.io: NodePublishVolume rejects a volume whose last pod has ended
 *     (csi/node_server.go).
 *   - nfs.csi.k8s.io: only mounts below KUBELET/pods are visible outside its container
 *     (deploy/csi-nfs-node.yaml).
 *   - smb.csi.k8s.io: file ownership and modes come from the pod's fsGroup, through
 *     VOLUME_MOUNT_GROUP (pkg/smb/nodeserver.go).
 */
#include "runtime/storage/drivers.h"

#include <string.h>

#include "base/num.h"

#define ANY_MODE (DC_RWO | DC_ROX | DC_RWX)
#define DIRECT   .serves_agents = true, .isolates_volumes = true, .restores_at_once = true
/* The real driver has been run in direct mode and with worker pods. */
#define TESTED .safe_direct_mode = DC_TRAIT_YES, .safe_duplicates = DC_TRAIT_YES

/* Snapshots are taken below the file system. */
#define DISK_SNAPSHOTS                                                      \
    .snapshots_restorable = DC_TRAIT_YES, .snapshots_atomic = DC_TRAIT_YES, \
    .exact_restores = DC_EXACT, .read_only_views = DC_TRAIT_NO

/* A cloud's disks are the same for its CSI driver and for its in-tree provisioner. */
#define CLOUD_DISK \
    .lifetime = DC_OUTLIVES_NODES, .detach_stops_writes = true, .new_space = DC_SPACE_ERASED
#define CLOUD_SNAPSHOTS \
    DISK_SNAPSHOTS, .snapshots_cross_zones = true, .snapshots_outlive_volume = true
#define EBS_DISK                                             \
    CLOUD_DISK, .sources.lifetime = "Amazon EBS User Guide", \
                .sources.new_space = "Amazon EBS User Guide: Data protection"
#define EBS_MODES                                               \
    .block_modes = DC_RWO | DC_RWX, .filesystem_modes = DC_RWO, \
    .sources.modes = "aws-ebs-csi-driver: isValidCapability"
#define EBS_SNAPSHOTS                                                \
    CLOUD_SNAPSHOTS, .sources.cross_zones = "Amazon EBS User Guide", \
                     .sources.outlive_volume = "Amazon EBS User Guide: Delete a snapshot"
#define GOOGLE_DISK                                                    \
    CLOUD_DISK, .sources.lifetime = "Compute Engine: Persistent Disk", \
                .sources.new_space = "Compute Engine: deleting a disk discards its keys"
#define AZURE_DISK                                                                             \
    CLOUD_DISK, .block_modes = ANY_MODE, .filesystem_modes = DC_RWO, .needs_max_shares = true, \
                .sources.new_space = "Azure guidance for secure isolation: Data deletion",     \
                .sources.modes = "azuredisk-csi-driver: IsValidVolumeCapabilities"
#define TOPOLVM                                                                       \
    .source = "topolvm: internal/driver", DISK_SNAPSHOTS, DIRECT,                     \
    .lifetime = DC_LOST_WITH_NODE, .block_modes = DC_RWO, .filesystem_modes = DC_RWO, \
    .snapshots_outlive_volume = true, .sources.modes = "topolvm: NodePublishVolume",  \
    .sources.cross_zones = "topolvm: docs/limitations.md",                            \
    .sources.outlive_volume = "topolvm: docs/limitations.md (thin snapshots only)",   \
    .profile = {.modes = "ObOf", .clone = "copy"}

static const struct dc_storage_traits drivers[] = {
    {"csi.decant.dev", .source = "driver/csi", DISK_SNAPSHOTS, .isolates_volumes = true,
     .clones_end_in_zeros = true, .restores_at_once = true, .snapshots_outlive_volume = true,
     .safe_duplicates = DC_TRAIT_YES, .profile = {.modes = "OfOb"}},
    /*
 * Ceph keeps what it needs to unmap an image below the staging path. An RBD snapshot that
 * is deleted while its clone lives stays in the trash, where ceph-csi neither counts nor
 * flattens it.
 */
    {"rbd.csi.ceph.com", .source = "ceph-csi: internal/rbd", DISK_SNAPSHOTS, DIRECT,
     .is_prefixed = true, TESTED, .lifetime = DC_OUTLIVES_NODES, .new_space = DC_SPACE_ZEROS,
     .block_modes = ANY_MODE, .filesystem_modes = DC_RWO | DC_ROX, .encrypts_with_luks = true,
     .snapshots_outlive_volume = true, .prefers_volume_clones = true,
     .sources.modes = "ceph-csi: internal/rbd/controllerserver.go",
     .sources.outlive_volume = "ceph-csi: docs/design/proposals/rbd-snap-clone.md",
     .profile = {.modes = "XbObOf", .clone = "csi-clone"}},
    {"cephfs.csi.ceph.com", .source = "ceph-csi: internal/cephfs", DIRECT, .is_prefixed = true,
     TESTED, .lifetime = DC_OUTLIVES_NODES, .filesystem_modes = ANY_MODE,
     .snapshots_outlive_volume = true, .restores_slowly = true,
     .snapshots_atomic = DC_TRAIT_YES, .exact_restores = DC_EXACT_WHEN_READ_ONLY,
     .exact_clones = DC_TRAIT_NO, .read_only_views = DC_TRAIT_YES,
     .lost_metadata = "ACLs, extended attributes or hard links",
     .sources.outlive_volume = "ceph-csi: RetainSnapshots in internal/cephfs/core/volume.go",
     .profile = {.modes = "XfOf", .clone = "csi-clone"}},
    /* Devices are found by the publish context's devicePath. */
    {"ebs.csi.aws.com", .source = "aws-ebs-csi-driver: pkg/driver", DIRECT, EBS_DISK, EBS_MODES,
     EBS_SNAPSHOTS, .profile = {.modes = "Ob"}},
    /* EKS Auto Mode has the same disks, but its driver is not public. */
    {"ebs.csi.eks.amazonaws.com", .source = "as for ebs.csi.aws.com", EBS_DISK, EBS_SNAPSHOTS,
     .isolates_volumes = true, .profile = {.modes = "Ob", .min_size = "1Gi"}},
    /*
     * Devices are found by the volume's ID. Some releases tried to switch the device off in
     * NodeUnstageVolume, which never took effect.
     */
    {"pd.csi.storage.gke.io",
     .source = "gcp-compute-persistent-disk-csi-driver: pkg/gce-pd-csi-driver", DIRECT,
     GOOGLE_DISK, CLOUD_SNAPSHOTS, .block_modes = ANY_MODE, .filesystem_modes = DC_RWO | DC_ROX,
     .sources.modes = "gcp-compute-persistent-disk-csi-driver: validateVolumeCapability",
     .sources.cross_zones = "Compute Engine: About archive and standard disk snapshots",
     .sources.outlive_volume = "Compute Engine: About archive and standard disk snapshots",
     .has_hyperdisks = true,
     .profile = {.modes = "ObOf", .clone = "snapshot", .snapshots = true, .disk_images = true}},
    /* Devices are found by the publish context's LUN. */
    {"disk.csi.azure.com", .source = "azuredisk-csi-driver: pkg/azuredisk", DIRECT, AZURE_DISK,
     CLOUD_SNAPSHOTS, .max_snapshots = 500,
     .sources.cross_zones = "azuredisk-csi-driver: deploy/example/snapshot/README.md",
     .sources.outlive_volume = "Azure: Managed disk snapshots",
     .sources.max_snapshots = "Azure: restrictions of incremental snapshots",
     .profile = {.modes = "Ob"}},
    /*
     * Devices are found by the publish context's diskUUID. The driver treats every ReadOnlyMany
     * volume as a file share, so a disk that was populated as ReadWriteOnce cannot become one.
     */
    {"csi.vsphere.vmware.com", .source = "vsphere-csi-driver: pkg/csi/service", DISK_SNAPSHOTS,
     DIRECT, .lifetime = DC_OUTLIVES_NODES, .block_modes = DC_RWO,
     .filesystem_modes = DC_RWO | DC_RWX, .max_snapshots = 3, .restores_same_size = true,
     .sources.modes = "vsphere-csi-driver: IsValidVolumeCapabilities",
     .sources.outlive_volume = "vsphere-csi-driver: DeleteVolume fails while snapshots exist",
     .sources.max_snapshots = "vsphere-csi-driver: DefaultGlobalMaxSnapshotsPerBlockVolume",
     .sources.restores = "vsphere-csi-driver: pkg/csi/service/vanilla/controller.go",
     .safe_duplicates = DC_TRAIT_NO, .sources.duplicates = "vsphere-csi-driver: csiPVDeleted",
     .profile = {.modes = "ObOf"}},
    /* CreateVolume refuses ReadOnlyMany, but ControllerPublishVolume shares such a volume. */
    {"driver.longhorn.io", .source = "longhorn-manager: csi/controller_server.go",
     .safe_direct_mode = DC_TRAIT_NO, .encrypts_with_luks = true, DISK_SNAPSHOTS,
     .isolates_volumes = true, .max_snapshots = 250, .restores_same_size = true,
     .dependent_snapshots = "snap://", /* The other types of snapshot are backups. */
     .sources.outlive_volume = "longhorn-manager: syncVolume deletes them",
     .sources.max_snapshots = "longhorn-manager: MaxSnapshotNum",
     .sources.restores = "longhorn-manager: CreateVolume, verifyDataSourceForVolumeCreation",
     .profile = {.modes = "Ob"}},
    /*
     * TopoLVM neither stages nor attaches, and creates the device node at the target path
     * itself. The second row has its older name.
     */
    {"topolvm.io", TOPOLVM},
    {"topolvm.cybozu.com", TOPOLVM},
    /* LINSTOR does not stage. The publish context contains the device or the NFS export. */
    {"linstor.csi.linbit.com",
     .source = "linstor-csi: pkg/driver/driver.go, pkg/client/linstor.go", DIRECT,
     .replays_journal = DC_TRAIT_NO, DISK_SNAPSHOTS, .snapshots_outlive_volume = true,
     .sources.outlive_volume = "linstor-csi: CHANGELOG.md, pkg/client/linstor.go",
     .profile = {.modes = "XbObOfRbRf"}},
    /*
     * OpenEBS LVM and ZFS do not stage, and allow one mount at a time, which ends with
     * NodeUnpublishVolume.
     */
    {"local.csi.openebs.io", .source = "lvm-localpv: pkg/driver, pkg/lvm",
     .thin_parameter = {"thinProvision", "yes"}, .restores_same_size = true,
     .sources.restores = "OpenEBS: designs/local-pv/lvm/snapshot-restore.md", DISK_SNAPSHOTS,
     DIRECT, .lifetime = DC_LOST_WITH_NODE,
     .sources.outlive_volume = "lvm-localpv: DeleteVolume fails while snapshots exist"},
    /*
     * A restored dataset depends on its snapshot for life, so a temporary snapshot could not be
     * deleted. The driver deletes the snapshot behind its own clone together with that clone.
     */
    {"zfs.csi.openebs.io", .source = "zfs-localpv: pkg/driver, pkg/zfs",
     .prefers_volume_clones = true, DISK_SNAPSHOTS, DIRECT, .lifetime = DC_LOST_WITH_NODE,
     .restores_same_size = true, .dependent_snapshots = "",
     .sources.outlive_volume = "zfs-localpv: buildVolumeDestroyArgs destroys them",
     .sources.restores = "zfs-localpv: pkg/driver/controller.go"},
    /* Mayastor connects in NodeStageVolume to the publish context's URI. */
    {"io.openebs.csi-mayastor", .source = "mayastor-control-plane: control-plane/csi-driver",
     .thin_parameter = {"thin", "true"}, DISK_SNAPSHOTS, DIRECT, .restores_same_size = true,
     .sources.restores = "mayastor-control-plane: control-plane/agents",
     .safe_duplicates = DC_TRAIT_NO,
     .sources.duplicates = "mayastor-control-plane: pvwatcher.rs"},
    /* Staging does nothing, and publishing binds a directory or a loop device. */
    {"hostpath.csi.k8s.io", .source = "csi-driver-host-path: pkg/hostpath",
     .snapshots_atomic = DC_TRAIT_NO, .exact_restores = DC_LOSSY, .exact_clones = DC_TRAIT_YES,
     .read_only_views = DC_TRAIT_NO, .lost_metadata = "ACLs or extended attributes",
     .sources.exactness = "csi-driver-host-path: snapshots use tar, and clones cp -a", DIRECT,
     TESTED, .lifetime = DC_LOST_WITH_NODE, .snapshots_outlive_volume = true,
     .sources.outlive_volume = "csi-driver-host-path: loadFromSnapshot reads a separate file"},
    /* A snapshot is a tar archive of the live directory, and a clone is made with "cp -a". */
    {"nfs.csi.k8s.io", .source = "csi-driver-nfs: pkg/nfs/controllerserver.go",
     .safe_direct_mode = DC_TRAIT_NO, .safe_duplicates = DC_TRAIT_YES,
     .snapshots_outlive_volume = true, .snapshots_atomic = DC_TRAIT_NO,
     .exact_restores = DC_LOSSY, .exact_clones = DC_TRAIT_YES, .read_only_views = DC_TRAIT_NO,
     .lost_metadata = "owners, directory modes, ACLs, extended attributes or hard links",
     .sources.exactness = "csi-driver-nfs: TarUnpack in pkg/nfs/tar.go",
     .profile = {.modes = "Xf"}},
    {"smb.csi.k8s.io", .source = "csi-driver-smb: pkg/smb/nodeserver.go",
     .safe_direct_mode = DC_TRAIT_NO},
    {"cinder.csi.openstack.org", .source = "cloud-provider-openstack: pkg/csi/cinder",
     .isolates_volumes = true, .profile = {.modes = "ObOf"}},
    /* CreateVolume runs azcopy, without an option that preserves permissions. */
    {"file.csi.azure.com", .source = "azurefile-csi-driver: pkg/azurefile/controllerserver.go",
     .restores_slowly = true, .read_only_views = DC_TRAIT_NO, .profile = {.modes = "Xf"}},
    /* A snapshot is a full copy of the disk, during which the driver does not pause writes. */
    {"csi.proxmox.sinextra.dev", .source = "proxmox-csi-plugin: pkg/csi/controller.go",
     .snapshots_restorable = DC_TRAIT_YES, .snapshots_atomic = DC_TRAIT_NO,
     .exact_restores = DC_EXACT, .read_only_views = DC_TRAIT_NO,
     .snapshots_outlive_volume = true,
     .sources.outlive_volume = "proxmox-csi-plugin: docs/volumesnapshot.md"},
    /* The driver has neither snapshots nor clones. */
    {"csi.hetzner.cloud", .source = "hetznercloud/csi-driver: internal/driver",
     .isolates_volumes = true, .block_modes = DC_RWO, .filesystem_modes = DC_RWO,
     .exact_clones = DC_TRAIT_NO, .snapshots_restorable = DC_TRAIT_NO},

    /* In-tree provisioners, whose calls Kubernetes translates for the CSI drivers. */
    {"kubernetes.io/aws-ebs", .source = "as for ebs.csi.aws.com", EBS_DISK, EBS_MODES,
     .profile = {.modes = "Ob"}},
    {"kubernetes.io/azure-disk", .source = "as for disk.csi.azure.com", AZURE_DISK,
     .profile = {.modes = "Ob"}},
    {"kubernetes.io/gce-pd", .source = "as for pd.csi.storage.gke.io", GOOGLE_DISK,
     .block_modes = DC_RWO | DC_ROX, .filesystem_modes = DC_RWO | DC_ROX,
     .sources.modes = "csi-translation-lib: plugins/gce_pd.go", .profile = {.modes = "ObOf"}},
    {"kubernetes.io/vsphere-volume", .source = "as for csi.vsphere.vmware.com",
     .lifetime = DC_OUTLIVES_NODES, .safe_duplicates = DC_TRAIT_NO},

    /* The provisioner reports that it "does not support block volume provisioning". */
    {"rancher.io/local-path", .lacks_block_volumes = true, .safe_duplicates = DC_TRAIT_YES,
     .profile = {.modes = "Of"}},

    /* For the remaining drivers, only the StorageProfile defaults are known. */
    {"kubevirt.io.hostpath-provisioner", .profile = {.modes = "Of"}},
    {"kubevirt.io/hostpath-provisioner", .profile = {.modes = "Of"}},
    {"k8s.io/minikube-hostpath", .profile = {.modes = "Of"}},
    {"openebs.io/local", .profile = {.modes = "Of"}},
    {"kubernetes.io/storageos", .profile = {.modes = "Of"}},
    {"storageos", .profile = {.modes = "Of"}},
    {"directpv-min-io", .profile = {.modes = "Of"}},
    {"k8s-sigs.io/nfs-subdir-external-provisioner", .profile = {.modes = "Xf"}},
    {"kubernetes.io/azure-file", .profile = {.modes = "Xf"}},
    {"manila.csi.openstack.org", .profile = {.modes = "Xf"}},
    {"kubernetes.io/rbd", .profile = {.modes = "XbObOf"}},
    {"spectrumscale.csi.ibm.com", .profile = {.modes = "XfOf", .clone = "csi-clone"}},
    {"csi-unity.dellemc.com", .profile = {.modes = "XbObOfRbRf"}},
    {"csi.huawei.com", .profile = {.modes = "XbObOfRbRf"}},
    {"csi-vxflexos.dellemc.com", .profile = {.modes = "XbObOfRbRf", .clone = "csi-clone"}},
    {"csi-powermax.dellemc.com", .profile = {.modes = "XbObOfRb", .clone = "csi-clone"}},
    {"csi-powerstore.dellemc.com", .profile = {.modes = "XbObOfRb", .clone = "copy"}},
    {"csi-isilon.dellemc.com", .profile = {.modes = "XfOfRf", .clone = "csi-clone"}},
    {"efs.csi.aws.com", .profile = {.modes = "XfOf"}},
    {"csi.ovirt.org", .profile = {.modes = "ObOf"}},
    {"hspc.csi.hitachi.com",
     .profile = {.modes = "XbObOf", .clone = "csi-clone", .min_size = "1Gi"}},
    {"csi.hpe.com", .profile = {.modes = "XbObOf", .clone = "csi-clone"}},
    {"block.csi.ibm.com", .profile = {.modes = "XbObOf", .clone = "csi-clone"}},
    {"blockvolume.csi.oraclecloud.com", .profile = {.modes = "XbObOf", .clone = "csi-clone"}},
    {"vpc.block.csi.ibm.io", .profile = {.modes = "ObOf", .clone = "copy"}},
    {"vpc.file.csi.ibm.io",
     .profile = {.modes = "XfOf", .clone = "snapshot", .snapshots = true}},
    {"kubernetes.io/portworx-volume", .profile = {.modes = "XbXfObOf"}},
    {"pxd.portworx.com", .profile = {.modes = "XbXfObOf", .clone = "csi-clone"}},
    {"kubesan.gitlab.io", .profile = {.modes = "XbRbObOf", .clone = "csi-clone"}},
};

static bool is_prefixed(const char *driver, const char *name)
{
    size_t len = strlen(driver), tail = strlen(name);

    return len > tail + 1 && driver[len - tail - 1] == '.' &&
           strcmp(driver + len - tail, name) == 0;
}

const struct dc_storage_traits *dc_driver_traits(const char *driver)
{
    static const struct dc_storage_traits unknown = {.driver = ""};

    for (size_t i = 0; i < DC_LEN(drivers); i++)
        if (strcmp(driver, drivers[i].driver) == 0 ||
            (drivers[i].is_prefixed && is_prefixed(driver, drivers[i].driver)))
            return &drivers[i];
    return &unknown;
}

const struct dc_storage_traits *dc_get_driver_row(size_t index)
{
    return index < DC_LEN(drivers) ? &drivers[index] : NULL;
}
