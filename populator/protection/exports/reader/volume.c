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
#include "base/system/required_memory.h"
#include "exports/bucket_layout.h"
#include "exports/reader/route.h"
#include "exports/reader/validity.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "schedules/live_backup.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/read_lock.h"
#include "shared/volumes/unwritten_periods.h"

/* --- The PVC --- */

static void observe_claim(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    const char *ns = dc_namespace(x->object);
    const bool copies =
        !dc_ex_has_pvc_source(x->object) && !volume->copy_name && !volume->live_uid;
    const char *uid = volume->live_uid ? volume->live_uid : volume->copy_uid;
    struct dc_ex_observed *o = &volume->observed;

    o->claim = copies ? volume->id : volume->copy_name ? volume->copy_name : volume->name;
    if (copies)
        (void)snprintf(volume->snapshot, sizeof volume->snapshot, "%s %s",
                       dc_json_text_or_empty(x->object, "spec.source.kind"),
                       dc_ex_source_name(x->object));
    volume->claim = volume->name[0] ? dc_view_get(x->view, DC_KUBE_PVC, ns, o->claim) : NULL;
    if (uid && strcmp(uid, dc_uid(volume->claim)) != 0)
        volume->claim = NULL;
    volume->volume =
        dc_view_get(x->view, DC_KUBE_PV, NULL, dc_json_str(volume->claim, "spec.volumeName"));
    dc_ex_judge_claim(x, volume);
    if (volume->live_uid) {
        dc_ex_observe_live_volume(x, volume);
        return;
    }
    if (copies && !o->bound)
        dc_ex_observe_copy(x, volume);
    if (!o->bound)
        return;
    if (copies && !dc_ex_is_filled_copy(volume))
        (void)snprintf(volume->unsupported, sizeof volume->unsupported,
                       "it has a volume that was not populated from the snapshot; delete the "
                       "PVC, and Decant creates it again");
    o->user = dc_name(dc_find_pod_using_claim(x->view, ns, o->claim, false));
}

/* --- The job --- */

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
    o->outdated = m->generation == o->generation && m->outdated;
    o->silence = m->silent_s != 0 && m->silence[0] ? m->silence : NULL;
}

static void observe_agent(struct dc_view *v, struct dc_ex_volume *volume)
{
    const char *driver = dc_json_text_or_empty(volume->volume, "spec.csi.driver");
    const struct dc_ex_context *c = v->context;
    struct dc_ex_observed *o = &volume->observed;

    if (o->node[0]) {
        o->agent_ready = dc_find_agent_on_node(v, volume->bundle, o->node, &volume->agent);
        o->node_gone = dc_node_is_gone(dc_view_get(v, DC_KUBE_NODE, NULL, o->node)) ||
                       dc_bundle_is_retired(v, volume->bundle, driver);
    } else if (o->choice[0]) { /* A chosen agent is always ready. */
        (void)dc_find_agent_on_node(v, volume->bundle, o->choice, &volume->agent);
    }
    if (o->agent_ready)
        (void)snprintf(volume->agent_name, sizeof volume->agent_name, "%s",
                       dc_agents_get_endpoint(c->agents, &volume->agent).peer_name);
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

/* --- Writes --- */

/* Returns true after a restart, or if the watch has had a gap since the last reconcile. */
static bool may_have_missed_pod(struct dc_view *v, const struct dc_ex_volume *volume)
{
    struct dc_ex_memory *m = volume->memory;
    const char *period = dc_get_unwritten_period(v, volume->claim);

    if (strcmp(period, m->period) == 0)
        return false;
    (void)snprintf(m->period, sizeof m->period, "%s", period);
    return !volume->is_protected;
}

/*
 * Ends the generation if the volume may have changed. Data from a snapshot mount that lost its
 * source volume stays invalid too, even after the PVC has been replaced.
 */
static void observe_writes(struct dc_view *v, struct dc_ex_volume *volume)
{
    const struct dc_ex_context *c = v->context;
    struct dc_ex_memory *m = volume->memory;
    struct dc_ex_observed *o = &volume->observed;

    if (volume->live_uid) /* Its reader pod expects writes. */
        return;
    volume->is_protected =
        dc_ex_reads_copy(volume) || (o->read_lock.state == DC_READ_LOCK_ATTACHED &&
                                     !dc_work_runtime(c->work)->lacks_read_fence);
    m->has_had_user = m->has_had_user || m->may_be_written || o->user[0];
    if (o->bound && !o->user[0] && may_have_missed_pod(v, volume))
        m->may_be_written = true;
    if (m->may_be_written || o->is_broken_view) {
        m->may_be_written = false;
        m->used = o->generation;
        m->doubts_worker = volume->route != DC_EX_BY_READER;
        m->transfer.done_s = 0;
    }
    o->outdated = o->outdated || (m->used > 0 && m->used == o->generation);
    o->awaits_pods = !volume->is_protected && !o->outdated && m->generation == o->generation &&
                     m->read_ms > 0 && !dc_view_has_pods_since(v, m->read_ms);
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
    volume->live_uid = server                             ? dc_json_str(server, "liveUID")
                       : dc_snapshot_is_live(x->snapshot) ? dc_json_str(entry, "claimUID")
                                                          : NULL;
}

static void observe_volume(const struct dc_ex_export *x, unsigned index)
{
    struct dc_ex_volume *volume = &x->volumes[index];
    struct dc_ex_memory *m = &x->memories->all[index];
    const json_t *server = dc_ex_get_server_status(x->object, index);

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
                                               .asked_s = m->watch.is_poll_due ? 0 : m->asked_s,
                                               .failure = m->failure.reason,
                                               .failure_text = m->failure.text,
                                               .retry_s = m->failure.retry_s};
    (void)dc_ex_volume_id(x->object, index, volume->id);
    observe_claim(x, volume);
    observe_server(x->view, server, volume);
    dc_ex_find_worker_objects(x->view, volume);
    dc_ex_observe_route(x, server, volume);
    dc_ex_observe_reader(x->view, volume);
    observe_read_lock(x->view, volume);
    observe_writes(x->view, volume);
    dc_ex_observe_worker(x->view, volume);
    if (!volume->observed.worker.wanted)
        observe_agent(x->view, volume);
}

void dc_ex_memories_done(struct dc_ex_memories *memories)
{
    for (unsigned i = 0; i < memories->n; i++) {
        dc_job_stream_leave(&memories->all[i].watch.subscription);
        dc_copy_certificate_free(memories->all[i].reader.certificate);
    }
    free(memories->all);
}

void dc_ex_observe(struct dc_view *v, const json_t *export, struct dc_ex_memories *memories,
                   struct dc_ex_export *ret)
{
    const json_t *snapshot = dc_ex_find_workload(v, export);
    size_t n = json_array_size(dc_json_at(export, "status.servers"));

    if (n == 0)
        n = DC_MAX(json_array_size(dc_json_at(snapshot, "status.volumes")), 1u);
    if (memories->n != n) {
        dc_ex_memories_done(memories);
        *memories = (struct dc_ex_memories){.all = dc_xcalloc(n, sizeof *memories->all),
                                            .n = (unsigned)n};
    }
    *ret = (struct dc_ex_export){.view = v,
                                 .object = export,
                                 .snapshot = snapshot,
                                 .memories = memories,
                                 .volumes = dc_xcalloc(n, sizeof *ret->volumes),
                                 .n = memories->n};
    for (unsigned i = 0; i < n; i++)
        observe_volume(ret, i);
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
        dc_ex_stop(x->view, &volume->agent, volume->id, volume->plan.generation,
                   volume->observed.is_skipped, out);
    else if (action == DC_EX_LOCK)
        dc_read_lock_acquire(&lock, DC_KUBE_VOLUMEEXPORT, x->object, out);
    else if (action == DC_EX_UNLOCK)
        dc_read_lock_release(x->view, volume->id, out);
    else if (action == DC_EX_CREATE_WORKER)
        dc_ex_create_worker(x, volume, out);
    else if (action == DC_EX_REPLACE_POD || action == DC_EX_REMOVE_WORKER)
        dc_ex_delete_worker(x->view, volume, out);
    else if (action == DC_EX_END_READER)
        dc_reader_set_request(out, volume->worker.claim, NULL);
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
    char id[DC_EX_ID_SIZE];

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
    case DC_EX_STEP_CLIENT_CERTIFICATE:
        dc_ex_issue_client_certificate(v, dc_ex_volume_id(export, memories->turn, id),
                                       &memories->all[memories->turn]);
        return false;
    case DC_EX_STEP_STOP:
        return dc_ex_handle_stop_response(v, export, memories, out);
    default:
        return false;
    }
}
