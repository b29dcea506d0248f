// SPDX-License-Identifier: Apache-2.0
/* snapshots/observe_schedule.c - see observe_schedule.h. Field names: deploy/crds. */
#include "snapshots/observe_schedule.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "runtime/names.h"
#include "runtime/scheduled_snapshot.h"

/* In seconds since 1970; 0: there is none. */
static int64_t get_time(const json_t *object, const char *path)
{
    int64_t ms = 0;

    (void)dc_clock_parse(dc_json_text_or_empty(object, path), &ms);
    return ms / 1000;
}

static bool is_in_phase(const json_t *object, const char *one, const char *other)
{
    return dc_json_text_is(object, "status.phase", one) ||
           dc_json_text_is(object, "status.phase", other);
}

/* --- Who reads a snapshot --- */

static bool is_beside(const json_t *object, const json_t *snapshot)
{
    return dc_json_text_is(object, "metadata.namespace",
                           dc_json_text_or_empty(snapshot, "metadata.namespace"));
}

/* The restores and exports in the namespace of snapshot that have not ended. NULL: out of memory. */
static json_t *find_readers(const struct dc_ws_caches *caches, const json_t *snapshot)
{
    const struct dc_kube_cache *kinds[] = {caches->restores, caches->exports};
    dc_autojson json_t *readers = json_array();

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        for (void *it = dc_kube_cache_first(kinds[i]); it;
             it = dc_kube_cache_next(kinds[i], it)) {
            json_t *reader = dc_kube_cache_object(it);

            if (is_beside(reader, snapshot) && !is_in_phase(reader, "Succeeded", "Failed") &&
                !dc_json_text_is(reader, "status.phase", "Terminated") &&
                json_array_append(readers, reader) != 0)
                return NULL;
        }
    return dc_steal(readers);
}

static bool is_read_by(const json_t *snapshot, const json_t *reader)
{
    const char *name = dc_json_text_or_empty(snapshot, "metadata.name");
    const char *source = dc_json_text_or_empty(reader, "spec.source.name");

    if (dc_json_text_is(reader, "spec.source.kind", "VolumeSnapshot"))
        return dc_json_find(dc_json_at(snapshot, "status.volumes"), "volumeSnapshotName",
                            source) != NULL;
    if (dc_json_text_is(reader, "spec.source.kind", "WorkloadSnapshot"))
        return strcmp(source, name) == 0;
    return dc_json_text_is(reader, "spec.snapshotName", name);
}

static bool is_in_use(const json_t *snapshot, const json_t *readers)
{
    const json_t *reader;
    size_t i;

    json_array_foreach (readers, i, reader)
        if (is_read_by(snapshot, reader))
            return true;
    return false;
}

/* --- The snapshots of a schedule --- */

/* The storage's clock may be behind ours. */
static struct dc_ws_taken observe_taken(const json_t *snapshot, const json_t *readers)
{
    const int64_t cut_s = get_time(snapshot, "status.creationTime");
    const int64_t start_s = get_time(snapshot, "status.startTime");

    return (struct dc_ws_taken){
        .name = dc_json_text_or_empty(snapshot, "metadata.name"),
        .uid = dc_json_text_or_empty(snapshot, "metadata.uid"),
        .ended = is_in_phase(snapshot, "Succeeded", "Failed"),
        .succeeded = dc_json_text_is(snapshot, "status.phase", "Succeeded"),
        .ready = dc_json_bool(snapshot, "status.readyToUse"),
        .whole = dc_snapshot_is_whole(snapshot),
        .in_use = is_in_use(snapshot, readers),
        .missing = dc_snapshot_missing_claim(snapshot),
        .volumes = dc_json_at(snapshot, "status.volumes"),
        .time_s = dc_json_str(snapshot, "status.creationTime") ? DC_MAX(cut_s, start_s) : 0,
        .deadline_s = start_s + dc_json_int(snapshot, "spec.deadlineSeconds")};
}

static int compare_members(const void *a, const void *b)
{
    return dc_scheduled_compare(*(const json_t *const *)a, *(const json_t *const *)b);
}

typedef bool belongs_fn(const json_t *to, const json_t *snapshot);

/* From malloc, the oldest first; NULL: out of memory. */
static struct dc_ws_taken *find_taken(const struct dc_ws_caches *caches, belongs_fn *belongs,
                                      const json_t *to, size_t *ret_n)
{
    const struct dc_kube_cache *cache = caches->snapshots;
    dc_autofree const json_t **found = calloc(dc_kube_cache_count(cache) + 1, sizeof(void *));
    dc_autojson json_t *readers = find_readers(caches, to);
    size_t n = 0;

    if (!found || !readers)
        return NULL;
    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it)) {
        const json_t *snapshot = dc_kube_cache_object(it);

        if (belongs(to, snapshot) && !dc_json_is_deleting(snapshot))
            found[n++] = snapshot;
    }
    qsort(found, n, sizeof(void *), compare_members);
    struct dc_ws_taken *taken = calloc(n + 1, sizeof *taken);
    for (size_t i = 0; taken && i < n; i++)
        taken[i] = observe_taken(found[i], readers);
    *ret_n = n;
    return taken;
}

bool dc_ws_observe_schedule(const struct dc_ws_caches *caches, const json_t *schedule,
                            int64_t now_s, struct dc_ws_scheduled *ret,
                            struct dc_ws_taken **ret_taken)
{
    const int64_t created_s = get_time(schedule, "metadata.creationTimestamp");
    const int64_t last_s = get_time(schedule, "status.lastScheduleTime");
    const int64_t adopted_s = get_time(schedule, "status.adoptedUntil");

    *ret =
        (struct dc_ws_scheduled){.now_s = now_s,
                                 .created_s = created_s,
                                 .last_s = last_s > 0 ? last_s : created_s,
                                 .deadline_s = dc_json_int(schedule, "spec.deadlineSeconds"),
                                 .suspended = dc_json_bool(schedule, "spec.suspend"),
                                 .keep = (size_t)dc_json_int(schedule, "spec.snapshotsToKeep"),
                                 .adopted_until_s = adopted_s > 0 ? adopted_s : created_s};
    ret->taken = *ret_taken =
        find_taken(caches, dc_scheduled_is_member, schedule, &ret->n_taken);
    for (size_t i = 0; ret->taken && i < ret->n_taken; i++) {
        const json_t *member = dc_kube_cache_by_uid(caches->snapshots, ret->taken[i].uid);
        const int64_t number = dc_json_int(member, "status.schedule.number");

        ret->last_number = DC_MAX(ret->last_number, number);
        if (number == 0)
            ret->adopted_until_s =
                DC_MAX(ret->adopted_until_s, get_time(member, "metadata.creationTimestamp"));
    }
    return ret->taken != NULL;
}

/* --- Time to live --- */

/*
 * Of the same schedule, which may be gone. Those of a release that did not write status.schedule go by their label; the
 * source, which cannot be edited, makes them copies of the same volumes.
 */
static bool is_sibling(const json_t *snapshot, const json_t *other)
{
    const char *label = dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    const char *others = dc_json_label(other, DC_LABEL_SCHEDULE);
    const char *uid = dc_json_str(snapshot, "status.schedule.uid");

    if (!label || !others || strcmp(label, others) != 0 || !is_beside(other, snapshot))
        return dc_json_is_same_object(snapshot, other);
    return uid ? dc_json_text_is(other, "status.schedule.uid", uid)
               : json_equal(dc_json_at(snapshot, "spec.source"),
                            dc_json_at(other, "spec.source"));
}

bool dc_ws_is_spared(const struct dc_ws_caches *caches, const json_t *snapshot)
{
    size_t n = 0, i = 0;
    dc_autofree struct dc_ws_taken *taken = find_taken(caches, is_sibling, snapshot, &n);

    while (taken && i < n && !dc_json_text_is(snapshot, "metadata.uid", taken[i].uid))
        i++;
    if (!taken || i == n)
        return true;
    if (!dc_json_label(snapshot, DC_LABEL_SCHEDULE))
        return taken[i].succeeded && taken[i].in_use;
    return dc_ws_must_stay(taken, n, i);
}
