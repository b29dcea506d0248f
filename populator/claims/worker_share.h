// SPDX-License-Identifier: Apache-2.0
/*
 * claims/worker_share.h - claims that wait for a worker pod at the same time share one.
 *
 *     a claim is to get a pod -> it waits a moment for others like it -> the pod is made for all of them
 *     its fill is over -> the pod stays for the others, but not long -> it is deleted, and the volumes are given away
 *
 * A claim shares once. Whatever became of that pod, the next one is the claim's own: so nobody is held up twice by a
 * volume that cannot be mounted, by an image that crashes the program, or by a policy that refuses the pod.
 *
 * For the plan the pod is each claim's own, which only takes longer to come and to go. Nothing here is needed to be
 * right: a new controller knows by the pod whom it is for, and two pods for a claim, of which a former leader made
 * one, are both deleted.
 */
#pragma once
#include "claims/context.h"

/* What the plan has to know: after dc_observe_claim(). */
void dc_worker_share_observe(struct dc_claims *c, const struct dc_entry *e,
                             struct dc_observation *s);
/* Before what the plan says is done: it may have to wait for others, or a pod has to be split. */
void dc_worker_share_adjust(struct dc_claims *c, struct dc_entry *e,
                            const struct dc_observation *s, struct dc_action *a);
/* A pod is made for e: the hidden claims of all others that are to share it, an array. NULL: none, or no memory. */
json_t *dc_worker_share_take(struct dc_claims *c, const struct dc_entry *e);
/* That pod could not be made: they go on alone. others: NULL is allowed. */
void dc_worker_share_failed(struct dc_claims *c, const json_t *others);
/* The name of the last pod that e shared; "": it had its own. Borrowed. */
const char *dc_worker_share_pod(const struct dc_claims *c, const struct dc_entry *e);
/* The claim with this UID is no concern of ours any more. */
void dc_worker_share_forget(struct dc_key_list *sharers, const char *uid);
