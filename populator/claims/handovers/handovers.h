// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/handovers.h - remembers outside etcd that a volume has gone to a user.
 *
 * After etcd is restored from a backup, the API shows such a volume as unfinished, as a spare
 * or as a free static volume. So before each rebind two agents record the handover on their
 * disks, and a controller asks the agents about every volume that it has not followed from the
 * start.
 *
 * The key of a handover is something that a restore brings back: the UID of the temporary PVC
 * or of the spare's PVC, or for a static PV its own UID and that of the attempt that last
 * populated it.
 */
#pragma once
#include "claims/apply/apply.h"

/*
 * Finds out whether the PV has been handed over to a user before. Sets
 * `s->observed.volume.history` and `s->handover`.
 */
void dc_observe_history(struct dc_claims *c, struct dc_view *view, struct dc_observation *s);

/*
 * Records that this process has just created the temporary PVC, so its PV cannot have been
 * handed over yet.
 */
void dc_trust_new_attempt(struct dc_action_run *run, const json_t *temporary_pvc);

/*
 * Has agents record that the PV goes to the user's PVC, as a step of the rebind. Returns true
 * when the rebind may proceed: an agent has confirmed the record, no agent can store it
 * (invariant I21), or the PVC belongs to the cache and needs none.
 */
bool dc_record_handover(struct dc_action_run *run);
/* Drops the cached query for a static PV. Call it just before the rebind is sent. */
void dc_finish_handover(struct dc_action_run *run);
