// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/drivers.c - a table of drivers. The facts are those that CDI knows (pkg/storagecapabilities/storagecapabilities.go
 * of v1.66), so that a cluster gets the same volumes from both; and one of the reference driver.
 */
#include "profiles/profiles.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"

#define KEY_SIZE 128 /* of the longest key, and more */

#define CSI_CLONE .clone = "csi-clone"
#define SNAPSHOT  .clone = "snapshot", .snapshots = true

static const struct dc_driver_traits drivers[] = {
    {"csi.decant.dev", .modes = "OfOb"},
    {"kubevirt.io.hostpath-provisioner", .modes = "Of"},
    {"kubevirt.io/hostpath-provisioner", .modes = "Of"},
    {"kubevirt.io.hostpath-provisioner/overlay", .modes = "Xf"},
    {"k8s.io/minikube-hostpath", .modes = "Of"},
    {"rancher.io/local-path", .modes = "Of"},
    {"openebs.io/local", .modes = "Of"},
    {"kubernetes.io/storageos", .modes = "Of"},
    {"storageos", .modes = "Of"},
    {"directpv-min-io", .modes = "Of"},
    {"nfs.csi.k8s.io", .modes = "Xf"},
    {"k8s-sigs.io/nfs-subdir-external-provisioner", .modes = "Xf"},
    {"kubernetes.io/azure-file", .modes = "Xf"},
    {"file.csi.azure.com", .modes = "Xf"},
    {"manila.csi.openstack.org", .modes = "Xf"},
    {"kubernetes.io/rbd", .modes = "XbObOf"},
    {"rbd.csi.ceph.com", .modes = "XbObOf", CSI_CLONE},
    {"rook-ceph.rbd.csi.ceph.com", .modes = "XbObOf", CSI_CLONE, .snapshots = true},
    {"openshift-storage.rbd.csi.ceph.com", .modes = "XbObOf", CSI_CLONE, .snapshots = true},
    {"cephfs.csi.ceph.com", .modes = "XfOf", CSI_CLONE},
    {"rook-ceph.cephfs.csi.ceph.com", .modes = "XfOf", CSI_CLONE},
    {"openshift-storage.cephfs.csi.ceph.com", .modes = "XfOf", CSI_CLONE},
    {"spectrumscale.csi.ibm.com", .modes = "XfOf", CSI_CLONE},
    {"linstor.csi.linbit.com", .modes = "XbObOfRbRf"},
    {"csi-unity.dellemc.com", .modes = "XbObOfRbRf"},
    {"csi-unity.dellemc.com/nfs", .modes = "XfOfRf"},
    {"csi.huawei.com", .modes = "XbObOfRbRf"},
    {"csi.huawei.com/nfs", .modes = "XfOfRf"},
    {"csi-vxflexos.dellemc.com", .modes = "XbObOfRbRf", CSI_CLONE},
    {"csi-vxflexos.dellemc.com/nfs", .modes = "XfOfRf"},
    {"csi-powermax.dellemc.com", .modes = "XbObOfRb", CSI_CLONE},
    {"csi-powermax.dellemc.com/nfs", .modes = "XfOfRf"},
    {"csi-powerstore.dellemc.com", .modes = "XbObOfRb", .clone = "copy"},
    {"csi-powerstore.dellemc.com/nfs", .modes = "XfOfRf"},
    {"csi-isilon.dellemc.com", .modes = "XfOfRf", CSI_CLONE},
    {"kubernetes.io/aws-ebs", .modes = "Ob"},
    {"ebs.csi.aws.com", .modes = "Ob"},
    {"ebs.csi.aws.com/gp", .modes = "Ob", .least = "1Gi"},
    {"ebs.csi.aws.com/io1", .modes = "Ob", .least = "4Gi"},
    {"ebs.csi.aws.com/io2", .modes = "XbObOf", .least = "4Gi"},
    {"efs.csi.aws.com", .modes = "XfOf"},
    {"kubernetes.io/azure-disk", .modes = "Ob"},
    {"disk.csi.azure.com", .modes = "Ob"},
    {"kubernetes.io/gce-pd", .modes = "ObOf"},
    {"pd.csi.storage.gke.io", .modes = "ObOf", SNAPSHOT},
    {"pd.csi.storage.gke.io/hyperdisk", .modes = "XbObOf", SNAPSHOT, .least = "4Gi"},
    {"csi.vsphere.vmware.com", .modes = "ObOf"},
    {"csi.vsphere.vmware.com/nfs", .modes = "XfObOf"},
    {"cinder.csi.openstack.org", .modes = "ObOf"},
    {"csi.ovirt.org", .modes = "ObOf"},
    {"hspc.csi.hitachi.com", .modes = "XbObOf", CSI_CLONE, .least = "1Gi"},
    {"csi.hpe.com", .modes = "XbObOf", CSI_CLONE},
    {"block.csi.ibm.com", .modes = "XbObOf", CSI_CLONE},
    {"blockvolume.csi.oraclecloud.com", .modes = "XbObOf", CSI_CLONE},
    {"infinibox-csi-driver/iscsiorfibrechannel", .modes = "XbObOf", CSI_CLONE},
    {"infinibox-csi-driver/nvme", .modes = "XbObOf", CSI_CLONE},
    {"infinibox-csi-driver/nfs", .modes = "XfOf", CSI_CLONE},
    {"vpc.block.csi.ibm.io", .modes = "ObOf", .clone = "copy"},
    {"vpc.file.csi.ibm.io", .modes = "XfOf", SNAPSHOT},
    {"vpc.file.csi.ibm.io/dp2", .modes = "XfOf", SNAPSHOT, .least = "10Gi"},
    {"vpc.file.csi.ibm.io/dp2-rwo", .modes = "Of", SNAPSHOT, .least = "10Gi"},
    {"vpc.file.csi.ibm.io/rfs", .modes = "XfOf", SNAPSHOT, .least = "1Gi"},
    {"vpc.file.csi.ibm.io/rfs-rwo", .modes = "Of", SNAPSHOT, .least = "1Gi"},
    {"topolvm.cybozu.com", .modes = "ObOf", .clone = "copy"},
    {"topolvm.io", .modes = "ObOf", .clone = "copy"},
    {"kubernetes.io/portworx-volume", .modes = "XbXfObOf"},
    {"kubernetes.io/portworx-volume/nfs", .modes = "XfOf"},
    {"pxd.portworx.com", .modes = "XbXfObOf", CSI_CLONE},
    {"pxd.portworx.com/nfs", .modes = "XfOf", CSI_CLONE},
    {"pxd.portworx.com/pure_block", .modes = "XbObOf", CSI_CLONE},
    {"pxd.portworx.com/pure_fa_file", .modes = "XfOf", CSI_CLONE},
    {"csi.trident.netapp.io/ontap-nas", .modes = "XfOf", SNAPSHOT},
    {"csi.trident.netapp.io/ontap-san", .modes = "Xb", SNAPSHOT},
    {"csi.trident.netapp.io/gcnv-flex", .modes = "XfOf", SNAPSHOT, .least = "1Gi"},
    {"kubesan.gitlab.io", .modes = "XbRbObOf", CSI_CLONE},
    {"driver.longhorn.io", .modes = "Ob"},
    {"driver.longhorn.io/migratable", .modes = "XbOb"},
    {"driver.longhorn.io/nfs", .modes = "XfOf"},
    {"driver.longhorn.io/fs", .modes = "Of"},
    {"csi.san.synology.com/iscsi", .modes = "XbObOf", CSI_CLONE, .least = "1Gi"},
    {"csi.san.synology.com/nfs", .modes = "XfOf", CSI_CLONE, .least = "1Gi"},
    {"csi.san.synology.com/smb", .modes = "XfOf", CSI_CLONE, .least = "1Gi"},
};

/* --- Parameters of the class --- */

enum test { NO_TEST, IS, BEGINS, CONTAINS, IS_SET, IS_NOT_SET };

struct condition {
    const char *parameter;
    enum test test;
    const char *value;
};

#define FS_TYPE "csi.storage.k8s.io/fstype"
#define PX_NFS                                            \
    {                                                     \
        {"sharedv4_mount_options", CONTAINS, "vers=3.0"}, \
        {                                                 \
            "sharedv4_mount_options", CONTAINS, "nolock"  \
        }                                                 \
    }

/* The first row of the provisioner of which all conditions are met. */
static const struct refinement {
    const char *provisioner, *suffix;
    struct condition all[2];
} refinements[] = {
    {"kubevirt.io.hostpath-provisioner", "/overlay", {{"overlayCSI", IS_SET, ""}}},
    {"kubernetes.io/portworx-volume", "/nfs", PX_NFS},
    {"pxd.portworx.com", "/pure_block", {{"backend", IS, "pure_block"}}},
    {"pxd.portworx.com", "/pure_fa_file", {{"backend", IS, "pure_fa_file"}}},
    {"pxd.portworx.com", "/nfs", PX_NFS},
    {"csi.trident.netapp.io", "/ontap-nas", {{"backendType", BEGINS, "ontap-nas"}}},
    {"csi.trident.netapp.io", "/ontap-san", {{"backendType", BEGINS, "ontap-san"}}},
    {"csi.trident.netapp.io",
     "/gcnv-flex",
     {{"backendType", IS, "google-cloud-netapp-volumes"},
      {"selector", CONTAINS, "performance=flex"}}},
    {"infinibox-csi-driver", "/iscsiorfibrechannel", {{"storage_protocol", IS, "iscsi"}}},
    {"infinibox-csi-driver", "/iscsiorfibrechannel", {{"storage_protocol", IS, "fc"}}},
    {"infinibox-csi-driver", "/nvme", {{"storage_protocol", IS, "nvme"}}},
    {"infinibox-csi-driver", "/nfs", {{"storage_protocol", IS, "nfs"}}},
    {"infinibox-csi-driver", "/nfs", {{"storage_protocol", IS, "nfs_treeq"}}},
    {"csi.vsphere.vmware.com", "/nfs", {{FS_TYPE, CONTAINS, "nfs"}}},
    {"csi-powerstore.dellemc.com", "/nfs", {{FS_TYPE, IS, "nfs"}}},
    {"csi-vxflexos.dellemc.com", "/nfs", {{FS_TYPE, IS, "nfs"}}},
    {"csi-powermax.dellemc.com", "/nfs", {{FS_TYPE, IS, "nfs"}}},
    {"csi-unity.dellemc.com", "/nfs", {{"protocol", IS, "nfs"}}},
    {"csi.huawei.com", "/nfs", {{"protocol", IS, "nfs"}}},
    {"driver.longhorn.io", "/migratable", {{"migratable", IS, "true"}}},
    {"driver.longhorn.io", "/nfs", {{"nfsOptions", IS_SET, ""}}},
    {"driver.longhorn.io", "/fs", {{"fsType", IS_SET, ""}}},
    {"ebs.csi.aws.com", "/io1", {{"type", IS, "io1"}}},
    {"ebs.csi.aws.com", "/io2", {{"type", IS, "io2"}}},
    {"ebs.csi.aws.com", "/gp", {{"type", IS, "gp2"}}},
    {"ebs.csi.aws.com", "/gp", {{"type", IS, "gp3"}}},
    {"pd.csi.storage.gke.io", "/hyperdisk", {{"type", IS, "hyperdisk-balanced"}}},
    {"pd.csi.storage.gke.io",
     "/hyperdisk",
     {{"type", IS, "hyperdisk-balanced-high-availability"}}},
    {"csi.san.synology.com", "/iscsi", {{"protocol", IS_NOT_SET, ""}}},
    {"csi.san.synology.com", "/iscsi", {{"protocol", IS, "iscsi"}}},
    {"csi.san.synology.com", "/smb", {{"protocol", IS, "smb"}}},
    {"csi.san.synology.com", "/nfs", {{"protocol", BEGINS, "nfs"}}},
    {"vpc.file.csi.ibm.io", "/rfs-rwo", {{"profile", IS, "rfs"}, {"vmState", IS, "true"}}},
    {"vpc.file.csi.ibm.io", "/rfs", {{"profile", IS, "rfs"}}},
    {"vpc.file.csi.ibm.io", "/dp2-rwo", {{"profile", IS, "dp2"}, {"vmState", IS, "true"}}},
    {"vpc.file.csi.ibm.io", "/dp2", {{"profile", IS, "dp2"}}},
};

static bool is_met(const json_t *parameters, const struct condition *c)
{
    const char *value =
        c->parameter ? json_string_value(json_object_get(parameters, c->parameter)) : NULL;

    switch (c->test) {
    case NO_TEST:
        return true;
    case IS:
        return value && strcmp(value, c->value) == 0;
    case BEGINS:
        return value && strncmp(value, c->value, strlen(c->value)) == 0;
    case CONTAINS:
        return value && strstr(value, c->value);
    case IS_SET:
        return value != NULL;
    case IS_NOT_SET:
        break;
    }
    return !value;
}

/* *refined: the driver is one whose volumes depend on parameters. */
static const char *find_suffix(const json_t *class, const char *provisioner, bool *refined)
{
    const json_t *parameters = json_object_get(class, "parameters");

    for (size_t i = 0; i < DC_LEN(refinements); i++) {
        const struct refinement *r = &refinements[i];

        if (strcmp(r->provisioner, provisioner) != 0)
            continue;
        *refined = true;
        if (is_met(parameters, &r->all[0]) && is_met(parameters, &r->all[1]))
            return r->suffix;
    }
    return "";
}

enum dc_driver_match dc_driver_find(const json_t *class, const struct dc_driver_traits **ret)
{
    const char *provisioner = dc_json_text_or_empty(class, "provisioner");
    bool refined = false;
    char key[KEY_SIZE];

    *ret = NULL;
    (void)snprintf(key, sizeof key, "%s%s", provisioner,
                   find_suffix(class, provisioner, &refined));
    for (size_t i = 0; i < DC_LEN(drivers); i++)
        if (strcmp(drivers[i].key, key) == 0) {
            *ret = &drivers[i];
            return DC_DRIVER_KNOWN;
        }
    return refined ? DC_DRIVER_PARAMETERS_UNKNOWN : DC_DRIVER_UNKNOWN;
}
