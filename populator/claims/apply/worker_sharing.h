// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/worker_sharing.h - lets PVCs that need a worker pod at the same time share one.
 *
 * A PVC waits briefly for similar PVCs, and one pod is created for all of them. When its fill
 * ends, the pod is kept for the others for a short time. The PVs are rebound after the pod is
 * deleted.
 *
 * A PVC shares a pod only once. So it cannot be delayed twice by another PVC's unmountable
 * volume or crashing image, or by a policy that rejects the pod.
 *
 * Correctness does not depend on this state. A restarted controller reads the members from the
 * pod, and a PVC that has two pods deletes both.
 */
#pragma once
#include "claims/context.h"

/* Adds the facts about pod sharing to the observation. Call it after dc_observe_claim(). */
void dc_worker_share_observe(struct dc_claims *c, const struct dc_entry *e,
                             struct dc_observation *s);
/* Registers the PVC's `next` step for other PVCs to see, and sets `s->observed.sharing`. */
void dc_worker_share_observe_others(struct dc_claims *c, const struct dc_entry *e,
                                    enum dc_action_kind next, struct dc_observation *s);
/*
 * Returns a new array of the other temporary PVCs that will share the pod of `e`. Returns NULL
 * if there are none.
 */
json_t *dc_worker_share_take(struct dc_claims *c, const struct dc_entry *e);
/*
 * Lets the PVCs in `others` continue alone, because their shared pod was not created. Accepts
 * NULL.
 */
void dc_worker_share_failed(struct dc_claims *c, const json_t *others);
/* Returns the borrowed name of the entry's last pod if that was shared, or else "". */
const char *dc_worker_share_pod(const struct dc_claims *c, const struct dc_entry *e);
/* Frees the sharing state of the PVC with this UID. */
void dc_worker_share_forget(struct dc_key_list *sharers, const char *uid);
