// SPDX-License-Identifier: Apache-2.0
/*
 * plan/steps.h - the steps of the plan. A step returns true when it has decided *a, and false to
 * leave the decision to the next one.
 */
#pragma once
#include <string.h>

#include "plan/plan.h"

static inline bool plan_same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static inline bool plan_set(const char *s)
{
    return s[0] != '\0';
}

typedef bool plan_step(const struct dc_observed *o, struct dc_action *a);

/* --- The phases, in the order in which plan.c asks them --- */

plan_step plan_returned;   /* A foreign volume was given back, and is still reserved. */
plan_step plan_ending;     /* The PVC is being deleted, or is gone. */
plan_step plan_release;    /* Decant is being uninstalled. */
plan_step plan_misnamed;   /* The API server has dropped the PVC's source. */
plan_step plan_bound;      /* The PVC has a volume. */
plan_step plan_recover;    /* The volume may have reached a user before etcd was restored. */
plan_step plan_take_spare; /* The temporary PVC has reserved a spare. */
plan_step plan_cached;     /* The cache cannot be used, or has no room yet. */
plan_step plan_outdated;   /* The source has changed since the attempt began. */
plan_step plan_rebind;     /* The volume is populated. */
plan_step plan_provision;  /* The temporary PVC has no usable volume yet. */
plan_step plan_validate;   /* There is no temporary PVC yet. */

/* --- Choosing the route --- */

/* Reports why no route can work in the PVC's StorageClass. */
plan_step plan_refuse_route;
struct dc_route plan_choose_route(const struct dc_observed *o, enum dc_strategy strategy);
/* Returns NULL if an agent can copy the source of a Clone. */
const char *plan_why_no_agent_copies(const struct dc_observed *o);
/* Selects the node whose agent waits for the first bytes of an upload on a->route. */
void plan_place_upload(const struct dc_observed *o, struct dc_action *a);

/* --- Supplies: these run while the temporary PVC is Pending --- */

plan_step plan_acquire_provisioned, plan_acquire_deferred, plan_acquire_static;
/* Waits for a fillable static volume, if a->route needs one. */
plan_step plan_await_marked_volume;
/* Creates the proxy PVC and waits for its volume, if one is needed. */
plan_step plan_await_proxy;
/* Holds a deleted temporary PVC briefly, so that a volume under way is discarded with it. */
plan_step plan_await_late_volume;
/* The same for the PVC that is copied from, which has no finalizer and so is deleted later. */
plan_step plan_await_late_scratch_volume;

/* --- Writers: these always decide --- */

plan_step plan_write_by_agent, plan_write_by_worker, plan_write_by_driver;
/* Handles a fill that has succeeded, failed or been cancelled. */
plan_step plan_conclude_fill;
plan_step plan_record_done;
/* Reports that the PVC waits for an upload. */
plan_step plan_awaits_upload;

/* --- Shared steps --- */

/* Holds back the planned action until the agents have told the volume's history. */
void plan_await_history(const struct dc_observed *o, struct dc_action *a);
/* Takes one more step until nothing of ours writes the volume or holds it. */
plan_step plan_stop_writer;
/* Reports on a running fill. Returns false if it only waits for an upload. */
bool plan_report_progress(const struct dc_observed *o, const char *node, struct dc_action *a);
/* Starts over with a new volume if the agents that began the fill were removed. */
plan_step plan_replace_agents;
/* Starts over with a new volume, because the writer of this one may still be running. */
plan_step plan_leave_lost_writer;
/* Starts over with a new volume if the fill keeps failing without progress. */
plan_step plan_replace_failing;
/* Starts over with a new volume if kubelet cannot start the first worker pod. */
plan_step plan_replace_unstarted;
/* Starts over if the user asks for a retry while the driver or kubelet keeps failing. */
plan_step plan_retry_stuck;
/* Whether the volume of an unreachable agent may be discarded without its confirmation. */
bool plan_can_abandon_agent(const struct dc_observed *o);
/* Asks the scheduler for another node if the one that it selected has been deleted. */
plan_step plan_leave_deleted_node;
/* Keeps a zonal volume until its zone has a node again. */
plan_step plan_await_zone;
/* Waits while other fills hold all the attach slots that Decant may use. */
plan_step plan_await_slot;
/* Has an agent wait for an upload in place of a worker pod. */
plan_step plan_await_sender;

/*
 * One more action towards a world without the hidden claim, its fill and its volume (the volume only where it is still the hidden claim's
 * and was provisioned). False: nothing is left to discard. Keeps a->report unless it must wait.
 */
bool plan_discard(const struct dc_observed *o, struct dc_action *a);

/* The same for a reason that is no failure, so that the next hidden claim need not wait. */
bool plan_start_over(const struct dc_observed *o, struct dc_action *a);

/* Have the agent on the hidden claim's node let go of the volume, and of who sends. False: there is no such node any more. */
bool plan_cancel_fill(const struct dc_observed *o, struct dc_action *a);

/* The volume has to be attached first: do it, or wait. False: it is, or need not be. */
bool plan_attach(const struct dc_observed *o, struct dc_action *a);
/* The same on any node, only to see that it works. */
plan_step plan_attach_anywhere;
/* For a ReadOnlyMany PVC: before there is a volume, and after it is populated. */
plan_step plan_refuse_access_mode, plan_test_access_mode;
/* Our VolumeAttachment is there: delete it, or wait. False: it is gone. Keeps a->report mostly. */
bool plan_detach(const struct dc_observed *o, struct dc_action *a);

/* Whether our attachment stays through the rebind, for the PVC's pod. */
bool plan_keeps_attachment(const struct dc_observed *o);
/* The worker pod is there: delete it, or wait. False: it is gone. Keeps a->report mostly. */
bool plan_drop_worker(const struct dc_observed *o, struct dc_action *a);

/* The claim is not to wait for a consumer, and no node can be named for it yet. False: agents.new_node can. */
bool plan_await_new_node(const struct dc_observed *o, struct dc_action *a);
/* A report that no node suits gets the hint that the CDI object may be why. */
void plan_add_placement(const struct dc_observed *o, struct dc_action *a);
/* The node that the claim's volume is for cannot reach what a Clone names. */
static inline bool plan_is_elsewhere(const struct dc_observed *o)
{
    if (!o->class.wait_for_consumer)
        return o->origin.outside_class;
    return plan_set(o->claim.selected_node) ? !o->origin.on_selected : o->agents.new_elsewhere;
}

/* The source is another one than the hidden claim was made for. */
static inline bool plan_is_source_other(const struct dc_observed *o)
{
    const struct dc_obs_source *s = &o->source;

    return s->exists && (!plan_same(s->uid, o->hidden.source_uid) ||
                         s->generation != o->hidden.source_generation);
}

/* Of a Clone. False: a->node is the node for its volume, where the class needs one. */
bool plan_await_consumer(const struct dc_observed *o, struct dc_action *a);

/* A source with a cache before there is a hidden claim. False: make that, as *a says. */
bool plan_cache(const struct dc_observed *o, struct dc_action *a);
/* It is made: say from where the data comes. */
void plan_report_cache(const struct dc_observed *o, struct dc_action *a);

/* A Clone before there is a hidden claim: all that is in the way. False: make the hidden claim, as a->strategy says. */
bool plan_clone(const struct dc_observed *o, struct dc_action *a);
/* The part of it about a copy. */
bool plan_copy(const struct dc_observed *o, struct dc_action *a);
/* The source's volume under a second name, for the driver to clone. False: it is ready. */
bool plan_second_volume(const struct dc_observed *o, struct dc_action *a);
/* The snapshot in the hidden namespace: make it, or wait for it. False: it is ready. */
bool plan_share_snapshot(const struct dc_observed *o, struct dc_action *a);

/* Why the driver is not asked to clone any more; NULL: it is. */
const char *plan_refusal(const struct dc_observed *o);
/* The volume has to be restored at the snapshot's size, which is not enough. */
static inline bool plan_must_expand(const struct dc_observed *o)
{
    return o->origin.refused == DC_REFUSED_SIZE && o->claim.request_bytes > o->origin.bytes;
}
/*
 * The driver has not made our snapshot, the hidden claim's volume, or the temporary volume: go on in another way, or say that there
 * is none. False: wait on.
 */
bool plan_snapshot_refused(const struct dc_observed *o, struct dc_action *a);
bool plan_restore_refused(const struct dc_observed *o, struct dc_action *a);
bool plan_copy_source_refused(const struct dc_observed *o, struct dc_action *a);
/* The hidden claim is Bound to a volume of its snapshot's size: have that expanded. False: it is large enough. */
bool plan_expand(const struct dc_observed *o, struct dc_action *a);

/* For people: of what kind the source is. */
static inline const char *plan_origin_kind(const struct dc_observed *o)
{
    return o->origin.snapshot ? "VolumeSnapshot" : "PersistentVolumeClaim";
}
/* The owner of a Clone's source does not let the claim have it: told, and waited for. */
bool plan_not_granted(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a);
/* The hidden claim that is read in a copy is there: delete it, or wait. False: it is gone. */
bool plan_drop_copy_source(const struct dc_observed *o, struct dc_action *a);
/* Our snapshot is there, and only for the claim: delete it, or wait. False: it is gone, or others' too. */
bool plan_drop_snapshot(const struct dc_observed *o, struct dc_action *a);
/*
 * What was made of a source that the claim may not have, or that is gone: take down a bit more of it, and rest
 * when nothing is left but what others need. True always. Keeps a->report.
 */
bool plan_let_go(const struct dc_observed *o, struct dc_action *a);
/* A copy is under way and what it reads is gone, another one, or in use: end it. False: it is not. */
bool plan_copy_spoilt(const struct dc_observed *o, struct dc_action *a);
/* The volume and what is copied to it cannot be reached from one node: read it from another. */
bool plan_remote_copy(const struct dc_observed *o, struct dc_action *a);
/* ... and there is no agent to read from. False: there is, or none is needed. */
bool plan_no_exporter(const struct dc_observed *o, struct dc_action *a);
/* What is copied may be exported on another node: end that, or wait. False: it is not. Keeps a->report mostly. */
bool plan_end_export(const struct dc_observed *o, struct dc_action *a);
/* Secrets that are not at hand: read them, or tell and wait. False: they are. */
bool plan_secrets(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a);

/*
 * For people who wait for an agent that is not ready. An agent that is updated is away for a moment:
 * only where Kubernetes has lost the node as well may the machine be gone for good.
 */
const char *plan_agent_advice(bool node_down);

bool plan_do(struct dc_action *a, enum dc_action_kind kind);
/* True, resting, while wait_ms have not yet passed since since_ms. */
bool plan_must_wait(const struct dc_observed *o, uint64_t since_ms, uint64_t wait_ms,
                    struct dc_action *a);

/* Plan again after so long at the latest. */
void plan_wake_within(struct dc_action *a, uint64_t ms);
void plan_report(struct dc_action *a, enum dc_phase phase, enum dc_event_type event,
                 const char *reason, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

/* After plan_report(): it tells of this error. */
void plan_add_error(struct dc_action *a, const char *error, struct dc_cause cause);
#define PLAN_TOO_SMALL ((struct dc_cause){.remedy = DC_REMEDY_LARGER_VOLUME})
/* Report a failure that does not pass, and what a person has to change. */
void plan_report_remedy(const struct dc_observed *o, const char *reason, const char *message,
                        struct dc_cause cause, struct dc_action *a);

/* Put node, generation and a->from on the hidden claim. */
bool plan_record(const char *node, int64_t generation, struct dc_action *a);
/* Records the next generation on the same node. sends: an upload needs the volume. */
bool plan_record_next(const struct dc_observed *o, bool sends, struct dc_action *a);

/* End an attempt for good, written on the hidden claim. */
#define plan_give_up(a, reason, ...)                                             \
    (plan_report((a), DC_PHASE_Failed, DC_EVENT_WARNING, (reason), __VA_ARGS__), \
     plan_do((a), DC_ACT_RECORD_FAILED))
