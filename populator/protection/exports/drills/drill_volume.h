// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill_volume.h - restores one volume for a restore test (drill), with a
 * temporary Import and PVC as in a real recovery.
 *
 * Both are named drill-UID-ID-N. The VolumeExport owns the Import, which owns the PVC. Decant
 * deletes only the Import and leaves the PVC to garbage collection, so drills need no
 * permission to delete PVCs.
 */
#pragma once
#include "exports/controller.h"

#define DC_EX_DRILL_NAME_SIZE 96
#define DC_EX_DRILL_TEXT      400

/* Formats the name of a drill's Import and PVC. `id` and `volume` come from status.drill. */
const char *dc_ex_drill_name(const json_t *export, int64_t id, int64_t volume,
                             char ret[DC_EX_DRILL_NAME_SIZE]);

struct dc_ex_drill_volume {
    enum {
        DC_EX_DRILL_UNKNOWN,
        DC_EX_DRILL_ABSENT, /* The Import or the PVC has yet to be created. */
        DC_EX_DRILL_FILLING,
        DC_EX_DRILL_HINDERED, /* An error occurred that may be transient. */
        DC_EX_DRILL_FILLED,
        DC_EX_DRILL_DAMAGED,
        DC_EX_DRILL_FAILED, /* The restore failed, but not because of the backup. */
    } state;
    /* The error, what a PVC that is FILLING reports, or how a FILLED one differs. */
    char why[DC_EX_DRILL_TEXT];
    int64_t progress_s; /* When an unfinished PVC last received data, or 0. */
};

/* Like dc_recovery_read_volumes(), but adds the "spec" of the drill's Import to each volume. */
int dc_ex_drill_read_volumes(const json_t *export,
                             const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                             struct dc_err *err);

/* Observes the restore test of `volume`, an entry from dc_ex_drill_read_volumes(). */
void dc_ex_drill_observe_volume(struct dc_view *v, const json_t *export, const char *name,
                                const json_t *volume, struct dc_ex_drill_volume *ret);
/* Creates the Import, or the PVC if the Import exists. */
void dc_ex_drill_create(struct dc_view *v, const json_t *export, const char *name,
                        const json_t *volume, struct dc_outcome *out);

/* Imports and PVCs left over from volumes that were tested earlier. */
struct dc_ex_drill_leftovers {
    const json_t *import; /* An Import to delete, or NULL. */
    bool remain; /* Leftovers exist. The next volume waits, because it needs their space. */
    char why[DC_EX_DRILL_TEXT]; /* Why manual cleanup is needed, or "". */
};
/* Finds the export's drill objects other than `name`, which is the one in use or "". */
void dc_ex_drill_find_leftovers(struct dc_view *v, const json_t *export, const char *name,
                                struct dc_ex_drill_leftovers *ret);
