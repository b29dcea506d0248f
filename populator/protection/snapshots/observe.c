// SPDX-License-Identifier: Apache-2.0
/* snapshots/observe.c - see observe.h. */
#include "snapshots/observe.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/patch.h"
#include "snapshots/objects.h"

/* The default of spec.readyTimeoutSeconds: some storage copies terabytes first. */
#define READY_TIMEOUT_S 86400

static void observe_volume(const json_t *volume, const json_t *snapshot,
                           struct dc_ws_volume *ret)
{
    *ret = (struct dc_ws_volume){
        .name = dc_json_text_or_empty(volume, "volumeSnapshotName"),
        .exists = snapshot != NULL,
        .deleting = dc_json_is_deleting(snapshot),
        .was_cut = dc_json_str(volume, "creationTime") != NULL,
        .cut = dc_json_str(snapshot, "status.creationTime") != NULL,
        .ready = dc_json_bool(snapshot, "status.readyToUse"),
        .error = dc_json_text_or_empty(snapshot, "status.error.message"),
    };
}

/* KubeVirt thaws a machine when its time is over, also if no controller is there. */
static int64_t find_cut_s(const struct dc_ws_observation *s, int64_t since_ms)
{
    int64_t last_s = 0, cut_ms;

    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (dc_clock_parse(dc_json_text_or_empty(s->volume_snapshots[i], "status.creationTime"),
                           &cut_ms))
            last_s = DC_MAX(last_s, (cut_ms - since_ms) / 1000);
    return last_s;
}

static void observe_freeze(const json_t *snapshot, int64_t now_ms, const struct dc_ws_memory *m,
                           struct dc_ws_freeze *ret)
{
    const json_t *status = json_object_get(snapshot, "status");
    const char *since = dc_json_text_or_empty(status, "frozenSince");
    const json_t *indications = json_object_get(status, "sourceIndications");
    int64_t since_ms;

    *ret = (struct dc_ws_freeze){
        .hooked = json_array_size(json_object_get(status, "preHooks")) +
                      json_array_size(json_object_get(status, "postHooks")) >
                  0,
        .machine = json_object_get(json_array_get(json_object_get(status, "preHooks"), 0),
                                   "virtualMachineName") != NULL,
        .holder = m->holder,
        .others = m->others,
        .held = dc_kube_has_finalizer(snapshot, DC_WS_FINALIZER),
        .frozen = since[0] != '\0',
        .own = since[0] && m->marked,
        .thawed = json_object_get(status, "frozenSeconds") != NULL,
        .limit_s = dc_json_int(snapshot, "spec.freezeTimeoutSeconds"),
        .pre_indicated = dc_json_find(indications, "indication", "PreHookFailed") != NULL,
        .post_indicated = dc_json_find(indications, "indication", "PostHookFailed") != NULL,
    };
    if (dc_clock_parse(since, &since_ms))
        ret->frozen_s = (now_ms - since_ms) / 1000;
}

static void observe_group(const json_t *snapshot, const json_t *group, int64_t now_ms,
                          const struct dc_ws_memory *m, struct dc_ws_group *ret)
{
    const json_t *status = dc_json_at(snapshot, "status.volumeGroupSnapshot");
    int64_t since_ms;

    *ret = (struct dc_ws_group){
        .used = dc_json_bool(status, "used"),
        .tried = dc_json_str(status, "name") != NULL,
        .labelled = m->labelled,
        .cleaned = m->cleaned,
        .exists = group != NULL,
        .deleting = dc_json_is_deleting(group),
        .ready = dc_json_bool(group, "status.readyToUse"),
        .named = dc_ws_group_is_named(dc_json_at(snapshot, "status.volumes")),
        .error = dc_json_text_or_empty(group, "status.error.message"),
    };
    if (dc_clock_parse(dc_json_text_or_empty(group, "metadata.creationTimestamp"), &since_ms))
        ret->age_s = (now_ms - since_ms) / 1000;
    if (dc_clock_parse(dc_json_text_or_empty(group, "status.error.time"), &since_ms))
        ret->error_s = (now_ms - since_ms) / 1000;
}

bool dc_ws_is_own(const json_t *snapshot, const json_t *volume, const json_t *object)
{
    const char *was_cut = dc_json_str(volume, "creationTime");
    const char *claim = dc_json_str(object, "spec.source.persistentVolumeClaimName");
    const char *owner = dc_json_label(object, DC_WS_LABEL_UID);

    if (!claim && !dc_json_at(object, "spec.source.selector"))
        return was_cut != NULL;
    if (claim && !dc_json_text_is(volume, "claimName", claim))
        return false;
    if (was_cut)
        return dc_json_text_is(object, "status.creationTime", was_cut);
    return owner && dc_json_text_is(snapshot, "metadata.uid", owner);
}

/* Of a group, each volume is as the group. */
static void observe_volumes(const struct dc_ws_caches *caches, const json_t *snapshot,
                            struct dc_ws_observation *ret)
{
    const char *ns = dc_json_text_or_empty(snapshot, "metadata.namespace");
    const json_t *volumes = dc_json_at(snapshot, "status.volumes");
    const struct dc_ws_group *g = &ret->observed.group;

    ret->observed.volumes = ret->volumes;
    ret->observed.n_volumes = DC_MIN(json_array_size(volumes), (size_t)DC_WS_VOLUMES);
    for (size_t i = 0; i < ret->observed.n_volumes; i++) {
        const json_t *volume = json_array_get(volumes, i);
        const json_t *object =
            g->used ? ret->group
                    : dc_kube_cache_get(caches->volume_snapshots, ns,
                                        dc_json_text_or_empty(volume, "volumeSnapshotName"));

        ret->volume_snapshots[i] = dc_ws_is_own(snapshot, volume, object) ? object : NULL;
        observe_volume(volume, ret->volume_snapshots[i], &ret->volumes[i]);
        if (object && !ret->volume_snapshots[i])
            ret->volumes[i].error = "an object of somebody else has the name of its snapshot";
        if (!g->used)
            continue;
        ret->volumes[i].name =
            dc_json_text_or_empty(snapshot, "status.volumeGroupSnapshot.name");
        ret->volumes[i].ready = ret->volumes[i].ready && g->named;
    }
}

void dc_ws_observe(const struct dc_ws_caches *caches, const json_t *snapshot, int64_t now_ms,
                   const struct dc_ws_memory *memory, struct dc_ws_observation *ret)
{
    const json_t *condition =
        dc_json_find(dc_json_at(snapshot, "status.conditions"), "type", "Ready");
    struct dc_ws_observed *o = &ret->observed;
    int64_t began_ms;

    memset(ret, 0, sizeof *ret);
    ret->snapshot = snapshot;
    o->phase = dc_ws_phase_of(dc_json_text_or_empty(snapshot, "status.phase"));
    ret->group = dc_kube_cache_get(
        caches->group_snapshots, dc_json_text_or_empty(snapshot, "metadata.namespace"),
        dc_json_text_or_empty(snapshot, "status.volumeGroupSnapshot.name"));
    observe_group(snapshot, ret->group, now_ms, memory, &o->group);
    observe_volumes(caches, snapshot, ret);
    if (dc_clock_parse(dc_json_text_or_empty(snapshot, "status.startTime"), &began_ms))
        o->age_s = (now_ms - began_ms) / 1000;
    else if (memory->began_ms > 0)
        o->age_s = (now_ms - memory->began_ms) / 1000;
    o->ready_deadline_s = dc_json_int(snapshot, "spec.readyTimeoutSeconds");
    if (o->ready_deadline_s == 0)
        o->ready_deadline_s = READY_TIMEOUT_S;
    o->deadline_s = dc_json_int(snapshot, "spec.deadlineSeconds");
    o->refusal = o->phase == DC_WS_NEW ? memory->trouble : memory->refusal;
    observe_freeze(snapshot, now_ms, memory, &o->freeze);
    o->reason = dc_json_text_or_empty(condition, "reason");
    o->message = dc_json_text_or_empty(condition, "message");
    if (dc_clock_parse(dc_json_text_or_empty(snapshot, "status.frozenSince"), &began_ms))
        o->freeze.cut_s = find_cut_s(ret, began_ms);
}
