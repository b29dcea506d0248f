# SPDX-License-Identifier: Apache-2.0
decant_library(format CONVERSION
    SOURCES image_any_order.c image_load.c image_map.c
        image_map_builder.c image_partial_blocks.c image_read.c
        image_read_order.c image_stream.c image_unpack_threads.c
        magic.c qcow2.c qcow2_expected_clusters.c
        qcow2_stream.c qcow2_header.c qcow2_written_ranges.c
        raw.c trailer.c vdi.c vhd.c vhdx.c vmdk.c
        vmdk_descriptor.c vmdk_header.c vmdk_stream.c
    LINK decant_base decant_net decant_decode)
