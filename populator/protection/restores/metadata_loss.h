// SPDX-License-Identifier: Apache-2.0
/* restores/metadata_loss.h - file metadata that a move or restore would lose. */
#pragma once
#include "restores/restores.h"

/*
 * Sets s->observed.objection if metadata would be lost, and the user has not accepted that.
 * Needs s->view.
 */
void dc_wr_check_metadata_loss(struct dc_wr_observation *s);
