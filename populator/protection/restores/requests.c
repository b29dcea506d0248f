// SPDX-License-Identifier: Apache-2.0
/* restores/requests.c - the requests that carry out a plan. */
#include "restores/restores.h"

#include "restores/definition.h"
#include "restores/empty_claims.h"
#include "restores/objects.h"
#include "restores/old_volumes.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/new_claim.h"
#include "workloads/paused_copy.h"

/* The most VM state PVCs to unlabel in one batch. A VM normally has one or two. */
#define OTHER_STATES 16

static void add_request(struct dc_outcome *out, enum dc_kube_verb verb, struct dc_kube_ref ref,
                        json_t *body)
{
    dc_add_request(out, &(struct dc_kube_request){.verb = verb, .ref = ref}, body);
}

static void add_create(struct dc_outcome *out, const struct dc_wr_observation *s,
                       enum dc_kube_kind kind, json_t *body)
{
    add_request(out, DC_KUBE_CREATE,
                (struct dc_kube_ref){kind, dc_namespace(s->restore), NULL, NULL}, body);
}

/* Covers the temporary PVCs and the undo snapshot that this restore created. */
static struct dc_evidence build_deletion_evidence(const json_t *restore)
{
    return dc_labelled_by(restore, DC_WR_LABEL_UID, dc_uid(restore));
}

/* --- Volumes --- */

static json_t *make_volume_patch(const struct dc_wr_observation *s,
                                 const struct dc_wr_objects *x, enum dc_wr_step step)
{
    if (step == DC_WR_RESERVE)
        return dc_wr_volume_reserve_patch(s->restore, x->volume, x->pv);
    if (step == DC_WR_DELETE_NEW_PV || step == DC_WR_KEEP_NEW_PV)
        return dc_wr_build_pv_deletion_patch(s->restore, x->volume, x->pv, x->permit,
                                             !s->observed.memory->was_begun_here);
    return dc_wr_volume_policy_patch(x->pv, "Retain");
}

/* Adds the requests for one volume's step, which must not be a waiting step. */
static void add_step_requests(struct dc_outcome *out, const struct dc_wr_observation *s,
                              size_t i, enum dc_wr_step step)
{
    const struct dc_wr_objects *x = &s->objects[i];

    if (step == DC_WR_COPY) {
        add_create(out, s, dc_wr_get_source_kind(s->restore),
                   dc_wr_build_source(s->restore, x->volume, s->related->snapshot));
        if (!x->copy)
            dc_create_claim(s->view, json_object_get(x->volume, "claim"),
                            dc_wr_build_temporary_pvc(s->restore, x->volume), out);
    } else if (step == DC_WR_RESUME_COPY) {
        dc_copy_resume(x->copy, out);
    } else if (step == DC_WR_KEEP_FOR_UNDO) {
        dc_wr_keep_for_undo(out, x->old_pv, x->claim, dc_wr_get_undo_record(s));
    } else if (step == DC_WR_KEEP_FOR_SNAPSHOTS) {
        dc_wr_keep_for_snapshots(out, x->old_pv, x->claim);
    } else if (step == DC_WR_RESET_POLICY) {
        dc_wr_set_final_policy(out, x->pv, dc_json_text_or_empty(x->volume, "reclaimPolicy"));
    } else if (step == DC_WR_KEEP_NEW_PV && !x->permit.may_release) {
        dc_keep_volume(out, x->pv, x->permit.keep_reason, "");
    } else if (step == DC_WR_ANNOTATE_DATA_VOLUME) {
        add_request(out, DC_KUBE_MERGE_PATCH, dc_ref_of(DC_KUBE_DATAVOLUME, x->data_volume),
                    dc_wr_data_volume_patch(x->data_volume));
    } else if (step == DC_WR_DELETE_OLD) {
        /* The PVC must be unchanged, because it may have been bound since it was read. */
        dc_destroy_unchanged(out, DC_KUBE_PVC, x->claim,
                             dc_user_order(s->restore, dc_json_str(x->volume, "replacedUID")));
    } else if (step == DC_WR_DELETE_COPY) {
        dc_destroy_unchanged(out, DC_KUBE_PVC, x->copy, build_deletion_evidence(s->restore));
    } else if (step == DC_WR_CREATE) {
        dc_create_claim(s->view, json_object_get(x->volume, "claim"),
                        dc_wr_build_final_pvc(s->restore, x->volume), out);
    } else if (step != DC_WR_STEP_UNKNOWN) {
        add_request(out, DC_KUBE_JSON_PATCH, dc_ref_of(DC_KUBE_PV, x->pv),
                    make_volume_patch(s, x, step));
    }
}

static void add_data_volume(struct dc_outcome *out, const struct dc_wr_observation *s, size_t i)
{
    if (dc_wr_lacks_data_volume(s, i))
        add_create(out, s, DC_KUBE_DATAVOLUME,
                   dc_wr_build_data_volume(
                       dc_wr_find_data_volume_template(s->restore, s->objects[i].volume)));
}

static void add_volume_requests(struct dc_outcome *out, const struct dc_wr_observation *s,
                                size_t i, const struct dc_wr_plan *plan)
{
    const struct dc_wr_objects *x = &s->objects[i];
    const struct dc_wr_volume *v = &s->volumes[i];

    if (plan->action == DC_WR_STEP && dc_wr_next_step(&s->observed, i) == plan->step)
        add_step_requests(out, s, i, plan->step);
    else if (plan->action == DC_WR_DISCARD && v->copy.exists && !v->copy.deleting)
        add_step_requests(out, s, i, DC_WR_DELETE_COPY);
    else if (plan->action == DC_WR_CREATE_DATA_VOLUMES)
        add_data_volume(out, s, i);
    else if (plan->action == DC_WR_OWN_STATE &&
             dc_wr_is_unowned_state_pvc(x->claim, s->workload))
        add_request(out, DC_KUBE_MERGE_PATCH, dc_ref_of(DC_KUBE_PVC, x->claim),
                    dc_wr_build_vm_owner_patch(s->workload, x->claim));
}

/* --- The workload --- */

static struct dc_kube_ref make_target_ref(const struct dc_wr_observation *s)
{
    enum dc_kube_kind kind = DC_KUBE_PVC;

    (void)dc_wr_get_workload_kind(s->restore, &kind);
    return dc_ref_of(kind, s->workload);
}

static void add_definition(struct dc_outcome *out, const struct dc_wr_observation *s)
{
    struct dc_kube_ref ref = make_target_ref(s);

    if (s->observed.workload == DC_WR_MISSING || s->observed.workload == DC_WR_DELETING)
        add_create(out, s, ref.kind, dc_wr_build_workload(s->restore));
    else if (s->observed.workload == DC_WR_DIFFERENT)
        dc_wr_write_definition(out, ref, s);
}

static void add_revisions(struct dc_outcome *out, const struct dc_wr_observation *s, bool owns)
{
    const json_t *wanted;
    size_t i;

    json_array_foreach (dc_json_at(s->restore, "status.revisions"), i, wanted) {
        const json_t *revision =
            json_object_get(s->related->revisions, dc_json_text_or_empty(wanted, "name"));

        if (!revision && !owns)
            add_create(out, s, DC_KUBE_REVISION, dc_wr_build_revision(s->restore, wanted));
        else if (revision && owns && s->workload)
            add_request(out, DC_KUBE_MERGE_PATCH, dc_ref_of(DC_KUBE_REVISION, revision),
                        dc_wr_build_vm_owner_patch(s->workload, revision));
    }
}

static void label_state_pvcs(struct dc_outcome *out, const struct dc_wr_observation *s)
{
    const json_t *claim;
    size_t i, n = 0;

    json_array_foreach (s->related->claims, i, claim)
        if (dc_wr_is_outdated_state_pvc(s->restore, claim) && n++ < OTHER_STATES)
            add_request(out, DC_KUBE_MERGE_PATCH, dc_ref_of(DC_KUBE_PVC, claim),
                        dc_wr_state_label_patch(claim, NULL));
    for (i = 0; i < s->observed.n_volumes; i++) {
        const struct dc_wr_objects *x = &s->objects[i];
        const char *vm = dc_wr_find_missing_state_label(x->volume, x->claim);

        if (vm)
            add_request(out, DC_KUBE_MERGE_PATCH, dc_ref_of(DC_KUBE_PVC, x->claim),
                        dc_wr_state_label_patch(x->claim, vm));
    }
}

/* Creates the undo snapshot or, once it exists, writes its status. */
static void add_undo_snapshot(struct dc_outcome *out, const struct dc_wr_observation *s)
{
    if (!s->undo) {
        add_create(out, s, DC_KUBE_WORKLOADSNAPSHOT, dc_wr_build_undo_snapshot(s));
        return;
    }
    dc_autojson json_t *status = dc_wr_build_undo_status(s, s->view->now);
    struct dc_kube_ref ref = dc_ref_of(DC_KUBE_WORKLOADSNAPSHOT, s->undo);

    ref.subresource = "status";
    add_request(out, DC_KUBE_JSON_PATCH, ref, dc_kube_patch_whole_status(s->undo, status));
}

/* --- The dry run --- */

static void dry_run_volume(struct dc_outcome *out, const struct dc_wr_observation *s, size_t i,
                           bool copied)
{
    const struct dc_wr_volume *v = &s->volumes[i];

    if (!v->is_reused)
        add_step_requests(out, s, i, copied ? DC_WR_DELETE_COPY : DC_WR_COPY);
    if (v->claim.endangers_data)
        add_request(out, DC_KUBE_JSON_PATCH, dc_ref_of(DC_KUBE_PV, s->objects[i].old_pv),
                    dc_wr_volume_policy_patch(s->objects[i].old_pv, "Retain"));
    if (copied)
        add_step_requests(out, s, i, DC_WR_RESERVE);
    if (v->claim.is == DC_WR_OLD)
        add_step_requests(out, s, i, DC_WR_DELETE_OLD);
    if (v->claim.refilled)
        add_step_requests(out, s, i, DC_WR_ANNOTATE_DATA_VOLUME);
    add_data_volume(out, s, i);
}

/* The first dry run covers all groups, and each later one the current group. */
static bool is_in_dry_run(const struct dc_wr_volume *v, bool copied)
{
    return v->turn == DC_GROUP_CURRENT || (v->turn == DC_GROUP_LATER && !copied);
}

/* Returns the number of final PVCs, whose requests come last. */
static size_t add_dry_run(struct dc_outcome *out, const struct dc_wr_observation *s,
                          bool copied)
{
    size_t n = 0;

    add_definition(out, s);
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (is_in_dry_run(&s->volumes[i], copied))
            dry_run_volume(out, s, i, copied);
    if (s->observed.may_stop)
        dc_stop_workloads(&s->stop, out);
    if (s->observed.is_move && s->observed.undo.wanted && !s->undo)
        add_undo_snapshot(out, s);
    add_revisions(out, s, true);
    label_state_pvcs(out, s);
    /*
     * These names may still be in use. The dry run is useful anyway, because the API server
     * reports AlreadyExists only after all other checks pass.
     */
    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        if (!is_in_dry_run(&s->volumes[i], copied))
            continue;
        n++;
        add_step_requests(out, s, i, DC_WR_CREATE);
    }
    for (size_t i = 0; i < out->n_requests; i++)
        out->requests[i].dry_run = true;
    return n;
}

size_t dc_wr_add_requests(struct dc_outcome *out, const struct dc_wr_observation *s,
                          const struct dc_wr_plan *plan)
{
    size_t n_final = 0;

    if (plan->action == DC_WR_DRY_RUN)
        n_final = add_dry_run(out, s, plan->step == DC_WR_COMPLETE);
    else if (plan->action == DC_WR_STOP)
        dc_stop_workloads(&s->stop, out);
    else if (plan->action == DC_WR_START)
        dc_stop_start_workloads(&s->stop, out);
    else if (plan->action == DC_WR_CREATE_WORKLOAD || plan->action == DC_WR_UPDATE_WORKLOAD)
        add_definition(out, s);
    else if (plan->action == DC_WR_CREATE_REVISIONS || plan->action == DC_WR_OWN_REVISIONS)
        add_revisions(out, s, plan->action == DC_WR_OWN_REVISIONS);
    else if (plan->action == DC_WR_TAKE_UNDO)
        add_undo_snapshot(out, s);
    else if (plan->action == DC_WR_DROP_UNDO)
        dc_destroy(out, DC_KUBE_WORKLOADSNAPSHOT, s->undo, build_deletion_evidence(s->restore));
    else if (plan->action == DC_WR_LABEL_STATE)
        label_state_pvcs(out, s);
    else if (plan->action == DC_WR_CREATE_EMPTY_CLAIM)
        dc_create_claim(s->view, NULL,
                        dc_wr_build_missing_empty_claim(s->restore, s->related->claims), out);
    else
        for (size_t i = 0; i < s->observed.n_volumes; i++)
            add_volume_requests(out, s, i, plan);
    return plan->step == DC_WR_COMPLETE ? n_final : 0;
}
