// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/volume.c - observes an export's volumes, and picks the next one to act on.
 * Field names are defined in deploy/crds/volumeexports.yaml.
 */
#include "exports/reader/volume.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "exports/bucket_layout.h"
#include "exports/reader/validity.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/storage_class.h"
#include "shared/source_spec/credentials.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/read_lock.h"

/* --- The PVC --- */

static enum dc_fill_mode get_mode(struct dc_view *v, const json_t *volume)
{
    const struct dc_ex_context *c = v->context;

    return dc_fill_mode_of(v, c->settings, dc_json_text_or_empty(volume, "spec.csi.driver"),
                           dc_class_of(v, volume));
}

/* Returns why the driver needs a worker pod, or NULL if a node agent can read the volume. */
static const char *find_obstacle(struct dc_view *v, const struct dc_ex_volume *volume)
{
    const enum dc_fill_mode mode = get_mode(v, volume->volume);
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    if (mode == DC_MODE_WORKER)
        return "is not enabled for direct mode";
    if (mode == DC_MODE_KNOWN && volume->memory->refused)
        return "has rejected the node agent";
    if (dc_attach_needed(v, volume->volume) && !volume->forbids_duplicates)
        return "requires VolumeAttachments";
    return dc_add_volume_secret_refs(volume->volume, true, needs, 0) > 0 ? "needs Secrets"
                                                                         : NULL;
}

static const char *explain_no_snapshot(struct dc_view *v, const struct dc_ex_volume *volume)
{
    return dc_worker_template(v) ? dc_device_clone_explain_no_snapshot(v, volume->volume)
                                 : "there is no PodTemplate " DC_WORKER_TEMPLATE
                                   " to read a snapshot";
}

/* Returns why no agent can read a volume whose driver forbids duplicate PVs, or NULL. */
static const char *explain_no_agent(struct dc_view *v, const struct dc_ex_volume *volume)
{
    const struct dc_ex_context *c = v->context;
    const char *driver = dc_json_text_or_empty(volume->volume, "spec.csi.driver");
    const char *obstacle = find_obstacle(v, volume);
    const struct dc_node_requirements needs = {.driver = driver,
                                               .bundle = dc_get_driver_bundle(v, driver),
                                               .volume = volume->volume,
                                               .after = ""};

    if (obstacle)
        return obstacle;
    if (dc_attach_needed(v, volume->volume) && dc_work_runtime(c->work)->lacks_read_fence)
        return "needs the missing admission policy " DC_READ_FENCE_POLICY;
    /* Without a snapshot to fall back to, the export waits for an agent. */
    return dc_choose_node(v, &needs)[0] || explain_no_snapshot(v, volume) ? NULL
                                                                          : "has no agent";
}

/*
 * Attaching a volume for an agent keeps pods away from it, so a user's PVC is better read
 * through a snapshot. No pod needs a PVC that is itself a copy.
 */
static void choose_reader_without_duplicate(struct dc_view *v, struct dc_ex_volume *volume)
{
    const char *no_agent = explain_no_agent(v, volume),
               *no_snapshot = explain_no_snapshot(v, volume);
    const bool prefers_snapshot = dc_attach_needed(v, volume->volume) && !volume->snapshot[0] &&
                                  !volume->copy_name && !volume->memory->snapshot_failed;

    volume->observed.worker.wanted = !no_snapshot && (no_agent || prefers_snapshot);
    if (no_agent && no_snapshot)
        (void)snprintf(
            volume->unsupported, sizeof volume->unsupported,
            "its driver does not allow a duplicate PV, %s, and no agent can read it because "
            "the driver %s. See deploy/docs/reference/storage.md#duplicate-pvs",
            no_snapshot, no_agent);
}

/* Decides between a node agent and a worker pod. */
static void observe_driver(struct dc_view *v, struct dc_ex_volume *volume)
{
    const char *driver = dc_json_str(volume->volume, "spec.csi.driver");
    const char *obstacle = find_obstacle(v, volume);

    volume->observed.worker.wanted = obstacle != NULL;
    if (obstacle && !dc_worker_template(v))
        (void)snprintf(volume->unsupported, sizeof volume->unsupported,
                       "its driver %.64s %s, and there is no PodTemplate " DC_WORKER_TEMPLATE
                       " for a worker pod: an administrator has to install it",
                       driver ? driver : "without CSI", obstacle);
}

static void observe_claim(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    const char *ns = dc_namespace(x->object);
    const bool copies = !dc_ex_has_pvc_source(x->object) && !volume->copy_name;
    struct dc_ex_observed *o = &volume->observed;

    o->claim = copies ? volume->id : volume->copy_name ? volume->copy_name : volume->name;
    if (copies)
        (void)snprintf(volume->snapshot, sizeof volume->snapshot, "%s %s",
                       dc_json_text_or_empty(x->object, "spec.source.kind"),
                       dc_ex_source_name(x->object));
    volume->claim = volume->name[0] ? dc_view_get(x->view, DC_KUBE_PVC, ns, o->claim) : NULL;
    if (volume->copy_uid && strcmp(volume->copy_uid, dc_uid(volume->claim)) != 0)
        volume->claim = NULL;
    volume->volume =
        dc_view_get(x->view, DC_KUBE_PV, NULL, dc_json_str(volume->claim, "spec.volumeName"));
    dc_ex_judge_claim(x, volume);
    if (copies && !o->exists)
        dc_ex_observe_copy(x, volume);
    else if (copies && !o->bound)
        dc_ex_observe_fill(x->view, volume);
    if (!o->bound)
        return;
    volume->forbids_duplicates = dc_volume_forbids_duplicates(x->view, volume->volume);
    if (volume->forbids_duplicates)
        choose_reader_without_duplicate(x->view, volume);
    else
        observe_driver(x->view, volume);
    if (copies && !dc_ex_is_filled_copy(volume))
        (void)snprintf(volume->unsupported, sizeof volume->unsupported,
                       "it has a volume that was not populated from the snapshot; delete the "
                       "PVC, and Decant creates it again");
    o->user = dc_name(dc_find_pod_using_claim(x->view, ns, o->claim, false));
}

/* --- Choosing the reader --- */

static void observe_server(struct dc_view *v, const json_t *server, struct dc_ex_volume *volume)
{
    const char *driver = dc_json_text_or_empty(volume->volume, "spec.csi.driver");
    const struct dc_ex_memory *m = volume->memory;
    struct dc_ex_observed *o = &volume->observed;

    o->node = dc_json_text_or_empty(server, "node");
    volume->bundle =
        o->node[0] ? dc_json_text_or_empty(server, "bundle") : dc_get_driver_bundle(v, driver);
    o->agents = dc_describe_agents(v, volume->bundle);
    o->generation = dc_json_int(server, "generation");
    o->served = m->generation == o->generation ? m->served : DC_EX_UNKNOWN;
    o->outdated = m->generation == o->generation &&
                  (m->outdated || m->used == o->generation || o->is_broken_view);
    o->silence = m->silent_s != 0 && m->silence[0] ? m->silence : NULL;
    /* Do not switch between agent and worker pod once reading has begun. */
    if (o->node[0])
        o->worker.wanted = dc_json_str(server, "worker") != NULL;
    dc_ex_observe_worker(v, volume);
    if (o->worker.wanted)
        return;
    if (o->node[0]) {
        o->agent_ready = dc_find_agent_on_node(v, volume->bundle, o->node, &volume->agent);
        o->node_gone = dc_node_is_gone(dc_view_get(v, DC_KUBE_NODE, NULL, o->node)) ||
                       dc_bundle_is_retired(v, volume->bundle, driver);
        return;
    }
    if (!o->bound || o->unsupported[0])
        return;
    const struct dc_node_requirements needs = {.driver = driver,
                                               .bundle = volume->bundle,
                                               .volume = volume->volume,
                                               .after = m->failed_node,
                                               .spread = m->failed_node[0] ? NULL : volume->id};
    o->choice = dc_choose_node(v, &needs);
    /*
     * As with imports, fall back to a worker pod unless the driver is explicitly configured for
     * direct mode.
     */
    o->worker.wanted = !o->choice[0] && !volume->forbids_duplicates &&
                       get_mode(v, volume->volume) != DC_MODE_LISTED && dc_worker_template(v);
    /* A chosen agent is always ready. */
    if (o->choice[0])
        (void)dc_find_agent_on_node(v, volume->bundle, o->choice, &volume->agent);
}

static void observe_read_lock(struct dc_view *v, struct dc_ex_volume *volume)
{
    const struct dc_ex_context *c = v->context;
    struct dc_ex_observed *o = &volume->observed;
    const struct dc_read_lock_request request = {o->worker.wanted ? NULL : volume->volume,
                                                 volume->id, o->node, o->generation};

    o->read_lock = dc_read_lock_observe(v, &request);
    /* The volume will not be attached, so choose the reader again. */
    if (o->read_lock.state == DC_READ_LOCK_ATTACHING &&
        dc_work_runtime(c->work)->lacks_read_fence)
        o->outdated = true;
}

/* --- All volumes --- */

static void identify_volume(const struct dc_ex_export *x, unsigned index,
                            struct dc_ex_volume *volume)
{
    const json_t *server = dc_ex_get_server_status(x->object, index);
    const json_t *entry =
        server ? server : json_array_get(dc_json_at(x->snapshot, "status.volumes"), index);

    volume->name = dc_ex_has_workload_source(x->object)
                       ? dc_json_text_or_empty(entry, server ? "volume" : "claimName")
                       : dc_ex_source_name(x->object);
    volume->copy_name = dc_json_str(entry, "copyName");
    volume->copy_uid = dc_json_str(entry, "copyUID");
}

static void observe_volume(const struct dc_ex_export *x, unsigned index)
{
    struct dc_ex_volume *volume = &x->volumes[index];
    struct dc_ex_memory *m = &x->memories->all[index];

    identify_volume(x, index, volume);
    volume->memory = m;
    volume->observed = (struct dc_ex_observed){.now_s = dc_ex_now(x->view),
                                               .snapshot = volume->snapshot,
                                               .obstacle = "",
                                               .copy_trouble = "",
                                               .obstacle_text = volume->obstacle,
                                               .unsupported = volume->unsupported,
                                               .user = "",
                                               .choice = "",
                                               .asked_s = m->asked_s,
                                               .failure = m->failure.reason,
                                               .failure_text = m->failure.text,
                                               .retry_s = m->failure.retry_s};
    (void)dc_ex_volume_id(x->object, index, volume->id);
    observe_claim(x, volume);
    observe_server(x->view, dc_ex_get_server_status(x->object, index), volume);
    observe_read_lock(x->view, volume);
    /*
     * Data from a snapshot mount that lost its source volume stays invalid, even after the PVC
     * has been replaced.
     */
    if (volume->observed.is_broken_view)
        m->used = volume->observed.generation;
}

bool dc_ex_observe(struct dc_view *v, const json_t *export, struct dc_ex_memories *memories,
                   struct dc_ex_export *ret, struct dc_outcome *out)
{
    const json_t *snapshot = dc_ex_find_workload(v, export);
    size_t n = json_array_size(dc_json_at(export, "status.servers"));

    if (n == 0)
        n = DC_MAX(json_array_size(dc_json_at(snapshot, "status.volumes")), 1u);
    if (memories->n != n) {
        free(memories->all);
        *memories = (struct dc_ex_memories){.all = calloc(n, sizeof *memories->all)};
        memories->n = memories->all ? (unsigned)n : 0;
        /*
         * Restart a push in progress: a pod may have written to the PVC while the controller
         * was down.
         */
        if (memories->all && dc_ex_has_pvc_source(export) && dc_ex_destination(export))
            memories->all[0].used =
                dc_json_int(dc_ex_get_server_status(export, 0), "generation");
    }
    *ret = (struct dc_ex_export){.view = v,
                                 .object = export,
                                 .snapshot = snapshot,
                                 .memories = memories,
                                 .volumes = calloc(n, sizeof *ret->volumes),
                                 .n = memories->n};
    if (!memories->all || !ret->volumes) {
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "VolumeExport %s", v->key);
        return false;
    }
    for (unsigned i = 0; i < n; i++)
        observe_volume(ret, i);
    return true;
}

void dc_ex_export_done(struct dc_ex_export *x)
{
    free(x->volumes);
}

/* --- Choosing the next action --- */

bool dc_ex_has_unknown_volume(const struct dc_ex_export *x)
{
    for (unsigned i = 0; i < x->n; i++)
        if (x->volumes[i].plan.unknown)
            return true;
    return false;
}

struct dc_ex_volume *dc_ex_pick_next_volume(struct dc_ex_export *x, struct dc_outcome *out)
{
    const bool unknown = dc_ex_has_unknown_volume(x);
    /* The responses to these steps must be used by the same volume, in this reconcile. */
    const bool goes_on =
        x->view->step == DC_EX_STEP_AUTHORITY || x->view->step == DC_EX_STEP_WORKER_SECRET;
    const unsigned first = x->memories->turn + (goes_on ? 0 : 1);

    for (unsigned i = 0; i < x->n; i++) {
        struct dc_ex_volume *volume = &x->volumes[(first + i) % x->n];

        if (volume->plan.action == DC_EX_NO_ACTION || (unknown && !volume->plan.unknown))
            continue;
        if (goes_on && i > 0) {
            dc_wake_in(out, 1);
            return NULL;
        }
        x->memories->turn = (first + i) % x->n;
        x->memories->generation = volume->plan.generation;
        x->memories->by_worker = volume->observed.worker.wanted;
        return volume;
    }
    for (unsigned i = 0; i < x->n; i++)
        dc_ex_wake_at(out, x->view, x->volumes[i].plan.wake_s);
    return NULL;
}

void dc_ex_apply_action(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                        struct dc_outcome *out)
{
    const enum dc_ex_action action = volume->plan.action;
    const struct dc_read_lock_request lock = {volume->volume, volume->id, volume->plan.node,
                                              volume->plan.generation};

    if (action == DC_EX_COPY)
        dc_ex_copy_snapshot(x, volume, out);
    else if (action == DC_EX_STOP)
        dc_ex_stop(x->view, &volume->agent, volume->id, volume->plan.generation, false, out);
    else if (action == DC_EX_LOCK)
        dc_read_lock_acquire(&lock, DC_KUBE_VOLUMEEXPORT, x->object, out);
    else if (action == DC_EX_UNLOCK)
        dc_read_lock_release(x->view, volume->id, out);
    else if (action == DC_EX_CREATE_WORKER)
        dc_ex_create_worker(x, volume, out);
    else if (action == DC_EX_REPLACE_POD || action == DC_EX_REMOVE_WORKER)
        dc_ex_delete_worker(x->view, volume, out);
    else if (action == DC_EX_DELETE_COPY)
        dc_destroy(out, DC_KUBE_PVC, volume->claim, dc_owned_copy(x->object));
    else if (action == DC_EX_DELETE)
        dc_delete(out, DC_KUBE_VOLUMEEXPORT, x->object);
}

bool dc_ex_handle_step_response(struct dc_view *v, const json_t *export,
                                struct dc_ex_memories *memories, struct dc_outcome *out)
{
    if (v->step == DC_EX_STEP_NONE)
        return false;
    struct dc_ex_failure *failure = &memories->all[memories->turn].failure;
    const struct dc_answer *refusal = dc_ex_find_refusal(v);

    switch (v->step) {
    case DC_EX_STEP_COPY:
        if (!refusal && dc_json_text_is(v->answers->body, "kind", "PersistentVolumeClaim"))
            dc_ex_forget_failure(failure);
        dc_ex_record_rejection(failure, v, "PVCs");
        return false;
    case DC_EX_STEP_AUTHORITY:
    case DC_EX_STEP_WORKER_SECRET:
    case DC_EX_STEP_WORKER:
        if (refusal)
            dc_ex_record_failure(failure, v, "WorkerRefused", refusal->err.msg);
        return false;
    case DC_EX_STEP_STOP:
        return dc_ex_handle_stop_response(v, export, memories, out);
    default:
        return false;
    }
}
