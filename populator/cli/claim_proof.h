// SPDX-License-Identifier: Apache-2.0
/* cli/claim_proof.h - whether a claim that is Bound was filled: Kubernetes also binds it to a volume that was lying about. */
#pragma once
#include "cli/cluster_session.h"

/*
 * Pure. By the PersistentVolume, which most users may not read; without it by the Population. Both may be NULL. False: the
 * claim was filled, or nothing shows that it was not.
 */
bool ctl_claim_is_unfilled(const json_t *claim, const json_t *volume, const json_t *population);

/* The same, asked of the cluster. DC_PRECONDITION: it was not filled. */
int ctl_check_filled(struct ctl_session *s, const json_t *claim, struct dc_err *err);
