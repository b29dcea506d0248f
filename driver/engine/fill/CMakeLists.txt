# SPDX-License-Identifier: Apache-2.0
decant_room(fill
    SOURCES archive_extents.c catchup_map.c checkpoint.c readers.c descriptor.c fill.c fill_spec.c journal.c open_target.c
        deferred_zeros.c pipeline.c prepare.c probe.c image_fill.c read_ranges.c samples.c shared_follower.c
        shared_leader.c start_over.c transfer.c written_map.c
    LINK decant_source decant_decode decant_format decant_filter decant_wrapper decant_sink
        decant_archive decant_files)
