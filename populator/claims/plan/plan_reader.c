// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_reader.c - plans the reader pod, which serves a Clone's source to the worker pod.
 *
 * The plan only requests the pod on the temporary PVC; see shared/reader_pod/reader_request.h.
 *
 *     an exact copy that waits for its source: trial -> prepared
 *     create the worker pod -> request the reader -> copy -> both are gone -> rebind
 */
#include "plan/steps.h"

static bool has_reader_route(const struct dc_observed *o)
{
    return o->temporary_pvc.route.writer == DC_WRITER_WORKER_WITH_READER;
}

static bool request_reader(enum dc_reader_use use, struct dc_action *a)
{
    a->reader = use;
    return plan_choose_action(a, DC_ACT_REQUEST_READER);
}

/* --- Waiting for the pod --- */

static void report_wait(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a)
{
    const struct dc_obs_reader *r = &o->reader;

    if (r->state == DC_OBS_READER_BLOCKED)
        plan_report(a, phase, DC_EVENT_WARNING, "ReaderBlocked", "%s", r->message);
    else
        plan_report(a, phase, DC_EVENT_NORMAL, "ReaderStarting",
                    "%s a reader pod for PVC %s in namespace %s%s%s",
                    o->temporary_pvc.generation > 0 ? "starting" : "testing", o->origin.name,
                    o->origin.ns, plan_has_text(r->message) ? ": " : "", r->message);
}

/* Starts over if the reader is blocked, and another route has become permitted. */
static bool leave_blocked_reader(const struct dc_observed *o, struct dc_action *a)
{
    const bool replaces_duplicate = o->origin.refused == DC_REFUSED_DEVICE;
    const bool is_blocked = o->reader.state == DC_OBS_READER_BLOCKED;

    if (!(is_blocked && (replaces_duplicate || !dc_copy_needs_reader(o))) &&
        !o->writer.given_up)
        return false;
    if (is_blocked && replaces_duplicate)
        a->refused = DC_REFUSED_READER;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because PVC %s has to be read in another way", o->origin.name);
    a->gives_up = true;
    return plan_discard(o, a);
}

bool plan_try_reader(const struct dc_observed *o, struct dc_action *a)
{
    if (!has_reader_route(o) && !o->reader.is_needed_for_export)
        return plan_withdraw_reader(o, a);
    if (has_reader_route(o) && leave_blocked_reader(o, a))
        return true;
    if (o->reader.requested == DC_READS_TRIAL && o->reader.state == DC_OBS_READER_READY)
        return false;
    report_wait(o, DC_PHASE_Provisioning, a);
    if (o->reader.requested != DC_READS_TRIAL)
        return request_reader(DC_READS_TRIAL, a);
    if (o->reader.state == DC_OBS_READER_BLOCKED)
        a->report.preparation = DC_DRY_RUN_REJECTED;
    return plan_choose_action(a, DC_ACT_REST);
}

/* A workload is down for an exact copy, so it must not fail at the first private file. */
static enum dc_reader_use choose_use(const struct dc_observed *o)
{
    return o->origin.exact || o->reader.needs_root || o->reader.requested == DC_READS_AS_ROOT
               ? DC_READS_AS_ROOT
               : DC_READS_VOLUME;
}

/* The wait may last for days, so a worker pod that has written nothing is deleted meanwhile. */
static bool await_remedy(const struct dc_observed *o, struct dc_action *a)
{
    if (leave_blocked_reader(o, a))
        return true;
    report_wait(o, DC_PHASE_Filling, a);
    return ((o->writer.unrecorded || !o->worker.started) && plan_drop_worker(o, a)) ||
           plan_choose_action(a, DC_ACT_REST);
}

static bool await_reader(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;
    const enum dc_reader_use use = choose_use(o);

    if (o->reader.requested == use && o->reader.state == DC_OBS_READER_BLOCKED)
        return await_remedy(o, a);
    /* Worker pods may queue for attach slots, and their readers must not pile up meanwhile. */
    if ((w->state != DC_WORKER_WAITS && w->state != DC_WORKER_RUNS) || w->deleting)
        return false;
    if (o->reader.requested == use &&
        (o->reader.state == DC_OBS_READER_READY || w->state == DC_WORKER_WAITS))
        return false;
    report_wait(o, DC_PHASE_Filling, a);
    return o->reader.requested == use ? plan_choose_action(a, DC_ACT_REST)
                                      : request_reader(use, a);
}

/* --- Failures --- */

/*
 * The generation is raised before the request changes. In the other order, a restarted
 * controller would take this failure for that of the root reader.
 */
static bool retry_as_root(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->reader.needs_root || o->reader.requested == DC_READS_AS_ROOT)
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "ReaderStarting",
                "retrying with a reader pod that runs as root: %s", o->fill.message);
    return plan_record_next_generation(o, false, a);
}

bool plan_prepare_reader(const struct dc_observed *o, struct dc_action *a)
{
    if (!has_reader_route(o) || o->temporary_pvc.generation < 1 || o->writer.lost)
        return false;
    if (o->fill.state == DC_FILL_FAILED)
        return retry_as_root(o, a);
    return o->fill.state == DC_FILL_UNKNOWN && await_reader(o, a);
}

void plan_explain_reader_failure(const struct dc_observed *o, struct dc_action *a)
{
    if (o->fill.cause.problem == DC_PROBLEM_READER_DENIED) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, o->fill.reason,
                    "the source's storage denies access even to root: %.300s. Let root read "
                    "it, on NFS with no_root_squash",
                    o->fill.message);
        plan_advise_owner(o, a, ", then run: kubectl decant retry %s -n %s", o->claim.name,
                          o->claim.ns);
        plan_add_error(a, o->fill.message, o->fill.cause);
    }
    /* After one such failure, the reader may merely have been replaced. */
    if (o->fill.cause.problem == DC_PROBLEM_READER_UNREACHABLE && o->writer.repeats > 1)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "ReaderBlocked",
                    "the worker pod cannot connect to the reader pod in namespace %s. Add a "
                    "NetworkPolicy there, like deploy/examples/reader-networkpolicy.yaml",
                    o->origin.ns);
}
