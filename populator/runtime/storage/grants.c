// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/grants.c - matches the entries of a ReferenceGrant. */
#include "runtime/storage/grants.h"

#include <string.h>

#include "runtime/names.h"

static bool matches_grant_from(const json_t *from, const char *ns)
{
    const char *group = dc_json_text_or_empty(from, "group");
    const char *kind = dc_json_text_or_empty(from, "kind");
    bool claims = group[0] == '\0' && strcmp(kind, "PersistentVolumeClaim") == 0;
    bool clones = strcmp(group, DC_KUBE_GROUP) == 0 && strcmp(kind, "Clone") == 0;

    return (claims || clones) && dc_json_text_is(from, "namespace", ns);
}

static bool matches_grant_to(const json_t *to, enum dc_kube_kind kind, const char *name)
{
    const char *only = dc_json_str(to, "name");

    return dc_json_text_is(to, "group", dc_kube_resource(kind)->group) &&
           dc_json_text_is(to, "kind", dc_kube_resource(kind)->kind) &&
           (!only || !only[0] || strcmp(only, name) == 0);
}

bool dc_grant_allows_clone(const json_t *grant, const char *from, enum dc_kube_kind kind,
                           const char *name)
{
    const json_t *entry;
    bool source = false, target = false;
    size_t i;

    if (dc_json_is_deleting(grant))
        return false;
    json_array_foreach (dc_json_at(grant, "spec.from"), i, entry)
        source = source || matches_grant_from(entry, from);
    json_array_foreach (dc_json_at(grant, "spec.to"), i, entry)
        target = target || matches_grant_to(entry, kind, name);
    return source && target;
}
