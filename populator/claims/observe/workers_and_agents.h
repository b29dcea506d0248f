// SPDX-License-Identifier: Apache-2.0
/*
 * observe/workers_and_agents.h - observes the worker pods, agents and nodes that can write a
 * volume.
 */
#pragma once
#include "observe/observation.h"

/* Whether a shared worker pod mounts the volume of this temporary PVC. */
bool dc_worker_has_volume(const json_t *pod, const char *temporary_pvc_uid);

/* Observes the PVC's worker pods. Call it after the temporary PVC has been observed. */
void dc_observe_worker(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);
/* Observes agents and nodes. Call it after dc_observe_clone() and dc_observe_worker(). */
void dc_observe_nodes(struct dc_view *view, struct dc_entry *e, struct dc_observation *s,
                      bool avoids_agents);

/* The node on which the volume is written, or "" if that is not known yet. */
const char *dc_get_writer_node(const struct dc_observed *o);
