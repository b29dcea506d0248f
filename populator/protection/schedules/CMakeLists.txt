# SPDX-License-Identifier: Apache-2.0
decant_library(schedules CONVERSION
    SOURCES backup_coverage.c change_tracking.c live_backup.c push_waits.c pvc_outcome.c retention_change.c
        scheduled_snapshot.c snapshot_losses.c
    LINK decant_base decant_chain decant_kube decant_runtime)
