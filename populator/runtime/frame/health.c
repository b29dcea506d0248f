// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/health.c - rules that derive each kind's health from its conditions.
 *
 * An error counts as failed even if it is retried. Waiting for another object counts as in
 * progress, because tools apply manifests in any order and give up at the first failure.
 */
#include "runtime/frame/health.h"

#include "runtime/condition.h"
#include "runtime/stop_names.h"

#define GENERATION  "observedGeneration"
#define RECONCILING "Reconciling"
#define STALLED     "Stalled"

/* --- The rules --- */

enum health { CURRENT, IN_PROGRESS, FAILED };

/* A health rule. The first match decides; without one, the object is healthy. */
struct health_rule {
    enum health health;
    /* Type of a condition that is present but not True. NULL ends the list. */
    const char *unmet;
    const char *const *reasons; /* Reasons of the condition to match, or NULL for any. */
    const char *phase;          /* Phase to match, or NULL for any. */
    bool if_failing;
    bool if_false; /* Do not match the status Unknown. */
};
#define REASONS(...) .reasons = ((const char *const[]){__VA_ARGS__, NULL})
/* Transient reasons that occur while agents are being upgraded or are overloaded. */
#define AGENT_WAITS                                                                     \
    "NoAgent", "AgentLost", "AgentRestarted", "Busy", "Cancelled", "ResourceExhausted", \
        "Unavailable"

static const struct health_rule imports[] = {
    {IN_PROGRESS, .unmet = "Probed", REASONS("SecretNotFound", AGENT_WAITS)},
    {FAILED, .unmet = "Probed"},
    {0},
};

static const struct health_rule uploads[] = {
    {CURRENT, .unmet = "Ready", REASONS("Filled", "NoClaim")},
    {FAILED, .unmet = "Ready", REASONS("NoGateway", "TokenRefused")},
    {FAILED, .unmet = "Ready", .if_failing = true},
    {IN_PROGRESS, .unmet = "Ready"},
    {0},
};

static const struct health_rule populations[] = {
    {FAILED, .unmet = "Populated", .phase = "Failed"},
    {IN_PROGRESS, .unmet = "Populated"},
    {0},
};

static const struct health_rule snapshots[] = {
    {FAILED, .unmet = DC_WORKLOAD_READY, .if_false = true},
    {CURRENT, .unmet = "Scheduled", REASONS("Suspended")},
    {FAILED, .unmet = "Scheduled"},
    {CURRENT, .unmet = "Ready", REASONS("Stored")},
    {IN_PROGRESS, .unmet = "Ready", REASONS("InProgress", "NotReadyYet")},
    {FAILED, .unmet = "Ready"},
    {0},
};

static const struct health_rule restores[] = {
    {FAILED, .unmet = DC_WORKLOAD_READY, .if_false = true},
    {FAILED, .unmet = "Complete", .phase = "Failed"},
    {FAILED, .unmet = "Complete", REASONS("Copying"), .if_failing = true},
    {IN_PROGRESS, .unmet = "Complete",
     REASONS("Copying", "Snapshotting", "Stopping", "InUse", "Replacing", "Definition",
             "TargetDeleting")},
    {FAILED, .unmet = "Complete"},
    {0},
};

static const struct health_rule exports[] = {
    {FAILED, .unmet = "Intact",
     REASONS("KeyMissing", "BackupLost", "Damaged", "BackupUnreadable")},
    {FAILED, .unmet = "Proven",
     REASONS("Damaged", "InvalidSchedule", "DrillOverdue", "DrillFailed")},
    {FAILED, .unmet = "Held", REASONS("BackupNotFound", "BackupIncomplete")},
    /*
     * For an export of scheduled snapshots, SourceNotReady means that the schedule is failing
     * or suspended.
     */
    {FAILED, .unmet = "Ready", REASONS("SourceNotReady"), .if_failing = true},
    {CURRENT, .unmet = "Ready", REASONS("SourceNotReady"), .phase = "Scheduled"},
    {CURRENT, .unmet = "Ready", REASONS("OnSchedule", "Expired")},
    {IN_PROGRESS, .unmet = "Ready",
     REASONS("Starting", "Copying", "Pushing", "Verifying", "Queued", "WaitingForMemory",
             "WaitingForDestination", "WaitingForQuota", "DirectModeFailed", "Recovering",
             "SourceNotFound", "SourceNotBound", "SourceNotReady", "SourceInUse",
             "SecretNotFound", "TokenNotFound", "ReaderUnreachable", AGENT_WAITS)},
    {FAILED, .unmet = "Ready"},
    {0},
};

/*
 * DataVolumes and DataSources get no Reconciling condition. kstatus derives that from Ready,
 * and CDI's clients see no extra condition unless something fails.
 */
static const struct health_rule datavolumes[] = {
    {FAILED, .unmet = "Running", REASONS("Error", "ImagePullFailed", "ChecksumError")},
    {FAILED, .unmet = "Bound",
     REASONS("ErrExceededQuota", "ErrClaimNotValid", "ErrResourceExists",
             "DataSourceNotAllowed", "ClaimLost")},
    {FAILED, .unmet = "Running", .phase = "Failed"},
    {0},
};

static const struct health_rule datasources[] = {
    {FAILED, .unmet = "Ready",
     REASONS("Failed", "CrossNamespaceReference", "SelfReference", "MaxReferenceDepthReached")},
    {FAILED, .unmet = "UpToDate", REASONS("SeveralVolumes")},
    {0},
};

static const struct health_rule crons[] = {
    {FAILED, .unmet = "Progressing", REASONS("ImportFailed")},
    {FAILED, .unmet = "UpToDate", REASONS("NoDigest", "Outdated"), .if_failing = true},
    {IN_PROGRESS, .unmet = "UpToDate", REASONS("NoDigest", "Outdated", "ImportProgressing")},
    {FAILED, .unmet = "UpToDate"},
    {0},
};

static const struct health_rule cdis[] = {{FAILED, .unmet = "Available"}, {0}};
static const struct health_rule none[] = {{0}};

static const struct health_rule *const rules[DC_KUBE_KINDS] = {
    [DC_KUBE_IMPORT] = imports,
    [DC_KUBE_UPLOAD] = uploads,
    [DC_KUBE_POPULATION] = populations,
    [DC_KUBE_WORKLOADSNAPSHOT] = snapshots,
    [DC_KUBE_WORKLOADRESTORE] = restores,
    [DC_KUBE_VOLUMEEXPORT] = exports,
    [DC_KUBE_VMEXPORT] = exports,
    [DC_KUBE_DATAVOLUME] = datavolumes,
    [DC_KUBE_DATASOURCE] = datasources,
    [DC_KUBE_IMPORTCRON] = crons,
    [DC_KUBE_CDI] = cdis,
    [DC_KUBE_STORAGEPROFILE] = none,
};

/* --- Applying the rules --- */

struct health_verdict {
    enum health health;
    const char *reason, *message;
};

static bool has_reason(const json_t *condition, const char *const *reasons)
{
    while (*reasons && !dc_json_text_is(condition, "reason", *reasons))
        reasons++;
    return *reasons != NULL;
}

static struct health_verdict apply_rules(const struct health_rule *r, const json_t *status,
                                         bool is_failing)
{
    for (; r->unmet; r++) {
        const json_t *condition = dc_json_status_condition(status, r->unmet);

        if (condition && !dc_json_text_is(condition, "status", "True") &&
            (!r->reasons || has_reason(condition, r->reasons)) &&
            (!r->phase || dc_json_text_is(status, "phase", r->phase)) &&
            (!r->if_false || dc_json_text_is(condition, "status", "False")) &&
            (!r->if_failing || is_failing))
            return (struct health_verdict){r->health,
                                           dc_json_text_or_empty(condition, "reason"),
                                           dc_json_text_or_empty(condition, "message")};
    }
    return (struct health_verdict){.health = CURRENT};
}

static struct health_verdict evaluate_health(enum dc_kube_kind kind, const json_t *object,
                                             const json_t *status, bool is_failing)
{
    /*
     * The cache controller may write an Import's status before the source is probed. Blank and
     * backup sources are not probed, except for a restore.
     */
    if (kind == DC_KUBE_IMPORT &&
        dc_json_int(dc_json_status_condition(status, "Probed"), GENERATION) !=
            dc_json_int(object, "metadata.generation"))
        return dc_json_at(object, "spec.blank") || dc_json_at(object, "spec.backup")
                   ? (struct health_verdict){.health = CURRENT}
                   : (struct health_verdict){IN_PROGRESS, "Probing",
                                             "the source is being read"};
    if (kind == DC_KUBE_VMEXPORT && !dc_json_status_condition(status, "Ready"))
        return (struct health_verdict){IN_PROGRESS, "Starting",
                                       "its VolumeExport has no status yet"};
    return apply_rules(rules[kind], status, is_failing);
}

/* --- The status --- */

/*
 * Copy a status without its health fields. The conditions array is rebuilt, since the original
 * may belong to a cached object.
 */
static json_t *copy_without_health(const json_t *status)
{
    dc_autojson json_t *copy = json_object();
    json_t *condition;
    size_t i;

    if (json_object_update(copy, (json_t *)(uintptr_t)status) != 0)
        return NULL;
    (void)json_object_del(copy, GENERATION);
    (void)json_object_del(copy, "conditions");
    json_array_foreach (json_object_get(status, "conditions"), i, condition)
        if (!dc_json_text_is(condition, "type", RECONCILING) &&
            !dc_json_text_is(condition, "type", STALLED))
            dc_json_append(copy, "conditions", json_incref(condition));
    return dc_steal(copy);
}

json_t *dc_health_add(enum dc_kube_kind kind, const json_t *object, const json_t *status,
                      bool is_failing, const char *now)
{
    if (!rules[kind])
        return json_deep_copy(status);

    dc_autojson json_t *whole = copy_without_health(status);
    /*
     * DataVolumes get no observedGeneration. Their spec is immutable, and the 0.1.0 controller,
     * which merge-patches the status, would rewrite it endlessly because of the unknown field.
     */
    json_t *generation =
        kind == DC_KUBE_DATAVOLUME ? NULL : dc_json_at(object, "metadata.generation");
    const struct health_verdict verdict = evaluate_health(kind, object, status, is_failing);

    if (!whole)
        return NULL;
    if (generation)
        json_object_set(whole, GENERATION, generation);
    if (verdict.health == CURRENT)
        return dc_steal(whole);

    /*
     * Reset the timestamp of Reconciling when its reason changes, so that it shows how long the
     * current step has taken. See runtime/progress_state.h.
     */
    const json_t *before = json_object_get(object, "status");
    const bool continues = verdict.health == FAILED ||
                           dc_json_text_is(dc_json_status_condition(before, RECONCILING),
                                           "reason", verdict.reason);
    json_t *condition = dc_condition_make(
        verdict.health == FAILED ? STALLED : RECONCILING, true, verdict.reason, verdict.message,
        continues ? json_object_get(before, "conditions") : NULL, now);
    /* Only CDI's kinds have this field. */
    (void)json_object_del(condition, "lastHeartbeatTime");
    return dc_json_append(whole, "conditions", condition) ? dc_steal(whole) : NULL;
}

bool dc_status_is_stored(const json_t *object, const json_t *status)
{
    dc_autojson json_t *stored = copy_without_health(json_object_get(object, "status"));
    dc_autojson json_t *wanted = copy_without_health(status);

    return json_equal(stored, wanted);
}

/*
 * Skip a write that changes only observedGeneration in two cases. If the stored status lacks
 * the field, an old CRD may be dropping it each time. And deletion increments the generation,
 * but no tool checks the health afterwards.
 */
bool dc_status_needs_write(const json_t *object, const json_t *status)
{
    const json_t *stored = json_object_get(object, "status");

    if (json_object_get(stored, GENERATION) && !dc_json_is_deleting(object))
        return !json_equal(stored, status);
    return !dc_status_is_stored(object, status) ||
           (json_object_get(status, "conditions") &&
            !json_equal(json_object_get(stored, "conditions"),
                        json_object_get(status, "conditions")));
}

/* --- Refreshing the health of finished objects --- */

bool dc_health_is_stale(enum dc_kube_kind kind, const json_t *object)
{
    const json_t *status = json_object_get(object, "status");
    const json_t *observed = json_object_get(status, GENERATION);

    if (dc_json_is_deleting(object))
        return false;
    if (observed)
        return !json_equal(observed, dc_json_at(object, "metadata.generation"));
    return evaluate_health(kind, object, status, false).health == FAILED &&
           !dc_json_status_condition(status, STALLED);
}

void dc_health_refresh(struct dc_view *v, const json_t *object, void *state,
                       struct dc_outcome *out)
{
    (void)v, (void)state;
    out->status = json_incref(json_object_get(object, "status"));
    out->is_failing = dc_json_has_condition(object, STALLED);
    out->finished = true;
}
