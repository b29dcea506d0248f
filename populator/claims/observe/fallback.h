// SPDX-License-Identifier: Apache-2.0
/* observe/fallback.h - what a Clone waits for from the driver, since when, and what the driver has refused so far. */
#pragma once
#include "observe/observation.h"

/* source_claim is the PVC that is cloned or that the snapshot was taken of, or NULL. */
void dc_observe_fallback(struct dc_view *view, struct dc_entry *e, const json_t *source_claim,
                         struct dc_observation *s);

/* Remember what the plan has found refused. True: the entry has changed. */
bool dc_note_fallback(struct dc_entry *e, const struct dc_observation *s,
                      const struct dc_action *a);
