// SPDX-License-Identifier: Apache-2.0
/* observe/writer.c - compares the recorded writer of a volume with the cluster's nodes and pods. */
#include "observe/writer.h"

#include <string.h>

#include "agents/nodes.h"
#include "agents/worker.h"

static bool is_writer_lost(struct dc_view *view, const struct dc_observed *o)
{
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, o->writer.node);

    if (!dc_writer_is_pod(o->hidden.route.writer))
        return dc_node_gone(node);
    /* A kubelet that is down has confirmed nothing, so the pod was deleted by force. */
    if (o->worker.state == DC_WORKER_NONE)
        return dc_node_gone(node) || dc_node_down(node);
    return dc_node_gone(node) && strcmp(o->worker.node, o->writer.node) == 0;
}

void dc_observe_writer(struct dc_view *view, struct dc_observation *s)
{
    const char *recorded = dc_json_annotation(s->hidden, DC_NOTE_WRITER_NODE);
    struct dc_observed *o = &s->observed;
    struct dc_obs_writer *w = &o->writer;

    w->node = recorded ? recorded : o->hidden.node;
    w->lost = w->node[0] && o->hidden.volume_name[0] && is_writer_lost(view, o);
    if (!s->worker || !o->worker.current)
        return;
    const enum dc_worker_state state = dc_worker_state_of(s->worker);
    const json_t *container =
        json_array_get(dc_json_at(s->worker, "status.containerStatuses"), 0);

    w->unrecorded = state == DC_WORKER_RUNS && strcmp(w->node, o->worker.node) != 0;
    /* The pod garbage collector marks pods as failed, but only kubelet reports on containers. */
    w->exited = state == DC_WORKER_ENDED && dc_json_at(container, "state.terminated");
}
