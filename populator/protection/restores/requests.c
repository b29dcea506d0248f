// SPDX-License-Identifier: Apache-2.0
/* restores/requests.c - see requests.h. */
#include "restores/requests.h"

#include "restores/begin.h"
#include "restores/machine.h"
#include "restores/machine_storage.h"
#include "restores/objects.h"
#include "restores/revisions.h"

/* In one go. A machine has one such claim, or two. */
#define OTHER_STATES 16

static void add_request(struct dc_wr_requests *r, enum dc_kube_verb verb,
                        struct dc_kube_ref ref, json_t *body)
{
    if (json_array_append_new(r->bodies, body) != 0)
        body = NULL; /* there is none, or it is freed */
    if (r->n < DC_WR_REQUESTS)
        r->all[r->n++] = (struct dc_kube_request){.verb = verb, .ref = ref, .body = body};
}

static struct dc_kube_ref make_ref(enum dc_kube_kind kind, const json_t *object)
{
    return (struct dc_kube_ref){kind, dc_json_str(object, "metadata.namespace"),
                                dc_json_str(object, "metadata.name"), NULL};
}

static void add_create(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                       enum dc_kube_kind kind, json_t *body)
{
    add_request(
        r, DC_KUBE_CREATE,
        (struct dc_kube_ref){kind, dc_json_str(s->restore, "metadata.namespace"), NULL, NULL},
        body);
}

/* Only as it was seen: it may have been bound since. */
static void add_delete_claim(struct dc_wr_requests *r, const json_t *claim)
{
    add_request(r, DC_KUBE_DELETE, make_ref(DC_KUBE_PVC, claim), NULL);
    r->all[r->n - 1].uid = dc_json_str(claim, "metadata.uid");
    r->all[r->n - 1].resource_version = dc_json_str(claim, "metadata.resourceVersion");
}

/* --- Volumes --- */

static json_t *make_volume_patch(const json_t *restore, const struct dc_wr_objects *x,
                                 enum dc_wr_step step)
{
    if (step == DC_WR_RESERVE)
        return dc_wr_volume_reserve_patch(restore, x->volume, x->pv);
    if (step == DC_WR_DROP)
        return dc_wr_volume_drop_patch(restore, x->volume, x->pv);
    return dc_wr_volume_policy_patch(
        x->pv,
        step == DC_WR_KEEP ? "Retain" : dc_json_text_or_empty(x->volume, "reclaimPolicy"));
}

/* What one volume needs for its step, which is none that waits. */
static void add_step(struct dc_wr_requests *r, const struct dc_wr_observation *s, size_t i,
                     enum dc_wr_step step)
{
    const struct dc_wr_objects *x = &s->objects[i];

    if (step == DC_WR_COPY) {
        add_create(r, s, DC_KUBE_CLONE, dc_wr_clone_make(s->restore, x->volume));
        if (!x->copy)
            add_create(r, s, DC_KUBE_PVC, dc_wr_copy_make(s->restore, x->volume));
    } else if (step == DC_WR_MARK_DATA_VOLUME) {
        add_request(r, DC_KUBE_MERGE_PATCH, make_ref(DC_KUBE_DATAVOLUME, x->data_volume),
                    dc_wr_data_volume_patch(x->data_volume));
    } else if (step == DC_WR_DELETE_OLD || step == DC_WR_DELETE_COPY) {
        add_delete_claim(r, step == DC_WR_DELETE_OLD ? x->claim : x->copy);
    } else if (step == DC_WR_CREATE) {
        add_create(r, s, DC_KUBE_PVC, dc_wr_claim_make(s->restore, x->volume));
    } else {
        add_request(r, DC_KUBE_JSON_PATCH, make_ref(DC_KUBE_PV, x->pv),
                    make_volume_patch(s->restore, x, step));
    }
}

static void add_data_volume(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                            size_t i)
{
    if (dc_wr_lacks_data_volume(s, i))
        add_create(r, s, DC_KUBE_DATAVOLUME,
                   dc_wr_data_volume_make(
                       dc_wr_find_data_volume_template(s->restore, s->objects[i].volume)));
}

static void add_for_volume(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                           size_t i, const struct dc_wr_plan *plan)
{
    const struct dc_wr_objects *x = &s->objects[i];
    const struct dc_wr_volume *v = &s->volumes[i];

    if (plan->action == DC_WR_STEP && dc_wr_next_step(&s->observed, i) == plan->step)
        add_step(r, s, i, plan->step);
    else if (plan->action == DC_WR_DISCARD && v->copy.exists && !v->copy.deleting)
        add_delete_claim(r, x->copy);
    else if (plan->action == DC_WR_CREATE_DATA_VOLUMES)
        add_data_volume(r, s, i);
    else if (plan->action == DC_WR_OWN_STATE && dc_wr_is_unowned_state(x->claim, s->workload))
        add_request(r, DC_KUBE_MERGE_PATCH, make_ref(DC_KUBE_PVC, x->claim),
                    dc_wr_machine_owner_patch(s->workload, x->claim));
}

/* --- The workload --- */

static struct dc_kube_ref make_target_ref(const struct dc_wr_observation *s)
{
    enum dc_kube_kind kind = DC_KUBE_PVC;

    (void)dc_wr_workload_kind(s->restore, &kind);
    return make_ref(kind, s->workload);
}

/* whenScaled: Delete is lifted with the stop, and comes back with the start. */
static void add_run_request(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                            bool starts)
{
    const struct dc_wr_observed *o = &s->observed;
    const char *strategy = dc_json_text_or_empty(s->restore, "status.runStrategy");
    int64_t replicas = o->replicas > o->wanted ? o->replicas : o->wanted;
    struct dc_kube_ref ref = make_target_ref(s);
    const char *when_scaled = NULL;

    if (ref.kind == DC_KUBE_VIRTUALMACHINE) {
        add_request(r, DC_KUBE_JSON_PATCH, ref,
                    dc_wr_machine_run_patch(s->workload, starts ? strategy : DC_WR_HALTED));
        return;
    }
    if (starts ? o->deletes_claims.was : o->deletes_claims.is)
        when_scaled = starts ? "Delete" : "Retain";
    else
        ref.subresource = "scale";
    add_request(r, DC_KUBE_MERGE_PATCH, ref,
                dc_wr_scale_patch(s->workload, starts ? replicas : 0, when_scaled));
}

static void add_definition(struct dc_wr_requests *r, const struct dc_wr_observation *s)
{
    const json_t *wanted = dc_json_at(s->restore, "status.workload");
    struct dc_kube_ref ref = make_target_ref(s);

    if (s->observed.workload == DC_WR_MISSING || s->observed.workload == DC_WR_DELETING)
        add_create(r, s, ref.kind, dc_wr_workload_make(s->restore));
    else if (s->observed.workload == DC_WR_DIFFERENT)
        add_request(r, DC_KUBE_JSON_PATCH, ref,
                    ref.kind == DC_KUBE_VIRTUALMACHINE
                        ? dc_wr_machine_define_patch(s->workload, wanted)
                        : dc_wr_template_patch(s->restore, s->workload));
}

static void add_revisions(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                          bool owns)
{
    const json_t *wanted;
    size_t i;

    json_array_foreach (dc_json_at(s->restore, "status.revisions"), i, wanted) {
        const json_t *revision = json_object_get(json_object_get(s->found, "revisions"),
                                                 dc_json_text_or_empty(wanted, "name"));

        if (!revision && !owns)
            add_create(r, s, DC_KUBE_REVISION, dc_wr_revision_make(s->restore, wanted));
        else if (revision && owns && s->workload)
            add_request(r, DC_KUBE_MERGE_PATCH, make_ref(DC_KUBE_REVISION, revision),
                        dc_wr_machine_owner_patch(s->workload, revision));
    }
}

static void add_other_states(struct dc_wr_requests *r, const struct dc_wr_observation *s)
{
    const json_t *claim;
    size_t i, n = 0;

    json_array_foreach (json_object_get(s->found, "claims"), i, claim)
        if (dc_wr_is_other_state(s->restore, claim) && n++ < OTHER_STATES)
            add_request(r, DC_KUBE_MERGE_PATCH, make_ref(DC_KUBE_PVC, claim),
                        dc_wr_state_unlabel_patch(claim));
}

/* --- The dry run --- */

static void try_volume(struct dc_wr_requests *r, const struct dc_wr_observation *s, size_t i,
                       bool copied)
{
    const struct dc_wr_volume *v = &s->volumes[i];

    add_step(r, s, i, copied ? DC_WR_DELETE_COPY : DC_WR_COPY);
    if (copied)
        add_step(r, s, i, DC_WR_RESERVE);
    if (v->claim.is == DC_WR_OLD)
        add_step(r, s, i, DC_WR_DELETE_OLD);
    if (v->claim.refilled)
        add_step(r, s, i, DC_WR_MARK_DATA_VOLUME);
    add_data_volume(r, s, i);
}

static void add_dry_run(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                        bool copied)
{
    add_definition(r, s);
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        try_volume(r, s, i, copied);
    if (s->observed.stops && s->observed.replicas > 0)
        add_run_request(r, s, false);
    add_revisions(r, s, true);
    add_other_states(r, s);
    /* Their names may be taken: the API server says so only when all else is accepted. */
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        add_step(r, s, i, DC_WR_CREATE);
    r->n_surplus = copied ? s->observed.n_volumes : 0;
    for (size_t i = 0; i < r->n; i++)
        r->all[i].dry_run = true;
}

void dc_wr_requests_init(struct dc_wr_requests *r, const struct dc_wr_observation *s,
                         const struct dc_wr_plan *plan)
{
    r->bodies = json_array();
    r->n = r->n_surplus = 0;
    if (plan->action == DC_WR_TRY)
        add_dry_run(r, s, plan->step == DC_WR_COMPLETE);
    else if (plan->action == DC_WR_STOP || plan->action == DC_WR_START)
        add_run_request(r, s, plan->action == DC_WR_START);
    else if (plan->action == DC_WR_CREATE_WORKLOAD || plan->action == DC_WR_UPDATE_WORKLOAD)
        add_definition(r, s);
    else if (plan->action == DC_WR_CREATE_REVISIONS || plan->action == DC_WR_OWN_REVISIONS)
        add_revisions(r, s, plan->action == DC_WR_OWN_REVISIONS);
    else if (plan->action == DC_WR_UNLABEL_STATE)
        add_other_states(r, s);
    else
        for (size_t i = 0; i < s->observed.n_volumes; i++)
            add_for_volume(r, s, i, plan);
}

void dc_wr_requests_done(struct dc_wr_requests *r)
{
    json_decref(r->bodies);
    r->bodies = NULL;
}
