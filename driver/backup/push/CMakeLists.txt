# SPDX-License-Identifier: Apache-2.0
decant_library(push CONVERSION
    SOURCES bit_set.c bucket.c bucket_push.c chain_steps.c disk_file.c encrypted_stream.c missing_data.c object.c
        part_reader.c part_size.c pending_record.c piece_queue.c read_back.c replacement.c resumable_upload.c
        sandboxed_push.c send_parts.c source_opener.c store_prefix.c table_recorder.c table_upload.c write_and_verify.c
        incremental/base_backup.c incremental/base_table.c incremental/block_checksum.c
        incremental/block_layout.c incremental/capture.c incremental/changed_blocks.c
        incremental/known_blocks.c incremental/member_listing.c incremental/skipping.c
        incremental/unchanged_files.c incremental/unchanged_units.c
        live/frame_reader.c live/live_archive.c live/live_blocks.c
        ownership/object_lock.c ownership/owned_versions.c ownership/owner_marker.c ownership/prefix_ownership.c
        ownership/object_removal.c ownership/standalone.c ownership/unreadable_target.c
        registry/registry.c registry/registry_call.c
    LINK decant_net decant_registry decant_store decant_chain decant_format decant_sandbox)
