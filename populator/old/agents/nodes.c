// SPDX-License-Identifier: Apache-2.0
/*
 * agents/nodes.c - chooses the node on which a volume is filled, read or created.
 *
 * A node counts if it has a ready agent and the volume's CSI driver, can reach the volume (or is
 * one that the class allows), and is not gone for good. A volume that attaches needs a free slot.
 */
#include "agents/nodes.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "agents/pods.h"
#include "base/json.h"
#include "base/num.h"
#include "runtime/names.h"

/* Kubernetes documentation, "Non-graceful node shutdown". */
#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"
/* Kubernetes documentation, "Taint based Evictions": from the node controller, by the condition Ready. */
#define NOT_READY   "node.kubernetes.io/not-ready"
#define UNREACHABLE "node.kubernetes.io/unreachable"

static bool is_one_of(const json_t *values, const char *value)
{
    const json_t *item;
    size_t i;

    json_array_foreach (values, i, item)
        if (json_string_value(item) && strcmp(json_string_value(item), value) == 0)
            return true;
    return false;
}

/* Gt and Lt: both sides are whole numbers. */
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
        return value && is_one_of(values, value);
    if (strcmp(op, "NotIn") == 0)
        return !value || !is_one_of(values, value);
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
        return false; /* an empty term matches nothing */
    json_array_foreach (expressions, i, expression)
        if (!matches_expression(expression,
                                dc_json_label(node, dc_json_text_or_empty(expression, "key"))))
            return false;
    json_array_foreach (fields, i, expression)
        if (!matches_expression(expression, dc_json_str(node, "metadata.name")))
            return false; /* metadata.name is the only field there is */
    return true;
}

/* Images and addresses are most of it; versions stay. */
void dc_node_trim(json_t *node)
{
    json_t *info = dc_json_at(node, "status.nodeInfo");
    json_t *status = json_pack(
        "{s{sO*sO*}}", "nodeInfo", "kubeletVersion", json_object_get(info, "kubeletVersion"),
        "containerRuntimeVersion", json_object_get(info, "containerRuntimeVersion"));

    (void)json_object_set_new(node, "status", status);
    (void)json_object_del(json_object_get(node, "metadata"), "annotations");
}

void dc_csinode_trim(json_t *csinode)
{
    (void)json_object_del(json_object_get(csinode, "metadata"), "annotations");
}

bool dc_node_gone(const json_t *node)
{
    return !node || dc_json_find(dc_json_at(node, "spec.taints"), "key", OUT_OF_SERVICE);
}

bool dc_node_down(const json_t *node)
{
    const json_t *taints = dc_json_at(node, "spec.taints");

    return !node || dc_json_find(taints, "key", NOT_READY) ||
           dc_json_find(taints, "key", UNREACHABLE);
}

enum dc_node_standing dc_node_standing(const json_t *node)
{
    static const char own[] = "node.kubernetes.io/";
    bool cordoned = dc_json_bool(node, "spec.unschedulable");
    const json_t *taint;
    size_t i;

    if (dc_node_down(node))
        return DC_NODE_DOWN;
    json_array_foreach (dc_json_at(node, "spec.taints"), i, taint) {
        if (dc_json_text_is(taint, "effect", "PreferNoSchedule"))
            continue;
        if (strncmp(dc_json_text_or_empty(taint, "key"), own, sizeof own - 1) != 0)
            return DC_NODE_TAINTED;
        cordoned = true;
    }
    return cordoned ? DC_NODE_CORDONED : DC_NODE_USABLE;
}

bool dc_volume_fits_node(const json_t *volume, const json_t *node)
{
    const json_t *terms = dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms");
    const json_t *term;
    size_t i;

    if (!terms)
        return true;
    json_array_foreach (terms, i, term)
        if (term_matches(term, node))
            return true;
    return false;
}

const char *dc_attached_to(const struct dc_kube_cache *attachments, const char *volume)
{
    const char *of;

    for (void *it = dc_kube_cache_first(attachments); it;
         it = dc_kube_cache_next(attachments, it)) {
        if (!dc_kube_cache_mentions(it, volume))
            continue;
        const json_t *a = dc_kube_cache_object(it);

        if (dc_json_text_is(a, "spec.source.persistentVolumeName", volume) &&
            !dc_is_ours(a, &of))
            return dc_json_text_or_empty(a, "spec.nodeName");
    }
    return NULL;
}

/* The API's default is true, and so it is where there is no CSIDriver object. */
bool dc_attach_needed(const struct dc_caches *caches, const json_t *v)
{
    const char *name = dc_json_str(v, "spec.csi.driver");
    const json_t *driver = name ? dc_kube_cache_get(caches->drivers, NULL, name) : NULL;

    return name && !json_is_false(dc_json_at(driver, "spec.attachRequired"));
}

/* --- Choosing a node --- */

/* The driver's entry in a CSINode; NULL: kubelet knows no such driver there. */
static const json_t *driver_on(const json_t *csinode, const char *driver)
{
    return dc_json_find(dc_json_at(csinode, "spec.drivers"), "name", driver);
}

/* As the scheduler counts: what is attached by this driver, against what it can take. */
static bool has_slot(const struct dc_caches *caches, const json_t *entry, const char *driver,
                     const char *node)
{
    int64_t most = dc_json_int(entry, "allocatable.count"), n = 0;

    if (most <= 0)
        return true; /* not told: no limit */
    for (void *it = dc_kube_cache_first(caches->attachments); it;
         it = dc_kube_cache_next(caches->attachments, it)) {
        if (!dc_kube_cache_mentions(it, node))
            continue;
        const json_t *spec = json_object_get(dc_kube_cache_object(it), "spec");

        if (dc_json_text_is(spec, "nodeName", node) &&
            dc_json_text_is(spec, "attacher", driver))
            n++;
    }
    return n < most;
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

/* allowedTopologies of a StorageClass, v1: terms are ORed, expressions in one ANDed. */
static bool is_allowed(const json_t *class, const json_t *node)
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

static bool can_reach_volume(const struct dc_caches *caches, const json_t *volume,
                             const char *name, const json_t *node)
{
    const char *driver = dc_json_text_or_empty(volume, "spec.csi.driver");

    return dc_volume_fits_node(volume, node) &&
           driver_on(dc_kube_cache_get(caches->csinodes, NULL, name), driver);
}

static bool is_suitable_node(const struct dc_caches *caches, const struct dc_node_needs *needs,
                             const char *name, const json_t *node)
{
    if (dc_node_gone(node) || !is_allowed(needs->class, node))
        return false;
    if (needs->volume && !dc_volume_fits_node(needs->volume, node))
        return false;
    if (needs->other && !can_reach_volume(caches, needs->other, name, node))
        return false;
    if (!needs->driver[0])
        return true;
    const json_t *entry =
        driver_on(dc_kube_cache_get(caches->csinodes, NULL, name), needs->driver);

    return entry && (!needs->attaches || has_slot(caches, entry, needs->driver, name));
}

/* FNV-1a, 32 bits: each claim prefers its own node, whichever others there are. */
static uint32_t rank_node(const char *uid, const char *name)
{
    uint32_t hash = 2166136261u;

    for (const char *s = name; *s; s++)
        hash = (hash ^ (uint8_t)*s) * 16777619u;
    for (const char *s = uid; *s; s++)
        hash = (hash ^ (uint8_t)*s) * 16777619u;
    hash = (hash ^ hash >> 16) * 0x85ebca6bu; /* its high bits are those that count */
    return hash ^ hash >> 13;
}

struct candidate {
    const char *name;
    struct dc_node_rank rank;
};

/* By rank; then those behind `after`, in a round; then by the claim's own order, or by name. */
static bool is_better(const struct dc_node_needs *needs, const struct candidate *a,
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

const char *dc_choose_node(const struct dc_caches *caches, const struct dc_node_needs *needs)
{
    const struct dc_kube_cache *all = needs->agentless ? caches->nodes : caches->pods;
    struct candidate best = {.name = ""};

    for (void *it = dc_kube_cache_first(all); it; it = dc_kube_cache_next(all, it)) {
        const json_t *object = dc_kube_cache_object(it);
        struct dc_agent_pod pod;
        bool has_agent = !needs->agentless && dc_agent_pod_ready(object, &pod);
        struct candidate next = {
            .name = dc_json_str(object, needs->agentless ? "metadata.name" : "spec.nodeName")};

        if (!next.name || !(has_agent || needs->agentless || needs->unready))
            continue;
        const json_t *node = dc_kube_cache_get(caches->nodes, NULL, next.name);

        if (needs->rank)
            next.rank = needs->rank(needs->arg, node, has_agent);
        else
            next.rank.by[0] = dc_node_standing(node);
        if (is_better(needs, &next, &best) && is_suitable_node(caches, needs, next.name, node))
            best = next;
    }
    return best.name;
}

bool dc_node_has_slot(const struct dc_caches *caches, const char *driver, const char *node)
{
    return has_slot(caches, driver_on(dc_kube_cache_get(caches->csinodes, NULL, node), driver),
                    driver, node);
}

bool dc_volume_stranded(const struct dc_caches *caches, const json_t *volume)
{
    if (!dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms"))
        return false;
    for (void *it = dc_kube_cache_first(caches->nodes); it;
         it = dc_kube_cache_next(caches->nodes, it)) {
        const json_t *node = dc_kube_cache_object(it);

        if (!dc_node_gone(node) && dc_volume_fits_node(volume, node))
            return false;
    }
    return true;
}
