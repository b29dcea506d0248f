# SPDX-License-Identifier: Apache-2.0
decant_library(files CONVERSION
    SOURCES download.c file_digest.c file_list.c file_meta.c file_writer.c files_fill.c
        files_probe.c layer_entries.c layer_merge.c layer_prefetch.c layer_probe.c layer_source.c
        layer_unpack.c list_artifact.c list_bucket.c
        list_hub.c lister.c listing.c md5_backlog.c name_conflicts.c name_tree.c
        page_cache_eviction.c proxy_test.c resume_point.c s3_checksum.c single_file_tar.c
        spare_connections.c staging.c unzip.c web_file.c
    LINK decant_source decant_decode decant_archive decant_wrapper)
target_include_directories(decant_files SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
