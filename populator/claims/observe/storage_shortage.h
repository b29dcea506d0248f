// SPDX-License-Identifier: Apache-2.0
/*
 * observe/storage_shortage.h - detects that a PVC lacks quota or storage, and finds a cache PVC
 * to evict for it.
 *
 * Cache PVCs count against the ResourceQuota of the volumes namespace, and count twice while
 * they are being populated. Spares also use up storage.
 */
#pragma once
#include "observe/observation.h"

/*
 * Sets `s->observed.shortage`. `refusal` is the API server's error for creating or expanding a
 * PVC in the volumes namespace, or NULL.
 */
void dc_observe_shortage(struct dc_view *view, const char *refusal, struct dc_observation *s);
