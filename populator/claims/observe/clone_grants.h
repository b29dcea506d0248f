// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone_grants.h - checks the permission to clone from another namespace, which comes
 * from a ReferenceGrant or a DataVolume.
 *
 * With deploy/cdi/admission.yaml, the API server checks that the creator of a DataVolume may
 * clone its source. That replaces a grant if the check has certainly happened:
 *
 *   - The Clone's name contains the DataVolume's UID, both have the same source, and the
 *     DataVolume's spec has never changed.
 *   - The policy and its binding have a spec that we ship, and only upgrades have changed them.
 *   - Both are older than the DataVolume by more than API servers need to load them.
 *
 * These checks use only fields that users cannot set: UIDs, generations and creation times.
 */
#pragma once
#include "runtime/frame/view.h"

#define DC_CLONE_POLICY_NAME "decant-datavolumes"

/* A Clone, and the PVC, VolumeSnapshot or DataSource that it wants to read. */
struct dc_clone_access {
    const char *ns, *clone; /* The namespace and name of the Clone. */
    const char *origin_ns, *origin;
    enum dc_kube_kind kind;
};
struct dc_clone_access dc_describe_clone_access(const char *ns, const char *clone,
                                                const json_t *spec);

/*
 * Returns the object that permits a clone across namespaces: the oldest matching
 * ReferenceGrant, or else the DataVolume if the admission policy has checked it. Otherwise
 * returns NULL. The optional `*ret_advice` gets a static string that tells the user how to fix
 * an unchecked DataVolume, or "".
 */
const json_t *dc_find_clone_permission(struct dc_view *view, const struct dc_clone_access *wish,
                                       const char **ret_advice);
/* Whether the Clone's source is in its own namespace, or it has a permission. */
bool dc_may_clone(struct dc_view *view, const json_t *clone);

/*
 * Whether the admission policy, or its binding, is exactly as Decant installs or upgrades it.
 */
bool dc_clone_policy_is_ours(const json_t *policy);
bool dc_clone_binding_is_ours(const json_t *binding);
