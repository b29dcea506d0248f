// SPDX-License-Identifier: Apache-2.0
/*
 * observe/placement.c - ranks nodes for new volumes and fills, based on where related ones are.
 */
#include "observe/placement.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "observe/clone.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/operation_copy.h"

#define ZONE_LABEL "topology.kubernetes.io/zone"
/* KubeVirt sets this label to the VM's UID on its DataVolumes, and their PVCs inherit it. */
#define VM_LABEL "kubevirt.io/created-by"

/* If more PVCs than this have matching names, they are unlikely to belong to one pod. */
#define POD_CLAIMS_MAX 16u
/* How long a PVC waits for the scheduler, or for the agent on a preferred node. */
#define NODE_WAIT_MS 20000u

/*
 * Fills of the same source on one node share a download. So at most DOWNLOADS_MAX nodes read a
 * source, until each has SHARED_FILLS_MAX fills.
 */
#define DOWNLOADS_MAX    4u
#define SHARED_FILLS_MAX 32u

/* --- Grouping related PVCs --- */

enum volume_group { OF_POD, OF_SET, OF_NAMESPACE, OF_CLUSTER };

/*
 * StatefulSet PVCs are named TEMPLATE-SET-ORDINAL. Both names can contain dashes, so only the
 * word before the ordinal certainly belongs to the set. Returns that word and its length, or
 * NULL if the name has another form.
 */
static const char *find_statefulset_suffix(const char *name, size_t *ret_len)
{
    const char *dash = strrchr(name, '-'), *word = dash;

    if (!dash || !dash[1] || dash[1 + strspn(dash + 1, "0123456789")])
        return NULL;
    while (word > name && word[-1] != '-')
        word--;
    if (word == name)
        return NULL;
    *ret_len = (size_t)(dash - word);
    return word;
}

static struct dc_tally_groups get_volume_groups(const json_t *claim)
{
    const char *ns = dc_json_text_or_empty(claim, "metadata.namespace");
    const char *vm = dc_json_label(claim, VM_LABEL);
    const char *placement = dc_json_annotation(claim, DC_ANNOTATION_PLACEMENT);
    struct dc_tally_groups groups = {
        .id = {[OF_NAMESPACE] = dc_tally_group("namespace", ns, ""),
               [OF_CLUSTER] = dc_tally_group("cluster", "", "")}};
    size_t len = 0;
    const char *word = find_statefulset_suffix(dc_name(claim), &len);
    char set[256];

    if (placement) {
        (void)snprintf(set, sizeof set, "%.*s", (int)strcspn(placement, "/"), placement);
        groups.id[OF_POD] = dc_tally_group("replica", ns, placement);
        groups.id[OF_SET] = dc_tally_group("workload", ns, set);
    } else if (vm) {
        groups.id[OF_POD] = dc_tally_group("machine", ns, vm);
    } else if (word) {
        (void)snprintf(set, sizeof set, "%.*s", (int)len, word);
        groups.id[OF_POD] = dc_tally_group("pod", ns, word);
        groups.id[OF_SET] = dc_tally_group("set", ns, set);
    }
    return groups;
}

/* --- Where volumes are --- */

static void count_volume(struct dc_observer *observer, const json_t *claim, const char *node)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");
    struct dc_node_tally *tally = &observer->volumes;

    if (!claim || dc_json_is_deleting(claim) || !node || !node[0] ||
        strcmp(dc_tally_node(tally, uid), node) == 0)
        return;
    const struct dc_tally_groups groups = get_volume_groups(claim);
    dc_tally_put(tally, uid, node, &groups);
}

/* Counts a bound PVC that has no selected node on some node that can reach its PV. */
static void count_bound_pvc(struct dc_observer *observer, struct dc_view *view,
                            const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");
    const char *name = dc_json_str(claim, "spec.volumeName");
    size_t len;

    if (!name || dc_tally_node(&observer->volumes, uid)[0] ||
        !(dc_is_our_claim(claim) || find_statefulset_suffix(dc_name(claim), &len)))
        return;
    count_volume(
        observer, claim,
        dc_find_node_of_volume(view, dc_view_get(view, DC_KUBE_PV, NULL, name), false));
}

static void count_temporary_pvc(struct dc_observer *observer, struct dc_view *view,
                                const json_t *temporary_pvc, const char *of)
{
    const char *node = dc_json_annotation(temporary_pvc, DC_ANNOTATION_SELECTED_NODE);
    const char *spare = dc_json_annotation(temporary_pvc, DC_ANNOTATION_SPARE_VOLUME);

    if (spare && !dc_tally_node(&observer->volumes, of)[0])
        node = dc_find_node_of_volume(view, dc_view_get(view, DC_KUBE_PV, NULL, spare), false);
    if (node)
        count_volume(observer, dc_view_by_uid(view, DC_KUBE_PVC, of), node);
}

/*
 * Returns the PVC's selected-node annotation, or NULL if Decant populates the PVC and its
 * binding mode is Immediate. Per-node provisioners annotate such a PVC but do not provision it.
 */
static const char *find_selected_node(struct dc_view *view, const json_t *claim)
{
    const char *node = dc_json_annotation(claim, DC_ANNOTATION_SELECTED_NODE);

    if (!node || !dc_is_our_claim(claim))
        return node;
    const json_t *class = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL,
                                      dc_json_str(claim, "spec.storageClassName"));
    return dc_json_text_is(class, "volumeBindingMode", "Immediate") ? NULL : node;
}

void dc_placements_update(struct dc_observer *observer, struct dc_view *view,
                          const json_t *claim, bool gone)
{
    const char *selected = find_selected_node(view, claim);
    const char *of = dc_json_label(claim, DC_LABEL_CLAIM_UID);

    if (dc_json_text_is(claim, "metadata.namespace", view->config->volumes_ns) &&
        dc_cache_role_of(claim, view->config->volumes_ns) == DC_CACHE_USER) {
        if (of && !gone && !dc_json_is_deleting(claim))
            count_temporary_pvc(observer, view, claim, of);
    } else if (gone || dc_json_is_deleting(claim)) {
        dc_tally_remove(&observer->volumes, dc_json_text_or_empty(claim, "metadata.uid"));
    } else if (selected) {
        count_volume(observer, claim, selected);
    } else {
        count_bound_pvc(observer, view, claim);
    }
}

struct tally_load_context {
    struct dc_observer *observer;
    const struct dc_view *view;
};

static void load_claim(void *arg, const json_t *claim)
{
    const struct tally_load_context *l = arg;
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_open_untracked_view(l->view);

    dc_placements_update(l->observer, &quiet, claim, false);
}

void dc_placements_load(struct dc_observer *observer, struct dc_view *view)
{
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_open_untracked_view(view);

    dc_view_each(&quiet, DC_KUBE_PVC, load_claim, &(struct tally_load_context){observer, view});
}

/* --- The node of a new volume --- */

struct volume_choice {
    const struct dc_observation *s;
    const json_t *rejected; /* Maps each node to its number of provisioning failures. */
    const json_t *near;     /* A PV that the new volume should be placed next to, or NULL. */
    const json_t *pod_spec; /* That of the workload that will use the volume, or NULL. */
    const json_t *spares;   /* The PVs of usable spares, whose nodes are preferred, or NULL. */
    unsigned pod_max;       /* The most PVCs that are assumed to belong to one pod. */
    struct dc_tally_groups groups;
    /* Each maps a zone to the number of the group's PVCs in it. */
    json_t *set_in_zone, *ns_in_zone;
    bool stays; /* The Clone must be placed on a node that can reach its source. */
    bool needs_agent;
    char kept[256]; /* The node that was chosen last time. */
};

static const char *get_zone(const json_t *node)
{
    const char *zone = dc_json_label(node, ZONE_LABEL);

    return zone ? zone : "";
}

static unsigned get_count(const json_t *numbers, const char *key)
{
    return (unsigned)json_integer_value(json_object_get(numbers, key));
}

/* Returns a new object that maps each zone to its number of PVCs in the group. */
static json_t *count_by_zone(struct dc_observer *observer, struct dc_view *view, uint64_t group)
{
    json_t *counts = json_object();

    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        unsigned n = dc_tally_count(&observer->volumes, group, dc_name(node));

        if (n > 0)
            (void)dc_json_put(counts, get_zone(node),
                              json_integer(get_count(counts, get_zone(node)) + n));
    }
    return counts;
}

/* Whether the node can reach the Clone's source. Always true for other kinds of source. */
static bool reaches_source(const struct dc_observation *s, const json_t *node)
{
    const struct dc_obs_origin *o = &s->observed.origin;

    if (!o->node[0])
        return true;
    return o->snapshot ? strcmp(o->node, dc_name(node)) == 0
                       : dc_volume_fits_node(s->origin_volume, node);
}

/*
 * Whether a Clone must stay near its source, because the source cannot be copied to another
 * node.
 */
static bool must_stay_near_source(struct dc_view *view, const struct dc_observed *o,
                                  const json_t *placement)
{
    const struct dc_obs_origin *s = &o->origin;
    struct dc_agent_pod pod;

    if (!s->node[0])
        return false;
    if (s->requested_strategy == DC_STRATEGY_CSI || (s->snapshot && !o->copy_source.class[0]))
        return true;
    if (o->class.direct && s->direct && !s->attaches)
        return !dc_find_agent_on_node(view, dc_get_driver_bundle(view, s->driver), s->node,
                                      &pod);
    return !o->worker.has_template ||
           dc_node_availability(dc_view_get(view, DC_KUBE_NODE, NULL, s->node), placement) !=
               DC_NODE_USABLE;
}

static bool has_spare(const struct volume_choice *c, const json_t *node)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (c->spares, i, volume)
        if (dc_volume_fits_node(volume, node))
            return true;
    return false;
}

/* Returns the pod or VM spec of the workload that this PVC is being restored for, or NULL. */
static const json_t *find_restored_pod_spec(struct dc_view *view, const json_t *claim)
{
    return dc_json_at(dc_find_operation_copy(view, claim, DC_KUBE_WORKLOADRESTORE).operation,
                      "status.workload.spec.template.spec");
}

static bool accepts_workload(const json_t *pod_spec, const json_t *node)
{
    const char *only = dc_json_str(pod_spec, "nodeName");

    return pod_spec && (!only || strcmp(only, dc_name(node)) == 0) &&
           dc_placement_allows(pod_spec, node) &&
           dc_node_availability(node, pod_spec) <= DC_NODE_CORDONED;
}

/* Any node on which the workload may run is better than those on which it may not. */
static unsigned rank_availability(const struct volume_choice *c, const json_t *node)
{
    return accepts_workload(c->pod_spec, node)
               ? dc_node_availability(node, c->pod_spec)
               : DC_NODE_TAINTED + dc_node_availability(node, c->s->placement);
}

static struct dc_node_rank rank_for_volume(const void *arg, const json_t *node, bool has_agent)
{
    const struct volume_choice *c = arg;
    const struct dc_node_tally *tally = &c->s->observer->volumes;
    const char *name = dc_name(node);
    unsigned rejections = get_count(c->rejected, name);
    unsigned of_pod = dc_tally_count(tally, c->groups.id[OF_POD], name);
    bool joins = of_pod > 0 && of_pod < c->pod_max && rejections == 0;
    bool is_near = c->near && rejections == 0 && !dc_node_is_down(node) &&
                   dc_volume_fits_node(c->near, node);
    bool away = !reaches_source(c->s, node);

    return (struct dc_node_rank){{
        c->stays && away,
        !is_near, /* Outranks taints, since the workload has run on that node. */
        !joins,   /* All volumes of a pod must be reachable from one node. */
        rank_availability(c, node),
        rejections + dc_entry_has_failed_on(c->s->entry, name),
        dc_tally_count(tally, c->groups.id[OF_SET], name),
        get_count(c->set_in_zone, get_zone(node)),
        c->needs_agent && !has_agent,
        has_spare(c, node) ? 0 : 1u + away,
        strcmp(name, c->kept) != 0,
        dc_tally_count(tally, c->groups.id[OF_NAMESPACE], name),
        get_count(c->ns_in_zone, get_zone(node)),
        dc_tally_count(tally, c->groups.id[OF_CLUSTER], name),
    }};
}

/*
 * Returns the PV of the PVC that this one should be placed next to. Returns NULL if there is
 * none, or if it has no node affinity.
 */
static const json_t *find_near_volume(struct dc_view *view, const struct dc_observation *s)
{
    const char *name = dc_json_annotation(s->claim, DC_ANNOTATION_NEAR_CLAIM);
    const json_t *claim =
        name ? dc_view_get(view, DC_KUBE_PVC, s->observed.claim.ns, name) : NULL;
    const char *bound = dc_json_str(claim, "spec.volumeName");
    const json_t *volume = bound ? dc_view_get(view, DC_KUBE_PV, NULL, bound) : NULL;

    return dc_json_at(volume, "spec.nodeAffinity.required") ? volume : NULL;
}

static const char *choose_for_volume(struct dc_view *view, const struct dc_entry *e,
                                     struct dc_node_requirements needs,
                                     const struct dc_observation *s)
{
    struct dc_node_tally *tally = &s->observer->volumes;
    const json_t *near = find_near_volume(view, s);
    bool is_declared = dc_json_annotation(s->claim, DC_ANNOTATION_PLACEMENT) ||
                       dc_json_label(s->claim, VM_LABEL);
    /*
     * A PVC that waits for a local copy ignores spares. They appear fastest next to the primary
     * cached volume, so all PVCs would end up there.
     */
    struct volume_choice choice = {
        .near = near,
        .pod_spec = find_restored_pod_spec(view, s->claim),
        .spares = e->cache.awaits_local_copy ? NULL : s->cache.spares,
        .pod_max = is_declared ? UINT_MAX : POD_CLAIMS_MAX,
        .s = s,
        .rejected = e->rejected,
        .groups = get_volume_groups(s->claim),
        .stays = must_stay_near_source(view, &s->observed, s->placement),
        .needs_agent = !needs.agentless};

    (void)snprintf(choice.kept, sizeof choice.kept, "%s", dc_tally_node(tally, e->uid));
    dc_tally_remove(tally, e->uid);
    choice.set_in_zone = count_by_zone(s->observer, view, choice.groups.id[OF_SET]);
    choice.ns_in_zone = count_by_zone(s->observer, view, choice.groups.id[OF_NAMESPACE]);
    needs.rank = rank_for_volume;
    needs.arg = &choice;
    const char *node = dc_choose_node(view, &needs);
    json_decref(choice.set_in_zone);
    json_decref(choice.ns_in_zone);
    /* Use the source's node even without an agent, since a CSI clone needs none. */
    if (choice.stays && !reaches_source(s, dc_view_get(view, DC_KUBE_NODE, NULL, node)))
        node = s->observed.origin.node;
    count_volume(s->observer, s->claim, node);
    return node;
}

void dc_place_volume(struct dc_view *view, struct dc_entry *e,
                     const struct dc_node_requirements *needs, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    struct dc_node_requirements wider = *needs;
    struct dc_agent_pod pod;

    if (e->placing_ms == 0)
        e->placing_ms = o->now_ms;
    uint64_t left_ms = NODE_WAIT_MS - DC_MIN(o->now_ms - e->placing_ms, (uint64_t)NODE_WAIT_MS);
    wider.allow_unready_agent = left_ms > 0;
    const char *name = choose_for_volume(view, e, wider, s);
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, name);

    o->agents.new_node = name;
    if (!node)
        return;
    const json_t *near = find_near_volume(view, s);
    o->agents.new_unusable = dc_node_availability(node, s->placement) != DC_NODE_USABLE &&
                             !(near && dc_volume_fits_node(near, node)) &&
                             !accepts_workload(find_restored_pod_spec(view, s->claim), node);
    o->agents.new_elsewhere = !reaches_source(s, node);
    if (o->origin.node[0] && !o->agents.new_elsewhere)
        o->origin.node = name;
    o->agents.new_scheduled =
        left_ms > 0 && dc_find_unscheduled_pod(view, o->claim.ns, o->claim.name);
    if (o->agents.new_scheduled ||
        (!needs->agentless && !dc_find_agent_on_node(view, s->bundle, name, &pod)))
        o->agents.new_wait_ms = left_ms;
}

const char *dc_place_cached(struct dc_view *view, const struct dc_entry *e,
                            const struct dc_node_requirements *needs, struct dc_observation *s)
{
    s->observed.origin.node = "";
    return choose_for_volume(view, e, *needs, s);
}

/* --- The node of a fill --- */

enum fill_group { OF_SOURCE, OF_ALL };

struct fill_choice {
    const struct dc_entry *entry;
    const struct dc_node_tally *tally;
    const json_t *placement;
    struct dc_tally_groups groups;
    unsigned downloads; /* The number of nodes that are reading the same source. */
    char kept[256];
};

static struct dc_tally_groups get_fill_groups(const struct dc_observation *s)
{
    struct dc_tally_groups groups = {.id[OF_ALL] = dc_tally_group("fills", "", "")};
    const char *kind;
    json_t *source;

    json_object_foreach (json_object_get(s->recorded_source, "spec"), kind, source)
        if (dc_json_str(source, "url"))
            groups.id[OF_SOURCE] = dc_tally_group(kind, "", dc_json_str(source, "url"));
    return groups;
}

static struct dc_node_rank rank_for_fill(const void *arg, const json_t *node, bool has_agent)
{
    const struct fill_choice *c = arg;
    const char *name = dc_name(node);
    unsigned same = dc_tally_count(c->tally, c->groups.id[OF_SOURCE], name);

    return (struct dc_node_rank){{
        dc_node_availability(node, c->placement),
        !has_agent,
        dc_entry_has_failed_on(c->entry, name),
        strcmp(name, c->kept) != 0,
        c->downloads >= DOWNLOADS_MAX && (same == 0 || same >= SHARED_FILLS_MAX),
        dc_tally_count(c->tally, c->groups.id[OF_ALL], name),
    }};
}

const char *dc_place_fill(struct dc_view *view, const struct dc_node_requirements *needs,
                          const struct dc_observation *s)
{
    struct dc_observer *all = s->observer;
    const char *uid = s->observed.claim.uid;
    struct fill_choice choice = {.entry = s->entry,
                                 .tally = &all->fills,
                                 .placement = s->placement,
                                 .groups = get_fill_groups(s)};
    struct dc_node_requirements ranked = *needs;

    (void)snprintf(choice.kept, sizeof choice.kept, "%s", dc_tally_node(&all->fills, uid));
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        choice.downloads += dc_tally_count(&all->fills, choice.groups.id[OF_SOURCE],
                                           dc_name(json_array_get(nodes, i))) > 0;
    ranked.rank = rank_for_fill;
    ranked.arg = &choice;
    ranked.after = all->last_fill; /* Rotate among equally good nodes. */
    ranked.spread = NULL;
    const char *node = dc_choose_node(view, &ranked);
    if (node[0] && strcmp(node, choice.kept) != 0) {
        dc_tally_put(&all->fills, uid, node, &choice.groups);
        (void)snprintf(all->last_fill, sizeof all->last_fill, "%s", node);
    }
    return node;
}

void dc_placements_update_fill(const struct dc_observation *s)
{
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;
    struct dc_node_tally *tally = &s->observer->fills;
    const char *uid = s->observed.claim.uid;

    if (!s->temporary_pvc || !s->volume || dc_writer_is_pod(p->route.writer) ||
        p->populated[0] || p->failed_reason[0]) {
        dc_tally_remove(tally, uid);
    } else if (p->node[0] && strcmp(dc_tally_node(tally, uid), p->node) != 0) {
        const struct dc_tally_groups groups = get_fill_groups(s);

        dc_tally_put(tally, uid, p->node, &groups);
    }
}
