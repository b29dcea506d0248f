# SPDX-License-Identifier: Apache-2.0
decant_library(wrapper CONVERSION
    SOURCES archive_reader.c disk_in_archive.c disk_selection.c member_checksum.c member_content.c
        member_iterator.c ova.c vmdk_extent_name.c xva.c zip.c
    LINK decant_source)
target_include_directories(decant_wrapper SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
