// SPDX-License-Identifier: Apache-2.0
/* kube/object.h - what every Kubernetes object has. NULL is allowed for each object that is read. */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "kube/resource.h"

/* Borrowed; "" where there is none. */
const char *dc_name(const json_t *object);
const char *dc_namespace(const json_t *object);
const char *dc_uid(const json_t *object);

/* Borrows from object. */
struct dc_kube_ref dc_ref_of(enum dc_kube_kind kind, const json_t *object);

/* Whether an owner reference has owner's UID, and the two are where Kubernetes accepts that. */
bool dc_is_owned_by(const json_t *object, const json_t *owner);
/* A reference to the owner as its controller. blocks: its deletion in the foreground waits. NULL: out of memory. */
json_t *dc_owner_ref(enum dc_kube_kind kind, const json_t *owner, bool blocks);

/* apiVersion, kind and metadata, with the members of `rest`, which is taken. ns NULL: none. NULL: out of memory. */
json_t *dc_object_new(enum dc_kube_kind kind, const char *ns, const char *name, json_t *rest);

/* The first owner reference of this kind, or NULL. */
const json_t *dc_find_owner(const json_t *object, const char *kind);
