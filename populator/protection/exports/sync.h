// SPDX-License-Identifier: Apache-2.0
/*
 * exports/sync.h - a schedule has an agent read its bucket, and adopt, hold and delete there.
 *
 * The agent decides from what it has just read (I19), and status.snapshots is a view of its
 * answer: view.h. It is asked after each backup, when the spec or a drill has changed, and from
 * time to time. A call that fails keeps no backup from being stored.
 */
#pragma once

#include "exports/bucket.h"
#include "runtime/schedule/scheduled_snapshot.h"

/* Between reconciles. A zeroed one is due. */
struct dc_ex_sync {
    Decant__V1alpha1__SyncBackupsResponse *answer; /* until the status has it */
    json_t *asked, *answered; /* what the last call, and the last good one, were made for */
    bool has_spared;          /* something has kept it from deleting since */
    int64_t due_s;
    ProtobufCBinaryData summary;         /* of the last answer, for the next request; owned */
    uint64_t full_read_ms;               /* when a request last had none */
    char locked[DC_SCHEDULED_NAME_SIZE]; /* an outdated folder that waits; "": none does */
    int64_t locked_until_s;
    struct dc_ex_failure failure;
};

/* Of one reconcile. All is borrowed. */
struct dc_ex_syncing {
    struct dc_view *view;
    const json_t *export;
    struct dc_ex_sync *memory;
    struct dc_ex_bucket *bucket;
    const char *mark;    /* the name of the mark of the url */
    const char *zone;    /* "": UTC */
    const json_t *drill; /* the next status.drill */
    const char *writing; /* the snapshot that is being stored; "": none */
    bool is_refused;     /* the folder of the snapshot that is being stored is taken */
    bool owns_url;
    bool may_delete;
};

void dc_ex_sync_done(struct dc_ex_sync *y);
void dc_ex_sync_drop_answer(struct dc_ex_sync *y);

/* False: the step was another's. */
bool dc_ex_sync_note_answer(struct dc_view *v, const json_t *export, struct dc_ex_sync *y,
                            struct dc_ex_bucket *bucket, struct dc_outcome *out);

/* Of spec.adoptFrom, while that is not done: a VolumeExport of this cluster; NULL: none is. */
const char *dc_ex_find_living_owner(struct dc_view *v, const json_t *export);

bool dc_ex_sync_is_due(const struct dc_ex_syncing *s);
/* With the backups of out->status, unless the outcome has a step. */
void dc_ex_sync_act(const struct dc_ex_syncing *s, struct dc_outcome *out);
