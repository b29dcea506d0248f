// SPDX-License-Identifier: Apache-2.0
/* observe/observe.h - builds the plan's input from the watch caches and the entry's state. */
#pragma once
#include "observe/observation.h"

/* Observes our VolumeAttachment, which may be NULL. `*ret` borrows its strings. */
void dc_observe_attachment(const json_t *attachment, struct dc_obs_attachment *ret);

/* Observes a PVC, and updates the names and the source's identity in `e`. */
void dc_observe_claim(struct dc_observer *observer, struct dc_view *view, struct dc_entry *e,
                      struct dc_observation *ret);
/*
 * Observes an Import without a PVC: its spec, Secrets and probe. `agents.any_node` is set to
 * the next node after `after` that has an agent.
 */
void dc_observe_import(struct dc_view *view, struct dc_entry *e, const char *after,
                       struct dc_observation *ret);
