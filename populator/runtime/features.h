// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/features.h - the parts of Decant that an installation can leave out, with their
 * roles.
 */
#pragma once
#include "base/program/built_features.h"
#include "kube/client.h"
#include "kube/resource.h"

/* The label by which the manifests assign CRDs, roles and policies to a feature. */
#define DC_LABEL_FEATURE DC_KUBE_GROUP "/feature"

/*
 * Return the optional feature that this kind belongs to, or "" if the core populator needs it.
 */
const char *dc_get_feature(enum dc_kube_kind kind);

/*
 * Return the request for this kind that only the roles of its optional controller permit: a
 * list, or a patch if every installation may list the kind.
 */
enum dc_kube_verb dc_get_role_verb(enum dc_kube_kind kind);
