# SPDX-License-Identifier: Apache-2.0
decant_library(export CONVERSION
    SOURCES tar_block_boundaries.c tree_file.c tree_reader.c tree_stream.c
    LINK decant_base decant_archive)
decant_feature(PROTECTION decant_export
    SOURCES call_socket.c compression.c data_map.c digest_file.c disk.c exported_file.c live_stream.c
        qcow2_layout.c remote_disk.c
    LINK PkgConfig::ZLIB PkgConfig::ZSTD)
