// SPDX-License-Identifier: Apache-2.0
/*
 * observe/grants.h - who lets a claim be cloned from another namespace: a ReferenceGrant, or a DataVolume.
 *
 * With deploy/cdi/admission.yaml, the API server asks whether who writes a DataVolume may clone its source. That is
 * as good as a grant, if it is certain that it was asked:
 *
 *     the DataVolume    its UID is in the name of the Clone; it names the same source; its spec is the first one
 *     the policy        and its binding have a spec that we ship, and were changed no more often than upgrades do
 *     the time          they were there before the DataVolume, by more than API servers take to notice them
 *
 * All of this is in fields that the API server writes, or does not let users change: UIDs, generations, times of creation.
 */
#pragma once
#include "runtime/frame/view.h"

#define DC_CLONE_POLICY_NAME "decant-datavolumes"

/* What a claim is to be cloned from, and by which Clone. */
struct dc_clone_wish {
    const char *ns, *clone; /* of the claim, and the Clone there */
    const char *origin_ns, *origin;
    bool snapshot;
};

/*
 * Who lets the claim have a source of another namespace: the oldest ReferenceGrant, or the DataVolume. NULL: nobody;
 * then *ret_lacks (may be NULL) is what to do so that the DataVolume needs no grant, static, "" if there is none.
 */
const json_t *dc_clone_permit(struct dc_view *view, const struct dc_clone_wish *wish,
                              const char **ret_lacks);

/* Whether this is the policy, or its binding, as an installation and its upgrades leave it. */
bool dc_clone_policy_is_ours(const json_t *policy);
bool dc_clone_binding_is_ours(const json_t *binding);

/*
 * Whether this ReferenceGrant lets namespace `from` use kind/name of its own namespace: from claims,
 * as for any data source of another namespace, or from Clones. Gateway API, "ReferenceGrant", v1beta1.
 */
bool dc_clone_grants(const json_t *grant, const char *from, bool snapshot, const char *name);
