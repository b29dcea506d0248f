# SPDX-License-Identifier: Apache-2.0
decant_library(archive CONVERSION
    SOURCES access.c ceph_fuse.c deferred_dir_meta.c delegated_meta.c dir_scout.c dir_trail.c entry_cache.c entry_metadata.c
        entry_path.c entry_reader.c file_content.c file_readback.c file_record.c hard_links.c
        listing_progress.c
        list_entries.c member_list.c member_read_ahead.c member_scan.c meta_place.c mounted_data.c omitted_items.c
        overrides.c pack.c pack_entry.c patterns.c pax_header.c safe_paths.c sorter.c sparse_map.c
        background_flush.c plain_files.c read_ahead.c
        spool.c tar_entries.c tar_header.c tree_fingerprint.c tree_walk.c unpack.c unpack_log.c
        untar_sink.c ustar_block.c virtual_entry.c virtual_tar.c work_directory.c xattrs.c
    LINK decant_base decant_chain decant_sink PkgConfig::ARCHIVE Threads::Threads)
decant_feature(PROTECTION decant_archive SOURCES live_file.c live_pack.c moved_files.c)
