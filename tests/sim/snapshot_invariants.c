// SPDX-License-Identifier: Apache-2.0
/*
 * sim/snapshot_invariants.c - the invariants of WorkloadSnapshots, and the disturbances that
 * scenarios cause.
 */
#include "sim/snapshots.h"

#include <string.h>

#include "sim/neighbours/guests.h"

struct snapshot_world snapshot_world;

/* --- Disturbances --- */

static bool refuse_request(const struct sim_request *request, struct sim_reply *ret)
{
    if (!snapshot_world.refuses || !snapshot_world.refuses(request))
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void reset_world(void)
{
    snapshot_world = (struct snapshot_world){0};
}

const struct sim_neighbour snapshot_trouble = {
    .name = "trouble", .serve = refuse_request, .begin = reset_world};

/* --- Reading and writing --- */

const json_t *take_snapshot(const char *name, const char *source, const char *more_spec)
{
    return sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                      ", name: %s}, spec: {source: {%s}, %s}}",
                      name, source, more_spec);
}

bool is_in_phase(const json_t *snapshot, const char *phase)
{
    return dc_json_text_is(sim_latest(snapshot), "status.phase", phase);
}

static const json_t *get_condition(const json_t *snapshot)
{
    return json_array_get(dc_json_at(sim_latest(snapshot), "status.conditions"), 0);
}

bool has_reason(const json_t *snapshot, const char *reason)
{
    return dc_json_text_is(get_condition(snapshot), "reason", reason);
}

bool has_message(const json_t *snapshot, const char *part)
{
    return strstr(dc_json_text_or_empty(get_condition(snapshot), "message"), part) != NULL;
}

bool has_indication(const json_t *snapshot, const char *indication)
{
    return dc_json_find(dc_json_at(sim_latest(snapshot), "status.sourceIndications"),
                        "indication", indication) != NULL;
}

const json_t *find_volume_snapshot(const json_t *snapshot, size_t volume)
{
    const json_t *item =
        json_array_get(dc_json_at(sim_latest(snapshot), "status.volumes"), volume);

    return item ? sim_get(DC_KUBE_SNAPSHOT, NS, dc_json_str(item, "volumeSnapshotName")) : NULL;
}

void remove_group_class(void)
{
    sim_delete(sim_get(DC_KUBE_GROUPSNAPSHOTCLASS, NULL, "groups"));
}

/* --- Invariants --- */

static bool has_ended(const json_t *snapshot)
{
    return dc_json_text_is(snapshot, "status.phase", "Succeeded") ||
           dc_json_text_is(snapshot, "status.phase", "Failed");
}

/*
 * I12: if the controller dies at any point, the next one knows that it has to thaw. KubeVirt
 * thaws VMs by itself.
 */
static void check_freeze_is_recorded(const struct sim_guest *g)
{
    if (!(g->frozen || g->freezing) || g->timer || snapshot_world.finalizer_forced)
        return;
    sim_each (s, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (sim_has_finalizer(s, THAW_FINALIZER) &&
            dc_json_find(dc_json_at(s, "status.postHooks"), "podName", g->name) &&
            (dc_json_str(s, "status.frozenSince") ||
             dc_json_find(dc_json_at(s, "status.pendingThaws"), "name", g->name)))
            return;
    sim_fail("%s is frozen or about to be, and no snapshot says so", g->name);
}

/*
 * I13: each volume snapshot exists, and was taken during the freeze, unless the status reports
 * otherwise.
 */
static void check_success(const json_t *s)
{
    const bool has_settled = dc_json_at(s, "status.preHooks") &&
                             !has_indication(s, "QuiesceTimeout") &&
                             !has_indication(s, "PreHookFailed");

    for (size_t i = 0; i < json_array_size(dc_json_at(s, "status.volumes")); i++) {
        const json_t *volume = find_volume_snapshot(s, i);

        sim_require(dc_json_bool(volume, "status.readyToUse") && sim_content(volume),
                    "%s is ready without its volume %zu", sim_name(s), i);
        sim_require(!has_settled || strcmp(sim_content(volume), SIM_SETTLED) == 0,
                    "volume %zu of %s was taken while it was being written", i, sim_name(s));
    }
}

static bool has_copy_of(const json_t *s, const char *claim)
{
    return dc_json_bool(s, "status.readyToUse") && !dc_json_is_deleting(s) &&
           dc_json_find(dc_json_at(s, "status.volumes"), "claimName", claim);
}

static void check_not_last_copy(const json_t *deleted, const char *claim)
{
    sim_each (s, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (!dc_json_is_same_object(s, deleted) && has_copy_of(s, claim) &&
            dc_json_text_is(s, "status.schedule.uid",
                            dc_json_str(deleted, "status.schedule.uid")))
            return;
    sim_fail("%s was its schedule's last copy of %s", sim_name(deleted), claim);
}

/* I15. */
static void check_deleted(const json_t *s)
{
    const char *schedule = dc_json_label(s, SCHEDULE_LABEL);
    const char *uid = dc_json_str(s, "status.schedule.uid");
    const json_t *volume;
    size_t i;

    sim_require(has_ended(s), "%s was deleted before it had ended", sim_name(s));
    sim_require(dc_json_int(s, "spec.ttlSeconds") > 0 ||
                    (schedule && uid &&
                     dc_json_text_is(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, schedule),
                                     "metadata.uid", uid)),
                "%s was deleted, and is no schedule's", sim_name(s));
    json_array_foreach (dc_json_at(s, "status.volumes"), i, volume)
        if (schedule && uid && dc_json_bool(s, "status.readyToUse"))
            check_not_last_copy(s, dc_json_str(volume, "claimName"));
}

static void check_status(const json_t *before, const json_t *after)
{
    const char *start = dc_json_str(before, "status.startTime");
    const json_t *was = json_array_get(dc_json_at(before, "status.conditions"), 0);
    const json_t *is = json_array_get(dc_json_at(after, "status.conditions"), 0);

    sim_require(!start || dc_json_text_is(after, "status.startTime", start), "%s began twice",
                sim_name(after));
    sim_require(
        !was || !dc_json_text_is(is, "status", dc_json_str(was, "status")) ||
            dc_json_text_is(is, "lastTransitionTime", dc_json_str(was, "lastTransitionTime")),
        "the condition of %s has a new time, and the same status", sim_name(after));
    sim_require(!has_ended(before) ||
                    dc_json_text_is(after, "status.phase", dc_json_str(before, "status.phase")),
                "%s had ended, and has another phase", sim_name(after));
    sim_require(!dc_json_at(before, "status.schedule") ||
                    json_equal(dc_json_at(before, "status.schedule"),
                               dc_json_at(after, "status.schedule")),
                "%s has lost its place in its schedule", sim_name(after));
    if (dc_json_bool(after, "status.readyToUse") &&
        !dc_json_bool(before, "status.readyToUse") && !snapshot_world.tampered)
        check_success(after);
}

/* I15. */
static void check_volume_deleted(const json_t *volume)
{
    const char *claim = dc_json_text_or_empty(volume, "spec.source.persistentVolumeClaimName");
    const bool was_taken = dc_json_str(volume, "status.creationTime") != NULL;

    sim_each (s, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (sim_is_owned_by(volume, s) &&
            (is_in_phase(s, "Failed") ||
             (!was_taken &&
              dc_json_find(dc_json_at(s, "status.excludedVolumes"), "name", claim))))
            return;
    sim_fail("VolumeSnapshot %s was deleted, and is of no snapshot that has failed",
             sim_name(volume));
}

void check_snapshots(const struct sim_change *c)
{
    const bool is_delete = c->before && !dc_json_is_deleting(c->before) &&
                           (!c->after || dc_json_is_deleting(c->after));

    for (size_t i = 0; sim_guest_at(i); i++)
        check_freeze_is_recorded(sim_guest_at(i));
    if (strcmp(c->by, "controller") != 0)
        return;
    if (c->kind == DC_KUBE_SNAPSHOT && is_delete)
        check_volume_deleted(c->before);
    else if (c->kind == DC_KUBE_WORKLOADSNAPSHOT && is_delete)
        check_deleted(c->before);
    else if (c->kind == DC_KUBE_WORKLOADSNAPSHOT && c->after)
        check_status(c->before, c->after);
}
