// SPDX-License-Identifier: Apache-2.0
/*
 * restores/write_definition.c - gives an existing workload its restored definition: the pod
 * template, or for a VM the whole spec except the run state.
 *
 * Kubernetes creates no ReplicaSet for a paused Deployment. So that is resumed while it has no
 * replicas, and paused again once it has the ReplicaSet. status.pause records the next step.
 *
 * The undo of a StatefulSet with a partitioned rollout writes two templates: first that of the
 * pods behind the partition, and then status.canaryTemplate together with the replicas, because
 * Kubernetes considers the rollout of zero replicas complete.
 */
#include "restores/definition.h"

#include <string.h>

#include "restores/objects.h"
#include "runtime/storage/storage_class.h"
#include "workloads/pod_revision.h"

#define LIFT      "Lift"
#define REINSTATE "Reinstate"

bool dc_wr_keeps_definition(const json_t *restore)
{
    return dc_json_at(restore, "status.operation") && dc_json_at(restore, "status.targetUID");
}

static bool has_template(const json_t *workload, const json_t *template)
{
    return json_equal(dc_json_at(workload, "spec.template"), template);
}

static bool has_canary(const struct dc_wr_observation *s)
{
    return s->observed.replacing && dc_json_int(s->workload, "spec.replicas") > 0 &&
           has_template(s->workload, dc_json_at(s->restore, "status.canaryTemplate"));
}

/* Once the definition has been written, differences come from admission webhooks. */
static bool is_written(const struct dc_wr_observation *s)
{
    const json_t *wanted = dc_json_at(s->restore, "status.workload");

    if (s->observed.memory->updated ||
        dc_annotation_equals(s->workload, DC_WR_LABEL_UID, dc_uid(s->restore)))
        return true;
    if (dc_workload_is_vm(wanted))
        return dc_wr_vm_has_spec(s->workload, wanted);
    return has_template(s->workload, dc_json_at(wanted, "spec.template")) || has_canary(s);
}

/* --- Waiting for Kubernetes --- */

/* With the strategy Recreate, the new ReplicaSet is created only when all old pods are gone. */
static bool has_replica_set(const json_t *deployment)
{
    return dc_is_generation_observed(deployment) &&
           (!dc_json_text_is(deployment, "spec.strategy.type", "Recreate") ||
            dc_json_int(deployment, "status.updatedReplicas") > 0 ||
            dc_json_int(deployment, "status.replicas") +
                    dc_json_int(deployment, "status.terminatingReplicas") ==
                0);
}

bool dc_wr_has_partition(const json_t *workload)
{
    return dc_json_int(workload, "spec.updateStrategy.rollingUpdate.partition") > 0;
}

/* Pods behind a partition get status.currentRevision, which changes only without such pods. */
static bool awaits_current_revision(const struct dc_wr_observation *s)
{
    return s->observed.replacing && dc_json_int(s->workload, "spec.replicas") == 0 &&
           dc_wr_has_partition(s->workload) && !dc_is_generation_observed(s->workload);
}

static bool lacks_canary(const struct dc_wr_observation *s)
{
    return s->observed.replacing && dc_json_at(s->restore, "status.canaryTemplate") &&
           dc_json_int(s->restore, "status.replicas") > 0 &&
           dc_json_int(s->workload, "spec.replicas") == 0;
}

/* Returns the value for status.pause, or "". */
static const char *find_pause_step(const struct dc_wr_observation *s)
{
    const char *recorded = dc_json_str(s->restore, "status.pause");
    const bool is_paused = dc_json_bool(s->workload, "spec.paused");

    if (!recorded || !s->observed.replacing)
        return is_paused ? LIFT : "";
    return !is_paused && is_written(s) && has_replica_set(s->workload) ? REINSTATE : recorded;
}

bool dc_wr_has_definition(const struct dc_wr_observation *s)
{
    const char *step = find_pause_step(s);

    return is_written(s) && !awaits_current_revision(s) && !lacks_canary(s) &&
           (!step[0] ||
            (strcmp(step, REINSTATE) == 0 && dc_json_bool(s->workload, "spec.paused")));
}

/* --- Requests --- */

static void add_canary(struct dc_kube_patch *p, const struct dc_wr_observation *s)
{
    dc_kube_patch_replace(p, json_deep_copy(dc_json_at(s->restore, "status.canaryTemplate")),
                          "spec", "template");
    dc_kube_patch_add(p, json_integer(dc_json_int(s->restore, "status.replicas")), "spec",
                      "replicas");
}

static json_t *build_patch(const struct dc_wr_observation *s, const char *step)
{
    const json_t *wanted = dc_json_at(s->restore, "status.workload");
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *body = NULL;

    if (dc_workload_is_vm(wanted))
        return dc_wr_build_vm_spec_patch(s->workload, wanted);
    dc_kube_patch_test_identity(&p, s->workload, false);
    if (!is_written(s))
        dc_kube_patch_replace(&p, json_deep_copy(dc_json_at(wanted, "spec.template")), "spec",
                              "template");
    else if (lacks_canary(s))
        add_canary(&p, s);
    if (step[0])
        dc_kube_patch_add(&p, json_boolean(strcmp(step, REINSTATE) == 0), "spec", "paused");
    (void)dc_kube_patch_take(&p, &body, &ignored);
    return body;
}

void dc_wr_write_definition(struct dc_outcome *out, struct dc_kube_ref target,
                            const struct dc_wr_observation *s)
{
    const char *step = find_pause_step(s);
    const bool is_paused = dc_json_bool(s->workload, "spec.paused");

    if (!is_written(s) || is_paused != (strcmp(step, REINSTATE) == 0) ||
        (lacks_canary(s) && !awaits_current_revision(s)))
        dc_add_request(out,
                       &(struct dc_kube_request){.verb = DC_KUBE_JSON_PATCH, .ref = target},
                       build_patch(s, step));
}

/* --- The status --- */

/* The undo snapshot is written when the pods are gone, and their revision may be gone too. */
bool dc_wr_tracks_running_template(const json_t *restore)
{
    return dc_json_text_is(restore, "status.phase", "InProgress") &&
           !dc_json_at(restore, "spec.move") && !dc_json_bool(restore, "status.stopped") &&
           !dc_json_bool(restore, "status.replacing");
}

static void record_running_template(json_t *status, const struct dc_wr_observation *s)
{
    const json_t *own = dc_json_at(s->workload, "spec.template");
    struct dc_running_revision running;

    if (!own || !dc_wr_tracks_running_template(s->restore))
        return;
    dc_workload_find_running_revision(s->workload, s->related->pods, s->related->revisions,
                                      &running);
    dc_autojson json_t *template = running.template;

    (void)json_object_del(status, "runningTemplate"); /* May be absent. */
    if (!json_equal(template, own))
        (void)json_object_set(status, "runningTemplate", template);
}

void dc_wr_record_definition_state(json_t *status, const struct dc_wr_observation *s)
{
    const char *step = find_pause_step(s);

    if (s->observed.phase != DC_WR_IN_PROGRESS || !s->stop.target)
        return;
    (void)json_object_del(status, "pause"); /* May be absent. */
    record_running_template(status, s);
    if (step[0] && !dc_wr_keeps_definition(s->restore))
        (void)dc_json_put(status, "pause", json_string(step));
}

bool dc_wr_replaces_staged_template(const json_t *restore)
{
    return dc_json_at(restore, "status.runningTemplate") && !dc_wr_keeps_definition(restore);
}

void dc_wr_record_canary(json_t *undo_status, const struct dc_wr_observation *s)
{
    if (dc_wr_replaces_staged_template(s->restore) && dc_wr_has_partition(s->workload))
        (void)json_object_set(undo_status, "canaryTemplate",
                              dc_json_at(s->workload, "spec.template"));
}

json_t *dc_wr_record_previous_workload(const struct dc_wr_observation *s)
{
    dc_autojson json_t *workload = dc_wr_copy_with_valid_claims(s->workload);
    json_t *template = dc_json_at(s->restore, "status.runningTemplate");

    if (template)
        (void)json_object_set(json_object_get(workload, "spec"), "template", template);
    return dc_ws_record_workload(workload);
}
