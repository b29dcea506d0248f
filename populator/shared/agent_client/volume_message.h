// SPDX-License-Identifier: Apache-2.0
/* shared/agent_client/volume_message.h - describes a PersistentVolume to an agent. */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"

/*
 * The objects from which a Volume message is built. All except `volume` and `claim` may be
 * NULL.
 */
struct dc_volume_objects {
    const json_t *volume, *claim;
    /* The VolumeAttachment, which provides the CSI publish context. */
    const json_t *attachment;
    const json_t *driver;          /* The CSIDriver object. */
    const json_t *pod;             /* The agent's pod, for drivers with podInfoOnMount. */
    const json_t *stage, *publish; /* The CSI node secrets, as JSON string maps. */
    bool temporary; /* The volume was restored from a snapshot only for Decant to read. */
};

/*
 * A Volume message whose strings point into Kubernetes objects. Free its arrays with
 * dc_volume_message_done().
 */
struct dc_volume_message {
    Decant__V1alpha1__Volume volume;
};

/* Builds the Volume message for a PV. */
void dc_volume_message(const struct dc_volume_objects *objects, struct dc_volume_message *ret);
void dc_volume_message_done(struct dc_volume_message *m);
