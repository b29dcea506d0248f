// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_provision.c - a temporary PVC before it is populated: waiting, lost,
 * taken or failed.
 */
#include "lib/test.h"
#include "plan_fixture.h"

#define CASES(X)                                                                               \
    X(pending, pending, REST, Provisioning, "Provisioning", )                                  \
    X(source_gone, pending, REST, Provisioning, "Provisioning", o->source.exists = false)      \
    X(source_edited, pending, DELETE_TEMPORARY_PVC, Pending, "StartingOver",                   \
      o->source.generation = 2)                                                                \
    X(class_gone, pending, REST, Provisioning, "Provisioning", o->class.exists = false;        \
      o->class.provisioner = "")                                                               \
    X(pending_node, pending_node, REST, Provisioning, "Provisioning", )                        \
    X(pending_node_gone, pending_node, DELETE_TEMPORARY_PVC, Pending, "NodeGone",              \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = true)                                                         \
    X(agents_retired, pending, DELETE_TEMPORARY_PVC, Pending, "AgentLost",                     \
      o->temporary_pvc.node = "node-1";                                                        \
      o->agents.fill_node_gone = o->agents.retired = true)                                     \
    X(foreign, pending, REST, Failed, "HiddenClaimForeign", o->temporary_pvc.ours = false)     \
    X(stripped, pending_node, STRIP_NODE, Provisioning, "NodeRejected",                        \
      o->temporary_pvc.selected_node = "")                                                     \
    X(stripped_both, pending_node, REST, Provisioning, "WaitForScheduler",                     \
      o->temporary_pvc.selected_node = "";                                                     \
      o->claim.selected_node = "")                                                             \
    X(stripped_ours, pending_node, DELETE_TEMPORARY_PVC, Provisioning, "NodeRejected",         \
      o->temporary_pvc.selected_node = "";                                                     \
      o->claim.selected_node = ""; o->claim.immediate = true)                                  \
    X(stripped_ours_going, pending_node, RELEASE_TEMPORARY_PVC, Pending, "StartingOver",       \
      o->temporary_pvc.selected_node = "";                                                     \
      o->claim.selected_node = ""; o->claim.immediate = o->temporary_pvc.deleting = true)      \
    X(pending_ours, pending_node, REST, Provisioning, "Provisioning",                          \
      o->claim.selected_node = "";                                                             \
      o->claim.immediate = true)                                                               \
    X(stripped_ours_chosen, pending_node, DELETE_TEMPORARY_PVC, Provisioning, "NodeChanged",   \
      o->temporary_pvc.selected_node = "";                                                     \
      o->claim.selected_node = "node-2"; o->claim.immediate = true)                            \
    X(problem, pending, REST, Provisioning, "ProvisioningFailed",                              \
      o->temporary_pvc.problem = "no room")                                                    \
    X(problem_on_node, pending, REST, Provisioning, "ProvisioningFailed",                      \
      o->temporary_pvc.problem = "no room";                                                    \
      o->temporary_pvc.selected_node = "node-1")                                               \
    X(problem_over, bound, RECORD_FILL, NONE, "", o->temporary_pvc.problem = "no room")        \
    X(stripped_and_chosen, pending_node, DELETE_TEMPORARY_PVC, Provisioning, "NodeChanged",    \
      o->temporary_pvc.selected_node = "";                                                     \
      o->claim.selected_node = "node-2")                                                       \
    X(chosen_again, pending_node, DELETE_TEMPORARY_PVC, Provisioning, "NodeChanged",           \
      o->claim.selected_node = "node-2")                                                       \
    X(unchosen, pending_node, REST, Provisioning, "Provisioning", o->claim.selected_node = "") \
    X(being_deleted, pending, RELEASE_TEMPORARY_PVC, Pending, "StartingOver",                  \
      o->temporary_pvc.deleting = true)                                                        \
    X(being_deleted_bound, fill, CANCEL_FILL, Pending, "StartingOver",                         \
      o->temporary_pvc.deleting = true)                                                        \
    X(lost, fill, CANCEL_FILL, Pending, "VolumeLost",                                          \
      o->temporary_pvc.phase = DC_TEMPORARY_PVC_LOST;                                          \
      o->volume.exists = false)                                                                \
    X(lost_cancelled, fill, DELETE_TEMPORARY_PVC, Pending, "VolumeLost",                       \
      o->temporary_pvc.phase = DC_TEMPORARY_PVC_LOST;                                          \
      o->volume.exists = false; o->fill.state = DC_FILL_CANCELLED)                             \
    X(awaits, pending, REST, Provisioning, "Provisioning",                                     \
      o->temporary_pvc.awaits_volume_name = true)                                              \
    X(made, pending, BIND_TEMPORARY_PVC, Provisioning, "Provisioning",                         \
      o->temporary_pvc.awaits_volume_name = o->volume.exists = true)                           \
    X(sends, deferred, ASK_VOLUME, Provisioning, "Provisioning",                               \
      o->temporary_pvc.upload_in_progress = true)                                              \
    X(sends_without_class, deferred, REST, Provisioning, "StorageClassNotFound",               \
      o->temporary_pvc.upload_in_progress = true;                                              \
      o->class.exists = false)                                                                 \
    X(asked, deferred, REST, Provisioning, "Provisioning",                                     \
      o->temporary_pvc.upload_in_progress = true;                                              \
      o->temporary_pvc.deferred = false)                                                       \
    X(asked_elsewhere, deferred, REST, Provisioning, "Provisioning",                           \
      o->temporary_pvc.upload_in_progress = true;                                              \
      o->temporary_pvc.deferred = false; o->temporary_pvc.selected_node = "";                  \
      o->claim.selected_node = "x")                                                            \
    X(not_new, bound, RETURN_VOLUME, Provisioning, "VolumeNotNew", o->volume.foreign = true)   \
    X(not_new_retained, bound, RETURN_VOLUME, Provisioning, "VolumeNotNew",                    \
      o->volume.foreign = o->volume.retain = true)                                             \
    X(not_new_filling, running, CANCEL_FILL, Provisioning, "VolumeNotNew",                     \
      o->volume.foreign = true)                                                                \
    X(not_new_filled, populated, RETURN_VOLUME, Provisioning, "VolumeNotNew",                  \
      o->volume.foreign = true)                                                                \
    X(given_back, bound, DELETE_TEMPORARY_PVC, Provisioning, "VolumeNotNew",                   \
      o->volume.returned = true;                                                               \
      o->volume.claim_uid = "")                                                                \
    X(given_back_going, bound, RELEASE_TEMPORARY_PVC, Provisioning, "VolumeNotNew",            \
      o->volume.returned = o->temporary_pvc.deleting = true;                                   \
      o->volume.claim_uid = "")                                                                \
    X(reserved, resolve, REST, NONE, "", o->returned.volume = "v-0";                           \
      o->returned.unheld_ms = AT_MS - 4999)                                                    \
    X(free_again, resolve, FREE_VOLUME, NONE, "", o->returned.volume = "v-0";                  \
      o->returned.unheld_ms = AT_MS - 5000)                                                    \
    X(still_held, bound, RECORD_FILL, NONE, "", o->returned.volume = "v-0")                    \
    X(volume_late, bound, REST, Provisioning, "Provisioning", o->volume.exists = false)        \
    X(volume_deleted, running, CANCEL_FILL, Pending, "VolumeDeleted",                          \
      o->volume.deleting = true)                                                               \
    X(volume_taken, running, REST, Failed, "VolumeTaken", o->volume.claim_uid = "x")           \
    X(volume_nobodys, running, REST, Failed, "VolumeTaken", o->volume.claim_uid = "")          \
    X(volume_small, bound, RECORD_FAILED, Failed, "VolumeTooSmall",                            \
      o->volume.capacity_bytes--)                                                              \
    X(volume_mode, bound, RECORD_FAILED, Failed, "VolumeModeMismatch",                         \
      o->volume.block = false)                                                                 \
    X(attributes, bound, RECORD_FAILED, Failed, "AttributesClassMismatch",                     \
      o->claim.attributes = "gold")                                                            \
    X(attributes_same, bound, RECORD_FILL, NONE, "",                                           \
      o->claim.attributes = o->volume.attributes = "gold")                                     \
    X(failed, fill, REST, Failed, "SourceNotFound",                                            \
      o->temporary_pvc.failed_reason = "SourceNotFound")                                       \
    X(failed_changed, fill, CANCEL_FILL, Pending, "StartingOver",                              \
      o->temporary_pvc.failed_reason = "SourceNotFound";                                       \
      o->source.generation = 2)                                                                \
    X(failed_made_again, failed, DELETE_TEMPORARY_PVC, Pending, "StartingOver",                \
      o->temporary_pvc.failed_reason = "SourceNotFound";                                       \
      o->source.uid = "s-2")                                                                   \
    X(failed_too_often, failed, DELETE_TEMPORARY_PVC, Pending, "StartingOver",                 \
      o->temporary_pvc.failed_reason = "Unavailable";                                          \
      o->temporary_pvc.failure_is_temporary = true)                                            \
    X(not_empty, failed, RECLAIM_RETAIN, Failed, "VolumeNotEmpty",                             \
      o->temporary_pvc.failed_reason = "VolumeNotEmpty")                                       \
    X(not_empty_kept, failed, REST, Failed, "VolumeNotEmpty",                                  \
      o->temporary_pvc.failed_reason = "VolumeNotEmpty";                                       \
      o->volume.kept = true)                                                                   \
    X(not_empty_retained, failed, REST, Failed, "VolumeNotEmpty",                              \
      o->temporary_pvc.failed_reason = "VolumeNotEmpty";                                       \
      o->volume.retain = true)                                                                 \
    X(not_empty_rebound, failed, REST, Failed, "VolumeNotEmpty",                               \
      o->temporary_pvc.failed_reason = "VolumeNotEmpty";                                       \
      o->volume.claim_uid = "")                                                                \
    X(failed_with_error, failed, REST, Failed, "SourceNotFound",                               \
      o->temporary_pvc.failed_reason = "SourceNotFound";                                       \
      o->temporary_pvc.failed_error = "no such file";                                          \
      o->temporary_pvc.failed_cause.remedy = DC_REMEDY_SOURCE)                                 \
    X(snapshot_gone, pending, DELETE_TEMPORARY_PVC, Provisioning, "StartingOver",              \
      o->temporary_pvc.snapshot_gone = true)                                                   \
    X(failed_retry, failed, DELETE_TEMPORARY_PVC, Pending, "StartingOver",                     \
      o->temporary_pvc.failed_reason = "SourceNotFound";                                       \
      o->claim.retry = "please")                                                               \
    X(failed_source_gone, failed, REST, Failed, "SourceNotFound",                              \
      o->temporary_pvc.failed_reason = "SourceNotFound";                                       \
      o->source.exists = false; o->source.uid = ""; o->source.generation = 0)                  \
    X(tenant_create, pending, CREATE_PROXY, Provisioning, "Provisioning",                      \
      o->proxy.state = DC_PROXY_MISSING)                                                       \
    X(tenant_wait, pending, REST, Provisioning, "Provisioning",                                \
      o->proxy.state = DC_PROXY_PENDING)                                                       \
    X(proxy_refused, pending, REST, Provisioning, "ProvisioningFailed",                        \
      o->proxy.state = DC_PROXY_PENDING;                                                       \
      o->proxy.failures = 1)                                                                   \
    X(static_reused, pending, REUSE_VOLUME, NONE, "", STATIC; o->volume.reusable = true)       \
    X(volume_cloned, pending, REST, Provisioning, "Provisioning", o->origin.by_volume = true)  \
    X(volume_written, pending, DELETE_TEMPORARY_PVC, Provisioning, "StartingOver",             \
      o->origin.by_volume = o->origin.written = true)                                          \
    X(marked_gone, pending, DELETE_TEMPORARY_PVC, Provisioning, "StartingOver", STATIC)        \
    X(marked_free, pending, REST, Provisioning, "Provisioning", STATIC;                        \
      o->volume.exists = true)                                                                 \
    X(marked_binding, pending, REST, Provisioning, "Provisioning", STATIC;                     \
      o->volume.exists = true; o->volume.claim_uid = o->temporary_pvc.uid)                     \
    X(marked_taken, pending, DELETE_TEMPORARY_PVC, Provisioning, "StartingOver", STATIC;       \
      o->volume.exists = true; o->volume.claim_uid = "other")                                  \
    X(still_copying, pending, REST, Provisioning, "Provisioning",                              \
      o->temporary_pvc.problem = "code = Aborted";                                             \
      o->driver_wait.slow = true)                                                              \
    X(slow_with_problem, pending, REST, Provisioning, "ProvisioningFailed",                    \
      o->temporary_pvc.problem = "no room";                                                    \
      o->driver_wait.slow = true)

CASES(PLAN_CHANGE)

TEST(provisioning_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("provision", cases, DC_LEN(cases));
}

TEST(only_failures_count_as_discarded_volumes)
{
    struct dc_observed o;
    struct dc_action a;

    at_failed(&o);
    o.temporary_pvc.phase = DC_TEMPORARY_PVC_LOST;
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_DELETE_TEMPORARY_PVC);
    assert_true(a.discards);

    at_pending(&o);
    o.source.generation = 2;
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_DELETE_TEMPORARY_PVC);
    assert_false(a.discards);

    at_pending_node(&o);
    o.claim.selected_node = "node-2";
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_DELETE_TEMPORARY_PVC);
    assert_false(a.discards || a.rejects_node);

    at_pending_node(&o);
    o.temporary_pvc.selected_node = o.claim.selected_node = "";
    o.claim.immediate = true;
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_DELETE_TEMPORARY_PVC);
    assert_true(a.rejects_node && !a.discards);
}
