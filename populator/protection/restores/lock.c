// SPDX-License-Identifier: Apache-2.0
/* restores/lock.c - decides which of two conflicting restores may proceed. */
#include "restores/restores.h"

#include <string.h>

#include "base/num.h"

static bool is_in_progress(const json_t *restore)
{
    return dc_json_text_is(restore, "status.phase", "InProgress");
}

/*
 * A failed restore keeps the lock until it has restarted the workload. Otherwise the next
 * restore would record the workload as originally stopped.
 */
bool dc_wr_holds_lock(const json_t *restore)
{
    return is_in_progress(restore) || dc_json_bool(restore, "status.stopped");
}

static bool is_same_text(const json_t *a, const json_t *b, const char *path)
{
    return dc_json_text_is(a, path, dc_json_text_or_empty(b, path));
}

/* The optional apiGroup is not compared, because the kind determines it. */
static bool has_same_workload(const json_t *a, const json_t *b)
{
    return !dc_json_text_is(a, "spec.target.kind", "PersistentVolumeClaim") &&
           is_same_text(a, b, "spec.target.kind") && is_same_text(a, b, "spec.target.name");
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

static int rank_progress(const json_t *restore)
{
    return is_in_progress(restore) ? 1 + dc_json_bool(restore, "status.replacing") : 0;
}

bool dc_wr_has_precedence(const json_t *a, const json_t *b)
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

const json_t *dc_wr_find_conflicting_restore(const json_t *restore, const json_t *status,
                                             const json_t *restores)
{
    const json_t *other, *first = NULL;
    size_t i;

    json_array_foreach (restores, i, other)
        if (!dc_json_is_same_object(other, restore) && dc_wr_holds_lock(other) &&
            (has_same_workload(restore, other) || has_same_claim(status, other)) &&
            (!first || dc_wr_has_precedence(other, first)))
            first = other;
    return first;
}
