// SPDX-License-Identifier: Apache-2.0
/*
 * observe/tenant_claim.h - has a volume made in the user's namespace, where its class needs
 * that.
 *
 *   a hidden claim that nobody provisions -> CREATE a tenant claim of the same name ->
 *   MOVE its volume to the hidden claim -> that one names the volume -> DELETE the tenant claim
 *
 * The tenant claim has the marks of agents/new_volume.h, so Kubernetes never binds it and no
 * pod can use it. Users can edit or forge it (I11): it counts only while it is as we would make
 * it.
 */
#pragma once
#include "observe/observation.h"
#include "runtime/frame/reconciler.h"

/*
 * Mark a hidden claim that is about to be created. origin is the claim or snapshot in namespace
 * ns from which its volume is made, or NULL. False: out of memory.
 */
bool dc_tenant_claim_ask(json_t *hidden, const char *ns, const json_t *origin);

/* The UID of the user's claim for which this is a tenant claim; NULL: it is none. */
const char *dc_tenant_claim_owner(const json_t *claim);

void dc_observe_tenant_claim(struct dc_view *view, struct dc_observation *s);

/* Add the request for the step that was observed. */
void dc_tenant_claim_advance(struct dc_view *view, const struct dc_observation *s,
                             struct dc_outcome *out);
