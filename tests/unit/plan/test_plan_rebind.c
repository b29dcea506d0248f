// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_rebind.c - from a populated temporary PVC to a bound PVC, and the
 * cleanup.
 */
#include "lib/test.h"
#include "plan_fixture.h"

#define CASES(X)                                                                               \
    X(populated, populated, REBIND, Rebinding, "Rebinding", )                                  \
    X(populated_all_gone, populated, REBIND, Rebinding, "Rebinding", o->source.exists = false; \
      o->class.exists = false; o->agents.on_fill_node = false; o->agents.any_node = "")        \
    X(populated_deleting, populated, REBIND, Rebinding, "Rebinding",                           \
      o->temporary_pvc.deleting = true)                                                        \
    X(populated_edited, populated, DELETE_TEMPORARY_PVC, Pending, "StartingOver",              \
      o->source.generation = 2)                                                                \
    X(populated_edited_going, populated, RELEASE_TEMPORARY_PVC, Pending, "StartingOver",       \
      o->source.generation = 2;                                                                \
      o->temporary_pvc.deleting = true)                                                        \
    X(populated_made_again, populated, DELETE_TEMPORARY_PVC, Pending, "StartingOver",          \
      o->source.uid = "s-2")                                                                   \
    X(rebound_edited, rebound, REST, Rebinding, "Rebinding", o->source.generation = 2)         \
    X(done_edited, done, RELEASE_TEMPORARY_PVC, Succeeded, "Populated",                        \
      o->source.generation = 2)                                                                \
    X(attached, populated, REST, Rebinding, "WaitingForDetach", o->volume.attached = true)     \
    X(detach, attached, DETACH, Rebinding, "WaitingForDetach",                                 \
      o->temporary_pvc.populated = "none")                                                     \
    X(detaching, attached, REST, Rebinding, "WaitingForDetach",                                \
      o->temporary_pvc.populated = "none";                                                     \
      o->attachment.deleting = true)                                                           \
    X(detach_stuck, attached, REST, Rebinding, "DetachFailed",                                 \
      o->temporary_pvc.populated = "none";                                                     \
      o->attachment.deleting = true; o->attachment.error = "busy")                             \
    X(populated_taken, populated, REST, Failed, "VolumeTaken", o->volume.claim_uid = "x")      \
    X(populated_dying, populated, DELETE_TEMPORARY_PVC, Pending, "VolumeDeleted",              \
      o->volume.deleting = true)                                                               \
    X(populated_lost, populated, DELETE_TEMPORARY_PVC, Pending, "VolumeLost",                  \
      o->volume.exists = false;                                                                \
      o->temporary_pvc.phase = DC_TEMPORARY_PVC_LOST)                                          \
    X(rebound, rebound, REST, Rebinding, "Rebinding", )                                        \
    X(rebound_no_marker, rebound, REST, Rebinding, "Rebinding",                                \
      o->temporary_pvc.populated = "")                                                         \
    X(rebound_lost, rebound, REST, Rebinding, "Rebinding",                                     \
      o->temporary_pvc.phase = DC_TEMPORARY_PVC_LOST)                                          \
    X(half_bound, done, REST, Rebinding, "Rebinding", o->claim.bind_completed = false)         \
    X(done, done, RELEASE_TEMPORARY_PVC, Succeeded, "Populated", )                             \
    X(done_stale, done, REBIND, Rebinding, "Rebinding", o->volume.claim_uid = "p-1")           \
    X(done_no_volume, done, REST, Rebinding, "Rebinding", o->volume.exists = false;            \
      o->volume.claim_uid = "")                                                                \
    X(done_foreign, done, DROP_FINALIZER, Succeeded, "Populated",                              \
      o->temporary_pvc.ours = false)                                                           \
    X(populated_foreign, populated, REST, Failed, "HiddenClaimForeign",                        \
      o->temporary_pvc.ours = false)                                                           \
    X(done_taken, done, REST, Failed, "VolumeTaken", o->volume.claim_uid = "x")                \
    X(forged, running, REST, Filling, "Filling", o->claim.volume_name = "v-1";                 \
      o->claim.bind_completed = true)                                                          \
    X(done_released, done, DELETE_TEMPORARY_PVC, Succeeded, "Populated",                       \
      o->temporary_pvc.finalizer = false)                                                      \
    X(done_lost, done, DELETE_TEMPORARY_PVC, Succeeded, "Populated",                           \
      o->temporary_pvc.finalizer = false;                                                      \
      o->temporary_pvc.phase = DC_TEMPORARY_PVC_LOST)                                          \
    X(done_deleting, done, REST, Succeeded, "Populated", o->temporary_pvc.finalizer = false;   \
      o->temporary_pvc.phase = DC_TEMPORARY_PVC_LOST; o->temporary_pvc.deleting = true)        \
    X(done_gone, done, DROP_FINALIZER, Succeeded, "Populated",                                 \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false)                                 \
    X(done_clean, done, FORGET, NONE, "",                                                      \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false;                                 \
      o->claim.finalizer = false)                                                              \
    X(done_late_attachment, done, DETACH, Succeeded, "Populated", o->attachment.exists = true) \
    X(clean_late_attachment, done, DETACH, NONE, "", o->attachment.exists = true;              \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false; o->claim.finalizer = false)     \
    X(clean_late_in_use, done, REST, NONE, "", o->attachment.exists = true;                    \
      o->attachment.successor = DC_SUCCESSOR_PENDING;                                          \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false; o->claim.finalizer = false)     \
    X(clean_late_going, done, REST, NONE, "",                                                  \
      o->attachment.exists = o->attachment.deleting = true;                                    \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false; o->claim.finalizer = false)     \
    X(detach_beside_others, attached, DETACH, Rebinding, "WaitingForDetach",                   \
      o->temporary_pvc.populated = "none";                                                     \
      o->volume.attached = true)                                                               \
    X(bound_before, resolve, FORGET, NONE, "", o->claim.volume_name = "old";                   \
      o->claim.finalizer = false)                                                              \
    X(bound_by_others, resolve, FORGET, Failed, "ClaimBoundElsewhere",                         \
      o->claim.volume_name = "old";                                                            \
      o->claim.finalizer = false; o->volume.exists = true; o->volume.claim_uid = "u-1")        \
    X(lost_by_others, resolve, FORGET, NONE, "", o->claim.volume_name = "old";                 \
      o->claim.lost = true; o->claim.finalizer = false; o->volume.exists = true;               \
      o->volume.claim_uid = "u-1")                                                             \
    X(bound_by_us, resolve, FORGET, NONE, "", o->claim.volume_name = "old";                    \
      o->claim.finalizer = false; o->volume.exists = o->volume.populated = true;               \
      o->volume.claim_uid = "u-1")                                                             \
    X(recreated, resolve, FORGET, Succeeded, "Populated", o->claim.volume_name = "old";        \
      o->claim.finalizer = false;                                                              \
      o->volume.populated = o->claim.is_reported_pending = o->claim.bind_completed = true)     \
    X(recreated_unbound, resolve, FORGET, NONE, "", o->claim.volume_name = "old";              \
      o->claim.finalizer = false; o->volume.populated = o->claim.is_reported_pending = true)   \
    X(recreated_unpopulated, resolve, FORGET, NONE, "", o->claim.volume_name = "old";          \
      o->claim.finalizer = false;                                                              \
      o->claim.bind_completed = o->claim.is_reported_pending = true)                           \
    X(bound_unseen, resolve, FORGET, NONE, "", o->claim.volume_name = "old";                   \
      o->claim.finalizer = false; o->volume.exists = true; o->volume.claim_uid = "p-1")        \
    X(elsewhere_no_hidden, resolve, DROP_FINALIZER, Failed, "ClaimBoundElsewhere",             \
      o->claim.volume_name = "old")                                                            \
    X(elsewhere, running, CANCEL_FILL, Failed, "ClaimBoundElsewhere",                          \
      o->claim.volume_name = "old";                                                            \
      o->claim.bind_completed = true)                                                          \
    X(elsewhere_stopped, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimBoundElsewhere",          \
      o->claim.volume_name = "old";                                                            \
      o->claim.bind_completed = true)                                                          \
    X(elsewhere_not_filled, resolve, DROP_FINALIZER, Failed, "ClaimBoundElsewhere",            \
      o->claim.volume_name = "old";                                                            \
      o->volume.exists = true; o->volume.claim_uid = "u-1")                                    \
    X(elsewhere_filled, resolve, DROP_FINALIZER, Failed, "ClaimBoundElsewhere",                \
      o->claim.volume_name = "old";                                                            \
      o->volume.exists = o->volume.populated = true; o->volume.claim_uid = "x")                \
    X(lost_claim, resolve, DROP_FINALIZER, Failed, "ClaimLost", o->claim.lost = true)          \
    X(lost_running, running, CANCEL_FILL, Failed, "ClaimLost", o->claim.lost = true;           \
      o->claim.volume_name = "v-1")                                                            \
    X(lost_done, done, DELETE_TEMPORARY_PVC, Failed, "ClaimLost", o->claim.lost = true)        \
    X(lost_claim_foreign, resolve, FORGET, NONE, "", o->claim.lost = true;                     \
      o->claim.finalizer = false)

CASES(PLAN_CHANGE)

TEST(rebind_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("rebind", cases, DC_LEN(cases));
}
