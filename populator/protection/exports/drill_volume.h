// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drill_volume.h - one volume of a backup is restored as in a recovery, by an Import and a claim, and these are removed.
 *
 *     VolumeExport <-owner- Import drill-UID-ID-N <-owner- claim drill-UID-ID-N
 *
 * Decant deletes only the Import, and Kubernetes then deletes the claim: Decant has no right to delete claims here.
 */
#pragma once
#include "exports/controller.h"

#define DC_EX_DRILL_NAME_SIZE 96
#define DC_EX_DRILL_TEXT      400

/* id and volume: as in status.drill. */
const char *dc_ex_drill_name(const json_t *export, int64_t id, int64_t volume,
                             char ret[DC_EX_DRILL_NAME_SIZE]);

struct dc_ex_drill_volume {
    enum {
        DC_EX_DRILL_ABSENT, /* its Import or its claim is to be created */
        DC_EX_DRILL_FILLING,
        DC_EX_DRILL_HINDERED, /* by something that may pass */
        DC_EX_DRILL_FILLED,
        DC_EX_DRILL_DAMAGED,
        DC_EX_DRILL_FAILED, /* for a reason that is not in the backup */
    } state;
    char why[DC_EX_DRILL_TEXT]; /* HINDERED, DAMAGED, FAILED */
};

/* As dc_recovery_read_volumes(); each gets the "spec" of the drill's Import. */
int dc_ex_drill_read_volumes(const json_t *export,
                             const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                             struct dc_err *err);

/* volume: one of those. */
void dc_ex_drill_observe_volume(struct dc_view *v, const json_t *export, const char *name,
                                const json_t *volume, struct dc_ex_drill_volume *ret);
/* The first of the two that is absent. */
void dc_ex_drill_create(struct dc_view *v, const json_t *export, const char *name,
                        const json_t *volume, struct dc_outcome *out);

/* What is left of earlier volumes. */
struct dc_ex_drill_leftovers {
    const json_t *import;       /* to be deleted; NULL: none */
    bool remain;                /* the next volume waits, as it needs their space */
    char why[DC_EX_DRILL_TEXT]; /* they wait for a person; "": they go by themselves */
};
/* name: of the volume that is being restored; "": none is. */
void dc_ex_drill_find_leftovers(struct dc_view *v, const json_t *export, const char *name,
                                struct dc_ex_drill_leftovers *ret);
