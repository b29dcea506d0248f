# SPDX-License-Identifier: Apache-2.0
decant_library(filter
    SOURCES chunk_hashes.c digest.c digest_thread.c peek.c reread_check.c zero_detect.c
    LINK decant_net)
target_include_directories(decant_filter SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
