// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_validate.c - what is refused, awaited and done before the temporary PVC
 * exists.
 */
#include "lib/test.h"
#include "plan_fixture.h"

/* The probe has chosen a backup that just fits. */
static void at_backup(struct dc_observed *o)
{
    at_resolve(o);
    o->source.backup.losses = "";
    o->source.backup.wanted = o->source.backup.block = true;
    o->source.backup.name = "db-20260131-020000";
    o->source.backup.claim_bytes = o->claim.request_bytes;
}

static void use_probe_pod(struct dc_observed *o, const char *problem)
{
    o->class.direct = false;
    o->worker.has_template = true;
    o->agents.any_node = "";
    o->probe.state = DC_PROBE_NONE;
    o->probe_pod = (struct dc_obs_probe_pod){true, problem, "exceeded quota"};
}

static void fail_in_probe_pod(struct dc_observed *o, const char *reason, unsigned tries)
{
    use_probe_pod(o, NULL);
    o->probe.state = DC_PROBE_FAILED;
    o->probe.reason = reason;
    o->probe.tries = tries;
}

#define CASES(X)                                                                               \
    X(all_there, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", )                \
    X(finalizer_first, resolve, ADD_FINALIZER, NONE, "", o->claim.finalizer = false)           \
    X(finalizer_before_source, resolve, ADD_FINALIZER, NONE, "", o->claim.finalizer = false;   \
      o->source.exists = false)                                                                \
    X(not_announced, resolve, REST, Pending, "WaitForCluster",                                 \
      o->claim.finalizer = o->claim.has_provisioner_annotation = false)                        \
    X(not_announced_node, consumer, REST, Pending, "WaitForCluster",                           \
      o->claim.finalizer = o->claim.has_provisioner_annotation = false)                        \
    X(not_announced_no_node, consumer, ADD_FINALIZER, NONE, "",                                \
      o->claim.finalizer = o->claim.has_provisioner_annotation = false;                        \
      o->claim.selected_node = "")                                                             \
    X(announcement_gone, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",          \
      o->claim.has_provisioner_annotation = false)                                             \
    X(clone, resolve, REST, Failed, "Unsupported", o->claim.source_kind = "Copy")              \
    X(clone_of_ours, resolve, CREATE_TEMPORARY_PVC, Provisioning, "StartsEmpty",               \
      o->claim.source_kind = "Clone")                                                          \
    X(upload, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",                     \
      o->claim.source_kind = "Upload")                                                         \
    X(upload_no_node, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",             \
      o->claim.source_kind = "Upload";                                                         \
      o->agents.new_node = "")                                                                 \
    X(upload_consumer, consumer, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",           \
      o->claim.source_kind = "Upload")                                                         \
    X(other_namespace, resolve, REST, Failed, "CrossNamespaceSource",                          \
      o->claim.source_ns = "elsewhere")                                                        \
    X(own_namespace, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",              \
      o->claim.source_ns = "ns")                                                               \
    X(selector, resolve, REST, Failed, "SelectorUnsupported", o->claim.selector = true)        \
    X(empty_class, resolve, REST, Failed, "NoDynamicProvisioning", o->claim.class_name = "")   \
    X(no_class, resolve, REST, Pending, "NoStorageClass", o->claim.class_name = NULL)          \
    X(missing_class, resolve, REST, Pending, "StorageClassNotFound", o->class.exists = false)  \
    X(shared_storage, resolve, REST, Failed, "SharedStorage", o->class.shared = "subDir: all") \
    X(secret_of_claim, resolve, REST, Failed, "SecretOfClaim",                                 \
      o->class.secret = "csi.storage.k8s.io/node-stage-secret-name: ${pvc.name}")              \
    X(not_csi, resolve, REST, Pending, "NotCSI", o->class.csi = false;                         \
      o->claim.finalizer = false)                                                              \
    X(not_direct, resolve, REST, Pending, "DriverNotDirect", o->class.direct = false)          \
    X(node_gone, consumer, STRIP_NODE, Pending, "NodeGone", o->agents.on_selected = false;     \
      o->agents.selected_node_gone = true)                                                     \
    X(missing_source, resolve, REST, Pending, "SourceObjectNotFound",                          \
      o->source.exists = false)                                                                \
    X(bad_source, resolve, REST, Failed, "InvalidSource", o->source.refusal = "no url")        \
    X(no_agent, resolve, REST, Pending, "NoAgent", o->agents.any_node = "")                    \
    X(no_pod_yet, consumer, REST, Pending, "WaitForFirstConsumer",                             \
      o->claim.selected_node = "")                                                             \
    X(no_pod_wished, consumer, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",             \
      o->claim.selected_node = "";                                                             \
      o->claim.immediate = true; o->agents.on_selected = false)                                \
    X(no_pod_tainted, consumer, CREATE_TEMPORARY_PVC, Provisioning, "NodeTainted",             \
      o->claim.selected_node = "";                                                             \
      o->claim.immediate = o->agents.new_unusable = true)                                      \
    X(no_pod_agent_away, consumer, REST, Pending, "NoAgent", o->claim.selected_node = "";      \
      o->claim.immediate = true; o->agents.new_wait_ms = 900)                                  \
    X(pod_unscheduled, consumer, REST, Pending, "WaitForScheduler",                            \
      o->claim.selected_node = "";                                                             \
      o->claim.immediate = o->agents.new_scheduled = true; o->agents.new_wait_ms = 900)        \
    X(no_pod_no_node, consumer, REST, Pending, "NoNode", o->claim.selected_node = "";          \
      o->claim.immediate = true; o->agents.new_node = "")                                      \
    X(rejected, consumer, REST, Provisioning, "NodeRejected", o->claim.selected_node = "";     \
      o->claim.immediate = true; o->rejections = 1; o->rejected_ms = AT_MS)                    \
    X(rejected_with_error, consumer, REST, Provisioning, "NodeRejected",                       \
      o->claim.selected_node = "";                                                             \
      o->claim.immediate = true; o->rejections = 1; o->rejected_ms = AT_MS;                    \
      o->provisioning_error = "no room")                                                       \
    X(rejected_before, consumer, CREATE_TEMPORARY_PVC, Provisioning, "NodeRejected",           \
      o->claim.selected_node = "";                                                             \
      o->claim.immediate = true; o->rejections = 1; o->rejected_ms = AT_MS - 1000)             \
    X(rejected_then_chosen, consumer, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",      \
      o->claim.immediate = true;                                                               \
      o->rejections = 1; o->rejected_ms = AT_MS)                                               \
    X(chosen_counts, consumer, REST, Pending, "NoAgent", o->claim.immediate = true;            \
      o->agents.on_selected = false)                                                           \
    X(misnamed, resolve, REST, Failed, "DataSourceIgnored",                                    \
      o->claim.source_was_dropped = true;                                                      \
      o->claim.finalizer = false; o->claim.source_kind = "")                                   \
    X(cross_namespace, resolve, REST, Failed, "DataSourceIgnored",                             \
      o->claim.source_was_dropped = o->claim.cross_namespace = true;                           \
      o->claim.finalizer = false)                                                              \
    X(misnamed_bound, resolve, FORGET, Failed, "DataSourceIgnored",                            \
      o->claim.source_was_dropped = true;                                                      \
      o->claim.finalizer = false; o->claim.volume_name = "v")                                  \
    X(no_agent_there, consumer, REST, Pending, "NoAgent", o->agents.on_selected = false)       \
    X(consumer, consumer, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", )                \
    X(secrets, resolve, READ_SECRETS, NONE, "", o->secrets.state = DC_SECRETS_UNREAD)          \
    X(missing_secret, resolve, REST, Resolving, "SecretNotFound",                              \
      o->secrets.state = DC_SECRETS_MISSING;                                                   \
      o->secrets.tries = 1; o->secrets.at_ms = AT_MS)                                          \
    X(secret_again, resolve, READ_SECRETS, Resolving, "SecretNotFound",                        \
      o->secrets.state = DC_SECRETS_MISSING;                                                   \
      o->secrets.tries = 1; o->secrets.at_ms = AT_MS - 1000)                                   \
    X(one_time_link, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",              \
      o->source.single_request = true;                                                         \
      o->probe.state = DC_PROBE_NONE)                                                          \
    X(not_probed, resolve, PROBE, Resolving, "Probing", o->probe.state = DC_PROBE_NONE)        \
    X(probe_wrong, resolve, REST, Failed, "SourceNotFound", o->probe.state = DC_PROBE_FAILED;  \
      o->probe.reason = "SourceNotFound"; o->probe.tries = 1)                                  \
    X(probe_waits, resolve, REST, Resolving, "Timeout", o->probe.state = DC_PROBE_FAILED;      \
      o->probe.reason = "Timeout"; o->probe.retryable = true; o->probe.tries = 1;              \
      o->probe.at_ms = AT_MS)                                                                  \
    X(probe_again, resolve, PROBE, Resolving, "Timeout", o->probe.state = DC_PROBE_FAILED;     \
      o->probe.reason = "Timeout"; o->probe.retryable = true; o->probe.tries = 1;              \
      o->probe.at_ms = AT_MS - 1000)                                                           \
    X(probe_for_long, resolve, PROBE, Resolving, "Timeout", o->probe.state = DC_PROBE_FAILED;  \
      o->probe.reason = "Timeout"; o->probe.retryable = true; o->probe.tries = 1000;           \
      o->probe.at_ms = 0)                                                                      \
    X(probe_pod, resolve, PROBE, Resolving, "Probing", use_probe_pod(o, NULL))                 \
    X(refused_probe_pod_is_bypassed, resolve, CREATE_TEMPORARY_PVC, Provisioning,              \
      "Provisioning", use_probe_pod(o, "WorkerRefused"))                                       \
    X(labels_wait_for_probe_pod, resolve, PROBE, Resolving, "WorkerRefused",                   \
      use_probe_pod(o, "WorkerRefused");                                                       \
      o->source.requires_probe = true)                                                         \
    X(cache_waits_for_probe_pod, resolve, PROBE, Resolving, "WorkerRefused",                   \
      use_probe_pod(o, "WorkerRefused");                                                       \
      o->cache.wanted = true)                                                                  \
    X(backup_waits_for_probe_pod, backup, PROBE, Resolving, "WorkerRefused",                   \
      use_probe_pod(o, "WorkerRefused"))                                                       \
    X(probe_pod_tries_again, resolve, PROBE, Resolving, "Timeout",                             \
      fail_in_probe_pod(o, "Timeout", 1);                                                      \
      o->probe.retryable = true)                                                               \
    X(probe_pod_cannot_reach_source, resolve, CREATE_TEMPORARY_PVC, Provisioning,              \
      "Provisioning", fail_in_probe_pod(o, "Timeout", 2);                                      \
      o->probe.retryable = true)                                                               \
    X(probe_pod_rejects_source, resolve, REST, Failed, "SourceNotFound",                       \
      fail_in_probe_pod(o, "SourceNotFound", 2))                                               \
    X(backup, backup, CREATE_TEMPORARY_PVC, Provisioning, "BackupChosen", )                    \
    X(backup_degraded, backup, CREATE_TEMPORARY_PVC, Provisioning, "BackupChosen",             \
      o->source.backup.losses = "LiveFiles")                                                   \
    X(backup_none, backup, CREATE_TEMPORARY_PVC, Provisioning, "StartsEmpty",                  \
      o->source.backup.name = "";                                                              \
      o->source.backup.block = false)                                                          \
    X(backup_of_files, backup, REST, Failed, "InvalidSource", o->source.backup.block = false)  \
    X(backup_of_a_disk, backup, REST, Failed, "InvalidSource", o->claim.block = false;         \
      o->probe.virtual_bytes = 0)                                                              \
    X(backup_grown, backup, REST, Failed, "ClaimTooSmall", o->source.backup.claim_bytes++)     \
    X(backup_after_a_loss, backup, REST, Provisioning, "Provisioning", o->restarts = 1;        \
      o->discarded_ms = AT_MS)                                                                 \
    X(backup_needs_an_agent, backup, REST, Pending, "NoAgent", o->class.direct = false;        \
      o->worker.has_template = true; o->agents.any_node = "")                                  \
    X(backup_unusable, backup, REST, Resolving, "NoUsableBackup",                              \
      o->probe.state = DC_PROBE_FAILED;                                                        \
      o->probe.reason = "NoUsableBackup"; o->probe.retryable = true; o->probe.tries = 1;       \
      o->probe.at_ms = AT_MS)                                                                  \
    X(too_small, resolve, REST, Failed, "ClaimTooSmall", o->probe.virtual_bytes++)             \
    X(too_small_for_files, resolve, REST, Failed, "ClaimTooSmall", o->claim.block = false)     \
    X(too_small_for_tree, resolve, REST, Failed, "ClaimTooSmall", o->claim.block = false;      \
      o->probe.files = 2)                                                                      \
    X(fits_with_overhead, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",         \
      o->claim.block = false;                                                                  \
      o->claim.request_bytes = 69 * DC_MIB)                                                    \
    X(size_unknown, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",               \
      o->probe.virtual_bytes = 0)                                                              \
    X(lost_one, resolve, REST, Provisioning, "Provisioning", o->restarts = 1;                  \
      o->discarded_ms = AT_MS)                                                                 \
    X(lost_one_before, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",            \
      o->restarts = 1;                                                                         \
      o->discarded_ms = AT_MS - 1000)                                                          \
    X(forgiven, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",                   \
      o->discarded_ms = AT_MS)                                                                 \
    X(lost_many, resolve, REST, Provisioning, "Provisioning", o->restarts = 9;                 \
      o->discarded_ms = AT_MS)                                                                 \
    X(fronted, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",                    \
      o->class.csi = false;                                                                    \
      o->class.uses_front_class = true)                                                        \
    X(directory_of_tenant, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",        \
      o->class.shared = "subDir: namespace";                                                   \
      o->class.directory_per_namespace = true)                                                 \
    X(upload_of_tenant, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",           \
      o->claim.source_kind = "Upload";                                                         \
      o->class.per_tenant = true; o->agents.new_node = "node-1")                               \
    X(upload_fronted, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",             \
      o->claim.source_kind = "Upload";                                                         \
      o->class.uses_front_class = true; o->agents.new_node = "node-1")                         \
    X(unique_name, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",                \
      o->class.needs_unique_name = true)                                                       \
    X(none_marked, resolve, REST, Pending, "NoMarkedVolume", o->class.is_static = true;        \
      o->class.fillable_volume = "")                                                           \
    X(marked, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",                     \
      o->class.is_static = true;                                                               \
      o->class.fillable_volume = "disk-7")                                                     \
    X(header_fits, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",                \
      o->class.header_bytes = 1;                                                               \
      o->probe.virtual_bytes = o->claim.request_bytes - 1)                                     \
    X(header_added, resolve, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning",               \
      o->class.header_bytes = 1;                                                               \
      o->probe.virtual_bytes = o->claim.request_bytes)

CASES(PLAN_CHANGE)

TEST(validation_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("validate", cases, DC_LEN(cases));
}

/* The probe then runs on that node too. */
TEST(a_node_is_chosen_only_if_the_class_waits_for_one)
{
    struct dc_observed o;
    struct dc_action a;

    at_consumer(&o);
    o.agents.any_node = "node-0";
    dc_plan_next(&o, &a);
    assert_string_equal(a.node, "node-1");
    at_resolve(&o);
    dc_plan_next(&o, &a);
    assert_string_equal(a.node, "");
    o.probe.state = DC_PROBE_NONE;
    dc_plan_next(&o, &a);
    assert_string_equal(a.node, "node-1");

    at_consumer(&o);
    o.agents.new_node = "node-2";
    o.claim.immediate = true;
    dc_plan_next(&o, &a);
    assert_string_equal(a.node, "node-1"); /* The scheduler has chosen this one. */
    o.claim.selected_node = "";
    dc_plan_next(&o, &a);
    assert_string_equal(a.node, "node-2");
}

TEST(a_pvc_that_is_too_small_is_told_the_required_size)
{
    struct dc_observed o;
    struct dc_action a;

    at_resolve(&o);
    o.claim.request_bytes = 32 * DC_MIB;
    dc_plan_next(&o, &a);
    assert_non_null(strstr(a.report.message, "at least 64Mi"));
    o.claim.block = false;
    dc_plan_next(&o, &a);
    assert_non_null(strstr(a.report.message, "at least 78Mi"));
}

TEST(the_backoff_stays_within_its_bounds)
{
    assert_int_equal(dc_plan_backoff_ms(0, 0), 375);
    assert_int_equal(dc_plan_backoff_ms(1, 0), 375);
    assert_int_equal(dc_plan_backoff_ms(1, 255), 625);
    assert_int_equal(dc_plan_backoff_ms(2, 0), 750);
    assert_int_equal(dc_plan_backoff_ms(1000, 0), 45000);
    assert_int_equal(dc_plan_backoff_ms(1000, 255), 75000);
}
