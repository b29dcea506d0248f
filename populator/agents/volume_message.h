// SPDX-License-Identifier: Apache-2.0
/* agents/volume_message.h - describes a PersistentVolume to an agent. */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"

/* What the message is made of. Borrowed; all but volume and claim may be NULL. */
struct dc_volume_objects {
    const json_t *volume, *claim;
    const json_t *attachment; /* whose metadata the driver's node plugin wants */
    const json_t *driver;     /* its CSIDriver */
    const json_t *pod;        /* the agent's, for drivers that ask for one (podInfoOnMount) */
    const json_t *stage, *publish; /* secrets: objects of texts */
    bool temporary;                /* made from a snapshot, only to be read by us */
};

/* Borrows from the parts; the arrays in it are owned: dc_volume_message_done(). */
struct dc_volume_message {
    Decant__V1alpha1__Volume volume;
};

/* DC_UNSUPPORTED: not a CSI volume. DC_NO_MEMORY. */
int dc_volume_message(const struct dc_volume_objects *objects, struct dc_volume_message *ret,
                      struct dc_err *err);
void dc_volume_message_done(struct dc_volume_message *m);
