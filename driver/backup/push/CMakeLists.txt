# SPDX-License-Identifier: Apache-2.0
decant_library(push CONVERSION
    SOURCES base_backup.c block_checksum.c block_layout.c bucket.c bucket_push.c
        chain_steps.c changed_blocks.c directory_ownership.c disk_file.c
        encrypted_stream.c object.c object_lock.c
        owned_versions.c owner_marker.c part_reader.c piece_queue.c read_back.c registry.c
        registry_call.c resumable_upload.c sandboxed_push.c standalone.c store_directory.c
        missing_data.c part_size.c pending_record.c replacement.c send_parts.c table_recorder.c table_upload.c
        write_and_verify.c
    LINK decant_net decant_registry decant_store decant_chain decant_sandbox)
