// SPDX-License-Identifier: Apache-2.0
/*
 * observe/workers_and_agents.c - observes a PVC's worker pod, and the nodes on which an agent
 * could write or copy.
 *
 * If a copy uses two pods, the plan sees a single pod with the worse of their states.
 */
#include "observe/workers_and_agents.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/text/json.h"
#include "observe/placement.h"
#include "runtime/move_names.h"
#include "runtime/sidecars.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/unreachable_volumes.h"
#include "shared/worker_pod/worker_launch.h"
#include "shared/worker_pod/worker_pod.h"

static void set_reason(struct dc_observation *s, const char *reason, const char *message)
{
    (void)snprintf(s->why, sizeof s->why, "%s", message);
    s->observed.worker.reason = reason;
    s->observed.worker.message = s->why;
}

/*
 * Returns when a terminating pod's grace period ends, counted from when it was first seen
 * terminating.
 */
static uint64_t get_grace_deadline_ms(const json_t *pod, uint64_t now_ms,
                                      struct dc_worker_findings *m)
{
    const uint64_t uid = dc_hash_text(dc_uid(pod));
    int64_t grace_s = dc_json_int(pod, "metadata.deletionGracePeriodSeconds");

    if (m->terminating_uid_hash != uid) {
        m->terminating_uid_hash = uid;
        m->overdue_ms = now_ms + (uint64_t)DC_MAX(grace_s, 0) * 1000;
    }
    return m->overdue_ms;
}

/* --- Shared worker pods --- */

/* Indexes a shared pod by the UIDs of its PVCs, except the PVC that the pod is named after. */
static void add_member_keys(const json_t *pod, struct dc_keys *ret)
{
    const char *first;
    char uid[DC_UID_SIZE];

    if (!dc_is_ours(pod, &first))
        return;
    for (const char *at = NULL; dc_next_member(pod, &at, uid);)
        if (strcmp(uid, first) != 0)
            dc_keys_add(ret, dc_namespace(pod), uid);
}

static void find_pods(struct dc_view *view, const struct dc_entry *e, struct dc_observation *s)
{
    static const struct dc_index by_member = {DC_KUBE_POD, add_member_keys};
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *shared =
        json_array_get(dc_view_find(view, &by_member, view->config->volumes_ns, e->uid), 0);

    s->worker = dc_worker_pod(view, dc_temporary_pvc_name(e->uid, name));
    s->source_pod = dc_worker_pod(view, dc_source_pod_name(e->uid, name));
    /* A former leader created one of the two pods. Both will be deleted. */
    if (shared && s->worker)
        s->source_pod = shared;
    else if (shared)
        s->worker = shared;
    s->template = dc_worker_template_for(view, s->claim);
}

bool dc_worker_has_volume(const json_t *pod, const char *temporary_pvc_uid)
{
    static const char *const lists[][2] = {{"volumeMounts", "mountPath"},
                                           {"volumeDevices", "devicePath"}};
    const json_t *container = dc_find_worker_container(json_object_get(pod, "spec")), *item;
    size_t i;

    for (size_t l = 0; l < DC_LEN(lists); l++) {
        json_array_foreach (json_object_get(container, lists[l][0]), i, item) {
            const char *name = strrchr(dc_json_text_or_empty(item, lists[l][1]), '/');

            if (name && temporary_pvc_uid[0] && strcmp(name + 1, temporary_pvc_uid) == 0)
                return true;
        }
    }
    return false;
}

/*
 * Observes which temporary PVC the pod belongs to, and whether it has started or is
 * terminating.
 */
static void observe_pod(struct dc_observation *s, struct dc_entry *e, const json_t *pod)
{
    const char *of = dc_json_label(pod, DC_LABEL_TEMPORARY_PVC_UID);
    struct dc_obs_worker *w = &s->observed.worker;

    w->current = (of && strcmp(of, s->observed.temporary_pvc.uid) == 0) ||
                 dc_worker_has_volume(pod, s->observed.temporary_pvc.uid);
    w->deleting = dc_json_is_deleting(pod);
    w->started = dc_worker_has_started(pod);
    w->generation = dc_worker_generation(pod);
    w->name = dc_json_text_or_empty(pod, "metadata.name");
    w->node = dc_json_text_or_empty(pod, "spec.nodeName");
    if (w->deleting)
        w->overdue_ms = get_grace_deadline_ms(pod, s->observed.now_ms, &e->worker);
}

static void observe_worker_state(struct dc_view *view, struct dc_observation *s,
                                 const json_t *pod)
{
    struct dc_obs_worker *w = &s->observed.worker;
    struct dc_worker_report report;

    dc_inspect_worker(view, pod, s->template, &report);
    w->state = report.state;
    w->outdated = report.outdated;
    if (report.reason[0])
        set_reason(s, report.reason, report.message);
}

/* --- Two pods --- */

static bool has_worse_state(const json_t *pod, const json_t *other)
{
    static const int badness[] = {
        [DC_WORKER_RUNS] = 0, [DC_WORKER_WAITS] = 1, [DC_WORKER_ENDED] = 2};

    return badness[dc_worker_state_of(pod)] > badness[dc_worker_state_of(other)];
}

/* If one pod of a pair has been deleted, the other is useless, so both count as ended. */
static void observe_incomplete_pod_pair(struct dc_observation *s)
{
    s->observed.worker.state = DC_WORKER_ENDED;
    set_reason(s, "WorkerDeleted", "one of the two worker pods of the copy was deleted");
}

void dc_observe_worker(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    find_pods(view, e, s);
    if (e->worker.exists && !s->worker && !s->source_pod)
        e->worker.ended_ms = view->now_ms;
    e->worker.exists = s->worker || s->source_pod;
    s->observed.worker = (struct dc_obs_worker){
        .state = DC_WORKER_NONE,
        .has_template = s->template != NULL,
        .sets_fs_group = dc_worker_has_fs_group(s->template),
        .needs_dry_run = !e->worker.has_passed_dry_run &&
                         dc_json_annotation(s->claim, DC_ANNOTATION_COPY_PAUSED),
        .name = "",
        .node = "",
        .reason = "",
        .message = "",
        .ended_ms = e->worker.ended_ms};
    struct dc_obs_worker *w = &s->observed.worker;
    const json_t *pod = s->worker ? s->worker : s->source_pod, *source_pod = s->source_pod;

    if (!pod)
        return;
    observe_pod(s, e, pod);
    observe_worker_state(
        view, s,
        s->worker && source_pod && has_worse_state(source_pod, pod) ? source_pod : pod);
    w->lacks_source_pod = s->worker && !source_pod &&
                          s->observed.temporary_pvc.route.writer == DC_WRITER_TWO_WORKERS;
    bool twice = s->worker && source_pod &&
                 s->observed.temporary_pvc.route.writer != DC_WRITER_TWO_WORKERS;
    if (!s->worker || twice ||
        (source_pod && dc_json_is_deleting(source_pod) != dc_json_is_deleting(pod)))
        observe_incomplete_pod_pair(s);
    w->deleting = w->deleting && (!source_pod || dc_json_is_deleting(source_pod));
}

const char *dc_get_writer_node(const struct dc_observed *o)
{
    return dc_writer_is_pod(o->temporary_pvc.route.writer) ? o->worker.node
                                                           : o->temporary_pvc.node;
}

/* --- Agents and nodes --- */

/*
 * Chooses a node if the scheduler will not: for a PVC that is populated without a consumer, or
 * for the agent that waits for an upload.
 */
static void observe_new_node(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    const char *class = o->claim.class_name;
    struct dc_node_requirements needs = {
        .driver = o->class.provisioner,
        .class =
            class && class[0] ? dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, class) : NULL,
        .placement = s->placement,
        .bundle = s->bundle,
        .agentless = !o->class.direct,
        .after = "",
    };

    if (o->temporary_pvc.exists || o->claim.deleting || o->claim.volume_name[0] ||
        !needs.driver[0])
        return;
    if (o->class.wait_for_consumer && o->claim.immediate && !o->claim.selected_node[0]) {
        dc_place_volume(view, e, &needs, s);
    } else if (!o->class.wait_for_consumer && strcmp(o->claim.source_kind, "Upload") == 0) {
        needs.spread = e->uid;
        o->agents.new_node = dc_choose_node(view, &needs);
    }
}

/*
 * Returns a node that can write the PV and also reach the PV `other`, if that is set. Returns
 * "" if there is none.
 */
static const char *find_writer_node(struct dc_view *view, const struct dc_observation *s,
                                    const json_t *other, bool attaches)
{
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;
    const struct dc_node_requirements needs = {
        .driver = dc_json_text_or_empty(s->volume, "spec.csi.driver"),
        .volume = s->volume,
        .placement = s->placement,
        .bundle = s->bundle,
        .other_volume = other,
        .needs_attach_slot = attaches,
        .agentless = p->route.writer == DC_WRITER_DRIVER || p->populated[0],
        .after = "",
        .spread = s->observed.claim.uid,
    };
    bool is_due =
        p->exists && !p->node[0] && p->route.writer == DC_WRITER_AGENT && !p->failed_reason[0];

    if (!s->volume)
        return "";
    return is_due ? dc_place_fill(view, &needs, s) : dc_choose_node(view, &needs);
}

static bool has_agent(struct dc_view *view, const struct dc_observation *s, const char *node)
{
    return node[0] && dc_count_agents(view, s->bundle, node, true) > 0;
}

/* Returns a node whose agent can read the source of a copy, or "". */
static const char *find_source_node(struct dc_view *view, struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_obs_copy_source *t = &s->observed.copy_source;
    const json_t *v = s->copied;

    if (!v && t->ready)
        v = dc_view_get(view, DC_KUBE_PV, NULL, t->volume);
    if (!v && !o->snapshot)
        v = s->origin_volume;
    if (!v && (!s->origin_volume || (o->node[0] && !has_agent(view, s, o->node))))
        return "";
    if (!v && o->node[0])
        return o->node; /* The snapshot will be restored on its own node. */
    const struct dc_node_requirements needs = {
        .driver = o->driver, .volume = v, .bundle = s->bundle, .after = "", .spread = o->uid};
    return dc_choose_node(view, &needs);
}

static void observe_second_agent(struct dc_view *view, const struct dc_entry *e,
                                 const struct dc_observation *s,
                                 struct dc_obs_second_agent *ret)
{
    const struct dc_fill_findings *f = &e->fill;
    const char *annotation = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_FROM);
    const char *node = annotation ? annotation : "";
    bool known = strcmp(f->temporary_pvc_uid, s->observed.temporary_pvc.uid) == 0 &&
                 f->generation == s->observed.temporary_pvc.generation;

    *ret = (struct dc_obs_second_agent){
        .node = node,
        .agent = !s->is_retired && has_agent(view, s, node),
        .gone = node[0] &&
                (s->is_retired || dc_node_is_gone(dc_view_get(view, DC_KUBE_NODE, NULL, node))),
        .down = dc_node_is_down(dc_view_get(view, DC_KUBE_NODE, NULL, node)),
        .has_ended = known && f->second_agent_ended,
        .contact_failures = known ? f->second_agent_failures : 0,
        .at_ms = f->second_agent_failed_ms,
        .message = dc_text(f->second_agent_error),
    };
}

/* This can happen only to uploads, whose node is chosen before the PV is provisioned. */
static bool is_unreachable_from_upload_node(struct dc_view *view,
                                            const struct dc_observation *s)
{
    const char *chosen = s->observed.temporary_pvc.node;
    const json_t *node = chosen[0] ? dc_view_get(view, DC_KUBE_NODE, NULL, chosen) : NULL;

    return node && s->volume && dc_source_is_upload(s) && !dc_volume_fits_node(s->volume, node);
}

static bool is_agent_replaced(struct dc_view *view, const struct dc_observation *s)
{
    struct dc_agent_pod agent;

    return s->observed.temporary_pvc.node[0] &&
           dc_find_agent_on_node(view, s->bundle, s->observed.temporary_pvc.node, &agent) &&
           dc_json_compare_creation(agent.pod, s->temporary_pvc) > 0;
}

static void observe_agents(struct dc_view *view, const struct dc_entry *e,
                           struct dc_observation *s, struct dc_obs_agents *ret)
{
    const char *selected = s->observed.claim.selected_node,
               *chosen = s->observed.temporary_pvc.node;
    /* A failed probe moves on to the next node, because the fault may be that node's. */
    const struct dc_node_requirements any = {
        .driver = "",
        .placement = s->placement,
        .bundle = s->bundle,
        .after = e->probe.state == DC_PROBE_FAILED ? dc_text(e->probe.node) : ""};
    /* The trial attachment of a finished copy does not need the source. */
    const json_t *other = s->observed.temporary_pvc.populated[0] ? NULL : s->copied;
    const struct dc_obs_attachment *t = &s->observed.attachment;
    bool attaches = t->needed && !t->awaits_upload;
    const bool retired =
        s->is_retired && !dc_writer_is_pod(s->observed.temporary_pvc.route.writer);

    *ret = (struct dc_obs_agents){
        .name = dc_describe_agents(view, s->bundle),
        .any_node = dc_choose_node(view, &any),
        .new_node = "",
        .unreachable_from_upload_node = is_unreachable_from_upload_node(view, s),
        .suitable_node = find_writer_node(view, s, other, attaches),
        .full_node = "",
        .volume_only_node = "",
        .source_node = s->observed.origin.clone ? find_source_node(view, s) : "",
        .on_selected = has_agent(view, s, selected),
        .retired = retired,
        .replaced = is_agent_replaced(view, s),
        .on_fill_node = !retired && has_agent(view, s, chosen),
        .fill_node_gone =
            chosen[0] &&
            (retired || dc_node_is_gone(dc_view_get(view, DC_KUBE_NODE, NULL, chosen))),
        .fill_node_down = dc_node_is_down(dc_view_get(view, DC_KUBE_NODE, NULL, chosen)),
        .selected_node_gone =
            selected[0] && dc_node_is_gone(dc_view_get(view, DC_KUBE_NODE, NULL, selected)),
    };
    if (other && !ret->suitable_node[0])
        ret->volume_only_node = find_writer_node(view, s, NULL, attaches);
    if (attaches && !ret->suitable_node[0] && !ret->on_fill_node)
        ret->full_node = find_writer_node(view, s, other, false);
    if (attaches && !t->exists && ret->on_fill_node &&
        !dc_node_has_attach_slot(view, dc_json_text_or_empty(s->volume, "spec.csi.driver"),
                                 chosen))
        ret->full_node = chosen;
    bool agent =
        ret->suitable_node[0] && !dc_writer_is_pod(s->observed.temporary_pvc.route.writer);
    ret->stranded = s->volume && !agent && dc_volume_is_lost_with_node(view, s->volume);
    ret->zone_is_empty = !ret->suitable_node[0] && dc_volume_awaits_node(view, s->volume);
}

void dc_observe_nodes(struct dc_view *view, struct dc_entry *e, struct dc_observation *s,
                      bool avoids_agents)
{
    dc_placements_update_fill(s);
    observe_agents(view, e, s, &s->observed.agents);
    if (avoids_agents)
        s->observed.agents.any_node = "";
    observe_new_node(view, e, s);
    observe_second_agent(view, e, s, &s->observed.second_agent);
    s->observed.worker.down =
        dc_node_is_down(dc_view_get(view, DC_KUBE_NODE, NULL, s->observed.worker.node));
}
