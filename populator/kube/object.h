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
/*
 * Return a new controller owner reference, or NULL if out of memory. `blocks` sets
 * blockOwnerDeletion.
 */
json_t *dc_owner_ref(enum dc_kube_kind kind, const json_t *owner, bool blocks);

/*
 * Return a new object with apiVersion, kind and metadata, merged with `rest`, which is
 * consumed. `ns` may be NULL. Returns NULL if out of memory.
 */
json_t *dc_object_new(enum dc_kube_kind kind, const char *ns, const char *name, json_t *rest);

/* The first owner reference of this kind, or NULL. */
const json_t *dc_find_owner(const json_t *object, const char *kind);
