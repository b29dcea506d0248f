// SPDX-License-Identifier: Apache-2.0
/* sim/exports_long_transfers.h - the scenarios of I27: transfers that take days or weeks. */
#pragma once

void backs_up_for_weeks(void);
void repeats_a_push_for_days(void);
void gives_up_a_push_that_keeps_restarting(void);
void copies_a_snapshot_for_days(void);
void keeps_finished_volumes(void);

/* These need the controllers of PVCs and restores. */
void drills_for_weeks(void);
void ends_a_drill_at_the_users_timeout(void);
void restores_for_days(void);
