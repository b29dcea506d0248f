// SPDX-License-Identifier: Apache-2.0
/* unit/plan/plan_copies.h - the part of plan_world.h that models the source of a copy. */
#pragma once
#include "plan_world.h"

void copies_see(const struct world *w, const struct objects *s, struct dc_observed *o);
void copies_create(struct world *w, struct mind *m);
void copies_drop(struct world *w, struct mind *m);
bool copies_bind(struct world *w);
bool copies_go(struct world *w);
bool copies_is_left(struct world *w);
bool copies_is_used(struct world *w);
