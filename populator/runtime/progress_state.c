// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/progress_state.c - classifies the reasons in an object's conditions by whether Decant
 * or a user has to act.
 */
#include "runtime/progress_state.h"

#include "base/num.h"
#include "base/text/text_list.h"

/*
 * A step that copies no data, such as stopping a workload, counts as failing after this long.
 */
#define STEP_MS 1500000

#define HAS(list, reason) dc_strings_contain(list, DC_LEN(list), reason)

const enum dc_kube_kind dc_active_kinds[DC_ACTIVE_KINDS] = {
    DC_KUBE_IMPORT,          DC_KUBE_UPLOAD,     DC_KUBE_VOLUMEEXPORT, DC_KUBE_WORKLOADSNAPSHOT,
    DC_KUBE_WORKLOADRESTORE, DC_KUBE_DATAVOLUME, DC_KUBE_IMPORTCRON};

/* Reasons of errors that Decant retries, and that are not caused by the object's spec. */
static const char *const retried_errors[] = {"AgentLost",
                                             "AgentOutdated",
                                             "AgentRestarted",
                                             "AgentUnreachable",
                                             "ApiRefused",
                                             "AttachFailed",
                                             "Busy",
                                             "CopyStalled",
                                             "DestinationUnreachable",
                                             "DetachFailed",
                                             "DeviceError",
                                             "HiddenClaimRefused",
                                             "InternalError",
                                             "LoginFailed",
                                             "NetworkPolicyDenied",
                                             "NoAgent",
                                             "NoNode",
                                             "NotPossibleNow",
                                             "OutOfMemory",
                                             "ProvisioningFailed",
                                             "ReaderBlocked",
                                             "ReaderUnreachable",
                                             "ResourceExhausted",
                                             "SourceUnreachable",
                                             "Timeout",
                                             "TooManyVolumes",
                                             "Unavailable",
                                             "VolumeLimitReached",
                                             "WaitingForNode",
                                             "WaitingForStorage",
                                             "WorkerCrashed",
                                             "WorkerDeleted",
                                             "WorkerEvicted",
                                             "WorkerImageNotPulled",
                                             "WorkerNotStarted",
                                             "WorkerRefused",
                                             "WorkerStuck",
                                             "WorkerTemplateMissing",
                                             "WorkerUnreachable",
                                             "WorkerUnschedulable"};

/*
 * Further reasons of retried errors, for schedules and CDI's kinds. They count only in the
 * Stalled condition. A DataVolume uses the same reason for typos and outages, so its PVC is
 * reported as stuck instead.
 */
static const char *const stalled_errors[] = {"DrillFailed",     "DrillOverdue", "ImportFailed",
                                             "LockNotExtended", "NoDigest",     "Outdated",
                                             "Overdue",         "PollFailed",   "Stalled"};

static const char *const claim_waits[] = {
    "CloneNotGranted",      "CloneSourceInUse", "CloneSourceNotBound",  "CloneSourceNotFound",
    "NoStorageClass",       "NoUsableBackup",   "SecretNotFound",       "SourceObjectNotFound",
    "StorageClassNotFound", "UploadRejected",   "WaitForFirstConsumer", "WaitingForQuota",
    "WaitingForUpload"};

static const char *const other_waits[] = {
    "CloneWithoutSource", "DataSourceNotReady", "InUse",          "SourceInUse",
    "SourceNotBound",     "SourceNotFound",     "TargetDeleting", "TokenNotFound"};

static const char *const short_steps[] = {"Definition", "Replacing", "Starting", "Stopping"};

const char *dc_state_name(enum dc_state state)
{
    static const char *const names[DC_STATES] = {"done", "progressing", "waiting", "stuck"};

    return names[state];
}

bool dc_claim_reason_needs_user(const char *reason)
{
    return HAS(claim_waits, reason);
}

static bool needs_user(const char *reason)
{
    return HAS(claim_waits, reason) || HAS(other_waits, reason);
}

static struct dc_activity describe_condition(enum dc_state state, const json_t *condition)
{
    return (struct dc_activity){state, 0, dc_json_text_or_empty(condition, "reason"),
                                dc_json_text_or_empty(condition, "message")};
}

static struct dc_activity classify_population(const json_t *object, const json_t *populated)
{
    struct dc_activity a = describe_condition(DC_STATE_PROGRESSING, populated);

    a.failing_ms = dc_time_ms(object, "status.failingSince");
    if (dc_json_text_is(object, "status.phase", "Succeeded"))
        a.state = DC_STATE_DONE;
    else if (dc_json_text_is(object, "status.phase", "Failed") || HAS(claim_waits, a.reason))
        a.state = DC_STATE_WAITING;
    return a;
}

/*
 * A retry may briefly remove Stalled, so take the time from the underlying condition with the
 * same reason.
 */
static struct dc_activity classify_stalled(const json_t *object, const json_t *stalled)
{
    struct dc_activity a = describe_condition(DC_STATE_PROGRESSING, stalled);
    /*
     * For CDI's kinds, use the time of Stalled itself: their other conditions are False even
     * while nothing is wrong.
     */
    const json_t *origin =
        HAS(retried_errors, a.reason)
            ? dc_json_find(dc_json_at(object, "status.conditions"), "reason", a.reason)
            : stalled;

    /* A restore that was rejected before it began leaves nothing to repair. */
    if (dc_json_condition(object, "Complete") && !dc_json_at(object, "status.startTime") &&
        dc_json_text_is(object, "status.phase", "Failed"))
        a.state = DC_STATE_DONE;
    else if (dc_json_text_is(object, "status.phase", "Failed") ||
             !(HAS(retried_errors, a.reason) || HAS(stalled_errors, a.reason)))
        a.state = DC_STATE_WAITING;
    else
        a.failing_ms = dc_time_ms(origin, "lastTransitionTime");
    return a;
}

static struct dc_activity classify_reconciling(const json_t *object, const json_t *reconciling)
{
    struct dc_activity a = describe_condition(DC_STATE_PROGRESSING, reconciling);
    const int64_t since_ms = dc_time_ms(reconciling, "lastTransitionTime");

    /* Missing agents and worker pods are reported for the PVCs that need them. */
    if (needs_user(a.reason) ||
        dc_json_text_is(dc_json_condition(object, "Probed"), "reason", "NoAgent"))
        a.state = DC_STATE_WAITING;
    else if (HAS(retried_errors, a.reason))
        a.failing_ms = since_ms;
    else if (HAS(short_steps, a.reason) && since_ms > 0)
        a.failing_ms = since_ms + STEP_MS;
    return a;
}

/* Classify a DataVolume by its phase, since it has no Reconciling condition. */
static struct dc_activity classify_datavolume(const json_t *object)
{
    static const char *const waiting[] = {"PendingPopulation", "UploadReady",
                                          "WaitForFirstConsumer"};
    struct dc_activity a =
        describe_condition(DC_STATE_PROGRESSING, dc_json_condition(object, "Bound"));

    if (dc_json_text_is(object, "status.phase", "Succeeded"))
        a.state = DC_STATE_DONE;
    else if (HAS(waiting, dc_json_text_or_empty(object, "status.phase")) ||
             needs_user(a.reason))
        a.state = DC_STATE_WAITING;
    return a;
}

/* Recognise the kind by its conditions, because list items may lack the `kind` field. */
struct dc_activity dc_activity_of(const json_t *object)
{
    const json_t *populated = dc_json_condition(object, "Populated");
    const json_t *stalled = dc_json_condition(object, "Stalled");
    const json_t *reconciling = dc_json_condition(object, "Reconciling");
    const json_t *ready = dc_json_condition(object, "Ready");

    if (populated)
        return classify_population(object, populated);
    if (stalled)
        return classify_stalled(object, stalled);
    if (reconciling)
        return classify_reconciling(object, reconciling);
    if (dc_json_condition(object, "Bound"))
        return classify_datavolume(object);
    const bool awaits_upload =
        dc_json_text_is(ready, "reason", "NoClaim") ||
        (dc_json_has_condition(object, "Ready") && dc_json_at(object, "status.tokenSecret"));

    return describe_condition(awaits_upload ? DC_STATE_WAITING : DC_STATE_DONE, ready);
}

enum dc_state dc_state_at(const struct dc_activity *a, int64_t now_ms, int64_t timeout_ms)
{
    return a->failing_ms > 0 && now_ms - a->failing_ms >= timeout_ms ? DC_STATE_STUCK
                                                                     : a->state;
}
