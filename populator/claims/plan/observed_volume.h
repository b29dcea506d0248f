// SPDX-License-Identifier: Apache-2.0
/* plan/observed_volume.h - the part of observed.h about the PV and its attachment. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/volume/permit.h"

/* The PV of the temporary PVC or, if there is none, of the user's PVC. */
struct dc_obs_volume {
    const char *uid;
    bool exists, deleting;
    bool retain; /* The reclaim policy is Retain. */
    bool kept;   /* The PV is annotated as kept, and must not be deleted. */
    /* This is a static PV that an earlier attempt for the same PVC has released. */
    bool reusable;
    bool foreign;   /* The PV is bound to the temporary PVC, but was not provisioned for it. */
    bool returned;  /* The PV was bound by accident, and has been given back. */
    bool attached;  /* A VolumeAttachment other than ours references the PV. */
    bool populated; /* The PV's annotations show that Decant populated it from this source. */
    bool block, read_only;
    /* Describes the source's file metadata that the populated PV may lack, or NULL. */
    const char *not_preserved;
    const char *attributes; /* The volumeAttributesClassName. */
    const char *claim_uid;  /* The UID in claimRef. */
    uint64_t capacity_bytes;
    enum dc_history history;
    /*
     * With DC_HISTORY_PENDING: when the agents were asked whether a user has had the PV, and
     * the node of one that has not answered.
     */
    uint64_t asked_ms;
    const char *silent_agent;
    /* DC_HISTORY_MAYBE_USED is due only to absent agents. Nothing points to an etcd restore. */
    bool lacks_witnesses;
};

/*
 * An unrelated PV that Kubernetes bound to a temporary PVC. It has been given back, but is
 * still reserved.
 */
struct dc_obs_returned {
    const char *volume; /* The PV's name, or "" if there is none. */
    /* Since when no temporary PVC has referenced the PV, or 0 while one does. */
    uint64_t unheld_ms;
};

/* Kubernetes' own VolumeAttachment of the volume, on the same node as ours. */
enum dc_successor {
    DC_SUCCESSOR_NONE,
    DC_SUCCESSOR_PENDING,
    DC_SUCCESSOR_FAILING,
    DC_SUCCESSOR_ATTACHED
};

/* Our VolumeAttachment of the volume. */
struct dc_obs_attachment {
    bool needed;        /* The CSI driver requires a VolumeAttachment. */
    bool awaits_upload; /* Attaching is postponed until an upload starts. */
    /* Attaching succeeds only when the driver's restore or clone is complete. */
    bool awaits_copy;
    bool is_queued; /* Other fills hold all the attach slots that Decant may use. */
    /* A pod that uses the PVC may still be scheduled on the attachment's node. */
    bool may_be_taken;
    /* A pod that uses the PVC is on the attachment's node, or is about to be. */
    bool pod_is_due;
    enum dc_successor successor;
    /*
     * When the PV was first seen to belong to the user's PVC, which starts the wait for
     * Kubernetes to take over the attachment.
     */
    uint64_t offered_ms;
    bool exists, deleting, attached;
    const char *node;
    const char *error; /* The last attach or detach error, or "". */
};

enum dc_read_lock_state {
    DC_READ_LOCK_NONE,
    DC_READ_LOCK_BUSY, /* Another reader has locked the PV. */
    DC_READ_LOCK_ATTACHING,
    DC_READ_LOCK_ATTACHED,
    DC_READ_LOCK_MISPLACED, /* The reader holds a lock for another PV or node. */
    DC_READ_LOCK_RELEASING,
};

/* The lock under which an agent reads a user's own PV. See shared/volumes/read_lock.h. */
struct dc_obs_read_lock {
    bool needed;
    enum dc_read_lock_state state;
    const char *error; /* Why the driver cannot attach or detach the PV, or NULL. */
};

/* Whether the reader holds a lock, or has not finished releasing it. */
static inline bool dc_read_lock_exists(const struct dc_obs_read_lock *lock)
{
    return lock->state > DC_READ_LOCK_BUSY;
}
