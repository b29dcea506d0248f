// SPDX-License-Identifier: Apache-2.0
/* workloads/turns.c - the queue of the operations that copy volumes on a node. */
#include "workloads/turns.h"

#include <string.h>

#include "base/num.h"
#include "runtime/condition.h"
#include "workloads/stop.h"

#define QUEUED "Queued"
/* A turn ends after this long, so that one large copy does not block a node's backups. */
#define TURN_S 1800

static const json_t *find_condition(const json_t *status)
{
    return dc_json_status_condition(status, QUEUED);
}

bool dc_turn_is_queued(const json_t *operation)
{
    return dc_json_has_condition(operation, QUEUED);
}

int64_t dc_turn_get_time(const json_t *operation)
{
    return dc_time_s(find_condition(json_object_get(operation, "status")),
                     "lastTransitionTime");
}

void dc_turn_set_queued(json_t *status, bool is_queued, int64_t wall_ms)
{
    char now[DC_RFC3339_SIZE];

    /* Whole seconds would let a newcomer overtake an operation that is taking its turn. */
    dc_clock_rfc3339(wall_ms, true, now);
    if (is_queued)
        (void)dc_condition_put(status, QUEUED, "True", "NodeBusy",
                               "other volumes are being copied on the same node", now);
    else if (find_condition(status))
        (void)dc_condition_put(status, QUEUED, "False", "LeftQueue",
                               "the operation has left the queue", now);
}

/* Of the restores, only moves record nodes. */
static bool has_volumes_to_copy(const json_t *operation)
{
    const json_t *volume;
    size_t i;

    if (!dc_json_text_is(operation, "status.phase", "InProgress") ||
        dc_json_bool(operation, "status.replacing"))
        return false;
    json_array_foreach (dc_json_at(operation, "status.volumes"), i, volume)
        if (dc_json_str(volume, "copyName"))
            return true;
    return false;
}

static void index_by_node(const json_t *operation, struct dc_keys *ret)
{
    const char *node;

    for (size_t i = 0; (node = dc_stop_get_node(json_object_get(operation, "status"), i)); i++)
        if (has_volumes_to_copy(operation))
            dc_keys_add(ret, NULL, node);
}

static bool was_queued_before(const json_t *a, const json_t *b)
{
    const json_t *first = find_condition(json_object_get(a, "status"));
    const json_t *second = find_condition(json_object_get(b, "status"));
    const int order = strcmp(dc_json_text_or_empty(first, "lastTransitionTime"),
                             dc_json_text_or_empty(second, "lastTransitionTime"));

    return (order != 0 ? order : strcmp(dc_uid(a), dc_uid(b))) < 0;
}

static bool is_in_queue(const json_t *operation, int64_t now_s)
{
    return dc_turn_is_queued(operation) &&
           now_s < dc_turn_get_time(operation) + DC_TURN_WAIT_MAX_S;
}

static bool goes_first(const json_t *other, const json_t *operation, int64_t now_s)
{
    if (!dc_turn_is_queued(operation))
        return !dc_json_is_same_object(other, operation);
    if (!is_in_queue(operation, now_s))
        return false;
    /* A move holds the stop shortly before it has a stop time. */
    if (dc_stop_is_held(other))
        return now_s < DC_MAX(dc_stop_get_time(other), dc_turn_get_time(other)) + TURN_S;
    return is_in_queue(other, now_s) && was_queued_before(other, operation);
}

static bool must_wait_for_kind(struct dc_view *v, const json_t *operation,
                               const struct dc_index *index)
{
    const char *node;

    for (size_t i = 0; (node = dc_stop_get_node(json_object_get(operation, "status"), i));
         i++) {
        const json_t *others = dc_view_find(v, index, NULL, node), *other;
        size_t k;

        json_array_foreach (others, k, other)
            if (goes_first(other, operation, v->wall_ms / 1000))
                return true;
    }
    return false;
}

bool dc_turn_must_wait(struct dc_view *v, const json_t *operation)
{
    static const struct dc_index snapshots = {DC_KUBE_WORKLOADSNAPSHOT, index_by_node};
    static const struct dc_index restores = {DC_KUBE_WORKLOADRESTORE, index_by_node};

    return has_volumes_to_copy(operation) && !dc_stop_is_held(operation) &&
           (must_wait_for_kind(v, operation, &snapshots) ||
            must_wait_for_kind(v, operation, &restores));
}
