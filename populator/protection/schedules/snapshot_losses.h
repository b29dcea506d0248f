// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/snapshot_losses.h - applies chain/losses.h to WorkloadSnapshots, and converts
 * losses to and from the lists in the API.
 */
#pragma once
#include "base/text/json.h"
#include "chain/losses.h"

/* The reason of the Ready condition of a snapshot that was refused because of a loss. */
#define DC_LOSS_REFUSED "LossNotAccepted"
/* In a message about a loss, this text precedes the command that accepts it. */
#define DC_ACCEPT_ADVICE ". To accept this: "

/* Parses a list such as spec.acceptedLosses, which may be NULL. */
unsigned dc_losses_from_json(const json_t *names);
/* Returns a new list such as status.losses, or NULL if there are no losses. */
json_t *dc_losses_to_json(unsigned losses);

/* Returns the losses that a snapshot's spec accepts. Asking for a live backup accepts one. */
unsigned dc_get_accepted_losses(const json_t *spec);

#define DC_INDICATIONS_TEXT 400
/*
 * Writes the indications of a snapshot's status as a backup records them, separated by commas.
 * `added` is a further indication, or NULL. Returns ret.
 */
const char *dc_list_indications(const json_t *status, const char *added,
                                char ret[DC_INDICATIONS_TEXT]);

/*
 * Returns the losses that degrade a snapshot with this spec and status, if it also had the
 * indication `added`, which may be NULL.
 */
unsigned dc_snapshot_judge(const json_t *spec, const json_t *status, const char *added);
/* Returns the losses that degrade a snapshot, even if its status does not list them yet. */
unsigned dc_snapshot_losses(const json_t *snapshot);
