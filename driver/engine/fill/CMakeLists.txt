# SPDX-License-Identifier: Apache-2.0
decant_room(fill
    SOURCES archive_disk.c catchup_map.c checkpoint.c connections.c fill.c fill_spec.c journal.c open_target.c
        pipeline.c prepare.c probe.c probe_tables.c progress.c image_fill.c image_head.c read_ranges.c shared_follower.c
        shared_leader.c state.c transfer.c verify.c written_map.c
    LINK decant_source decant_decode decant_format decant_filter decant_wrapper decant_sink
        decant_archive)
