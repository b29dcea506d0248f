// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/push_plan.c - decides the next step of an upload, and whether it has
 * succeeded.
 */
#include "exports/transfer/push.h"

#include <string.h>

#include "chain/losses.h"
#include "exports/bucket_layout.h"
#include "exports/transfer/bucket_calls.h"
#include "schedules/push_waits.h"

/* The interval at which the progress of an upload is polled. For its end, see job_watch.h. */
#define POLL_S 3
/* The same while the agent publishes a confirmed upload. */
#define PUBLISH_S 1
/* The same while a volume waits for quota, in case the quotas had not been listed yet. */
#define QUOTA_S 60

/*
 * If a pod used the PVC during the upload, the upload may lack its writes and does not count as
 * complete. Neither does it until all pods of that time are known.
 */
void dc_ex_observe_transfer(const json_t *export, unsigned index, struct dc_ex_volume *volume)
{
    const struct dc_ex_memory *m = volume->memory;
    struct dc_ex_observed *o = &volume->observed;

    o->verifies = m->transfer.verifies;
    o->confirmation = m->confirmation;
    o->stored_s = dc_time_s(dc_ex_transfer(export, index), "completionTime");
    o->is_skipped = dc_ex_is_skipped(dc_ex_transfer(export, index));
    if (o->is_skipped)
        return;
    if (o->stored_s == 0 && o->served == DC_EX_STOPPED && !o->outdated && !o->awaits_pods)
        o->stored_s = m->transfer.done_s;
}

static bool waits_for_credentials(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                                  struct dc_ex_plan *plan)
{
    if (p->has_credentials)
        return false;
    if (dc_ex_waits_for_retry(o, plan))
        return true;
    plan->unknown = true;
    plan->action = DC_EX_READ_CREDENTIALS;
    return true;
}

static bool waits_for_destination(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                                  struct dc_ex_plan *plan)
{
    if (!p->needs_prefix)
        return waits_for_credentials(o, p, plan);
    if (strcmp(o->failure, DC_EX_PREFIX_TAKEN) == 0)
        dc_ex_plan_release(o, plan);
    if (dc_ex_waits_for_retry(o, plan) || waits_for_credentials(o, p, plan))
        return true;
    if (o->failure[0])
        dc_ex_plan_report(plan, DC_EX_PENDING, o->failure, "%s", o->failure_text);
    else
        dc_ex_plan_report(plan, DC_EX_RUNNING, "Pushing",
                          "the prefix is being reserved in the bucket");
    plan->action = DC_EX_RESERVE_PREFIX;
    return true;
}

/*
 * Under a quota, a temporary PVC is created only when it can be uploaded at once; see
 * copy_quota.h. If the quota is too small, the API server's refusal explains that.
 */
static bool waits_for_quota(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                            struct dc_ex_plan *plan)
{
    if (o->room == DC_QUOTA_UNLIMITED || o->exists || o->node[0])
        return false;
    if (o->room != DC_QUOTA_TAKEN && (o->room != DC_QUOTA_TIGHT || !p->has_copy))
        return waits_for_destination(o, p, plan);
    if (p->quota_holder && !p->has_copy)
        dc_ex_plan_report(plan, DC_EX_RUNNING, DC_EX_WAITING_FOR_QUOTA,
                          "the namespace's quota has no room for a temporary PVC until other "
                          "exports or drills have deleted theirs, such as PVC %s",
                          p->quota_holder);
    else
        dc_ex_plan_report(plan, DC_EX_RUNNING, "Copying",
                          "waiting for the previous temporary PVC to release its quota");
    plan->deferral = DC_EX_AWAITS_QUOTA;
    plan->wake_s = o->now_s + QUOTA_S;
    return true;
}

static int64_t get_poll_interval(const struct dc_ex_observed *o)
{
    if (o->confirmation == DC_EX_AWAITS_CONFIRMATION)
        return 0;
    return o->confirmation == DC_EX_CONFIRMED && !o->verifies ? PUBLISH_S : POLL_S;
}

static bool waits_for_pods(const struct dc_ex_observed *o, struct dc_ex_plan *plan)
{
    if (o->awaits_pods)
        dc_ex_plan_report(plan, DC_EX_RUNNING, "Pushing",
                          "checking that no pod has used PVC %s during the upload", o->claim);
    return o->awaits_pods;
}

static void plan_transfer(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                          struct dc_ex_plan *plan)
{
    if (waits_for_quota(o, p, plan) || dc_ex_waits_for_claim(o, plan) ||
        waits_for_pods(o, plan) || waits_for_destination(o, p, plan) ||
        !dc_ex_plan_attach(o, get_poll_interval(o), plan))
        return;
    if (o->verifies)
        dc_ex_plan_report(plan, DC_EX_RUNNING, "Verifying",
                          "the volume is stored, and is being read back for verification");
    else
        dc_ex_plan_report(plan, DC_EX_RUNNING, "Pushing",
                          "the volume is being stored at its destination");
}

/*
 * The user's PVC is free once the export has succeeded. The worker's PVC is kept until its
 * reader pod is gone, because that pod is found through it.
 */
static void end_reader(const struct dc_ex_observed *o, struct dc_ex_plan *plan)
{
    dc_ex_plan_report(plan, DC_EX_RUNNING, "Pushing",
                      "waiting for the reader pod of PVC %s to terminate", o->claim);
    plan->node = "";
    if (o->reader.state != DC_READER_ENDING)
        plan->action = DC_EX_END_READER;
}

static void plan_deletion_of_copy(const struct dc_ex_observed *o, struct dc_ex_plan *plan)
{
    if (plan->action == DC_EX_NO_ACTION && o->has_own_copy && !o->node[0] && !o->worker.remains)
        plan->action = DC_EX_DELETE_COPY;
}

void dc_ex_plan_cleanup(const struct dc_ex_observed *o, struct dc_ex_plan *ret)
{
    dc_ex_plan_begin(o, ret);
    if (o->reader.state != DC_READER_NONE)
        end_reader(o, ret);
    else
        dc_ex_plan_release(o, ret);
    plan_deletion_of_copy(o, ret);
    dc_ex_plan_read_lock(o, ret);
}

/* Plans for a volume that is uploaded or skipped while the manifests are not stored yet. */
static void plan_manifests(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                           bool is_due, struct dc_ex_plan *plan)
{
    if (p->obstacle)
        dc_ex_plan_report(plan, DC_EX_PENDING, "Unsupported",
                          "the backup cannot be completed: %s", p->obstacle);
    else
        dc_ex_plan_report(plan, DC_EX_RUNNING, "Pushing",
                          is_due ? "all volumes are stored; storing their manifests"
                                 : "the volumes are being stored at their destination");
    dc_ex_plan_release(o, plan);
    if (plan->action == DC_EX_NO_ACTION && is_due && !dc_ex_waits_for_retry(o, plan) &&
        !waits_for_destination(o, p, plan))
        plan->action = DC_EX_STORE_MANIFESTS;
    plan_deletion_of_copy(o, plan);
}

static void plan_end(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                     struct dc_ex_plan *plan)
{
    char losses[DC_LOSSES_TEXT];

    if (p->volume_error)
        dc_ex_plan_report(plan, DC_EX_SUCCEEDED, "Pushed",
                          "the backup is partial (see status.push.missingVolumes), because PVC "
                          "%s could not be read: %s",
                          p->missing, p->volume_error);
    else if (p->missing)
        dc_ex_plan_report(
            plan, DC_EX_SUCCEEDED, "Pushed",
            "the backup is partial: the WorkloadSnapshot lacks PVC %s (see "
            "status.push.missingVolumes). The other volumes and their manifests are stored",
            p->missing);
    else if (p->losses)
        dc_ex_plan_report(plan, DC_EX_SUCCEEDED, "Pushed",
                          "the backup is stored and can be restored, but it is Degraded (%s), "
                          "and does not count as protection",
                          dc_losses_format(p->losses, losses));
    else
        dc_ex_plan_report(
            plan, DC_EX_SUCCEEDED, "Pushed",
            p->is_workload ? "all volumes and their manifests are stored at their destination"
                           : "the volume is stored at its destination");
    dc_ex_plan_end(o, p->expires_s, plan);
    plan_deletion_of_copy(o, plan);
}

void dc_ex_plan_push(const struct dc_ex_observed *o, const struct dc_ex_pushing *p,
                     bool is_first, struct dc_ex_plan *ret)
{
    dc_ex_plan_begin(o, ret);
    if (o->stored_s == 0 && !o->is_skipped)
        plan_transfer(o, p, ret);
    else if (o->reader.state != DC_READER_NONE)
        end_reader(o, ret);
    else if (p->is_workload && p->complete_s == 0)
        plan_manifests(o, p, is_first && p->all_stored && !p->has_reader && !p->awaits_verdict,
                       ret);
    else
        plan_end(o, p, ret);
    dc_ex_plan_read_lock(o, ret);
}
