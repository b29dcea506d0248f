// SPDX-License-Identifier: Apache-2.0
/*
 * observe/cache.h - finds the cached volumes and spares that a PVC can use, if its source has
 * spec.cache.
 */
#pragma once
#include "observe/observation.h"

/*
 * If the temporary PVC has reserved a spare, sets `s->volume` to the spare's PV. Call it before
 * the PV is observed.
 */
void dc_observe_taken_spare(struct dc_view *view, struct dc_observation *s);
/*
 * Observes the cache, and sets `s->cache.clone` if a cached volume is to be cloned. Call it
 * before dc_observe_clone().
 */
void dc_observe_cache(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);
/* Chooses a spare (a pre-populated volume) for the PVC. Call it after dc_observe_nodes(). */
void dc_observe_spares(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);
