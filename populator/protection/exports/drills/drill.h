// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill.h - drills, which test a schedule's backups by restoring them. They run
 * in the reconciler of schedule.c, so that one status controls both reading and deletion.
 *
 * A drill records the latest backup in the status, reads its manifests, restores and removes
 * each volume in turn, and records the result. It then does the same for older backups. After a
 * timeout, or an error that is not the backup's fault, the drill ends and is retried later.
 */
#pragma once
#include "exports/drills/drill_volume.h"
#include "exports/transfer/bucket_calls.h"
#include "exports/transfer/copy_quota.h"
#include "runtime/schedule/schedule.h"

/* In-memory state for the backup that is being tested. */
struct dc_ex_drill_memory {
    int64_t id;
    char backup[254];
    /*
     * The backup's volumes, each with its Import's "spec". NULL until the manifests are read.
     */
    json_t *volumes;
    char obstacle[DC_EX_DRILL_TEXT]; /* Why the manifests cannot be read, or "". */
    bool is_damage;
    struct dc_ex_failure failure;
};
void dc_ex_drill_memory_done(struct dc_ex_drill_memory *m);

/*
 * The state of a restore test during one reconcile. The caller sets the first group of fields.
 */
struct dc_ex_drill {
    struct dc_view *view;
    const json_t *export;
    struct dc_ex_drill_memory *memory;
    struct dc_ex_bucket *bucket;
    const char *marker;  /* The name of the schedule's owner marker in the bucket. */
    json_t *list;        /* The new status.snapshots, where results are recorded. */
    const json_t *child; /* The VolumeExport that is storing a backup, or NULL. */
    enum dc_ex_quota_demand demand;

    json_t *status; /* The new status.drill, or NULL if drills are disabled. */
    int64_t restored_s, due_s;
    struct dc_schedule cron;
    struct dc_err invalid; /* Why spec.drill.schedule is invalid. */
    /* The name of the test's Import and PVC, or "" if idle. */
    char name[DC_EX_DRILL_NAME_SIZE];
    struct dc_ex_drill_volume volume;
    struct dc_ex_drill_leftovers leftovers;
    bool incomplete; /* A field could not be set, as for invalid UTF-8. */
};
void dc_ex_drill_done(struct dc_ex_drill *d);

/*
 * Call these four functions in order. This one handles a response, and returns false if it does
 * not belong to a drill.
 */
bool dc_ex_drill_handle_response(struct dc_view *v, const json_t *export,
                                 struct dc_ex_drill_memory *m, struct dc_ex_bucket *bucket);
/* Advances the drill according to the observed state, and emits events. */
void dc_ex_drill_advance(struct dc_ex_drill *d, struct dc_outcome *out);
/* Adds the drill's fields and condition to out->status. */
void dc_ex_drill_report(const struct dc_ex_drill *d, struct dc_outcome *out);
/* Adds the drill's next request, unless `out` already has one. */
void dc_ex_drill_act(struct dc_ex_drill *d, struct dc_outcome *out);

/* --- From drill_plan.c, for dc_ex_drill_act() --- */

enum dc_ex_drill_step {
    DC_EX_DRILL_STEP_NONE,
    DC_EX_DRILL_STEP_DELETE,
    DC_EX_DRILL_STEP_LOAD,
    DC_EX_DRILL_STEP_CREATE,
};
enum dc_ex_drill_step dc_ex_drill_choose_step(const struct dc_ex_drill *d);
/*
 * Returns the volume being tested, or NULL if the manifests are unread or all volumes are done.
 */
const json_t *dc_ex_drill_get_volume(const struct dc_ex_drill *d);
void dc_ex_drill_set_timer(const struct dc_ex_drill *d, struct dc_outcome *out);
