# SPDX-License-Identifier: Apache-2.0
decant_room(csi
    SOURCES attachment.c capability.c capacity.c controller.c copy_jobs.c crash_cleanup.c
        disk_space.c driver.c expand.c expandservice.c format.c freeze.c groupservice.c
        grow_restored_fs.c growfs.c identity.c listing.c loop_device.c mkfs.c mount.c nodeservice.c
        object_dir.c publish.c publish_unstaged.c publishservice.c reflink.c register.c
        request_checks.c snapshot.c snapshot_copy.c snapshotservice.c stage.c store.c volume.c
        volume_health.c volume_lock.c volume_record.c volume_session.c
    LINK decant_rpc)
decant_program(decant-csi csi SOURCES main.c)
