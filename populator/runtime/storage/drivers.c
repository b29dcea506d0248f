// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/drivers.c - the table of storage traits.
 *
 * Profiles agree with CDI v1.66 (pkg/storagecapabilities/storagecapabilities.go), so that a cluster
 * gets the same volumes from both.
 *
 * A driver serves agents if its sources and manifests show all of this:
 *
 *   paths      its container has KUBELET/plugins/kubernetes.io/csi with mountPropagation Bidirectional,
 *              so that an agent sees what it stages and publishes there
 *   request    it takes from the request alone what it needs: paths, capability, Secrets, and the publish
 *              context, which our VolumeAttachment has as kubelet's would
 *   no pods    it looks for no pod that uses the volume, and needs nothing of one
 *   the end    after unpublish, unstage and detach the volume can be staged again, here or elsewhere
 *   its own    no class can make two volumes one place: runtime/storage/private_storage.h
 *
 * These drivers do not, so worker pods populate their volumes:
 *
 *   driver.longhorn.io  NodePublishVolume compares the pods that use the volume with their states, and
 *                       refuses a volume whose last pod has ended (csi/node_server.go)
 *   nfs.csi.k8s.io      its container shares KUBELET/pods alone: what it mounts elsewhere, nobody else
 *                       sees (deploy/csi-nfs-node.yaml)
 *   smb.csi.k8s.io      owner and mode of all files come from the pod's fsGroup, by way of the capability
 *                       VOLUME_MOUNT_GROUP (pkg/smb/nodeserver.go)
 */
#include "runtime/storage/drivers.h"

#include <string.h>

#include "base/num.h"

#define ANY_MODE (DC_RWO | DC_ROX | DC_RWX)
#define DIRECT   .serves_agents = true, .isolates_volumes = true, .restores_at_once = true
#define CLOUD_DISK                                               \
    .lifetime = DC_OUTLIVES_NODES, .new_space = DC_SPACE_ERASED, \
    .snapshots_cross_zones = true, .snapshots_outlive_volume = true

static const struct dc_storage_traits drivers[] = {
    {"csi.decant.dev", .source = "driver/csi", .isolates_volumes = true,
     .clones_end_in_zeros = true, .restores_at_once = true, .snapshots_outlive_volume = true,
     .profile = {.modes = "OfOb"}},
    /*
 * Ceph keeps what it needs to unmap an image below the staging path. An RBD snapshot that
 * is deleted while its clone lives stays in the trash, where ceph-csi neither counts nor
 * flattens it.
 */
    {"rbd.csi.ceph.com", .source = "ceph-csi: internal/rbd", DIRECT, .is_prefixed = true,
     .was_run = true, .lifetime = DC_OUTLIVES_NODES, .new_space = DC_SPACE_ZEROS,
     .block_modes = ANY_MODE, .filesystem_modes = DC_RWO | DC_ROX, .encrypts_with_luks = true,
     .snapshots_outlive_volume = true, .prefers_volume_clones = true,
     .profile = {.modes = "XbObOf", .clone = "csi-clone"}},
    {"cephfs.csi.ceph.com", .source = "ceph-csi: internal/cephfs", DIRECT, .is_prefixed = true,
     .was_run = true, .lifetime = DC_OUTLIVES_NODES, .filesystem_modes = ANY_MODE,
     .snapshots_outlive_volume = true, .restores_slowly = true, .restores_lose_metadata = true,
     .profile = {.modes = "XfOf", .clone = "csi-clone"}},
    /* Devices are found by the publish context's devicePath. */
    {"ebs.csi.aws.com", .source = "aws-ebs-csi-driver: pkg/driver", DIRECT, CLOUD_DISK,
     .block_modes = DC_RWO | DC_RWX, .filesystem_modes = DC_RWO, .profile = {.modes = "Ob"}},
    /* EKS Auto Mode has the same disks, but its node plugin is not public. */
    {"ebs.csi.eks.amazonaws.com", .source = "as for ebs.csi.aws.com", CLOUD_DISK,
     .isolates_volumes = true, .restores_at_once = true, .block_modes = DC_RWO | DC_RWX,
     .filesystem_modes = DC_RWO, .profile = {.modes = "Ob", .least = "1Gi"}},
    /*
 * Devices are found by the volume's ID. Some releases tried to switch the device off in
 * NodeUnstageVolume, which never took effect.
 */
    {"pd.csi.storage.gke.io",
     .source = "gcp-compute-persistent-disk-csi-driver: pkg/gce-pd-csi-driver", DIRECT,
     CLOUD_DISK, .block_modes = ANY_MODE, .filesystem_modes = DC_RWO | DC_ROX,
     .profile = {.modes = "ObOf", .clone = "snapshot", .snapshots = true}},
    /* Devices are found by the publish context's LUN. */
    {"disk.csi.azure.com", .source = "azuredisk-csi-driver: pkg/azuredisk", DIRECT, CLOUD_DISK,
     .filesystem_modes = DC_RWO, .profile = {.modes = "Ob"}},
    /* Devices are found by the publish context's diskUUID. */
    {"csi.vsphere.vmware.com", .source = "vsphere-csi-driver: pkg/csi/service", DIRECT,
     .lifetime = DC_OUTLIVES_NODES, .max_snapshots = 3, .restores_same_size = true,
     .profile = {.modes = "ObOf"}},
    {"driver.longhorn.io", .source = "longhorn-manager: csi, controller/volume_controller.go",
     .isolates_volumes = true, .restores_same_size = true, .profile = {.modes = "Ob"}},
    /*
 * TopoLVM neither stages nor attaches, and creates the device node at the target path
 * itself. The second row has its older name.
 */
    {"topolvm.io", .source = "topolvm: internal/driver", DIRECT, .lifetime = DC_LOST_WITH_NODE,
     .profile = {.modes = "ObOf", .clone = "copy"}},
    {"topolvm.cybozu.com", .source = "topolvm: internal/driver", DIRECT,
     .lifetime = DC_LOST_WITH_NODE, .profile = {.modes = "ObOf", .clone = "copy"}},
    /* LINSTOR does not stage. The publish context contains the device or the NFS export. */
    {"linstor.csi.linbit.com",
     .source = "linstor-csi: pkg/driver/driver.go, pkg/client/linstor.go", DIRECT,
     .skips_journal = true, .profile = {.modes = "XbObOfRbRf"}},
    /*
 * OpenEBS LVM and ZFS do not stage, and allow one mount at a time, which ends with
 * NodeUnpublishVolume.
 */
    {"local.csi.openebs.io", .source = "lvm-localpv: pkg/driver, pkg/lvm", DIRECT,
     .lifetime = DC_LOST_WITH_NODE},
    {"zfs.csi.openebs.io", .source = "zfs-localpv: pkg/driver, pkg/zfs", DIRECT,
     .lifetime = DC_LOST_WITH_NODE, .restores_same_size = true},
    /* Mayastor connects in NodeStageVolume to the publish context's URI. */
    {"io.openebs.csi-mayastor", .source = "mayastor-control-plane: control-plane/csi-driver",
     DIRECT, .restores_same_size = true},
    /* Staging does nothing, and publishing binds a directory or a loop device. */
    {"hostpath.csi.k8s.io", .source = "csi-driver-host-path: pkg/hostpath", DIRECT,
     .was_run = true, .lifetime = DC_LOST_WITH_NODE, .snapshots_outlive_volume = true},

    /* Of the remaining drivers, only the profile is known. */
    {"kubevirt.io.hostpath-provisioner", .profile = {.modes = "Of"}},
    {"kubevirt.io/hostpath-provisioner", .profile = {.modes = "Of"}},
    {"k8s.io/minikube-hostpath", .profile = {.modes = "Of"}},
    {"rancher.io/local-path", .profile = {.modes = "Of"}},
    {"openebs.io/local", .profile = {.modes = "Of"}},
    {"kubernetes.io/storageos", .profile = {.modes = "Of"}},
    {"storageos", .profile = {.modes = "Of"}},
    {"directpv-min-io", .profile = {.modes = "Of"}},
    {"nfs.csi.k8s.io", .profile = {.modes = "Xf"}},
    {"k8s-sigs.io/nfs-subdir-external-provisioner", .profile = {.modes = "Xf"}},
    {"kubernetes.io/azure-file", .profile = {.modes = "Xf"}},
    {"file.csi.azure.com", .profile = {.modes = "Xf"}},
    {"manila.csi.openstack.org", .profile = {.modes = "Xf"}},
    {"kubernetes.io/rbd", .profile = {.modes = "XbObOf"}},
    {"spectrumscale.csi.ibm.com", .profile = {.modes = "XfOf", .clone = "csi-clone"}},
    {"csi-unity.dellemc.com", .profile = {.modes = "XbObOfRbRf"}},
    {"csi.huawei.com", .profile = {.modes = "XbObOfRbRf"}},
    {"csi-vxflexos.dellemc.com", .profile = {.modes = "XbObOfRbRf", .clone = "csi-clone"}},
    {"csi-powermax.dellemc.com", .profile = {.modes = "XbObOfRb", .clone = "csi-clone"}},
    {"csi-powerstore.dellemc.com", .profile = {.modes = "XbObOfRb", .clone = "copy"}},
    {"csi-isilon.dellemc.com", .profile = {.modes = "XfOfRf", .clone = "csi-clone"}},
    {"kubernetes.io/aws-ebs", .profile = {.modes = "Ob"}},
    {"efs.csi.aws.com", .profile = {.modes = "XfOf"}},
    {"kubernetes.io/azure-disk", .profile = {.modes = "Ob"}},
    {"kubernetes.io/gce-pd", .profile = {.modes = "ObOf"}},
    {"cinder.csi.openstack.org", .profile = {.modes = "ObOf"}},
    {"csi.ovirt.org", .profile = {.modes = "ObOf"}},
    {"hspc.csi.hitachi.com",
     .profile = {.modes = "XbObOf", .clone = "csi-clone", .least = "1Gi"}},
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
