// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_fill.c - what agents and worker pods have in common: a fill's progress and its end.
 */
#include <inttypes.h>

#include "base/num.h"
#include "plan/steps.h"

static void report_wait(const struct dc_obs_fill *f, struct dc_action *a)
{
    if (f->waits_for == DC_WAIT_MEMORY)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WaitingForMemory", "waiting: %s",
                    f->download_waits);
    else if (f->waits_for == DC_WAIT_SLOT)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WaitingForSlot", "waiting: %s",
                    f->download_waits);
    else if (f->waits_for == DC_WAIT_TARGET)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WaitingForStorage", "waiting: %s",
                    f->download_waits);
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WaitingForSource", "waiting: %s",
                    f->download_waits);
}

bool plan_report_progress(const struct dc_observed *o, const char *node, struct dc_action *a)
{
    char done[DC_SIZE_TEXT], total[DC_SIZE_TEXT];

    if (o->fill.awaits_upload && !o->temporary_pvc.upload_in_progress) {
        (void)plan_report_upload_wait(o, a);
        return false;
    }
    if (o->fill.download_waits)
        report_wait(&o->fill, a);
    else if (o->fill.listed_files > 0)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling", "%s files: %llu so far",
                    o->fill.durable_bytes > 0 ? "verifying" : "listing",
                    (unsigned long long)o->fill.listed_files);
    else if (o->fill.total_bytes > 0 && o->fill.durable_bytes > o->fill.total_bytes &&
             o->claim.block)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling",
                    "zeroing the volume after the image: %s of %s are written and durable",
                    dc_size_text(o->fill.durable_bytes, done),
                    dc_size_text(o->volume.capacity_bytes, total));
    else if (o->fill.total_bytes > 0)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling",
                    "%s of %s are written and durable",
                    dc_size_text(o->fill.durable_bytes, done),
                    dc_size_text(o->fill.total_bytes, total));
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling",
                    "populating PV %s on node %s", o->temporary_pvc.volume_name, node);
    return true;
}

/* Starts over, because the source has changed since the probe and must be validated again. */
static bool restart_for_changed_source(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "SourceChanged",
                "the source changed during the import; starting over: %s", o->fill.message);
    return plan_discard(o, a);
}

/* Whether a restart of the agent has interrupted an upload. */
static bool is_upload_interrupted(const struct dc_observed *o)
{
    return plan_text_equals(o->claim.source_kind, "Upload") && o->fill.restarted;
}

static bool handle_failed_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;

    if (f->use != DC_USE_WRITES) {
        if (f->use == DC_USE_IDLE)
            (void)plan_report_upload_wait(o, a);
        a->source_node = o->second_agent.node;
        return plan_record_next_generation(o, f->use == DC_USE_WANTS, a);
    }
    if (f->changed)
        return restart_for_changed_source(o, a);
    if (plan_text_equals(f->reason, dc_err_reason(DC_NOT_EMPTY)) &&
        dc_may_contain_own_files(dc_attempt_of(o))) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, f->reason,
                    "starting over with another volume: %s", f->message);
        return plan_discard(o, a);
    }
    if (!dc_failure_is_temporary(f->reason, f->retryable)) {
        if (plan_zeroing_refused(o, a) || plan_enlarge_volume(o, a))
            return true;
        plan_report_remedy(o, f->reason, f->message, f->cause, a);
        return plan_choose_action(a, DC_ACT_RECORD_FAILED);
    }
    if (is_upload_interrupted(o))
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, f->reason,
                    "the upload resumes automatically: %s", f->message);
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, f->reason,
                    "the transfer resumes automatically after this error on node %s: %s",
                    o->writer.node, f->message);
    plan_add_error(a, f->message, f->cause);
    if (plan_must_wait(o, f->at_ms, dc_plan_backoff_ms(o->fruitless_tries + 1, o->jitter), a))
        return true;
    a->source_node = o->second_agent.node;
    return plan_record_next_generation(o, o->temporary_pvc.upload_in_progress, a);
}

/*
 * Without an attachment, the finalizer can be removed in the same write. That cannot lose the
 * volume: rebinding and reclaiming both update the PV, so only one of them succeeds.
 */
bool plan_record_done(const struct dc_observed *o, struct dc_action *a)
{
    a->removes_finalizer = !o->attachment.needed && !o->attachment.exists;
    return plan_choose_action(a, DC_ACT_RECORD_DONE);
}

static void report_success(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Filled",
                "populated and flushed (digest: %s)", o->fill.digest);
    if (o->fill.unverified_files > 0)
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_WARNING, "FilesNotVerified",
                    "populated and flushed, but the store has no checksum for %" PRIu64
                    " of the files",
                    o->fill.unverified_files);
    if (plan_has_text(o->fill.message))
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_WARNING, "ContentLeftOut",
                    "populated and flushed, but parts of the source were left out: %s",
                    o->fill.message);
}

bool plan_conclude_fill(const struct dc_observed *o, struct dc_action *a)
{
    if (o->fill.state == DC_FILL_CANCELLED) {
        /* The cause of the cancellation is gone, but only a new generation may write. */
        a->source_node = o->second_agent.node;
        return plan_record_next_generation(o, o->temporary_pvc.upload_in_progress, a);
    }
    if (o->fill.state == DC_FILL_SUCCEEDED)
        report_success(o, a);
    if (plan_end_second_agent(o, a))
        return true;
    return o->fill.state == DC_FILL_SUCCEEDED ? plan_record_done(o, a)
                                              : handle_failed_fill(o, a);
}
