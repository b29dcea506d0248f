// SPDX-License-Identifier: Apache-2.0
/* snapshots/retention.c - applies the retention rules, but keeps the last copy of every PVC. */
#include "snapshots/retention.h"

#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "decant/cleanup.h"
#include "snapshots/lineage.h"

/* Kubernetes names the PVC of an ephemeral volume POD-VOLUME, and discards it with the pod. */
static bool is_ephemeral(const json_t *snapshot, const char *claim)
{
    const char *pod = dc_json_text_or_empty(snapshot, "spec.source.name");
    const json_t *volumes = dc_json_at(dc_json_at(snapshot, "status.workload"), "spec.volumes");
    const size_t len = strlen(pod);

    return strncmp(claim, pod, len) == 0 && claim[len] == '-' &&
           json_object_get(dc_json_find(volumes, "name", claim + len + 1), "ephemeral");
}

/* A PVC that was deleted and recreated empty has the same name, but none of the data (I20). */
static bool continues_claim(const struct dc_ws_member *later,
                            const struct dc_ws_member *earlier, const char *claim)
{
    const struct dc_lineage before =
        dc_ws_parse_lineage(dc_json_find(earlier->volumes, "claimName", claim));
    const json_t *volume = dc_json_find(later->volumes, "claimName", claim);
    struct dc_lineage after = dc_ws_parse_lineage(volume);
    size_t i;

    /* Snapshots of older releases have no lineage. */
    if (volume)
        return !before.line[0] || !after.line[0] ||
               dc_lineage_continues(&after, &before, earlier->name) ||
               is_ephemeral(earlier->object, claim);
    json_array_foreach (later->volumes, i, volume) {
        after = dc_ws_parse_lineage(volume);
        if (strcmp(dc_lineage_first_name(&after, dc_json_text_or_empty(volume, "claimName")),
                   dc_lineage_first_name(&before, claim)) == 0 &&
            dc_lineage_continues(&after, &before, earlier->name))
            return true;
    }
    return false;
}

static bool is_as_good(const struct dc_ws_member *later, const struct dc_ws_member *earlier)
{
    return !later->degraded || earlier->degraded;
}

/* An unready snapshot does not count as a later copy of a ready one. */
static bool has_later_copy(const struct dc_ws_member *taken, size_t n, size_t i,
                           const char *claim)
{
    for (size_t j = i + 1; j < n; j++)
        if (taken[j].succeeded && (taken[j].ready || !taken[i].ready) &&
            is_as_good(&taken[j], &taken[i]) && continues_claim(&taken[j], &taken[i], claim))
            return true;
    return false;
}

/* Age is measured against a complete snapshot, so nothing expires while snapshots fail. */
static bool has_outlived_ttl(const struct dc_ws_member *taken, size_t n, size_t i)
{
    for (size_t j = i + 1; j < n && taken[i].last_copy_ttl_s > 0; j++)
        if (taken[j].whole && is_as_good(&taken[j], &taken[i]) &&
            taken[j].time_s - taken[i].time_s >= taken[i].last_copy_ttl_s)
            return true;
    return false;
}

const char *dc_ws_find_last_copy(const struct dc_ws_member *taken, size_t n, size_t i)
{
    const json_t *volume;
    size_t v;

    json_array_foreach (taken[i].succeeded ? taken[i].volumes : NULL, v, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");

        if (!dc_json_bool(volume, "deletedWithVolume") && !has_later_copy(taken, n, i, claim) &&
            !dc_json_strings_contain(taken[i].kept_in_bucket, claim) &&
            !has_outlived_ttl(taken, n, i))
            return claim;
    }
    return NULL;
}

static bool is_last_complete_snapshot(const struct dc_ws_member *taken, size_t n, size_t i)
{
    for (size_t j = i + 1; j < n; j++)
        if (taken[j].whole && is_as_good(&taken[j], &taken[i]))
            return false;
    return taken[i].whole;
}

bool dc_ws_is_pinned(const struct dc_ws_member *t)
{
    return !t->ended || (t->succeeded && t->in_use) || t->held;
}

/* The members of a VolumeGroupSnapshot cannot be deleted separately. */
bool dc_ws_can_drop_volume(const struct dc_ws_member *taken, size_t n, size_t i,
                           const char *claim)
{
    return !dc_ws_is_pinned(&taken[i]) && !is_last_complete_snapshot(taken, n, i) &&
           !dc_json_bool(taken[i].object, "status.volumeGroupSnapshot.used") &&
           has_later_copy(taken, n, i, claim);
}

bool dc_ws_must_keep_snapshot(const struct dc_ws_member *taken, size_t n, size_t i)
{
    return dc_ws_is_pinned(&taken[i]) || is_last_complete_snapshot(taken, n, i) ||
           dc_ws_find_last_copy(taken, n, i);
}

const struct dc_ws_member *dc_ws_find_snapshot_to_delete(const struct dc_ws_member *taken,
                                                         size_t n,
                                                         const struct dc_retention *keep,
                                                         const struct dc_ws_member **ret_spared)
{
    dc_autofree struct dc_retained *series = dc_xcalloc(n, sizeof *series);
    const struct dc_ws_member *victim = NULL;
    /* `ended` counts the finished snapshots that are newer than the current one. */
    size_t succeeded = 0, ended = 0;

    *ret_spared = NULL;
    for (size_t i = 0; i < n; i++)
        if (taken[i].succeeded)
            series[succeeded++] =
                (struct dc_retained){.time_s = dc_retention_parse_name_time(taken[i].name),
                                     .partial = !taken[i].whole,
                                     .degraded = taken[i].degraded};
    dc_retention_apply(keep, series, succeeded);
    for (size_t i = n; i-- > 0;) {
        const struct dc_ws_member *t = &taken[i];
        const bool is_beyond = t->succeeded ? !series[--succeeded].kept : ended > 0;

        if (is_beyond && !t->kept_for_export && !dc_ws_must_keep_snapshot(taken, n, i)) {
            if (!victim || victim->was_tried || !t->was_tried)
                victim = t;
        } else if (is_beyond && dc_ws_find_last_copy(taken, n, i)) {
            *ret_spared = t;
        }
        ended += t->ended;
    }
    return victim;
}
