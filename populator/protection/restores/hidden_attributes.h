// SPDX-License-Identifier: Apache-2.0
/* restores/hidden_attributes.h - warns about metadata that a move can neither copy nor see. */
#pragma once
#include "restores/restores.h"

/*
 * Sets status.warning if a worker pod copies the files of a moved PVC. Needs s->view. Returns
 * false if out of memory.
 */
bool dc_wr_warn_of_hidden_attributes(json_t *status, const struct dc_wr_observation *s,
                                     const struct dc_wr_objects *x);
