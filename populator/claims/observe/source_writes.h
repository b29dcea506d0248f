// SPDX-License-Identifier: Apache-2.0
/* observe/source_writes.h - finds out whether a PVC may have been written during its copy. */
#pragma once
#include "observe/observation.h"

/* Call after the Clone, the worker pod and the fill have been observed. */
void dc_observe_source_writes(struct dc_view *view, struct dc_entry *e,
                              struct dc_observation *s);
