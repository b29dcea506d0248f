# SPDX-License-Identifier: Apache-2.0
decant_sim(snapshots LINK decant_snapshots
    SOURCES neighbours/group_snapshots.c neighbours/guests.c snapshot_invariants.c snapshot_schedules.c)
