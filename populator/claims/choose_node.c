// SPDX-License-Identifier: Apache-2.0
/*
 * claims/choose_node.c - on which node a volume is to be filled, or made when nobody has chosen one.
 *
 * A node counts that has a ready agent and the volume's CSI driver, can reach the volume (or is
 * one that the class allows), and is not gone for good. A volume that attaches needs a free slot.
 */
#include <stdint.h>
#include <string.h>

#include "base/json.h"
#include "base/num.h"
#include "claims/observe.h"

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
