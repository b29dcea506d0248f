// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/worker_pod.c - manages the worker pod that reads a volume when no node agent
 * can.
 *
 * The pod runs in Decant's namespace, where users cannot read its TLS key. It therefore needs a
 * second PV for the same storage, a PVC there and a certificate, which are created in that
 * order and deleted in reverse. They are named after the volume's ID and labelled with
 * DC_LABEL_EXPORT_UID.
 *
 * Where a duplicate PV is not permitted, the PVC is a placeholder, and the pod reads a restored
 * snapshot (see shared/volumes/device_clone.h) or from a reader pod (see reader_pod.c).
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "exports/bucket_layout.h"
#include "exports/reader/route.h"
#include "exports/reader/validity.h"
#include "plan/plan.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/new_claim.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/permitted_routes.h"
#include "shared/worker_pod/worker_launch.h"

/* How often to check whether cloning a block device has timed out. */
#define CLONE_MS 5000u

/* Returns the export generation for a new pod. */
static int64_t get_next_generation(const struct dc_ex_observed *o)
{
    return o->node[0] ? o->generation : o->generation + 1;
}

/* --- Observing --- */

/* The pod is created right after its PVC, so the scheduler often sees that PVC unbound. */
static bool is_awaiting_binding(const struct dc_worker_report *report)
{
    /* Not our text: the scheduler uses the same reason for every cause. */
    return report->state == DC_WORKER_WAITS &&
           strstr(report->message, "unbound immediate PersistentVolumeClaims");
}

static void observe_pod(struct dc_view *v, struct dc_ex_volume *volume)
{
    const json_t *pod = volume->worker.pod;
    struct dc_ex_worker *w = &volume->observed.worker;
    struct dc_worker_report *report = &volume->worker.report;

    dc_inspect_worker(v, pod, dc_worker_template(v), report);
    w->state = report->state;
    w->outdated = report->outdated || volume->memory->doubts_worker;
    w->reason = is_awaiting_binding(report) ? "" : report->reason;
    w->message = report->message;
    w->deleting = dc_json_is_deleting(pod);
    w->generation = dc_worker_generation(pod);
    w->node = dc_json_text_or_empty(pod, "spec.nodeName");
    volume->observed.agent_ready = dc_worker_pod_runs(pod, &volume->agent);
}

void dc_ex_find_worker_objects(struct dc_view *v, struct dc_ex_volume *volume)
{
    struct dc_ex_worker *w = &volume->observed.worker;
    char second[sizeof DC_DUPLICATE_PV_PREFIX + DC_EX_ID_SIZE];

    (void)snprintf(second, sizeof second, DC_DUPLICATE_PV_PREFIX "%s", volume->id);
    volume->worker.pod = dc_view_get(v, DC_KUBE_POD, v->config->volumes_ns, volume->id);
    volume->worker.claim = dc_view_get(v, DC_KUBE_PVC, v->config->volumes_ns, volume->id);
    volume->worker.volume = dc_view_get(v, DC_KUBE_PV, NULL, second);
    if (dc_is_kept_duplicate(volume->worker.volume))
        volume->worker.volume = NULL;
    volume->reader = dc_reader_observe(v, volume->worker.claim);
    const json_t *const all[] = {volume->worker.pod, volume->worker.claim,
                                 volume->worker.volume};

    for (size_t i = 0; i < DC_LEN(all); i++) {
        w->remains = w->remains || all[i];
        w->removable = w->removable || (all[i] && !dc_json_is_deleting(all[i]));
    }
}

void dc_ex_observe_worker(struct dc_view *v, struct dc_ex_volume *volume)
{
    const json_t *clone = dc_device_clone_find(v, volume->worker.claim);
    const bool has_copy = clone || dc_device_snapshot_find(v, volume->worker.claim);
    struct dc_ex_worker *w = &volume->observed.worker;
    struct dc_ex_memory *m = volume->memory;

    m->doubts_worker = m->doubts_worker && (has_copy || volume->worker.pod);
    w->state = DC_WORKER_NONE;
    w->node = w->reason = w->message = "";
    w->stale = w->stale || (m->doubts_worker && has_copy) ||
               (w->wanted && dc_ex_is_worker_stale(v, volume));
    w->awaits_clone = (clone || volume->route == DC_EX_BY_SNAPSHOT) &&
                      !dc_json_text_is(clone, "status.phase", "Bound");
    if (volume->worker.pod)
        observe_pod(v, volume);
}

/* --- Creating --- */

/* After a failed request, the launch begins again. */
static enum dc_launch_step get_completed_step(const struct dc_view *v)
{
    const enum dc_kube_answer answer = v->n_answers > 0 ? v->answers->answer : DC_KUBE_UNKNOWN;

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_EXISTS)
        return DC_LAUNCH_NONE;
    if (v->step == DC_EX_STEP_AUTHORITY)
        return DC_LAUNCH_READ_AUTHORITY;
    return v->step == DC_EX_STEP_WORKER_SECRET ? DC_LAUNCH_CREATE_SECRET : DC_LAUNCH_NONE;
}

/* `claim` is the name of the PVC that the pod mounts, or NULL if it has a reader pod. */
static int create_pod(struct dc_view *v, struct dc_ex_volume *volume, const char *claim,
                      struct dc_outcome *out, struct dc_err *err)
{
    static const int steps[] = {[DC_LAUNCH_READ_AUTHORITY] = DC_EX_STEP_AUTHORITY,
                                [DC_LAUNCH_CREATE_SECRET] = DC_EX_STEP_WORKER_SECRET,
                                [DC_LAUNCH_CREATE_POD] = DC_EX_STEP_WORKER};
    const struct dc_worker_spec spec = {
        .template = dc_worker_template(v),
        .temporary_pvc = volume->worker.claim,
        .generation = get_next_generation(&volume->observed),
        .source_pv = claim ? volume->volume : NULL,
        .source_claim = claim,
        .replays_journal =
            claim && (volume->route == DC_EX_BY_SNAPSHOT || dc_ex_needs_journal_replay(volume)),
        .serves_source = true,
        .serves_volume_export = true};
    const enum dc_launch_step step =
        dc_launch_worker(v, &spec, get_completed_step(v), out, err);

    if (step == DC_LAUNCH_NONE)
        return -1;
    if (step == DC_LAUNCH_CREATE_POD)
        volume->memory->silent_s = 0;
    out->step = steps[step];
    return 0;
}

/* Creates the worker pod, after first cloning the block device if that is needed. */
static int create_pod_with_volume(struct dc_view *v, struct dc_ex_volume *volume,
                                  struct dc_outcome *out, struct dc_err *err)
{
    const bool is_placeholder = dc_placeholder_get_origin(volume->worker.claim) != NULL;
    /* A temporary PVC needs no clone, because no user pod will share its device. */
    const struct dc_device_clone_spec spec = {
        .view = v,
        .claim = volume->worker.claim,
        .volume = volume->snapshot[0] && !is_placeholder ? NULL : volume->volume,
        .generation = get_next_generation(&volume->observed)};
    const enum dc_device_clone_step step = dc_device_clone_next(&spec);
    char name[DC_DEVICE_CLONE_NAME_SIZE];

    if (step == DC_DEVICE_CLONE_WAIT) {
        dc_wake_in(out, CLONE_MS);
        return 0;
    }
    if (step == DC_DEVICE_CLONE_REFUSED && is_placeholder) {
        volume->memory->snapshot_failed = true;
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "the driver has not taken or restored a snapshot of PVC %s: %.300s",
                       volume->observed.claim, dc_device_clone_problem(&spec));
    }
    if (step == DC_DEVICE_CLONE_REFUSED && !dc_ex_must_share_device(volume->memory)) {
        volume->memory->device_clone_failed = true;
        dc_wake_in(out, CLONE_MS);
        return 0;
    }
    if (step == DC_DEVICE_CLONE_REFUSED)
        dc_add_event(out, DC_KUBE_WARNING, "DeviceShared", DC_PLAN_DEVICE_SHARED,
                     volume->observed.claim, dc_device_clone_problem(&spec));
    if (step != DC_DEVICE_CLONE_CREATE && step != DC_DEVICE_CLONE_BIND)
        return create_pod(v, volume, dc_device_clone_choose(&spec, name), out, err);
    out->step = DC_EX_STEP_WORKER;
    dc_device_clone_advance(&spec, out);
    return 0;
}

static int create_next_worker_object(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                                     struct dc_outcome *out, struct dc_err *err)
{
    const struct dc_duplicate_pv_request request = {
        .spec = {.origin = volume->volume,
                 .volumes_ns = x->view->config->volumes_ns,
                 .claim = volume->id,
                 .label = DC_LABEL_EXPORT_UID,
                 .value = dc_uid(x->object),
                 .is_established =
                     volume->kept_route || volume->memory->route == DC_EX_BY_DUPLICATE},
        .volume = volume->worker.volume,
        .user = volume->claim,
        .labels_claim = true,
        .is_placeholder = volume->route != DC_EX_BY_DUPLICATE};

    if (volume->worker.claim && !volume->observed.reader.wanted)
        return create_pod_with_volume(x->view, volume, out, err);
    if (volume->observed.reader.is_requested)
        return create_pod(x->view, volume, NULL, out, err);
    if (volume->worker.claim)
        dc_ex_request_reader(x->view, volume, out);
    else if (dc_launch_duplicate_pv(x->view, &request, out, err) != 0)
        return -1;
    out->step = DC_EX_STEP_WORKER;
    return 0;
}

void dc_ex_create_worker(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                         struct dc_outcome *out)
{
    const struct dc_ex_context *c = x->view->context;
    struct dc_err err = {0};

    if (!volume->observed.worker.remains && volume->observed.generation == 0)
        dc_report_untested_storage(x->view, c->settings, volume->volume, NULL, out);
    if (create_next_worker_object(x, volume, out, &err) != 0)
        dc_ex_fail_step(&volume->memory->failure, x->view, "WorkerRefused", err.msg, out);
}

/* --- Deleting --- */

void dc_ex_remove_worker_object(struct dc_view *v, enum dc_kube_kind kind, const json_t *object,
                                struct dc_outcome *out)
{
    if (kind == DC_KUBE_PV)
        dc_duplicate_pv_remove(v, object, dc_working_copy(v, v->key), out);
    else if (!dc_claim_shields_volume(v, object))
        dc_destroy(out, kind, object, dc_working_copy(v, v->key));
}

void dc_ex_delete_worker(struct dc_view *v, struct dc_ex_volume *volume, struct dc_outcome *out)
{
    /* The deletion order. Kubernetes keeps the PVC and PV until they are unused. */
    static const enum dc_kube_kind kinds[] = {DC_KUBE_POD, DC_KUBE_PVC, DC_KUBE_PV};
    const json_t *const all[] = {volume->worker.pod, volume->worker.claim,
                                 volume->worker.volume};
    const struct dc_ex_worker *w = &volume->observed.worker;

    /* Back off, because the next pod may fail in the same way. */
    if (volume->plan.action == DC_EX_REPLACE_POD && w->state == DC_WORKER_ENDED)
        dc_ex_record_failure(&volume->memory->failure, v, w->reason, w->message);
    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (all[i] && !dc_json_is_deleting(all[i])) {
            dc_ex_remove_worker_object(v, kinds[i], all[i], out);
            return;
        }
}
