# SPDX-License-Identifier: Apache-2.0
decant_library(fill
    SOURCES any_order.c backup_record.c catchup_map.c chain_resume.c checkpoint.c deferred_zeros.c fill.c
        fill_spec.c guard.c image_fill.c inherit_access.c journal.c path_conflicts.c replacement.c run.c source_hold.c
        open_target.c pipeline.c prepare.c probe.c read_ranges.c readers.c shared_follower.c
        shared_leader.c start_over.c table_check.c target_directory.c target_samples.c transfer.c vmdk_archive.c vmdk_pipeline.c
        written_map.c
    LINK decant_source decant_decode decant_format decant_filter decant_wrapper decant_sink
        decant_archive decant_compare decant_files)
