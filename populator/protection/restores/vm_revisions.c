// SPDX-License-Identifier: Apache-2.0
/*
 * restores/vm_revisions.c - a restored VM's instance type and preference. See
 * ControllerRevision v1 in the Kubernetes API reference v1.36.
 */
#include "restores/objects.h"

#include <string.h>

#include "base/num.h"
#include "kube/resource.h"
#include "restores/definition.h"
#include "runtime/names.h"
#include "workloads/vm_spec.h"
#include "workloads/workload.h"

/* The name depends on the VM and the snapshot, so a repeated restore reuses the revision. */
static json_t *make_name(const json_t *status, const json_t *snapshot, const char *matcher)
{
    char vm[DC_LABEL_SIZE];

    return json_sprintf(
        "%s-%s-%s", dc_label_value(dc_json_text_or_empty(status, "workload.metadata.name"), vm),
        matcher, dc_json_text_or_empty(snapshot, "metadata.uid"));
}

static bool add_revision(json_t *status, const json_t *snapshot, const json_t *vm,
                         const char *matcher)
{
    json_t *wanted = json_object_get(dc_json_at(status, "workload.spec"), matcher);
    const json_t *recorded =
        dc_json_find(dc_json_at(snapshot, "status.revisions"), "of", matcher);
    const char *current = dc_workload_revision_name(vm, matcher);

    if (!wanted || (current && dc_json_text_is(recorded, "name", current)))
        return true;
    if (!recorded) {
        (void)json_object_del(wanted, "revisionName"); /* May be absent. */
        return true;
    }
    dc_autojson json_t *name = make_name(status, snapshot, matcher);
    dc_autojson json_t *revision = json_deep_copy(recorded);

    return json_object_set(wanted, "revisionName", name) == 0 &&
           json_object_set(revision, "name", name) == 0 &&
           dc_json_append(status, "revisions", dc_steal(revision));
}

bool dc_wr_add_revisions(json_t *status, const json_t *snapshot, const json_t *vm)
{
    for (size_t i = 0; i < DC_WORKLOAD_MATCHERS; i++)
        if (!add_revision(status, snapshot, vm, dc_workload_matcher(i)))
            return false;
    return true;
}

enum dc_wr_revisions dc_wr_revisions_state(const json_t *restore, const json_t *existing,
                                           const json_t *vm)
{
    enum dc_wr_revisions state = DC_WR_REVISIONS_DONE;
    const json_t *wanted;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.revisions"), i, wanted) {
        const json_t *revision =
            json_object_get(existing, dc_json_text_or_empty(wanted, "name"));

        if (!revision)
            return DC_WR_REVISIONS_MISSING;
        if (!json_equal(json_object_get(revision, "data"), json_object_get(wanted, "data")))
            return DC_WR_REVISIONS_FOREIGN;
        if (!dc_json_find(dc_json_at(revision, "metadata.ownerReferences"), "uid",
                          dc_json_text_or_empty(vm, "metadata.uid")))
            state = DC_WR_REVISIONS_UNOWNED;
    }
    return state;
}

json_t *dc_wr_build_revision(const json_t *restore, const json_t *revision)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_REVISION);

    return json_pack("{ss ss s{sO sO* so} sO si}", "apiVersion", r->api_version, "kind",
                     r->kind, "metadata", "name", json_object_get(revision, "name"), "labels",
                     json_object_get(revision, "labels"), "ownerReferences",
                     dc_wr_build_owner_references(restore), "data",
                     json_object_get(revision, "data"), "revision", 0);
}

/* --- After the restore --- */

/* KubeVirt updates the status at once, unless it is older than 1.5 or not running. */
#define UNPIN_S 600

enum { READING = 1 }; /* A value of view->step. */

struct unpin_state {
    bool is_done;
    uint64_t next_read_ms;
};

static bool has_created_revisions(const struct dc_runtime_config *config, const json_t *restore)
{
    (void)config;
    return dc_json_at(restore, "status.revisions") && dc_json_at(restore, "status.restoreTime");
}

/* Returns false once nothing is left to do. */
static bool unpin_revisions(const json_t *restore, const json_t *vm, struct dc_outcome *out)
{
    const json_t *revision;
    bool is_open = false;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.revisions"), i, revision) {
        const char *of = dc_json_text_or_empty(revision, "of");
        const enum dc_vm_pin pin =
            dc_vm_judge_pin(vm, of, dc_json_text_or_empty(revision, "name"),
                            json_object_get(revision, "labels"));

        if (pin == DC_VM_PIN_REMOVABLE)
            dc_merge(out, DC_KUBE_VIRTUALMACHINE, vm, dc_vm_build_unpin_patch(vm, of));
        is_open |= pin == DC_VM_PIN_REMOVABLE || pin == DC_VM_PIN_UNSEEN;
    }
    return is_open;
}

/* VMs are not watched, so this polls less and less often. */
static void reconcile_pins(struct dc_view *v, const json_t *restore, void *state,
                           struct dc_outcome *out)
{
    const int64_t age_s = v->wall_ms / 1000 - dc_time_s(restore, "status.restoreTime");
    struct unpin_state *s = state;

    if (v->step == READING && v->answers[0].answer != DC_KUBE_UNKNOWN)
        s->is_done = !unpin_revisions(restore, v->answers[0].body, out);
    if (s->is_done || age_s > UNPIN_S || out->n_requests > 0)
        return;
    if (v->now_ms < s->next_read_ms) {
        dc_wake_in(out, s->next_read_ms - v->now_ms);
        return;
    }
    s->next_read_ms = v->now_ms + (uint64_t)DC_MAX(age_s, 1) * 1000;
    out->step = READING;
    out->tolerates_4xx = true;
    dc_read(out, DC_KUBE_VIRTUALMACHINE, dc_namespace(restore),
            dc_json_text_or_empty(restore, "spec.target.name"));
}

const struct dc_reconciler dc_wr_unpin_reconciler = {
    .kind = DC_KUBE_WORKLOADRESTORE,
    .selects = has_created_revisions,
    .log_key = "restore",
    .state_size = sizeof(struct unpin_state),
    .reconcile = reconcile_pins,
};
