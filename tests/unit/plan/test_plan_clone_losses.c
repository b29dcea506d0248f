// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_clone_losses.c - how a Clone avoids or refuses a loss that it does not accept. */
#include "clone_fixture.h"
#include "lib/test.h"

#define UNTESTED \
    (o->claim.block = o->origin.block = false, o->origin.unaccepted_loss = "UntestedStorage")

/* clang-format off */
#define CASES(X) \
    X(loss_refused, snapshot, REST, Failed, "CloneRefused", o->claim.block = o->origin.block = false; o->origin.unaccepted_loss = "UntestedStorage") \
    X(loss_refused_with_csi, snapshot, REST, Failed, "CloneRefused", o->claim.block = o->origin.block = false; o->origin.unaccepted_loss = "x"; o->origin.lossy = o->origin.offers_view = o->origin.has_exact_view = true; o->origin.requested_strategy = DC_STRATEGY_CSI) \
    X(loss_refused_with_copy, snapshot, REST, Failed, "CloneRefused", o->claim.block = o->origin.block = false; o->copy_source.class = "slow"; o->origin.unaccepted_loss = "x"; o->origin.lossy = o->origin.offers_view = true) \
    X(loss_avoided_by_view, snapshot, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->claim.block = o->origin.block = false; o->copy_source.class = "slow"; o->origin.unaccepted_loss = "x"; o->origin.lossy = o->origin.offers_view = o->origin.has_exact_view = true) \
    X(loss_refused_for_cache, snapshot, REST, Failed, "CloneRefused", UNTESTED; o->cache.is_cache_pvc = true) \
    X(untested_pvc_is_copied, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", UNTESTED) \
    X(untested_pvc_used, clone, REST, Pending, "CloneSourceInUse", UNTESTED; USED) \
    X(untested_pvc_pinned, clone, REST, Failed, "CloneRefused", UNTESTED; o->origin.requested_strategy = DC_STRATEGY_CSI) \
    X(untested_pvc_has_exact_clones, clone, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", UNTESTED; o->origin.by_volume = true) \
    X(used_pvc_has_exact_view, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", UNTESTED; USED; o->origin.lossy = o->origin.offers_view = o->origin.has_exact_view = true) \
    X(used_pvc_has_untested_view, clone, REST, Pending, "CloneSourceInUse", UNTESTED; USED; o->origin.lossy = o->origin.offers_view = true) \
    X(live_files_used, clone, REST, Pending, "CloneSourceInUse", USED; o->origin.written = o->origin.copies_live_files = true) \
    X(live_files_written, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->origin.writes = DC_WRITES_POSSIBLE) \
    X(live_files_unconfirmed, cloned, REST, Filling, "Filling", o->origin.writes = DC_WRITES_UNCONFIRMED) \
    X(trusted_by_agent, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", VERIFIED; o->origin.unaccepted_pod_loss = "MetadataNotPreserved") \
    X(trusted_by_pod, clone, REST, Failed, "CloneRefused", VERIFIED; NO_AGENTS; o->origin.unaccepted_pod_loss = "MetadataNotPreserved")
/* clang-format on */

CASES(PLAN_CHANGE)

TEST(decisions_about_losses_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("clone_losses", cases, DC_LEN(cases));
}
