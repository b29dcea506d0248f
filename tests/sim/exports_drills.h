// SPDX-License-Identifier: Apache-2.0
/* sim/exports_drills.h - the scenarios of drills, and what each of them needs. */
#pragma once
#include "sim/sim.h"

extern const struct sim_neighbour drill_watcher;
/* Includes check_exports(). */
void check_drills(const struct sim_change *change);
bool serve_quota(const struct sim_request *request, struct sim_reply *ret);

void drill_verifies_a_backup(void);
void drill_verifies_encrypted_backups(void);
void drill_verifies_adopted_backups_by_local_time(void);
void finds_a_flipped_bit(void);
void reads_older_backups_in_turn(void);
void distinguishes_temporary_errors_from_damage(void);
void a_drill_holds_back_retention(void);
void a_drill_yields_to_backups(void);
void a_drill_yields_its_quota_to_any_backup(void);
void a_drill_deletes_only_its_own_objects(void);
void a_drill_keeps_an_unrelated_volume(void);
