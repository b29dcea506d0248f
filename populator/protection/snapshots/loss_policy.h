// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/loss_policy.h - decides whether a loss fails a snapshot or only degrades it, and
 * explains the loss to the user.
 *
 * A loss that is known before anything is frozen or stopped fails the snapshot. Schedules that
 * ran under 0.6.0 or were recovered take Degraded snapshots instead, because nobody may be
 * there to accept the loss, and a Degraded backup is better than none.
 */
#pragma once
#include "runtime/frame/view.h"
#include "schedules/snapshot_losses.h"
#include "snapshots/initial_status.h"

/* Whether a known loss fails this snapshot, or the snapshots of this schedule. */
bool dc_ws_refuses_losses(struct dc_view *v, const json_t *snapshot);

/* Fills *ret if a snapshot with this initial status must not be taken. */
void dc_ws_check_losses(struct dc_view *v, const json_t *snapshot, const json_t *status,
                        struct dc_ws_refusal *ret);

/* Writes how to accept the losses, beginning with DC_ACCEPT_ADVICE, or "" if nobody can. */
const char *dc_ws_advise_on_losses(const json_t *snapshot, unsigned losses,
                                   char ret[DC_WS_TEXT_SIZE]);
/* Returns the cause of one of the losses, with its remedy. The text is borrowed. */
const char *dc_ws_explain_losses(const json_t *status, unsigned losses);

/* Sets status.losses. */
void dc_ws_record_losses(json_t *status, unsigned losses);
