// SPDX-License-Identifier: Apache-2.0
/* plan/observed_volume.h - the part of observed.h about the PV and its attachment. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/volume/permit.h"

/* The volume of the hidden claim, or of the claim when there is no hidden claim. All is empty when it does not exist. */
struct dc_obs_volume {
    const char *uid;
    bool exists, deleting;
    bool retain;    /* reclaim policy */
    bool kept;      /* We have marked it as one that must not be deleted. */
    bool reusable;  /* It is a static volume that an earlier attempt for this PVC released. */
    bool foreign;   /* The hidden claim's, but not made for it: it was there before */
    bool returned;  /* ... and is not the hidden claim's any more */
    bool attached;  /* a VolumeAttachment that is not ours names it */
    bool populated; /* carries our mark: it was filled by us */
    bool block, read_only;
    const char *attributes; /* volumeAttributesClassName */
    const char *claim_uid;  /* claimRef */
    uint64_t capacity_bytes;
    enum dc_history history;
    /* While the history is pending: since when, and the node of an agent that has not answered. */
    uint64_t asked_ms;
    const char *silent_agent;
};

/* A volume that a hidden claim of the claim had though it was not made for it, and that is still reserved. */
struct dc_obs_returned {
    const char *volume; /* "": there is none */
    uint64_t unheld_ms; /* since when no hidden claim names it; 0: one does */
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
    bool needed; /* by the volume's driver, before a node can use the volume */
    bool later;  /* ... but not before somebody sends what the volume is to be filled with */
    bool awaits_copy;  /* It succeeds only when the driver's restore or clone is complete. */
    bool is_queued;    /* Other fills hold all the attach slots that Decant may use. */
    bool may_be_taken; /* A pod of the PVC may still come to that node. */
    bool pod_is_due;   /* A pod of the PVC is on that node, or is about to be bound to it. */
    enum dc_successor successor;
    uint64_t offered_ms; /* Since when the volume has belonged to the PVC. */
    bool exists, deleting, attached;
    const char *node;
    const char *error; /* of the last try to attach, or to detach; "": none */
};
