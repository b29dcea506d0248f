// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_replace.c - when a fill that keeps failing gets another volume and node. */
#include "lib/test.h"
#include "plan_fixture.h"

static void at_failing(struct dc_observed *o)
{
    at_fill(o);
    o->fill.state = DC_FILL_FAILED;
    o->fill.reason = "SourceUnreachable";
    o->fill.message = "no route to host";
    o->fill.retryable = true;
    o->writer.repeats = 8;
    o->writer.nothing_stored = o->writer.has_other_node = true;
}

static void at_missing(struct dc_observed *o)
{
    at_failing(o);
    o->fill.reason = "DeviceError";
    o->fill.message = "no such volume";
    o->writer.volume_missing = true;
    o->writer.nothing_stored = o->writer.has_other_node = false;
}

static void at_silent(struct dc_observed *o)
{
    at_fill(o);
    o->temporary_pvc.route.storage = DC_STORAGE_PRIVATE;
    o->fill.contact_failures = 17;
    o->fill.message = "no route to host";
    o->fill.at_ms = AT_MS;
    o->writer.unreachable = o->writer.has_other_node = true;
}

static void at_unstarted(struct dc_observed *o)
{
    at_worker(o);
    o->worker.state = DC_WORKER_WAITS;
    o->worker.started = false;
    o->worker.reason = "WorkerNotStarted";
    o->worker.message = "MountVolume.MountDevice failed";
    o->writer.starting_s = 600;
}

static void at_unattached(struct dc_observed *o)
{
    at_fill(o);
    o->attachment.needed = o->attachment.exists = true;
    o->attachment.node = "node-1";
    o->attachment.error = "no such disk";
    o->writer.starting_s = 599;
}

#define CASES(X)                                                                               \
    X(source, failing, DELETE_TEMPORARY_PVC, Pending, "AttemptReplaced", )                     \
    X(source_early, failing, RECORD_FILL, Filling, "SourceUnreachable", o->writer.repeats = 7) \
    X(source_with_progress, failing, RECORD_FILL, Filling, "SourceUnreachable",                \
      o->writer.nothing_stored = false)                                                        \
    X(source_answers, failing, RECORD_FILL, Filling, "SourceUnreachable",                      \
      o->fill.cause.http_status = 503)                                                         \
    X(only_node, failing, RECORD_FILL, Filling, "SourceUnreachable",                           \
      o->writer.has_other_node = false)                                                        \
    X(replaced_enough, failing, RECORD_FILL, Filling, "SourceUnreachable",                     \
      o->writer.replacements = 3)                                                              \
    X(device, failing, DELETE_TEMPORARY_PVC, Pending, "AttemptReplaced",                       \
      o->fill.reason = "DeviceError";                                                          \
      o->writer.repeats = 17)                                                                  \
    X(device_early, failing, RECORD_FILL, Filling, "DeviceError",                              \
      o->fill.reason = "DeviceError";                                                          \
      o->writer.repeats = 16)                                                                  \
    X(other, failing, DELETE_TEMPORARY_PVC, Pending, "AttemptReplaced",                        \
      o->fill.reason = "Unavailable";                                                          \
      o->writer.repeats = 17)                                                                  \
    X(other_early, failing, RECORD_FILL, Filling, "Unavailable",                               \
      o->fill.reason = "Unavailable";                                                          \
      o->writer.repeats = 16)                                                                  \
    X(missing, missing, DELETE_TEMPORARY_PVC, Pending, "AttemptReplaced", )                    \
    X(missing_early, missing, RECORD_FILL, Filling, "DeviceError", o->writer.repeats = 7)      \
    X(missing_static, missing, RECORD_FILL, Filling, "DeviceError",                            \
      o->temporary_pvc.route.supply = DC_SUPPLY_STATIC)                                        \
    X(missing_shared, missing, RECORD_FILL, Filling, "DeviceError",                            \
      o->temporary_pvc.route.storage = DC_STORAGE_SHARED)                                      \
    X(silent, silent, DELETE_TEMPORARY_PVC, Pending, "AttemptReplaced", )                      \
    X(silent_early, silent, REST, Filling, "AgentUnreachable", o->fill.contact_failures = 16)  \
    X(silent_passes_checks, silent, REST, Filling, "AgentUnreachable",                         \
      o->writer.unreachable = false)                                                           \
    X(all_silent, silent, REST, Filling, "AgentUnreachable", o->writer.has_other_node = false) \
    X(silent_maybe_shared, silent, REST, Filling, "AgentUnreachable",                          \
      o->temporary_pvc.route.storage = DC_STORAGE_UNKNOWN)                                     \
    X(silent_static, silent, REST, Filling, "AgentUnreachable",                                \
      o->temporary_pvc.route.supply = DC_SUPPLY_STATIC)                                        \
    X(silent_attached, silent, REST, Filling, "AgentUnreachable", o->attachment.exists = true) \
    X(silent_upload, silent, REST, Filling, "AgentUnreachable",                                \
      o->claim.source_kind = "Upload")                                                         \
    X(silent_one_time_link, silent, REST, Filling, "AgentUnreachable",                         \
      o->source.single_request = true)                                                         \
    X(attach, unattached, CANCEL_FILL, Pending, "AttemptReplaced", o->writer.starting_s = 600) \
    X(attach_early, unattached, REST, Filling, "AttachFailed", )                               \
    X(attach_retried, unattached, CANCEL_FILL, Pending, "StartingOver", o->claim.retry = "2")  \
    X(attach_error_is_old, unattached, START_FILL, Filling, "Filling",                         \
      o->writer.starting_s = 600;                                                              \
      o->attachment.attached = true)                                                           \
    X(retried_long_ago, unstarted, REST, Filling, "WorkerNotStarted", o->claim.retry = "2";    \
      o->temporary_pvc.generation = 2)                                                         \
    X(retried_slow_driver, pending, REST, Provisioning, "Provisioning", o->claim.retry = "2";  \
      o->driver_wait.failures = 1; o->driver_wait.slow = true)                                 \
    X(pod_retried, unstarted, DELETE_WORKER, Pending, "StartingOver", o->claim.retry = "2")    \
    X(pod_retried_after_run, unstarted, REST, Filling, "WorkerNotStarted",                     \
      o->claim.retry = "2";                                                                    \
      o->worker.started = true)                                                                \
    X(pod_pulls_disk, unstarted, REST, Filling, "WorkerNotStarted",                            \
      o->source.node_pulls = true)                                                             \
    X(pod, unstarted, DELETE_WORKER, Pending, "AttemptReplaced", )                             \
    X(pod_gone, unstarted, DELETE_TEMPORARY_PVC, Pending, "StartingOver",                      \
      o->worker.state = DC_WORKER_NONE;                                                        \
      o->writer.given_up = true)                                                               \
    X(pod_early, unstarted, REST, Filling, "WorkerNotStarted", o->writer.starting_s = 599)     \
    X(pod_has_run, unstarted, REST, Filling, "WorkerNotStarted", o->worker.started = true)     \
    X(pod_node_down, unstarted, REST, Filling, "WorkerNotStarted", o->worker.down = true)      \
    X(pod_resumes, unstarted, REST, Filling, "WorkerNotStarted",                               \
      o->temporary_pvc.generation = 2)                                                         \
    X(pod_copies, unstarted, REST, Filling, "WorkerNotStarted", o->copy_source.exists = true)  \
    X(pod_one_time_link, unstarted, REST, Filling, "WorkerNotStarted",                         \
      o->source.single_request = true)                                                         \
    X(pod_replaced_enough, unstarted, REST, Filling, "WorkerNotStarted",                       \
      o->writer.replacements = 3)

CASES(PLAN_CHANGE)

TEST(volume_replacement_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("replace", cases, DC_LEN(cases));
}
