// SPDX-License-Identifier: Apache-2.0
/* workloads/lock.c - decides which of two conflicting operations may proceed. */
#include "workloads/lock.h"

#include <string.h>

#include "base/num.h"
#include "workloads/stop.h"

static bool is_restoring(const json_t *operation)
{
    return !dc_json_at(operation, "spec.source") &&
           dc_json_text_is(operation, "status.phase", "InProgress");
}

/*
 * A failed operation keeps the lock until it has restarted the workload. Otherwise the next one
 * would record the workload as originally stopped.
 */
bool dc_lock_is_held(const json_t *operation)
{
    if (dc_json_text_is(operation, "status.copy.phase", "Checking") ||
        dc_json_text_is(operation, "status.copy.phase", "Provisioning"))
        return dc_json_text_is(operation, "status.phase", "InProgress");
    return is_restoring(operation) || dc_json_bool(operation, "status.stopped");
}

static bool is_same_text(const json_t *a, const json_t *b, const char *path)
{
    return dc_json_text_is(a, path, dc_json_text_or_empty(b, path));
}

/* The optional apiGroup is not compared, because the kind determines it. */
static bool is_same_workload(const json_t *a, const json_t *b)
{
    return a && !dc_json_text_is(a, "kind", "PersistentVolumeClaim") &&
           is_same_text(a, b, "kind") && is_same_text(a, b, "name");
}

static const json_t *list_workloads(const json_t *status)
{
    return json_object_get(dc_stop_get_section(status), "workloads");
}

static bool locks_workload(const json_t *operation, const json_t *workload)
{
    const json_t *each;
    size_t i;

    json_array_foreach (list_workloads(json_object_get(operation, "status")), i, each)
        if (is_same_workload(workload, each))
            return true;
    return is_same_workload(workload, dc_json_at(operation, "spec.target"));
}

static bool has_same_workload(const json_t *operation, const json_t *status,
                              const json_t *other)
{
    const json_t *each;
    size_t i;

    json_array_foreach (list_workloads(status), i, each)
        if (locks_workload(other, each))
            return true;
    return locks_workload(other, dc_json_at(operation, "spec.target"));
}

static bool has_same_claim(const json_t *status, const json_t *other)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_json_find(dc_json_at(other, "status.volumes"), "claimName",
                         dc_json_text_or_empty(volume, "claimName")))
            return true;
    return false;
}

static int rank_progress(const json_t *operation)
{
    return is_restoring(operation) ? 1 + dc_json_bool(operation, "status.replacing") : 0;
}

bool dc_lock_has_precedence(const json_t *a, const json_t *b)
{
    static const char *const order[] = {"status.startTime", "metadata.creationTimestamp",
                                        "metadata.name"};

    if (rank_progress(a) != rank_progress(b))
        return rank_progress(a) > rank_progress(b);
    for (size_t i = 0; i < DC_LEN(order); i++)
        if (!is_same_text(a, b, order[i]))
            return strcmp(dc_json_text_or_empty(a, order[i]),
                          dc_json_text_or_empty(b, order[i])) < 0;
    return false;
}

const json_t *dc_lock_find_conflict(const json_t *operation, const json_t *status,
                                    const json_t *others)
{
    const json_t *other, *first = NULL;
    size_t i;

    json_array_foreach (others, i, other)
        if (!dc_json_is_same_object(other, operation) && dc_lock_is_held(other) &&
            (has_same_workload(operation, status, other) || has_same_claim(status, other)) &&
            (!first || dc_lock_has_precedence(other, first)))
            first = other;
    return first;
}

static void index_if_held(const json_t *operation, struct dc_keys *ret)
{
    if (dc_lock_is_held(operation))
        dc_keys_add(ret, dc_namespace(operation), "held");
}

const json_t *dc_lock_find_cached_conflict(struct dc_view *v, const json_t *operation,
                                           enum dc_kube_kind kind)
{
    static const struct dc_index restores = {DC_KUBE_WORKLOADRESTORE, index_if_held};
    static const struct dc_index snapshots = {DC_KUBE_WORKLOADSNAPSHOT, index_if_held};

    return dc_lock_find_conflict(
        operation, json_object_get(operation, "status"),
        dc_view_find(v, kind == DC_KUBE_WORKLOADRESTORE ? &restores : &snapshots,
                     dc_namespace(operation), "held"));
}

const char *dc_lock_get_kind(const json_t *operation)
{
    return dc_json_at(operation, "spec.source") ? "WorkloadSnapshot" : "WorkloadRestore";
}
