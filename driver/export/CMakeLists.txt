# SPDX-License-Identifier: Apache-2.0
decant_room(export CONVERSION
    SOURCES data_map.c digest_file.c disk.c exported_file.c packing.c
        qcow2_layout.c tree_cuts.c tree_file.c tree_reader.c tree_stream.c
    LINK decant_base decant_archive PkgConfig::ZLIB PkgConfig::ZSTD)
