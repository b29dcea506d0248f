// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/schedule.h - a pure function that plans scheduled backups, that is, a
 * VolumeExport of a scheduled WorkloadSnapshot.
 *
 * 1. When a new snapshot is ready, confirm that the URL is still ours.
 * 2. Record the snapshot in the status, and create a child VolumeExport that stores it.
 * 3. Add the backup to status.snapshots, and delete the child.
 * 4. Have an agent read the bucket and delete outdated backups (bucket_sync.h).
 *
 * If uploads fall behind, only the latest snapshot and those taken on request are stored. A
 * stuck upload is abandoned for a later snapshot.
 *
 * An owner marker at the URL keeps the backups of different workloads apart. After a disaster,
 * a new VolumeExport takes the marker over, unless its owner exists in this cluster. The later
 * owner wins: an export that has lost the marker never takes it back.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "runtime/planned_condition.h"

#define DC_EX_SCHEDULE_TEXT 1000
/*
 * The Ready condition's reason while nothing is wrong, even before the first backup makes it
 * true.
 */
#define DC_EX_ON_SCHEDULE "OnSchedule"

/* Whether the owner marker at the URL belongs to this export. */
enum dc_ex_url {
    DC_EX_URL_UNKNOWN, /* Not checked, or not ours. */
    DC_EX_URL_FRESH,
    DC_EX_URL_STALE, /* Confirmed, but not since the last backup started. */
};

/* The state of the child VolumeExport, which stores one snapshot. */
enum dc_ex_child {
    DC_EX_CHILD_UNKNOWN,
    DC_EX_CHILD_NONE, /* There is none, or it is being deleted. */
    DC_EX_CHILD_WORKS,
    DC_EX_CHILD_FAILS,    /* The error may need user action. */
    DC_EX_CHILD_REFUSED,  /* The backup's prefix is already in use. */
    DC_EX_CHILD_ORPHANED, /* The snapshot was deleted while the child was still Pending. */
    DC_EX_CHILD_DONE,
};

/*
 * The observed state of a scheduled export. Strings are borrowed and, unless noted, never NULL.
 */
struct dc_ex_scheduled {
    int64_t now_s;
    /* The reason and message of a problem with the schedule or the bucket, or "". */
    const char *problem, *problem_text;
    const char *next; /* The next snapshot to store, or "". */

    /*
     * The schedule is suspended, as after a recovery, so the original export may still be using
     * the URL.
     */
    bool is_dormant;

    /* From the list of backups. */
    const char *last;    /* The latest backup, or "". */
    const char *missing; /* A PVC that the latest backup lacks, or "". */
    /* Why that PVC could not be read, or NULL if its snapshot was missing. */
    const char *volume_error;
    const char *locked; /* An outdated backup that is still locked; otherwise "" or NULL. */
    int64_t locked_until_s;
    bool has_backup;    /* A complete backup has been stored. */
    int64_t deadline_s; /* When the next backup becomes overdue. */

    const char *storing; /* The snapshot that is being stored, or "". */
    enum dc_ex_child child;
    int64_t began_s;     /* When the child was created. */
    int64_t progress_s;  /* When the child last made progress. */
    const char *message; /* The message of the child's Ready condition. */
    bool child_waits;    /* The child's push is queued, or waits for the destination. */

    bool awaits_sync;     /* The bucket must be read first, to choose the next backup's base. */
    bool has_credentials; /* The bucket's credentials are loaded. */
    enum dc_ex_url url;

    /* The failure of the last attempt. */
    const char *failure, *failure_text; /* `failure` is "" if there was none. */
    int64_t retry_s;                    /* When to retry. */
};

enum dc_ex_schedule_action {
    DC_EX_SCHEDULE_NO_ACTION,
    DC_EX_SCHEDULE_CREDENTIALS, /* Load the bucket's credentials. */
    DC_EX_SCHEDULE_RESERVE,     /* Write or confirm the URL's owner marker. */
    DC_EX_SCHEDULE_STORE,       /* Create the child VolumeExport. */
    DC_EX_SCHEDULE_END,         /* Delete the child VolumeExport. */
};

struct dc_ex_schedule_plan {
    enum dc_ex_schedule_action action; /* Taken after the status has been stored. */
    int64_t wake_s;                    /* When to reconcile again if there is no action. */
    const char *storing;               /* The name for status.storing (borrowed), or "". */
    bool needs_url;                    /* Nothing can be stored until the URL is reserved. */
    struct dc_planned_condition condition; /* The Ready condition. */
};

void dc_ex_plan_schedule(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *ret);

/*
 * Returns the state of the child VolumeExport, which may be NULL. `source_exists` is true if
 * the snapshot that it stores still exists.
 */
enum dc_ex_child dc_ex_classify_child(const json_t *export, const json_t *child,
                                      bool source_exists);
/* Returns true if the export has reserved its URL at some time. */
bool dc_ex_has_owned_url(const json_t *export);
/*
 * Returns true if the export may replace an owner marker that has this UID. `owner` is the
 * VolumeExport with that UID in this cluster, or NULL.
 */
bool dc_ex_may_replace_owner(const json_t *export, const char *uid, const json_t *owner);
/*
 * Returns true if retention may run. `is_recovering` is true while a PVC waits for its own
 * data.
 */
bool dc_ex_may_delete_backups(const struct dc_ex_scheduled *o, bool is_recovering);
