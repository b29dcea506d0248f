// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_catalogue.h - scenarios in which the bucket differs from the status, and takes
 * precedence (I19).
 */
#pragma once

#include "sim/exports_fixture.h"
#include "sim/neighbours/bucket.h"

/* The schedule db in the namespace shop, which takes snapshots on request. */
struct shop {
    const json_t *schedule, *export;
    const char *destination;
};

/* `more` has further members of the export's spec. Faults are disabled afterwards. */
struct shop open_shop(const char *destination, const char *more);
/* Stores a backup, waits for retention, and returns the backup's name. */
const char *store_in(const struct shop *s, struct snapshot what);
/* Deletes the export, and returns its UID. */
const char *lose_cluster(const struct shop *s);
void follow_again(struct shop *s, const char *more);
/* Runs a drill on the latest backup, and then disables drills. */
void drill_latest(const struct shop *s);
const json_t *find_entry(const struct shop *s, const char *name);
const char *in_folder(const char *backup, const char *object);

/* exports_catalogue.c */
void counts_only_what_the_bucket_has(void);
void notices_an_emptied_bucket(void);
void drill_results_and_holds_outlive_the_cluster(void);
void notices_a_deleted_key(void);
void notices_a_replaced_key(void);
void recognises_its_backup_after_an_outage(void);
void reports_mistakes_before_the_first_backup(void);
void reads_only_what_has_changed(void);
void records_separate_snapshots(void);
void obeys_legal_holds(void);
void keeps_the_base_of_a_single_export(void);
void keeps_hidden_backups_locked(void);
void locks_correctly_when_the_stores_clock_differs(void);
void reads_other_backups_when_one_is_denied(void);
void stricter_retention_waits_a_day(void);
void degraded_backups_replace_no_good_one(void);
void keeps_a_backup_in_a_newer_format(void);
void verifies_a_backup_before_the_last_verified_one_goes(void);
void an_old_cluster_does_not_take_the_url_back(void);

/* exports_imports.c */
void starts_empty_only_if_no_backup_ever_had_the_volume(void);
void chooses_a_backup_without_agents(void);
void populates_pvcs_from_the_same_backup(void);
void copies_pause_no_backup_and_share_one(void);
void a_slow_copy_makes_nothing_else_stale(void);
void a_bound_copy_makes_no_later_copy_stale(void);
void keeps_the_undo_of_a_lossy_backup(void);
void restores_a_backup_in_place(void);
void recreates_a_lost_pvc_from_its_backup(void);
void restores_a_backup_beside_its_pvc(void);
void restores_the_selected_part_of_a_partial_backup(void);
void gives_up_on_a_backup_that_it_cannot_read(void);
void replaces_nothing_without_the_whole_backup(void);
void waits_for_the_user_if_a_backup_is_damaged(void);
void a_damaged_backup_blocks_no_new_replica(void);
void uses_the_same_backup_as_a_bound_sibling_pvc(void);
void a_recreated_pvc_waits_beside_newer_data(void);
void an_empty_start_hides_no_backup(void);
void moved_backups_restore_nothing_stale(void);
void a_rehearsal_stays_out_of_production(void);
void a_returning_cluster_rolls_nothing_back(void);
void finds_the_last_copy_of_a_volume(void);
void refuses_a_backup_that_the_key_does_not_authenticate(void);
void starts_over_when_its_backup_is_deleted(void);

/* exports_property.c */
void survives_random_days(void);
void survives_random_days_with_versions(void);
void survives_random_days_with_keys(void);
