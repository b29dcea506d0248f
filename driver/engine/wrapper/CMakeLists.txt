# SPDX-License-Identifier: Apache-2.0
decant_room(wrapper CONVERSION
    SOURCES choice.c content.c extent_name.c file_sum.c files.c ova.c reader.c wrapper.c xva.c zip.c
    LINK decant_source)
target_include_directories(decant_wrapper SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
