// SPDX-License-Identifier: Apache-2.0
/* restores/metadata_loss.h - file metadata that a move or restore would lose. */
#pragma once
#include "restores/restores.h"

#define DC_WR_HIDDEN_ATTRIBUTES                                                             \
    "worker pods cannot see trusted.* extended attributes, so the copy lacks any that the " \
    "files have. The layers of container images need them"

/* Both functions need s->view. */

/* Sets s->observed.objection if metadata would be lost, and the user has not accepted that. */
void dc_wr_check_metadata_loss(struct dc_wr_observation *s);
/*
 * Sets status.warning if worker pods copy the files of a move, since an earlier user of the PVC
 * may have left attributes that they cannot see. Returns false if out of memory.
 */
bool dc_wr_warn_of_hidden_attributes(json_t *status, const struct dc_wr_observation *s,
                                     const struct dc_wr_objects *x);
