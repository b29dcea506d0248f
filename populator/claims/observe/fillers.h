// SPDX-License-Identifier: Apache-2.0
/* observe/fillers.h - who fills, as the plan sees it: worker pods, agents and their nodes. */
#pragma once
#include "observe/observation.h"

/* Whether a pod that is for several claims has the volume of this hidden claim. */
bool dc_worker_has_volume(const json_t *pod, const char *hidden_uid);

/* After the hidden claim is observed. */
void dc_observe_worker(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);
/* After everything else. */
void dc_observe_nodes(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);

/* The node on which the volume is written, or "" if that is not known yet. */
const char *dc_get_writer_node(const struct dc_observed *o);
