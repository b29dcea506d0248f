# SPDX-License-Identifier: Apache-2.0
decant_library(compare
    SOURCES archive_check.c differences.c stretch_check.c stretch_plan.c table_copy.c tree_check.c
        verified_cache.c
    LINK decant_source decant_archive)
target_include_directories(decant_compare SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
