// SPDX-License-Identifier: Apache-2.0
/*
 * exports/holds.h - the marks of held backups in the bucket, which others who delete there obey. `hold` of an entry of
 * status.snapshots says how far its mark is:
 *
 *     spec.holds names it -> Pending -> the mark is written -> Marked; or Incomplete, if the backup is not whole any more
 *     spec.holds does not -> the mark is removed -> none; or Foreign, if the mark is somebody else's
 *     deleting the backup meets a mark -> Foreign -> with each new backup it is checked whether the mark is still there
 *
 * Retention spares what has any of these. Pending is stored first, so that no mark is forgotten.
 */
#pragma once
#include "exports/bucket.h"
#include "runtime/schedule/scheduled_snapshot.h"

struct dc_ex_holds {
    char backup[DC_SCHEDULED_NAME_SIZE]; /* that was chosen */
    bool releases;
    const char *result; /* its `hold`, for the next status; "": none. NULL: nothing is new */
    size_t n_checked;   /* of the Foreign ones */
};

/* Brings `hold` up to date in each entry of list. False: out of memory. */
bool dc_ex_update_holds(const json_t *export, struct dc_ex_holds *h, json_t *list);
/* The next mark to write or remove. False: none. */
bool dc_ex_choose_hold(const json_t *export, struct dc_ex_holds *h, const json_t *list);
/* Ask an agent for that, and take its answer. */
void dc_ex_change_hold(struct dc_view *v, const json_t *export, const struct dc_ex_holds *h,
                       struct dc_ex_bucket *bucket, struct dc_ex_failure *failure,
                       struct dc_outcome *out);
void dc_ex_note_hold(struct dc_view *v, struct dc_ex_holds *h, struct dc_ex_bucket *bucket,
                     struct dc_ex_failure *failure);
/* An agent has refused to delete this backup. */
void dc_ex_note_foreign_hold(struct dc_ex_holds *h, const char *backup, struct dc_outcome *out);

/* The condition Held in out->status, if there is spec.holds. */
void dc_ex_report_holds(const struct dc_view *v, const json_t *export, const json_t *list,
                        struct dc_outcome *out);
