// SPDX-License-Identifier: Apache-2.0
/* cdi_writers.c - scenarios of a DataVolume that clones a PVC while a pod writes to it. */
#include <string.h>

#include "runtime/names.h"
#include "sim/cdi.h"

static bool waits_for_writer(const json_t *dv)
{
    return has_condition(dv, "Running", "False/CloneSourceInUse", "pod writer-disk");
}

/* A writer's data is consistent only after it has exited. */
static void stop_writer(const json_t *pod, const json_t *claim, const char *content)
{
    sim_set_content(claim, content);
    sim_delete(pod);
    sim_await(!sim_latest(pod));
}

static void expect_clone(const json_t *dv, const char *content)
{
    sim_await(has_phase(dv, "Succeeded"));
    assert_string_equal(sim_content(claim_of(dv)), content);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NULL) == 0);
}

/*
 * A plain Clone does not wait. No DataVolume may share its snapshot, not even one that was
 * waiting for a consumer.
 */
static void clone_waits_for_a_writer(void)
{
    const json_t *disk = claim_of(prepare_disk("torn"));
    const json_t *late = create_datavolume("late", OF_DISK, BLOCK ", storageClassName: late");

    sim_await(has_phase(late, "PendingPopulation"));
    const json_t *pod = create_writer("disk");
    sim_settle();
    const json_t *dv = create_datavolume("copy", OF_DISK, BLOCK);
    sim_within(PROMPTLY, waits_for_writer(dv));
    await_event(dv, "CloneSourceInUse");
    const json_t *plain = sim_create(
        "{kind: Clone, metadata: {namespace: " NS
        ", name: plain}, spec: {source: {kind: PersistentVolumeClaim, name: disk}}}\n---\n"
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS
        ", name: plain}, spec: {" SIZED ", dataSourceRef: {apiGroup: " DC_KUBE_GROUP
        ", kind: Clone, name: plain}}}");
    sim_await(has_phase(plain, "Bound"));
    assert_true(holds_content(plain, "torn"));
    sim_patch(claim_of(late),
              "{metadata: {annotations: {" DC_ANNOTATION_SELECTED_NODE ": node-1}}}");
    sim_await(waits_for_writer(late));
    stop_writer(pod, disk, "whole");
    expect_clone(dv, "whole");
    expect_clone(late, "whole");
}

/* Returns the DataVolume "copy" once its snapshot is requested but not taken yet. */
static const json_t *begin_clone(void)
{
    prepare_disk("first");
    sim_pause(&sim_snapshotter, true);
    const json_t *dv = create_datavolume("copy", OF_DISK, BLOCK);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, HIDDEN) > 0 &&
              sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) > 0);
    return dv;
}

static void writer_starts_during_the_snapshot(void)
{
    const json_t *dv = begin_clone(), *disk = sim_get(DC_KUBE_PVC, NS, "disk");
    const json_t *pod = create_writer("disk");

    sim_set_content(disk, "torn");
    sim_await(waits_for_writer(dv));
    sim_pause(&sim_snapshotter, false);
    sim_settle();
    stop_writer(pod, disk, "whole");
    expect_clone(dv, "whole");
}

static void writer_starts_and_stops_unobserved(void)
{
    const json_t *dv = begin_clone(), *disk = sim_get(DC_KUBE_PVC, NS, "disk");

    sim_settle();
    sim_stop_controller();
    const json_t *pod = create_writer("disk");
    sim_set_content(disk, "torn");
    sim_pause(&sim_snapshotter, false);
    sim_settle();
    stop_writer(pod, disk, "whole");
    sim_start_controller(NULL);
    expect_clone(dv, "whole");
}

/*
 * The controller has not seen its own temporary PVC when the writer makes it discard the
 * snapshot.
 */
static bool loses_hidden_claim;

static bool lose_hidden_claim(const struct sim_request *request, struct sim_reply *ret)
{
    if (!loses_hidden_claim || request->verb != DC_KUBE_CREATE ||
        request->kind != DC_KUBE_PVC || strcmp(request->ns, HIDDEN) != 0)
        return false;
    loses_hidden_claim = false;
    sim_hold_watches(DC_KUBE_PVC, true);
    sim_pause(&sim_provisioner, true);
    (void)sim_send(request);
    *ret = sim_refusal(504, "Timeout", "the request may have been done");
    ret->delay_ms = 10 * SIM_SECOND;
    return true;
}

static void writer_starts_when_the_temporary_pvc_is_created(void)
{
    loses_hidden_claim = false;
    const json_t *dv = begin_clone(), *disk = sim_get(DC_KUBE_PVC, NS, "disk");

    sim_allow_faults(false);
    sim_settle();
    loses_hidden_claim = true;
    sim_pause(&sim_snapshotter, false);
    sim_await(!loses_hidden_claim);
    const json_t *pod = create_writer("disk");
    sim_run_for(20 * SIM_SECOND);
    sim_allow_faults(true);
    sim_hold_watches(DC_KUBE_PVC, false);
    sim_pause(&sim_provisioner, false);
    stop_writer(pod, disk, "first");
    expect_clone(dv, "first");
}

const struct sim_scenario writer_scenarios[] = {
    {SCENARIO(clone_waits_for_a_writer), .max_runs = 4},
    {SCENARIO(writer_starts_during_the_snapshot), .max_runs = 4},
    {SCENARIO(writer_starts_and_stops_unobserved), .max_runs = 4},
    {SCENARIO(writer_starts_when_the_temporary_pvc_is_created), .serve = lose_hidden_claim,
     .max_runs = 1},
    {0},
};
