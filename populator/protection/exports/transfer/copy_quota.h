// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/copy_quota.h - how the temporary PVCs of backups share a namespace's quota.
 *
 * Each volume is copied, uploaded and deleted by itself. A backup may always have one temporary
 * PVC if that fits. It takes more only while those of all exports and drills leave at least
 * half of the spare quota free. Everything is derived from the PVCs, so a restart loses
 * nothing.
 */
#pragma once
#include "exports/transfer/push.h"

/* Sets observed.room of the unfinished volumes, and p->has_copy and p->quota_holder. */
void dc_ex_observe_quota(struct dc_ex_export *x, struct dc_ex_pushing *p);

/* What the backups in a namespace with a ResourceQuota need from its drills. */
enum dc_ex_quota_demand {
    DC_EX_NO_DEMAND,
    DC_EX_TAKES_QUOTA, /* One is about to create a temporary PVC, or is populating it. */
    DC_EX_LACKS_QUOTA, /* One waits for the temporary PVC of another export or a drill. */
};
enum dc_ex_quota_demand dc_ex_find_quota_demand(struct dc_view *v, const char *ns);
