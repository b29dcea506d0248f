// SPDX-License-Identifier: Apache-2.0
/* restores/metadata_loss.h - file metadata that a move or restore would lose. */
#pragma once
#include "restores/restores.h"

/* Returns the metadata that could not be set in the new PV, in ASCII, or NULL. */
const char *dc_wr_get_left_out(const struct dc_wr_objects *x);

/*
 * Sets s->observed.objection if metadata would be lost, and the user has not accepted that.
 * Needs s->view.
 */
void dc_wr_check_metadata_loss(struct dc_wr_observation *s);
