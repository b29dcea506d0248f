// SPDX-License-Identifier: Apache-2.0
/*
 * observe/attach_slots.h - reserves attach slots for fills, so that they leave room for users'
 * pods.
 *
 * A PVC holds its reservation from just before its VolumeAttachment or worker pod is created
 * until that is gone. The caches alone would let many PVCs take the same free slot at once.
 */
#pragma once
#include "observe/observation.h"

/* Takes, keeps or drops the PVC's reservation, and sets observed.attachment.is_queued. */
void dc_observe_slots(const struct dc_view *view, struct dc_observation *s);
