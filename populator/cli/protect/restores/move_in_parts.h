// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/restores/move_in_parts.h - continues and undoes a partial move.
 *
 * The controller omits the PVCs that are moved (restores/repeats.h), so the same command
 * continues such a move. Each part has its own WorkloadRestore and undo snapshot.
 */
#pragma once
#include "cli/common/cluster_session.h"

/* Waits until no failed or deleted move with the target of the new `move` stops any pods. */
int cli_await_ending_moves(struct cli_session *s, const json_t *move, struct dc_err *err);
/* Deletes a failed move with the name and target of `move`, and waits until it is gone. */
int cli_remove_failed_move(struct cli_session *s, const json_t *move, struct dc_err *err);

/*
 * Returns a new array of the undo snapshots that keep the old volumes of the PVCs in
 * status.alreadyMoved. It is empty or NULL if there are none.
 */
json_t *cli_find_earlier_parts(struct cli_session *s, const json_t *move);
/* Prints the command that restores each of these snapshots. */
void cli_advise_on_earlier_parts(const struct cli_session *s, const json_t *snapshots);
/* If only some PVCs of a failed move are moved, prints which, and how to continue or undo. */
void cli_report_partial_move(struct cli_session *s, const json_t *move);
