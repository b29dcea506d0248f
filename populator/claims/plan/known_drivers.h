// SPDX-License-Identifier: Apache-2.0
/* plan/known_drivers.h - CSI drivers whose node plugins agents may call without being told to. */
#pragma once
#include <stdbool.h>

/* Whether the sources of this CSI driver show that its node plugin serves any caller as it serves kubelet. */
bool dc_driver_is_known(const char *driver);
/*
 * Whether it is known to make a disk, a subvolume or a directory for each volume, in any class.
 */
bool dc_driver_isolates_volumes(const char *driver);
/* Whether it may keep something of a Block volume at the staging path. True of all that are not known. */
bool dc_driver_stages_devices(const char *driver);
/* Whether it is known to mount with norecovery what is published read-only. Others are found out by workers. */
bool dc_driver_skips_journal(const char *driver);
/* Whether it is known to restore a snapshot only into a volume of the same size. Others are found out by trying. */
bool dc_driver_restores_exactly(const char *driver);
/*
 * Whether it is Ceph RBD. A new image reads as zeros unless it is encrypted. A snapshot that is
 * deleted while its clone lives stays in the trash, where ceph-csi neither counts nor flattens
 * it.
 */
bool dc_driver_is_rbd(const char *driver);

/*
 * Whether it is known to restore a snapshot by a copy without ACLs, attributes and hard links.
 */
bool dc_driver_loses_metadata(const char *driver);

/*
 * Whether agents have filled its volumes in a test; of the others only the sources were read.
 */
bool dc_driver_was_run(const char *driver);

/* Whether it is known to report errors for as long as a restore takes. */
bool dc_driver_restores_slowly(const char *driver);
