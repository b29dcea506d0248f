// SPDX-License-Identifier: Apache-2.0
/* kube/object.c - helpers for the names and owner references of Kubernetes objects. */
#include "kube/object.h"

#include <string.h>

const char *dc_name(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.name");
}

const char *dc_namespace(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.namespace");
}

const char *dc_uid(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.uid");
}

struct dc_kube_ref dc_ref_of(enum dc_kube_kind kind, const json_t *object)
{
    return (struct dc_kube_ref){kind, dc_json_str(object, "metadata.namespace"),
                                dc_name(object), NULL};
}

bool dc_is_owned_by(const json_t *object, const json_t *owner)
{
    const char *ns = dc_namespace(owner);

    return dc_uid(owner)[0] && (!ns[0] || strcmp(ns, dc_namespace(object)) == 0) &&
           dc_json_find(dc_json_at(object, "metadata.ownerReferences"), "uid", dc_uid(owner));
}

json_t *dc_owner_ref(enum dc_kube_kind kind, const json_t *owner, bool blocks)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss ss ss sb so*}", "apiVersion", r->api_version, "kind", r->kind,
                     "name", dc_name(owner), "uid", dc_uid(owner), "controller", true,
                     "blockOwnerDeletion", blocks ? json_true() : NULL);
}

json_t *dc_plain_owner_ref(enum dc_kube_kind kind, const json_t *owner)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss ss ss}", "apiVersion", r->api_version, "kind", r->kind, "name",
                     dc_name(owner), "uid", dc_uid(owner));
}

json_t *dc_object_new(enum dc_kube_kind kind, const char *ns, const char *name, json_t *rest)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);
    dc_autojson json_t *members = rest;
    dc_autojson json_t *object =
        json_pack("{ss ss s{ss* ss*}}", "apiVersion", r->api_version, "kind", r->kind,
                  "metadata", "namespace", ns, "name", name);

    return json_object_update_recursive(object, members) == 0 ? dc_steal(object) : NULL;
}

json_t *dc_assemble_object(enum dc_kube_kind kind, json_t *metadata, json_t *spec)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss so so}", "apiVersion", r->api_version, "kind", r->kind, "metadata",
                     metadata, "spec", spec);
}

json_t *dc_build_data_source(enum dc_kube_kind kind, const char *name)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss ss}", "apiGroup", r->group, "kind", r->kind, "name", name);
}

json_t *dc_build_storage_request(json_t *size)
{
    return json_pack("{s{so}}", "requests", "storage", size);
}

void dc_copy_member(json_t *to, const json_t *from, const char *key)
{
    const json_t *value = json_object_get(from, key);

    if (value)
        dc_json_put(to, key, json_deep_copy(value));
}

const json_t *dc_find_owner(const json_t *object, const char *kind)
{
    return dc_json_find(dc_json_at(object, "metadata.ownerReferences"), "kind", kind);
}
