// SPDX-License-Identifier: Apache-2.0
/* test_exports_plan.c - what an export waits for, when it is served, and how it ends. */
#include <string.h>

#include "base/num.h"
#include "exports/transfer/download.h"
#include "exports/transfer/push.h"
#include "lib/test.h"

struct world {
    struct dc_ex_observed volume;
    struct dc_ex_serving serving;
    struct dc_ex_pushing pushing;
    bool pushes;
};

/* An export that is served and can be read. */
static struct world served(void)
{
    return (struct world){.volume = {.now_s = 1000,
                                     .claim = "disk",
                                     .snapshot = "",
                                     .obstacle = "",
                                     .copy_trouble = "",
                                     .exists = true,
                                     .bound = true,
                                     .unsupported = "",
                                     .user = "",
                                     .node = "node-1",
                                     .generation = 3,
                                     .agents = "the decant-node DaemonSet",
                                     .choice = "",
                                     .agent_ready = true,
                                     .served = DC_EX_READABLE,
                                     .failure = "",
                                     .failure_text = ""},
                          .serving = {.expires_s = 8000,
                                      .url = "https://gateway",
                                      .secret = "export-1",
                                      .makes_token = true,
                                      .token = DC_EX_TOKEN_READY,
                                      .token_s = 1030},
                          .pushing = {.expires_s = DC_EX_NEVER}};
}

static struct world fresh(void)
{
    struct world o = served();

    o.volume.node = "";
    o.volume.generation = 0;
    o.volume.choice = "node-2";
    o.volume.agent_ready = false;
    o.volume.served = DC_EX_UNKNOWN;
    return o;
}

struct expected {
    enum dc_ex_action action;
    enum dc_ex_phase phase;
    const char *reason, *node;
    int64_t generation;
    bool unknown;
};

static void check(const char *what, const struct world *o, const struct expected *e)
{
    struct dc_ex_plan p;

    if (o->pushes)
        dc_ex_plan_push(&o->volume, &o->pushing, true, &p);
    else
        dc_ex_plan_serve(&o->volume, &o->serving, &p);
    if (p.action != e->action || p.phase != e->phase || strcmp(p.reason, e->reason) != 0 ||
        strcmp(p.node, e->node) != 0 || p.generation != e->generation ||
        p.unknown != e->unknown)
        fail_msg("%s: action %d, phase %d, %s, node \"%s\", generation %d, unknown %d", what,
                 (int)p.action, (int)p.phase, p.reason, p.node, (int)p.generation, p.unknown);
    assert_true(p.message[0]);
    assert_true(p.wake_s > o->volume.now_s || p.action != DC_EX_NO_ACTION);
}

#define CHECK(o, ...) check(#o ": " #__VA_ARGS__, &(o), &(struct expected){__VA_ARGS__})

TEST(an_export_starts_on_a_chosen_node)
{
    struct world o = fresh();

    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-2", 1, false);
    o.volume.generation = 4; /* it was served before */
    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-2", 5, false);
    o.volume.choice = "";
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "NoAgent", "", 4, false);
    o.volume.failure = "DeviceError";
    o.volume.failure_text = "it is broken";
    o.volume.retry_s = o.volume.now_s + 5;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "DeviceError", "", 4, false);
}

TEST(an_export_waits_with_a_reason_until_it_can_start)
{
    struct world o = fresh();

    o.serving.token = DC_EX_TOKEN_UNREAD;
    CHECK(o, DC_EX_READ_TOKEN, DC_EX_PENDING, "Starting", "", 0, true);
    o.serving.token = DC_EX_TOKEN_MISSING;
    CHECK(o, DC_EX_MAKE_TOKEN, DC_EX_PENDING, "Starting", "", 0, false);
    o.serving.makes_token = false;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "TokenNotFound", "", 0, false);
    o.serving.token = DC_EX_TOKEN_EMPTY;
    o.serving.token_s = o.volume.now_s;
    CHECK(o, DC_EX_READ_TOKEN, DC_EX_PENDING, "TokenEmpty", "", 0, false);
    o.volume.user = "vm";
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceInUse", "", 0, false);
    o.volume.unsupported = "it is on tape";
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Unsupported", "", 0, false);
    o.volume.unsupported = "";
    o.volume.bound = false;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceNotBound", "", 0, false);
    o.volume.exists = false;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceNotFound", "", 0, false);
    o.serving.url = NULL;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "NoGateway", "", 0, false);
}

/* The temporary PVC is then exported like any other. */
TEST(a_snapshot_is_first_restored_into_a_temporary_pvc)
{
    struct world o = fresh();

    o.volume.snapshot = "before";
    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-2", 1, false);
    o.volume.bound = false;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Copying", "", 0, false);
    o.volume.exists = false;
    CHECK(o, DC_EX_COPY, DC_EX_PENDING, "Copying", "", 0, false);
    o.volume.obstacle = "SourceNotReady";
    o.volume.obstacle_text = "it is being taken";
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceNotReady", "", 0, false);
    o.volume.obstacle = "";
    o.volume.failure = "SourceNotFound";
    o.volume.failure_text = "it is gone";
    o.volume.retry_s = o.volume.now_s + 5;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceNotFound", "", 0, false);
    o.volume.now_s = o.volume.retry_s;
    CHECK(o, DC_EX_COPY, DC_EX_PENDING, "Copying", "", 0, false);
    o.volume.now_s = o.serving.expires_s;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_TERMINATED, "Expired", "", 0, false);
}

TEST(a_push_needs_no_token_and_ends_when_stored)
{
    struct world o = fresh();

    o.pushes = true;
    o.serving.url = NULL;
    o.serving.token = DC_EX_TOKEN_UNREAD;
    CHECK(o, DC_EX_READ_CREDENTIALS, DC_EX_PENDING, "Starting", "", 0, true);
    o.volume.failure = "SecretNotFound";
    o.volume.failure_text = "it does not exist";
    o.volume.retry_s = o.volume.now_s + 5;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SecretNotFound", "", 0, false);
    o.volume.failure = "";
    o.pushing.has_credentials = true;
    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-2", 1, false);
    o = served();
    o.pushes = o.pushing.has_credentials = true;
    CHECK(o, DC_EX_START, DC_EX_RUNNING, "Pushing", "node-1", 3, false);
    o.volume.user = "vm";
    CHECK(o, DC_EX_STOP, DC_EX_PENDING, "SourceInUse", "node-1", 3, false);
    o.volume.user = "";
    o.volume.served = DC_EX_STOPPED;
    o.volume.stored_s = o.volume.now_s;
    o.pushing.expires_s = o.volume.now_s + 60;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_SUCCEEDED, "Pushed", "", 3, false);
    o.volume.now_s = o.pushing.expires_s;
    CHECK(o, DC_EX_DELETE, DC_EX_SUCCEEDED, "Pushed", "", 3, false);
}

TEST(the_volumes_of_a_workload_finish_together_with_the_manifests)
{
    struct world o = served();

    o.pushes = o.pushing.has_credentials = o.pushing.is_workload = true;
    o.volume.verifies = true;
    CHECK(o, DC_EX_START, DC_EX_RUNNING, "Verifying", "node-1", 3, false);
    o.volume.verifies = false;
    o.volume.stored_s = o.volume.now_s;
    o.volume.served = DC_EX_STOPPED;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_RUNNING, "Pushing", "", 3, false);
    o.volume.node = "";
    o.pushing.all_stored = true;
    CHECK(o, DC_EX_STORE_MANIFESTS, DC_EX_RUNNING, "Pushing", "", 3, false);
    o.pushing.has_credentials = false; /* A new controller continues. */
    CHECK(o, DC_EX_READ_CREDENTIALS, DC_EX_RUNNING, "Pushing", "", 3, true);
    o.volume.failure = "AccessDenied";
    o.volume.failure_text = "it may not write";
    o.volume.retry_s = o.volume.now_s + 5;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "AccessDenied", "", 3, false);
    o.pushing.complete_s = o.volume.now_s;
    o.pushing.expires_s = o.volume.now_s + 60;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_SUCCEEDED, "Pushed", "", 3, false);
    o.volume.now_s = o.pushing.expires_s;
    CHECK(o, DC_EX_DELETE, DC_EX_SUCCEEDED, "Pushed", "", 3, false);
}

TEST(nothing_is_written_before_the_prefix_is_reserved)
{
    struct world o = served();

    o.pushes = o.pushing.has_credentials = o.pushing.is_workload = o.pushing.needs_prefix =
        true;
    CHECK(o, DC_EX_RESERVE_PREFIX, DC_EX_RUNNING, "Pushing", "node-1", 3, false);
    o.volume.failure = "FolderTaken";
    o.volume.failure_text = "it has a complete backup";
    o.volume.retry_s = o.volume.now_s + 5;
    CHECK(o, DC_EX_STOP, DC_EX_PENDING, "FolderTaken", "node-1", 3, false);
    o.volume.node = "";
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "FolderTaken", "", 3, false);
    o.volume.now_s = o.volume.retry_s;
    CHECK(o, DC_EX_RESERVE_PREFIX, DC_EX_PENDING, "FolderTaken", "", 3, false);
    o.volume.failure = "";
    o.volume.stored_s = o.volume.now_s;
    o.pushing.all_stored = true;
    CHECK(o, DC_EX_RESERVE_PREFIX, DC_EX_RUNNING, "Pushing", "", 3, false);
    o.volume.stored_s = 0;
    o.volume.snapshot = "WorkloadSnapshot db";
    o.volume.bound = false;
    o.volume.copy_is_late = true;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "CopyStalled", "", 3, false);
}

TEST(a_running_export_continues_after_a_controller_restart)
{
    struct world o = served();

    CHECK(o, DC_EX_START, DC_EX_READY, "Ready", "node-1", 3, false);
    o.volume.asked_s = o.volume.now_s - 9;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_READY, "Ready", "node-1", 3, false);
    o.volume.asked_s = o.volume.now_s + 3600; /* the clock was set back */
    CHECK(o, DC_EX_START, DC_EX_READY, "Ready", "node-1", 3, false);
    o.serving.token_s = o.volume.now_s;
    CHECK(o, DC_EX_READ_TOKEN, DC_EX_READY, "Ready", "node-1", 3, false);
    o.volume.served = DC_EX_STARTING;
    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-1", 3, false);
    /* A controller that has just started keeps the existing status. */
    o.volume.served = DC_EX_UNKNOWN;
    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-1", 3, true);
    o.volume.agent_ready = false;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "AgentLost", "node-1", 3, false);
    o.volume.node_gone = true;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Starting", "", 3, false);
}

TEST(the_agent_releases_the_volume_before_its_node_is_forgotten)
{
    struct world o = served();

    o.volume.outdated = true;
    CHECK(o, DC_EX_STOP, DC_EX_PENDING, "Starting", "node-1", 3, false);
    o.volume.outdated = false;
    o.volume.user = "vm";
    CHECK(o, DC_EX_STOP, DC_EX_PENDING, "SourceInUse", "node-1", 3, false);
    o.volume.served = DC_EX_STOPPED;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceInUse", "", 3, false);
    o = served();
    o.serving.token = DC_EX_TOKEN_EMPTY;
    CHECK(o, DC_EX_STOP, DC_EX_PENDING, "TokenEmpty", "node-1", 3, false);
}

/* No agent can read the volume. */
static struct world by_worker(struct world o, enum dc_worker_state state, int64_t generation)
{
    o.volume.choice = "";
    o.volume.agent_ready = state == DC_WORKER_RUNS;
    o.volume.worker = (struct dc_ex_worker){.wanted = true,
                                            .removable = true,
                                            .state = state,
                                            .generation = generation,
                                            .node = "node-3",
                                            .reason = "",
                                            .message = ""};
    return o;
}

TEST(a_worker_pod_is_started_for_a_driver_without_direct_mode)
{
    struct world o = by_worker(fresh(), DC_WORKER_NONE, 0);

    CHECK(o, DC_EX_CREATE_WORKER, DC_EX_PENDING, "Starting", "", 0, false);
    o.volume.failure = "WorkerRefused";
    o.volume.failure_text = "a quota";
    o.volume.retry_s = o.volume.now_s + 5;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "WorkerRefused", "", 0, false);
    o = by_worker(fresh(), DC_WORKER_WAITS, 1);
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Starting", "", 0, false);
    o.volume.worker.reason = "WorkerImageNotPulled";
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "WorkerImageNotPulled", "", 0, false);
    o.volume.worker.outdated = true;
    CHECK(o, DC_EX_REPLACE_POD, DC_EX_PENDING, "Starting", "", 0, false);
    o = by_worker(fresh(), DC_WORKER_RUNS, 1);
    CHECK(o, DC_EX_START, DC_EX_PENDING, "Starting", "node-3", 1, false);
    o.volume.generation = 1; /* A pod may have written to the volume since it was served. */
    CHECK(o, DC_EX_REPLACE_POD, DC_EX_PENDING, "Starting", "", 1, false);
    o.volume.worker.deleting = true;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Starting", "", 1, false);
}

TEST(a_worker_pod_is_replaced_if_the_pvc_may_have_changed)
{
    struct world o = by_worker(served(), DC_WORKER_RUNS, 3);

    CHECK(o, DC_EX_START, DC_EX_READY, "Ready", "node-3", 3, false);
    o.volume.outdated = true;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Starting", "", 3, false);
    o = by_worker(served(), DC_WORKER_ENDED, 3);
    CHECK(o, DC_EX_REPLACE_POD, DC_EX_PENDING, "Starting", "node-1", 3, false);
    o = by_worker(served(), DC_WORKER_NONE, 0);
    CHECK(o, DC_EX_CREATE_WORKER, DC_EX_PENDING, "Starting", "node-1", 3, false);
    o.volume.outdated = true; /* No controller was watching the PVC's users. */
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "Starting", "", 3, false);
}

TEST(a_worker_pod_is_removed_when_it_is_not_needed)
{
    struct world o = by_worker(served(), DC_WORKER_RUNS, 3);

    o.volume.worker.stale = true;
    CHECK(o, DC_EX_REMOVE_WORKER, DC_EX_PENDING, "Starting", "", 3, false);
    o.volume.worker.stale = false;
    o.volume.user = "vm";
    CHECK(o, DC_EX_REMOVE_WORKER, DC_EX_PENDING, "SourceInUse", "", 3, false);
    o.volume.worker.removable = false;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_PENDING, "SourceInUse", "", 3, false);
    o.volume.worker.removable = true;
    o.volume.now_s = o.serving.expires_s + 3600;
    CHECK(o, DC_EX_REMOVE_WORKER, DC_EX_TERMINATED, "Expired", "", 3, false);
}

TEST(an_export_stops_when_it_expires)
{
    struct world o = served();

    o.volume.now_s = o.serving.expires_s;
    CHECK(o, DC_EX_STOP, DC_EX_TERMINATED, "Expired", "node-1", 3, false);
    o.volume.served = DC_EX_STOPPED;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_TERMINATED, "Expired", "", 3, false);
    o.volume.node = "";
    o.volume.now_s += 3599;
    CHECK(o, DC_EX_NO_ACTION, DC_EX_TERMINATED, "Expired", "", 3, false);
    o.volume.now_s++;
    CHECK(o, DC_EX_DELETE, DC_EX_TERMINATED, "Expired", "", 3, false);
}
