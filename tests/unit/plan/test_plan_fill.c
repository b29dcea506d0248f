// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_fill.c - which agent populates a volume, retries, and permanent failures.
 */
#include "base/num.h"
#include "decant/err.h"
#include "decant/progress.h"
#include "lib/test.h"
#include "plan/observed.h"
#include "plan/observed_source.h"
#include "plan/plan.h"
#include "plan/steps.h"
#include "plan_fixture.h"

static void miss_secret(struct dc_observed *o, bool of_volume, unsigned tries)
{
    o->worker.has_template = true;
    o->secrets = (struct dc_obs_secrets){.state = DC_SECRETS_MISSING,
                                         .problem = "no such Secret",
                                         .of_volume = of_volume,
                                         .tries = tries,
                                         .at_ms = AT_MS};
}

#define NO_SANDBOX(what)                             \
    o->what.cause.problem = DC_PROBLEM_NEEDS_WORKER, \
    o->what.message = "this agent has no sandbox"

static void refuse_probe(struct dc_observed *o)
{
    o->probe = (struct dc_obs_probe){.state = DC_PROBE_FAILED,
                                     .reason = "InternalError",
                                     .message = "no seccomp",
                                     .node = "node-1",
                                     .cause.problem = DC_PROBLEM_NEEDS_WORKER,
                                     .retryable = true,
                                     .tries = 1,
                                     .at_ms = AT_MS};
}

#define CASES(X)                                                                               \
    X(choose, bound, RECORD_FILL, NONE, "", )                                                  \
    X(no_generation, fill, RECORD_FILL, NONE, "", o->temporary_pvc.generation = 0)             \
    X(no_node, fill, RECORD_FILL, NONE, "", o->temporary_pvc.node = "")                        \
    X(node_gone_but_answers, fill, START_FILL, Filling, "Filling",                             \
      o->agents.fill_node_gone = true)                                                         \
    X(detached_agent_away, attached, REST, Filling, "Filling",                                 \
      o->fill.state = DC_FILL_RUNNING;                                                         \
      o->attachment.exists = o->agents.on_fill_node = false)                                   \
    X(running_one_byte, running, REST, Filling, "Filling",                                     \
      o->fill.total_bytes = o->fill.durable_bytes = 1)                                         \
    X(changed_for_long, failed, DELETE_TEMPORARY_PVC, Pending, "SourceChanged",                \
      o->fill.changed = true;                                                                  \
      o->restarts = 1000)                                                                      \
    X(stranded, bound, DELETE_TEMPORARY_PVC, Pending, "NodeGone",                              \
      o->agents.suitable_node = "";                                                            \
      o->agents.stranded = true)                                                               \
    X(no_node_fits, bound, REST, Filling, "NoAgent", o->agents.suitable_node = "")             \
    X(no_node_fits_listed, bound, REST, Filling, "NoAgent", o->agents.suitable_node = "";      \
      o->class.listed = o->worker.has_template = true)                                         \
    X(no_node_fits_a_pod_does, bound, DELETE_TEMPORARY_PVC, Pending, "DirectModeFailed",       \
      o->agents.suitable_node = "";                                                            \
      o->worker.has_template = true)                                                           \
    X(refused_once, failed, REST, Filling, "SourceUnreachable", o->worker.has_template = true; \
      o->fill.refused_by = "csi.example"; o->fruitless_tries = 1)                              \
    X(refused_often, failed, DELETE_TEMPORARY_PVC, Pending, "DirectModeFailed",                \
      o->worker.has_template = true;                                                           \
      o->fill.refused_by = "csi.example"; o->fruitless_tries = 2)                              \
    X(refused_others_too, failed, DELETE_TEMPORARY_PVC, Pending, "DirectModeFailed",           \
      o->worker.has_template = true;                                                           \
      o->fill.refused_by = "csi.example"; o->class.direct = false)                             \
    X(refused_attached, attached, DETACH, Pending, "DirectModeFailed",                         \
      o->fill.state = DC_FILL_FAILED;                                                          \
      o->fill.refused_by = "csi.example"; o->worker.has_template = true;                       \
      o->fruitless_tries = 7)                                                                  \
    X(refused_listed, failed, REST, Filling, "SourceUnreachable",                              \
      o->worker.has_template = true;                                                           \
      o->fill.refused_by = "csi.example"; o->class.listed = true; o->fruitless_tries = 2)      \
    X(refused_no_pods, failed, REST, Filling, "SourceUnreachable",                             \
      o->fill.refused_by = "csi.example";                                                      \
      o->fruitless_tries = 2)                                                                  \
    X(volume_secret_once, fill, REST, Filling, "SecretNotFound", miss_secret(o, true, 2))      \
    X(failed_unrefused, failed, REST, Filling, "SourceUnreachable",                            \
      o->worker.has_template = true)                                                           \
    X(volume_secret_others_too, fill, CANCEL_FILL, Pending, "DirectModeFailed",                \
      miss_secret(o, true, 1);                                                                 \
      o->class.direct = false)                                                                 \
    X(volume_secret_often, fill, CANCEL_FILL, Pending, "DirectModeFailed",                     \
      miss_secret(o, true, 3))                                                                 \
    X(volume_secret_cancelled, fill, DELETE_TEMPORARY_PVC, Pending, "DirectModeFailed",        \
      miss_secret(o, true, 3);                                                                 \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(source_secret_often, fill, REST, Filling, "SecretNotFound", miss_secret(o, false, 3))    \
    X(no_place_for_one_more, bound, REST, Filling, "VolumeLimitReached",                       \
      o->agents.suitable_node = "";                                                            \
      o->agents.full_node = "node-1")                                                          \
    X(start, fill, START_FILL, Filling, "Filling", )                                           \
    X(upload_without_volume, fill, START_FILL, Filling, "Filling",                             \
      o->attachment.needed = o->attachment.awaits_upload = true)                               \
    X(upload_unsent, running, REST, Filling, "WaitingForUpload",                               \
      o->attachment.needed = o->attachment.awaits_upload = true;                               \
      o->fill.use = DC_USE_NOT_YET)                                                            \
    X(upload_unsent_attached, attached, DETACH, Filling, "WaitingForUpload",                   \
      o->fill.state = DC_FILL_RUNNING;                                                         \
      o->fill.use = DC_USE_NOT_YET)                                                            \
    X(upload_begins, running, RECORD_FILL, NONE, "",                                           \
      o->attachment.needed = o->attachment.awaits_upload = true;                               \
      o->fill.use = DC_USE_WANTS)                                                              \
    X(upload_begun, fill, ATTACH, Filling, "Attaching",                                        \
      o->attachment.needed = o->temporary_pvc.upload_in_progress = true)                       \
    X(upload_begun_no_place, fill, REST, Filling, "VolumeLimitReached",                        \
      o->attachment.needed = o->temporary_pvc.upload_in_progress = true;                       \
      o->agents.full_node = "node-1")                                                          \
    X(upload_fails, failed, RECORD_FILL, Filling, "SourceUnreachable",                         \
      o->temporary_pvc.upload_in_progress = true;                                              \
      o->fill.at_ms = 0)                                                                       \
    X(upload_pauses, attached, RECORD_FILL, Filling, "WaitingForUpload",                       \
      o->fill.state = DC_FILL_FAILED;                                                          \
      o->temporary_pvc.upload_in_progress = true; o->fill.use = DC_USE_IDLE)                   \
    X(upload_unattached, running, REST, Filling, "WaitingForUpload",                           \
      o->fill.awaits_upload = true)                                                            \
    X(upload_sender_pauses, running, REST, Filling, "Filling",                                 \
      o->temporary_pvc.upload_in_progress = true;                                              \
      o->fill.awaits_upload = true)                                                            \
    X(upload_agent_away, running, REST, Filling, "WaitingForUpload",                           \
      o->agents.on_fill_node = false;                                                          \
      o->fill.use = DC_USE_WANTS; o->fill.awaits_upload = true)                                \
    X(upload_with_sender, failed, RECORD_FILL, NONE, "", o->fill.use = DC_USE_WANTS;           \
      o->fill.retryable = false)                                                               \
    X(deferred, deferred, START_FILL, Filling, "Filling", )                                    \
    X(deferred_agent_away, deferred, REST, Filling, "AgentLost",                               \
      o->agents.on_fill_node = false)                                                          \
    X(deferred_node_gone, deferred, DELETE_TEMPORARY_PVC, Pending, "NodeGone",                 \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = true)                                                         \
    X(deferred_unsent, deferred, REST, Filling, "WaitingForUpload",                            \
      o->fill.state = DC_FILL_RUNNING;                                                         \
      o->fill.use = DC_USE_NOT_YET)                                                            \
    X(deferred_sent, deferred, RECORD_FILL, NONE, "", o->fill.state = DC_FILL_RUNNING;         \
      o->fill.use = DC_USE_WANTS)                                                              \
    X(astray, fill, CANCEL_FILL, Filling, "NodeChanged",                                       \
      o->agents.unreachable_from_upload_node = true)                                           \
    X(astray_node_gone, fill, RECORD_FILL, Filling, "NodeChanged",                             \
      o->agents.unreachable_from_upload_node = true;                                           \
      o->agents.on_fill_node = false; o->agents.fill_node_gone = true;                         \
      o->agents.suitable_node = "node-2")                                                      \
    X(astray_cancelled, fill, RECORD_FILL, Filling, "NodeChanged",                             \
      o->agents.unreachable_from_upload_node = true;                                           \
      o->fill.state = DC_FILL_CANCELLED; o->agents.suitable_node = "node-2")                   \
    X(astray_running, running, REST, Filling, "Filling",                                       \
      o->agents.unreachable_from_upload_node = true)                                           \
    X(start_without_source, fill, START_FILL, Filling, "Filling", o->source.exists = false)    \
    X(agent_away, fill, REST, Filling, "AgentLost", o->agents.on_fill_node = false)            \
    X(agent_away_with_node, fill, REST, Filling, "AgentLost", o->agents.on_fill_node = false;  \
      o->agents.fill_node_down = true)                                                         \
    X(agent_silent, fill, REST, Filling, "AgentUnreachable", o->fill.contact_failures = 1;     \
      o->fill.at_ms = AT_MS)                                                                   \
    X(agent_again, fill, START_FILL, Filling, "AgentUnreachable",                              \
      o->fill.contact_failures = 1;                                                            \
      o->fill.at_ms = AT_MS - 1000)                                                            \
    X(node_gone, fill, DELETE_TEMPORARY_PVC, Pending, "NodeGone",                              \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = true; o->agents.suitable_node = "node-2")                     \
    X(node_gone_attached, attached, DETACH, Pending, "NodeGone",                               \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = true; o->agents.suitable_node = "node-2")                     \
    X(node_gone_with_volume, fill, DELETE_TEMPORARY_PVC, Pending, "NodeGone",                  \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = true; o->agents.suitable_node = "")                           \
    X(agents_retired, fill, DELETE_TEMPORARY_PVC, Pending, "AgentLost",                        \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = o->agents.retired = true)                                     \
    X(agents_retired_when_done, fill, RECORD_DONE, Rebinding, "Filled",                        \
      o->fill.state = DC_FILL_SUCCEEDED;                                                       \
      o->agents.fill_node_gone = o->agents.retired = true)                                     \
    X(node_gone_others_full, fill, DELETE_TEMPORARY_PVC, Pending, "NodeGone",                  \
      o->agents.on_fill_node = false;                                                          \
      o->agents.fill_node_gone = true; o->agents.suitable_node = "";                           \
      o->agents.full_node = "node-2")                                                          \
    X(attach, attached, ATTACH, Filling, "Attaching", o->attachment.exists = false)            \
    X(attaching, attached, REST, Filling, "Attaching", o->attachment.attached = false)         \
    X(attach_failed, attached, REST, Filling, "AttachFailed", o->attachment.attached = false;  \
      o->attachment.error = "no slot")                                                         \
    X(attached, attached, START_FILL, Filling, "Filling", )                                    \
    X(attached_elsewhere, attached, DETACH, Filling, "WaitingForDetach",                       \
      o->attachment.node = "node-2")                                                           \
    X(attachment_going, attached, REST, Filling, "WaitingForDetach",                           \
      o->attachment.deleting = true)                                                           \
    X(attachment_stuck, attached, REST, Filling, "DetachFailed",                               \
      o->attachment.deleting = true;                                                           \
      o->attachment.error = "busy")                                                            \
    X(detached_under_it, attached, CANCEL_FILL, Filling, "Detached",                           \
      o->fill.state = DC_FILL_RUNNING;                                                         \
      o->attachment.exists = false)                                                            \
    X(detaching_under_it, attached, CANCEL_FILL, Filling, "Detached",                          \
      o->fill.state = DC_FILL_RUNNING;                                                         \
      o->attachment.deleting = true)                                                           \
    X(running_attached, attached, REST, Filling, "Filling", o->fill.state = DC_FILL_RUNNING)   \
    X(failed_detaches, attached, DETACH, Failed, "SourceNotFound",                             \
      o->temporary_pvc.failed_reason = "SourceNotFound")                                       \
    X(secrets, fill, READ_SECRETS, NONE, "", o->secrets.state = DC_SECRETS_UNREAD)             \
    X(secret_gone, fill, REST, Filling, "SecretNotFound",                                      \
      o->secrets.state = DC_SECRETS_MISSING;                                                   \
      o->secrets.tries = 1; o->secrets.at_ms = AT_MS)                                          \
    X(login_refused, fill, REST, Filling, "LoginFailed", miss_secret(o, false, 1);             \
      o->secrets.of_credentials = true)                                                        \
    X(running, running, REST, Filling, "Filling", )                                            \
    X(running_checkpoint, running, REST, Filling, "Filling", o->worker.unsaved = true)         \
    X(running_agent_away, running, REST, Filling, "Filling", o->agents.on_fill_node = false)   \
    X(succeeded, succeeded, RECORD_DONE, Rebinding, "Filled", )                                \
    X(succeeded_lacks, succeeded, RECORD_DONE, Rebinding, "ContentLeftOut",                    \
      o->fill.message = "user.a of b")                                                         \
    X(succeeded_unverified, succeeded, RECORD_DONE, Rebinding, "FilesNotVerified",             \
      o->fill.unverified_files = 3)                                                            \
    X(succeeded_attached, succeeded, RECORD_DONE, Rebinding, "Filled",                         \
      o->attachment.exists = true)                                                             \
    X(succeeded_attaches, succeeded, RECORD_DONE, Rebinding, "Filled",                         \
      o->attachment.needed = true)                                                             \
    X(failed_waits, failed, REST, Filling, "SourceUnreachable", )                              \
    X(failed_again, failed, RECORD_FILL, Filling, "SourceUnreachable",                         \
      o->fill.at_ms = AT_MS - 1000)                                                            \
    X(failed_for_good, failed, RECORD_FAILED, Failed, "SourceNotFound",                        \
      o->fill.reason = "SourceNotFound";                                                       \
      o->fill.retryable = false)                                                               \
    X(link_used_up, failed, RECORD_FAILED, Failed, "AccessDenied",                             \
      o->source.single_request = true;                                                         \
      o->fill.cause.http_status = 400; o->fill.reason = "AccessDenied";                        \
      o->fill.retryable = false)                                                               \
    X(link_too_large, failed, RECORD_FAILED, Failed, "VolumeTooSmall",                         \
      o->source.single_request = true;                                                         \
      o->fill.reason = "VolumeTooSmall"; o->fill.retryable = false)                            \
    X(link_corrupt, failed, RECORD_FAILED, Failed, "SourceCorrupt",                            \
      o->source.single_request = true;                                                         \
      o->fill.cause.http_status = 399; o->fill.reason = "SourceCorrupt";                       \
      o->fill.retryable = false)                                                               \
    X(copy_failed_for_good, failed, RECORD_FAILED, Failed, "Unsupported",                      \
      o->claim.source_kind = "Clone";                                                          \
      o->fill.reason = "Unsupported"; o->fill.retryable = false)                               \
    X(failed_unheard_of, failed, REST, Filling, "Cancelled", o->fill.reason = "Cancelled";     \
      o->fill.retryable = false)                                                               \
    X(failed_by_the_driver, failed, REST, Filling, "AccessDenied",                             \
      o->fill.reason = "AccessDenied")                                                         \
    X(failed_for_long, failed, REST, Filling, "SourceUnreachable",                             \
      o->temporary_pvc.generation = 1000;                                                      \
      o->fruitless_tries = 999)                                                                \
    X(failed_after_progress, failed, RECORD_FILL, Filling, "SourceUnreachable",                \
      o->temporary_pvc.generation = 1000;                                                      \
      o->fill.at_ms = AT_MS - 1000)                                                            \
    X(upload_awaited, running, REST, Filling, "WaitingForUpload",                              \
      o->fill.awaits_upload = true)                                                            \
    X(source_silent, running, REST, Filling, "WaitingForSource",                               \
      o->fill.download_waits = "the server has sent nothing for 2 s")                          \
    X(lacks_memory, running, REST, Filling, "WaitingForMemory",                                \
      o->fill.download_waits = "other fills hold it";                                          \
      o->fill.waits_for = DC_WAIT_MEMORY)                                                      \
    X(lacks_slot, running, REST, Filling, "WaitingForSlot",                                    \
      o->fill.download_waits = "other fills hold them";                                        \
      o->fill.waits_for = DC_WAIT_SLOT)                                                        \
    X(no_sandbox, failed, DELETE_TEMPORARY_PVC, Pending, "DirectModeFailed", NO_SANDBOX(fill); \
      o->class.listed = o->worker.has_template = true)                                         \
    X(no_sandbox_earlier, running, REST, Filling, "Filling", NO_SANDBOX(fill);                 \
      o->worker.has_template = true)                                                           \
    X(no_sandbox_no_template, failed, REST, Filling, "WorkerTemplateMissing",                  \
      NO_SANDBOX(fill))                                                                        \
    X(no_sandbox_to_probe, resolve, REST, Resolving, "WorkerTemplateMissing", refuse_probe(o)) \
    X(no_sandbox_a_pod_probes, resolve, REST, Resolving, "InternalError", refuse_probe(o);     \
      o->class.has_unfit_agent = o->worker.has_template = true)                                \
    X(no_sandbox_source_fixed, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",    \
      NO_SANDBOX(probe);                                                                       \
      o->class.has_unfit_agent = true)                                                         \
    X(no_sandbox_known, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "DirectModeFailed",      \
      o->class.has_unfit_agent = o->worker.has_template = true)                                \
    X(no_sandbox_no_volume, unlisted, REST, Pending, "NoMarkedVolume",                         \
      o->class.has_unfit_agent = o->worker.has_template = o->class.is_static = true;           \
      o->class.fillable_volume = "")                                                           \
    X(volume_hangs, running, REST, Filling, "WaitingForStorage",                               \
      o->fill.download_waits = "no write completes";                                           \
      o->fill.waits_for = DC_WAIT_TARGET)                                                      \
    X(content_of_lost_pod, failed, DELETE_TEMPORARY_PVC, Pending, "VolumeNotEmpty",            \
      o->fill.reason = "VolumeNotEmpty";                                                       \
      PRIVATE; o->temporary_pvc.generation = 2)                                                \
    X(upload_rejected, running, REST, Filling, "UploadRejected", o->fill.awaits_upload = true; \
      o->fill.rejected = "damaged")                                                            \
    X(upload_failed, failed, RECORD_FAILED, Failed, "VolumeTooSmall",                          \
      o->claim.source_kind = "Upload";                                                         \
      o->fill.reason = "VolumeTooSmall"; o->fill.retryable = false)                            \
    X(upload_interrupted, failed, REST, Filling, "SourceUnreachable",                          \
      o->claim.source_kind = "Upload")                                                         \
    X(restarted_often, failed, RECORD_FILL, Filling, "AgentRestarted",                         \
      o->fill.restarted = true;                                                                \
      o->fill.reason = "AgentRestarted"; o->temporary_pvc.generation = 1000;                   \
      o->fill.at_ms = AT_MS - 1000)                                                            \
    X(upload_cut, failed, RECORD_FILL, Filling, "SourceUnreachable",                           \
      o->claim.source_kind = "Upload";                                                         \
      o->fill.restarted = true; o->temporary_pvc.generation = 16;                              \
      o->fill.at_ms = AT_MS - 100000)                                                          \
    X(changed, failed, DELETE_TEMPORARY_PVC, Pending, "SourceChanged", o->fill.changed = true) \
    X(cancelled_in_vain, fill, RECORD_FILL, NONE, "", o->fill.state = DC_FILL_CANCELLED)       \
    X(zeroing, running, REST, Filling, "Filling", o->fill.total_bytes = 1;                     \
      o->fill.durable_bytes = 2)                                                               \
    X(listing, running, REST, Filling, "Filling", o->fill.listed_files = 1;                    \
      o->fill.durable_bytes = 0)                                                               \
    X(comparing, running, REST, Filling, "Filling", o->fill.listed_files = 7;                  \
      o->fill.durable_bytes = 1)                                                               \
    X(image_durable, running, REST, Filling, "Filling",                                        \
      o->fill.total_bytes = o->fill.durable_bytes = 1)                                         \
    X(file_padded, running, REST, Filling, "Filling", o->fill.total_bytes = 1;                 \
      o->fill.durable_bytes = 2; o->claim.block = o->volume.block = false)                     \
    X(static_not_empty, failed, RECORD_FAILED, Failed, "VolumeNotEmpty",                       \
      o->fill.reason = "VolumeNotEmpty";                                                       \
      o->fill.retryable = false; o->temporary_pvc.generation = 2; STATIC)                      \
    X(directory_not_empty, failed, RECORD_FAILED, Failed, "VolumeNotEmpty",                    \
      o->fill.reason = "VolumeNotEmpty";                                                       \
      o->fill.retryable = false; o->temporary_pvc.generation = 2; SHARED)

CASES(PLAN_CHANGE)

TEST(transfer_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("fill", cases, DC_LEN(cases));
}

/* I2. */
TEST(a_retry_keeps_its_node_and_gets_a_higher_generation)
{
    struct dc_observed o;
    struct dc_action a;

    at_bound(&o);
    dc_plan_next(&o, &a);
    assert_int_equal(a.generation, 1);
    assert_string_equal(a.node, "node-1");

    at_failed(&o);
    o.fill.at_ms = 0;
    o.temporary_pvc.generation = 3;
    o.agents.suitable_node = "node-0";
    o.agents.any_node = "node-0";
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_RECORD_FILL);
    assert_int_equal(a.generation, 4);
    assert_string_equal(a.node, "node-1");
}

TEST(a_retry_waits_for_the_rest_of_its_backoff)
{
    struct dc_observed o;
    struct dc_action a;

    at_failed(&o);
    o.fill.at_ms = AT_MS - 100;
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_REST);
    assert_int_equal(a.wait_ms, dc_plan_backoff_ms(1, 128) - 100);
    o.fill.at_ms = AT_MS - dc_plan_backoff_ms(1, 128); /* to the millisecond */
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_RECORD_FILL);
    o.fill.at_ms = AT_MS + 5; /* The clock has gone backwards. */
    dc_plan_next(&o, &a);
    assert_int_equal(a.wait_ms, dc_plan_backoff_ms(1, 128));
}

/* It is capped at about a minute. */
TEST(the_backoff_grows_with_attempts_that_make_no_progress)
{
    struct dc_observed o;
    struct dc_action a;

    at_failed(&o);
    o.jitter = 255;
    for (unsigned idle = 0; idle < 100000; idle = idle * 3 + 1) {
        o.fruitless_tries = idle;
        o.temporary_pvc.generation = idle + 7;
        dc_plan_next(&o, &a);
        assert_int_equal(a.kind, DC_ACT_REST);
        assert_int_equal(a.report.phase, DC_PHASE_Filling);
        assert_int_equal(a.wait_ms, dc_plan_backoff_ms(idle + 1, 255));
        assert_in_range(a.wait_ms, 500, 75000);
    }
}

/* Which errors end a fill or a probe, and which are retried forever. */
static const struct {
    enum dc_err_kind kind;
    /* What the user has to correct, as in the message, or NULL for a temporary error. */
    const char *correct;
} decisions[] = {
    {DC_BAD_INPUT, "Once this is fixed, run: kubectl decant retry "},
    {DC_NOT_FOUND, "Once this is fixed, run: kubectl decant retry "},
    {DC_EXISTS, NULL},
    {DC_DENIED, "Once this is fixed, run: kubectl decant retry "},
    {DC_NO_MEMORY, NULL},
    {DC_EXHAUSTED, NULL},
    {DC_FENCED, NULL},
    {DC_PRECONDITION, NULL},
    {DC_BUSY, NULL},
    {DC_NO_SPACE, "recreate the PVC with a larger size"},
    {DC_UNSUPPORTED, "Once this is fixed, run: kubectl decant retry "},
    {DC_INTERNAL, NULL},
    {DC_DEVICE, NULL},
    {DC_REMOTE, NULL},
    {DC_UNAVAILABLE, NULL},
    {DC_CORRUPT, "Once this is fixed, run: kubectl decant retry "},
    {DC_CHANGED, NULL},
    {DC_CANCELLED, NULL},
    {DC_TIMEOUT, NULL},
    {DC_RESTARTED, NULL},
    {DC_NOT_REPLAYED, NULL},
    {DC_NOT_EMPTY, "Once the storage is fixed"},
    {DC_TARGET_DENIED, "Once the storage is fixed"},
    {DC_NETWORK_DENIED, NULL},
};

static void check_decision(const struct dc_observed *o, const char *correct)
{
    struct dc_action a;

    dc_plan_next(o, &a);
    bool ends = a.report.phase == DC_PHASE_Failed;
    if (ends != (correct != NULL) || (ends && !strstr(a.report.message, correct)))
        fail_msg("%s: %s, %s", a.report.reason, dc_phase_name(a.report.phase),
                 a.report.message);
    assert_true(ends || a.wait_ms > 0 || a.kind == DC_ACT_DELETE_TEMPORARY_PVC);
    assert_null(strstr(a.report.message, "given up"));
}

TEST(each_error_kind_has_its_retry_decision)
{
    struct dc_observed o;

#define X(name, grpc, retry, reason) +1
    assert_int_equal(DC_LEN(decisions), 0 DC_ERR_KINDS(X)); /* Every kind of error has a row. */
#undef X
    for (size_t i = 0; i < DC_LEN(decisions); i++) {
        enum dc_err_kind kind = decisions[i].kind;

        assert_int_equal(kind, i + 1);
        at_failed(&o);
        o.fruitless_tries = 1000;
        o.fill.reason = dc_err_reason(kind);
        o.fill.retryable = dc_err_retryable(kind);
        o.fill.changed = kind == DC_CHANGED;
        check_decision(&o, decisions[i].correct);

        at_resolve(&o);
        o.probe = (struct dc_obs_probe){.state = DC_PROBE_FAILED,
                                        .node = "node-1",
                                        .reason = dc_err_reason(kind),
                                        .message = "so it is",
                                        .retryable = dc_err_retryable(kind),
                                        .tries = 1000,
                                        .at_ms = AT_MS};
        check_decision(&o, decisions[i].correct);
    }
}

TEST(an_error_message_ends_with_one_remedy)
{
    struct dc_cause cause = {.problem = DC_PROBLEM_CREDENTIALS};
    struct dc_observed o;
    struct dc_action a = {0};

    at_failed(&o);
    o.source.secret = "web";
    plan_report_remedy(&o, "AccessDenied", "401", cause, &a);
    assert_string_equal(a.report.message,
                        "401. Fix the credentials in Secret web; Decant then retries");
    cause.problem = DC_PROBLEM_URL;
    plan_report_remedy(&o, "SourceNotFound", "404", cause, &a);
    assert_string_equal(a.report.message,
                        "404. Fix the URL in Import image; Decant then retries");
    o.claim.source_name = "datavolume-b7909d61-0000-4000-8000-000000000000";
    plan_report_remedy(&o, "SourceNotFound", "404", cause, &a);
    assert_non_null(strstr(a.report.message, "Fix the URL by recreating the DataVolume"));
    o.cache.is_cache_pvc = true;
    plan_report_remedy(&o, "Unsupported", "convert it", (struct dc_cause){0}, &a);
    assert_string_equal(a.report.message, "convert it");
}
