// SPDX-License-Identifier: Apache-2.0
/* test_runtime_health.c - the health of each kind and state, and when it is worth a write. */
#include "base/num.h"
#include "lib/test.h"
#include "runtime/frame/health.h"

#define NOW   "2026-01-05T00:00:00Z"
#define LATER "2026-01-06T00:00:00Z"

#define CURRENT     ""
#define IN_PROGRESS "Reconciling"
#define FAILED      "Stalled"

/* Returns an object with one condition, which is False. */
static json_t *make_object(const char *type, const char *reason, const char *phase)
{
    return json_pack("{s{si} s{ss* s[{ss ss ss ss si}]}}", "metadata", "generation", 2,
                     "status", "phase", phase, "conditions", "type", type, "status", "False",
                     "reason", reason, "message", "why", "observedGeneration", 2);
}

static json_t *get_condition(const json_t *object, size_t i)
{
    return json_array_get(dc_json_at(object, "status.conditions"), i);
}

/* Returns whether that needs a write. */
static bool store_health(enum dc_kube_kind kind, json_t *object, bool is_failing,
                         const char *now)
{
    json_t *status =
        dc_health_add(kind, object, json_object_get(object, "status"), is_failing, now);
    const bool writes = dc_status_needs_write(object, status);

    assert_true(dc_status_is_stored(object, status));
    assert_true(dc_json_put(object, "status", status));
    return writes;
}

static const struct {
    enum dc_kube_kind kind;
    const char *type, *reason, *phase, *health;
    const char *if_failing; /* NULL if it is the same. */
} states[] = {
    {DC_KUBE_IMPORT, "Probed", "NoAgent", NULL, IN_PROGRESS, NULL},
    {DC_KUBE_IMPORT, "Probed", "SourceUnreachable", NULL, FAILED, NULL},
    {DC_KUBE_UPLOAD, "Ready", "NoClaim", NULL, CURRENT, NULL},
    {DC_KUBE_UPLOAD, "Ready", "NoGateway", NULL, FAILED, NULL},
    {DC_KUBE_UPLOAD, "Ready", "ProvisioningFailed", NULL, IN_PROGRESS, FAILED},
    {DC_KUBE_POPULATION, "Populated", "Filling", "Filling", IN_PROGRESS, NULL},
    {DC_KUBE_POPULATION, "Populated", "SourceCorrupt", "Failed", FAILED, NULL},
    {DC_KUBE_WORKLOADSNAPSHOT, "Ready", "NotReadyYet", "InProgress", IN_PROGRESS, NULL},
    {DC_KUBE_WORKLOADSNAPSHOT, "Ready", "VolumeSnapshotMissing", "Succeeded", FAILED, NULL},
    {DC_KUBE_WORKLOADSNAPSHOT, "Scheduled", "Suspended", "Scheduled", CURRENT, NULL},
    {DC_KUBE_WORKLOADSNAPSHOT, "Scheduled", "Overdue", "Scheduled", FAILED, NULL},
    {DC_KUBE_WORKLOADRESTORE, "Complete", "InUse", "InProgress", IN_PROGRESS, NULL},
    {DC_KUBE_WORKLOADRESTORE, "Complete", "InUse", "Failed", FAILED, NULL},
    {DC_KUBE_WORKLOADRESTORE, "Complete", "TargetRestarted", "InProgress", FAILED, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Ready", "Pushing", "Running", IN_PROGRESS, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Ready", "FolderTaken", "Pending", FAILED, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Ready", "Expired", "Terminated", CURRENT, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Ready", "SourceNotReady", "Pending", IN_PROGRESS, FAILED},
    {DC_KUBE_VOLUMEEXPORT, "Ready", "SourceNotReady", "Scheduled", CURRENT, FAILED},
    {DC_KUBE_VOLUMEEXPORT, "Intact", "NotRead", "Scheduled", CURRENT, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Intact", "BackupLost", "Scheduled", FAILED, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Proven", "NotRestored", "Scheduled", CURRENT, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Proven", "DrillFailed", "Scheduled", FAILED, NULL},
    {DC_KUBE_VOLUMEEXPORT, "Held", "BackupNotFound", "Scheduled", FAILED, NULL},
    {DC_KUBE_VMEXPORT, "Ready", "Refused", "Pending", FAILED, NULL},
    {DC_KUBE_DATAVOLUME, "Running", "ImagePullFailed", "ImportInProgress", FAILED, NULL},
    {DC_KUBE_DATAVOLUME, "Running", "Completed", "Succeeded", CURRENT, NULL},
    {DC_KUBE_DATAVOLUME, "Running", "ClaimBoundElsewhere", "Failed", FAILED, NULL},
    {DC_KUBE_DATAVOLUME, "Bound", "ErrExceededQuota", "Pending", FAILED, NULL},
    {DC_KUBE_DATASOURCE, "Ready", "SelfReference", NULL, FAILED, NULL},
    {DC_KUBE_IMPORTCRON, "UpToDate", "NoDigest", NULL, IN_PROGRESS, FAILED},
    {DC_KUBE_IMPORTCRON, "UpToDate", "ImportProgressing", NULL, IN_PROGRESS, NULL},
    {DC_KUBE_IMPORTCRON, "UpToDate", "PollFailed", NULL, FAILED, NULL},
    {DC_KUBE_IMPORTCRON, "Progressing", "ImportFailed", NULL, FAILED, NULL},
    {DC_KUBE_CDI, "Available", "ExistingCDI", "Error", FAILED, NULL},
    {DC_KUBE_STORAGEPROFILE, "Recognized", "UnrecognizedProvisioner", NULL, CURRENT, NULL},
};

static void assert_health(const json_t *object, const char *health)
{
    assert_string_equal(dc_json_text_or_empty(get_condition(object, 1), "type"), health);
    assert_null(get_condition(object, 2));
}

TEST(each_state_gets_the_expected_health)
{
    for (size_t i = 0; i < DC_LEN(states); i++) {
        dc_autojson json_t *object =
            make_object(states[i].type, states[i].reason, states[i].phase);

        store_health(states[i].kind, object, false, NOW);
        assert_health(object, states[i].health);
        assert_int_equal(dc_json_int(object, "status.observedGeneration"),
                         states[i].kind == DC_KUBE_DATAVOLUME ? 0 : 2);
        assert_false(store_health(states[i].kind, object, false, LATER));

        store_health(states[i].kind, object, true, LATER);
        assert_health(object, states[i].if_failing ? states[i].if_failing : states[i].health);

        assert_true(dc_json_put(get_condition(object, 0), "status", json_string("True")));
        store_health(states[i].kind, object, false, LATER);
        assert_health(object, CURRENT);
    }
}

TEST(ignores_the_probe_of_an_earlier_spec)
{
    dc_autojson json_t *import = make_object("Probed", "SourceNotFound", NULL);

    assert_true(
        dc_json_put(json_object_get(import, "metadata"), "generation", json_integer(3)));
    store_health(DC_KUBE_IMPORT, import, false, NOW);
    assert_health(import, IN_PROGRESS);
    assert_true(dc_json_put(import, "spec", json_pack("{s{}}", "blank")));
    store_health(DC_KUBE_IMPORT, import, false, NOW);
    assert_health(import, CURRENT);
}

TEST(marks_a_failure_of_an_earlier_release_once)
{
    dc_autojson json_t *restore = make_object("Complete", "CopyFailed", "Failed");

    assert_true(dc_health_is_stale(DC_KUBE_WORKLOADRESTORE, restore));
    assert_true(store_health(DC_KUBE_WORKLOADRESTORE, restore, false, NOW));
    assert_string_equal(dc_json_str(get_condition(restore, 1), "reason"), "CopyFailed");
    assert_string_equal(dc_json_str(get_condition(restore, 1), "message"), "why");

    /* The installed CRD may be from an earlier release too. */
    assert_int_equal(json_object_del(json_object_get(restore, "status"), "observedGeneration"),
                     0);
    assert_false(dc_health_is_stale(DC_KUBE_WORKLOADRESTORE, restore));
    assert_false(store_health(DC_KUBE_WORKLOADRESTORE, restore, false, LATER));
}

TEST(the_status_is_written_after_an_edit_but_not_a_deletion)
{
    dc_autojson json_t *upload = make_object("Ready", "Filled", NULL);
    json_t *metadata = json_object_get(upload, "metadata");

    assert_false(store_health(DC_KUBE_UPLOAD, upload, false, NOW));
    assert_true(dc_json_put(metadata, "generation", json_integer(3)));
    assert_true(dc_health_is_stale(DC_KUBE_UPLOAD, upload));
    assert_true(store_health(DC_KUBE_UPLOAD, upload, false, NOW));

    assert_true(dc_json_put(metadata, "generation", json_integer(4)));
    assert_true(dc_json_put(metadata, "deletionTimestamp", json_string(NOW)));
    assert_false(dc_health_is_stale(DC_KUBE_UPLOAD, upload));
    assert_false(store_health(DC_KUBE_UPLOAD, upload, false, NOW));
}
