// SPDX-License-Identifier: Apache-2.0
/*
 * observe/writer.c - compares the recorded writer of a volume with the cluster's nodes and
 * pods.
 */
#include "observe/writer.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "observe/workers_and_agents.h"
#include "plan/fencing.h"
#include "runtime/sidecars.h"
#include "runtime/storage/traits.h"
#include "shared/volumes/node_selection.h"
#include "shared/worker_pod/worker_pod.h"

static void observe_fencing(struct dc_view *view, struct dc_observation *s, bool pod_has_run)
{
    struct dc_observed *o = &s->observed;
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, o->writer.node);
    struct dc_fencing_facts facts = {.node_is_in_service = !dc_node_is_gone(node),
                                     .node_is_up = !dc_node_is_down(node),
                                     .pod_has_run = pod_has_run};

    o->writer.lost = dc_is_writer_lost(o, &facts);
    if (!o->writer.lost)
        return;
    facts.detach_stops_writes =
        dc_lookup_volume_traits(view, s->volume, s->class).detach_stops_writes;
    facts.attaches_to_one_node =
        !dc_json_strings_contain(dc_json_at(s->volume, "spec.accessModes"), "ReadWriteMany");
    o->writer.can_be_fenced = dc_can_fence_writer(o, &facts);
}

static bool writes_by_pod(const struct dc_observed *o)
{
    return o->temporary_pvc.exists ? dc_writer_is_pod(o->temporary_pvc.route.writer)
                                   : !o->class.direct;
}

static struct dc_node_rank rank_by_failures(const void *arg, const json_t *node, bool has_agent)
{
    const struct dc_observation *s = arg;
    const bool has_failed = strcmp(dc_name(node), dc_get_writer_node(&s->observed)) == 0 ||
                            dc_entry_has_failed_on(s->entry, dc_name(node));
    const bool can_write = has_agent || writes_by_pod(&s->observed);

    return (struct dc_node_rank){{has_failed || !can_write ||
                                  dc_node_availability(node, s->placement) != DC_NODE_USABLE}};
}

const char *dc_find_healthy_node(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const struct dc_node_requirements needs = {.driver = o->class.provisioner,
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

    return best && rank_by_failures(s, best, !dc_agent_is_unreachable(view, s->bundle, name))
                           .by[0] == 0
               ? name
               : NULL;
}

static bool earlier_attempts_wrote_nothing(const struct dc_observation *s)
{
    const char *empty_before = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_EMPTY_BEFORE);

    return strcmp(empty_before ? empty_before : "1",
                  dc_json_annotation_or_empty(s->temporary_pvc, DC_ANNOTATION_GENERATION)) == 0;
}

static void observe_failures(struct dc_view *view, struct dc_observation *s)
{
    const struct dc_fill_findings *f = &s->entry->fill;
    struct dc_obs_writer *w = &s->observed.writer;

    w->repeats = dc_fill_count_repeats(f);
    w->volume_missing = f->volume_missing;
    w->nothing_stored =
        dc_is_nothing_stored(&s->observed.fill, earlier_attempts_wrote_nothing(s));
    w->unreachable = s->observed.temporary_pvc.route.writer == DC_WRITER_AGENT &&
                     dc_agent_is_unreachable(view, s->bundle, w->node);
    w->has_other_node = dc_find_healthy_node(view, s) != NULL;
}

static int64_t get_start_time_s(const struct dc_observation *s)
{
    const json_t *scheduled = dc_json_condition(s->worker, "PodScheduled");

    return DC_MAX(
        dc_time_s(scheduled, "lastTransitionTime"),
        dc_time_s(s->worker ? s->worker : s->attachment, "metadata.creationTimestamp"));
}

void dc_observe_writer(struct dc_view *view, struct dc_observation *s)
{
    const char *recorded = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_WRITER_NODE);
    struct dc_observed *o = &s->observed;
    struct dc_obs_writer *w = &o->writer;

    w->node = recorded ? recorded : o->temporary_pvc.node;
    observe_fencing(view, s, recorded != NULL);
    w->replacements = (unsigned)json_object_size(s->entry->replaced);
    w->starting_s = view->wall_ms / 1000 - get_start_time_s(s);
    w->given_up = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_GIVEN_UP) != NULL;
    if (o->fill.state == DC_FILL_FAILED || o->fill.contact_failures > 0)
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
