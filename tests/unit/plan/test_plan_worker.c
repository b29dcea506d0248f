// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_worker.c - volumes that worker pods populate: before the pod exists,
 * while it runs, and afterwards.
 */
#include "lib/test.h"
#include "plan_fixture.h"

#define NO_POD(o) ((o)->worker.state = DC_WORKER_NONE)
/* `on` is the node of the waiting agent. */
#define UPLOAD(o, on)                                                  \
    ((o)->claim.source_kind = "Upload", (o)->second_agent.node = (on), \
     (o)->second_agent.agent = (on)[0] != '\0')
#define POD(o, to, why)                                                                      \
    ((o)->worker.state = (to), (o)->worker.reason = (why), (o)->worker.message = "so it is", \
     (o)->worker.started = (to) == DC_WORKER_ENDED)

#define UNSEEN(o) ((o)->source.node_pulls = true, (o)->probe.state = DC_PROBE_FAILED)

#define DEFERRED(o)                                                                            \
    ((o)->temporary_pvc.phase = DC_TEMPORARY_PVC_PENDING, (o)->temporary_pvc.volume_name = "", \
     (o)->volume.exists = false,                                                               \
     (o)->temporary_pvc.awaits_volume_name = (o)->temporary_pvc.deferred = true,               \
     (o)->temporary_pvc.route.supply = DC_SUPPLY_DEFERRED)

#define CASES(X)                                                                               \
    /* No temporary PVC yet. */                                                                \
    X(unlisted, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", )                \
    X(unlisted_probe, unlisted, PROBE, Resolving, "Probing", o->probe.state = DC_PROBE_NONE)   \
    X(unlisted_no_agent, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",         \
      o->agents.any_node = "";                                                                 \
      o->probe.state = DC_PROBE_NONE)                                                          \
    X(unlisted_no_template, unlisted, REST, Pending, "DriverNotDirect",                        \
      o->worker.has_template = false)                                                          \
    X(unlisted_upload, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",           \
      o->claim.source_kind = "Upload")                                                         \
    X(listed_upload, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",              \
      o->claim.source_kind = "Upload";                                                         \
      o->worker.has_template = true)                                                           \
    X(unlisted_selected, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",         \
      o->class.wait_for_consumer = true;                                                       \
      o->claim.selected_node = "node-2")                                                       \
    X(unlisted_selected_probe, unlisted, PROBE, Resolving, "SourceUnreachable",                \
      o->class.wait_for_consumer = true;                                                       \
      o->claim.selected_node = "node-2"; o->probe.state = DC_PROBE_FAILED;                     \
      o->probe.reason = "SourceUnreachable"; o->probe.retryable = true; o->probe.tries = 1)    \
    X(unlisted_immediate, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",        \
      o->class.wait_for_consumer = o->claim.immediate = true)                                  \
    X(unlisted_no_node, unlisted, REST, Pending, "NoNode",                                     \
      o->class.wait_for_consumer = o->claim.immediate = true;                                  \
      o->agents.new_node = "")                                                                 \
    X(unlisted_too_small, unlisted, REST, Failed, "ClaimTooSmall",                             \
      o->probe.virtual_bytes = 65 * DC_MIB)                                                    \
    /* An image that a node pulls, whether an agent could look at it or not. */                \
    X(pulled_no_template, unlisted, REST, Pending, "WorkerTemplateMissing",                    \
      o->source.node_pulls = true;                                                             \
      o->worker.has_template = false)                                                          \
    X(pulled_denied, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", UNSEEN(o);  \
      o->probe.reason = "AccessDenied")                                                        \
    X(pulled_no_answer, unlisted, PROBE, Resolving, "Probing", UNSEEN(o);                      \
      o->probe.reason = "Timeout"; o->probe.retryable = true; o->probe.tries = 1)              \
    X(pulled_never_an_answer, unlisted, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",    \
      UNSEEN(o);                                                                               \
      o->probe.reason = "Timeout"; o->probe.retryable = true; o->probe.tries = 2)              \
    X(pulled_no_disk, unlisted, REST, Failed, "Unsupported", UNSEEN(o);                        \
      o->probe.reason = "Unsupported")                                                         \
    X(pulled_corrupt, unlisted, REST, Failed, "SourceCorrupt", UNSEEN(o);                      \
      o->probe.reason = "SourceCorrupt")                                                       \
    /* The temporary PVC is Bound, and there is no pod. */                                     \
    X(no_generation, worker, RECORD_FILL, NONE, "", o->temporary_pvc.generation = 0)           \
    X(no_pod, worker, CREATE_WORKER, Filling, "WorkerStarting", NO_POD(o))                     \
    X(no_pod_attaching, worker, CREATE_WORKER, Filling, "WorkerStarting", NO_POD(o);           \
      o->attachment.needed = true)                                                             \
    X(no_template, worker, REST, Filling, "WorkerTemplateMissing", NO_POD(o);                  \
      o->worker.has_template = false)                                                          \
    X(no_pod_stranded, worker, DELETE_TEMPORARY_PVC, Pending, "NodeGone", NO_POD(o);           \
      o->agents.stranded = true)                                                               \
    X(unrecorded, worker, RECORD_WRITER, NONE, "", o->writer.unrecorded = true)                \
    X(writer_lost, worker, DELETE_TEMPORARY_PVC, Pending, "NodeGone", NO_POD(o);               \
      o->writer.lost = true)                                                                   \
    X(writer_lost_static, worker, RECLAIM_RETAIN, Pending, "NodeGone", NO_POD(o);              \
      o->writer.lost = true; o->temporary_pvc.route.supply = DC_SUPPLY_STATIC)                 \
    X(again_soon, worker, REST, Filling, "WorkerStarting", NO_POD(o);                          \
      o->temporary_pvc.generation = 2; o->worker.ended_ms = AT_MS)                             \
    X(again, worker, CREATE_WORKER, Filling, "WorkerStarting", NO_POD(o);                      \
      o->temporary_pvc.generation = 2; o->worker.ended_ms = AT_MS - 1000)                      \
    X(again_third, worker, REST, Filling, "WorkerStarting", NO_POD(o);                         \
      o->temporary_pvc.generation = 3; o->fruitless_tries = 1; o->worker.ended_ms = AT_MS)     \
    X(again_new_controller, worker, CREATE_WORKER, Filling, "WorkerStarting", NO_POD(o);       \
      o->temporary_pvc.generation = 2)                                                         \
    X(first_after_another, worker, CREATE_WORKER, Filling, "WorkerStarting", NO_POD(o);        \
      o->worker.ended_ms = AT_MS)                                                              \
    X(lost_upload_again, working, RECORD_FILL, Filling, "WorkerDeleted", NO_POD(o);            \
      o->claim.source_kind = "Upload"; o->temporary_pvc.generation = 8)                        \
    X(forced_away, working, RECORD_FILL, Filling, "WorkerDeleted", NO_POD(o))                  \
    X(shared_gone, working, RECORD_FILL, Filling, "WorkerNotShared", NO_POD(o);                \
      o->worker.shared = true)                                                                 \
    X(own_after_shared, worker, CREATE_WORKER, Filling, "WorkerStarting", NO_POD(o);           \
      o->worker.shared = true; o->temporary_pvc.generation = 2; o->worker.ended_ms = AT_MS)    \
    X(forced_away_failed, working, RECORD_FILL, Filling, "SourceUnreachable", NO_POD(o);       \
      o->fill.state = DC_FILL_FAILED; o->fill.retryable = true;                                \
      o->fill.reason = "SourceUnreachable"; o->fill.message = "connection refused")            \
    X(forced_away_filled, working, RECORD_DONE, Rebinding, "Filled", NO_POD(o);                \
      o->fill.state = DC_FILL_SUCCEEDED)                                                       \
    /* An upload: an agent waits in its place. */                                              \
    X(upload, worker, RECORD_FILL, NONE, "", UPLOAD(o, ""); NO_POD(o))                         \
    X(upload_no_agent, worker, CREATE_WORKER, Filling, "WorkerStarting", UPLOAD(o, "");        \
      NO_POD(o); o->agents.any_node = "")                                                      \
    X(upload_no_agent_waits, working, REST, Filling, "WaitingForUpload", UPLOAD(o, "");        \
      o->fill.awaits_upload = true; o->agents.any_node = "")                                   \
    X(upload_no_agent_no_volume, worker, RECORD_FILL, NONE, "", UPLOAD(o, ""); NO_POD(o);      \
      DEFERRED(o); o->agents.any_node = "")                                                    \
    X(upload_no_volume, worker, START_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);          \
      DEFERRED(o))                                                                             \
    X(upload_no_volume_deleted, working, END_SECOND_AGENT, Failed, "ClaimDeleted",             \
      UPLOAD(o, "node-2");                                                                     \
      NO_POD(o); DEFERRED(o); o->claim.deleting = true)                                        \
    X(upload_pod_there, worker, START_FILL, Filling, "Filling", UPLOAD(o, ""))                 \
    X(upload_starts, worker, START_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o))             \
    X(upload_silent, worker, REST, Filling, "AgentUnreachable", UPLOAD(o, "node-2");           \
      NO_POD(o); o->fill.contact_failures = 1; o->fill.at_ms = AT_MS)                          \
    X(upload_agent_away, worker, REST, Filling, "AgentLost", UPLOAD(o, "node-2"); NO_POD(o);   \
      o->second_agent.agent = false)                                                           \
    X(upload_node_down, worker, RECORD_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);         \
      o->second_agent.agent = false; o->second_agent.down = true)                              \
    X(upload_no_agent_left, worker, RECORD_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);     \
      o->second_agent.agent = false; o->second_agent.gone = true; o->agents.any_node = "")     \
    X(upload_unsent, working, REST, Filling, "WaitingForUpload", UPLOAD(o, "node-2");          \
      NO_POD(o); o->fill.use = DC_USE_NOT_YET)                                                 \
    X(upload_unsent_pod_left, working, DELETE_WORKER, Filling, "WaitingForUpload",             \
      UPLOAD(o, "node-2");                                                                     \
      o->fill.use = DC_USE_NOT_YET)                                                            \
    X(upload_begins, working, RECORD_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);           \
      o->fill.use = DC_USE_WANTS)                                                              \
    X(upload_with_sender, working, RECORD_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);      \
      o->fill.state = DC_FILL_FAILED; o->fill.use = DC_USE_WANTS)                              \
    X(upload_agent_restarted, working, RECORD_FILL, Filling, "AgentRestarted",                 \
      UPLOAD(o, "node-2");                                                                     \
      NO_POD(o); o->fill.state = DC_FILL_FAILED; o->fill.reason = "AgentRestarted";            \
      o->fill.message = "it was")                                                              \
    X(upload_agent_restarts_again, working, REST, Filling, "AgentRestarted",                   \
      UPLOAD(o, "node-2");                                                                     \
      NO_POD(o); o->fill.state = DC_FILL_FAILED; o->fill.at_ms = AT_MS;                        \
      o->fill.reason = "AgentRestarted"; o->fill.message = "it was")                           \
    X(upload_cancelled, working, RECORD_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);        \
      o->fill.state = DC_FILL_CANCELLED)                                                       \
    X(upload_begun, worker, CREATE_WORKER, Filling, "WorkerStarting", UPLOAD(o, "node-2");     \
      NO_POD(o); o->temporary_pvc.upload_in_progress = true)                                   \
    X(upload_taken_over, working, END_SECOND_AGENT, Filling, "Filling", UPLOAD(o, "node-2");   \
      o->temporary_pvc.upload_in_progress = true)                                              \
    X(upload_not_let_go, working, REST, Filling, "AgentUnreachable", UPLOAD(o, "node-2");      \
      o->temporary_pvc.upload_in_progress = true; o->second_agent.contact_failures = 1;        \
      o->second_agent.at_ms = AT_MS)                                                           \
    X(upload_fills, working, REST, Filling, "Filling", UPLOAD(o, "node-2");                    \
      o->temporary_pvc.upload_in_progress = o->second_agent.has_ended = true)                  \
    X(upload_pauses, working, RECORD_FILL, Filling, "WaitingForUpload", UPLOAD(o, "node-2");   \
      o->temporary_pvc.upload_in_progress = o->second_agent.has_ended = o->fill.retryable =    \
          true;                                                                                \
      o->fill.state = DC_FILL_FAILED; o->fill.use = DC_USE_IDLE)                               \
    X(upload_pauses_no_agent, working, RECORD_FILL, Filling, "WaitingForUpload",               \
      UPLOAD(o, "");                                                                           \
      o->temporary_pvc.upload_in_progress = o->fill.retryable = true;                          \
      o->fill.state = DC_FILL_FAILED; o->fill.use = DC_USE_IDLE; o->agents.any_node = "")      \
    X(upload_deleted, working, END_SECOND_AGENT, Failed, "ClaimDeleted", UPLOAD(o, "node-2");  \
      NO_POD(o); o->claim.deleting = true)                                                     \
    X(upload_deleted_agent_away, working, DROP_FINALIZER, Failed, "ClaimDeleted",              \
      UPLOAD(o, "node-2");                                                                     \
      NO_POD(o); o->claim.deleting = true; o->second_agent.agent = false)                      \
    X(upload_deleted_no_volume, worker, DROP_FINALIZER, Failed, "ClaimDeleted",                \
      UPLOAD(o, "node-2");                                                                     \
      NO_POD(o); o->claim.deleting = true; o->temporary_pvc.volume_name = "")                  \
    X(upload_let_go_later, working, END_SECOND_AGENT, Filling, "AgentUnreachable",             \
      UPLOAD(o, "node-2");                                                                     \
      o->temporary_pvc.upload_in_progress = true; o->second_agent.contact_failures = 1)        \
    X(upload_silent_again, worker, START_FILL, Filling, "AgentUnreachable",                    \
      UPLOAD(o, "node-2");                                                                     \
      NO_POD(o); o->fill.contact_failures = 1)                                                 \
    X(upload_of_no_use, working, RECORD_FILL, NONE, "", UPLOAD(o, "node-2"); NO_POD(o);        \
      o->fill.state = DC_FILL_FAILED; o->fill.use = DC_USE_IDLE)                               \
    X(upload_pod_lost, working, RECORD_FILL, Filling, "WorkerDeleted", UPLOAD(o, "node-2");    \
      NO_POD(o); o->temporary_pvc.upload_in_progress = o->second_agent.has_ended = true)       \
    /* It does not run yet. */                                                                 \
    X(starting, worker, REST, Filling, "WorkerStarting", POD(o, DC_WORKER_WAITS, ""))          \
    X(unschedulable, worker, REST, Filling, "WorkerUnschedulable",                             \
      POD(o, DC_WORKER_WAITS, "WorkerUnschedulable"))                                          \
    X(no_image, worker, REST, Filling, "WorkerImageNotPulled",                                 \
      POD(o, DC_WORKER_WAITS, "WorkerImageNotPulled"))                                         \
    X(outdated, worker, DELETE_WORKER, Filling, "WorkerOutdated",                              \
      POD(o, DC_WORKER_WAITS, "WorkerImageNotPulled");                                         \
      o->worker.outdated = true)                                                               \
    X(earlier_pod, worker, DELETE_WORKER, Filling, "WaitingForWorker",                         \
      o->worker.current = false)                                                               \
    X(earlier_pod_going, worker, REST, Filling, "WaitingForWorker", o->worker.current = false; \
      o->worker.deleting = true; o->worker.overdue_ms = AT_MS)                                 \
    X(deleted_before_it_ran, worker, REST, Filling, "WaitingForWorker",                        \
      POD(o, DC_WORKER_WAITS, "");                                                             \
      o->worker.deleting = true; o->worker.overdue_ms = AT_MS)                                 \
    X(ended_before_it_ran, worker, REST, Filling, "WaitingForWorker",                          \
      POD(o, DC_WORKER_ENDED, "WorkerCrashed");                                                \
      o->worker.started = false; o->worker.deleting = true; o->worker.overdue_ms = AT_MS)      \
    X(rejected_by_kubelet, worker, RECORD_FILL, Filling, "WorkerEvicted",                      \
      POD(o, DC_WORKER_ENDED, "WorkerEvicted");                                                \
      o->worker.started = false)                                                               \
    /* It runs. */                                                                             \
    X(start, worker, START_FILL, Filling, "Filling", )                                         \
    X(start_attaching, worker, START_FILL, Filling, "Filling", o->attachment.needed = true)    \
    X(no_answer_yet, worker, REST, NONE, "", o->fill.contact_failures = 1;                     \
      o->fill.at_ms = AT_MS)                                                                   \
    X(no_answer_yet_again, worker, START_FILL, NONE, "", o->fill.contact_failures = 1;         \
      o->fill.at_ms = AT_MS - 1000)                                                            \
    X(no_answer_yet_long, worker, REST, NONE, "", o->fill.contact_failures = 15;               \
      o->fill.at_ms = AT_MS)                                                                   \
    X(answered_before, worker, START_FILL, Filling, "Filling", o->fill.at_ms = AT_MS)          \
    X(no_answer, worker, REST, Filling, "WorkerUnreachable", o->fill.contact_failures = 16;    \
      o->fill.at_ms = AT_MS)                                                                   \
    X(no_answer_again, worker, START_FILL, Filling, "WorkerUnreachable",                       \
      o->fill.contact_failures = 16;                                                           \
      o->fill.at_ms = AT_MS - 60000)                                                           \
    X(last_call, worker, REST, Filling, "WorkerUnreachable", o->fill.contact_failures = 25;    \
      o->fill.at_ms = AT_MS)                                                                   \
    X(silent_pod_replaced, worker, DELETE_WORKER, Filling, "WorkerUnreachable",                \
      o->fill.contact_failures = 26)                                                           \
    X(silent_node_awaited, worker, REST, Filling, "WorkerUnreachable",                         \
      o->fill.contact_failures = 26;                                                           \
      o->fill.at_ms = AT_MS; o->worker.down = true)                                            \
    X(silent_pod_has_link, worker, REST, Filling, "WorkerUnreachable",                         \
      o->fill.contact_failures = 26;                                                           \
      o->fill.at_ms = AT_MS; o->source.single_request = true)                                  \
    X(secrets, worker, READ_SECRETS, NONE, "", o->secrets.state = DC_SECRETS_UNREAD)           \
    X(secret_gone, worker, REST, Filling, "SecretNotFound",                                    \
      o->secrets.state = DC_SECRETS_MISSING;                                                   \
      o->secrets.tries = 1; o->secrets.at_ms = AT_MS)                                          \
    X(working, working, REST, Filling, "Filling", )                                            \
    X(checkpoint, working, RECORD_CHECKPOINT, Filling, "Filling", o->worker.unsaved = true)    \
    X(checkpoint_soon, working, REST, Filling, "Filling", o->worker.unsaved = true;            \
      o->worker.saved_ms = AT_MS - 9999)                                                       \
    X(working_unknown_size, working, REST, Filling, "Filling", o->fill.total_bytes = 0)        \
    X(working_attached, working, REST, Filling, "Filling", o->attachment.needed = true)        \
    X(working_beside_an_agent, working, REST, Filling, "Filling",                              \
      o->agents.on_fill_node = o->attachment.needed = true)                                    \
    X(working_template_gone, working, REST, Filling, "Filling",                                \
      o->worker.has_template = false)                                                          \
    X(container_restarted, working, RECORD_FILL, Filling, "AgentRestarted",                    \
      o->fill.state = DC_FILL_FAILED;                                                          \
      o->fill.retryable = o->fill.restarted = true; o->fill.reason = "AgentRestarted")         \
    X(container_restarting, working, REST, Filling, "WorkerStarting",                          \
      POD(o, DC_WORKER_WAITS, "");                                                             \
      o->fill.state = DC_FILL_UNKNOWN)                                                         \
    X(failed_for_good, working, RECORD_FAILED, Failed, "SourceNotFound",                       \
      o->fill.state = DC_FILL_FAILED;                                                          \
      o->fill.reason = "SourceNotFound")                                                       \
    X(failed_for_good_evicted, working, RECORD_FAILED, Failed, "SourceNotFound",               \
      POD(o, DC_WORKER_ENDED, "WorkerEvicted");                                                \
      o->fill.state = DC_FILL_FAILED; o->fill.reason = "SourceNotFound")                       \
    X(changed_evicted, working, DELETE_WORKER, Pending, "SourceChanged",                       \
      POD(o, DC_WORKER_ENDED, "WorkerEvicted");                                                \
      o->fill.state = DC_FILL_FAILED; o->fill.reason = "SourceChanged";                        \
      o->fill.changed = o->fill.retryable = true)                                              \
    X(half, working, CREATE_WORKER, NONE, "", o->worker.lacks_source_pod = true)               \
    /* It is lost. */                                                                          \
    X(evicted, working, RECORD_FILL, Filling, "WorkerEvicted",                                 \
      POD(o, DC_WORKER_ENDED, "WorkerEvicted"))                                                \
    X(ended_unknown, working, RECORD_FILL, Filling, "WorkerDeleted",                           \
      POD(o, DC_WORKER_ENDED, ""))                                                             \
    X(evicted_often, working, RECORD_FILL, Filling, "WorkerEvicted",                           \
      POD(o, DC_WORKER_ENDED, "WorkerEvicted");                                                \
      o->temporary_pvc.generation = o->worker.generation = 1000)                               \
    X(evicted_counted, worker, DELETE_WORKER, Filling, "WaitingForWorker",                     \
      POD(o, DC_WORKER_ENDED, "WorkerEvicted");                                                \
      o->temporary_pvc.generation = 2)                                                         \
    X(deleted, working, RECORD_FILL, Filling, "WorkerDeleted", o->worker.deleting = true)      \
    X(deleted_shared, working, RECORD_FILL, Filling, "WorkerNotShared",                        \
      o->worker.deleting = o->worker.shared = true)                                            \
    X(deleted_restarting, working, RECORD_FILL, Filling, "WorkerDeleted",                      \
      POD(o, DC_WORKER_WAITS, "WorkerNotStarted");                                             \
      o->worker.started = o->worker.deleting = true)                                           \
    X(deleted_failed, working, RECORD_FILL, Filling, "WorkerDeleted",                          \
      o->worker.deleting = true;                                                               \
      o->fill.state = DC_FILL_FAILED; o->fill.retryable = true;                                \
      o->fill.reason = "SourceUnreachable")                                                    \
    X(deleted_counted, worker, REST, Filling, "WaitingForWorker",                              \
      o->temporary_pvc.generation = 2;                                                         \
      o->worker.deleting = true; o->worker.overdue_ms = AT_MS + 30000)                         \
    X(stuck, worker, REST, Filling, "WorkerStuck", o->temporary_pvc.generation = 2;            \
      o->worker.deleting = true; o->worker.overdue_ms = AT_MS - 30000)                         \
    X(filled_and_deleted, working, RECORD_DONE, Rebinding, "Filled",                           \
      o->fill.state = DC_FILL_SUCCEEDED;                                                       \
      o->worker.deleting = true)                                                               \
    /* Filled: the pod first, and only then the volume. */                                     \
    X(filled, working, RECORD_DONE, Rebinding, "Filled", o->fill.state = DC_FILL_SUCCEEDED)    \
    X(worked, worked, DELETE_WORKER, Rebinding, "WaitingForWorker", )                          \
    X(worked_going, worked, REST, Rebinding, "WaitingForWorker", o->worker.deleting = true;    \
      o->worker.overdue_ms = AT_MS + 30000)                                                    \
    X(worked_stuck, worked, REST, Rebinding, "WorkerStuck", o->worker.deleting = true)         \
    X(worked_stuck_down, worked, REST, Rebinding, "WorkerStuck",                               \
      o->worker.deleting = o->worker.down = true)                                              \
    X(worked_gone, worked, REBIND, Rebinding, "Rebinding", NO_POD(o))                          \
    X(worked_kubelet_attached, worked, REBIND, Rebinding, "Rebinding", NO_POD(o);              \
      o->volume.attached = o->attachment.needed = true)                                        \
    X(late_pod, done, DELETE_WORKER, Succeeded, "Populated",                                   \
      o->worker.state = DC_WORKER_WAITS)                                                       \
    X(later_pod, done, DELETE_WORKER, NONE, "",                                                \
      o->temporary_pvc.ours = o->temporary_pvc.exists = false;                                 \
      o->claim.finalizer = false; o->worker.state = DC_WORKER_WAITS)                           \
    /* Not to be filled any more. */                                                           \
    X(claim_deleted, working, DELETE_WORKER, Failed, "ClaimDeleted", o->claim.deleting = true) \
    X(claim_deleted_going, working, REST, Failed, "ClaimDeleted", o->claim.deleting = true;    \
      o->worker.deleting = true; o->worker.overdue_ms = AT_MS)                                 \
    X(claim_deleted_stuck, working, REST, Failed, "WorkerStuck", o->claim.deleting = true;     \
      o->worker.deleting = true)                                                               \
    X(claim_deleted_gone, working, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted", NO_POD(o);    \
      o->claim.deleting = true)                                                                \
    X(claim_deleted_node_noted, working, DELETE_TEMPORARY_PVC, Failed, "ClaimDeleted",         \
      NO_POD(o);                                                                               \
      o->claim.deleting = true; o->temporary_pvc.node = "node-1")                              \
    X(orphan, worker, DELETE_WORKER, Failed, "ClaimDeleted", o->claim.exists = false;          \
      o->temporary_pvc.exists = o->temporary_pvc.ours = false)                                 \
    X(volume_taken, working, DELETE_WORKER, Failed, "VolumeTaken",                             \
      o->volume.claim_uid = "x-1")                                                             \
    X(given_up, worker, DELETE_WORKER, Failed, "WorkerEvicted",                                \
      o->temporary_pvc.failed_reason = "WorkerEvicted")                                        \
    X(unreachable_and_down, worker, START_FILL, Filling, "WorkerUnreachable",                  \
      o->fill.contact_failures = 16;                                                           \
      o->worker.down = true)

CASES(PLAN_CHANGE)

TEST(worker_pod_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("worker", cases, DC_LEN(cases));
}

/* What the temporary PVC is made for is on the temporary PVC from the start. */
TEST(the_writer_is_recorded_when_the_temporary_pvc_is_created)
{
    struct dc_observed o;
    struct dc_action a;

    at_unlisted(&o);
    dc_plan_next(&o, &a);
    assert_true(dc_writer_is_pod(a.route.writer));
    at_resolve(&o);
    dc_plan_next(&o, &a);
    assert_false(dc_writer_is_pod(a.route.writer));
}
