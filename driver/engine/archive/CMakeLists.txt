# SPDX-License-Identifier: Apache-2.0
decant_room(archive CONVERSION
    SOURCES attribute.c ceph_fuse.c confined_tree.c deferred_dir_meta.c entry_path.c file_readback.c
        left_out.c meta.c overrides.c pack.c pack_entry.c patterns.c
        survey.c tar_entries.c tar_file.c tar_header.c unpack.c untar_sink.c
    LINK decant_base PkgConfig::ARCHIVE Threads::Threads)
