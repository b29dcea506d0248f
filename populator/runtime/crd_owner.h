// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/crd_owner.h - decides whether a CRD belongs to Decant. deploy/lib/remove_objects.sh
 * and the Helm chart apply the same rule.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "kube/resource.h"

/*
 * True for all CRDs in Decant's own API groups, and for others only if their labels say so.
 * `crd` needs only its metadata.
 */
bool dc_is_our_crd(enum dc_kube_kind kind, const json_t *crd);
bool dc_is_our_crd_in_group(const char *group, const json_t *crd);
