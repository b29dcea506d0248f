// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_reader.c - copies through a reader pod. test_plan_clone.c chooses that route. */
#include "lib/test.h"
#include "plan_fixture.h"

#define READER(use, its_state) \
    o->reader.requested = DC_READS_##use, o->reader.state = DC_OBS_READER_##its_state
#define BLOCKED(use) READER(use, BLOCKED), o->reader.message = "no pull Secret"
#define WORKER(name) o->worker.state = DC_WORKER_##name
#define FAILS(its_reason, its_problem)                                                       \
    o->fill.state = DC_FILL_FAILED, o->fill.reason = its_reason, o->fill.message = "file x", \
    o->fill.cause.problem = DC_PROBLEM_##its_problem
#define DENIED      FAILS("AccessDenied", READER_DENIED)
#define UNREACHABLE FAILS("SourceUnreachable", READER_UNREACHABLE), o->fill.retryable = true
#define FILLED      o->temporary_pvc.populated = "none asked"
#define DECLARED    o->origin.forbids_duplicates = false
#define FOR_EXPORT                                              \
    DECLARED, o->temporary_pvc.route.writer = DC_WRITER_WORKER, \
              o->reader.is_needed_for_export = true

/* Both pods run, and the fill has not been started. */
static void at_ready(struct dc_observed *o)
{
    at_worker(o);
    o->claim.source_kind = "Clone";
    o->class.direct = false;
    o->origin.clone = o->origin.granted = o->origin.exists = o->origin.ready = true;
    o->origin.grants_known = o->origin.forbids_duplicates = true;
    o->origin.ns = "theirs";
    o->origin.name = "golden";
    o->origin.uid = o->temporary_pvc.origin = "g-1";
    o->origin.volume = o->temporary_pvc.copied = "v-0";
    o->temporary_pvc.strategy = DC_STRATEGY_COPY;
    o->temporary_pvc.why = "because";
    o->temporary_pvc.route.writer = DC_WRITER_WORKER_WITH_READER;
    o->reader.message = "";
    READER(VOLUME, READY);
}

static void at_copying(struct dc_observed *o)
{
    at_ready(o);
    o->fill.state = DC_FILL_RUNNING;
}

/* An exact copy has its volume, and the workload still runs. */
static void at_paused(struct dc_observed *o)
{
    at_ready(o);
    o->origin.exact = true;
    o->origin.user = "its workload";
    o->temporary_pvc.generation = 0;
    WORKER(NONE);
    READER(NOTHING, NONE);
}

#define UNCONFIRMED \
    (o->origin.writes = DC_WRITES_UNCONFIRMED, o->fill.state = DC_FILL_SUCCEEDED)

/* clang-format off */
#define CASES(X) \
    X(dry_run_comes_first, paused, DRY_RUN_WORKER, Provisioning, "Provisioning", o->worker.needs_dry_run = true) \
    X(trial_is_requested, paused, REQUEST_READER, Provisioning, "ReaderStarting", ) \
    X(trial_is_awaited, paused, REST, Provisioning, "ReaderStarting", READER(TRIAL, WAITS)) \
    X(trial_is_blocked, paused, REST, Provisioning, "ReaderBlocked", BLOCKED(TRIAL)) \
    X(trial_has_passed, paused, REST, Provisioning, "CloneSourceInUse", READER(TRIAL, READY)) \
    X(other_reader_is_no_trial, paused, REQUEST_READER, Provisioning, "ReaderStarting", READER(VOLUME, READY)) \
    X(blocked_trial_changes_route, paused, REQUEST_READER, Pending, "StartingOver", BLOCKED(TRIAL); DECLARED) \
    X(unwatched_copy_starts_over, copying, REQUEST_READER, Pending, "StartingOver", o->origin.writes = DC_WRITES_POSSIBLE) \
    X(unwatched_success_starts_over, copying, REQUEST_READER, Pending, "StartingOver", o->origin.writes = DC_WRITES_POSSIBLE; o->fill.state = DC_FILL_SUCCEEDED) \
    X(success_drops_worker, copying, DELETE_WORKER, Filling, "Filling", UNCONFIRMED; o->origin.block = false) \
    X(success_awaits_pods, copying, REST, Filling, "Filling", UNCONFIRMED; o->origin.block = false; o->worker.deleting = true) \
    X(success_without_worker_awaits_pods, copying, REST, Filling, "Filling", UNCONFIRMED; o->origin.block = false; WORKER(NONE)) \
    X(block_success_keeps_worker, copying, REST, Filling, "Filling", UNCONFIRMED; o->origin.block = true) \
    X(abandoned_copy_awaits_no_pods, copying, REQUEST_READER, Pending, "StartingOver", UNCONFIRMED; o->writer.given_up = true) \
    X(change_of_route_is_completed, paused, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->writer.given_up = true) \
    X(passed_trial_keeps_route, paused, REST, Provisioning, "CloneSourceInUse", READER(TRIAL, READY); DECLARED) \
    X(later_export_gets_trial, paused, REQUEST_READER, Provisioning, "ReaderStarting", FOR_EXPORT) \
    X(later_export_is_blocked, paused, REST, Provisioning, "ReaderBlocked", FOR_EXPORT; BLOCKED(TRIAL)) \
    X(needless_trial_is_withdrawn, paused, REQUEST_READER, NONE, "", FOR_EXPORT; BLOCKED(TRIAL); o->reader.is_needed_for_export = false) \
    X(resumed_copy_begins, paused, RECORD_FILL, NONE, "", READER(TRIAL, READY); o->origin.user = "") \
    X(resumed_copy_begins_with_old_pod, paused, RECORD_FILL, NONE, "", WORKER(RUNS); o->origin.user = "") \
    X(worker_comes_first, ready, CREATE_WORKER, Filling, "WorkerStarting", WORKER(NONE); READER(NOTHING, NONE)) \
    X(blocked_trial_is_superseded, ready, CREATE_WORKER, Filling, "WorkerStarting", WORKER(NONE); BLOCKED(TRIAL)) \
    X(both_start_together, ready, REQUEST_READER, Filling, "ReaderStarting", WORKER(WAITS); READER(NOTHING, NONE)) \
    X(exact_copy_reads_as_root, ready, REQUEST_READER, Filling, "ReaderStarting", READER(TRIAL, READY); o->origin.exact = true) \
    X(worker_is_awaited, ready, REST, Filling, "WorkerStarting", WORKER(WAITS); READER(VOLUME, WAITS)) \
    X(reader_is_awaited, ready, REST, Filling, "ReaderStarting", READER(VOLUME, WAITS); o->writer.unrecorded = true) \
    X(slow_reader_is_explained, ready, REST, Filling, "ReaderStarting", READER(VOLUME, WAITS); o->reader.message = "Multi-Attach") \
    X(fill_starts, ready, START_FILL, Filling, "Filling", ) \
    X(fill_outlasts_reader, copying, REST, Filling, "Filling", READER(VOLUME, WAITS)) \
    X(lost_worker_is_replaced, ready, RECORD_FILL, Filling, "WorkerDeleted", READER(VOLUME, WAITS); o->worker.deleting = true) \
    X(ended_worker_is_replaced, ready, RECORD_FILL, Filling, "WorkerDeleted", READER(VOLUME, WAITS); WORKER(ENDED)) \
    X(lost_node_is_left, ready, REQUEST_READER, Pending, "NodeGone", READER(VOLUME, WAITS); o->writer.lost = true) \
    X(blocked_reader_frees_idle_worker, ready, DELETE_WORKER, Filling, "ReaderBlocked", BLOCKED(VOLUME); o->writer.unrecorded = true) \
    X(blocked_reader_frees_waiting_worker, ready, DELETE_WORKER, Filling, "ReaderBlocked", BLOCKED(VOLUME); WORKER(WAITS); o->worker.started = false) \
    X(blocked_reader_keeps_writer, ready, REST, Filling, "ReaderBlocked", BLOCKED(VOLUME)) \
    X(blocked_reader_gets_no_worker, ready, REST, Filling, "ReaderBlocked", BLOCKED(VOLUME); WORKER(NONE); o->worker.started = false) \
    X(blocked_reader_returns_to_duplicate, ready, REQUEST_READER, Pending, "StartingOver", BLOCKED(VOLUME); o->origin.refused = DC_REFUSED_DEVICE) \
    X(reader_replaces_duplicate, paused, REQUEST_READER, Provisioning, "ReaderStarting", READER(NOTHING, NONE); o->origin.refused = DC_REFUSED_DEVICE) \
    X(abandoned_reader_is_tried_again, paused, REQUEST_READER, Pending, "StartingOver", READER(TRIAL, WAITS); o->writer.given_up = true; o->origin.refused = DC_REFUSED_DEVICE) \
    X(blocked_reader_changes_route, ready, REQUEST_READER, Pending, "StartingOver", BLOCKED(VOLUME); DECLARED) \
    X(denied_reader_is_retried, copying, RECORD_FILL, Filling, "ReaderStarting", DENIED; o->reader.needs_root = true) \
    X(retry_reads_as_root, ready, REQUEST_READER, Filling, "ReaderStarting", o->reader.needs_root = true) \
    X(root_outlasts_restart, ready, START_FILL, Filling, "Filling", READER(AS_ROOT, READY)) \
    X(denied_root_fails, copying, RECORD_FAILED, Failed, "AccessDenied", DENIED; READER(AS_ROOT, READY); o->reader.needs_root = true) \
    X(denied_default_root_fails, copying, RECORD_FAILED, Failed, "AccessDenied", DENIED) \
    X(lost_reader_is_retried, copying, RECORD_FILL, Filling, "SourceUnreachable", UNREACHABLE; o->writer.repeats = 1) \
    X(unreachable_reader_gets_remedy, copying, RECORD_FILL, Filling, "ReaderBlocked", UNREACHABLE; o->writer.repeats = 2) \
    X(other_failure_gets_no_remedy, copying, RECORD_FILL, Filling, "Timeout", FAILS("Timeout", NONE); o->fill.retryable = true; o->writer.repeats = 2) \
    X(reader_yields_to_pod, copying, REQUEST_READER, Pending, "CloneSourceInUse", o->origin.user = "pod web") \
    X(reader_frees_deleted_source, copying, REQUEST_READER, Pending, "CloneSourceGone", o->origin.exists = false) \
    X(reader_ends_with_grant, copying, REQUEST_READER, Pending, "CloneNotGranted", o->origin.granted = false) \
    X(reader_ends_with_claim, copying, REQUEST_READER, Failed, "ClaimDeleted", o->claim.deleting = true) \
    X(discard_awaits_reader, copying, REST, Failed, "ClaimDeleted", o->claim.deleting = true; WORKER(NONE); READER(NOTHING, WAITS)) \
    X(reader_ends_on_failure, copying, REQUEST_READER, Failed, "AccessDenied", o->temporary_pvc.failed_reason = "AccessDenied") \
    X(reader_ends_with_taken_volume, copying, REQUEST_READER, Failed, "VolumeTaken", o->volume.claim_uid = "other") \
    X(reader_ends_before_worker, copying, REQUEST_READER, Rebinding, "WaitingForWorker", FILLED) \
    X(both_end_together, copying, DELETE_WORKER, Rebinding, "WaitingForWorker", FILLED; READER(NOTHING, WAITS)) \
    X(rebind_awaits_reader, copying, REST, Rebinding, "WaitingForWorker", FILLED; WORKER(NONE); READER(NOTHING, WAITS)) \
    X(rebind_follows, copying, REBIND, Rebinding, "Rebinding", FILLED; WORKER(NONE); READER(NOTHING, NONE))
/* clang-format on */

CASES(PLAN_CHANGE)
static const struct plan_case cases[] = {CASES(PLAN_ROW)};

TEST(reader_decisions_match_the_golden_file)
{
    plan_table("reader", cases, DC_LEN(cases));
}

TEST(a_paused_copy_is_prepared_only_after_its_trial)
{
    static const enum dc_preparation expected[] = {[DC_OBS_READER_WAITS] = DC_PREPARATION_NONE,
                                                   [DC_OBS_READER_READY] = DC_AWAITS_SOURCE,
                                                   [DC_OBS_READER_BLOCKED] =
                                                       DC_DRY_RUN_REJECTED};
    struct dc_observed o;
    struct dc_action a;

    at_paused(&o);
    o.reader.requested = DC_READS_TRIAL;
    for (size_t i = DC_OBS_READER_WAITS; i < DC_LEN(expected); i++) {
        o.reader.state = (enum dc_obs_reader_state)i;
        dc_plan_next(&o, &a);
        assert_int_equal(a.report.preparation, expected[i]);
    }
}

/* Withdrawing the request hides that the reader was blocked. */
TEST(a_change_of_route_is_recorded)
{
    struct dc_observed observed, *o = &observed;
    struct dc_action a;

    at_paused(o);
    BLOCKED(TRIAL);
    DECLARED;
    dc_plan_next(o, &a);
    assert_true(a.gives_up);
}

TEST(a_denied_root_reader_keeps_its_error)
{
    struct dc_observed observed, *o = &observed;
    struct dc_action a;

    at_copying(o);
    DENIED;
    dc_plan_next(o, &a);
    assert_non_null(a.report.error);
    assert_string_equal(a.report.error, "file x");
}

/* Deleting the worker pod could otherwise make the attempt look as if it had read nothing. */
TEST(possible_writes_are_recorded)
{
    struct dc_observed o;
    struct dc_action a;

    at_copying(&o);
    o.origin.writes = DC_WRITES_POSSIBLE;
    dc_plan_next(&o, &a);
    assert_true(a.gives_up);
}
