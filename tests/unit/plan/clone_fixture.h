// SPDX-License-Identifier: Apache-2.0
/* unit/plan/clone_fixture.h - the states of a Clone that several tables start from. */
#pragma once
#include "plan_fixture.h"

#define USED      (o->origin.user = "pod db", o->copy_source.class = "slow")
#define VERIFIED  o->origin.exact = true, o->origin.requested_strategy = DC_STRATEGY_COPY
#define NO_AGENTS o->origin.direct = false

/* The PVC clones a PVC of 64 MiB with the same driver, which supports snapshots. */
static inline void at_clone(struct dc_observed *o)
{
    at_resolve(o);
    o->claim.source_kind = "Clone";
    o->claim.source_name = "copy";
    o->probe.state = DC_PROBE_NONE;
    o->origin.clone = o->origin.granted = o->origin.exists = o->origin.ready = true;
    o->origin.snapshots_known = o->origin.grants_known = true;
    o->origin.block = true;
    o->origin.ns = "theirs";
    o->origin.name = "golden";
    o->origin.uid = "g-1";
    o->origin.driver = "csi.example";
    o->origin.volume = "v-0";
    o->origin.snapshot_class = "snap";
    o->origin.bytes = 64 * DC_MIB;
    o->origin.direct = true;
}

static inline void at_snapshot(struct dc_observed *o)
{
    at_clone(o);
    o->origin.snapshot = true;
    o->origin.snapshot_class = "";
}

static inline void at_cloned(struct dc_observed *o)
{
    at_bound(o);
    o->claim.source_kind = "Clone";
    o->origin.clone = o->origin.granted = o->origin.was_granted_before = o->origin.exists =
        true;
    o->origin.uid = o->temporary_pvc.origin = "g-1";
    o->origin.ns = "theirs";
    o->origin.name = "golden";
    o->temporary_pvc.strategy = DC_STRATEGY_CSI;
    o->temporary_pvc.route.writer = DC_WRITER_DRIVER;
    o->shared_snapshot.exists = o->shared_snapshot.complete = o->shared_snapshot.ready = true;
}
