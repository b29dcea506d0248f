// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_cloud.c - disks that live in a zone and have to be attached. */
#include "lib/test.h"
#include "plan_fixture.h"

#define EMPTY_ZONE (o->agents.zone_is_empty = true, o->agents.suitable_node = "")
#define NO_DEVICE \
    (o->fill.refused_by = "csi.example", o->attachment.needed = o->worker.has_template = true)
#define POD_DUE                                                                           \
    (o->attachment.exists = o->attachment.pod_is_due = o->attachment.may_be_taken = true, \
     o->attachment.offered_ms = AT_MS)
#define UNTESTED \
    (o->class.read_only = DC_READ_ONLY_UNTESTED, o->temporary_pvc.populated = "none")
#define NODE_LOST                    \
    (o->agents.on_fill_node = false, \
     o->agents.fill_node_gone = o->writer.lost = o->writer.can_be_fenced = true)

#define CASES(X)                                                                              \
    X(empty_zone, bound, REST, Filling, "WaitingForNode", EMPTY_ZONE)                         \
    X(zone_emptied, fill, REST, Filling, "WaitingForNode", EMPTY_ZONE;                        \
      o->agents.on_fill_node = false;                                                         \
      o->agents.fill_node_gone = o->writer.can_be_fenced = true)                              \
    X(empty_zone_of_clone, bound, REST, Filling, "WaitingForNode", EMPTY_ZONE;                \
      o->temporary_pvc.route.writer = DC_WRITER_DRIVER; o->attachment.awaits_copy = true)     \
    X(many_lost, resolve, REST, Pending, "TooManyVolumes", o->restarts = 10;                  \
      o->now_ms = 3599999)                                                                    \
    X(many_lost_an_hour_ago, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",     \
      o->restarts = 10;                                                                       \
      o->now_ms = 3600000)                                                                    \
    X(queued, fill, REST, Filling, "WaitingForSlot",                                          \
      o->attachment.needed = o->attachment.is_queued = true)                                  \
    X(queued_worker, worker, REST, Filling, "WaitingForSlot",                                 \
      o->worker.state = DC_WORKER_NONE;                                                       \
      o->attachment.is_queued = true)                                                         \
    X(late_device, failed, REST, Filling, "SourceUnreachable", NO_DEVICE;                     \
      o->fruitless_tries = 6)                                                                 \
    X(missing_device, failed, DELETE_TEMPORARY_PVC, Pending, "DirectModeFailed", NO_DEVICE;   \
      o->fruitless_tries = 7)                                                                 \
    X(kept_for_pod, populated, REBIND, Rebinding, "Rebinding", POD_DUE)                       \
    X(pod_too_late, populated, REST, Rebinding, "WaitingForDetach", POD_DUE;                  \
      o->attachment.deleting = true)                                                          \
    X(read_only_pod, populated, DETACH, Rebinding, "WaitingForDetach", POD_DUE;               \
      o->claim.read_only = true)                                                              \
    X(pod_of_clone, populated, REBIND, Rebinding, "Rebinding", POD_DUE;                       \
      o->origin.clone = o->origin.was_granted_before = o->origin.granted = true)              \
    X(pod_without_grant, populated, DETACH, Rebinding, "WaitingForDetach", POD_DUE;           \
      o->origin.clone = o->origin.was_granted_before = true)                                  \
    X(offered, done, REST, Succeeded, "Populated", POD_DUE)                                   \
    X(not_taken, done, DETACH, Succeeded, "Populated", POD_DUE; o->now_ms += 60000)           \
    X(slowly_taken, done, REST, Succeeded, "Populated", POD_DUE; o->now_ms += 60000;          \
      o->attachment.successor = DC_SUCCESSOR_PENDING)                                         \
    X(in_the_way, done, DETACH, Succeeded, "Populated", POD_DUE; o->now_ms += 60000;          \
      o->attachment.successor = DC_SUCCESSOR_FAILING)                                         \
    X(taken, done, HAND_OVER_ATTACHMENT, Succeeded, "Populated", POD_DUE;                     \
      o->attachment.successor = DC_SUCCESSOR_ATTACHED)                                        \
    X(mode_refused, resolve, REST, Failed, "AccessModeUnsupported",                           \
      o->class.read_only = DC_READ_ONLY_REFUSED)                                              \
    X(mode_untestable, populated, REBIND, Rebinding, "Rebinding", UNTESTED)                   \
    X(still_writable, attached, DETACH, Rebinding, "Rebinding", UNTESTED)                     \
    X(still_writable_for_worker, worked, REST, Rebinding, "WaitingForDetach",                 \
      o->worker.state = DC_WORKER_NONE;                                                       \
      o->claim.read_only = o->volume.attached = true)                                         \
    X(set_mode, populated, SET_ACCESS_MODE, Rebinding, "Rebinding", UNTESTED;                 \
      o->attachment.needed = true)                                                            \
    X(mode_just_set, populated, REST, Rebinding, "Rebinding", UNTESTED;                       \
      o->attachment.needed = o->volume.read_only = true; o->read_only_ms = AT_MS - 500)       \
    X(try_mode, populated, ATTACH, Filling, "Attaching", UNTESTED;                            \
      o->attachment.needed = o->volume.read_only = true)                                      \
    X(mode_works, attached, RECORD_ACCESS_MODE, Rebinding, "Rebinding", UNTESTED;             \
      o->volume.read_only = true)                                                             \
    X(mode_fails, attached, RECORD_FAILED, Failed, "AccessModeUnsupported", UNTESTED;         \
      o->volume.read_only = true; o->attachment.error = "rpc error: code = InvalidArgument")  \
    X(mode_failed, attached, DETACH, Failed, "AccessModeUnsupported", UNTESTED;               \
      o->temporary_pvc.failed_reason = "AccessModeUnsupported")                               \
    X(fence, attached, DETACH, Filling, "NodeGone", NODE_LOST)                                \
    X(fencing, attached, REST, Filling, "NodeGone", NODE_LOST; o->attachment.deleting = true) \
    X(fenced_copy, fill, END_SECOND_AGENT, Filling, "NodeGone", NODE_LOST;                    \
      o->second_agent.node = "node-3"; o->second_agent.agent = true)                          \
    X(fenced, fill, RECORD_FILL, Filling, "NodeGone", NODE_LOST;                              \
      o->agents.suitable_node = "node-2")                                                     \
    X(fenced_worker, worker, CREATE_WORKER, Filling, "WorkerStarting", NODE_LOST;             \
      o->worker.state = DC_WORKER_NONE)                                                       \
    X(mode_failed_uninstall, populated, DELETE_TEMPORARY_PVC, Pending, "Uninstalling",        \
      o->releasing = true;                                                                    \
      o->temporary_pvc.failed_reason = "AccessModeUnsupported")                               \
    X(drained, worker, RECORD_WRITER, Filling, "WaitingForWorker",                            \
      o->temporary_pvc.generation = 2;                                                        \
      o->worker.deleting = o->writer.exited = true; o->writer.node = "node-1")                \
    X(drain_recorded, worker, REST, Filling, "WaitingForWorker",                              \
      o->temporary_pvc.generation = 2;                                                        \
      o->worker.deleting = o->writer.exited = true; o->writer.node = "";                      \
      o->worker.overdue_ms = AT_MS)                                                           \
    X(many_writers_asked, pending, REST, Provisioning, "Provisioning",                        \
      o->class.lacks_many_writers = true;                                                     \
      o->temporary_pvc.problem = "")                                                          \
    X(many_writers_refused, pending, REST, Provisioning, "ProvisioningFailed",                \
      o->class.lacks_many_writers = true;                                                     \
      o->temporary_pvc.problem = "code = InvalidArgument")

CASES(PLAN_CHANGE)

TEST(cloud_disk_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("cloud", cases, DC_LEN(cases));
}

TEST(populating_uses_only_a_share_of_the_attach_slots)
{
    const struct dc_obs_claim unused = {.selected_node = ""},
                              awaited = {.selected_node = "node-1"};

    assert_true(dc_plan_grants_slot(&unused, (struct dc_slot_counts){0, 100, 100, 100}));
    assert_true(dc_plan_grants_slot(&unused, (struct dc_slot_counts){4, 0, 3, 0}));
    assert_true(dc_plan_grants_slot(&unused, (struct dc_slot_counts){4, 1, 1, 1}));
    assert_false(dc_plan_grants_slot(&unused, (struct dc_slot_counts){4, 1, 2, 1}));
    assert_false(dc_plan_grants_slot(&unused, (struct dc_slot_counts){4, 2, 0, 2}));
    assert_true(dc_plan_grants_slot(&awaited, (struct dc_slot_counts){4, 2, 1, 2}));
    assert_false(dc_plan_grants_slot(&awaited, (struct dc_slot_counts){4, 2, 2, 2}));
    /* The first fill of another namespace. */
    assert_true(dc_plan_grants_slot(&unused, (struct dc_slot_counts){16, 11, 0, 0}));
    assert_false(dc_plan_grants_slot(&unused, (struct dc_slot_counts){16, 12, 0, 0}));
    assert_false(dc_plan_grants_slot(&unused, (struct dc_slot_counts){16, 8, 0, 1}));
    assert_false(dc_plan_grants_slot(&unused, (struct dc_slot_counts){16, 8, 7, 0}));
}
