// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/references.c - see references.h. Members: Kubernetes v1.36, PodSpec; kubevirt.io/api v1.6, core/v1/schema.go.
 */
#include "snapshots/references.h"

#include <string.h>

#include "base/num.h"

#define DEPTH_MAX 16 /* deeper than any of them */

/* Members whose value names an object, wherever they are: {"name": "x"}, or as the third column says. */
static const struct {
    const char *member, *kind, *name;
} members[] = {
    {"secret", "Secret", "secretName"}, /* of a volume    */
    {"secret", "Secret", "name"},       /* ... projected  */
    {"secretRef", "Secret", "name"},
    {"secretKeyRef", "Secret", "name"},
    {"networkDataSecretRef", "Secret", "name"},
    {"nodePublishSecretRef", "Secret", "name"},
    {"imagePullSecrets", "Secret", "name"}, /* a list */
    {"configMap", "ConfigMap", "name"},
    {"configMapRef", "ConfigMap", "name"},
    {"configMapKeyRef", "ConfigMap", "name"},
    {"serviceAccount", "ServiceAccount", "serviceAccountName"}, /* of a machine */
};

/* Kubernetes makes it in each namespace, and puts it into each pod. */
#define ROOT_CA "kube-root-ca.crt"

static bool is_known(const json_t *references, const char *kind, const char *name)
{
    const json_t *each;
    size_t i;

    json_array_foreach (references, i, each)
        if (dc_json_text_is(each, "kind", kind) && dc_json_text_is(each, "name", name))
            return true;
    return false;
}

static bool add_reference(json_t *references, const char *kind, const char *name)
{
    if (!name || strcmp(name, ROOT_CA) == 0 ||
        json_array_size(references) >= DC_WS_REFERENCES || is_known(references, kind, name))
        return true;
    return json_array_append_new(references,
                                 json_pack("{ss ss}", "kind", kind, "name", name)) == 0;
}

static bool add_member(json_t *references, const char *member, const json_t *value)
{
    for (size_t i = 0; i < DC_LEN(members); i++) {
        const json_t *each;
        size_t j;

        if (strcmp(members[i].member, member) != 0 || dc_json_bool(value, "optional"))
            continue;
        if (!add_reference(references, members[i].kind, dc_json_str(value, members[i].name)))
            return false;
        json_array_foreach (value, j, each)
            if (!add_reference(references, members[i].kind, dc_json_str(each, members[i].name)))
                return false;
    }
    return true;
}

static bool add_all(json_t *references, const json_t *value, int depth)
{
    const char *key;
    json_t *each;
    size_t i;

    if (depth > DEPTH_MAX)
        return true;
    json_array_foreach (value, i, each)
        if (!add_all(references, each, depth + 1))
            return false;
    json_object_foreach ((json_t *)(uintptr_t)value, key, each)
        if (!add_member(references, key, each) || !add_all(references, each, depth + 1))
            return false;
    return true;
}

json_t *dc_ws_find_references(const json_t *workload)
{
    const json_t *template = dc_json_at(workload, "spec.template.spec");
    const json_t *pod = template ? template : json_object_get(workload, "spec");
    const char *account = dc_json_str(pod, "serviceAccountName");
    dc_autojson json_t *references = json_array();

    /* Each namespace has the account "default". */
    if (account && strcmp(account, "default") != 0 &&
        !add_reference(references, "ServiceAccount", account))
        return NULL;
    return references && add_all(references, pod, 0) ? dc_steal(references) : NULL;
}
