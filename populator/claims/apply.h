// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply.h - from the action that the plan has chosen to an outcome, and from its answers to the entry.
 *
 * Every write carries the identity of what was planned on, so that a stale cache costs a round trip and never an object.
 *
 * An action may take several steps, such as reading the authority, creating a Secret, creating a pod. The plan is asked again
 * before each, and the action goes on only if the plan still wants the same of the same objects. Otherwise, and after a
 * crash, it begins again, and finds what is there.
 */
#pragma once
#include "claims/context.h"
#include "runtime/certs/cert_rotation.h"

/* What an outcome asks for. */
enum dc_step {
    DC_STEP_NONE,
    DC_STEP_LAST,        /* the action's last step, or its only one */
    DC_STEP_SECRETS,     /* the Secrets and ConfigMaps of source and volumes */
    DC_STEP_AUTHORITY,   /* the Secret of the authority */
    DC_STEP_CERTIFICATE, /* that of a worker pod is created */
    DC_STEP_EXPORT,      /* what is copied is exported on another node */
    DC_STEP_CHECKS,      /* before the rebind: what the caches say is read again */
    DC_STEP_LABELS,      /* ... and the claim gets the labels of its image */
    DC_STEP_HANDOVER,    /* An agent records that the volume goes to its user. */

    /* Not part of an action: see claims/secret_changes.h. */
    DC_STEP_POLL_SECRETS,
};

/* One reconcile of a claim or an Import. */
struct dc_action_run {
    struct dc_claims *claims;
    const struct dc_reconciler *reconciler;
    struct dc_view *view;
    struct dc_entry *entry;
    const struct dc_observation *s;
    const struct dc_action *action; /* during dc_apply_action() */
    struct dc_outcome *out;
    enum dc_step step;    /* that was just answered, if the action goes on from it */
    bool probes;          /* it needs its turn to probe */
    bool follows;         /* it waits for the listing of another entry */
    bool call_has_failed; /* before it was made */
};

/* --- apply.c, in this order --- */

/* Before observing. True: a probe has ended. */
bool dc_take_answers(struct dc_action_run *run);
/* Of every kind, REST and FORGET too. */
void dc_apply_action(struct dc_action_run *run, const struct dc_action *action);
/* Let go of what the last action held, unless it goes on. */
void dc_end_reconcile(struct dc_action_run *run);

/* The entry has changed: plan again at once. */
static inline void dc_plan_again(const struct dc_action_run *run)
{
    dc_wake(run->claims->work, run->reconciler, run->entry->uid);
}

/* --- apply_fill.c: calls to agents --- */

void dc_run_read_secrets(struct dc_action_run *run);
void dc_run_probe(struct dc_action_run *run);
void dc_run_start_fill(struct dc_action_run *run);
/* CANCEL_FILL and END_EXPORT. */
void dc_run_cancel_fill(struct dc_action_run *run);
/* The answer to the last step of one of these. */
void dc_take_agent_answer(struct dc_action_run *run, const struct dc_agent_answer *answer);
/* Remembers the agent of the attempt, if it has one, for dc_release_fill(). */
void dc_release_fill_later(struct dc_action_run *run);
/* After a reconcile: have an agent forget an ended fill, if that is due. Not waited for. */
void dc_release_fill(struct dc_claims *c, struct dc_entry *e);

/* --- apply_volumes.c: what a volume is made from, and the pod that fills it --- */

void dc_run_create_hidden_claim(struct dc_action_run *run);
/* BIND_HIDDEN, RETURN_VOLUME and FREE_VOLUME. */
void dc_run_patch_binding(struct dc_action_run *run);
void dc_run_share_snapshot(struct dc_action_run *run);
void dc_run_create_copy_source(struct dc_action_run *run);
void dc_run_create_second_volume(struct dc_action_run *run);
void dc_run_create_worker(struct dc_action_run *run);

/* --- rebind.c --- */

void dc_run_rebind(struct dc_action_run *run);

/* Add a JSON Patch of object, whose operations are taken. */
static inline void dc_add_patch(struct dc_outcome *out, enum dc_kube_kind kind,
                                const json_t *object, json_t *ops)
{
    dc_add_request(
        out,
        &(struct dc_kube_request){.verb = DC_KUBE_JSON_PATCH, .ref = dc_ref_of(kind, object)},
        ops);
}
