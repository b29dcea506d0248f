// SPDX-License-Identifier: Apache-2.0
/* runtime/frame/restored_objects.c - recognises restored objects, and ends their operations. */
#include "runtime/frame/restored_objects.h"

#include <string.h>

#include "runtime/storage/restored_claim.h"

#define FINALIZER_PREFIX DC_PROTECTION_GROUP "/"
#define REASON           "RestoredObject"

#define NOT_REPEATED                                                                          \
    "this object was recreated from a backup or a saved manifest, so Decant does not run it " \
    "again. "

/* The kinds that describe one-time operations, and the status with which they end. */
static const struct operation {
    const char *final_phase, *condition;
} operations[DC_KUBE_KINDS] = {
    [DC_KUBE_WORKLOADSNAPSHOT] = {"Failed", "Ready"},
    [DC_KUBE_WORKLOADRESTORE] = {"Failed", "Complete"},
    [DC_KUBE_VOLUMEEXPORT] = {"Terminated", "Ready"},
    [DC_KUBE_VMEXPORT] = {"Terminated", "Ready"},
};

/* --- Recognising a restored object --- */

/* Returns the UID in the annotation, or NULL if there is none for an object of this name. */
static const char *get_original_uid(const json_t *object)
{
    const char *original = dc_json_annotation(object, DC_ANNOTATION_IDENTITY);
    const size_t len = strlen(dc_name(object));

    return original && strncmp(original, dc_name(object), len) == 0 && original[len] == '/'
               ? original + len + 1
               : NULL;
}

/* Whether `kubectl apply` was given the saved form of another object, including its UID. */
static bool was_applied_from_saved_object(const json_t *object)
{
    const char *text = dc_json_annotation(object, DC_ANNOTATION_MANIFEST);
    dc_autojson json_t *manifest = text ? json_loads(text, JSON_ALLOW_NUL, NULL) : NULL;

    return dc_uid(manifest)[0] && !dc_json_is_same_object(manifest, object);
}

bool dc_is_restored_object(const json_t *object)
{
    const char *uid = get_original_uid(object);
    const char *started = dc_json_str(object, "status.startTime");

    /* Editing an annotation must not abandon an operation that this object has started. */
    if (started &&
        strcmp(started, dc_json_text_or_empty(object, "metadata.creationTimestamp")) >= 0)
        return false;
    if (dc_json_annotation(object, DC_ANNOTATION_IDENTITY))
        return uid && strcmp(uid, dc_uid(object)) != 0;
    /* Releases up to 0.4.0 wrote no annotation, so look for traces of the restoring tool. */
    return (started || !dc_json_at(object, "status.phase")) &&
           (dc_is_restored_by_velero(object) || was_applied_from_saved_object(object));
}

/* --- What may run --- */

static bool is_recurring(const json_t *object)
{
    return dc_json_at(object, "spec.schedule") ||
           dc_json_text_is(object, "status.phase", "Scheduled");
}

/*
 * Whether the object is an export that would store scheduled backups if its source
 * WorkloadSnapshot has a schedule.
 */
static bool may_follow_schedule(const json_t *object)
{
    return dc_json_at(object, "spec.destination") &&
           dc_json_text_is(object, "spec.source.kind", "WorkloadSnapshot") &&
           !dc_json_at(object, "status.sourceUID");
}

static const json_t *get_source(struct dc_view *v, const json_t *export)
{
    return dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(export),
                       dc_json_str(export, "spec.source.name"));
}

static bool has_succeeded(const json_t *object)
{
    return dc_json_text_is(object, "status.phase", "Succeeded");
}

static bool was_ended_by_guard(const json_t *object)
{
    return dc_json_find(dc_json_at(object, "status.conditions"), "reason", REASON) != NULL;
}

enum restored_verdict { END, SUSPEND_SCHEDULE, RUN };

static enum restored_verdict judge_object(struct dc_view *v, enum dc_kube_kind kind,
                                          const json_t *object)
{
    if (was_ended_by_guard(object))
        return END;
    /* A complete snapshot that was restored with its status stays usable, and still expires. */
    if (!dc_is_restored_object(object) || is_recurring(object) ||
        (kind == DC_KUBE_WORKLOADSNAPSHOT && has_succeeded(object)))
        return RUN;
    if (!may_follow_schedule(object))
        return END;

    const json_t *source = get_source(v, object);
    if (!source)
        return RUN; /* The export only reports that it is waiting. */
    if (!is_recurring(source))
        return END;
    /* This may be a test cluster, which must not take over the original's bucket. */
    return dc_is_restored_object(source) && !dc_json_bool(source, "spec.suspend")
               ? SUSPEND_SCHEDULE
               : RUN;
}

static bool needs_annotation(const json_t *object)
{
    return !get_original_uid(object) && !dc_json_is_deleting(object);
}

/* --- The guards --- */

/*
 * A default in the CRD would also widen the backups that exist, although ConfigMaps can contain
 * passwords. The policy decant-export-additions has checked the user's permissions for the same
 * list. The export of a scheduled snapshot has the list of its owner.
 */
static json_t *make_default_include(const json_t *object)
{
    if (!may_follow_schedule(object) || dc_json_at(object, "spec.include") ||
        dc_json_at(object, "status.phase") || dc_is_restored_object(object) ||
        dc_find_owner(object, "VolumeExport"))
        return NULL;
    return json_pack("[s s s s*]", "Services", "ServiceAccounts", "ConfigMaps",
                     dc_json_at(object, "spec.destination.encryption") ? "Secrets" : NULL);
}

static void record_original(enum dc_kube_kind kind, const json_t *object,
                            struct dc_outcome *out)
{
    const char *uid = dc_is_restored_object(object) ? "unknown" : dc_uid(object);
    json_t *include = make_default_include(object);

    /* The resourceVersion keeps the default from replacing a list that was set meanwhile. */
    dc_merge(out, kind, object,
             json_pack("{s{s{ss++} sO*} so*}", "metadata", "annotations",
                       DC_ANNOTATION_IDENTITY, dc_name(object), "/", uid, "resourceVersion",
                       include ? dc_json_at(object, "metadata.resourceVersion") : NULL, "spec",
                       include ? json_pack("{so}", "include", include) : NULL));
}

/* Keeps the rest of a restored status, which may be the only record of volumes and replicas. */
static void end_operation(const struct dc_view *v, const struct operation *operation,
                          const json_t *object, struct dc_outcome *out)
{
    const bool was_halfway =
        dc_json_bool(object, "status.stopped") || dc_json_bool(object, "status.replacing");
    const char *message = was_halfway ? NOT_REPEATED
                              "It was saved while in progress, so the workload may be stopped "
                              "or lack PVCs. Create a new restore, and then start the workload"
                                      : NOT_REPEATED
                              "To repeat the operation, create an object with another name";

    dc_set_condition(out, v, object, operation->condition, false, REASON, message);
    dc_json_put(out->status, "phase", json_string(operation->final_phase));
    /* status.stopped would block other restores of the workload. */
    (void)json_object_del(out->status, "stopped");
    /* status.fenced would keep the workload's pods from starting. */
    (void)json_object_del(out->status, "fenced");
    (void)json_object_del(out->status, "links");
    dc_add_event(out, DC_KUBE_WARNING, REASON, "%s", message);
}

/* Decant's finalizers protect work that only the original object has started. */
static void remove_finalizer(enum dc_kube_kind kind, const json_t *object,
                             struct dc_outcome *out)
{
    const json_t *finalizers = dc_json_at(object, "metadata.finalizers");

    for (size_t i = 0; i < json_array_size(finalizers); i++) {
        const char *name = json_string_value(json_array_get(finalizers, i));

        if (strncmp(name, FINALIZER_PREFIX, strlen(FINALIZER_PREFIX)) == 0) {
            struct dc_kube_patch patch = dc_kube_patch();

            (void)dc_kube_patch_finalizer_remove(&patch, object, name);
            dc_patch(out, kind, object, &patch);
            return;
        }
    }
}

static bool has_ended(const struct operation *operation, const json_t *object)
{
    return (has_succeeded(object) ||
            dc_json_text_is(object, "status.phase", operation->final_phase)) &&
           !dc_json_bool(object, "status.stopped") && !dc_json_bool(object, "status.fenced");
}

static void suspend_schedule(const json_t *schedule, struct dc_outcome *out)
{
    dc_add_event(out, DC_KUBE_WARNING, "ScheduleSuspended",
                 "this export was restored from a backup, so its schedule is suspended. When "
                 "the data is back and the original has stopped, run: "
                 "kubectl decant schedule %s --resume -n %s",
                 dc_name(schedule), dc_namespace(schedule));
    dc_merge(out, DC_KUBE_WORKLOADSNAPSHOT, schedule,
             json_pack("{s{sb}}", "spec", "suspend", true));
}

static void guard_object(struct dc_view *v, enum dc_kube_kind kind, const json_t *object,
                         struct dc_outcome *out)
{
    const enum restored_verdict verdict = judge_object(v, kind, object);

    if (needs_annotation(object))
        record_original(kind, object, out);
    else if (verdict == SUSPEND_SCHEDULE)
        suspend_schedule(get_source(v, object), out);
    else if (verdict == END && has_ended(&operations[kind], object))
        remove_finalizer(kind, object, out);
    else if (verdict == END)
        end_operation(v, &operations[kind], object, out);
}

static bool needs_guard(const struct dc_runtime_config *config, const json_t *object)
{
    (void)config;
    return needs_annotation(object) || dc_is_restored_object(object) ||
           was_ended_by_guard(object);
}

#define DEFINE_GUARD(name, guarded_kind)                                              \
    static void guard_##name(struct dc_view *v, const json_t *object, void *state,    \
                             struct dc_outcome *out)                                  \
    {                                                                                 \
        (void)state;                                                                  \
        guard_object(v, guarded_kind, object, out);                                   \
    }                                                                                 \
    const struct dc_reconciler dc_##name##_guard = {.kind = (guarded_kind),           \
                                                    .selects = needs_guard,           \
                                                    .log_key = #name,                 \
                                                    .failure_event = "RequestFailed", \
                                                    .reconcile = guard_##name}

DEFINE_GUARD(snapshot, DC_KUBE_WORKLOADSNAPSHOT);
DEFINE_GUARD(restore, DC_KUBE_WORKLOADRESTORE);
DEFINE_GUARD(export, DC_KUBE_VOLUMEEXPORT);
DEFINE_GUARD(vmexport, DC_KUBE_VMEXPORT);

bool dc_may_reconcile(struct dc_view *v, const struct dc_reconciler *r, const json_t *object)
{
    if (!object || !operations[r->kind].condition || r->selects == needs_guard)
        return true;
    /*
     * A new operation waits for its identity annotation. One that is already running, as during
     * an upgrade, does not.
     */
    if (needs_annotation(object) && !dc_json_at(object, "status.phase"))
        return false;
    return judge_object(v, r->kind, object) == RUN;
}
