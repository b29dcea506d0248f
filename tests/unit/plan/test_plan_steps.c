// SPDX-License-Identifier: Apache-2.0
/*
 * test_plan_steps.c - single steps of the plan: the fields that the golden files omit, and the
 * facts that decide a step on their own.
 */
#include "lib/test.h"
#include "plan_fixture.h"

#include "plan/steps.h"

static struct dc_observed observed, *const o = &observed;
static struct dc_action action, *const a = &action;

static void begin_case(void (*station)(struct dc_observed *o))
{
    station(o);
    *a = (struct dc_action){
        .kind = DC_ACT_REST, .node = "", .source_node = "", .why = "", .report.reason = ""};
}

static void end_case(const char *name, bool passed)
{
    if (!passed)
        fail_msg("%s: action %d, %s: %s", name, a->kind, a->report.reason, a->report.message);
}

/* Starts at a station, evaluates the changes, and checks the condition, which calls the step. */
#define CASE(name, station, changes, condition) \
    (begin_case(at_##station), (void)(changes), end_case(name, condition))

#define NO_CHANGE          0
#define DOES(name)         (a->kind == DC_ACT_##name)
#define IS(text, expected) ((text) && strcmp(text, expected) == 0)
#define REASON(text)       (strcmp(a->report.reason, text) == 0)
#define MENTIONS(text)     (strstr(a->report.message, text) != NULL)
#define REPORTS(in, as)    (a->report.phase == DC_PHASE_##in && a->report.event == DC_EVENT_##as)
#define REMEDY(name)       (a->report.error && a->report.cause.remedy == DC_REMEDY_##name)

static void at_clone(struct dc_observed *ret)
{
    struct dc_obs_origin *s = &ret->origin;

    at_resolve(ret);
    ret->claim.source_kind = "Clone";
    s->clone = s->granted = s->exists = s->ready = s->block = s->direct = s->snapshots_known =
        true;
    s->ns = "ns";
    s->driver = "csi.example";
    s->snapshot_class = "snapshots";
    s->bytes = 64 * DC_MIB;
}

static void at_cached(struct dc_observed *ret)
{
    at_clone(ret);
    ret->cache.wanted = true;
    ret->cache.state = DC_CACHED_READY;
    ret->cache.given_up = ret->cache.problem = "";
}

static void at_probe_failure(struct dc_observed *ret)
{
    at_resolve(ret);
    ret->probe.state = DC_PROBE_FAILED;
    ret->probe.reason = "SourceCorrupt";
}

TEST(an_error_has_its_remedy)
{
    CASE("an invalid source", resolve, o->source.refusal = "bad",
         plan_validate(o, a) && REMEDY(SPEC));
    CASE("a PVC smaller than the image", resolve, o->claim.request_bytes = 1,
         plan_validate(o, a) && REMEDY(LARGER_VOLUME));
    CASE("a PVC smaller than the cloned one", clone, o->claim.request_bytes = 1,
         plan_clone(o, a) && REMEDY(LARGER_VOLUME));
    CASE("a PVC smaller than the backup", resolve,
         (o->source.backup.wanted = true, o->source.backup.name = "",
          o->source.backup.claim_bytes = 65 * DC_MIB),
         plan_validate(o, a) && REMEDY(LARGER_VOLUME) && MENTIONS("65Mi"));
    CASE("a temporary probe failure", probe_failure, o->probe.retryable = true,
         plan_validate(o, a) && REMEDY(RETRY));
    CASE("a permanent one", probe_failure, NO_CHANGE,
         plan_validate(o, a) && a->report.error && !REMEDY(RETRY) && !REMEDY(NONE));
    CASE("a failed transfer", failed, NO_CHANGE, plan_conclude_fill(o, a) && REMEDY(RETRY));
    CASE("a recorded error", bound,
         (o->temporary_pvc.failed_reason = "SourceCorrupt",
          o->temporary_pvc.failed_error = "torn"),
         plan_provision(o, a) && IS(a->report.error, "torn"));
    CASE("a record without one", bound, o->temporary_pvc.failed_reason = "SourceCorrupt",
         plan_provision(o, a) && a->report.cause.remedy == DC_REMEDY_NONE);
    CASE("a later report drops the error", probe_failure,
         o->probe.retryable = o->source.node_pulls = true,
         plan_validate(o, a) && REASON("Probing") && !a->report.error);
    CASE("a file too large for the PVC", resolve,
         (o->claim.request_bytes = 1, o->probe.files = 1),
         plan_validate(o, a) && MENTIONS("for the source"));
    CASE("one unverified file", succeeded, o->fill.unverified_files = 1,
         plan_conclude_fill(o, a) && REASON("FilesNotVerified"));
}

TEST(directories_need_as_much_space_as_files)
{
    CASE("files", resolve, (o->claim.block = false, o->probe.files = 200000),
         plan_validate(o, a) && REASON("ClaimTooSmall"));
    const struct dc_report of_files = a->report;
    CASE("directories", resolve,
         (o->claim.block = false, o->probe.files = o->probe.directories = 100000),
         plan_validate(o, a) && MENTIONS(of_files.message));
}

TEST(a_problem_is_a_warning_in_the_right_phase)
{
    CASE("an Import that can be edited", probe_failure,
         o->probe.cause.problem = DC_PROBLEM_CHECKSUM,
         plan_validate(o, a) && MENTIONS("Decant then retries") && REPORTS(Failed, WARNING));
    CASE("another kind of source", probe_failure,
         (o->probe.cause.problem = DC_PROBLEM_CHECKSUM, o->claim.source_kind = "Clone"),
         plan_validate(o, a) && MENTIONS("decant retry"));
    CASE("a PVC of the cache", probe_failure, o->cache.is_cache_pvc = true,
         plan_validate(o, a) && REPORTS(Failed, WARNING));
    CASE("a full quota", resolve, (o->quota_problem = "full", dc_plan_next(o, a)),
         REPORTS(Pending, WARNING));
    CASE("an invalid Import", resolve, (o->source.refusal = "bad", dc_plan_import(o, a)),
         REPORTS(Failed, WARNING) && REMEDY(SPEC));
    CASE("no agent may inspect it", resolve,
         (o->agents.any_node = "", o->has_node_restrictions = true, dc_plan_import(o, a)),
         REPORTS(Pending, WARNING) && MENTIONS("spec.workload"));
    CASE("its probe pod does not start", resolve,
         (o->probe_pod.reason = o->probe_pod.message = "WorkerUnschedulable",
          dc_plan_import(o, a)),
         REPORTS(Pending, WARNING));
    CASE("its Secret is missing", resolve,
         (o->secrets.state = DC_SECRETS_MISSING, dc_plan_import(o, a)),
         REPORTS(Resolving, WARNING));
    CASE("only a failure delays its next probe", resolve,
         (o->probe.at_ms = AT_MS, dc_plan_import(o, a)), DOES(PROBE) && IS(a->node, "node-1"));
    CASE("an invalid argument", pending, o->temporary_pvc.problem = "code = InvalidArgument",
         plan_acquire_provisioned(o, a) && !MENTIONS("ReadWriteMany"));
    CASE("an aborted call", pending, o->temporary_pvc.problem = "code = Aborted",
         plan_acquire_provisioned(o, a) && REASON("ProvisioningFailed"));
    CASE("a silent worker that copies", worker,
         (o->fill.contact_failures = 16, o->origin.exists = o->origin.ready = true,
          o->origin.volume = o->temporary_pvc.copied = "v-0",
          o->temporary_pvc.strategy = DC_STRATEGY_COPY),
         plan_write_by_worker(o, a) && REASON("WorkerUnreachable"));
    CASE("a missing grant", clone, o->origin.granted = false,
         plan_await_grant(o, DC_PHASE_Pending, a) && DOES(REST));
}

#define RETRY        o->claim.retry = "again"
#define ATTACH_FAILS (o->attachment.attached = false, o->attachment.error = "busy")
#define POD_WAITS    (o->worker.state = DC_WORKER_WAITS, o->worker.started = false)
#define SILENT_AGENT                         \
    (PRIVATE, o->fill.contact_failures = 17, \
     o->writer.unreachable = o->writer.has_other_node = true)

TEST(an_attempt_is_given_up_only_for_a_reason)
{
    CASE("a retry after one failure", pending, (RETRY, o->driver_wait.failures = 1),
         plan_retry_stuck(o, a) && a->gives_up);
    CASE("a retry while detaching", attached,
         (RETRY, ATTACH_FAILS, o->attachment.deleting = true), !plan_retry_stuck(o, a));
    CASE("a retry while a pod starts", worker, (RETRY, POD_WAITS), !plan_retry_stuck(o, a));
    CASE("a retry after a pod has ended", worker,
         (RETRY, o->worker.state = DC_WORKER_ENDED, o->worker.started = false,
          o->worker.reason = "Evicted"),
         !plan_retry_stuck(o, a));
    CASE("attaching keeps failing", attached, (ATTACH_FAILS, o->writer.starting_s = 601),
         plan_replace_failing(o, a) && a->gives_up && IS(a->failed_node, "node-1") &&
             a->wait_ms == 0);
    CASE("a pod uses the source of a copy", clone,
         (o->temporary_pvc.strategy = DC_STRATEGY_COPY, o->origin.user = "pod",
          plan_discard_invalid_copy(o, a)),
         a->gives_up);
    CASE("a silent agent", fill, SILENT_AGENT, plan_can_abandon_agent(o));
    CASE("a silent agent on a static PV", fill, (SILENT_AGENT, STATIC),
         !plan_can_abandon_agent(o));
    CASE("retired agents", pending, o->agents.retired = true,
         plan_acquire_provisioned(o, a) && REASON("AgentLost"));
    CASE("writes after the source's snapshot", pending, o->origin.written = true,
         plan_acquire_provisioned(o, a) && REASON("Provisioning"));
    CASE("a volume for no particular node", pending, o->class.wait_for_consumer = true,
         plan_acquire_provisioned(o, a) && REASON("Provisioning"));
    CASE("a revoked grant during a CSI clone", bound, o->origin.grants_known = true,
         !plan_discard_outdated(o, a));
    CASE("a foreign PV that is bound elsewhere", bound,
         (o->volume.foreign = true, o->volume.claim_uid = "other"),
         plan_discard(o, a) && !DOES(RETURN_VOLUME));
    CASE("no returned PV", resolve, o->returned.unheld_ms = 1,
         !plan_free_returned_volume(o, a));
    CASE("an upload's PVC is deleted before it has a temporary one", resolve,
         (o->claim.deleting = true, o->claim.source_kind = "Upload",
          o->shared_snapshot.exists = true),
         plan_deleted_claim(o, a) && !DOES(DROP_FINALIZER));
}

#define UNINSTALL o->releasing = true

TEST(a_populated_volume_is_handed_over)
{
    CASE("uninstalling with a bound PVC", resolve, (UNINSTALL, o->claim.volume_name = "v-1"),
         !plan_uninstall(o, a));
    CASE("with a lost PVC", resolve, (UNINSTALL, o->claim.lost = true), !plan_uninstall(o, a));
    CASE("with a reserved PV", bound, (UNINSTALL, o->volume.claim_uid = "u-1"),
         !plan_uninstall(o, a));
    CASE("with a forged marker", populated, (UNINSTALL, o->temporary_pvc.ours = false),
         plan_uninstall(o, a));
    CASE("our finalizer was removed", done, o->claim.finalizer = false,
         plan_bound_claim(o, a) && !DOES(FORGET));
    CASE("another attachment precedes the access test", populated,
         (o->volume.attached = o->attachment.needed = true,
          o->class.read_only = DC_READ_ONLY_UNTESTED),
         plan_rebind(o, a) && REASON("WaitingForDetach"));
    CASE("no pod can take the attachment over", attached,
         (o->volume.claim_uid = "u-1", o->attachment.offered_ms = AT_MS),
         plan_detach(o, a) && DOES(DETACH));
}

#define MAY_FALL_BACK (o->worker.has_template = true, o->class.direct = false)
#define POD_DELETED   (o->worker.deleting = true, o->second_agent.node = "node-2")
#define IDLE_UPLOAD   (o->fill.state = DC_FILL_FAILED, o->fill.use = DC_USE_IDLE)

TEST(a_writer_is_replaced_with_the_right_facts)
{
    CASE("the driver has not caused the failure", failed, MAY_FALL_BACK,
         plan_write_by_agent(o, a) && !REASON("DirectModeFailed"));
    CASE("it has refused only an earlier try", running,
         (MAY_FALL_BACK, o->fill.refused_by = "driver"),
         plan_write_by_agent(o, a) && !REASON("DirectModeFailed"));
    CASE("its Secret has been read", running, (MAY_FALL_BACK, o->secrets.of_volume = true),
         plan_write_by_agent(o, a) && !REASON("DirectModeFailed"));
    CASE("an agent outlives its Node", deferred, o->agents.fill_node_gone = true,
         plan_write_by_agent(o, a) && DOES(START_FILL));
    CASE("a deleted pod has exited", working, (POD_DELETED, o->writer.exited = true),
         plan_write_by_worker(o, a) && a->writer_stopped && IS(a->source_node, "node-2"));
    CASE("it may still run", working, POD_DELETED,
         plan_write_by_worker(o, a) && !a->writer_stopped);
    CASE("only an earlier try has found a changed source", worker, o->fill.changed = true,
         plan_write_by_worker(o, a) && DOES(START_FILL));
    CASE("an upload is idle", worker, IDLE_UPLOAD,
         plan_write_by_worker(o, a) && a->writer_stopped && IS(a->source_node, "node-1"));
    CASE("an upload has no client", running, o->fill.awaits_upload = true,
         !plan_report_progress(o, "node-1", a));
    CASE("its client has arrived", deferred, o->temporary_pvc.upload_in_progress = true,
         plan_acquire_deferred(o, a) && IS(a->provisioner, "csi.example"));
    CASE("its waiting agent is silent", worker,
         (o->second_agent.node = "node-2", o->second_agent.agent = true,
          o->second_agent.contact_failures = 1, o->second_agent.at_ms = AT_MS),
         plan_end_second_agent(o, a) && DOES(REST));
    CASE("waiting for it fails again", failed,
         (o->claim.source_kind = "Upload", o->second_agent.node = "node-2",
          o->second_agent.agent = true, o->fruitless_tries = 2),
         plan_await_upload_client(o, a) && a->wait_ms == dc_plan_backoff_ms(3, o->jitter));
    CASE("the PVC's own agent probes", consumer,
         (o->probe.state = DC_PROBE_NONE, o->agents.any_node = "node-2"),
         plan_validate(o, a) && IS(a->node, "node-1"));
}

#define WRITER(strategy, name) \
    (plan_choose_route(o, DC_STRATEGY_##strategy).writer == DC_WRITER_##name)
#define BY_POD (o->class.direct = false, o->worker.has_template = true)

TEST(a_clone_takes_the_cheapest_correct_route)
{
    CASE("a spare", clone, o->cache.spare = true, WRITER(CSI, NONE));
    CASE("a larger PVC whose end reads as zeros", clone, o->origin.bytes = DC_MIB,
         WRITER(CSI, DRIVER));
    CASE("the user trusts an unknown driver", clone,
         (o->origin.bytes = DC_MIB, o->class.clone_tail = DC_CLONE_TAIL_UNKNOWN,
          o->origin.requested_strategy = DC_STRATEGY_CSI),
         WRITER(CSI, DRIVER));
    CASE("a pod with an fsGroup", clone, (BY_POD, o->worker.sets_fs_group = true),
         WRITER(COPY, WORKER));
    CASE("a volume clone within a tenant", clone,
         (o->class.per_tenant = o->origin.by_volume = true, plan_clone(o, a)),
         a->strategy == DC_STRATEGY_CSI);
    CASE("an agent reads the source itself", clone, NO_CHANGE,
         !plan_copy(o, a) && DOES(REST) && REASON(""));
    CASE("a scratch volume stays on the PVC's node", clone,
         (BY_POD, o->origin.snapshot = true, o->copy_source.class = "fast",
          o->shared_snapshot.exists = o->shared_snapshot.complete = o->shared_snapshot.ready =
              true,
          a->node = "node-1"),
         plan_copy(o, a) && DOES(CREATE_COPY_SOURCE) && IS(a->node, "node-1"));
    CASE("one failed expansion is retried", bound,
         (o->temporary_pvc.expands = true, o->volume.capacity_bytes = DC_MIB,
          o->driver_wait.failures = 1, o->driver_wait.problem = "",
          o->driver_wait.since_ms = AT_MS),
         plan_expand(o, a) && a->wait_ms != 120000);
}

#define COPIES     o->origin.requested_strategy = DC_STRATEGY_COPY
#define CACHE_GONE o->cache.gone = o->temporary_pvc.ours = true

TEST(the_cache_matters_only_to_pvcs_that_use_it)
{
    CASE("a copy of a smaller image", cached, (COPIES, plan_cache(o, a)),
         strstr(a->why, "smaller"));
    CASE("a copy that a Clone requests", cached,
         (COPIES, o->cache.of_clone = true, plan_cache(o, a)), !strstr(a->why, "smaller"));
    CASE("a CSI clone", cached, plan_cache(o, a), !strstr(a->why, "smaller"));
    CASE("a pod's node is kept", cached,
         (o->class.wait_for_consumer = o->agents.on_selected = true,
          a->node = o->claim.selected_node = "node-1", plan_cache(o, a)),
         IS(a->node, "node-1"));
    CASE("a spare", cached,
         (o->origin.clone = false, o->cache.spare = true, plan_report_cache(o, a)),
         REASON("FromCache"));
    CASE("a cached volume that is not cloned", cached,
         (o->origin.clone = false, plan_report_cache(o, a)), REASON("NotCached"));
    CASE("a failed probe shows no change", probe_failure, o->cache.outdated = true,
         plan_cache(o, a) && REASON("NotCached"));
    CASE("the cached volume is gone", cached, CACHE_GONE, plan_check_cache(o, a));
    CASE("it is not wanted", cached, (CACHE_GONE, o->cache.wanted = false),
         !plan_check_cache(o, a));
    CASE("it is not being cloned", cached, (CACHE_GONE, o->origin.clone = false),
         !plan_check_cache(o, a));
    CASE("the PV has been handed over", cached, (CACHE_GONE, o->volume.claim_uid = "u-1"),
         !plan_check_cache(o, a));
    CASE("the attempt has not begun", cached, o->cache.gone = true,
         !plan_check_cache(o, a) && REASON(""));
    CASE("a finished copy of it", cached,
         (o->temporary_pvc.ours = true, o->temporary_pvc.populated = "sum",
          o->temporary_pvc.strategy = DC_STRATEGY_COPY),
         !plan_check_cache(o, a));
}

static struct dc_cache_trouble trouble;

/* Plans an eviction, after a shortage has lasted for `ms`. */
static bool plan_eviction(uint64_t ms)
{
    trouble = (struct dc_cache_trouble){.lack_ms = AT_MS - ms, .calm_ms = AT_MS - ms};
    dc_plan_cache_eviction(&trouble, o, a);
    return true;
}

#define FAILS                                                  \
    (a->report = (struct dc_report){.phase = DC_PHASE_Failed,  \
                                    .event = DC_EVENT_WARNING, \
                                    .reason = "Broken",        \
                                    .error = "broken"},        \
     a->refused = DC_REFUSED_SIZE)
#define SPARES_USE_QUOTA \
    (o->shortage.lacks = DC_LACKS_QUOTA, o->shortage.evictable = DC_EVICTABLE_IDLE)

TEST(the_cache_gives_way_when_it_causes_trouble)
{
    CASE("cloning fails", cached, FAILS,
         plan_eviction(0) && DOES(GIVE_UP_CACHE) && REPORTS(Pending, NONE) &&
             REASON("Broken") && !a->report.error && a->refused == DC_REFUSED_NOTHING);
    CASE("the cache is not wanted", cached, (FAILS, o->cache.wanted = false),
         plan_eviction(0) && DOES(REST));
    CASE("a warning gets two minutes", cached, a->report.event = DC_EVENT_WARNING,
         plan_eviction(0) && a->wait_ms == 120000);
    CASE("a spare is evicted", resolve, SPARES_USE_QUOTA,
         plan_eviction(5000) && DOES(GIVE_UP_CACHE) && trouble.calm_ms == 0);
    CASE("nothing is lacking", resolve, o->shortage.evictable = DC_EVICTABLE_IDLE,
         plan_eviction(5000) && DOES(REST));
    CASE("a failure during an eviction", cached,
         (FAILS, SPARES_USE_QUOTA, o->shortage.eviction_in_progress = true),
         plan_eviction(5000) && DOES(GIVE_UP_CACHE) && trouble.calm_ms == 0);
    CASE("a failure between evictions", cached, (FAILS, SPARES_USE_QUOTA),
         plan_eviction(0) && DOES(GIVE_UP_CACHE));
    CASE("the volume has arrived", bound, NO_CHANGE,
         plan_eviction(5000) && trouble.lack_ms == 0 && trouble.calm_ms == 0);
    CASE("leftovers do not displace an action", resolve,
         (o->copy_source.exists = true, a->kind = DC_ACT_PROBE),
         plan_eviction(0) && DOES(PROBE));
}

TEST(an_action_restarts_the_stall_timer)
{
    struct dc_stall stall = {0};

    CASE("a wait", running, (dc_plan_next(o, a), dc_stall_check(&stall, o, 0, a)), DOES(REST));
    CASE("an action", fill, (dc_plan_next(o, a), dc_stall_check(&stall, o, 0, a)),
         DOES(START_FILL));
    CASE("the same wait, much later", running,
         (o->now_ms *= 2, dc_plan_next(o, a), dc_stall_check(&stall, o, 0, a)),
         REPORTS(Filling, NONE));
    CASE("each downloaded byte is written", running,
         (o->now_ms *= 3, o->fill.durable_bytes++, dc_plan_next(o, a),
          dc_stall_check(&stall, o, 1, a)),
         REPORTS(Filling, NONE));
}
