// SPDX-License-Identifier: Apache-2.0
/*
 * claims/made_from.c - whose data a hidden object has: the UID of a claim, or of a VolumeSnapshot.
 *
 * It is noted where the object is made. Those of release 0.1, which noted it on snapshots alone, are
 * traced back to it by what they were made from: a snapshot of ours, or the source's own volume.
 */
#include <stdio.h>
#include <string.h>

#include "agents/copy_source.h"
#include "base/json.h"
#include "claims/clone.h"

static void set_uid(char ret[DC_UID_SIZE], const char *uid)
{
    (void)snprintf(ret, DC_UID_SIZE, "%s", uid ? uid : "");
}

/* Of a claim that was made from a snapshot of ours. */
static void trace_snapshot(const struct dc_caches *caches, const char *volumes_ns,
                           const json_t *claim, char ret[DC_UID_SIZE])
{
    const char *name = dc_json_str(claim, "spec.dataSource.name");
    const json_t *snapshot =
        name ? dc_kube_cache_get(caches->snapshots, volumes_ns, name) : NULL;

    set_uid(ret, dc_json_annotation(snapshot, DC_NOTE_ORIGIN));
}

void dc_copy_source_origin(const struct dc_caches *caches, const char *volumes_ns,
                           const json_t *copy_source, char ret[DC_UID_SIZE])
{
    const char *noted = dc_json_annotation(copy_source, DC_NOTE_ORIGIN);

    if (noted)
        set_uid(ret, noted);
    else
        trace_snapshot(caches, volumes_ns, copy_source, ret);
}

/* Of the PersistentVolume that is copied: the source's own, its twin, or one from a snapshot. */
static void trace_volume(const struct dc_caches *caches, const char *volumes_ns,
                         const char *name, char ret[DC_UID_SIZE])
{
    const json_t *v = dc_kube_cache_get(caches->volumes, NULL, name);
    const char *second_volume_of = dc_second_volume_of(v), *uid;

    if (second_volume_of[0])
        v = dc_kube_cache_get(caches->volumes, NULL, second_volume_of);
    const char *claim_uid = dc_json_str(v, "spec.claimRef.uid");
    const json_t *claim = claim_uid ? dc_kube_cache_by_uid(caches->claims, claim_uid) : NULL;

    if (dc_copy_source_is_ours(claim, volumes_ns, &uid))
        dc_copy_source_origin(caches, volumes_ns, claim, ret);
    else
        set_uid(ret, claim_uid);
}

void dc_hidden_claim_origin(const struct dc_caches *caches, const char *volumes_ns,
                            const struct dc_observation *s, char ret[DC_UID_SIZE])
{
    const char *noted = dc_json_str(s->used, "clone.origin");

    if (noted)
        set_uid(ret, noted);
    else if (s->observed.hidden.way == DC_WAY_CSI)
        trace_snapshot(caches, volumes_ns, s->hidden, ret);
    else
        trace_volume(caches, volumes_ns, s->observed.hidden.copied, ret);
}
