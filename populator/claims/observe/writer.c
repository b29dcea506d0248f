// SPDX-License-Identifier: Apache-2.0
/*
 * observe/writer.c - compares the recorded writer of a volume with the cluster's nodes and
 * pods.
 */
#include "observe/writer.h"

#include <string.h>

#include "agents/nodes.h"
#include "agents/worker.h"
#include "base/num.h"
#include "base/text/text_list.h"
#include "observe/fillers.h"
#include "runtime/schedule/schedule.h"
#include "runtime/sidecars.h"
#include "runtime/storage/traits.h"

static bool is_writer_lost(struct dc_view *view, const struct dc_observed *o, bool pod_has_run)
{
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, o->writer.node);
    const bool is_on_node = strcmp(o->worker.node, o->writer.node) == 0;

    if (!dc_writer_is_pod(o->hidden.route.writer))
        return dc_node_gone(node);
    /* A kubelet that is down has confirmed nothing, so the pod was deleted by force. */
    if (pod_has_run && !is_on_node)
        return dc_node_gone(node) || dc_node_down(node);
    return dc_node_gone(node) && (is_on_node || o->worker.state == DC_WORKER_NONE);
}

/*
 * Kubernetes would attach a ReadWriteMany volume to a second node without waiting for the
 * detach.
 */
static bool can_be_fenced(const struct dc_observation *s)
{
    return s->observed.attachment.needed &&
           dc_volume_traits(s->volume, s->class).detach_stops_writes &&
           !dc_json_texts_have(dc_json_at(s->volume, "spec.accessModes"), "ReadWriteMany");
}

static bool writes_by_pod(const struct dc_observed *o)
{
    return o->hidden.exists ? dc_writer_is_pod(o->hidden.route.writer) : !o->class.direct;
}

static struct dc_node_rank rank_by_failures(const void *arg, const json_t *node, bool has_agent)
{
    const struct dc_observation *s = arg;
    const bool has_failed = strcmp(dc_name(node), dc_get_writer_node(&s->observed)) == 0 ||
                            dc_entry_has_failed_on(s->entry, dc_name(node));
    const bool can_write = has_agent || writes_by_pod(&s->observed);

    return (struct dc_node_rank){
        {has_failed || !can_write || dc_node_standing(node, s->placement) != DC_NODE_USABLE}};
}

const char *dc_find_healthy_node(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const struct dc_node_needs needs = {.driver = o->class.provisioner,
                                        .class = s->class,
                                        .placement = s->placement,
                                        .bundle = s->bundle,
                                        .agentless = writes_by_pod(o),
                                        .after = "",
                                        .spread = o->claim.uid,
                                        .rank = rank_by_failures,
                                        .arg = s};

    /* The scheduler would choose the same node again. */
    if (!s->class || (o->class.wait_for_consumer && o->claim.selected_node[0]))
        return NULL;
    const char *name = dc_choose_node(view, &needs);
    const json_t *best = dc_view_get(view, DC_KUBE_NODE, NULL, name);

    return best && rank_by_failures(s, best, !dc_agent_is_unreachable(view, name)).by[0] == 0
               ? name
               : NULL;
}

/*
 * A try that fails early, or an agent that has restarted, does not report what was stored
 * before.
 */
static bool is_nothing_stored(const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const char *empty_before = dc_json_annotation(s->hidden, DC_NOTE_EMPTY_BEFORE);

    return o->fill.state == DC_FILL_FAILED && !o->fill.restarted &&
           o->fill.durable_bytes == 0 && o->fill.use == DC_USE_WRITES &&
           strcmp(empty_before ? empty_before : "1",
                  dc_text(dc_json_annotation(s->hidden, DC_NOTE_GENERATION))) == 0;
}

static void observe_failures(struct dc_view *view, struct dc_observation *s)
{
    const struct dc_fill_findings *f = &s->entry->fill;
    struct dc_obs_writer *w = &s->observed.writer;

    w->repeats = dc_fill_count_repeats(f);
    w->volume_missing = f->volume_missing;
    w->nothing_stored = is_nothing_stored(s);
    w->unreachable = s->observed.hidden.route.writer == DC_WRITER_AGENT &&
                     dc_agent_is_unreachable(view, w->node);
    w->has_other_node = dc_find_healthy_node(view, s) != NULL;
}

static int64_t get_start_time_s(const struct dc_observation *s)
{
    const json_t *scheduled =
        dc_json_find(dc_json_at(s->worker, "status.conditions"), "type", "PodScheduled");

    return DC_MAX(
        dc_time_s(scheduled, "lastTransitionTime"),
        dc_time_s(s->worker ? s->worker : s->attachment, "metadata.creationTimestamp"));
}

void dc_observe_writer(struct dc_view *view, struct dc_observation *s)
{
    const char *recorded = dc_json_annotation(s->hidden, DC_NOTE_WRITER_NODE);
    struct dc_observed *o = &s->observed;
    struct dc_obs_writer *w = &o->writer;

    w->node = recorded ? recorded : o->hidden.node;
    w->lost =
        w->node[0] && o->hidden.volume_name[0] && is_writer_lost(view, o, recorded != NULL);
    w->can_be_fenced = w->lost && can_be_fenced(s);
    w->replacements = (unsigned)json_object_size(s->entry->replaced);
    w->starting_s = view->wall_ms / 1000 - get_start_time_s(s);
    w->given_up = dc_json_annotation(s->hidden, DC_NOTE_GIVEN_UP) != NULL;
    if (o->fill.state == DC_FILL_FAILED || o->fill.lost > 0)
        observe_failures(view, s);
    if (!s->worker || !o->worker.current)
        return;
    const enum dc_worker_state state = dc_worker_state_of(s->worker);
    const json_t *container = dc_find_worker_status(s->worker);

    w->unrecorded = state == DC_WORKER_RUNS && strcmp(dc_text(recorded), o->worker.node) != 0;
    /*
     * The pod garbage collector marks pods as failed, but only kubelet reports on containers.
     */
    w->exited = state == DC_WORKER_ENDED && dc_json_at(container, "state.terminated");
}
