// SPDX-License-Identifier: Apache-2.0
/* exports/serve.h - have an agent serve a volume, ask it how that goes, and have it let go. */
#pragma once
#include "exports/control.h"

/* SERVE and STOP. The answer queues the export again. */
void dc_ex_call_agent(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                      const struct dc_ex_plan *plan);
/* What an agent says of a volume; from NULL: nothing. */
void dc_ex_note_content(struct dc_volume_content *to,
                        const Decant__V1alpha1__VolumeContent *from);
/* An agent lets go of an export that is gone; nobody waits for it. */
void dc_ex_drop(struct dc_ex_control *c, const char *node, const char *id, int64_t generation);
