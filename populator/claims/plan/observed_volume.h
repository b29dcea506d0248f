// SPDX-License-Identifier: Apache-2.0
/* plan/observed_volume.h - the part of observed.h about V, and about volumes that were not made for U. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* V: the volume of P, or of U when there is no P. All is empty when it does not exist. */
struct dc_obs_volume {
    bool exists, deleting;
    bool provisioned; /* made by a provisioner, which may delete it                */
    bool retain;      /* reclaim policy                                            */
    bool foreign;     /* P's, but not made for it: it was there before             */
    bool returned;    /* ... and is not P's any more                               */
    bool attached;    /* a VolumeAttachment that is not ours names it              */
    bool populated;   /* carries our mark: it was filled by us                     */
    bool block;
    const char *attributes; /* volumeAttributesClassName                           */
    const char *claim_uid;  /* claimRef                                            */
    uint64_t capacity_bytes;
};

/* A volume that a hidden claim of U had though it was not made for it, and that is still reserved. */
struct dc_obs_returned {
    const char *volume; /* "": there is none                                       */
    uint64_t unheld_ms; /* since when no hidden claim names it; 0: one does        */
};

/* Our VolumeAttachment of V. */
struct dc_obs_attachment {
    bool needed; /* by V's driver, before a node can use V                         */
    bool later;  /* ... but not before somebody sends what V is to be filled with  */
    bool exists, deleting, attached;
    const char *node;
    const char *error; /* of the last try to attach, or to detach; "": none        */
};
