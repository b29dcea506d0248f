# SPDX-License-Identifier: Apache-2.0
decant_library(csi
    SOURCES driver.c parameters.c request.c
        copy/copy_jobs.c copy/freeze.c copy/image_ranges.c copy/reflink.c copy/snapshot_copy.c
        service/attachments.c service/cloud_disk_emulation.c service/controller.c
        service/group_snapshots.c service/identity.c service/node.c
        service/snapshot_metadata.c service/snapshots.c service/volumes.c
        stage/crash_cleanup.c stage/emulated_quirks.c stage/expand.c stage/prepare_fs.c
        stage/publish.c stage/stage.c stage/volume_health.c stage/volume_session.c
        store/attachment.c store/object_dir.c store/snapshot.c store/store.c store/volume_lock.c
        store/volume_record.c
        system/filesystem.c system/loop_device.c system/mount.c
    LINK decant_rpc)
decant_program(decant-csi csi SOURCES main.c)
