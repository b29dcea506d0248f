// SPDX-License-Identifier: Apache-2.0
/* observe/observe.h - from the view and an entry's memory to what the plan reads. */
#pragma once
#include "observe/observation.h"

/* Our VolumeAttachment; NULL: there is none. Borrows. */
void dc_observe_attachment(const json_t *attachment, struct dc_obs_attachment *ret);

/* Learns names and basis in e. DC_NO_MEMORY. */
int dc_observe_claim(struct dc_observer *observer, struct dc_view *view, struct dc_entry *e,
                     struct dc_observation *ret, struct dc_err *err);
/*
 * The same of an Import that no claim need name: source, secrets and probe, and as agents.any_node the next node after
 * `after` if there is one.
 */
int dc_observe_import(struct dc_view *view, struct dc_entry *e, const char *after,
                      struct dc_observation *ret, struct dc_err *err);
