# SPDX-License-Identifier: Apache-2.0
decant_library(source
    SOURCES blank.c decrypt.c disk_search.c fed_source.c file.c mounted_image.c nbd.c nbd_requests.c nbd_socket.c
        oci_archive.c receive_buffer.c registry.c registry_layer.c sibling_file.c source.c stream.c
        vmdk_extents.c
        backup/block_check.c backup/chain.c backup/request_plan.c backup/runs.c backup/scattered_reader.c
        backup/serial_reader.c backup/table.c
        http/bucket_object.c http/connection_tuner.c http/fetch.c http/file_version.c http/head_cache.c
        http/http.c http/http_source.c http/long_parts.c http/overlap.c http/overwrite_check.c
        http/overwrite_evidence.c http/parallel_ranges.c http/part.c http/part_queue.c http/part_size.c
        http/prefetch.c http/prefix_hash.c http/pulled_ranges.c http/range_test.c http/recovery.c http/reorder_window.c
        http/request.c http/request_limit.c http/response.c http/stall_detection.c http/standby_response.c
    LINK PkgConfig::LIBNBD decant_location decant_store decant_chain decant_format decant_filter)
target_include_directories(decant_source SYSTEM PRIVATE ${XXHASH_INCLUDE_DIRS})
