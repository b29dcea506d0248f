// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/node_selection.c - chooses the node on which a volume is populated, read or
 * provisioned.
 *
 * A node qualifies if it is in service, has a ready agent and the CSI driver, and matches the
 * topology of the PV or StorageClass. If the volume must be attached, the node also needs a
 * free attachment slot.
 */
#include "shared/volumes/node_selection.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "decant/cleanup.h"
#include "runtime/names.h"
#include "runtime/read_lock_names.h"
#include "runtime/storage/storage_class.h"
#include "shared/agent_client/pod_lookup.h"

/* See "Non-graceful node shutdown" in the Kubernetes documentation. */
#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"
/*
 * The node controller derives these taints from the Ready condition. See "Taint based
 * Evictions" in the Kubernetes documentation.
 */
#define NOT_READY   "node.kubernetes.io/not-ready"
#define UNREACHABLE "node.kubernetes.io/unreachable"

/* Evaluates the node selector operators Gt and Lt, which compare integers. */
static bool compare_numbers(const json_t *values, const char *value, bool greater)
{
    const char *bound = json_string_value(json_array_get(values, 0));
    long long a, b;

    if (!bound || !value)
        return false;
    a = strtoll(value, NULL, 10);
    b = strtoll(bound, NULL, 10);
    return greater ? a > b : a < b;
}

static bool matches_expression(const json_t *expression, const char *value)
{
    const char *op = dc_json_text_or_empty(expression, "operator");
    const json_t *values = json_object_get(expression, "values");

    if (strcmp(op, "In") == 0)
        return value && dc_json_strings_contain(values, value);
    if (strcmp(op, "NotIn") == 0)
        return !value || !dc_json_strings_contain(values, value);
    if (strcmp(op, "Exists") == 0)
        return value;
    if (strcmp(op, "DoesNotExist") == 0)
        return !value;
    if (strcmp(op, "Gt") == 0 || strcmp(op, "Lt") == 0)
        return compare_numbers(values, value, op[0] == 'G');
    return false;
}

static bool term_matches(const json_t *term, const json_t *node)
{
    const json_t *expression, *expressions = json_object_get(term, "matchExpressions");
    const json_t *fields = json_object_get(term, "matchFields");
    size_t i;

    if (json_array_size(expressions) + json_array_size(fields) == 0)
        return false; /* An empty term matches nothing. */
    json_array_foreach (expressions, i, expression)
        if (!matches_expression(expression,
                                dc_json_label(node, dc_json_text_or_empty(expression, "key"))))
            return false;
    json_array_foreach (fields, i, expression)
        if (!matches_expression(expression, dc_json_str(node, "metadata.name")))
            return false; /* matchFields supports only metadata.name. */
    return true;
}

bool dc_node_change_is_relevant(const json_t *old, const json_t *now)
{
    return !json_equal(dc_json_at(old, "metadata.labels"),
                       dc_json_at(now, "metadata.labels")) ||
           !json_equal(json_object_get(old, "spec"), json_object_get(now, "spec"));
}

bool dc_node_is_gone(const json_t *node)
{
    return !node || dc_json_find(dc_json_at(node, "spec.taints"), "key", OUT_OF_SERVICE);
}

bool dc_node_is_down(const json_t *node)
{
    const json_t *taints = dc_json_at(node, "spec.taints");

    return !node || dc_json_find(taints, "key", NOT_READY) ||
           dc_json_find(taints, "key", UNREACHABLE);
}

static bool is_listed(const json_t *by_bundle, const char *bundle, const char *node)
{
    return json_object_get(json_object_get(by_bundle, dc_text(bundle)), node) != NULL;
}

bool dc_agent_is_unreachable(const struct dc_view *view, const char *bundle, const char *node)
{
    return is_listed(dc_caches_unreachable_nodes(view->caches), bundle, node);
}

bool dc_agent_lacks_sandbox(const struct dc_view *view, const char *bundle, const char *node)
{
    return is_listed(dc_caches_unsandboxed_nodes(view->caches), bundle, node);
}

/*
 * Returns whether `placement` tolerates the taint. An empty key or effect matches all
 * (Kubernetes v1.36, k8s.io/api/core/v1/toleration.go).
 */
static bool is_tolerated(const json_t *taint, const json_t *placement)
{
    const json_t *toleration;
    size_t i;

    json_array_foreach (json_object_get(placement, "tolerations"), i, toleration) {
        const char *key = dc_json_text_or_empty(toleration, "key");
        const char *effect = dc_json_text_or_empty(toleration, "effect");

        if ((key[0] && !dc_json_text_is(taint, "key", key)) ||
            (effect[0] && !dc_json_text_is(taint, "effect", effect)))
            continue;
        if (dc_json_text_is(toleration, "operator", "Exists") ||
            strcmp(dc_json_text_or_empty(toleration, "value"),
                   dc_json_text_or_empty(taint, "value")) == 0)
            return true;
    }
    return false;
}

bool dc_taint_dedicates_node(const json_t *taint)
{
    static const char own[] = "node.kubernetes.io/";

    return strncmp(dc_json_text_or_empty(taint, "key"), own, sizeof own - 1) != 0;
}

enum dc_node_availability dc_node_availability(const json_t *node, const json_t *placement)
{
    bool cordoned = dc_json_bool(node, "spec.unschedulable");
    const json_t *taint;
    size_t i;

    if (dc_node_is_down(node))
        return DC_NODE_DOWN;
    json_array_foreach (dc_json_at(node, "spec.taints"), i, taint) {
        if (dc_json_text_is(taint, "effect", "PreferNoSchedule") ||
            is_tolerated(taint, placement))
            continue;
        if (dc_taint_dedicates_node(taint))
            return DC_NODE_TAINTED;
        cordoned = true;
    }
    return cordoned ? DC_NODE_CORDONED : DC_NODE_USABLE;
}

bool dc_node_is_tolerated(const json_t *node, const json_t *spec)
{
    const json_t *taints = dc_json_at(node, "spec.taints"), *taint;
    size_t i;

    json_array_foreach (taints, i, taint)
        if (!dc_json_text_is(taint, "effect", "PreferNoSchedule") && !is_tolerated(taint, spec))
            return false;
    /* The node controller adds this taint a moment after the cordon. */
    return !dc_json_bool(node, "spec.unschedulable") ||
           dc_json_find(taints, "key", "node.kubernetes.io/unschedulable");
}

bool dc_selector_matches(const json_t *selector, const json_t *object)
{
    const char *key;
    json_t *value;

    json_object_foreach (json_object_get(selector, "matchLabels"), key, value)
        if (!json_equal(value, json_object_get(dc_json_at(object, "metadata.labels"), key)))
            return false;
    return selector && (json_array_size(json_object_get(selector, "matchExpressions")) == 0 ||
                        term_matches(selector, object));
}

static bool any_term_matches(const json_t *terms, const json_t *node)
{
    const json_t *term;
    size_t i;

    if (!terms)
        return true;
    json_array_foreach (terms, i, term)
        if (term_matches(term, node))
            return true;
    return false;
}

bool dc_volume_fits_node(const json_t *volume, const json_t *node)
{
    return any_term_matches(dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms"),
                            node);
}

/* A CDIConfig with CDI's label configures CDI's own pods, so it is ignored. */
const json_t *dc_workload_settings(struct dc_view *view)
{
    const json_t *config = dc_view_get(view, DC_KUBE_CDICONFIG, NULL, "config");

    return dc_json_label(config, "cdi.kubevirt.io") ? NULL : json_object_get(config, "status");
}

const json_t *dc_workload_placement(struct dc_view *view)
{
    const json_t *placement = json_object_get(dc_workload_settings(view), "workload");

    return json_object_size(placement) > 0 ? placement : NULL;
}

bool dc_placement_allows(const json_t *placement, const json_t *node)
{
    const json_t *required = dc_json_at(
        placement, "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution");
    const char *key;
    json_t *value;

    json_object_foreach (json_object_get(placement, "nodeSelector"), key, value)
        if (!json_equal(value, json_object_get(dc_json_at(node, "metadata.labels"), key)))
            return false;
    return any_term_matches(json_object_get(required, "nodeSelectorTerms"), node);
}

static bool is_own_attachment(const json_t *attachment)
{
    const char *of;

    return dc_is_ours(attachment, &of) || dc_json_label(attachment, DC_LABEL_READS_VOLUME);
}

static void add_volume_key(const json_t *attachment, struct dc_keys *ret)
{
    if (!is_own_attachment(attachment))
        dc_keys_add(ret, NULL, dc_json_str(attachment, "spec.source.persistentVolumeName"));
}

const json_t *dc_foreign_attachments(struct dc_view *view, const char *volume)
{
    static const struct dc_index by_volume = {DC_KUBE_VOLUMEATTACHMENT, add_volume_key};

    return dc_view_find(view, &by_volume, NULL, volume);
}

const char *dc_find_attached_node(struct dc_view *view, const char *volume)
{
    const json_t *attachment = json_array_get(dc_foreign_attachments(view, volume), 0);

    return attachment ? dc_json_text_or_empty(attachment, "spec.nodeName") : NULL;
}

/* attachRequired defaults to true, even if there is no CSIDriver object. */
bool dc_attach_needed(struct dc_view *view, const json_t *v)
{
    const char *name = dc_json_str(v, "spec.csi.driver");
    const json_t *driver = name ? dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, name) : NULL;

    return name && !json_is_false(dc_json_at(driver, "spec.attachRequired"));
}

/* --- Choosing a node --- */

/* Returns the driver's entry in a CSINode, or NULL if it is not registered on that node. */
static const json_t *find_csinode_driver(const json_t *csinode, const char *driver)
{
    return dc_json_find(dc_json_at(csinode, "spec.drivers"), "name", driver);
}

bool dc_node_has_driver(struct dc_view *view, const char *node, const char *driver)
{
    return !driver[0] ||
           find_csinode_driver(dc_view_get(view, DC_KUBE_CSINODE, NULL, node), driver);
}

static void add_driver_keys(const json_t *csinode, struct dc_keys *ret)
{
    const json_t *driver;
    size_t i;

    json_array_foreach (dc_json_at(csinode, "spec.drivers"), i, driver)
        dc_keys_add(ret, NULL, dc_json_str(driver, "name"));
}

bool dc_driver_is_installed(struct dc_view *view, const char *driver)
{
    static const struct dc_index by_driver = {DC_KUBE_CSINODE, add_driver_keys};

    return dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, driver) ||
           dc_view_count(view, &by_driver, NULL, driver) > 0;
}

/*
 * Indexes a VolumeAttachment by driver and node. The driver goes in the key's namespace part.
 */
static void add_slot_keys(const json_t *attachment, struct dc_keys *ret)
{
    const char *driver = dc_json_text_or_empty(attachment, "spec.attacher");

    dc_keys_add(ret, driver, dc_json_str(attachment, "spec.nodeName"));
}

static const struct dc_index by_slot = {DC_KUBE_VOLUMEATTACHMENT, add_slot_keys};

static void add_own_slot_keys(const json_t *attachment, struct dc_keys *ret)
{
    const char *of;

    if (dc_is_ours(attachment, &of))
        add_slot_keys(attachment, ret);
}

struct dc_attach_slots dc_count_attach_slots(struct dc_view *view, const char *driver,
                                             const char *node)
{
    static const struct dc_index by_own_slot = {DC_KUBE_VOLUMEATTACHMENT, add_own_slot_keys};
    const int64_t limit =
        dc_json_int(find_csinode_driver(dc_view_get(view, DC_KUBE_CSINODE, NULL, node), driver),
                    "allocatable.count");

    if (limit <= 0)
        return (struct dc_attach_slots){0};
    return (struct dc_attach_slots){(size_t)limit, dc_view_count(view, &by_slot, driver, node),
                                    dc_view_count(view, &by_own_slot, driver, node)};
}

static bool is_term_met(const json_t *term, const json_t *node)
{
    const json_t *expression, *value;
    size_t i, k;

    json_array_foreach (json_object_get(term, "matchLabelExpressions"), i, expression) {
        const char *label = dc_json_label(node, dc_json_text_or_empty(expression, "key"));
        bool found = false;

        json_array_foreach (json_object_get(expression, "values"), k, value)
            found = found || (label && json_is_string(value) &&
                              strcmp(json_string_value(value), label) == 0);
        if (!found)
            return false;
    }
    return true;
}

/* The terms of allowedTopologies are ORed, and the expressions of a term are ANDed. */
bool dc_class_allows_node(const json_t *class, const json_t *node)
{
    const json_t *terms = json_object_get(class, "allowedTopologies"), *term;
    size_t i;

    if (json_array_size(terms) == 0)
        return true;
    json_array_foreach (terms, i, term)
        if (is_term_met(term, node))
            return true;
    return false;
}

static bool can_reach_volume(struct dc_view *view, const json_t *volume, const char *name,
                             const json_t *node)
{
    const char *driver = dc_json_text_or_empty(volume, "spec.csi.driver");

    return dc_volume_fits_node(volume, node) &&
           find_csinode_driver(dc_view_get(view, DC_KUBE_CSINODE, NULL, name), driver);
}

static bool is_suitable_node(struct dc_view *view, const struct dc_node_requirements *needs,
                             const char *name, const json_t *node)
{
    if (dc_node_is_gone(node) || !dc_class_allows_node(needs->class, node) ||
        !dc_placement_allows(needs->placement, node))
        return false;
    if (needs->volume && !dc_volume_fits_node(needs->volume, node))
        return false;
    if (needs->other_volume && !can_reach_volume(view, needs->other_volume, name, node))
        return false;
    return dc_node_has_driver(view, name, needs->driver) ||
           dc_class_needs_front(view, needs->class);
}

/*
 * Scores a node for a PVC by rendezvous hashing (32-bit FNV-1a), so that a PVC's preference
 * does not depend on which other nodes exist.
 */
static uint32_t rank_node(const char *uid, const char *name)
{
    uint32_t hash = 2166136261u;

    for (const char *s = name; *s; s++)
        hash = (hash ^ (uint8_t)*s) * 16777619u;
    for (const char *s = uid; *s; s++)
        hash = (hash ^ (uint8_t)*s) * 16777619u;
    /* Mix well, since the high bits decide the order. */
    hash = (hash ^ hash >> 16) * 0x85ebca6bu;
    return hash ^ hash >> 13;
}

struct candidate {
    const char *name;
    struct dc_node_rank rank;
};

/*
 * Compares nodes by rank, then round-robin from `needs->after`, and finally by hash or by name.
 */
static bool is_better_node(const struct dc_node_requirements *needs, const struct candidate *a,
                           const struct candidate *best)
{
    bool round = strcmp(a->name, needs->after) <= 0;
    bool best_round = strcmp(best->name, needs->after) <= 0;

    if (!best->name[0])
        return true;
    for (size_t i = 0; i < DC_LEN(a->rank.by); i++)
        if (a->rank.by[i] != best->rank.by[i])
            return a->rank.by[i] < best->rank.by[i];
    if (round != best_round)
        return best_round;
    if (needs->spread)
        return rank_node(needs->spread, a->name) > rank_node(needs->spread, best->name);
    return strcmp(a->name, best->name) < 0;
}

static struct dc_node_rank rank_candidate(const struct dc_view *view,
                                          const struct dc_node_requirements *needs,
                                          const json_t *node, bool has_agent)
{
    const bool works = has_agent &&
                       !dc_agent_is_unreachable(view, needs->bundle, dc_name(node)) &&
                       !dc_agent_lacks_sandbox(view, needs->bundle, dc_name(node));

    if (needs->rank)
        return needs->rank(needs->arg, node, works);
    return (struct dc_node_rank){
        {dc_node_availability(node, needs->placement), has_agent && !works}};
}

static void add_any_node_key(const json_t *object, struct dc_keys *ret)
{
    (void)object;
    dc_keys_add(ret, NULL, DC_ANY_NODE);
}

/*
 * Checks for a free attachment slot. Only if the node is full, repeats the check through
 * `view`, so that a change in its attachments triggers a reconcile.
 */
static bool check_or_watch_attach_slot(struct dc_view *view, struct dc_view *quiet,
                                       const char *driver, const char *node)
{
    return dc_node_has_attach_slot(quiet, driver, node) ||
           dc_node_has_attach_slot(view, driver, node);
}

/*
 * Per-node lookups use a separate view that records no dependencies, and the caller depends on
 * all agents and CSINodes as a whole. Otherwise, each of thousands of PVCs would track every
 * node.
 */
const char *dc_choose_node(struct dc_view *view, const struct dc_node_requirements *needs)
{
    static const struct dc_index csinodes = {DC_KUBE_CSINODE, add_any_node_key};
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_view_open(view->caches, view->config);
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE), *node;
    struct candidate best = {.name = ""};
    size_t i;

    if (!needs->agentless &&
        dc_count_agents(view, needs->bundle, DC_ANY_NODE, !needs->allow_unready_agent) == 0)
        return "";
    if (needs->driver[0] || needs->other_volume)
        (void)dc_view_count(view, &csinodes, NULL, DC_ANY_NODE);
    json_array_foreach (nodes, i, node) {
        struct candidate next = {.name = dc_name(node)};
        bool has_agent =
            !needs->agentless && dc_count_agents(&quiet, needs->bundle, next.name, true) > 0;

        if (!has_agent && !needs->agentless &&
            !(needs->allow_unready_agent &&
              dc_count_agents(&quiet, needs->bundle, next.name, false) > 0))
            continue;
        next.rank = rank_candidate(view, needs, node, has_agent);
        if (is_better_node(needs, &next, &best) &&
            is_suitable_node(&quiet, needs, next.name, node) &&
            (!needs->needs_attach_slot ||
             check_or_watch_attach_slot(view, &quiet, needs->driver, next.name)))
            best = next;
    }
    return best.name;
}

bool dc_node_has_attach_slot(struct dc_view *view, const char *driver, const char *node)
{
    const struct dc_attach_slots slots = dc_count_attach_slots(view, driver, node);

    return slots.limit == 0 || slots.used < slots.limit;
}
