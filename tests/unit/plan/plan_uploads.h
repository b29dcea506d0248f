// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_uploads.h - the part of plan_world.h that models uploads, which get a volume
 * only when a client sends data. With a worker pod, the second agent waits for the client.
 */
#pragma once
#include "plan_world.h"

void uploads_see(const struct world *w, const struct mind *m, struct dc_observed *o);
void uploads_ask(struct world *w, struct mind *m); /* Requests the volume. */
/* The waiting agent releases the upload. */
void uploads_end(struct world *w, struct mind *m, const struct dc_action *a);
bool uploads_holds(const struct agent_state *f); /* Whether it may write to the volume. */
bool uploads_begin(struct world *w);
bool uploads_pause(struct world *w);
