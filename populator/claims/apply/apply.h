// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/apply.h - carries out the action that the plan has chosen, and processes the
 * responses.
 *
 * Every write has preconditions on the objects that the plan saw, so a stale cache can only
 * cause a retry.
 *
 * An action may take several steps, such as reading the CA, creating a Secret and creating a
 * pod. The plan runs again before each step, and the action continues only if the plan still
 * chooses it for the same objects. Otherwise, and after a crash, the action restarts and reuses
 * the objects that exist.
 */
#pragma once
#include "claims/context.h"
#include "runtime/certs/cert_rotation.h"

/* The step of an action whose requests are in flight. */
enum dc_step {
    DC_STEP_NONE,
    DC_STEP_LAST,         /* The action's last or only step. */
    DC_STEP_SECRETS,      /* Read the Secrets and ConfigMaps of the source and the PVs. */
    DC_STEP_READ_CA,      /* Read the Secret of the certificate authority. */
    DC_STEP_CERTIFICATE,  /* Create the Secret with a worker pod's certificate. */
    DC_STEP_SERVE_SOURCE, /* Have another node serve the source volume of a copy. */
    DC_STEP_CHECKS,       /* Read cached objects again from the API server. */
    DC_STEP_LABELS,       /* Before the rebind, copy the image's labels to the PVC. */
    /* Have an agent record on its disk that the PV is being bound to the user's PVC. */
    DC_STEP_HANDOVER,

    /*
     * Check whether a failed import's Secrets have changed. This belongs to no action; see
     * claims/sources/secret_changes.h.
     */
    DC_STEP_POLL_SECRETS,
};

/* The context of one reconcile of a PVC or an Import. */
struct dc_action_run {
    struct dc_claims *claims;
    const struct dc_reconciler *reconciler;
    struct dc_view *view;
    struct dc_entry *entry;
    const struct dc_observation *s;
    const struct dc_action *action; /* Set only during dc_apply_action(). */
    struct dc_outcome *out;
    /* The step that has just completed, if the action continues from there. */
    enum dc_step step;
    bool needs_probe_slot;      /* The entry holds a probe slot, or is waiting for one. */
    bool awaits_shared_listing; /* The entry is waiting for another entry's file listing. */
    bool call_has_failed;       /* A call to an agent failed before it could be sent. */
};

/* --- apply.c: call these functions in this order --- */

/*
 * Processes the responses to the previous step. Call it before observing. Returns true if a
 * probe has finished.
 */
bool dc_handle_action_responses(struct dc_action_run *run);
/* Starts or continues an action of any kind, including REST and FORGET. */
void dc_apply_action(struct dc_action_run *run, const struct dc_action *action);
/* Releases the resources of the last action, unless that action is still in progress. */
void dc_end_reconcile(struct dc_action_run *run);

/* Schedules another reconcile immediately, after a change to the entry. */
static inline void dc_plan_again(const struct dc_action_run *run)
{
    dc_wake(run->claims->work, run->reconciler, run->entry->uid);
}

/* --- agent_actions.c: calls to agents --- */

void dc_run_read_secrets(struct dc_action_run *run);
void dc_run_probe(struct dc_action_run *run);
void dc_run_start_fill(struct dc_action_run *run);
/* Carries out the actions CANCEL_FILL and END_SECOND_AGENT. */
void dc_run_cancel_fill(struct dc_action_run *run);
/* Processes an agent's response to a probe, start or cancel request. */
void dc_handle_agent_response(struct dc_action_run *run, const struct dc_agent_answer *answer);
/*
 * Remembers which agent, if any, ran the temporary PVC's fill, so that dc_release_fill() can
 * tell it to forget the fill.
 */
void dc_release_fill_later(struct dc_action_run *run);
/*
 * Tells the agent to forget a finished fill, if dc_release_fill_later() or the end of a second
 * agent's job has requested that. Call it after a reconcile. It does not wait for the response.
 */
void dc_release_fill(struct dc_claims *c, struct dc_entry *e);

/* --- create_actions.c: temporary PVCs, snapshots and worker pods --- */

void dc_run_create_temporary_pvc(struct dc_action_run *run);
/*
 * Carries out the actions DC_ACT_BIND_TEMPORARY_PVC, DC_ACT_RETURN_VOLUME and
 * DC_ACT_FREE_VOLUME.
 */
void dc_run_patch_binding(struct dc_action_run *run);
void dc_run_share_snapshot(struct dc_action_run *run);
void dc_run_create_copy_source(struct dc_action_run *run);
void dc_run_create_duplicate_pv(struct dc_action_run *run);
void dc_run_create_worker(struct dc_action_run *run);
void dc_run_dry_run_worker(struct dc_action_run *run);

/* --- rebind.c --- */

void dc_run_rebind(struct dc_action_run *run);

/* Adds a JSON Patch request for `object`. Takes ownership of `ops`. */
static inline void dc_add_patch(struct dc_outcome *out, enum dc_kube_kind kind,
                                const json_t *object, json_t *ops)
{
    dc_add_request(
        out,
        &(struct dc_kube_request){.verb = DC_KUBE_JSON_PATCH, .ref = dc_ref_of(kind, object)},
        ops);
}
