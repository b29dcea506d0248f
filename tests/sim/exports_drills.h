// SPDX-License-Identifier: Apache-2.0
/* sim/exports_drills.h - the scenarios of drills, and what each of them needs. */
#pragma once
#include "sim/sim.h"

extern const struct sim_neighbour drill_watcher;
/* With check_exports(). */
void check_drills(const struct sim_change *change);
bool serve_quota(const struct sim_request *request, struct sim_reply *ret);

void proves_a_backup(void);
void proves_encrypted_backups(void);
void proves_adopted_backups_by_local_time(void);
void finds_a_flipped_bit(void);
void reads_older_backups_in_turn(void);
void tells_trouble_from_damage(void);
void holds_back_retention(void);
void gives_way_to_backups(void);
void removes_only_its_own(void);
void spares_a_volume_of_others(void);
