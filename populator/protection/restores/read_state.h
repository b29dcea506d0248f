// SPDX-License-Identifier: Apache-2.0
/* restores/read_state.h - read all that a restore is about from the API server, and then go on with it. */
#pragma once
#include "restores/control.h"

/* done: e->found has it; see observe.h. "restore" is the restore as it is now; absent: it is gone. */
void dc_wr_read_state(struct dc_wr_entry *e, const json_t *restore,
                      void (*done)(struct dc_wr_entry *e));
