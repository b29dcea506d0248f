// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_fallback.c - Clones whose driver rounds sizes up, or refuses a snapshot, a restore or an expansion. */
#include "lib/test.h"
#include "plan_fixture.h"

#define NOW_MS     100000000u
#define AGO(s)     (o->now_ms = NOW_MS, o->driver_wait.since_ms = NOW_MS - (s)*1000u)
#define FAILED(n)  (o->driver_wait.failures = (n))
#define PINNED     (o->origin.requested_strategy = DC_STRATEGY_CSI)
#define IN_USE     (o->origin.user = "pod web")
#define OF_SNAP    (o->origin.snapshot = true)
#define SAME_SIZE  (o->origin.bytes = 64 * DC_MIB)
#define REFUSED(x) (o->origin.refused = DC_REFUSED_##x)

/*
 * The PVC of 64 MiB clones a PVC of 32 MiB in the same class, and Decant's snapshot is ready.
 */
static void add_clone(struct dc_observed *o)
{
    o->claim.source_kind = "Clone";
    o->origin.clone = o->origin.granted = o->origin.exists = o->origin.ready = true;
    o->origin.snapshots_known = o->origin.block = o->origin.direct = o->origin.same_class =
        true;
    o->origin.ns = "theirs";
    o->origin.name = "golden";
    o->origin.uid = o->temporary_pvc.origin = "g-1";
    o->origin.driver = "csi.example";
    o->origin.snapshot_class = "snap";
    o->origin.bytes = 32 * DC_MIB;
    o->copy_source.class = "fast";
    o->shared_snapshot.exists = o->shared_snapshot.complete = o->shared_snapshot.ready = true;
}

static void add_wait(struct dc_observed *o)
{
    o->driver_wait =
        (struct dc_obs_driver_wait){.waits = true, .since_ms = AT_MS, .problem = "no"};
}

static void at_ready(struct dc_observed *o)
{
    at_resolve(o);
    add_clone(o);
}

/* The source also requested 64 MiB, but got 128. */
static void at_rounded(struct dc_observed *o)
{
    at_ready(o);
    o->origin.bytes = 128 * DC_MIB;
    o->origin.rounding_bytes = 64 * DC_MIB;
}

static void at_taking(struct dc_observed *o)
{
    at_ready(o);
    add_wait(o);
    o->shared_snapshot.ready = false;
}

static void at_restoring(struct dc_observed *o)
{
    at_pending(o);
    add_clone(o);
    add_wait(o);
    o->temporary_pvc.strategy = DC_STRATEGY_CSI;
    o->temporary_pvc.route.writer = DC_WRITER_DRIVER;
    o->temporary_pvc.request_bytes = 64 * DC_MIB;
}

static void at_temporary(struct dc_observed *o)
{
    at_ready(o);
    add_wait(o);
    o->origin.snapshot = o->copy_source.exists = true;
    o->origin.requested_strategy = DC_STRATEGY_COPY;
}

static void at_restored(struct dc_observed *o)
{
    at_bound(o);
    add_clone(o);
    add_wait(o);
    o->temporary_pvc.strategy = DC_STRATEGY_CSI;
    o->temporary_pvc.route.writer = DC_WRITER_DRIVER;
    o->temporary_pvc.expands = o->class.expands = true;
    o->temporary_pvc.request_bytes = o->volume.capacity_bytes = 32 * DC_MIB;
}

static void at_expanding(struct dc_observed *o)
{
    at_restored(o);
    o->temporary_pvc.request_bytes = 64 * DC_MIB;
}

/* The PVC is bound. Only Decant's snapshot remains, which other PVCs still need. */
static void at_lingering(struct dc_observed *o)
{
    at_done(o);
    o->temporary_pvc.exists = o->temporary_pvc.ours = false;
    o->shared_snapshot.exists = o->shared_snapshot.deleting = o->shared_snapshot.lingers = true;
}

/* clang-format off */
#define CASES(X) \
    X(rounded, rounded, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", ) \
    X(rounded_less, rounded, REST, Failed, "ClaimTooSmall", o->claim.request_bytes--) \
    X(rounded_to_files, rounded, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->claim.block = false, o->claim.request_bytes = 69 * DC_MIB)) \
    X(rounded_to_few_files, rounded, REST, Failed, "ClaimTooSmall", o->claim.block = false) \
    X(rounded_exact, rounded, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", REFUSED(SIZE)) \
    X(exact, ready, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", (REFUSED(SIZE), o->class.expands = true)) \
    X(exact_same, ready, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", (REFUSED(SIZE), SAME_SIZE)) \
    X(exact_fixed, ready, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", REFUSED(SIZE)) \
    X(exact_fixed_pinned, ready, REST, Failed, "CloneRefused", (REFUSED(SIZE), PINNED)) \
    X(after_restore, ready, CREATE_COPY_SOURCE, Provisioning, "Restoring", (REFUSED(RESTORE), OF_SNAP)) \
    X(after_expansion, ready, CREATE_COPY_SOURCE, Provisioning, "Restoring", (REFUSED(EXPANSION), OF_SNAP)) \
    X(after_snapshot, ready, CREATE_COPY_SOURCE, Provisioning, "Restoring", (REFUSED(SNAPSHOT), IN_USE)) \
    X(allocates, ready, CREATE_COPY_SOURCE, Provisioning, "Restoring", (o->origin.allocates = true, OF_SNAP)) \
    X(taking, taking, REST, Provisioning, "Snapshotting", AGO(599)) \
    X(taking_silent, taking, DELETE_SNAPSHOT, Provisioning, "CloneFallback", AGO(600)) \
    X(taking_uploads, taking, REST, Provisioning, "Snapshotting", (AGO(600), o->driver_wait.slow = true)) \
    X(taking_fails, taking, REST, Provisioning, "Snapshotting", (FAILED(1), AGO(29))) \
    X(taking_failed, taking, DELETE_SNAPSHOT, Provisioning, "CloneFallback", (FAILED(1), AGO(30))) \
    X(taking_shared, taking, REST, Provisioning, "CloneFallback", (FAILED(1), AGO(30), o->shared_snapshot.shared = true)) \
    X(taking_in_use, taking, REST, Provisioning, "CloneSourceInUse", (FAILED(1), AGO(30), IN_USE)) \
    X(taking_pinned, taking, REST, Provisioning, "Snapshotting", (FAILED(1), AGO(599), PINNED)) \
    X(taking_pinned_long, taking, REST, Failed, "CloneRefused", (FAILED(1), AGO(600), PINNED)) \
    X(taking_snapshot, taking, REST, Failed, "CloneRefused", (AGO(600), OF_SNAP)) \
    X(restoring, restoring, REST, Provisioning, "Provisioning", AGO(90000)) \
    X(restore_fails, restoring, REST, Provisioning, "Provisioning", FAILED(4)) \
    X(restore_failed, restoring, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", FAILED(5)) \
    X(restore_expands, restoring, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", \
      (FAILED(1), AGO(30), o->class.expands = true, PINNED)) \
    X(restore_slow, restoring, REST, Provisioning, "Provisioning", (FAILED(5), o->driver_wait.slow = true)) \
    X(restore_plain, restoring, REST, Provisioning, "Provisioning", (FAILED(5), SAME_SIZE)) \
    X(restore_no_size, restoring, REST, Provisioning, "Provisioning", (FAILED(5), o->origin.bytes = 0)) \
    X(restore_plain_long, restoring, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", \
      (FAILED(5), SAME_SIZE, AGO(600), o->class.expands = true)) \
    X(restore_other_class, restoring, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", \
      (FAILED(5), SAME_SIZE, OF_SNAP, o->origin.same_class = false, o->copy_source.class = "theirs")) \
    X(restore_unknown_class, restoring, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", \
      (FAILED(5), SAME_SIZE, OF_SNAP, o->origin.same_class = false, o->copy_source.other_class = true)) \
    X(restore_snapshot, restoring, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", (FAILED(5), OF_SNAP)) \
    X(restore_same_again, restoring, REST, Failed, "CloneRefused", (FAILED(5), SAME_SIZE, OF_SNAP, AGO(600))) \
    X(restore_in_use, restoring, REST, Provisioning, "CloneSourceInUse", (FAILED(5), SAME_SIZE, IN_USE, AGO(600))) \
    X(restore_pinned, restoring, REST, Failed, "CloneRefused", (FAILED(5), PINNED, AGO(600))) \
    X(restore_source_gone, restoring, REST, Failed, "CloneRefused", \
      (FAILED(5), AGO(600), o->origin.exists = false, o->copy_source.class = "")) \
    X(temporary, temporary, REST, Provisioning, "Restoring", AGO(90000)) \
    X(temporary_fails, temporary, REST, Provisioning, "Restoring", (FAILED(4), o->copy_source.other_class = true)) \
    X(temporary_next, temporary, DELETE_COPY_SOURCE, Provisioning, "CloneFallback", \
      (FAILED(5), o->copy_source.other_class = true)) \
    X(temporary_class_deleted, temporary, REST, Failed, "CloneRefused", \
      (FAILED(5), o->copy_source.other_class = true, o->copy_source.missing_class = "old")) \
    X(temporary_last_class_deleted, temporary, REST, Failed, "CloneRefused", \
      (o->copy_source.class = "", o->copy_source.missing_class = "old")) \
    X(restore_class_deleted, restoring, REST, Failed, "CloneRefused", \
      (FAILED(5), SAME_SIZE, OF_SNAP, o->origin.same_class = false, o->copy_source.class = "", o->copy_source.missing_class = "old")) \
    X(temporary_last, temporary, REST, Provisioning, "Restoring", FAILED(5)) \
    X(temporary_last_long, temporary, REST, Failed, "CloneRefused", (FAILED(5), AGO(600))) \
    X(temporary_unneeded, temporary, DELETE_COPY_SOURCE, NONE, "", \
      (o->origin.snapshot = false, o->copy_source.problem = "no")) \
    X(expand, restored, EXPAND_VOLUME, Provisioning, "Expanding", ) \
    X(expand_not_allowed, restored, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", AGO(120)) \
    X(expanding, expanding, REST, Provisioning, "Expanding", AGO(119)) \
    X(expanding_fails, expanding, REST, Provisioning, "Expanding", FAILED(4)) \
    X(expanding_failed, expanding, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", (FAILED(5), OF_SNAP)) \
    X(expanding_pinned, expanding, REST, Failed, "CloneRefused", (PINNED, AGO(600))) \
    X(expanded, expanding, RECORD_DONE, Rebinding, "Cloned", o->volume.capacity_bytes = 64 * DC_MIB) \
    X(lingers, lingering, DROP_FINALIZER, Succeeded, "Populated", ) \
    X(lingers_deleted, lingering, DROP_FINALIZER, Failed, "ClaimDeleted", o->claim.deleting = true) \
    X(lingers_on, lingering, REST, Failed, "ClaimDeleted", o->claim.exists = o->claim.finalizer = false) \
    X(placed, resolve, REST, Pending, "NoAgent", (o->has_node_restrictions = true, o->agents.any_node = "")) \
    X(placed_well, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->has_node_restrictions = true)
/* clang-format on */

CASES(PLAN_CHANGE)

TEST(clone_fallback_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("fallback", cases, DC_LEN(cases));
}
