// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_clone.c - Clones: permission, the strategy, the snapshot, and what they wait for. */
#include "clone_fixture.h"
#include "lib/test.h"

static void at_handed(struct dc_observed *o)
{
    at_clone(o);
    o->shared_snapshot.exists = o->shared_snapshot.complete = o->shared_snapshot.ready = true;
}

#define LARGER \
    (o->class.clone_tail = DC_CLONE_TAIL_UNKNOWN, o->origin.bytes = o->claim.request_bytes - 1)
#define LAZY o->attachment.needed = o->attachment.awaits_copy = true

/*
 * The volumeMode differs, so the driver cannot clone. The PVC has space for the file system's
 * overhead.
 */
static void at_copy(struct dc_observed *o)
{
    at_clone(o);
    o->claim.block = false;
    o->claim.request_bytes = 96 * DC_MIB;
}

static void at_copied(struct dc_observed *o)
{
    at_bound(o);
    o->claim.source_kind = "Clone";
    o->origin.clone = o->origin.granted = o->origin.exists = o->origin.ready = true;
    o->origin.volume = o->temporary_pvc.copied = "v-0";
    o->origin.ns = "theirs";
    o->origin.name = "golden";
    o->origin.uid = o->temporary_pvc.origin = "g-1";
    o->origin.was_granted_before = o->origin.grants_known = true;
    o->temporary_pvc.strategy = DC_STRATEGY_COPY;
    o->temporary_pvc.why = "because";
}

static void at_copying(struct dc_observed *o)
{
    at_copied(o);
    o->temporary_pvc.node = "node-1";
    o->temporary_pvc.generation = 1;
    o->agents.on_fill_node = true;
    o->fill.state = DC_FILL_RUNNING;
}

/* The source is on another node. */
static void at_served(struct dc_observed *o)
{
    at_copying(o);
    o->agents.source_node = o->second_agent.node = "node-2";
    o->second_agent.agent = true;
}

/* A pod copies, because the PVC's driver has no direct mode. The source is unused. */
static void at_pod_copy(struct dc_observed *o)
{
    at_copy(o);
    o->class.direct = false;
    o->worker.has_template = true;
}

/* The source has a duplicate PV for the pod. */
static void at_duplicate_pv(struct dc_observed *o)
{
    at_pod_copy(o);
    o->copy_source.exists = o->copy_source.ready = true;
    o->copy_source.volume = "twin";
    o->copy_source.duplicate_pv_of = "v-0";
}

static void at_by_volume(struct dc_observed *o)
{
    at_duplicate_pv(o);
    o->origin.by_volume = true;
    o->origin.block = o->claim.block;
    o->origin.driver = o->class.provisioner;
    o->origin.requested_strategy = DC_STRATEGY_CSI;
}

/* The pod is copying from the duplicate PV. */
static void at_duplicated(struct dc_observed *o)
{
    at_working(o);
    o->claim.source_kind = "Clone";
    o->origin.clone = o->origin.granted = o->origin.exists = o->origin.ready = true;
    o->origin.volume = "v-0";
    o->origin.ns = "theirs";
    o->origin.name = "golden";
    o->origin.uid = o->temporary_pvc.origin = "g-1";
    o->origin.was_granted_before = o->origin.grants_known = true;
    o->temporary_pvc.strategy = DC_STRATEGY_COPY;
    o->temporary_pvc.why = "because";
    o->temporary_pvc.copied = o->copy_source.volume = "twin";
    o->copy_source.exists = o->copy_source.ready = true;
    o->copy_source.duplicate_pv_of = "v-0";
}

/* An exact copy has got its volume, and then its duplicate PV. No pod has started. */
static void at_provisioned_first(struct dc_observed *o)
{
    at_duplicated(o);
    VERIFIED;
    o->temporary_pvc.generation = 0;
    o->worker.state = DC_WORKER_NONE;
    o->fill.state = DC_FILL_UNKNOWN;
}

/* The source is a snapshot of another driver, which can restore it. */
static void at_copy_source(struct dc_observed *o)
{
    at_snapshot(o);
    o->origin.driver = "csi.other";
    o->copy_source.class = "slow";
    o->shared_snapshot.exists = o->shared_snapshot.complete = o->shared_snapshot.ready = true;
}

/* The PVC is bound and released, and then a former leader's request arrives. */
static void at_over(struct dc_observed *o)
{
    at_done(o);
    o->claim.finalizer = false;
    o->temporary_pvc.exists = o->temporary_pvc.ours = false;
}

static void at_gone(struct dc_observed *o)
{
    at_handed(o);
    o->claim.deleting = true;
}

static void forbid_duplicates(struct dc_observed *o)
{
    o->origin.forbids_duplicates = o->origin.attaches = o->origin.has_exact_scratch = true;
    o->origin.direct = o->class.direct = o->worker.has_template = true;
    o->origin.snapshot_class = "snap";
    o->copy_source.class = "slow";
}

static void at_no_duplicates(struct dc_observed *o)
{
    at_copy(o);
    forbid_duplicates(o);
}

/* An exact copy has got its volume, and has yet to take its snapshot. */
static void at_snapshot_due(struct dc_observed *o)
{
    at_provisioned_first(o);
    forbid_duplicates(o);
    o->origin.driver = "csi.example";
    o->copy_source.is_deferred = true;
    o->copy_source.exists = o->copy_source.ready = false;
    o->copy_source.duplicate_pv_of = "";
}

static void at_lock_due(struct dc_observed *o)
{
    at_copying(o);
    o->fill.state = DC_FILL_UNKNOWN;
    o->read_lock.needed = true;
}

#define LOCK(is) o->read_lock.state = DC_READ_LOCK_##is
#define THICK    o->origin.unrestorable = true
#define SNAPPED \
    o->shared_snapshot.exists = o->shared_snapshot.complete = o->shared_snapshot.ready = true
#define RESTORED o->copy_source.exists = o->copy_source.ready = true
#define FAILING                                                              \
    o->driver_wait = (struct dc_obs_driver_wait)                             \
    {                                                                        \
        .waits = true, .failures = 5, .problem = "no", .since_ms = o->now_ms \
    }

/* clang-format off */
#define CASES(X) \
    X(not_granted, clone, REST, Pending, "CloneNotGranted", \
      (o->origin.granted = o->origin.exists = false)) \
    X(no_grants, clone, REST, Pending, "CloneNotGranted", \
      (o->origin.granted = o->origin.grants_known = false)) \
    X(not_asked, clone, REST, Pending, "CloneNotGranted", \
      (o->origin.granted = false, o->origin.grant_advice = "create the DataVolume again")) \
    X(data_source_not_granted, clone, REST, Pending, "CloneNotGranted", \
      (o->origin.granted = false, o->origin.data_source = "prices")) \
    X(no_version, clone, REST, Pending, "CloneSourceNotFound", \
      (o->origin.exists = false, o->origin.missing_version = "nothing has been published yet")) \
    X(no_source, clone, REST, Pending, "CloneSourceNotFound", o->origin.exists = false) \
    X(not_bound, clone, REST, Pending, "CloneSourceNotBound", o->origin.ready = false) \
    X(unfilled, clone, REST, Pending, "CloneSourceNotBound", o->origin.unfilled = true) \
    X(written, clone, REST, Pending, "CloneSourceInUse", \
      (o->origin.user = "pod vm", o->origin.written = true)) \
    X(written_copy, copy, REST, Pending, "CloneSourceInUse", \
      (o->origin.user = "pod vm", o->origin.written = true, o->copy_source.class = "slow")) \
    X(written_no_consumer, clone, REST, Pending, "WaitForFirstConsumer", \
      (o->origin.user = "pod vm", o->origin.written = o->class.wait_for_consumer = true)) \
    X(written_meanwhile, handed, DELETE_SNAPSHOT, Pending, "CloneSourceInUse", \
      (o->origin.user = "pod vm", o->origin.written = o->shared_snapshot.is_inconsistent = true)) \
    X(was_written, handed, DELETE_SNAPSHOT, Provisioning, "StartingOver", \
      o->shared_snapshot.is_inconsistent = true) \
    X(not_ready, snapshot, REST, Pending, "SnapshotNotReady", o->origin.ready = false) \
    X(no_kinds, snapshot, REST, Pending, "NoSnapshots", o->origin.snapshots_known = false) \
    X(begin, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", ) \
    X(restore, snapshot, SHARE_SNAPSHOT, Provisioning, "Snapshotting", ) \
    X(not_direct, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->class.direct = false) \
    X(no_agent, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->agents.any_node = "") \
    X(busy, clone, REST, Provisioning, "Snapshotting", o->shared_snapshot.busy = true) \
    X(half, handed, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->shared_snapshot.complete = false) \
    X(half_busy, handed, REST, Provisioning, "Snapshotting", \
      (o->shared_snapshot.complete = false, o->shared_snapshot.busy = true)) \
    X(going, handed, REST, Provisioning, "Snapshotting", o->shared_snapshot.deleting = true) \
    X(taking, handed, REST, Provisioning, "Snapshotting", o->shared_snapshot.ready = false) \
    X(snap_error, handed, REST, Provisioning, "SnapshotFailed", \
      (o->shared_snapshot.ready = false, o->shared_snapshot.error = "full")) \
    X(snap_error_on_node, handed, REST, Provisioning, "SnapshotFailed", \
      (o->shared_snapshot.ready = false, o->shared_snapshot.error = "full", o->origin.node = "node-1")) \
    X(ready, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", ) \
    X(exact, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.bytes = o->claim.request_bytes) \
    X(larger, handed, REST, Failed, "ClaimTooSmall", \
      o->origin.bytes = o->claim.request_bytes + 1) \
    X(grown, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->origin.bytes = o->growth.max_bytes = DC_GIB, o->growth.follows_source = true)) \
    X(grown_beyond_quota, handed, REST, Failed, "VolumeTooSmall", \
      (o->origin.bytes = DC_GIB, o->growth.max_bytes = DC_GIB - 1, o->growth.follows_source = true)) \
    X(grown_unknown_quota, handed, REST, Pending, "Unavailable", \
      (o->origin.bytes = DC_GIB, o->growth.follows_source = true)) \
    X(much_larger, handed, REST, Failed, "ClaimTooSmall", o->origin.bytes = DC_GIB) \
    X(no_size, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->origin.bytes = 0) \
    X(consumer, clone, REST, Pending, "WaitForFirstConsumer", o->class.wait_for_consumer = true) \
    X(elsewhere, clone, REST, Pending, "CloneSourceElsewhere", \
      (o->class.wait_for_consumer = true, o->claim.selected_node = "node-2")) \
    X(other_zone, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      o->origin.outside_class = o->origin.crosses_zones = true) \
    X(other_zone_copied, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->origin.outside_class = true, o->agents.source_node = "node-1")) \
    X(elsewhere_on, clone, REST, Pending, "CloneSourceElsewhere", \
      (o->class.wait_for_consumer = true, o->claim.selected_node = "node-2", \
       o->origin.node = "node-1")) \
    X(immediate, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      (o->class.wait_for_consumer = o->claim.immediate = true)) \
    X(no_class, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.snapshot_class = "") \
    X(other_mode, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", ) \
    X(other_driver, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.driver = "csi.other") \
    X(pin_csi, clone, REST, Failed, "CloneRefused", \
      (o->origin.snapshot_class = "", o->origin.requested_strategy = DC_STRATEGY_CSI)) \
    X(pin_copy, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.requested_strategy = DC_STRATEGY_COPY) \
    X(pin_copy_snap, snapshot, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_COPY) \
    X(snap_other, snapshot, REST, Failed, "CloneRefused", o->origin.driver = "csi.other") \
    X(copy_source_snapshot, copy_source, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      o->shared_snapshot.exists = false) \
    X(copy_source_snapshot_taken, copy_source, REST, Provisioning, "Snapshotting", \
      o->shared_snapshot.ready = false) \
    X(copy_source_begin, copy_source, CREATE_COPY_SOURCE, Provisioning, "Restoring", ) \
    X(copy_source_made, copy_source, REST, Provisioning, "Restoring", o->copy_source.exists = true) \
    X(copy_source_awaits, copy_source, BIND_TEMPORARY_PVC, Provisioning, "Restoring", \
      o->copy_source.exists = o->copy_source.awaits_binding = true) \
    X(copy_source_after_use, copy_source, BIND_TEMPORARY_PVC, Provisioning, "Restoring", \
      (o->origin.snapshot = false, o->copy_source.exists = o->copy_source.awaits_binding = true)) \
    X(copy_source_late, copy_source, REST, Failed, "ClaimDeleted", \
      (o->claim.deleting = o->copy_source.exists = true, o->claim.deleting_ms = AT_MS, \
       o->proxy.state = DC_PROXY_PENDING)) \
    X(copy_source_too_late, copy_source, DELETE_COPY_SOURCE, Failed, "ClaimDeleted", \
      (o->claim.deleting = o->copy_source.exists = true, o->claim.deleting_ms = AT_MS - 60000, \
       o->proxy.state = DC_PROXY_PENDING)) \
    X(copy_source_not_coming, copy_source, DELETE_COPY_SOURCE, Failed, "ClaimDeleted", \
      (o->claim.deleting = o->copy_source.exists = true, o->claim.deleting_ms = AT_MS, \
       o->proxy.state = DC_PROXY_PENDING, o->proxy.failures = 1)) \
    X(copy_source_not_new, copy_source, RETURN_VOLUME, Provisioning, "VolumeNotNew", \
      o->copy_source.exists = o->copy_source.foreign = true) \
    X(copy_source_given_back, copy_source, DELETE_COPY_SOURCE, Provisioning, "VolumeNotNew", \
      o->copy_source.exists = o->copy_source.returned = true) \
    X(copy_source_problem, copy_source, REST, Provisioning, "ProvisioningFailed", \
      (o->copy_source.exists = true, o->copy_source.problem = "full")) \
    X(copy_source_ready, copy_source, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->copy_source.exists = o->copy_source.ready = true) \
    X(copy_source_ready_alone, copy_source, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->copy_source.exists = o->copy_source.ready = true, o->shared_snapshot.exists = false)) \
    X(copy_source_going, copy_source, REST, Provisioning, "Restoring", \
      o->copy_source.exists = o->copy_source.ready = o->copy_source.deleting = true) \
    X(copy_source_no_class, copy_source, REST, Failed, "CloneRefused", o->copy_source.class = "") \
    X(copy_source_in_use, copy, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      (o->origin.user = "pod web-0", o->copy_source.class = "slow")) \
    X(copy_source_in_use_no_kinds, copy, REST, Pending, "CloneSourceInUse", \
      (o->origin.user = "pod web-0", o->copy_source.class = "slow", \
       o->origin.snapshots_known = false)) \
    X(copy_source_in_use_no_class, copy, REST, Pending, "CloneSourceInUse", \
      (o->origin.user = "pod web-0", o->copy_source.class = "slow", \
       o->origin.snapshot_class = "")) \
    X(copy_source_copies, copying, REST, Filling, "Filling", \
      (o->origin.user = "pod web-0", o->origin.volume = "v-9", o->copy_source.ready = true, \
       o->copy_source.volume = "v-0")) \
    X(copy_source_lost, copying, CANCEL_FILL, Pending, "CloneSourceGone", \
      (o->origin.volume = "v-9", o->copy_source.volume = "v-0")) \
    X(copy_source_other, copying, CANCEL_FILL, Pending, "CloneSourceGone", \
      (o->origin.volume = "v-9", o->copy_source.ready = true, o->copy_source.volume = "v-8")) \
    X(copy_source_drop, gone, DELETE_COPY_SOURCE, Failed, "ClaimDeleted", o->copy_source.exists = true) \
    X(copy_source_drop_wait, gone, REST, Failed, "ClaimDeleted", \
      o->copy_source.exists = o->copy_source.deleting = true) \
    X(copy_attaches, copy, REST, Pending, "DriverNotDirect", o->origin.attaches = true) \
    X(pod_attaches, copy, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", \
      o->origin.attaches = o->worker.has_template = true) \
    X(pod_of_closed, pod_copy, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", \
      (o->class.direct = true, o->origin.direct = false, o->agents.any_node = "")) \
    X(pod_begin, pod_copy, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", ) \
    X(pod_half, duplicate_pv, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", \
      (o->copy_source.ready = false, o->copy_source.lacks_pvc = true)) \
    X(pod_waits, duplicate_pv, REST, Provisioning, "Provisioning", o->copy_source.ready = false) \
    X(pod_duplicate_pv_going, duplicate_pv, REST, Provisioning, "Provisioning", o->copy_source.deleting = true) \
    X(pod_ready, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", ) \
    X(pod_there, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = o->origin.on_selected = true, \
       o->claim.selected_node = "node-1")) \
    X(pod_elsewhere, pod_copy, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = true, o->claim.selected_node = "node-1")) \
    X(pods_apart, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = true, o->claim.selected_node = "node-1")) \
    X(pods_apart_snapshot, copy_source, CREATE_COPY_SOURCE, Provisioning, "Restoring", \
      (o->class.direct = false, o->worker.has_template = o->class.wait_for_consumer = true, \
       o->claim.selected_node = "node-2")) \
    X(pods_start, duplicated, START_FILL, Filling, "Filling", \
      (o->fill.state = DC_FILL_UNKNOWN, o->temporary_pvc.route.writer = DC_WRITER_TWO_WORKERS)) \
    X(pod_in_use, pod_copy, REST, Pending, "CloneSourceInUse", o->origin.user = "pod web-0") \
    X(pod_in_use_snap, pod_copy, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      (o->origin.user = "pod web-0", o->copy_source.class = "slow")) \
    X(pod_taken, duplicate_pv, DELETE_COPY_SOURCE, NONE, "", o->origin.user = "pod web-0") \
    X(pod_other_volume, duplicate_pv, DELETE_COPY_SOURCE, NONE, "", o->origin.volume = "v-9") \
    X(pod_starts, duplicated, START_FILL, Filling, "Filling", o->fill.state = DC_FILL_UNKNOWN) \
    X(pod_copies, duplicated, REST, Filling, "Filling", ) \
    X(pod_used, duplicated, DELETE_WORKER, Pending, "CloneSourceInUse", \
      o->origin.user = "pod web-0") \
    X(pod_gone, duplicated, DELETE_WORKER, Pending, "CloneSourceGone", o->origin.volume = "v-9") \
    X(pod_duplicate_pv_lost, duplicated, DELETE_WORKER, Pending, "CloneSourceGone", \
      o->copy_source.ready = false) \
    X(copy_to_closed, copy, REST, Pending, "DriverNotDirect", o->class.direct = false) \
    X(copy_of_closed, copy, REST, Pending, "DriverNotDirect", \
      (o->origin.direct = false, o->origin.driver = "csi.other")) \
    X(copy_in_use, copy, REST, Pending, "CloneSourceInUse", o->origin.user = "pod web-0") \
    X(copy_no_agent, copy, REST, Pending, "NoAgent", o->agents.any_node = "") \
    X(copy_no_agent_there, copy, REST, Pending, "NoAgent", \
      (o->class.wait_for_consumer = o->origin.on_selected = true, \
       o->claim.selected_node = "node-1")) \
    X(copy_there, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = o->origin.on_selected = o->agents.on_selected = true, \
       o->claim.selected_node = "node-1")) \
    X(copy_immediate, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = o->claim.immediate = true, o->origin.node = "node-2")) \
    X(copy_elsewhere, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = o->agents.on_selected = true, \
       o->claim.selected_node = "node-2", o->agents.source_node = "node-1")) \
    X(copy_source_elsewhere, copy_source, CREATE_COPY_SOURCE, Provisioning, "Restoring", \
      (o->class.wait_for_consumer = o->agents.on_selected = true, \
       o->claim.selected_node = "node-2", o->agents.source_node = "node-1")) \
    X(copy_selected_for_nothing, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->claim.selected_node = "node-2") \
    X(copy_small, copy, REST, Failed, "ClaimTooSmall", o->claim.request_bytes = 68 * DC_MIB) \
    X(copy_exact, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->claim.request_bytes = 69 * DC_MIB) \
    X(copy_to_block, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->origin.block = false, o->claim.request_bytes = DC_MIB)) \
    X(copy_same_small, clone, REST, Failed, "ClaimTooSmall", \
      (o->origin.requested_strategy = DC_STRATEGY_COPY, o->claim.request_bytes = 63 * DC_MIB)) \
    X(verified_files_shrink, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (VERIFIED, o->origin.block = o->claim.block = false, o->claim.request_bytes = DC_MIB)) \
    X(unverified_files_shrink, clone, REST, Failed, "ClaimTooSmall", \
      (o->origin.block = o->claim.block = false, o->claim.request_bytes = DC_MIB)) \
    X(verified_device_shrinks, clone, REST, Failed, "ClaimTooSmall", \
      (VERIFIED, o->claim.request_bytes = DC_MIB)) \
    X(verified_takes_no_snapshot, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", (VERIFIED, USED)) \
    X(verified_provisions_first, pod_copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", (VERIFIED, USED)) \
    X(verified_unused, pod_copy, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", VERIFIED) \
    X(verified_waits, copied, REST, Provisioning, "CloneSourceInUse", (VERIFIED, USED)) \
    X(verified_begins, copied, RECORD_FILL, NONE, "", VERIFIED) \
    X(verified_disturbed, copying, CANCEL_FILL, Pending, "CloneSourceInUse", (VERIFIED, USED)) \
    X(verified_source_gone, copied, DELETE_TEMPORARY_PVC, Pending, "CloneSourceGone", \
      (VERIFIED, USED, o->origin.ready = false, o->temporary_pvc.node = "node-1")) \
    X(source_gone_without_node, copied, DELETE_TEMPORARY_PVC, Pending, "CloneSourceGone", \
      (o->origin.ready = false, o->temporary_pvc.generation = 1)) \
    X(early_without_duplicate, provisioned_first, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", \
      o->copy_source.exists = o->copy_source.ready = false) \
    X(early_used_again, provisioned_first, DELETE_COPY_SOURCE, Provisioning, "CloneSourceInUse", USED) \
    X(paused_worker_gets_dry_run, provisioned_first, DRY_RUN_WORKER, Provisioning, "Provisioning", \
      (USED, o->worker.needs_dry_run = true)) \
    X(paused_agent_needs_no_dry_run, copied, REST, Provisioning, "CloneSourceInUse", \
      (VERIFIED, USED, o->worker.needs_dry_run = true)) \
    X(early_duplicate_outdated, provisioned_first, DELETE_COPY_SOURCE, NONE, "", o->copy_source.is_outdated = true) \
    X(early_device, provisioned_first, CLONE_DEVICE, Provisioning, "CloningDevice", \
      o->copy_source.device = DC_DEVICE_CLONE_CREATE) \
    X(early_device_refused, provisioned_first, DELETE_COPY_SOURCE, Provisioning, "CloneFallback", \
      (o->copy_source.device = DC_DEVICE_CLONE_REFUSED, o->copy_source.problem = "no clones")) \
    X(early_device_refused_in_stop, provisioned_first, RECORD_FILL, Provisioning, "DeviceShared", \
      (o->copy_source.device = DC_DEVICE_CLONE_REFUSED, o->copy_source.problem = "no clones", o->origin.is_fenced = true)) \
    X(early_begins, provisioned_first, RECORD_FILL, NONE, "", ) \
    X(copied, copied, RECORD_FILL, NONE, "", ) \
    X(copy_apart, copied, REST, Filling, "CloneSourceElsewhere", \
      (o->agents.suitable_node = "", o->agents.volume_only_node = "node-1")) \
    X(copy_apart_exported, copied, RECORD_FILL, NONE, "", \
      (o->agents.suitable_node = "", o->agents.volume_only_node = "node-1", \
       o->agents.source_node = "node-2")) \
    X(second_agent_starts, served, START_FILL, Filling, "Filling", o->fill.state = DC_FILL_UNKNOWN) \
    X(second_agent_runs, served, REST, Filling, "Filling", ) \
    X(second_agent_done, served, END_SECOND_AGENT, Rebinding, "Filled", o->fill.state = DC_FILL_SUCCEEDED) \
    X(second_agent_ended, served, RECORD_DONE, Rebinding, "Filled", \
      (o->fill.state = DC_FILL_SUCCEEDED, o->second_agent.has_ended = true)) \
    X(second_agent_failed, served, END_SECOND_AGENT, NONE, "", o->fill.state = DC_FILL_FAILED) \
    X(second_agent_again, served, RECORD_FILL, Filling, "Unavailable", \
      (o->fill.state = DC_FILL_FAILED, o->fill.retryable = o->second_agent.has_ended = true, \
       o->fill.reason = "Unavailable", o->fill.message = "no route")) \
    X(second_agent_cancelled, served, RECORD_FILL, NONE, "", o->fill.state = DC_FILL_CANCELLED) \
    X(second_agent_no_agent, served, REST, Filling, "AgentLost", \
      (o->fill.state = DC_FILL_UNKNOWN, o->second_agent.agent = false)) \
    X(second_agent_gone, served, REST, Filling, "AgentLost", \
      (o->fill.state = DC_FILL_UNKNOWN, o->second_agent.agent = false, o->second_agent.gone = true, \
       o->agents.source_node = "")) \
    X(second_agent_moves, served, RECORD_FILL, NONE, "", \
      (o->fill.state = DC_FILL_UNKNOWN, o->second_agent.agent = false, o->second_agent.gone = true)) \
    X(second_agent_end_no_agent, served, REST, Rebinding, "AgentLost", \
      (o->fill.state = DC_FILL_SUCCEEDED, o->second_agent.agent = false)) \
    X(second_agent_end_gone, served, RECORD_DONE, Rebinding, "Filled", \
      (o->fill.state = DC_FILL_SUCCEEDED, o->second_agent.agent = false, o->second_agent.gone = true)) \
    X(second_agent_end_lost, served, REST, Rebinding, "AgentUnreachable", \
      (o->fill.state = DC_FILL_SUCCEEDED, o->second_agent.contact_failures = 1, o->second_agent.at_ms = AT_MS, \
       o->second_agent.message = "no route")) \
    X(second_agent_end_tried, served, END_SECOND_AGENT, Rebinding, "AgentUnreachable", \
      (o->fill.state = DC_FILL_SUCCEEDED, o->second_agent.contact_failures = 1, o->second_agent.message = "no route")) \
    X(second_agent_deleted, served, CANCEL_FILL, Failed, "ClaimDeleted", o->claim.deleting = true) \
    X(second_agent_deleted_next, served, END_SECOND_AGENT, Failed, "ClaimDeleted", \
      (o->claim.deleting = true, o->fill.state = DC_FILL_CANCELLED)) \
    X(second_agent_deleted_last, served, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", \
      (o->claim.deleting = true, o->fill.state = DC_FILL_CANCELLED, o->second_agent.has_ended = true)) \
    X(second_agent_deleted_done, served, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", \
      (o->claim.deleting = true, o->fill.state = DC_FILL_SUCCEEDED, \
       o->temporary_pvc.populated = "none asked")) \
    X(second_agent_rebind, served, REBIND, Rebinding, "Rebinding", o->temporary_pvc.populated = "none asked") \
    X(second_agent_node_gone, served, END_SECOND_AGENT, Pending, "NodeGone", \
      (o->fill.state = DC_FILL_UNKNOWN, o->agents.on_fill_node = false, \
       o->agents.fill_node_gone = true)) \
    X(second_agent_node_moves, served, DELETE_TEMPORARY_PVC, Pending, "NodeGone", \
      (o->fill.state = DC_FILL_UNKNOWN, o->agents.on_fill_node = false, o->second_agent.has_ended = true, \
       o->agents.fill_node_gone = true, o->agents.suitable_node = "", \
       o->agents.volume_only_node = "node-3")) \
    X(copy_starts, copying, START_FILL, Filling, "Filling", o->fill.state = DC_FILL_UNKNOWN) \
    X(copy_runs, copying, REST, Filling, "Filling", ) \
    X(copy_gone, copying, CANCEL_FILL, Pending, "CloneSourceGone", o->origin.exists = false) \
    X(copy_unbound, copying, CANCEL_FILL, Pending, "CloneSourceGone", o->origin.ready = false) \
    X(copy_other, copying, CANCEL_FILL, Pending, "CloneSourceGone", o->origin.volume = "v-9") \
    X(copy_used, copying, CANCEL_FILL, Pending, "CloneSourceInUse", \
      o->origin.user = "pod web-0") \
    X(copy_used_before, copied, DELETE_TEMPORARY_PVC, Pending, "CloneSourceInUse", \
      o->origin.user = "pod web-0") \
    X(copy_used_too_late, copying, RECORD_DONE, Rebinding, "Filled", \
      (o->origin.user = "pod web-0", o->fill.state = DC_FILL_SUCCEEDED)) \
    X(copy_revoked, copying, REST, Rebinding, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.granted = false)) \
    X(copy_done, copying, REBIND, Rebinding, "Rebinding", o->temporary_pvc.populated = "none asked") \
    X(cloned, cloned, RECORD_DONE, Rebinding, "Cloned", ) \
    X(revoked, cloned, DELETE_SNAPSHOT, Rebinding, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.granted = false)) \
    X(revoked_let_go, cloned, REST, Rebinding, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.granted = o->shared_snapshot.exists = false)) \
    X(revoked_shared, cloned, REST, Rebinding, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.granted = false, o->shared_snapshot.shared = true)) \
    X(revoked_pod, duplicated, DELETE_WORKER, Rebinding, "WaitingForWorker", \
      (o->temporary_pvc.populated = "none asked", o->origin.granted = false)) \
    X(revoked_no_pod, duplicated, DELETE_COPY_SOURCE, Rebinding, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.granted = false, \
       o->worker.state = DC_WORKER_NONE)) \
    X(revoked_midway, copying, CANCEL_FILL, Pending, "CloneNotGranted", \
      o->origin.granted = false) \
    X(revoked_midway_pod, duplicated, DELETE_WORKER, Pending, "CloneNotGranted", \
      o->origin.granted = false) \
    X(revoked_pending, copied, DELETE_TEMPORARY_PVC, Pending, "CloneNotGranted", \
      (o->temporary_pvc.phase = DC_TEMPORARY_PVC_PENDING, o->volume.exists = o->origin.granted = false)) \
    X(revoked_copied, copying, RECORD_DONE, Rebinding, "Filled", \
      (o->fill.state = DC_FILL_SUCCEEDED, o->origin.granted = false)) \
    X(revoked_midway_kind, copying, REST, Filling, "Filling", \
      o->origin.granted = o->origin.grants_known = false) \
    X(revoked_before, handed, DELETE_SNAPSHOT, Pending, "CloneNotGranted", \
      o->origin.granted = false) \
    X(revoked_before_copy_source, copy_source, DELETE_COPY_SOURCE, Pending, "CloneNotGranted", \
      (o->origin.granted = false, o->copy_source.exists = true)) \
    X(gone_before, handed, DELETE_SNAPSHOT, Pending, "CloneSourceNotFound", \
      o->origin.exists = false) \
    X(again, cloned, DELETE_TEMPORARY_PVC, Pending, "CloneSourceGone", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "g-2")) \
    X(again_revoked, cloned, DELETE_TEMPORARY_PVC, Pending, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "g-2", o->origin.granted = false)) \
    X(again_copied, copying, DELETE_TEMPORARY_PVC, Pending, "CloneSourceGone", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "g-2")) \
    X(again_copying, copying, CANCEL_FILL, Pending, "CloneSourceGone", o->origin.uid = "g-2") \
    X(again_pod, duplicated, DELETE_WORKER, Pending, "CloneSourceGone", o->origin.uid = "g-2") \
    X(again_given, cloned, REST, Rebinding, "Rebinding", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "g-2", o->volume.claim_uid = "u-1")) \
    X(of_unknown, cloned, DELETE_TEMPORARY_PVC, Pending, "CloneSourceGone", o->temporary_pvc.origin = "") \
    X(gone_covered, cloned, REBIND, Rebinding, "Rebinding", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "", o->origin.exists = false)) \
    X(gone_uncovered, cloned, DELETE_TEMPORARY_PVC, Pending, "CloneSourceGone", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "", \
       o->origin.exists = o->origin.was_granted_before = false)) \
    X(gone_revoked, cloned, DELETE_TEMPORARY_PVC, Pending, "CloneNotGranted", \
      (o->temporary_pvc.populated = "none asked", o->origin.uid = "", \
       o->origin.granted = o->origin.exists = o->origin.was_granted_before = false)) \
    X(edited, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", \
      (o->temporary_pvc.populated = "none asked", o->source.generation = 2)) \
    X(edited_handed, handed, DELETE_SNAPSHOT, Provisioning, "StartingOver", \
      o->shared_snapshot.is_outdated = true) \
    X(edited_handed_shared, handed, REST, Provisioning, "StartingOver", \
      o->shared_snapshot.is_outdated = o->shared_snapshot.shared = true) \
    X(edited_copy_source, copy_source, DELETE_COPY_SOURCE, Provisioning, "StartingOver", \
      o->copy_source.exists = o->copy_source.ready = o->copy_source.is_outdated = true) \
    X(rebind, cloned, REBIND, Rebinding, "Rebinding", o->temporary_pvc.populated = "none asked") \
    X(discarded, cloned, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", \
      (o->claim.deleting = true, o->temporary_pvc.node = "node-1")) \
    X(over, over, FORGET, NONE, "", ) \
    X(late_copy_source, over, DELETE_COPY_SOURCE, NONE, "", o->copy_source.exists = true) \
    X(late_snapshot, over, DELETE_SNAPSHOT, NONE, "", o->shared_snapshot.exists = true) \
    X(drop, gone, DELETE_SNAPSHOT, Failed, "ClaimDeleted", ) \
    X(drop_shared, gone, DROP_FINALIZER, Failed, "ClaimDeleted", o->shared_snapshot.shared = true) \
    X(drop_taken, gone, REST, Failed, "ClaimDeleted", o->shared_snapshot.taking = true) \
    X(drop_wait, gone, REST, Failed, "ClaimDeleted", o->shared_snapshot.deleting = true) \
    X(not_ready_why, snapshot, REST, Pending, "SnapshotNotReady", \
      (o->origin.ready = false, o->origin.problem = "full")) \
    X(no_kinds_for_claim, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.snapshots_known = false) \
    X(consumer_there, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      (o->class.wait_for_consumer = o->origin.on_selected = true, \
       o->claim.selected_node = "node-1")) \
    X(pinned, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.requested_strategy = DC_STRATEGY_CSI) \
    X(immediate_there, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      (o->class.wait_for_consumer = o->claim.immediate = true, o->origin.node = "node-2")) \
    X(immediate_elsewhere, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      (o->class.wait_for_consumer = o->claim.immediate = o->agents.new_elsewhere = true, \
       o->origin.node = o->agents.source_node = "node-2")) \
    X(immediate_no_node, clone, REST, Pending, "NoNode", \
      (o->class.wait_for_consumer = o->claim.immediate = true, o->agents.new_node = "")) \
    X(device_clone, duplicate_pv, CLONE_DEVICE, Provisioning, "CloningDevice", \
      o->copy_source.device = DC_DEVICE_CLONE_CREATE) \
    X(device_awaited, duplicate_pv, REST, Provisioning, "CloningDevice", \
      o->copy_source.device = DC_DEVICE_CLONE_WAIT) \
    X(device_cloned, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->copy_source.device = DC_DEVICE_CLONE_READY) \
    X(device_refused, duplicate_pv, DELETE_COPY_SOURCE, Provisioning, "CloneFallback", \
      o->copy_source.device = DC_DEVICE_CLONE_REFUSED) \
    X(device_shared, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "DeviceShared", \
      (o->copy_source.device = DC_DEVICE_CLONE_REFUSED, o->origin.refused = DC_REFUSED_READER)) \
    X(journal_skipped, duplicated, DELETE_WORKER, Pending, "JournalNotReplayed", \
      (o->origin.skips_journal = true, o->origin.driver = "csi.other")) \
    X(journal_replayed, duplicated, REST, Filling, "Filling", \
      o->origin.skips_journal = o->temporary_pvc.replays_journal = true) \
    X(journal_with_group, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.skips_journal = o->worker.sets_fs_group = true) \
    X(journal_without_group, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->origin.skips_journal = true) \
    X(half_going, handed, REST, Provisioning, "Snapshotting", \
      (o->shared_snapshot.complete = false, o->shared_snapshot.deleting = true)) \
    X(chosen_counts, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      (o->class.wait_for_consumer = o->claim.immediate = o->origin.on_selected = true, \
       o->claim.selected_node = "node-1", o->origin.node = "node-2")) \
    X(chosen_for_nothing, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", \
      o->claim.selected_node = "node-2") \
    X(ready_and_busy, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", \
      o->shared_snapshot.busy = true) \
    X(dropped, gone, DROP_FINALIZER, Failed, "ClaimDeleted", o->shared_snapshot.exists = false) \
    X(without_csi, clone, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_CSI; o->origin.driver = "") \
    X(other_fs, clone, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_CSI; o->origin.other_fs = true) \
    X(other_keys, clone, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_CSI; o->origin.other_keys = true) \
    X(lazy, cloned, RECORD_FILL, NONE, "", LAZY) \
    X(lazy_attaches, cloned, ATTACH, Filling, "Attaching", LAZY; o->temporary_pvc.node = "node-1") \
    X(lazy_complete, cloned, RECORD_DONE, Rebinding, "Cloned", LAZY; o->attachment.node = o->temporary_pvc.node = "node-1"; o->attachment.exists = o->attachment.attached = true) \
    X(lazy_retried, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", LAZY; o->claim.retry = "2"; o->writer.given_up = true) \
    X(lazy_node_gone, cloned, RECORD_FILL, NONE, "", LAZY; o->temporary_pvc.node = "node-2"; o->agents.fill_node_gone = true) \
    X(lazy_no_node, cloned, REST, Filling, "NoNode", LAZY; o->agents.suitable_node = "") \
    X(lazy_stranded, cloned, DELETE_TEMPORARY_PVC, Pending, "NodeGone", LAZY; o->agents.suitable_node = ""; o->agents.stranded = true) \
    X(journal_not_needed, duplicated, RECORD_DONE, Rebinding, "Filled", o->origin.skips_journal = true; o->fill.state = DC_FILL_SUCCEEDED) \
    X(two_pods_done, duplicated, REBIND, Rebinding, "Rebinding", o->temporary_pvc.route.writer = DC_WRITER_TWO_WORKERS; o->temporary_pvc.populated = "x"; o->worker.state = DC_WORKER_NONE; o->volume.attached = true) \
    X(scratch_stranded, duplicated, DELETE_WORKER, Pending, "NodeGone", o->copy_source.stranded = true) \
    X(selected_node_deleted, clone, STRIP_NODE, Pending, "NodeGone", o->class.wait_for_consumer = o->agents.selected_node_gone = true; o->claim.selected_node = "node-9") \
    X(one_directory, clone, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_CSI; o->class.directory_per_namespace = true) \
    X(tenant_of_other, snapshot, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_CSI; o->class.per_tenant = true; o->origin.ns = "other") \
    X(tenant_of_claim, clone, REST, Failed, "CloneRefused", o->origin.requested_strategy = DC_STRATEGY_CSI; o->class.per_tenant = true; o->origin.ns = o->claim.ns) \
    X(tenant_of_snapshot, snapshot, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->class.per_tenant = true; o->origin.ns = o->claim.ns) \
    X(tenant_of_volume, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->class.per_tenant = o->origin.by_volume = true; o->origin.ns = o->claim.ns) \
    X(tenant_copy_source, copy_source, CREATE_PROXY, Provisioning, "Provisioning", o->proxy.state = DC_PROXY_MISSING) \
    X(encrypted_larger, clone, REST, Failed, "CloneRefused", o->class.header_bytes = 1; o->origin.requested_strategy = DC_STRATEGY_CSI; o->class.clone_tail = DC_CLONE_TAIL_NOISE; o->origin.bytes = o->claim.request_bytes - 1) \
    X(unknown_tail_pinned, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->origin.requested_strategy = DC_STRATEGY_CSI; o->class.clone_tail = DC_CLONE_TAIL_UNKNOWN; o->origin.bytes = o->claim.request_bytes - 1) \
    X(unknown_tail, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", LARGER) \
    X(tail_by_pod, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", LARGER; o->class.direct = false; o->worker.has_template = true) \
    X(tail_without_writer, handed, REST, Pending, "DriverNotDirect", LARGER; o->class.direct = false) \
    X(tail_without_size, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", LARGER; o->origin.bytes = 0) \
    X(tail_refused, copying, DELETE_TEMPORARY_PVC, Provisioning, "CloneFallback", o->temporary_pvc.strategy = DC_STRATEGY_CSI; o->fill.state = DC_FILL_FAILED; o->fill.reason = "Unsupported"; o->fill.message = "it has data") \
    X(tail_copied, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", LARGER; o->origin.refused = DC_REFUSED_ZEROING) \
    X(encrypted_alike, handed, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->class.header_bytes = 1; o->class.clone_tail = DC_CLONE_TAIL_NOISE; o->origin.bytes = o->claim.request_bytes) \
    X(encrypted_copy, copy, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->class.header_bytes = 1; o->origin.bytes = o->claim.request_bytes; o->claim.block = true; o->origin.requested_strategy = DC_STRATEGY_COPY) \
    X(lossy, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->origin.lossy = o->origin.direct = true) \
    X(lossy_read_only, clone, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->origin.lossy = o->origin.offers_view = o->claim.read_only = true) \
    X(lossy_exact_clone, clone, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", o->origin.lossy = o->origin.by_volume = true) \
    X(lossy_snapshot, snapshot, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.lossy = true) \
    X(untested_pvc_needs_reader, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", NO_AGENTS; o->origin.unaccepted_loss = "x") \
    X(lossy_used, clone, REST, Pending, "CloneSourceInUse", USED; o->origin.lossy = true) \
    X(unrestorable_used, clone, REST, Pending, "CloneSourceInUse", USED; o->origin.unrestorable = true) \
    X(view_of_used, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", USED; o->origin.lossy = o->origin.offers_view = true) \
    X(view_copied, snapshot, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->copy_source.class = "slow"; o->origin.lossy = o->origin.offers_view = true) \
    X(view_exported, snapshot, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.lossy = o->origin.offers_view = o->origin.becomes_view = true) \
    X(view_as_source, handed, DELETE_SNAPSHOT, Failed, "CloneRefused", o->origin.is_broken_view = true) \
    X(view_unprotected, cloned, REST, Provisioning, "Provisioning", o->view.exists = o->view.has_source = true) \
    X(view_protected, cloned, RECORD_DONE, Rebinding, "Cloned", o->view.exists = o->view.has_source = o->view.is_protected = true) \
    X(view_broken, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->view.exists = true; o->temporary_pvc.populated = "x") \
    X(view_broken_in_copy, copying, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->view.exists = true; o->fill.state = DC_FILL_SUCCEEDED) \
    X(view_broken_after_copy, copied, REBIND, Rebinding, "Rebinding", o->view.exists = true; o->temporary_pvc.populated = "x") \
    X(view_broken_after_rebind, cloned, REST, Rebinding, "Rebinding", o->view.exists = true; o->volume.claim_uid = o->claim.uid) \
    X(loss_reported, over, DROP_FINALIZER, Succeeded, "Populated", o->claim.finalizer = true; o->volume.not_preserved = "the storage does not preserve owners") \
    X(lossy_pinned, clone, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.lossy = true; o->origin.requested_strategy = DC_STRATEGY_CSI) \
    X(static_copy, duplicate_pv, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->class.is_static = true; o->class.fillable_volume = "disk-7") \
    X(volume_begin, clone, CREATE_DUPLICATE_PV, Provisioning, "Provisioning", o->origin.by_volume = true; o->origin.snapshots_known = false) \
    X(volume_ready, by_volume, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->copy_source.device = DC_DEVICE_CLONE_REFUSED) \
    X(volume_going, by_volume, REST, NONE, "", o->copy_source.deleting = true) \
    X(volume_other, by_volume, DELETE_COPY_SOURCE, NONE, "", o->copy_source.duplicate_pv_of = "other") \
    X(idle_source_is_snapshotted, no_duplicates, SHARE_SNAPSHOT, Provisioning, "Snapshotting", ) \
    X(pod_without_attachment_reads_snapshot, no_duplicates, SHARE_SNAPSHOT, Provisioning, "Snapshotting", NO_AGENTS; o->origin.attaches = false) \
    X(agent_without_attachment_reads_source, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->origin.attaches = false; o->origin.lacks_read_fence = true) \
    X(scratch_replaces_duplicate, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", RESTORED) \
    X(terminating_scratch_is_not_read, no_duplicates, SHARE_SNAPSHOT, Provisioning, "Snapshotting", RESTORED; o->copy_source.deleting = true) \
    X(forbidden_duplicate_is_dropped, no_duplicates, DELETE_COPY_SOURCE, NONE, "", RESTORED; o->copy_source.duplicate_pv_of = "v-0") \
    X(thick_source_is_attached, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", THICK) \
    X(source_is_attached_without_template, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->worker.has_template = false) \
    X(source_is_attached_after_refusal, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(attaching_drops_scratch, no_duplicates, DELETE_COPY_SOURCE, NONE, "", THICK; RESTORED) \
    X(used_source_is_not_attached, no_duplicates, REST, Pending, "CloneSourceInUse", THICK; USED) \
    X(exact_attachment_provisions_first, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", THICK; USED; VERIFIED) \
    X(thick_without_agent_needs_reader, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", THICK; NO_AGENTS) \
    X(thick_without_policy_needs_reader, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", THICK; USED; VERIFIED; o->origin.lacks_read_fence = true) \
    X(no_scratch_class_needs_reader, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", NO_AGENTS; o->copy_source.class = "") \
    X(inexact_scratch_needs_reader, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", NO_AGENTS; VERIFIED; o->origin.has_exact_scratch = false) \
    X(inexact_scratch_serves_plain_copy, no_duplicates, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.has_exact_scratch = false) \
    X(blocked_scratch_needs_reader, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", NO_AGENTS; o->copy_source.is_blocked = true) \
    X(failed_restore_falls_back_to_source, no_duplicates, DELETE_COPY_SOURCE, Provisioning, "CloneFallback", SNAPPED; FAILING; o->copy_source.exists = true) \
    X(failed_restore_falls_back_to_reader, no_duplicates, DELETE_COPY_SOURCE, Provisioning, "CloneFallback", SNAPPED; FAILING; NO_AGENTS; o->copy_source.exists = true) \
    X(failed_restore_awaits_unused_source, no_duplicates, REST, Provisioning, "CloneSourceInUse", SNAPPED; FAILING; USED; o->copy_source.exists = true) \
    X(exact_snapshot_provisions_first, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", VERIFIED) \
    X(exact_drops_old_scratch, no_duplicates, DELETE_COPY_SOURCE, NONE, "", VERIFIED; RESTORED) \
    X(exact_drops_old_snapshot, no_duplicates, DELETE_SNAPSHOT, NONE, "", VERIFIED; SNAPPED) \
    X(exact_takes_snapshot, snapshot_due, SHARE_SNAPSHOT, Provisioning, "Snapshotting", ) \
    X(exact_snapshot_awaits_stop, snapshot_due, REST, Provisioning, "CloneSourceInUse", USED) \
    X(exact_snapshot_is_discarded_on_use, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "CloneSourceInUse", USED; SNAPPED) \
    X(exact_restores_beside_target, snapshot_due, CREATE_COPY_SOURCE, Provisioning, "Restoring", SNAPPED; o->temporary_pvc.selected_node = "node-2") \
    X(exact_scratch_is_copied, snapshot_due, RECORD_FILL, NONE, "", RESTORED) \
    X(exact_scratch_is_terminating, snapshot_due, SHARE_SNAPSHOT, Provisioning, "Snapshotting", RESTORED; o->copy_source.deleting = true) \
    X(exact_scratch_is_foreign, snapshot_due, RETURN_VOLUME, Provisioning, "VolumeNotNew", o->copy_source.exists = o->copy_source.foreign = true) \
    X(exact_scratch_is_returned, snapshot_due, DELETE_COPY_SOURCE, Provisioning, "VolumeNotNew", o->copy_source.exists = o->copy_source.returned = true) \
    X(exact_scratch_is_discarded_on_use, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "CloneSourceInUse", RESTORED; USED; o->temporary_pvc.generation = 1) \
    X(exact_loses_snapshots, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "StartingOver", THICK; NO_AGENTS) \
    X(exact_changes_to_agent, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "StartingOver", THICK; o->origin.attaches = false) \
    X(exact_changes_to_attachment, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(exact_expects_forbidden_duplicate, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->copy_source.is_deferred = false) \
    X(exact_attachment_awaits_stop, copied, REST, Provisioning, "CloneSourceInUse", forbid_duplicates(o); VERIFIED; USED; SNAPPED) \
    X(failed_snapshot_falls_back_to_duplicate, handed, DELETE_SNAPSHOT, Provisioning, "CloneFallback", NO_AGENTS; FAILING; o->shared_snapshot.ready = false) \
    X(failed_restore_needs_no_lock_elsewhere, copy, DELETE_COPY_SOURCE, Provisioning, "CloneFallback", SNAPPED; FAILING; o->copy_source.exists = o->copy_source.awaits_binding = o->copy_source.other_class = true) \
    X(exact_scratch_ignores_proxy_of_target, snapshot_due, CREATE_COPY_SOURCE, Provisioning, "Restoring", SNAPPED; o->proxy.state = DC_PROXY_PENDING) \
    X(exact_restores_away_from_target, snapshot_due, CREATE_COPY_SOURCE, Provisioning, "Restoring", SNAPPED; o->temporary_pvc.selected_node = "node-2"; o->temporary_pvc.route.writer = DC_WRITER_TWO_WORKERS) \
    X(exact_changes_to_reader_without_agent, snapshot_due, DELETE_TEMPORARY_PVC, Pending, "StartingOver", NO_AGENTS; o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(exact_keeps_snapshot_without_attachments, snapshot_due, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.attaches = false; o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(untested_source_is_not_attached, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", THICK; o->origin.is_untested = true) \
    X(untested_source_is_snapshotted, no_duplicates, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->origin.is_untested = true) \
    X(reader_drops_scratch, no_duplicates, DELETE_COPY_SOURCE, NONE, "", THICK; NO_AGENTS; RESTORED) \
    X(reader_needs_template, no_duplicates, REST, Pending, "DriverNotDirect", THICK; NO_AGENTS; o->worker.has_template = false) \
    X(reader_awaits_unused_source, no_duplicates, REST, Pending, "CloneSourceInUse", THICK; NO_AGENTS; USED) \
    X(reader_serves_static_volume, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", THICK; NO_AGENTS; o->class.is_static = true; o->class.fillable_volume = "disk-7") \
    X(reader_follows_refused_snapshot, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", NO_AGENTS; o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(exact_reader_follows_refused_snapshot, no_duplicates, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", NO_AGENTS; VERIFIED; USED; o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(used_source_is_snapshotted_again, no_duplicates, SHARE_SNAPSHOT, Provisioning, "Snapshotting", NO_AGENTS; USED; o->origin.refused = DC_REFUSED_SNAPSHOT) \
    X(source_is_locked, lock_due, LOCK_SOURCE, Filling, "Attaching", ) \
    X(lock_of_another_reader, lock_due, REST, Filling, "Attaching", LOCK(BUSY)) \
    X(lock_is_attaching, lock_due, REST, Filling, "Attaching", LOCK(ATTACHING)) \
    X(lock_fails_to_attach, lock_due, REST, Filling, "AttachFailed", LOCK(ATTACHING); o->read_lock.error = "no") \
    X(lock_is_attached, lock_due, START_FILL, Filling, "Filling", LOCK(ATTACHED)) \
    X(lock_for_another_node, lock_due, UNLOCK_SOURCE, Filling, "WaitingForDetach", LOCK(MISPLACED)) \
    X(lock_is_releasing, lock_due, REST, Filling, "WaitingForDetach", LOCK(RELEASING)) \
    X(lock_fails_to_detach, lock_due, REST, Filling, "DetachFailed", LOCK(RELEASING); o->read_lock.error = "no") \
    X(lock_loses_policy, lock_due, CANCEL_FILL, Pending, "StartingOver", LOCK(ATTACHED); o->origin.lacks_read_fence = true) \
    X(policy_is_not_needed, lock_due, START_FILL, Filling, "Filling", o->read_lock.needed = false; o->origin.lacks_read_fence = true) \
    X(lock_ends_before_rebind, lock_due, UNLOCK_SOURCE, Filling, "WaitingForDetach", LOCK(ATTACHED); o->temporary_pvc.populated = "x") \
    X(lock_ends_on_failure, lock_due, UNLOCK_SOURCE, Filling, "WaitingForDetach", LOCK(ATTACHED); o->temporary_pvc.failed_reason = "Corrupt") \
    X(lock_without_attempt, lock_due, UNLOCK_SOURCE, Filling, "WaitingForDetach", LOCK(ATTACHED); o->temporary_pvc.ours = false) \
    X(lock_without_fill, copied, UNLOCK_SOURCE, Filling, "WaitingForDetach", LOCK(MISPLACED)) \
    X(lock_without_agent, duplicated, UNLOCK_SOURCE, Filling, "WaitingForDetach", LOCK(MISPLACED)) \
    X(lock_ends_after_cancellation, lock_due, UNLOCK_SOURCE, Failed, "ClaimDeleted", LOCK(ATTACHED); o->claim.deleting = true; o->fill.state = DC_FILL_CANCELLED) \
    X(lock_outlasts_silent_agent, lock_due, REST, Failed, "ClaimDeleted", LOCK(ATTACHED); o->claim.deleting = o->writer.unreachable = o->writer.has_other_node = true; o->fill.contact_failures = 17; o->fill.at_ms = o->now_ms; o->temporary_pvc.route.storage = DC_STORAGE_PRIVATE) \
    X(lock_of_deleted_claim, gone, UNLOCK_SOURCE, Failed, "ClaimDeleted", LOCK(MISPLACED))
/* clang-format on */

CASES(PLAN_CHANGE)
static const struct plan_case cases[] = {CASES(PLAN_ROW)};

TEST(clone_decisions_match_the_golden_file)
{
    plan_table("clone", cases, DC_LEN(cases));
}

TEST(a_clone_reports_its_strategy_and_the_reason)
{
    struct dc_observed o;
    struct dc_action a;

    at_handed(&o);
    dc_plan_next(&o, &a);
    assert_int_equal(a.strategy, DC_STRATEGY_CSI);
    assert_string_equal(a.why, "both volumes use the same CSI driver, which supports cloning");
    at_copy(&o);
    dc_plan_next(&o, &a);
    assert_int_equal(a.strategy, DC_STRATEGY_COPY);
    assert_string_equal(a.why, "the source has a different volumeMode");
    at_clone(&o);
    o.origin.requested_strategy = DC_STRATEGY_COPY;
    dc_plan_next(&o, &a);
    assert_int_equal(a.strategy, DC_STRATEGY_COPY);
    assert_string_equal(a.why, "spec.strategy requests it");
}

TEST(a_denied_clone_does_not_reveal_whether_its_source_exists)
{
    struct dc_observed o;
    struct dc_action there, absent;

    at_clone(&o);
    o.origin.granted = false;
    dc_plan_next(&o, &there);
    o.origin.exists = o.origin.ready = false;
    dc_plan_next(&o, &absent);
    assert_string_equal(there.report.message, absent.report.message);
    assert_int_equal(there.kind, absent.kind);
}

/* The pod may be gone before the attempt is, and its snapshot must not be read then. */
TEST(use_of_source_is_recorded)
{
    struct dc_observed observed, *o = &observed;
    struct dc_action a;

    at_snapshot_due(o);
    USED;
    SNAPPED;
    dc_plan_next(o, &a);
    assert_true(a.gives_up);
}

TEST(a_paused_copy_is_prepared_only_after_its_dry_run)
{
    struct dc_plan_memory m = {.stall = &(struct dc_stall){0},
                               .cache_trouble = &(struct dc_cache_trouble){0},
                               .rejected_action = DC_ACT_DRY_RUN_WORKER};
    struct dc_observed observed, *o = &observed;

    at_provisioned_first(o);
    USED;
    assert_int_equal(dc_plan_claim(o, &m).action.report.preparation, DC_AWAITS_SOURCE);
    o->worker.needs_dry_run = true;
    assert_int_equal(dc_plan_claim(o, &m).action.report.preparation, DC_PREPARATION_NONE);
    m.rejection = "exceeded quota";
    assert_int_equal(dc_plan_claim(o, &m).action.report.preparation, DC_PREPARATION_NONE);
    m.rejection = "violates PodSecurity";
    assert_int_equal(dc_plan_claim(o, &m).action.report.preparation, DC_DRY_RUN_REJECTED);
}
