// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/copy_state.c - decides whether a copy is complete, and when it may go. */
#include "snapshots/copies/copied_volume.h"

#include <string.h>

#include "base/volume/empty_tree.h"
#include "runtime/cache_names.h"
#include "runtime/progress_state.h"
#include "runtime/storage/claim_data.h"
#include "schedules/scheduled_snapshot.h"
#include "shared/volumes/upgrade_exception.h"
#include "snapshots/expiry.h"
#include "workloads/groups.h"
#include "workloads/paused_copy.h"

/* A PVC that was created again from the same Clone would contain later data. */
static bool is_own_claim(const json_t *snapshot, const json_t *volume, const json_t *claim)
{
    if (dc_json_str(volume, "copyUID"))
        return dc_json_text_is(volume, "copyUID", dc_uid(claim));
    return dc_is_owned_by(claim, snapshot) &&
           dc_json_text_is(claim, "spec.dataSourceRef.kind", "Clone") &&
           dc_json_text_is(claim, "spec.dataSourceRef.name", dc_name(claim));
}

static bool is_exact_clone(const json_t *clone, const json_t *volume)
{
    return dc_json_bool(clone, "spec.exact") && !dc_json_str(clone, "spec.source.namespace") &&
           dc_json_text_is(clone, "spec.source.name",
                           dc_json_text_or_empty(volume, "claimName"));
}

static void observe_population(struct dc_view *v, const json_t *snapshot,
                               struct dc_ws_copy *copy)
{
    const json_t *population =
        dc_view_get(v, DC_KUBE_POPULATION, dc_namespace(copy->claim), dc_name(copy->claim));
    const struct dc_activity activity = dc_activity_of(population);
    const int64_t limit_ms = dc_copy_get_failure_limit_ms(snapshot, population);
    const json_t *condition = dc_json_condition(population, "Populated");

    if (!dc_is_owned_by(population, copy->claim) || dc_copy_awaits_driver(snapshot, population))
        return;
    if (dc_copy_is_prepared(population))
        copy->is_provisioned = true;
    else if (dc_json_text_is(population, "status.phase", "Failed") ||
             dc_state_at(&activity, v->wall_ms, limit_ms) == DC_STATE_STUCK)
        copy->failure = dc_json_text_or_empty(condition, "message");
    else if (activity.failing_ms != 0)
        copy->wait_ms = (uint64_t)(activity.failing_ms + limit_ms - v->wall_ms);
}

static bool is_checksum_of_empty_tree(const char *sum)
{
    return sum && strcmp(sum, DC_EMPTY_TREE_SUM) == 0;
}

/* Each empty copy passes the finding on, because the snapshot with data may be deleted. */
static void add_claims_with_data(const json_t *snapshot, struct dc_keys *ret)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume) {
        const char *sum = dc_json_str(volume, "contentSum");

        if (dc_json_bool(volume, "emptied") || (sum && !is_checksum_of_empty_tree(sum)))
            dc_keys_add(ret, dc_namespace(snapshot), dc_json_str(volume, "claimUID"));
    }
}

static bool had_data_in_earlier_snapshot(struct dc_view *v, const json_t *source)
{
    static const struct dc_index by_claim = {DC_KUBE_WORKLOADSNAPSHOT, add_claims_with_data};

    return dc_view_count(v, &by_claim, dc_namespace(source), dc_uid(source)) != 0;
}

/* Checks a copy that the status does not record as complete yet. */
static void observe_new_copy(struct dc_view *v, const json_t *snapshot, const json_t *volume,
                             struct dc_ws_copy *copy)
{
    const char *ns = dc_namespace(copy->claim);
    const json_t *source = dc_view_get(v, DC_KUBE_PVC, ns, dc_json_str(volume, "claimName"));
    const json_t *pv =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(copy->claim, "spec.volumeName"));
    const enum dc_claim_data data = dc_judge_claim_data(copy->claim, pv);

    if (!dc_json_text_is(volume, "claimUID", dc_uid(source)))
        copy->failure = "the PVC was deleted";
    else if (!is_exact_clone(dc_view_get(v, DC_KUBE_CLONE, ns, dc_name(copy->claim)), volume))
        copy->failure = "its Clone was changed or deleted";
    else if (data == DC_DATA_MISSING)
        copy->failure = "the copy was bound to a volume that Decant has not populated";
    else if (data == DC_DATA_PRESENT)
        copy->is_complete = true;
    else
        observe_population(v, snapshot, copy);
    copy->content_sum = dc_json_annotation(pv, DC_ANNOTATION_CONTENT_SUM);
    copy->kept_route = dc_json_annotation(pv, DC_ANNOTATION_KEPT_ROUTE);
    copy->has_become_empty =
        is_checksum_of_empty_tree(copy->content_sum) && had_data_in_earlier_snapshot(v, source);
}

static bool may_have_resumed(const json_t *status, const json_t *volume)
{
    const enum dc_group_turn turn = dc_group_get_turn(status, volume);

    return turn == DC_GROUP_DONE ||
           (turn == DC_GROUP_CURRENT && dc_json_str(status, "copy.startTime"));
}

struct dc_ws_copy dc_ws_observe_copy(struct dc_view *v, const json_t *snapshot,
                                     const json_t *volume)
{
    struct dc_ws_copy copy = {.claim = dc_view_get(v, DC_KUBE_PVC, dc_namespace(snapshot),
                                                   dc_json_str(volume, "copyName"))};

    if (!copy.claim)
        return copy;
    if (!is_own_claim(snapshot, volume, copy.claim))
        return (struct dc_ws_copy){.failure = "an unrelated PVC has the name of its copy"};
    copy.is_paused = dc_copy_is_paused(copy.claim);
    if (!may_have_resumed(json_object_get(snapshot, "status"), volume) &&
        (!copy.is_paused || dc_json_str(copy.claim, "spec.volumeName")))
        copy.failure = "its copy was resumed while pods could still write to it";
    else if (dc_json_str(volume, "copyUID"))
        copy.is_complete = dc_json_text_is(copy.claim, "status.phase", "Bound");
    else
        observe_new_copy(v, snapshot, volume, &copy);
    return copy;
}

bool dc_ws_are_copies_stored(struct dc_view *v, const json_t *snapshot)
{
    const char *schedule = dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    bool is_stored = false;
    size_t i;

    if (dc_json_bool(snapshot, "spec.copy.keep"))
        return false;
    const json_t *exports = dc_ws_list_exports_of(v, dc_namespace(snapshot), schedule), *export;
    json_array_foreach (exports, i, export) {
        if (!dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot"))
            continue;
        if (!dc_ws_find_good_backup(snapshot, export))
            return false;
        is_stored = true;
    }
    return is_stored;
}
