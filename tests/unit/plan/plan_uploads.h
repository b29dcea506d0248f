// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_uploads.h - the part of plan_world.h about uploads, which have a volume only while somebody sends.
 * Where a pod fills, the second agent waits for that.
 */
#pragma once
#include "plan_world.h"

void uploads_see(const struct world *w, const struct mind *m, struct dc_observed *o);
void uploads_ask(struct world *w, struct mind *m); /* The volume is to be made */
/* The agent that has waited lets go. */
void uploads_end(struct world *w, struct mind *m, const struct dc_action *a);
bool uploads_holds(const struct agent_state *f); /* may it write the volume? */
bool uploads_begin(struct world *w);
bool uploads_pause(struct world *w);
