// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/bucket_sync.h - has a node agent read a schedule's bucket, and adopt, hold
 * and delete backups there.
 *
 * The agent decides from what it has just read, and status.snapshots mirrors its response
 * (bucket_status.h). A sync runs after each backup, when the spec or a drill changes, and
 * periodically. A failed sync does not block new backups.
 */
#pragma once

#include "exports/transfer/bucket_calls.h"
#include "schedules/scheduled_snapshot.h"

/* State kept between reconciles. When it is zero-initialised, a sync is due. */
struct dc_ex_sync {
    Decant__V1alpha1__SyncBackupsResponse *answer; /* Kept until the status reflects it. */
    /*
     * The inputs of the last call and of the last successful call, from describe_sync_inputs().
     */
    json_t *asked, *answered;
    bool deletion_deferred; /* Deletion has been blocked during or since the last call. */
    int64_t due_s;
    /*
     * Opaque, owned data from the last response. Sending it back saves the agent from rereading
     * unchanged backups.
     */
    ProtobufCBinaryData summary;
    /* When the agent was last asked to reread the metadata of all backups. */
    uint64_t full_read_ms;
    char locked[DC_SCHEDULED_NAME_SIZE]; /* An outdated backup that is still locked, or "". */
    int64_t locked_until_s;
    /*
     * Why a restore could not choose a backup by itself, according to the last response; or "".
     */
    char ambiguity[900];
    struct dc_ex_failure failure;
    /* The last attempt got no list of backups. `failure` also covers failed deletions. */
    bool read_failed;
};

/* The inputs for one reconcile. All pointers are borrowed. */
struct dc_ex_syncing {
    struct dc_view *view;
    const json_t *export;
    struct dc_ex_sync *memory;
    struct dc_ex_bucket *bucket;
    const char *marker;   /* The name of the schedule's owner marker in the bucket. */
    const char *zone;     /* The time zone, or "" for UTC. */
    const json_t *drill;  /* The new status.drill. */
    const json_t *copied; /* The names of the backups that PVCs are copying. */
    const char *writing;  /* The snapshot that is being stored, or "". */
    bool is_refused;      /* The prefix for that snapshot is already in use. */
    bool cannot_store;    /* The cause may also make the existing backups unreadable. */
    bool owns_url;
    bool may_delete;
    bool is_retention_applied; /* The rules of the spec are in force (retention_wait.h). */
};

void dc_ex_sync_done(struct dc_ex_sync *y);
void dc_ex_sync_drop_answer(struct dc_ex_sync *y);

/* Handles a response. Returns false if it does not belong to a sync. */
bool dc_ex_sync_handle_response(struct dc_view *v, const json_t *export, struct dc_ex_sync *y,
                                struct dc_ex_bucket *bucket, struct dc_outcome *out);

/*
 * Whether the spec can require changes in the bucket. Otherwise a sync only refreshes the
 * status and removes abandoned backups, which the credentials need not allow.
 */
bool dc_ex_needs_sync(const json_t *export);
/* Returns whether the bucket has been listed since the last backup and change of the spec. */
bool dc_ex_sync_is_current(const json_t *export, const struct dc_ex_sync *y);
bool dc_ex_sync_is_due(const struct dc_ex_syncing *s);
/*
 * Starts a sync of the backups in out->status if one is due, unless `out` already has a
 * request.
 */
void dc_ex_sync_act(const struct dc_ex_syncing *s, struct dc_outcome *out);
