// SPDX-License-Identifier: Apache-2.0
/*
 * kube/object.h - helpers for the metadata of Kubernetes objects. Any input object may be NULL.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "kube/resource.h"

/* Return a borrowed metadata field, or "" if it is missing. */
const char *dc_name(const json_t *object);
const char *dc_namespace(const json_t *object);
const char *dc_uid(const json_t *object);

/* Return an API reference to the object, which borrows its strings. */
struct dc_kube_ref dc_ref_of(enum dc_kube_kind kind, const json_t *object);

/*
 * Whether `object` has an owner reference with the UID of `owner`, which must be cluster-scoped
 * or in the same namespace.
 */
bool dc_is_owned_by(const json_t *object, const json_t *owner);
/* Return a new controller owner reference. `blocks` sets blockOwnerDeletion. */
json_t *dc_owner_ref(enum dc_kube_kind kind, const json_t *owner, bool blocks);
/* Like dc_owner_ref(), but the owner is not marked as the controller. */
json_t *dc_plain_owner_ref(enum dc_kube_kind kind, const json_t *owner);

/*
 * Return a new object with apiVersion, kind and metadata, merged with `rest`, which is
 * consumed. `ns` may be NULL. Returns NULL if `rest` is NULL or a name is not valid UTF-8.
 */
json_t *dc_object_new(enum dc_kube_kind kind, const char *ns, const char *name, json_t *rest);
/*
 * Return a new object with apiVersion and kind. `metadata` and `spec` are consumed. Returns
 * NULL if either is NULL.
 */
json_t *dc_assemble_object(enum dc_kube_kind kind, json_t *metadata, json_t *spec);

/* Return a new dataSource or dataSourceRef for a PVC, or NULL if `name` is not UTF-8 text. */
json_t *dc_build_data_source(enum dc_kube_kind kind, const char *name);
/*
 * Return a new value for a PVC's spec.resources, which requests `size`. `size` is consumed.
 * Returns NULL if it is NULL.
 */
json_t *dc_build_storage_request(json_t *size);
/* Put a deep copy of from[key], if that exists, into the object `to`. */
void dc_copy_member(json_t *to, const json_t *from, const char *key);

/* The first owner reference of this kind, or NULL. */
const json_t *dc_find_owner(const json_t *object, const char *kind);
