// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/network_policy.c - evaluates NetworkPolicies.
 *
 * A pod passes a direction if no policy for that direction selects it, or if one that does has
 * a rule for the other end and the port. To find labels that pass both directions, the search
 * collects requirements on the labels, and backtracks when those for one key contradict.
 */
#include "shared/network/network_policy.h"

#include <string.h>

#include "base/text/text_list.h"

struct direction {
    const char *type, *rules, *peers;
};

static const struct direction ingress = {"Ingress", "spec.ingress", "from"};
static const struct direction egress = {"Egress", "spec.egress", "to"};

/* --- Label selectors --- */

/* An entry of matchLabels or matchExpressions. */
struct requirement {
    const char *key;
    const json_t *values; /* A string, an array of strings, or NULL for any value. */
    bool is_negated;
    const struct requirement *previous; /* The search's earlier requirements. */
};

/* Walks through a selector. Initialise only `selector`. */
struct requirements {
    const json_t *selector;
    void *label;
    size_t index;
};

static bool next_requirement(struct requirements *r, struct requirement *ret)
{
    json_t *labels = json_object_get(r->selector, "matchLabels");
    const size_t i = r->index++;

    if (i < json_object_size(labels)) {
        r->label = i == 0 ? json_object_iter(labels) : json_object_iter_next(labels, r->label);
        *ret = (struct requirement){.key = json_object_iter_key(r->label),
                                    .values = json_object_iter_value(r->label)};
        return true;
    }
    const json_t *e = json_array_get(json_object_get(r->selector, "matchExpressions"),
                                     i - json_object_size(labels));
    const json_t *values = json_object_get(e, "values");

    *ret = (struct requirement){.key = dc_json_text_or_empty(e, "key"),
                                .values = json_array_size(values) > 0 ? values : NULL,
                                .is_negated = dc_json_text_is(e, "operator", "NotIn") ||
                                              dc_json_text_is(e, "operator", "DoesNotExist")};
    return e != NULL;
}

/* `value` is NULL if the label is missing. */
static bool is_met_by(const struct requirement *r, const char *value)
{
    const bool is_listed =
        value && (!r->values ||
                  (json_is_string(r->values) ? strcmp(json_string_value(r->values), value) == 0
                                             : dc_json_strings_contain(r->values, value)));

    return is_listed != r->is_negated;
}

/* A missing selector matches all labels, like an empty one. */
static bool matches_labels(const json_t *selector, const json_t *labels)
{
    struct requirements all = {.selector = selector};

    for (struct requirement r; next_requirement(&all, &r);)
        if (!is_met_by(&r, json_string_value(json_object_get(labels, r.key))))
            return false;
    return true;
}

/* --- Rules --- */

static bool has_direction(const json_t *policy, const struct direction *d)
{
    const json_t *types = dc_json_at(policy, "spec.policyTypes");

    if (json_array_size(types) > 0)
        return dc_json_strings_contain(types, d->type);
    return d == &ingress || json_array_size(dc_json_at(policy, d->rules)) > 0;
}

static bool is_tcp(const json_t *port)
{
    return !json_object_get(port, "protocol") || dc_json_text_is(port, "protocol", "TCP");
}

static bool has_named_port(const struct dc_policy_end *to, const char *name, uint16_t port)
{
    const json_t *own;
    size_t i;

    json_array_foreach (to->ports, i, own)
        if (is_tcp(own) && dc_json_text_is(own, "name", name) &&
            dc_json_int(own, "containerPort") == port)
            return true;
    return false;
}

static bool matches_port(const json_t *entry, const struct dc_policy_end *to, uint16_t port)
{
    const json_t *first = json_object_get(entry, "port");

    if (json_is_string(first))
        return has_named_port(to, json_string_value(first), port);
    return !first || port == json_integer_value(first) ||
           (port > json_integer_value(first) && port <= dc_json_int(entry, "endPort"));
}

static bool rule_has_port(const json_t *rule, const struct dc_policy_end *to, uint16_t port)
{
    const json_t *entries = json_object_get(rule, "ports"), *entry;
    size_t i;

    json_array_foreach (entries, i, entry)
        if (is_tcp(entry) && matches_port(entry, to, port))
            return true;
    return json_array_size(entries) == 0;
}

static bool is_excepted(const json_t *exceptions, const struct dc_cidr *address)
{
    const json_t *text;
    struct dc_cidr exception;
    size_t i;

    json_array_foreach (exceptions, i, text)
        if (!dc_cidr_parse(json_string_value(text), &exception) ||
            dc_cidr_overlaps(&exception, address))
            return true;
    return false;
}

/* --- The search --- */

#define BLOCKS_PER_STEP 32u /* Comparing two blocks is cheaper than reading JSON. */

struct search {
    const struct dc_policy_end *from, *to;
    uint16_t port;
    size_t steps;
};

static bool take_steps(struct search *s, size_t n)
{
    s->steps -= n < s->steps ? n : s->steps;
    return s->steps > 0;
}

static bool block_contains(struct search *s, const json_t *block,
                           const struct dc_policy_end *end)
{
    const json_t *exceptions = json_object_get(block, "except");
    struct dc_cidr cidr;

    if (!dc_cidr_parse(dc_json_str(block, "cidr"), &cidr))
        return false;
    if (end->n_addresses == 0)
        return cidr.bits == 0 && json_array_size(exceptions) == 0;
    if (!take_steps(s, end->n_addresses / BLOCKS_PER_STEP))
        return false;
    for (size_t i = 0; i < end->n_addresses; i++)
        if (dc_cidr_contains(&cidr, &end->addresses[i]) &&
            take_steps(s, json_array_size(exceptions)) &&
            !is_excepted(exceptions, &end->addresses[i]))
            return true;
    return false;
}

/* Whether a peer of a policy in `ns` matches the end, apart from its podSelector. */
static bool may_match_peer(struct search *s, const json_t *peer, const char *ns,
                           const struct dc_policy_end *end)
{
    const json_t *namespaces = json_object_get(peer, "namespaceSelector");

    if (json_object_get(peer, "ipBlock"))
        return block_contains(s, json_object_get(peer, "ipBlock"), end);
    if (namespaces)
        return end->ns && matches_labels(namespaces, end->ns_labels);
    /* An empty peer is one whose fields an older API server has dropped. */
    return end->ns && json_object_get(peer, "podSelector") && strcmp(end->ns, ns) == 0;
}

/* Decides on a podSelector that the other end has to match. NULL matches all. */
typedef bool accept_fn(struct search *s, const json_t *selector);

/* Whether a rule of the policy is for the port and the other end, and `accept` agrees. */
static bool has_rule(struct search *s, const json_t *policy, const struct direction *d,
                     accept_fn *accept)
{
    const struct dc_policy_end *own = d == &ingress ? s->to : s->from;
    const struct dc_policy_end *other = d == &ingress ? s->from : s->to;
    const json_t *rules = dc_json_at(policy, d->rules), *rule, *peer;
    size_t i, k;

    json_array_foreach (rules, i, rule) {
        const json_t *peers = json_object_get(rule, d->peers);

        if (!take_steps(s, 1 + json_array_size(json_object_get(rule, "ports"))) ||
            !rule_has_port(rule, s->to, s->port))
            continue;
        if (json_array_size(peers) == 0 && accept(s, NULL))
            return true;
        json_array_foreach (peers, k, peer)
            if (take_steps(s, 1) && may_match_peer(s, peer, own->ns, other) &&
                accept(s, json_object_get(peer, "podSelector")))
                return true;
    }
    return false;
}

/* Evaluates the direction for an end whose labels are known. */
static bool passes(struct search *s, const struct direction *d, accept_fn *accept)
{
    const struct dc_policy_end *own = d == &ingress ? s->to : s->from;
    const json_t *policy;
    bool is_isolated = false;
    size_t i;

    json_array_foreach (own->policies, i, policy) {
        if (!take_steps(s, 1))
            return false;
        if (!has_direction(policy, d) ||
            !matches_labels(dc_json_at(policy, "spec.podSelector"), own->labels))
            continue;
        if (has_rule(s, policy, d, accept))
            return true;
        is_isolated = true;
    }
    return !is_isolated && accept(s, NULL);
}

static bool accept_source(struct search *s, const json_t *selector)
{
    return matches_labels(selector, s->from->labels);
}

static bool accept_destination(struct search *s, const json_t *selector)
{
    return matches_labels(selector, s->to->labels);
}

bool dc_policies_allow_ingress(const struct dc_policy_end *from, const struct dc_policy_end *to,
                               uint16_t port)
{
    return passes(&(struct search){from, to, port, DC_POLICY_STEPS}, &ingress, accept_source);
}

bool dc_policies_allow_egress(const struct dc_policy_end *from, const struct dc_policy_end *to,
                              uint16_t port)
{
    return passes(&(struct search){from, to, port, DC_POLICY_STEPS}, &egress,
                  accept_destination);
}

/* --- Searching for labels --- */

/* Limits the recursion. A search that needs more requirements is too complex. */
#define DEPTH_MAX 2000u

static bool meets_all(struct search *s, const struct requirement *last, const char *value)
{
    for (const struct requirement *r = last; r; r = r->previous)
        if (!take_steps(s, 1 + json_array_size(r->values)) ||
            (strcmp(r->key, last->key) == 0 && !is_met_by(r, value)))
            return false;
    return true;
}

/*
 * Whether the key of `last` can meet all requirements for it. It suffices to try no label, a
 * value that no selector can contain, and those of any one requirement that demands a value.
 */
static bool is_satisfiable(struct search *s, const struct requirement *last)
{
    const struct requirement *r = last;
    const json_t *value;
    size_t i;

    while (r && (r->is_negated || !r->values || strcmp(r->key, last->key) != 0))
        r = r->previous;
    if (!r)
        return meets_all(s, last, NULL) || meets_all(s, last, "?");
    if (json_is_string(r->values))
        return meets_all(s, last, json_string_value(r->values));
    json_array_foreach (r->values, i, value)
        if (meets_all(s, last, json_string_value(value)))
            return true;
    return false;
}

/* What remains to be required of the labels, in this order. */
struct goal {
    struct requirements match[2]; /* They match these selectors. */
    const json_t *avoided;        /* No egress policy in this array selects them, */
    size_t next_avoided;          /* from this index on. */
    unsigned depth;
};

static bool can_reach_goal(struct search *s, struct goal goal, const struct requirement *given);

static bool can_add(struct search *s, struct goal goal, const struct requirement *given,
                    struct requirement r)
{
    r.previous = given;
    if (++goal.depth > DEPTH_MAX)
        s->steps = 0;
    return is_satisfiable(s, &r) && can_reach_goal(s, goal, &r);
}

static bool can_reach_goal(struct search *s, struct goal goal, const struct requirement *given)
{
    struct requirement r;
    const json_t *policy;

    if (next_requirement(&goal.match[0], &r) || next_requirement(&goal.match[1], &r))
        return can_add(s, goal, given, r);
    do
        policy = json_array_get(goal.avoided, goal.next_avoided++);
    while (policy && take_steps(s, 1) && !has_direction(policy, &egress));
    struct requirements any = {.selector = dc_json_at(policy, "spec.podSelector")};

    while (next_requirement(&any, &r)) {
        r.is_negated = !r.is_negated;
        if (can_add(s, goal, given, r))
            return true;
    }
    return !policy;
}

/* Whether a pod can match the selector, and pass egress. */
static bool accept_any_source(struct search *s, const json_t *selector)
{
    const json_t *policy;
    bool can_avoid_all = true;
    size_t i;

    json_array_foreach (s->from->policies, i, policy) {
        const json_t *own = dc_json_at(policy, "spec.podSelector");

        if (!take_steps(s, 1) || !has_direction(policy, &egress))
            continue;
        if (has_rule(s, policy, &egress, accept_destination) &&
            can_reach_goal(
                s, (struct goal){.match = {{.selector = selector}, {.selector = own}}}, NULL))
            return true;
        /* Spare the search, which would try every way around the earlier policies. */
        if (!next_requirement(&(struct requirements){.selector = own},
                              &(struct requirement){0}))
            can_avoid_all = false;
    }
    return can_avoid_all && can_reach_goal(s,
                                           (struct goal){.match = {{.selector = selector}},
                                                         .avoided = s->from->policies},
                                           NULL);
}

enum dc_policy_result dc_policies_judge_any_pod(const struct dc_policy_end *from,
                                                const struct dc_policy_end *to, uint16_t port,
                                                size_t *steps)
{
    struct search s = {from, to, port, *steps};
    const enum dc_policy_result result = !accept_any_source(&s, NULL) ? DC_POLICY_DENIES_EGRESS
                                         : passes(&s, &ingress, accept_any_source)
                                             ? DC_POLICY_ALLOWS
                                             : DC_POLICY_DENIES_INGRESS;

    *steps = s.steps;
    return s.steps > 0 ? result : DC_POLICY_TOO_COMPLEX;
}
