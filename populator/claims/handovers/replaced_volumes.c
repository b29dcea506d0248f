// SPDX-License-Identifier: Apache-2.0
/* claims/handovers/replaced_volumes.c - frees a replaced PV, or records why it stays. */
#include "claims/handovers/replaced_volumes.h"

#include "claims/handovers/handover_queries.h"
#include "claims/handovers/reused_volumes.h"
#include "runtime/cache_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"
#include "runtime/storage/volume_snapshots.h"

enum { LISTING_SNAPSHOTS = 1 }; /* A value of view->step. */
enum { ITEMS_PER_PAGE = 250, RETRY_MS = 60000 };
/* How long to wait for the agents before the PV is reported, and how often to look again. */
enum { ANSWER_MS = 60000, POLL_MS = 5000 };

struct replaced_state {
    /* This process has seen the PV lose its PVC, so it would have noticed a reuse. */
    bool was_watched;
    /* The agents have been asked since the PV was given up. */
    bool has_fresh_query;
    char key[DC_REUSE_KEY_SIZE];
};

/* Returns how the PV was given up, or NULL. One without an undo snapshot was never wanted. */
static const char *get_given_up(const json_t *volume)
{
    const char *how = dc_json_annotation(volume, DC_ANNOTATION_GIVEN_UP);

    return !how && dc_is_kept_because(volume, DC_KEPT_HAS_SNAPSHOTS) ? DC_GIVEN_UP_BY_USER
                                                                     : how;
}

/* --- What depends on the PV's storage --- */

/* A PV that Decant has populated was provisioned under the name of a temporary PVC. */
static void index_by_first_claim(const json_t *volume, struct dc_keys *ret)
{
    const char *kept_for = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    char claim[DC_CLAIM_TEXT_SIZE];

    if (!dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM))
        dc_keys_add(ret, NULL, kept_for ? kept_for : dc_format_claim_ref(volume, claim));
}

/* If a directory is named after its PVC, a recreated PVC gets the old PV's directory (I18). */
static bool shares_storage(struct dc_view *v, const json_t *volume)
{
    static const struct dc_index by_first_claim = {DC_KUBE_PV, index_by_first_claim};
    const json_t *class = dc_class_of(v, volume);
    const char *claim = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    char parameter[DC_CLAIM_TEXT_SIZE];

    return dc_class_shares_storage(class, parameter, sizeof parameter) ||
           ((!class || dc_class_names_storage_after_claim(class)) &&
            dc_view_count(v, &by_first_claim, NULL, claim) > 1);
}

static bool may_contain_snapshots(struct dc_view *v, const json_t *volume)
{
    const struct dc_storage_traits traits =
        dc_volume_traits(volume, dc_class_of(v, volume), dc_view_all(v, DC_KUBE_CSIDRIVER));

    return dc_json_at(volume, "spec.csi") &&
           dc_judge_snapshots(&traits) != DC_SNAPSHOT_INDEPENDENT;
}

/* Removing the snapshot CRDs does not remove the snapshots from the storage. */
static bool has_known_snapshots(struct dc_view *v, const json_t *volume)
{
    return dc_view_has_kind(v, DC_KUBE_SNAPSHOTCONTENT)
               ? json_array_size(dc_list_snapshots_of(v, volume)) > 0
               : dc_is_kept_because(volume, DC_KEPT_HAS_SNAPSHOTS);
}

static bool contains_snapshot_of(const json_t *page, const json_t *volume)
{
    const json_t *content;
    size_t i;

    json_array_foreach (json_object_get(page, "items"), i, content)
        if (dc_is_snapshot_of(content, volume))
            return true;
    return false;
}

/* The cache may lack a new snapshot, so the API server has to confirm that there is none. */
static bool confirm_no_snapshots(struct dc_view *v, const json_t *volume,
                                 struct dc_outcome *out)
{
    const json_t *page = v->step == LISTING_SNAPSHOTS && v->answers[0].answer == DC_KUBE_DONE
                             ? v->answers[0].body
                             : NULL;
    const char *next = dc_json_text_or_empty(page, "metadata.continue");
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref.kind = DC_KUBE_SNAPSHOTCONTENT,
                                         .limit = ITEMS_PER_PAGE,
                                         .continue_token = next[0] ? next : NULL};

    if (!may_contain_snapshots(v, volume) || !dc_view_has_kind(v, DC_KUBE_SNAPSHOTCONTENT))
        return true;
    if (v->step == LISTING_SNAPSHOTS && (!page || contains_snapshot_of(page, volume))) {
        dc_wake_in(out, RETRY_MS);
        return false;
    }
    if (page && !next[0])
        return true;
    out->step = LISTING_SNAPSHOTS;
    dc_add_request(out, &list, NULL);
    return false;
}

/* --- The decision --- */

/* Without agents, only this process's memory or a user's order can stand in for their word. */
static bool is_known_unused(const json_t *volume, const struct replaced_state *s,
                            struct dc_history_verdict agents)
{
    if (agents.history == DC_HISTORY_UNUSED)
        return agents.all_have_answered || s->was_watched;
    return agents.all_have_answered &&
           (s->was_watched ||
            !dc_annotation_equals(volume, DC_ANNOTATION_GIVEN_UP, DC_GIVEN_UP_BY_EXPIRY));
}

/* If `given_up` is NULL, the PV is not judged again, and only an administrator can free it. */
static void keep_volume(const json_t *volume, enum dc_kept_reason reason, const char *given_up,
                        struct dc_outcome *out)
{
    if (given_up && dc_is_kept_because(volume, reason))
        return;
    struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_KEPT, dc_kept_reasons[reason].name);
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_GIVEN_UP, given_up);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

static void free_volume(const json_t *volume, struct dc_outcome *out)
{
    struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_restore_reclaim_policy(&patch, volume);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

static void judge_given_up_volume(struct dc_view *v, const json_t *volume,
                                  const struct replaced_state *s,
                                  struct dc_history_verdict agents, struct dc_outcome *out)
{
    if (!dc_annotation_equals(volume, DC_ANNOTATION_RECLAIM_POLICY, "Delete")) {
        keep_volume(volume, DC_KEPT_RETAINED, NULL, out);
    } else if (shares_storage(v, volume)) {
        keep_volume(volume, DC_KEPT_SHARED, NULL, out);
    } else if (dc_has_views(v, volume) ||
               (may_contain_snapshots(v, volume) && has_known_snapshots(v, volume))) {
        keep_volume(volume, DC_KEPT_HAS_SNAPSHOTS, get_given_up(volume), out);
    } else if (!is_known_unused(volume, s, agents)) {
        dc_wake_in(out, POLL_MS);
        if (dc_is_overdue(out, v, "the agents", ANSWER_MS))
            keep_volume(volume, DC_KEPT_MAYBE_USED, get_given_up(volume), out);
    } else if (confirm_no_snapshots(v, volume, out)) {
        free_volume(volume, out);
    }
}

static void forget_query(void *context, void *state)
{
    dc_forget_handover_key(context, ((struct replaced_state *)state)->key);
}

static void reconcile_volume(struct dc_view *v, const json_t *volume, void *state,
                             struct dc_outcome *out)
{
    const bool is_given_up = get_given_up(volume) != NULL;
    struct replaced_state *s = state;
    char claim[DC_CLAIM_TEXT_SIZE];

    if (!dc_json_text_is(volume, "status.phase", "Released")) {
        /* The temporary PVC of a reader has another name. */
        s->was_watched |= dc_annotation_equals(volume, DC_ANNOTATION_KEPT_FOR,
                                               dc_format_claim_ref(volume, claim));
        return;
    }
    if (s->was_watched && !is_given_up)
        return;
    if (is_given_up && !s->has_fresh_query)
        forget_query(v->context, s);
    s->has_fresh_query = is_given_up;
    const struct dc_handover_result agents =
        dc_query_handover(v->context, v, dc_format_reuse_key(volume, s->key), NULL);

    if (agents.handover)
        keep_volume(volume, DC_KEPT_MAYBE_USED, NULL, out);
    else if (is_given_up)
        judge_given_up_volume(v, volume, s, agents.verdict, out);
}

/* Uninstalling frees nothing. */
static bool select_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    return !config->release && dc_volume_is_replaced(volume) && !dc_json_is_deleting(volume) &&
           (get_given_up(volume) || dc_is_kept_because(volume, DC_KEPT_REPLACED));
}

const struct dc_reconciler dc_replaced_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_volume,
    .state_size = sizeof(struct replaced_state),
    .clear = forget_query,
    .reconcile = reconcile_volume,
};
