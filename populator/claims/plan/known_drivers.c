// SPDX-License-Identifier: Apache-2.0
/*
 * plan/known_drivers.c - the table of CSI drivers whose volumes a node agent may fill.
 *
 * A driver is in the table if its sources and manifests show all of this:
 *
 *   paths      its container has KUBELET/plugins/kubernetes.io/csi with mountPropagation Bidirectional,
 *              so that an agent sees what it stages and publishes there
 *   request    it takes from the request alone what it needs: paths, capability, Secrets, and the publish
 *              context, which our VolumeAttachment has as kubelet's would
 *   no pods    it looks for no pod that uses the volume, and needs nothing of one
 *   the end    after unpublish, unstage and detach the volume can be staged again, here or elsewhere
 *   its own    no class can make two volumes one place: runtime/storage/private_storage.h
 *
 * Not in it, so that worker pods fill their volumes:
 *
 *   driver.longhorn.io  NodePublishVolume compares the pods that use the volume with their states, and
 *                       refuses a volume whose last pod has ended (csi/node_server.go)
 *   nfs.csi.k8s.io      its container shares KUBELET/pods alone: what it mounts elsewhere, nobody else
 *                       sees (deploy/csi-nfs-node.yaml)
 *   smb.csi.k8s.io      owner and mode of all files come from the pod's fsGroup, by way of the capability
 *                       VOLUME_MOUNT_GROUP (pkg/smb/nodeserver.go)
 */
#include "plan/known_drivers.h"

#include <string.h>

#include "base/num.h"

static const struct driver {
    const char *name;
    bool prefixed;            /* installed under "NAMESPACE.name", too */
    bool pathless;            /* the staging path is nothing to its Block volumes */
    bool exact;               /* CreateVolume refuses a snapshot for a volume of another size */
    bool slow;                /* ... answers ABORTED until it has copied the snapshot's data */
    bool rbd, lossy, was_run; /* see known_drivers.h */
} drivers[] = {
    /*
     * Ceph. Stages into a directory below the staging path and keeps there what it needs to unmap the
     * image; both need the Secret of the class. Rook puts its namespace before the names.
     * internal/rbd/nodeserver.go, internal/cephfs/nodeserver.go; deploy/{rbd,cephfs}/kubernetes
     */
    {.name = "rbd.csi.ceph.com", .prefixed = true, .rbd = true, .was_run = true},
    {.name = "cephfs.csi.ceph.com",
     .prefixed = true,
     .slow = true,
     .lossy = true,
     .was_run = true},
    /* Devices are found by the publish context's devicePath. pkg/driver/node.go; deploy/kubernetes/base/node.yaml */
    {.name = "ebs.csi.aws.com", .pathless = true},
    /*
     * Devices are found by the volume's id. Some releases tried to switch the device off in
     * NodeUnstageVolume, which never took effect. pkg/gce-pd-csi-driver/node.go; deploy/kubernetes/base/node_linux
     */
    {.name = "pd.csi.storage.gke.io", .pathless = true},
    /* By the publish context's LUN. pkg/azuredisk/nodeserver.go; deploy/csi-azuredisk-node.yaml */
    {.name = "disk.csi.azure.com", .pathless = true},
    /* By the publish context's diskUUID. pkg/csi/service/node.go, osutils, vanilla/controller.go; manifests/vanilla */
    {.name = "csi.vsphere.vmware.com", .pathless = true, .exact = true},
    /*
     * Does not stage or attach. Makes the device node at the target path itself, and removes it with
     * NodeUnpublishVolume. The second is its older name. internal/driver/node.go; charts/topolvm
     */
    {.name = "topolvm.io", .pathless = true},
    {.name = "topolvm.cybozu.com", .pathless = true},
    /* Does not stage; the publish context has the device, or the NFS export. pkg/driver/driver.go */
    {.name = "linstor.csi.linbit.com", .pathless = true},
    /*
     * OpenEBS: LVM, ZFS and Mayastor. The first two do not stage, and allow one mount at a time, which is
     * gone with NodeUnpublishVolume. Mayastor connects in NodeStageVolume to the publish context's URI, and
     * disconnects in NodeUnstageVolume. pkg/driver/agent.go, pkg/{lvm,zfs}/mount.go;
     * control-plane/csi-driver/src/bin/node
     */
    {.name = "local.csi.openebs.io", .pathless = true},
    {.name = "zfs.csi.openebs.io", .pathless = true, .exact = true},
    {.name = "io.openebs.csi-mayastor", .exact = true},
    /* Staging does nothing; publishing binds a directory or a loop device. pkg/hostpath/nodeserver.go */
    {.name = "hostpath.csi.k8s.io", .was_run = true},
};

static bool is_prefixed(const char *driver, const char *name)
{
    size_t len = strlen(driver), tail = strlen(name);

    return len > tail + 1 && driver[len - tail - 1] == '.' &&
           strcmp(driver + len - tail, name) == 0;
}

static const struct driver *find_driver(const char *driver)
{
    for (size_t i = 0; i < DC_LEN(drivers); i++)
        if (strcmp(driver, drivers[i].name) == 0 ||
            (drivers[i].prefixed && is_prefixed(driver, drivers[i].name)))
            return &drivers[i];
    return NULL;
}

bool dc_driver_is_known(const char *driver)
{
    return find_driver(driver);
}

bool dc_driver_isolates_volumes(const char *driver)
{
    return find_driver(driver) || strcmp(driver, "driver.longhorn.io") == 0 ||
           strcmp(driver, "csi.decant.dev") == 0;
}

bool dc_driver_stages_devices(const char *driver)
{
    const struct driver *known = find_driver(driver);

    return !known || !known->pathless;
}

bool dc_driver_restores_exactly(const char *driver)
{
    const struct driver *known = find_driver(driver);

    return known && known->exact;
}

bool dc_driver_restores_slowly(const char *driver)
{
    const struct driver *known = find_driver(driver);

    return known && known->slow;
}

bool dc_driver_is_rbd(const char *driver)
{
    const struct driver *known = find_driver(driver);

    return known && known->rbd;
}

bool dc_driver_loses_metadata(const char *driver)
{
    const struct driver *known = find_driver(driver);

    return known && known->lossy;
}

bool dc_driver_was_run(const char *driver)
{
    const struct driver *known = find_driver(driver);

    return known && known->was_run;
}

/* pkg/client/linstor.go, Mount. */
bool dc_driver_skips_journal(const char *driver)
{
    return strcmp(driver, "linstor.csi.linbit.com") == 0;
}
