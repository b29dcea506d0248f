// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_cleanup.c - deleting a PVC at each stage of its population. */
#include "lib/test.h"
#include "plan_fixture.h"

#define NOT_EMPTY                      \
    GOING;                             \
    o->fill.reason = "VolumeNotEmpty"; \
    PRIVATE
#define GOING o->claim.deleting = true
#define GONE  o->claim.exists = o->claim.finalizer = false

#define LATE                          \
    GOING;                            \
    o->temporary_pvc.deleting = true; \
    o->proxy.state = DC_PROXY_PENDING
#define LEFT   o->releasing = true
#define UPLOAD o->claim.source_kind = "Upload"

#define CASES(X)                                                                               \
    X(nothing_made, resolve, DROP_FINALIZER, Failed, "ClaimDeleted", GOING)                    \
    X(nothing_at_all, resolve, FORGET, Failed, "ClaimDeleted", GOING;                          \
      o->claim.finalizer = false)                                                              \
    X(all_missing, resolve, DROP_FINALIZER, Failed, "ClaimDeleted", GOING;                     \
      o->source.exists = o->class.exists = false; o->agents.any_node = "")                     \
    X(pending, pending, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)                   \
    X(pending_node_no_agent, pending_node, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted",       \
      GOING;                                                                                   \
      o->agents.on_fill_node = false)                                                          \
    X(pending_deleting, pending, RELEASE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING;         \
      o->temporary_pvc.deleting = true)                                                        \
    X(pending_used, pending, RELEASE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING;             \
      o->temporary_pvc.deleting = o->temporary_pvc.used = true)                                \
    X(worker_ended, worker, RELEASE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING;              \
      o->worker.state = DC_WORKER_NONE; o->temporary_pvc.deleting = true)                      \
    X(held_a_while, running, REST, Failed, "AgentLost", GOING; o->agents.on_fill_node = false; \
      o->claim.deleting_ms = AT_MS - 119000)                                                   \
    X(held_too_long, running, DROP_FINALIZER, Failed, "CleanupDelayed", GOING;                 \
      o->agents.on_fill_node = false; o->claim.deleting_ms = AT_MS - 120000)                   \
    X(held_by_snapshot, resolve, DROP_FINALIZER, Failed, "CleanupDelayed", GOING;              \
      o->shared_snapshot.exists = o->shared_snapshot.taking = true; o->claim.deleting_ms = 1)  \
    X(let_go_early, running, CANCEL_FILL, Failed, "ClaimDeleted", GOING;                       \
      o->claim.finalizer = false; o->claim.deleting_ms = 1)                                    \
    X(pending_released, pending, REST, Failed, "ClaimDeleted", GOING;                          \
      o->temporary_pvc.deleting = true; o->temporary_pvc.finalizer = false)                    \
    X(foreign_hidden, pending, DROP_FINALIZER, Failed, "ClaimDeleted", GOING;                  \
      o->temporary_pvc.ours = false)                                                           \
    X(bound_no_fill, bound, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)               \
    X(running, running, CANCEL_FILL, Failed, "ClaimDeleted", GOING)                            \
    X(not_asked, fill, CANCEL_FILL, Failed, "ClaimDeleted", GOING)                             \
    X(agent_away, running, REST, Failed, "AgentLost", GOING; o->agents.on_fill_node = false)   \
    X(node_gone, running, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING;                 \
      o->agents.on_fill_node = false; o->agents.fill_node_gone = true)                         \
    X(attached, attached, CANCEL_FILL, Failed, "ClaimDeleted", GOING)                          \
    X(attached_let_go, attached, DETACH, Failed, "ClaimDeleted", GOING;                        \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(attached_going, attached, REST, Failed, "ClaimDeleted", GOING;                           \
      o->fill.state = DC_FILL_CANCELLED; o->attachment.deleting = true)                        \
    X(attached_alone, attached, DETACH, Failed, "ClaimDeleted", GONE;                          \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false)                                 \
    X(agent_silent, fill, REST, Failed, "ClaimDeleted", GOING; o->fill.contact_failures = 1;   \
      o->fill.at_ms = AT_MS)                                                                   \
    X(agent_silent_for_long, fill, CANCEL_FILL, Failed, "ClaimDeleted", GOING;                 \
      o->fill.contact_failures = 1; o->fill.at_ms = AT_MS - 1000)                              \
    X(cancelled, fill, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING;                    \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(failed, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)                     \
    X(failed_restarted, failed, CANCEL_FILL, Failed, "ClaimDeleted", GOING;                    \
      o->fill.restarted = true)                                                                \
    X(succeeded, succeeded, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)               \
    X(retained, failed, RECLAIM_DELETE, Failed, "ClaimDeleted", GOING; PRIVATE;                \
      o->volume.retain = true)                                                                 \
    X(retained_unproven, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", GOING;                \
      o->volume.retain = true)                                                                 \
    X(of_shared_class, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", GOING; SHARED)          \
    X(content_recorded, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", GOING;                 \
      o->temporary_pvc.failed_reason = "VolumeNotEmpty")                                       \
    X(content_unproven, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", NOT_EMPTY;             \
      o->temporary_pvc.route.storage = DC_STORAGE_UNKNOWN; o->temporary_pvc.generation = 2)    \
    X(content_at_first_try, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", NOT_EMPTY)         \
    X(content_of_replaced_agent, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted",         \
      NOT_EMPTY;                                                                               \
      o->agents.replaced = true)                                                               \
    X(content_of_a_pod, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", NOT_EMPTY;       \
      o->temporary_pvc.route.writer = DC_WRITER_WORKER; o->temporary_pvc.attempt = 2)          \
    X(content_in_third_volume, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", NOT_EMPTY;      \
      o->temporary_pvc.generation = 2; o->temporary_pvc.attempt = 3)                           \
    X(retained_static, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING; PRIVATE;   \
      o->volume.retain = true; STATIC)                                                         \
    X(not_new, failed, RETURN_VOLUME, Failed, "ClaimDeleted", GOING; o->volume.foreign = true) \
    X(retained_dying, failed, RECLAIM_DELETE, Failed, "ClaimDeleted", GOING; PRIVATE;          \
      o->volume.retain = o->volume.deleting = true)                                            \
    X(retained_rebound, rebound, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING; PRIVATE; \
      o->volume.retain = true)                                                                 \
    X(retained_taken, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING; PRIVATE;    \
      o->volume.retain = true; o->volume.claim_uid = "x")                                      \
    X(populated, populated, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)               \
    X(rebound, rebound, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)                   \
    X(done, done, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING)                         \
    X(done_let_go, done, DROP_FINALIZER, Failed, "ClaimDeleted", GOING;                        \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false)                                 \
    X(gone_pending, pending, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GONE)               \
    X(gone_running, running, CANCEL_FILL, Failed, "ClaimDeleted", GONE)                        \
    X(gone_void, resolve, FORGET, Failed, "ClaimDeleted", GONE; o->claim.finalizer = true)     \
    X(gone_nothing, resolve, FORGET, Failed, "ClaimDeleted", GONE)                             \
    X(upload_waits, running, CANCEL_FILL, Failed, "ClaimDeleted", GOING; UPLOAD)               \
    X(upload_attached, attached, DETACH, Failed, "ClaimDeleted", GOING; UPLOAD;                \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(upload_ended, fill, DROP_FINALIZER, Failed, "ClaimDeleted", GOING; UPLOAD;               \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(upload_deferred, deferred, CANCEL_FILL, Failed, "ClaimDeleted", GOING)                   \
    X(upload_deferred_ended, deferred, DROP_FINALIZER, Failed, "ClaimDeleted", GOING;          \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(upload_used, fill, DROP_FINALIZER, Failed, "ClaimDeleted", GOING; UPLOAD;                \
      o->fill.state = DC_FILL_CANCELLED; o->claim.used = true)                                 \
    X(upload_bound, done, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING; UPLOAD)         \
    X(upload_let_go, fill, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING; UPLOAD;        \
      o->fill.state = DC_FILL_CANCELLED; o->claim.finalizer = false)                           \
    X(left_nothing, resolve, DROP_FINALIZER, Pending, "Uninstalling", LEFT)                    \
    X(left_free, resolve, FORGET, Pending, "Uninstalling", LEFT; o->claim.finalizer = false)   \
    X(left_running, running, CANCEL_FILL, Pending, "Uninstalling", LEFT)                       \
    X(left_cancelled, fill, DELETE_TEMPORARY_PVC, Pending, "Uninstalling", LEFT;               \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(left_deleted, running, CANCEL_FILL, Failed, "ClaimDeleted", LEFT; GOING)                 \
    X(left_filled, populated, REBIND, Rebinding, "Rebinding", LEFT)                            \
    X(left_rebound, rebound, REST, Rebinding, "Rebinding", LEFT)                               \
    X(left_bound, done, RELEASE_TEMPORARY_PVC, Succeeded, "Populated", LEFT)                   \
    X(left_lost, done, DELETE_TEMPORARY_PVC, Failed, "ClaimLost", LEFT; o->claim.lost = true;  \
      o->claim.volume_name = "")                                                               \
    X(volume_may_come, pending, REST, Failed, "ClaimDeleted", LATE;                            \
      o->temporary_pvc.deleted_for_ms = 59999)                                                 \
    X(volume_never_came, pending, RELEASE_TEMPORARY_PVC, Failed, "ClaimDeleted", LATE;         \
      o->temporary_pvc.deleted_for_ms = 60000)                                                 \
    X(volume_refused, pending, RELEASE_TEMPORARY_PVC, Failed, "ClaimDeleted", LATE;            \
      o->proxy.failures = 1)                                                                   \
    X(shared_without_class, failed, RECLAIM_RETAIN, Failed, "ClaimDeleted", GONE; SHARED;      \
      o->class.exists = false)                                                                 \
    X(kept_before, failed, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", GOING; PRIVATE;       \
      o->volume.retain = o->volume.kept = true)                                                \
    X(held_by_storage, running, DROP_FINALIZER, Failed, "CleanupDelayed", GOING;               \
      o->fill.waits_for = DC_WAIT_TARGET; o->claim.deleting_ms = 1)

CASES(PLAN_CHANGE)

TEST(cleanup_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("cleanup", cases, DC_LEN(cases));
}

TEST(actions_and_phases_have_their_names)
{
    assert_string_equal(dc_action_name(DC_ACT_REST), "REST");
    assert_string_equal(dc_action_name(DC_ACT_DROP_FINALIZER), "DROP_FINALIZER");
    assert_string_equal(dc_phase_name(DC_PHASE_NONE), "");
    assert_string_equal(dc_phase_name(DC_PHASE_Failed), "Failed");
}
