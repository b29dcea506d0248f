// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/backup_coverage.h - finds the last backup of each PVC in the status of the
 * VolumeExports, for `decant protection` and for the metrics.
 */
#pragma once
#include "base/text/json.h"

/*
 * If several VolumeExports have backed up a PVC, the last of their states in this list applies.
 */
enum dc_coverage_state {
    DC_COVERAGE_UNPROTECTED, /* No backup of this PVC is known. */
    DC_COVERAGE_UNSCHEDULED, /* It has a backup, but no schedule includes it. */
    DC_COVERAGE_DEGRADED,    /* Its latest backup has a loss that nobody has accepted. */
    DC_COVERAGE_OVERDUE,
    DC_COVERAGE_DAMAGED, /* Its latest backup is damaged or cannot be read. */
    DC_COVERAGE_PROTECTED,
    /* It has the exclusion label, and no schedule backs it up by name. */
    DC_COVERAGE_EXCLUDED,
    DC_COVERAGE_NO_DATA, /* It has no volume, and no backup has its name. */
    DC_COVERAGE_STATES,
};

/* Times are in seconds since the epoch, or 0. Strings are borrowed from the index, or NULL. */
struct dc_coverage {
    enum dc_coverage_state state;
    const char *export;     /* The VolumeExport that determines the state. */
    const char *read_error; /* Why that export cannot read its bucket. */
    unsigned losses;        /* Those of that export's latest backup; see chain/losses.h. */
    int64_t deadline_s;
    const char *backup;        /* The latest backup that is neither damaged nor degraded. */
    const char *backup_export; /* The VolumeExport that stored it. */
    int64_t capture_s;         /* When its data was captured. */
    int64_t backup_s;          /* When its upload finished. */
    int64_t drill_s;
    bool has_live_files; /* That backup has the indication LiveFiles. */
    bool is_drill_overdue;
    bool has_earlier_backups; /* An earlier PVC with the same name was backed up. */
};

/* Returns the last entry of status.snapshots that is neither partial nor degraded, or NULL. */
const json_t *dc_find_last_complete_backup(const json_t *list);
/*
 * Returns when the data of a schedule's last complete backup was captured, or 0 if there is
 * none. `list` is the export's status.snapshots, or its next value.
 */
int64_t dc_get_last_capture_time(const json_t *export, const json_t *list);

/*
 * Adds a VolumeExport's backups to `index`, a JSON object. `source` is its WorkloadSnapshot, or
 * NULL.
 */
void dc_index_backups(json_t *index, const json_t *export, const json_t *source);
struct dc_coverage dc_judge_coverage(const json_t *index, const json_t *claim, int64_t now_s);
const char *dc_coverage_name(enum dc_coverage_state state);
/* Returns false for ephemeral volumes, and for Decant's temporary PVCs and cached volumes. */
bool dc_claim_needs_backup(const json_t *claim);
