// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/volume_node.c - recognises node-local PVs by their node affinity. */
#include "runtime/storage/volume_node.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"

static bool identifies_node(const char *label)
{
    static const char *const names[] = {"host", "hostname", "node", "nodename", "nodeid"};
    const char *slash = strrchr(label, '/');

    return dc_strings_contain(names, DC_LEN(names), slash ? slash + 1 : label);
}

static const json_t *get_terms(const json_t *volume)
{
    return dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms");
}

/* Returns the requirement of the PV's first term that lists nodes, or NULL. */
static const json_t *find_node_requirement(const json_t *volume)
{
    const json_t *term = json_array_get(get_terms(volume), 0), *expression;
    size_t i;

    json_array_foreach (json_object_get(term, "matchExpressions"), i, expression)
        if (identifies_node(dc_json_text_or_empty(expression, "key")))
            return expression;
    return json_array_get(json_object_get(term, "matchFields"), 0);
}

bool dc_volume_selects_nodes_by_name(const json_t *volume)
{
    return find_node_requirement(volume) != NULL;
}

const char *dc_find_only_node(const json_t *claim, const json_t *volume)
{
    const json_t *modes = dc_json_at(claim, "spec.accessModes");
    const json_t *requirement = find_node_requirement(volume);
    const json_t *nodes = json_object_get(requirement, "values");

    if (!dc_json_strings_contain(modes, "ReadOnlyMany") &&
        !dc_json_strings_contain(modes, "ReadWriteMany"))
        return NULL;
    if (json_array_size(get_terms(volume)) != 1 || json_array_size(nodes) != 1 ||
        !dc_json_text_is(requirement, "operator", "In"))
        return NULL;
    return json_string_value(json_array_get(nodes, 0));
}
