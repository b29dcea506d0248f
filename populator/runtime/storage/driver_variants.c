// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/driver_variants.c - profile defaults that depend on a StorageClass's
 * parameters, or on how the driver is installed. They have the same source as those in
 * drivers.c.
 */
#include "runtime/storage/drivers.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"

#define KEY_SIZE 128 /* Larger than the longest key in variants[]. */

/* The key is the provisioner, usually with a suffix from refinements[]. */
static const struct {
    const char *key;
    struct dc_profile_defaults profile;
} variants[] = {
    {"kubevirt.io.hostpath-provisioner/overlay", {.modes = "Xf"}},
    {"rook-ceph.rbd.csi.ceph.com",
     {.modes = "XbObOf", .clone = "csi-clone", .snapshots = true}},
    {"openshift-storage.rbd.csi.ceph.com",
     {.modes = "XbObOf", .clone = "csi-clone", .snapshots = true}},
    {"rook-ceph.cephfs.csi.ceph.com", {.modes = "XfOf", .clone = "csi-clone"}},
    {"openshift-storage.cephfs.csi.ceph.com", {.modes = "XfOf", .clone = "csi-clone"}},
    {"csi-unity.dellemc.com/nfs", {.modes = "XfOfRf"}},
    {"csi.huawei.com/nfs", {.modes = "XfOfRf"}},
    {"csi-vxflexos.dellemc.com/nfs", {.modes = "XfOfRf"}},
    {"csi-powermax.dellemc.com/nfs", {.modes = "XfOfRf"}},
    {"csi-powerstore.dellemc.com/nfs", {.modes = "XfOfRf"}},
    {"ebs.csi.aws.com/gp", {.modes = "Ob", .min_size = "1Gi"}},
    {"ebs.csi.aws.com/io1", {.modes = "Ob", .min_size = "4Gi"}},
    {"ebs.csi.aws.com/io2", {.modes = "XbObOf", .min_size = "4Gi"}},
    {"pd.csi.storage.gke.io/hyperdisk",
     {.modes = "XbObOf",
      .clone = "snapshot",
      .snapshots = true,
      .min_size = "4Gi",
      .disk_images = true}},
    {"csi.vsphere.vmware.com/nfs", {.modes = "XfObOf"}},
    {"infinibox-csi-driver/iscsiorfibrechannel", {.modes = "XbObOf", .clone = "csi-clone"}},
    {"infinibox-csi-driver/nvme", {.modes = "XbObOf", .clone = "csi-clone"}},
    {"infinibox-csi-driver/nfs", {.modes = "XfOf", .clone = "csi-clone"}},
    {"vpc.file.csi.ibm.io/dp2",
     {.modes = "XfOf", .clone = "snapshot", .snapshots = true, .min_size = "10Gi"}},
    {"vpc.file.csi.ibm.io/dp2-rwo",
     {.modes = "Of", .clone = "snapshot", .snapshots = true, .min_size = "10Gi"}},
    {"vpc.file.csi.ibm.io/rfs",
     {.modes = "XfOf", .clone = "snapshot", .snapshots = true, .min_size = "1Gi"}},
    {"vpc.file.csi.ibm.io/rfs-rwo",
     {.modes = "Of", .clone = "snapshot", .snapshots = true, .min_size = "1Gi"}},
    {"kubernetes.io/portworx-volume/nfs", {.modes = "XfOf"}},
    {"pxd.portworx.com/nfs", {.modes = "XfOf", .clone = "csi-clone"}},
    {"pxd.portworx.com/pure_block", {.modes = "XbObOf", .clone = "csi-clone"}},
    {"pxd.portworx.com/pure_fa_file", {.modes = "XfOf", .clone = "csi-clone"}},
    {"csi.trident.netapp.io/ontap-nas",
     {.modes = "XfOf", .clone = "snapshot", .snapshots = true}},
    {"csi.trident.netapp.io/ontap-san",
     {.modes = "Xb", .clone = "snapshot", .snapshots = true}},
    {"csi.trident.netapp.io/gcnv-flex",
     {.modes = "XfOf", .clone = "snapshot", .snapshots = true, .min_size = "1Gi"}},
    {"driver.longhorn.io/migratable", {.modes = "XbOb"}},
    {"driver.longhorn.io/nfs", {.modes = "XfOf"}},
    {"driver.longhorn.io/fs", {.modes = "Of"}},
    {"csi.san.synology.com/iscsi",
     {.modes = "XbObOf", .clone = "csi-clone", .min_size = "1Gi"}},
    {"csi.san.synology.com/nfs", {.modes = "XfOf", .clone = "csi-clone", .min_size = "1Gi"}},
    {"csi.san.synology.com/smb", {.modes = "XfOf", .clone = "csi-clone", .min_size = "1Gi"}},
};

/* --- Parameters of the class --- */

enum test { NO_TEST, IS, BEGINS, CONTAINS, IS_SET, IS_NOT_SET };

struct parameter_condition {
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

/* The first row that matches the provisioner and all of its conditions applies. */
static const struct refinement {
    const char *provisioner, *suffix;
    struct parameter_condition all[2];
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

static bool is_met(const json_t *parameters, const struct parameter_condition *c)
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

/*
 * Returns the suffix of the matching variant, or "". Sets `*refined` if the driver's profile
 * depends on parameters.
 */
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

enum dc_driver_match dc_find_profile_defaults(const json_t *class,
                                              const struct dc_profile_defaults **ret)
{
    const char *provisioner = dc_json_text_or_empty(class, "provisioner");
    const struct dc_profile_defaults *plain = &dc_driver_traits(provisioner)->profile;
    bool refined = false;
    char key[KEY_SIZE];

    *ret = plain->modes ? plain : NULL;
    (void)snprintf(key, sizeof key, "%s%s", provisioner,
                   find_suffix(class, provisioner, &refined));
    for (size_t i = 0; i < DC_LEN(variants); i++)
        if (strcmp(variants[i].key, key) == 0)
            *ret = &variants[i].profile;
    if (*ret)
        return DC_DRIVER_KNOWN;
    return refined ? DC_DRIVER_PARAMETERS_UNKNOWN : DC_DRIVER_UNKNOWN;
}
